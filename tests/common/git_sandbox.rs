//! A workspace in a git repository. suil runs in it without environment variables, without git configuration except the
//! repository's own, and without a terminal.

use crate::common::files::write_file;
use crate::common::git::build_git_command;
use crate::common::processes::CommandOutput;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;

pub struct GitSandbox {
    folder: TempDir,
    /// The folder of the workspace in the repository; empty if it is the repository's top folder.
    below: String,
    pub variables: Vec<(String, String)>,
}

pub const COMMON: &str =
    "hierarchy: [all.yaml, \"os/{family}/{release}.yaml\", \"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n";

impl GitSandbox {
    /// Creates two roles with two nodes each and commits them. All nodes have the module `page`, which writes a file
    /// from a template.
    pub fn new() -> GitSandbox {
        GitSandbox::below("")
    }

    /// Creates the same workspace in a folder of the repository.
    pub fn below(below: &str) -> GitSandbox {
        let sandbox = GitSandbox {
            folder: tempfile::tempdir().expect("a folder"),
            below: below.to_owned(),
            variables: Vec::new(),
        };
        for folder in ["home", "repo"] {
            fs::create_dir_all(sandbox.folder.path().join(folder)).expect("a folder");
        }
        sandbox.git(&["init", "--quiet", "--initial-branch=main"]);
        sandbox.write("data/common.yaml", COMMON);
        sandbox.write("data/roles/web.yaml", "modules: [page]\npage:\n  title: Web\n  lines: [one, two]\n");
        sandbox.write("data/roles/db.yaml", "modules: [page]\npage:\n  title: Database\n");
        for (node, role) in [("db-1", "db"), ("db-2", "db"), ("web-1", "web"), ("web-2", "web")] {
            sandbox.write(&format!("data/nodes/{node}.yaml"), &format!("role: {role}\n"));
            sandbox.write(&format!("facts/{node}/suil.yaml"), "facts: {family: debian, release: 12}\n");
        }
        sandbox.write(
            "modules/page/code/config.star",
            "Config = schema(title = t.string(), lines = t.list(t.string(), default = []), peers = t.list(t.string(), default = []), \
             token = t.secret(optional = True))\n",
        );
        sandbox.write(
            "modules/page/code/main.star",
            "def resources(config):\n    return [file(\"/srv/page\", template = \"page.j2\", mode = \"0644\")]\n",
        );
        sandbox.write(
            "modules/page/templates/page.j2",
            "# {{ title }}\n{% for line in lines %}\n- {{ line }}\n{% endfor %}\n{% for peer in peers %}\n* {{ peer }}\n\
             {% endfor %}\n{% if token %}\ntoken {{ token }}\n{% endif %}\nthe end\n",
        );
        sandbox.write(".gitignore", "facts/\n");
        sandbox.commit("one");
        sandbox
    }

    pub fn repository(&self) -> PathBuf {
        self.folder.path().join("repo")
    }

    pub fn path(&self) -> PathBuf {
        self.repository().join(&self.below)
    }

    pub fn write(&self, path: &str, text: &str) {
        write_file(&self.path(), path, text);
    }

    pub fn remove(&self, path: &str) {
        fs::remove_file(self.path().join(path)).expect("a file");
    }

    pub fn commit(&self, message: &str) {
        self.git(&["add", "--all"]);
        self.git(&["commit", "--quiet", "--allow-empty", "--message", message]);
    }

    pub fn git(&self, args: &[&str]) -> String {
        let mut command = build_git_command(&self.repository(), args);
        // The same git that suil finds in this sandbox.
        command.env("PATH", "/usr/bin:/bin").env("GIT_CEILING_DIRECTORIES", self.folder.path());
        run(command).expect(0).stdout
    }

    pub fn suil(&self, args: &[&str]) -> CommandOutput {
        self.suil_in(&self.path(), args)
    }

    pub fn suil_in(&self, folder: &Path, args: &[&str]) -> CommandOutput {
        let mut command = self.sealed(folder);
        command.args(args).envs(self.variables.iter().cloned());
        run(command)
    }

    /// Runs `suil diff` with JSON output.
    #[track_caller]
    pub fn diff(&self, args: &[&str]) -> CommandOutput {
        self.suil(&[&["diff", "--output", "json"], args].concat()).expect(0)
    }

    fn sealed(&self, folder: &Path) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_suil"));
        command
            .current_dir(folder)
            .env_clear()
            .env("HOME", self.folder.path().join("home"))
            .env("PATH", "/usr/bin:/bin")
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_CEILING_DIRECTORIES", self.folder.path())
            .stdin(Stdio::null());
        command
    }
}

fn run(mut command: Command) -> CommandOutput {
    let output = command.output().expect("a program");
    CommandOutput {
        status: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}
