//! A tree of layers in a git repository.

use crate::common::{files::write_program, git::git, sandbox::Sandbox};
use std::path::Path;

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
