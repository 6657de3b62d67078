//! Repositories of other people may name programs for git to start. suil must not let git start them, but those of the
//! user's own configuration must keep working.

use crate::common::{files::write_program, git::git, git_sandbox::GitSandbox};
use std::fs;
use std::path::{Path, PathBuf};

/// A program that creates a file when it runs, and copies its input to its output.
struct Program(tempfile::TempDir);

impl Program {
    fn new() -> Program {
        let program = Program(tempfile::tempdir().expect("a folder"));
        write_program(&program.path(), &format!("#!/bin/sh\necho ran >>{}\ntimeout 5 cat\n", program.mark().display()));
        program
    }

    fn path(&self) -> PathBuf {
        self.0.path().join("program")
    }

    fn mark(&self) -> PathBuf {
        self.0.path().join("mark")
    }

    #[track_caller]
    fn did_not_run(&self) {
        assert!(!self.mark().exists(), "the program ran");
    }
}

fn config(sandbox: &GitSandbox, name: &str, value: &Path) {
    sandbox.git(&["config", name, &value.display().to_string()]);
}

#[test]
fn a_folder_that_looks_like_a_repository_is_none() {
    let (sandbox, program) = (GitSandbox::below("work"), Program::new());
    sandbox.write(".gitattributes", "*.star filter=x\n");
    let work = sandbox.path();
    git(&work, &["init", "--quiet"]);
    git(&work, &["add", "--all", "--force"]);
    git(&work, &["commit", "--quiet", "--message=one"]);
    for name in ["HEAD", "objects", "refs", "index"] {
        fs::rename(work.join(".git").join(name), work.join(name)).expect("moved");
    }
    fs::remove_dir_all(work.join(".git")).expect("removed");
    let clean = format!("[filter \"x\"]\n\tclean = {}\n", program.path().display());
    sandbox.write("config", &format!("[core]\n\trepositoryformatversion = 0\n\tbare = false\n\tworktree = .\n{clean}"));
    let ran = sandbox.suil(&["diff", "HEAD"]).expect(1);
    assert!(ran.stderr.contains("looks like a bare git repository"), "{}", ran.stderr);
    program.did_not_run();
}

#[test]
fn no_program_of_the_repositorys_configuration_is_started() {
    let (sandbox, program) = (GitSandbox::new(), Program::new());
    sandbox.write(".gitattributes", "*.star filter=x\n*.j2 filter=a=b\n*.yaml diff=y\n");
    sandbox.write("stacks/a/main.tf", "terraform {\n  backend \"s3\" {}\n}\n");
    sandbox.write("stackorder.yaml", "version: 1\n");
    sandbox.commit("two");
    for name in [
        "filter.x.clean",
        "filter.x.process",
        "filter.a=b.clean",
        "diff.y.textconv",
        "diff.y.command",
        "diff.external",
        "core.fsmonitor",
        "core.sshCommand",
        "core.pager",
        "gpg.program",
        "credential.helper",
    ] {
        config(&sandbox, name, &program.path());
    }
    sandbox.git(&["config", "filter.x.required", "true"]);
    sandbox.git(&["config", "log.showSignature", "true"]);
    // After this the index no longer shows that the files are unchanged.
    for path in ["modules/page/code/main.star", "modules/page/templates/page.j2", "stacks/a/main.tf"] {
        let text = fs::read_to_string(sandbox.path().join(path)).expect("a file");
        sandbox.write(path, &text);
    }
    let _ = fs::remove_file(program.mark());
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), [""; 0]);
    sandbox.suil(&["infra", "affected", "--base", "HEAD~1"]).expect(2);
    program.did_not_run();
}

/// git asks each submodule for its changes, with the configuration of that submodule.
#[test]
fn no_program_of_a_submodule_is_started() {
    let (sandbox, program) = (GitSandbox::new(), Program::new());
    let other = GitSandbox::new();
    other.write("x.tf", "one\n");
    other.write(".gitattributes", "*.tf filter=x\n");
    other.commit("two");
    sandbox.write("stackorder.yaml", "version: 1\n");
    let from = other.repository().display().to_string();
    sandbox.git(&["-c", "protocol.file.allow=always", "submodule", "--quiet", "add", &from, "sub"]);
    sandbox.commit("two");
    sandbox.git(&["-C", "sub", "config", "filter.x.clean", &program.path().display().to_string()]);
    let changed = || {
        let ran = sandbox.suil(&["infra", "affected", "--base", "HEAD", "--output", "json"]).expect(0);
        ran.stdout.contains("\"sub\"")
    };
    sandbox.write("sub/x.tf", "one\n");
    assert!(!changed());
    sandbox.write("sub/x.tf", "two\n");
    assert!(changed());
    program.did_not_run();
}

#[test]
fn a_partial_clone_fetches_by_no_program_of_its_configuration() {
    let (sandbox, program) = (GitSandbox::new(), Program::new());
    let page = "modules/page/templates/page.j2";
    sandbox.write(page, "another page\n");
    sandbox.commit("two");
    sandbox.git(&["config", "uploadpack.allowFilter", "true"]);
    sandbox.git(&["config", "uploadpack.allowAnySHA1InWant", "true"]);
    let clone = sandbox.repository().parent().expect("a folder").join("clone");
    let from = format!("file://{}", sandbox.repository().display());
    sandbox.git(&["clone", "--quiet", "--filter=blob:none", &from, &clone.display().to_string()]);
    let program_path = program.path().display().to_string();
    sandbox.git(&["-C", &clone.display().to_string(), "config", "remote.origin.uploadpack", &program_path]);
    sandbox.suil_in(&clone, &["diff", "HEAD~1"]).expect(1);
    program.did_not_run();
    sandbox.git(&["-C", &clone.display().to_string(), "config", "--unset", "remote.origin.uploadpack"]);
    let ran = sandbox.suil_in(&clone, &["diff", "HEAD~1", "--output", "json"]).expect(0);
    assert_eq!(ran.nodes().len(), 4);
}

/// git-lfs and git-crypt are such filters.
#[test]
fn a_filter_of_the_users_configuration_keeps_working() {
    let mut sandbox = GitSandbox::new();
    let settings = tempfile::tempdir().expect("a folder");
    let file = settings.path().join("gitconfig");
    fs::write(&file, "[filter \"upper\"]\n\tclean = tr a-z A-Z\n\tsmudge = tr A-Z a-z\n\trequired\n").expect("a file");
    let clean = "filter.upper.clean=tr a-z A-Z";
    sandbox.write(".gitattributes", "modules/page/templates/* filter=upper\n");
    sandbox.git(&["-c", clean, "add", "--all"]);
    // git reads a file that seems unchanged only if it is as new as the index.
    sandbox.git(&["-c", clean, "add", "--renormalize", "."]);
    sandbox.git(&["-c", clean, "commit", "--quiet", "--message=two"]);
    assert!(sandbox.git(&["show", "HEAD:modules/page/templates/page.j2"]).contains("THE END"));
    sandbox.variables.push(("GIT_CONFIG_GLOBAL".to_owned(), file.display().to_string()));
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), [""; 0]);
    // Settings of the same names in the repository's own configuration do not replace the user's.
    sandbox.git(&["config", "filter.upper.clean", "false"]);
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), [""; 0]);
}
