//! Tests the health that `suil status` reports.

use crate::common::local_fleet::LocalFleet;
use crate::common::node_sandbox::NodeSandbox;
use crate::common::test_key::{IDENTITY, RECIPIENT};
use serde_json::{Value, json};

const CHECK: &str = "health_check app: {run: 'cat @/state; grep -q good @/state', timeout: 1s}";

/// Returns the first node's health, and the exit code for a monitor.
fn read_health(sandbox: &NodeSandbox) -> (String, i32) {
    let output = sandbox.suil(&["status", "--detailed-exitcode", "--output", "json"]);
    let result: Value = serde_json::from_str(&output.stdout).expect("JSON");
    (result["nodes"][0]["health"].as_str().expect("a word").to_owned(), output.status)
}

#[test]
fn a_failing_check_is_named_without_its_output() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(&[CHECK]);
    sandbox.write_node_file("state", "good\n");
    assert_eq!(read_health(&sandbox), ("well".into(), 0));

    sandbox.write_node_file("state", "refused Old-Canary\n");
    assert_eq!(read_health(&sandbox), ("failing".into(), 2));

    let text = sandbox.suil(&["status"]).expect(0);
    assert!(text.stdout.ends_with("  the health check `app` fails\n") && text.stderr.is_empty(), "{}", text.stdout);

    let result: Value =
        serde_json::from_str(&sandbox.suil(&["status", "--output", "json"]).expect(0).stdout).expect("JSON");
    assert_eq!(
        result["nodes"][0]["failures"],
        json!([{"kind": "check", "name": "app", "message": "the health check `app` fails"}])
    );
}

#[test]
fn a_check_of_something_that_the_data_removes_does_not_fail() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(&["file @/app: {ensure: absent}", "health_check app: {run: 'false', needs: [file @/app]}"]);
    assert_eq!(read_health(&sandbox), ("well".into(), 0));
}

#[test]
fn a_broken_module_is_never_well_and_hides_no_other_check() {
    let sandbox = NodeSandbox::new(&["broken", "checks"]);
    sandbox.module("broken", "", "def resources(config):\n    fail('a slip')\n");
    sandbox.module(
        "checks",
        "",
        "def resources(config):\n    return [health_check('app', run = 'test ! -e @/down')]\n",
    );
    assert_eq!(read_health(&sandbox), ("unknown".into(), 1));

    let warnings = sandbox.suil(&["status"]).expect(0).stderr;
    assert!(warnings.contains("a slip") && warnings.contains("cannot run all health checks"), "{warnings}");

    sandbox.write_node_file("down", "");
    assert_eq!(read_health(&sandbox), ("failing".into(), 1));
}

#[test]
fn only_a_module_with_a_check_needs_the_key() {
    let mut sandbox = NodeSandbox::new(&["demo"]);
    sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
    let sealed = sandbox.suil(&["encrypt", "Canary-7k3z"]).expect(0).stdout;
    sandbox.data(&format!("demo: {{key: {}}}\n", sealed.trim()));
    let declare = |sandbox: &NodeSandbox, resource: &str| {
        sandbox.module("demo", "key = t.secret()", &format!("def resources(config):\n    return [{resource}]\n"));
    };

    declare(&sandbox, "file('@/key', content = config.key)");
    assert_eq!(read_health(&sandbox), ("well".into(), 0));

    declare(&sandbox, "health_check('login', run = 'grep -q %s @/key' % config.key)");
    sandbox.write_node_file("key", "Canary-7k3z");
    assert_eq!(read_health(&sandbox), ("unknown".into(), 1));

    sandbox.set("SUIL_AGE_KEY", IDENTITY);
    assert_eq!(read_health(&sandbox), ("well".into(), 0));
}

#[test]
fn a_check_gets_the_present_facts_of_its_module_and_of_lookups() {
    let sandbox = NodeSandbox::new(&["source", "reader"]);
    let declare_check = |name: &str, word: &str| format!("[health_check('{name}', run = 'test %s = good' % {word})]\n");
    let facts = "def facts(config):\n    return {'text': read_file('@/word')}\n\n";
    let own_check = declare_check("own", "facts.text");
    sandbox.module("source", "", &format!("{facts}def resources(config, facts):\n    return {own_check}"));

    let other_check = declare_check("other", "config.word");
    sandbox.module("reader", "word = t.string()", &format!("def resources(config):\n    return {other_check}"));
    sandbox.data("reader:\n  word: !LOOKUP {role: demo, from: facts, field: source.text, one: yes}\n");

    sandbox.write_node_file("word", "good");
    assert_eq!(read_health(&sandbox), ("well".into(), 0));

    sandbox.write_node_file("word", "bad");
    let status = sandbox.suil(&["status"]).expect(0).stdout;
    assert!(status.contains("`own` fails") && status.contains("`other` fails"), "{status}");
}

#[test]
fn only_the_lookups_of_checks_log_in_to_other_nodes() {
    let fleet = LocalFleet::new(2);
    let checks = "def resources(config):\n    return [health_check('peer', run = 'test %s = n01' % config.peer)]\n";
    fleet.sandbox.module("checks", "peer = t.string()", checks);

    let look_up = |node: &str, more: &str| {
        format!("!LOOKUP {{nodes: {node}, from: facts, field: suil.hostname, format: '{{node}}'{more}}}")
    };
    let (unused, used) = (look_up("n00", ""), look_up("n01", ", one: yes"));
    let data =
        format!("app:\n  text: one\n  peers: {unused}\nchecks:\n  peer: !VALUE vars.peer\nvars:\n  peer: {used}\n");
    fleet.sandbox.write("data/roles/web.yaml", &format!("modules: [app, checks]\n{data}"));
    fleet.add_node("w", "role: web");

    fleet.suil("status --node w --detailed-exitcode").expect(0);
    assert_eq!(fleet.take_logins(), ["n01", "w"]);
}

#[test]
fn a_node_is_unproven_until_an_apply_has_seen_its_checks_pass() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(&[CHECK, "file @/new: {content: a}"]);
    sandbox.write_node_file("state", "bad\n");
    sandbox.apply(&["--confirm"]).expect(1);

    sandbox.write_node_file("state", "good\n");
    assert_eq!(read_health(&sandbox), ("unproven".into(), 2));

    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(read_health(&sandbox), ("well".into(), 0));
}
