//! A workspace with one node that is this machine. suil runs in it without environment variables, without a terminal
//! and without root, even if root runs the tests.

use crate::common::{
    files::{copy_program, write_file},
    processes::{CommandOutput, QUICK_TERRAFORM},
};
use serde_json::Value;
use std::fs;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use tempfile::TempDir;

pub const NODE: &str = "here.example.com";

/// The user that suil runs as if root runs the tests: nobody.
const NOBODY: u32 = 65534;

pub struct NodeSandbox {
    folder: TempDir,
    variables: Vec<(String, String)>,
}

impl NodeSandbox {
    /// Creates a workspace with the role `demo`, which names `modules`, and one local node.
    pub fn new(modules: &[&str]) -> NodeSandbox {
        let sandbox = NodeSandbox { folder: tempfile::tempdir().expect("a folder"), variables: Vec::new() };
        for folder in ["work", "home", "node", "run"] {
            fs::create_dir_all(sandbox.folder.path().join(folder)).expect("a folder");
        }
        sandbox.write(
            "data/common.yaml",
            "deployment: {transport: local, sudo: false}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n",
        );
        sandbox.write("data/roles/demo.yaml", &format!("modules: [{}]\n", modules.join(", ")));
        sandbox.data("");
        sandbox
    }

    pub fn set(&mut self, name: &str, value: &str) {
        self.variables.push((name.to_owned(), value.to_owned()));
    }

    /// Writes the data of the node, in addition to its role.
    pub fn data(&self, more: &str) {
        self.write(&format!("data/nodes/{NODE}.yaml"), &format!("role: demo\n{more}"));
    }

    /// Gives the role the module `resources` with these entries, in which `@` is the test's folder on the node.
    pub fn resources(&self, entries: &[&str]) {
        let entries = entries.join("\n  ").replace('@', &self.node().display().to_string());
        self.write("data/roles/demo.yaml", &format!("modules: [resources]\nresources:\n  {entries}\n"));
    }

    /// Writes a module. `@` in its code stands for the test's folder on the node.
    pub fn module(&self, name: &str, config: &str, main: &str) {
        let main = main.replace('@', &self.node().display().to_string());
        self.write(&format!("modules/{name}/code/config.star"), &format!("Config = schema({config})\n"));
        self.write(&format!("modules/{name}/code/main.star"), &main);
    }

    pub fn write(&self, path: &str, text: &str) {
        write_file(&self.path(), path, text);
    }

    pub fn path(&self) -> PathBuf {
        self.folder.path().join("work")
    }

    /// Returns the folder that stands for the node's disk.
    pub fn node(&self) -> PathBuf {
        self.folder.path().join("node")
    }

    /// Returns the folder with the node's lock and the private folders of its sessions.
    pub fn runtime_folder(&self) -> PathBuf {
        self.folder.path().join("run")
    }

    /// Waits until a request to stop has reached a session. Until then, the node starts the operations that were sent ahead.
    pub fn wait_for_halt(&self) {
        // A test with several nodes has a runtime folder for each.
        let list = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten();
        let folders = || list(self.folder.path()).flat_map(|runtime| list(&runtime.path()));
        super::processes::wait_until("the node halts", || folders().any(|folder| folder.path().join("halt").exists()));
    }

