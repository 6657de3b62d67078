//! Tests the cases about templates.

use super::expected_answer::{create_case_workspace, refused, text, untouched, wanted, words};
use crate::common::{
    node_sandbox::{self, NodeSandbox},
    sandbox::Sandbox,
};

const CASE: &str = "T03-undefined-and-stable-output";
const SCHEMA: &str = "host = t.string(), opts = t.map(t.int()), log = t.map(t.string())";
const MAIN: &str = "def resources(config):\n    return [file(\"@/app.conf\", content = render(\"etc/app.conf.j2\", {\"app\": config}))]\n";

fn template() -> String {
    text(CASE, "input/etc/app.conf.j2")
}

/// Creates a workspace from the input, with a module that renders its template.
fn workspace() -> Sandbox {
    let sandbox = create_case_workspace(CASE, &[]);
    sandbox.write("modules/app/templates/etc/app.conf.j2", &template());
    sandbox.write("modules/app/code/main.star", &MAIN.replace('@', "/nonexistent"));
    sandbox.write("modules/app/code/config.star", &format!("Config = schema({SCHEMA})\n"));
    sandbox
}

#[test]
fn t03_an_undefined_name_stops_before_anything_is_changed() {
    let want = wanted(CASE);
    let sandbox = workspace();
    let precise = ["templates/etc/app.conf.j2:5:", "`app.log.levle`", "did you mean `level`?", "module `app`"];
    for command in [&["validate"][..], &["validate", "--output", "yaml"]] {
        let left = sandbox.run(command);
        assert_eq!(left.status, 1);
        let said = left.stdout.clone() + &left.stderr;
        for word in words(&want, "contains") {
            assert!(said.contains(word), "{word}: {said}");
        }
        assert!(!said.contains("alpha") && !said.contains("{% for"), "the whole template is shown: {said}");
    }
    refused(&sandbox.run(&["validate"]), precise);
    untouched(&sandbox);

    let node = NodeSandbox::new(&["first", "app"]);
    node.module("first", "", "def resources(config):\n    return [file(\"@/first\", content = \"x\")]\n");
    node.module("app", SCHEMA, MAIN);
    node.write("modules/app/templates/etc/app.conf.j2", &template());
    node.data("app: {host: h, opts: {zeta: 1}, log: {level: info}}\n");
    // If the value is known, the module runs before suil connects to the node; otherwise it runs after the probe.
    for known in [false, true] {
        if known {
            node.write(&format!("facts/{}/suil.yaml", node_sandbox::NODE), "facts: {family: debian, release: 12}\n");
        }
        let ran = node.apply(&["--confirm"]).expect(1);
        assert!(ran.stderr.contains("levle") && ran.stderr.contains(node_sandbox::NODE), "{}", ran.stderr);
        assert_eq!((node.read_node_file("first"), node.read_node_file("app.conf")), ("none".into(), "none".into()));
    }
}

#[test]
fn t03_mappings_keep_the_order_of_the_data() {
    let want = wanted(CASE);
    let want = want.get("then_value").and_then(suil_base::core::PlainValue::as_str).expect("a value");
    let node = NodeSandbox::new(&["app"]);
    node.module("app", SCHEMA, MAIN);
    let lines: Vec<&str> = template().leak().lines().collect();
    node.write("modules/app/templates/etc/app.conf.j2", &format!("{}\n", lines[..lines.len() - 1].join("\n")));
    node.write("modules/app/data/a.yaml", &text(CASE, "input/modules/app/data/a.yaml"));
    node.data("app:\n  opts: {mid: 3, alpha: 9}\n");
    node.apply(&["--confirm"]).expect(0);
    assert_eq!(node.read_node_file("app.conf"), want);
    for _ in 0..5 {
        node.apply(&["--confirm"]).expect(0);
        assert_eq!(node.outcome(), "nothing to do");
    }
}
