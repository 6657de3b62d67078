//! A tree of layers in a git repository.

use crate::common::{files::write_program, sandbox::Sandbox};
use std::path::Path;
use std::process::Command;

pub const LAYER: &str = "stacks/kiln/layers/harbor";

/// Creates a tree with one environment, one stack and two layers, and commits it.
pub fn tree() -> Sandbox {
    let sandbox = Sandbox::with(&[
        (".gitignore", "stacks.out\n"),
        ("environments/harbor/env.tfvars", "town = \"harbor\"\n"),
        ("stacks/kiln/base/main.tf", "locals {\n  town = \"{{ var.town }}\"\n}\n"),
        ("stacks/kiln/layers/harbor/l.tfvars", "size = 1\n"),
        ("stacks/kiln/layers/harbor_blue/l.tfvars", "size = 2\n"),
    ]);
    git(&sandbox.path(), &["init", "--quiet", "--initial-branch", "main"]);
    commit(&sandbox);
    sandbox
}

pub fn commit(sandbox: &Sandbox) {
    git(&sandbox.path(), &["add", "--all"]);
    git(&sandbox.path(), &["commit", "--quiet", "--allow-empty", "--message", "one"]);
}

/// Returns the output of git.
pub fn git(folder: &Path, args: &[&str]) -> String {
    let mut command = Command::new("git");
    command.current_dir(folder).args(["-c", "user.name=t", "-c", "user.email=t@example.com"]).args(args);
    command.env("GIT_CONFIG_GLOBAL", "/dev/null").env("GIT_CONFIG_SYSTEM", "/dev/null");
    let output = command.output().expect("git");
    assert!(output.status.success(), "git {args:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("UTF-8")
}

pub fn key(name: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance/stacks/keys").join(name).display().to_string()
}

/// Creates a script in place of Terraform. It prints the output `word` for each layer, and records its arguments.
pub fn stand_in(sandbox: &Sandbox) -> (String, std::path::PathBuf) {
    let (program, log) = (sandbox.path().join("../terraform"), sandbox.path().join("../log"));
    let script = format!(
        "#!/bin/sh\necho \"$2\" >>'{}'\n[ \"$2\" != output ] || echo '{{\"word\": {{\"sensitive\": false, \"value\": \"clay\"}}}}'\n",
        log.display()
    );
    write_program(&program, &script);
    (program.display().to_string(), log)
}
