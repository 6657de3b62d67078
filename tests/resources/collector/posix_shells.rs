//! The shells under which collector code must run, and a way to run it.

use crate::common::files::read_node_library;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::LazyLock;
use suil_hosts::resource::{FactRequest, Facts, fact};

#[derive(Clone)]
pub struct Shell {
    pub name: &'static str,
    pub program: &'static [&'static str],
    path: String,
}

/// Returns every supported shell of this machine; at least one.
pub fn shells() -> Vec<Shell> {
    static SHELLS: LazyLock<Vec<Shell>> = LazyLock::new(find_shells);
    SHELLS.clone()
}

#[test]
#[ignore = "needs dash, bash and busybox: the tests of shell code use only those that are installed"]
fn shell_code_is_tested_under_all_shells() {
    assert_eq!(shells().iter().map(|shell| shell.name).collect::<Vec<_>>(), ["dash", "bash", "busybox"]);
}

fn find_shells() -> Vec<Shell> {
    let path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    let there = |program: &str| {
        path.split(':').map(|folder| Path::new(folder).join(program)).find(|file: &PathBuf| file.exists())
    };
    let mut shells = Vec::new();
    for name in ["dash", "bash"] {
        if there(name).is_some() {
            let program: &[&str] = if name == "dash" { &["dash"] } else { &["bash"] };
            shells.push(Shell { name, program, path: path.to_owned() });
        }
    }
    if let Some(busybox) = there("busybox") {
        // Only busybox's own tools are in `PATH`, as on a minimal node.
        let tools = Path::new(env!("CARGO_TARGET_TMPDIR")).join("busybox");
        std::fs::create_dir_all(&tools).expect("a folder");
        let installed = Command::new(&busybox).args(["--install", "-s"]).arg(&tools).status();
        assert!(installed.expect("busybox runs").success());
        let path = tools.display().to_string();
        shells.push(Shell { name: "busybox", program: &["busybox", "sh"], path });
    }
    assert!(!shells.is_empty(), "expected dash, bash or busybox on this machine");
    shells
}

impl Shell {
    /// Runs `text` with the functions of `collector/`.
    pub fn run(&self, text: &str, args: &[&str]) -> Output {
        let program = read_node_library() + text;
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), program).expect("written");
        Command::new(self.program.first().expect("a program"))
            .args(self.program.iter().skip(1))
            .arg(file.path())
            .args(args)
            .env_clear()
            .env(
                "PATH",
                if self.name == "busybox" { format!("{}:/bin:/usr/bin", self.path) } else { self.path.clone() },
            )
            .env("LC_ALL", "C")
            .stdin(Stdio::null())
            .output()
            .expect("the shell runs")
    }

    /// Asks for facts.
    pub fn ask(&self, requests: &[FactRequest]) -> Facts {
        let output = self.run(&format!("set -u\n{}", fact::build_request_script(requests)), &[]);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", self.name);
        fact::parse_facts(requests, &output.stdout)
    }
}
