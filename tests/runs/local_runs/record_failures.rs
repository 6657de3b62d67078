//! If suil cannot write the record of a run, each node still gets its last line, and the user gets one warning.

use crate::common::{
    node_sandbox::{NODE, NodeSandbox},
    processes::{CommandOutput, wait_until},
};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const MAIN: &str = r#"
def resources(config):
    return [
        command("wait", run = "touch @/begun; while [ -e @/hold ]; do sleep 0.1; done", unless = "test -e @/begun"),
        file("@/one", content = "1"),
    ]
"#;

/// Runs an apply. `meanwhile` runs in the middle of the first operation.
fn apply_while(meanwhile: impl FnOnce(&NodeSandbox)) -> (NodeSandbox, CommandOutput) {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", MAIN);
    sandbox.write_node_file("hold", "");
    let child = sandbox.start(&["apply", "--role", "demo", "--confirm"]);
    wait_until("the first operation begins", || sandbox.node().join("begun").exists());
    meanwhile(&sandbox);
    sandbox.remove_node_file("hold");
    let ran = CommandOutput::from(child.wait_with_output().expect("an end"));
    (sandbox, ran)
}

#[test]
fn a_summary_that_cannot_be_written_is_one_warning() {
    let in_the_way = |sandbox: &NodeSandbox| {
        let path = sandbox.path().join(".runs/latest/summary.yaml/in-the-way");
        fs::create_dir_all(path).expect("a folder");
    };
    let (sandbox, ran) = apply_while(in_the_way);
    let ran = ran.expect(0);
    assert!(ran.stdout.contains(&format!("{NODE}  done")), "{}", ran.stdout);
    assert_eq!(ran.stderr.matches("its record in `.runs/` and `facts/` is incomplete").count(), 1, "{}", ran.stderr);
    fs::remove_dir_all(sandbox.path().join(".runs/latest/summary.yaml")).expect("removed");
    let shown = sandbox.suil(&["runs", "show", "latest"]).expect(0).stdout;
    assert!(shown.contains("done") && !shown.contains("ended in the middle"), "{shown}");
}

#[test]
fn facts_that_cannot_be_written_after_a_change_are_one_warning() {
    let in_the_way = |sandbox: &NodeSandbox| {
        let path = sandbox.path().join(format!("facts/{NODE}/demo.yaml"));
        fs::remove_file(&path).expect("removed");
        fs::create_dir_all(path.join("in-the-way")).expect("a folder");
    };
    let (sandbox, ran) = apply_while(in_the_way);
    let ran = ran.expect(0);
    assert!(ran.stdout.contains(&format!("{NODE}  done")), "{}", ran.stdout);
    assert_eq!(ran.stderr.matches("its record in `.runs/` and `facts/` is incomplete").count(), 1, "{}", ran.stderr);
    assert_eq!((sandbox.read_node_file("one"), sandbox.outcome()), ("1".into(), "done".into()));
}

#[test]
fn a_report_that_cannot_be_written_fails_the_run_after_its_outcomes() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", MAIN);
    let ran = sandbox.apply(&["--confirm", "--report", "junit=/proc/self/report"]).expect(1);
    assert!(ran.stdout.contains(&format!("{NODE}  done")) && ran.stderr.contains("/report"), "{ran:?}");
}

#[test]
fn what_suil_writes_is_readable_by_its_owner_whatever_the_umask() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", MAIN);
    let line = format!("umask 777; exec {} apply --role demo --confirm", sandbox.suil_path());
    let mut command = sandbox.command_of("sh", &["-c", &line]);
    CommandOutput::from(command.output().expect("sh starts")).expect(0);
    let mode = |path: &str| fs::metadata(sandbox.path().join(path)).expect("it exists").permissions().mode() & 0o777;
    assert_eq!((mode(".runs/latest"), mode(".runs/latest/run.yaml")), (0o700, 0o600));
    assert_eq!(mode(&format!("facts/{NODE}/demo.yaml")), 0o600);
    sandbox.apply(&["--confirm"]).expect(0);
}
