//! Tests collectors, `expected()`, `deploy()` and signatures.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use serde_json::json;

const MAIN: &str = r#"
def expected(config):
    return {"height": config.height}

def deploy(config, facts, force):
    for difference in diff(expected(config), facts):
        run(["sh", "-c", "echo %d >@/height" % config.height], title = "raise to %d" % config.height)
    if force:
        run("echo forced >>@/forced", title = "assert")

def check(config, facts):
    return [] if facts["seen"] == config.height else ["the collector was given %s" % facts["seen"]]
"#;

const SHELL: &str = r#"#!/bin/sh
config=$(cat)
seen=${config#*'"height":'}
seen=${seen%%[!0-9 ]*}
echo "{\"height\": $(cat @/height 2>/dev/null || echo null), \"seen\": $((seen))}"
"#;

const FACTER: &str = r#"
from suil.sdk import Facter


class Surf(Facter):

    def collect(self) -> dict:
        print("noise")
        try:
            height = int(open("@/height").read())
        except OSError:
            height = None
        return {"height": height, "seen": self.config.height}
"#;

fn create_collector_workspace(file: &str, text: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "height = t.int(default = 3)", MAIN);
    sandbox.write(&format!("modules/demo/facts/{file}"), &text.replace('@', &sandbox.node().display().to_string()));
    sandbox
}

fn collects(file: &str, text: &str) {
    let sandbox = create_collector_workspace(file, text);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.performed(), ["raise to 3"]);
    let facts = sandbox.yaml(&format!("facts/{NODE}/demo.yaml"))["facts"].clone();
    assert_eq!((facts["height"].clone(), facts["seen"].clone()), (json!(3), json!(3)));
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.outcome(), "nothing to do");
    let shown = sandbox.suil(&["facts", "--role", "demo", "--output", "json"]).expect(0);
    let shown: serde_json::Value = serde_json::from_str(&shown.stdout).expect("JSON");
    assert_eq!(shown["facts"][NODE]["demo"]["height"], json!(3), "{shown}");
}

#[test]
fn a_collector_is_run_by_its_shebang() {
    collects("collector.sh", SHELL);
}

#[test]
#[ignore = "needs python3"]
fn a_collector_of_the_python_suil_is_run_through_facter() {
    collects("collector.py", FACTER);
}

#[test]
fn a_changed_module_tells_deploy_once() {
    let sandbox = create_collector_workspace("collector.sh", SHELL);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("forced"), "none", "a module that was never applied has not changed");
    let signature = |sandbox: &NodeSandbox| sandbox.yaml(&format!("facts/{NODE}/demo.yaml"))["signature"].clone();
    let before = signature(&sandbox);
    sandbox.write("modules/demo/data/note.yaml", "demo: {}\n");
    sandbox.suil(&["facts", "--role", "demo"]).expect(0);
    assert_eq!(signature(&sandbox), before, "collecting facts applies nothing");
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.performed(), ["assert"]);
    assert_ne!(signature(&sandbox), before);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.outcome(), "nothing to do");
    sandbox.apply(&["--confirm", "--force"]).expect(0);
    assert_eq!(sandbox.read_node_file("forced"), "forced\nforced\n");
}

#[test]
fn a_fact_that_is_not_as_expected_after_the_run_fails_it() {
    let sandbox = create_collector_workspace("collector.sh", SHELL);
    sandbox.module(
        "demo",
        "height = t.int(default = 3)",
        "def expected(config):\n    return {\"height\": config.height}\n",
    );
    let failed = sandbox.apply(&["--confirm"]).expect(1);
    assert!(failed.stderr.contains("`height` of module `demo` is not as expected"), "{}", failed.stderr);
    assert!(failed.stderr.contains("expected 3, found null"), "{}", failed.stderr);
}

#[test]
fn a_collector_that_fails_is_reported_and_nothing_is_decided_on_it() {
    let sandbox =
        create_collector_workspace("collector.sh", "#!/bin/sh\necho '{\"height\": 1}'\necho cannot look >&2\nexit 4\n");
    let failed = sandbox.apply(&["--confirm"]).expect(1);
    assert!(failed.stderr.contains("cannot look"), "{}", failed.stderr);
    assert_eq!(sandbox.performed(), Vec::<String>::new());
    assert_eq!(sandbox.read_node_file("height"), "none");
}

#[test]
fn a_plan_with_unknown_facts_does_not_report_that_nothing_differs() {
    let sandbox = create_collector_workspace("collector.sh", "#!/bin/sh\nexit 4\n");
    let plan = ["plan", "--node", NODE, "--detailed-exitcode"];
    sandbox.suil(&plan[..3]).expect(0);
    let failed = sandbox.suil(&plan).expect(1);
    assert!(failed.stderr.contains(&format!("cannot tell whether node `{NODE}` would change")), "{}", failed.stderr);
    assert_eq!(sandbox.yaml(".runs/latest/summary.yaml")["exit"], 1);
    // An operation may bring what the collector lacks.
    sandbox.module("demo", "", "def resources(config):\n    return [directory(\"@/tool\")]\n");
    sandbox.suil(&plan).expect(2);
}
