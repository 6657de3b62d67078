//! A folder to run suil in, without the settings of this machine.

use crate::common::{
    files::{copy_from_repository, write_file},
    processes::{CommandOutput, QUICK_TERRAFORM},
};
use parking_lot::RwLock;
use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use tempfile::TempDir;

/// An empty work folder and an empty home. Both are removed when the test ends.
pub struct Sandbox {
    folder: TempDir,
    variables: Vec<(String, String)>,
    input: String,
}

impl Sandbox {
    pub fn new() -> Sandbox {
        let sandbox =
            Sandbox { folder: tempfile::tempdir().expect("a folder"), variables: Vec::new(), input: String::new() };
        fs::create_dir_all(sandbox.folder.path().join("home")).expect("home");
        fs::create_dir_all(sandbox.path()).expect("work");
        sandbox
    }

    /// Creates a sandbox whose work folder is a workspace with these files: path and text.
    pub fn with(files: &[(&str, &str)]) -> Sandbox {
        let sandbox = Sandbox::new();
        for (path, text) in files {
            sandbox.write(path, text);
        }
        sandbox
    }

    /// Creates a sandbox whose work folder is a copy of a folder of this repository.
    pub fn copy(from: &str) -> Sandbox {
        let sandbox = Sandbox::new();
        copy_from_repository(from, &sandbox.path());
        sandbox
    }

    pub fn path(&self) -> PathBuf {
        self.folder.path().join("work")
    }

    pub fn write(&self, path: &str, text: &str) {
        write_file(&self.path(), path, text);
    }

    pub fn set(mut self, name: &str, value: &str) -> Sandbox {
        self.variables.push((name.to_owned(), value.to_owned()));
        self
    }

    pub fn input(mut self, text: &str) -> Sandbox {
        self.input = text.to_owned();
        self
    }

    pub fn run(&self, args: &[&str]) -> CommandOutput {
        self.run_in("", &[], args)
    }

    /// Runs suil in a folder below the work folder, with additional variables.
    pub fn run_in(&self, folder: &str, variables: &[(&str, &str)], args: &[&str]) -> CommandOutput {
        // As root, the local nodes of all sandboxes have the same lock, and a plan warns while another test holds it.
        static LOCAL_NODE: RwLock<()> = RwLock::new(());
        let _changing = matches!(args.first(), Some(&("apply" | "run" | "undo"))).then(|| LOCAL_NODE.write());
        let _reading = matches!(args.first(), Some(&("plan" | "facts" | "status"))).then(|| LOCAL_NODE.read());

        let mut child = Command::new(env!("CARGO_BIN_EXE_suil"))
            .args(args)
            .current_dir(self.path().join(folder))
            .env_clear()
            .envs(QUICK_TERRAFORM)
            .env("HOME", self.folder.path().join("home"))
            // As root, suil would use this machine's own list of managed resources.
            .env("XDG_STATE_HOME", self.folder.path().join("home"))
            .env("PATH", "/usr/bin:/bin")
            .env("COLUMNS", "80")
            .env("TZ", "UTC")
            .envs(self.variables.iter().cloned())
            .envs(variables.iter().copied())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("suil starts");
        // A command that reads no input may have ended already.
        let _ = child.stdin.take().expect("stdin").write_all(self.input.as_bytes());
        let output = child.wait_with_output().expect("suil ends");
        let hide_folder = |bytes: Vec<u8>| {
            let text = String::from_utf8(bytes).expect("UTF-8");
            text.replace(&*self.folder.path().to_string_lossy(), "[SANDBOX]").into_bytes()
        };
        CommandOutput::from(Output { stdout: hide_folder(output.stdout), stderr: hide_folder(output.stderr), ..output })
    }
}