    pub fn read(&self, path: &str) -> String {
        let path = self.path().join(path);
        fs::read_to_string(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
    }

    /// Returns a file of the node, or `none` if there is no such file.
    pub fn read_node_file(&self, path: &str) -> String {
        fs::read_to_string(self.node().join(path)).unwrap_or_else(|_| "none".to_owned())
    }

    /// Returns the node's file of pending triggers, or `none` if no trigger is pending.
    pub fn pending_triggers(&self) -> String {
        let path = self.folder.path().join("home/.local/state/suil/owed");
        fs::read_to_string(path).unwrap_or_else(|_| "none".to_owned())
    }

    /// Returns the node's list of what suil manages, with `@` for the folder that stands for its disk.
    pub fn managed_list(&self) -> String {
        let text = fs::read_to_string(self.managed_list_path()).unwrap_or_else(|_| "none".to_owned());
        let text = drop_memory(&text).replace(&format!("\t{NODE}\n"), "\n");
        text.replace(&self.node().display().to_string(), "@").replace('\t', " ")
    }

    /// Returns the path of the node's list of what suil manages.
    pub fn managed_list_path(&self) -> PathBuf {
        self.folder.path().join("home/.local/state/suil/managed")
    }

    pub fn write_node_file(&self, path: &str, text: &str) {
        fs::write(self.node().join(path), text).expect("a file");
    }

    /// Removes a file of the node, for which another process may be waiting.
    pub fn remove_node_file(&self, path: &str) {
        fs::remove_file(self.node().join(path)).expect("a file");
    }

    pub fn command(&self, args: &[&str]) -> Command {
        self.command_of(suil_binary(), args)
    }

    /// Returns the path of the suil binary that the sandbox runs.
    pub fn suil_path(&self) -> String {
        self.command(&[]).get_program().to_string_lossy().into_owned()
    }

    /// Returns a command for another program in the sandbox that starts suil.
    pub fn command_of(&self, program: impl AsRef<std::ffi::OsStr>, args: &[&str]) -> Command {
        let mut command = Command::new(program);
        command
            .args(args)
            .current_dir(self.path())
            .env_clear()
            .envs(QUICK_TERRAFORM)
            .env("HOME", self.folder.path().join("home"))
            // The lock of the node is in this folder, so each sandbox is a separate node.
            .env("XDG_RUNTIME_DIR", self.runtime_folder())
            .env("PATH", "/usr/bin:/bin")
            .env("COLUMNS", "120")
            .envs(self.variables.iter().cloned())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        if rustix::process::getuid().is_root() {
            give_to_nobody(self.folder.path());
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    }

    pub fn suil(&self, args: &[&str]) -> CommandOutput {
        CommandOutput::from(self.start(args).wait_with_output().expect("suil ends"))
    }

    pub fn start(&self, args: &[&str]) -> Child {
        self.command(args).spawn().expect("suil starts")
    }

    /// Runs `apply` on the node, with these further arguments.
    #[track_caller]
    pub fn apply(&self, more: &[&str]) -> CommandOutput {
        self.suil(&[&["apply", "--role", "demo"], more].concat())
    }

    pub fn events(&self) -> Vec<Value> {
        let text = self.read(".runs/latest/events.jsonl");
        text.lines().map(|line| serde_json::from_str(line).expect("an event")).collect()
    }

    /// Returns the titles of the operations in the last run, with `!` before those that failed.
    pub fn performed(&self) -> Vec<String> {
        let ended = self.events().into_iter().filter(|event| event["event"] == "ended");
        let title = |event: Value| {
            let bad = if event["problem"].is_null() { "" } else { "!" };
            format!("{bad}{}", event["title"].as_str().expect("a title"))
        };
        let node = self.node().display().to_string();
        ended.map(title).map(|title| title.replace(&node, "@")).collect()
    }

    pub fn yaml(&self, path: &str) -> Value {
        serde_saphyr::from_str(&self.read(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
    }

    pub fn outcome(&self) -> String {
        self.yaml(".runs/latest/summary.yaml")["nodes"][NODE]["outcome"].as_str().expect("an outcome").to_owned()
    }
}

/// Gives everything in the sandbox to the user nobody.
pub fn give_to_nobody(path: &Path) {
    use std::os::unix::fs::{MetadataExt, lchown};
    if fs::symlink_metadata(path).is_ok_and(|found| found.uid() != NOBODY) {
        lchown(path, Some(NOBODY), Some(NOBODY)).expect("an owner");
    }
    if path.is_dir() && !path.is_symlink() {
        for entry in fs::read_dir(path).expect("a folder") {
            give_to_nobody(&entry.expect("an entry").path());
        }
    }
}

/// Returns the suil binary under test. The user nobody cannot enter a target folder below root's home, so this copies
/// the binary.
pub fn suil_binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| {
        let built = Path::new(env!("CARGO_BIN_EXE_suil"));
        if !rustix::process::getuid().is_root() {
            return built.to_owned();
        }
        // Each checkout has its own name, so that aborted runs do not fill the disk and no test runs another checkout's
        // suil. The copy is renamed into place, so that no run starts an incomplete file.
        let checkout: String = env!("CARGO_BIN_EXE_suil").replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let folder = std::env::temp_dir().join(format!("suil-for-tests{checkout}"));
        fs::create_dir_all(&folder).expect("a folder");
        let copy = folder.join("suil");
        // nextest starts a process for each test, and only the first one has to copy.
        let read_stamp = |path: &Path| fs::metadata(path).and_then(|file| Ok((file.len(), file.modified()?))).ok();
        if read_stamp(&copy) != read_stamp(built) {
            let aside = copy.with_extension(std::process::id().to_string());
            copy_program(built, &aside);
            fs::rename(&aside, &copy).expect("its name");
        }
        copy
    })
}

/// Returns a node's list without its memory of runs, which has random keys and times.
pub fn drop_memory(list: &str) -> String {
    let is_memory = |line: &str| {
        [
            "workspace\t",
            "run\t",
            "undone\t",
            "undone-values\t",
            "undo-author\t",
            "applied\t",
            "trigger\t",
            "pending\t",
            "edit\t",
            "makeup\t",
            "setup\t",
        ]
        .iter()
        .any(|kind| line.starts_with(kind))
    };
    list.split_inclusive('\n').filter(|line| !is_memory(line)).collect()
}
