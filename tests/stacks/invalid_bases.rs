//! A change is compared with a revision whose configuration is invalid.

use crate::common::{git::git, sandbox::Sandbox};

const BACKEND: &str = "terraform {\n  backend \"local\" {}\n}\n";

#[test]
fn a_removed_stack_is_not_lost_in_silence() {
    let sandbox = Sandbox::with(&[
        ("stackorder.yaml", "version: 1\nstacks: {backends: all}\n"),
        ("stacks/a/main.tf", BACKEND),
        ("stacks/b/main.tf", BACKEND),
        ("stacks/b/.stackorder.yaml", "depend_on: [stacks/a]\n"),
    ]);
    git(&sandbox.path(), &["init", "--quiet", "--initial-branch", "main"]);
    git(&sandbox.path(), &["add", "--all"]);
    git(&sandbox.path(), &["commit", "--quiet", "--message", "Add two stacks"]);
    git(&sandbox.path(), &["rm", "--quiet", "-r", "stacks/b"]);

    let affected = sandbox.run(&["infra", "affected", "--base", "main"]);
    for part in ["cannot tell which stacks were removed", "depend_on"] {
        assert!(affected.stderr.contains(part), "{part}: {affected:?}");
    }
}
