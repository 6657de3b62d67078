//! Options that name a file also accept a pipe of the shell: `<(pass show token)`.

use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::process::{Command, Stdio};

/// Runs suil with the output of `program` as the file in the last argument.
fn run_with_pipe(sandbox: &Sandbox, args: &[&str], program: &str) -> CommandOutput {
    let script = format!("exec \"$0\" \"$@\" <({program})");
    let mut command = Command::new("bash");
    command.args(["-c", &script, env!("CARGO_BIN_EXE_suil")]).args(args).current_dir(sandbox.path());
    command.env_clear().env("PATH", "/usr/bin:/bin").env("HOME", sandbox.path()).stdin(Stdio::null());
    CommandOutput::from(command.output().expect("bash"))
}

#[test]
fn every_option_that_names_a_file_reads_a_pipe() {
    let sandbox = Sandbox::with(&[
        ("data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n"),
        ("data/roles/web.yaml", "modules: []\n"),
        ("data/nodes/n1.yaml", "role: web\ndeployment: {transport: local, sudo: no}\n"),
        ("stacks/a/main.tf", ""),
    ]);
    let key = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/conformance/stacks/keys/corpus.pub");
    let check = ["infra", "check", "--stack", "stacks/a", "--name", "x", "--status", "pass", "--details-file"];
    // Each answer depends on the text from the pipe.
    let cases: [(&[&str], &str, &str); 7] = [
        (&["infra", "affected", "--repo", "a/b", "--changed-from"], "echo stacks/a/main.tf", "`stacks/a/main.tf`"),
        // With the byte-order mark that PowerShell writes.
        (
            &["infra", "affected", "--repo", "a/b", "--changed-from"],
            r"printf '\357\273\277stacks/a/x.tf\n'",
            "`stacks/a/x.tf`",
        ),
        (&["apply", "--confirm", "--plan"], "echo '{\"a\": 1}'", "is not a saved plan"),
        (&["run", "--node", "n1", "--script"], "echo", "the command is empty"),
        (&["serve", "--token-file"], "echo short", "is too short to be secure"),
        (&["infra", "encrypt", "x", "--public-key-path"], &format!("cat '{key}'"), "ENC["),
        (&check, "head -c 70000 /dev/zero | tr '\\0' a", "is longer than 64 KB"),
    ];
    for (args, program, words) in cases {
        let ran = run_with_pipe(&sandbox, args, program);
        assert!(format!("{}{}", ran.stdout, ran.stderr).contains(words), "{args:?}: {ran:?}");
    }
}

/// The output may be longer than the buffer of a pipe, and suil must read all of it.
#[test]
fn a_long_pipe_is_read_to_its_end() {
    let sandbox = Sandbox::with(&[("stackorder.yaml", "version: 1\n")]);
    let program = "yes docs/x | head -n 300000; echo stacks/z/main.tf";
    let ran = run_with_pipe(&sandbox, &["infra", "affected", "--repo", "a/b", "--changed-from"], program);
    assert!(ran.stderr.contains("`stacks/z/main.tf`"), "{ran:?}");
}
