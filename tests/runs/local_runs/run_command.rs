//! Tests one command on several nodes: what runs, what is shown, and how it ends.

use crate::common::{
    node_sandbox::{NODE, NodeSandbox},
    processes::{CommandOutput, wait_until},
    signals::send_signal,
};
use rustix::process::Signal;
use serde_json::{Value, json};

/// Creates a sandbox with three nodes that are this machine. Their modules are broken, which must not matter.
fn create_three_nodes() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["no-such-module"]);
    for node in ["web-01", "web-02", "web-03"] {
        sandbox.write(&format!("data/nodes/{node}.yaml"), "role: demo\n");
    }
    sandbox
}

fn run(sandbox: &NodeSandbox, command: &[&str]) -> CommandOutput {
    sandbox.suil(&[&["run", "--node", "web-*", "--"], command].concat())
}

#[test]
fn equal_answers_are_shown_once_under_folded_names() {
    let sandbox = create_three_nodes();
    let ran = run(&sandbox, &["echo", "a  b", "$HOME"]).expect(0);
    assert_eq!(ran.stdout, "web-[01-03] (3 nodes)\na  b $HOME\n\n3 nodes: 3 done\n");
    assert_eq!(ran.stderr, "");
    // These names are also a pattern.
    let again = sandbox.suil(&["run", "--node", "web-[01-03]", "--", "echo"]).expect(0);
    assert!(again.stdout.ends_with("3 nodes: 3 done\n"), "{again:?}");
}

#[test]
fn one_word_is_a_line_for_sh_and_stderr_stands_apart() {
    let sandbox = create_three_nodes();
    let ran = run(&sandbox, &["echo out | tr o O; echo err >&2; exit 3"]).expect(1);
    assert_eq!(ran.stdout, "web-[01-03] (3 nodes)  exit 3\nOut\nstderr:\nerr\n\n3 nodes: 3 failed\n");
}

