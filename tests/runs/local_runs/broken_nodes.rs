//! If suil cannot work on one node, it finishes the others, names the broken one, and the exit code shows it.

use crate::common::git::git;
use crate::common::node_sandbox::{NODE, NodeSandbox};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const MAIN: &str = "def resources(config): return file(\"@/\" + config.name, content = \"1\")";
const OTHER: &str = "other.example.com";

fn create_broken_neighbour(broken: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "name = t.string(default = \"one\")", MAIN);
    sandbox.write(&format!("data/nodes/{OTHER}.yaml"), broken);
    sandbox
}

#[test]
fn a_node_with_an_error_in_its_file_does_not_stop_the_others() {
    for (broken, words) in [
        ("role: [\n", "a list is not closed"),
        ("role: none\n", "role `none` has no file"),
        ("roles: [demo, demo]\n", "has the role `demo` twice"),
        ("role: demo\ndemo: {name: [a]}\n", "`name` is a list"),
        ("role: demo\ndemo: {nme: a}\n", "unknown key `nme`"),
    ] {
        let sandbox = create_broken_neighbour(broken);
        let planned = sandbox.suil(&["plan", "--node", "*"]).expect(1);
        assert!(planned.stdout.contains("write ") && planned.stderr.contains(words), "{broken}\n{planned:?}");
        assert_eq!(sandbox.read_node_file("one"), "none");
        let applied = sandbox.suil(&["apply", "--node", "*", "--confirm"]).expect(1);
        assert!(applied.stdout.contains(NODE) && applied.stderr.contains(words), "{broken}\n{applied:?}");
        assert_eq!((sandbox.read_node_file("one"), sandbox.outcome()), ("1".into(), "done".into()), "{broken}");
        let configs = sandbox.suil(&["config", "--node", "*"]).expect(1);
        assert!(configs.stdout.contains(NODE) && configs.stderr.contains(words), "{broken}\n{configs:?}");
        let listed = sandbox.suil(&["nodes"]);
        assert!(listed.stdout.contains(NODE), "{broken}\n{listed:?}");
        git(&sandbox.path(), &["init", "--quiet"]);
        git(&sandbox.path(), &["add", "data", "modules"]);
        git(&sandbox.path(), &["commit", "--quiet", "--message", "before"]);
        sandbox.data("demo: {name: two}\n");
        let compared = sandbox.suil(&["diff", "HEAD"]);
        assert!(compared.stdout.contains(NODE), "{broken}\n{compared:?}");
        // `diff` runs the code of modules only where something differs.
        assert_eq!(compared.status == 1, !broken.contains("role: demo"), "{broken}\n{compared:?}");
        assert!(sandbox.suil(&["validate"]).expect(1).stderr.contains(words), "{broken}");
    }
}

#[test]
fn a_node_with_invalid_settings_of_its_connection_does_not_stop_the_others() {
    let sandbox = create_broken_neighbour("role: demo\ndeployment: {ssh_prot: 2}\n");
    let planned = sandbox.suil(&["plan", "--node", "*"]).expect(1);
    assert!(planned.stdout.contains("write ") && planned.stderr.contains("unknown key `ssh_prot`"), "{planned:?}");
    let applied = sandbox.suil(&["apply", "--node", "*", "--confirm"]).expect(1);
    assert!(applied.stderr.contains(&format!("data/nodes/{OTHER}.yaml:2:14")), "{applied:?}");
    assert_eq!((sandbox.read_node_file("one"), sandbox.outcome()), ("1".into(), "done".into()));
    // A mistake in a layer that all nodes have is reported once.
    sandbox.write(&format!("data/nodes/{OTHER}.yaml"), "role: demo\n");
    sandbox.write("data/roles/demo.yaml", "modules: [demo]\ndeployment: {ssh_prot: 2}\n");
    let planned = sandbox.suil(&["plan", "--node", "*"]).expect(1);
    assert_eq!((planned.stdout.as_str(), planned.stderr.matches("unknown key").count()), ("", 1), "{planned:?}");
}

/// A list of all nodes that lacks one could close a firewall for that node.
#[test]
fn a_node_whose_lookup_reads_a_broken_node_is_left_alone() {
    let sandbox = create_broken_neighbour("role: [\n");
    sandbox.data("demo: {name: two}\nothers: !LOOKUP {field: demo.name}\n");
    let applied = sandbox.suil(&["apply", "--node", "*", "--confirm"]).expect(1);
    assert!(applied.stderr.contains("a list is not closed"), "{applied:?}");
    assert_eq!(sandbox.read_node_file("two"), "none");
}

#[test]
fn an_error_about_a_type_names_the_layer_whose_value_was_replaced() {
    let sandbox = create_broken_neighbour("role: demo\ndemo: {name: [a]}\n");
    sandbox.write("data/roles/demo.yaml", "modules: [demo]\ndemo:\n  name: two\n");
    for command in [&["validate"][..], &["plan", "--node", "*"], &["config", "--node", "*"]] {
        let said = sandbox.suil(command).expect(1).stderr;
        assert!(said.contains(&format!("data/nodes/{OTHER}.yaml:2:14")), "{said}");
        assert!(said.contains("it replaces a single value of another layer: data/roles/demo.yaml:3:3"), "{said}");
    }
}

#[test]
fn a_plan_works_in_a_workspace_that_cannot_be_written_to() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", "def resources(config): return file(\"@/one\", content = \"1\")");
    let set_mode = |mode| fs::set_permissions(sandbox.path(), fs::Permissions::from_mode(mode)).expect("a mode");
    let command = sandbox.command(&["plan", "--role", "demo"]);
    set_mode(0o555);
    let planned = crate::common::processes::CommandOutput::from({ command }.output().expect("suil ends"));
    set_mode(0o755);
    let planned = planned.expect(0);
    assert!(planned.stdout.contains("write "), "{planned:?}");
    assert!(planned.stderr.contains("`suil runs` will not list this plan"), "{planned:?}");
    assert!(!sandbox.path().join(".runs").exists());
}

#[test]
fn a_full_file_system_of_a_node_is_named() {
    let sandbox = NodeSandbox::new(&["demo"]);
    let code = "def resources(config): return command(\"fill\", run = \"echo \\\"tar: /dev/shm/x: No space left on device\\\" >&2; exit 2\", creates = \"/never\")";
    sandbox.module("demo", "", code);
    let said = sandbox.apply(&["--confirm"]).expect(1).stderr;
    assert!(said.contains("the file system `/dev/shm` of the node is full: "), "{said}");
    assert!(said.contains("`/dev/shm/x` was to be written there"), "{said}");
}
