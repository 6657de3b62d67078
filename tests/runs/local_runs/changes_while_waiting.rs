//! Tests that suil does not touch a node that changed between the reading of its facts and its first operation.

use crate::common::{
    node_sandbox::{NODE, NodeSandbox},
    processes::{CommandOutput, wait_until},
};
use std::fs;
use std::io::{Read, Write};
use std::process::Stdio;

const MAIN: &str = r#"
def resources(config):
    return [
        command("wait", run = "touch @/begun; while [ -e @/hold ]; do sleep 0.1; done", only_if = "test -e @/hold"),
        file("@/port", content = config.port),
    ]
"#;

fn create_port_workspace() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "port = t.string(default = \"2\")", MAIN);
    sandbox.write_node_file("port", "1");
    sandbox
}

/// Applies on a terminal. `meanwhile` runs while suil waits for the confirmation.
fn apply_on_terminal(sandbox: &NodeSandbox, meanwhile: impl FnOnce()) -> CommandOutput {
    let line = format!("{} apply --role demo", sandbox.suil_path());
    let mut command = sandbox.command_of("script", &["--quiet", "--return", "--command", &line, "/dev/null"]);
    let mut child = command.stdin(Stdio::piped()).spawn().expect("script starts");
    let (mut input, mut output) = (child.stdin.take().expect("a pipe"), child.stdout.take().expect("a pipe"));
    let mut text = Vec::new();
    let mut part = [0; 4096];
    while !String::from_utf8_lossy(&text).contains("Apply?") {
        let n = output.read(&mut part).expect("output");
        assert!(n > 0, "no question: {}", String::from_utf8_lossy(&text));
        text.extend(&part[..n]);
    }
    meanwhile();
    input.write_all(b"y\n").expect("an answer");
    output.read_to_end(&mut text).expect("output");
    let status = child.wait().expect("an end").code().expect("a code");
    CommandOutput { status, stdout: String::from_utf8_lossy(&text).into_owned(), stderr: String::new() }
}

fn readings(sandbox: &NodeSandbox) -> usize {
    1 + sandbox.events().iter().filter(|event| event["phase"] == "reading facts again").count()
}

#[test]
fn what_changes_during_the_question_is_not_overwritten() {
    let sandbox = create_port_workspace();
    let ran = apply_on_terminal(&sandbox, || sandbox.write_node_file("port", "3")).expect(3);
    assert_eq!(sandbox.read_node_file("port"), "3");
    // A terminal gets broken lines.
    let said = ran.stdout.replace("\r\n", "\n").replace("\n      ", " ");
    assert!(said.contains("changed since its plan was made, so the plan was not applied there"), "{said}");
    let moved = format!("`file {}/port` on node `{NODE}` changed since the plan was made", sandbox.node().display());
    assert!(said.contains(&moved), "{said}");
    apply_on_terminal(&sandbox, || {}).expect(0);
    assert_eq!((sandbox.read_node_file("port").as_str(), readings(&sandbox)), ("2", 2));
}

/// The diff of a binary file shows no content.
#[test]
fn a_binary_file_that_changes_during_the_question_is_not_overwritten() {
    let sandbox = create_port_workspace();
    fs::write(sandbox.node().join("port"), b"\0\x01").expect("a file");
    apply_on_terminal(&sandbox, || fs::write(sandbox.node().join("port"), b"\0\x02").expect("a file")).expect(3);
    assert_eq!(sandbox.read_node_file("port"), "\0\x02");
}

#[test]
fn what_another_run_changed_while_this_one_waited_for_the_lock_is_not_overwritten() {
    let sandbox = create_port_workspace();
    sandbox.write_node_file("hold", "");
    sandbox.data("demo: {port: '3'}\n");
    let theirs = sandbox.start(&["apply", "--role", "demo", "--confirm"]);
    wait_until("the other run holds the lock", || sandbox.node().join("begun").exists());
    sandbox.data("demo: {port: '2'}\n");
    let dry = sandbox.apply(&["--dry-run"]).expect(0);
    let warning = format!("node `{NODE}` is locked by someone@");
    assert!(dry.stderr.contains(&warning) && dry.stderr.contains("suil apply --role demo --confirm"), "{}", dry.stderr);
    let mine = sandbox.start(&["apply", "--role", "demo", "--confirm"]);
    let events = || fs::read_to_string(sandbox.path().join(".runs/latest/events.jsonl")).unwrap_or_default();
    wait_until("this run waits for the lock", || events().contains("waiting for another run"));
    sandbox.remove_node_file("hold");
    CommandOutput::from(theirs.wait_with_output().expect("an end")).expect(0);
    let mine = CommandOutput::from(mine.wait_with_output().expect("an end")).expect(3);
    assert!(mine.stderr.contains("was not applied there"), "{}", mine.stderr);
    assert_eq!(sandbox.read_node_file("port"), "3");
}

#[test]
fn a_run_that_waited_for_nothing_reads_its_node_once() {
    let sandbox = create_port_workspace();
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!((sandbox.read_node_file("port").as_str(), readings(&sandbox)), ("2", 1));
}

#[test]
fn nodes_of_one_machine_wait_longer_for_each_other_than_for_another_run() {
    let sandbox = NodeSandbox::new(&["slow"]);
    sandbox.write("data/nodes/twin.yaml", "role: demo\n");
    let main = r#"
def resources(config):
    mark = "@/" + config.suil.node
    # On purpose: longer than the five seconds for which suil waits for another run.
    return [command("slow", run = "! mkdir @/first || sleep 7; touch " + mark, creates = mark)]
"#;
    sandbox.module("slow", "", main);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.performed(), ["run slow", "run slow"]);
}