#[test]
fn programs_get_no_character_that_steers_a_terminal() {
    let sandbox = create_three_nodes();
    for form in ["json", "yaml"] {
        let script = r"printf 'a\302\233b\342\200\256c\177'";
        let ran = sandbox.suil(&["run", "--node", "web-01", "--output", form, "--", script]).expect(0);
        assert!(ran.stdout.is_ascii() && ran.stdout.contains(r#""a\u009bb\u202ec\u007f""#), "{form}: {}", ran.stdout);
    }
}

#[test]
fn the_larger_group_comes_first() {
    let sandbox = create_three_nodes();
    let script =
        "mkdir @/first 2>/dev/null && echo alone || echo others".replace('@', &sandbox.node().display().to_string());
    let ran = run(&sandbox, &[&script]).expect(0);
    let lines: Vec<&str> = ran.stdout.lines().collect();
    assert_eq!((lines[1], lines[4]), ("others", "alone"), "{}", ran.stdout);
    assert!(lines[0].ends_with("(2 nodes)"), "{}", ran.stdout);
}

#[test]
fn a_script_has_dev_null_as_stdin_and_none_of_suils_functions() {
    let sandbox = create_three_nodes();
    let script = sandbox.path().join("script");
    std::fs::write(&script, "#!/bin/sh\ncat; need sh || echo none; echo \"$#\"\n").expect("a file");
    let ran = sandbox.suil(&["run", "--node", NODE, "--script", "script"]).expect(0);
    assert!(ran.stdout.starts_with(&format!("{NODE}\nnone\n0\nstderr:\n")), "{}", ran.stdout);
    std::fs::write(&script, "#!/bin/bash\necho ${BASH_VERSION:+bash} ${0##*/}\n").expect("a file");
    let ran = sandbox.suil(&["run", "--node", NODE, "--script", "script"]).expect(0);
    assert_eq!(ran.stdout, format!("{NODE}\nbash script\n"));
}

#[test]
fn a_program_reads_every_node_with_its_status() {
    let sandbox = create_three_nodes();
    sandbox.write("data/nodes/web-02.yaml", "role: demo\ndeployment: {transport: exec, exec: [/bin/false]}\n");
    let ran = sandbox.suil(&["run", "--node", "web-*", "--output", "json", "--", "echo x; exit 2"]).expect(1);
    let value: Value = serde_json::from_str(&ran.stdout).expect("JSON");
    assert_eq!(value["version"], 1);
    let brief = |i: usize| {
        let node = &value["nodes"][i];
        json!([node["node"], node["outcome"], node["status"], node["stdout"], node["problem"].is_null()])
    };
    assert_eq!(brief(0), json!(["web-01", "failed", 2, "x\n", true]));
    assert_eq!(brief(1), json!(["web-02", "not reached", null, "", false]));
    assert_eq!(brief(2), json!(["web-03", "failed", 2, "x\n", true]));
    assert!(value["nodes"][0]["seconds"].is_number());
    assert!(ran.stderr.contains("node `web-02`"), "{}", ran.stderr);
    let ran = run(&sandbox, &["exit 2"]).expect(1);
    assert!(ran.stdout.ends_with("3 nodes: 2 failed, 1 not reached\n"), "{}", ran.stdout);
}

#[test]
fn a_node_with_invalid_settings_does_not_stop_the_others() {
    let sandbox = create_three_nodes();
    for (broken, words) in [
        ("role: demo\ndeployment: {ssh_prot: 2}\n", "--> data/nodes/web-02.yaml:2:14"),
        ("role: [\n", "a list is not closed"),
    ] {
        sandbox.write("data/nodes/web-02.yaml", broken);
        for option in ["--no-sudo", "--lock"] {
            let ran = sandbox.suil(&["run", "--node", "web-*", option, "--", "echo x"]).expect(1);
            assert!(ran.stdout.ends_with("\n3 nodes: 2 done, 1 not reached\n"), "{option} {ran:?}");
            assert!(
                ran.stdout.starts_with("web-01, web-03 (2 nodes)\nx\n") && ran.stderr.contains(words),
                "{option} {ran:?}"
            );
        }
        let locks = sandbox.suil(&["unlock", "web-*", "--dry-run"]).expect(1);
        assert!(locks.stdout.contains("web-03  not locked") && locks.stderr.contains(words), "{locks:?}");
        let alone = sandbox.suil(&["run", "--node", "web-02", "--", "echo x"]).expect(1);
        assert!(alone.stdout.is_empty() && alone.stderr.contains(words), "{alone:?}");
    }
}

#[test]
fn a_command_that_takes_too_long_is_ended() {
    let sandbox = create_three_nodes();
    let ran = sandbox.suil(&["run", "--node", NODE, "--timeout", "1s", "--", "sleep", "3600"]).expect(1);
    assert!(ran.stderr.contains("took longer than 1 s"), "{}", ran.stderr);
}

#[test]
fn an_interrupt_ends_what_runs_on_the_node() {
    let sandbox = create_three_nodes();
    let script = "trap 'touch @/told' TERM; touch @/begun; while :; do sleep 0.1; done"
        .replace('@', &sandbox.node().display().to_string());
    let child = sandbox.start(&["run", "--node", NODE, "--", &script]);
    wait_until("the command begins", || sandbox.node().join("begun").exists());
    send_signal(&child, Signal::INT);
    let ran = CommandOutput::from(child.wait_with_output().expect("an end")).expect(130);
    assert!(ran.stderr.contains("in the middle of the command, which was terminated"), "{}", ran.stderr);
    wait_until("the command was told", || sandbox.node().join("told").exists());
}

#[test]
fn a_selection_of_nothing_and_a_command_of_nothing_are_refused() {
    let sandbox = create_three_nodes();
    assert!(sandbox.suil(&["run", "--", "true"]).expect(64).stderr.contains("no node is selected"));
    assert!(sandbox.suil(&["run", "--node", NODE]).expect(64).stderr.contains("is missing"));
    assert!(sandbox.suil(&["run", "--node", NODE, "--", " "]).expect(64).stderr.contains("the command is empty"));
}

/// A command is not an apply, so it ignores another user's lock, unless `--lock` is given.
#[test]
fn the_lock_is_taken_only_where_it_is_asked_for() {
    let mut sandbox = create_three_nodes();
    sandbox.set("USER", "anna");
    sandbox.write_node_file("hold", "");
    let script =
        "touch @/begun; while [ -e @/hold ]; do sleep 0.1; done".replace('@', &sandbox.node().display().to_string());
    let first = sandbox.start(&["run", "--node", NODE, "--lock", "--reason", "a new kernel", "--", &script]);
    wait_until("the command begins", || sandbox.node().join("begun").exists());
    sandbox.suil(&["run", "--node", NODE, "--", "true"]).expect(0);
    let second = sandbox.suil(&["run", "--node", NODE, "--lock", "--", "true"]).expect(3);
    assert!(second.stderr.contains("is locked by anna@"), "{}", second.stderr);
    assert!(second.stderr.contains(": a new kernel (suil run --node"), "{}", second.stderr);
    assert!(second.stderr.contains(" ago\n"), "{}", second.stderr);
    sandbox.remove_node_file("hold");
    CommandOutput::from(first.wait_with_output().expect("an end")).expect(0);
}

#[test]
fn ssh_becomes_the_shell_of_a_local_node_and_hands_its_status_on() {
    let mut sandbox = create_three_nodes();
    sandbox.set("SHELL", "/bin/sh");
    let ran = sandbox.suil(&["ssh", "web-01", "--", "echo $0; exit 7"]).expect(7);
    assert_eq!(ran.stdout, "/bin/sh\n");
    let several = sandbox.suil(&["ssh", "web-*"]).expect(64);
    assert!(several.stderr.contains("`web-*` matches 3 nodes"), "{}", several.stderr);
    assert!(several.stderr.contains("web-[01-03]"), "{}", several.stderr);
    assert_eq!(sandbox.suil(&["ssh", "web-?2", "--print", "--", "a b"]).expect(0).stdout, "/bin/sh -c 'a b'\n");
}

/// A command may print a secret that a module wrote to the node earlier, although this run does not use that secret.
#[test]
fn secrets_of_the_workspace_are_masked_in_what_a_command_prints() {
    use age::secrecy::ExposeSecret;
    let identity = suil_base::data::generate_identity();
    let mut sandbox = create_three_nodes();
    sandbox.set("SUIL_AGE_KEY", identity.to_string().expose_secret());
    sandbox.set("SUIL_AGE_RECIPIENT", &identity.to_public().to_string());
    let marker = sandbox.suil(&["encrypt", "s3cret-word"]).expect(0).stdout;
    sandbox.write("data/nodes/web-01.yaml", &format!("role: demo\ndemo:\n  deep: [{}]\n", marker.trim()));
    sandbox.write("data/roles/demo.yaml", "modules: [demo]\n");
    sandbox.module("demo", "deep = t.list(t.secret())", "def resources(config):\n    return []\n");
    let ran = sandbox.suil(&["run", "--node", "web-01", "--", "echo the s3cret-word; echo s3cret-word >&2"]).expect(0);
    assert!(!ran.stdout.contains("s3cret-word") && ran.stdout.contains("the ‹secret "), "{}", ran.stdout);
    let refused = sandbox.suil(&["run", "--node", "web-01", "--module", "demo", "--", "true"]).expect(64);
    assert!(refused.stderr.contains("whole nodes"), "{}", refused.stderr);
}

#[test]
fn a_low_default_for_open_files_does_not_limit_the_nodes() {
    let sandbox = NodeSandbox::new(&[]);
    (0..10).for_each(|number| sandbox.write(&format!("data/nodes/n{number}.yaml"), "role: demo\n"));
    let script = "ulimit -Sn 24 && exec \"$0\" run --role demo -- true";
    let output = sandbox.command_of("sh", &["-c", script, &sandbox.suil_path()]).output().expect("suil runs");
    assert!(output.status.success(), "{output:?}");
}
