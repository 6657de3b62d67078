//! Tests that a slip in the data changes nothing on a node, and that a missing value never becomes another value.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use crate::common::terraform_tree::assert_says;
use std::fs;

/// The node has one file, which the layer of its site declares.
fn apply_site(site: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["resources"]);
    let common = sandbox.read("data/common.yaml").replace("hierarchy: [", "hierarchy: ['sites/{site}.yaml', ");
    sandbox.write("data/common.yaml", &format!("{common}prune: yes\n"));
    let file = format!("resources:\n  file {}/a: {{content: a}}\n", sandbox.node().display());
    sandbox.write(&format!("data/sites/{site}.yaml"), &file);
    sandbox.data(&format!("site: {site}\n"));
    sandbox.apply(&["--confirm"]).expect(0);
    sandbox
}

#[test]
fn a_misspelt_group_or_file_name_is_refused() {
    let sandbox = apply_site("berlin");
    sandbox.data("site: berln\n");
    assert_says(&sandbox.apply(&["--confirm"]).expect(1), &["berlin", &format!("data/nodes/{NODE}.yaml:2")]);

    sandbox.data("site: berlin\n");
    let layer = sandbox.read("data/sites/berlin.yaml");
    fs::remove_file(sandbox.path().join("data/sites/berlin.yaml")).expect("removed");
    for path in [
        "data/sites/berlin.yml",
        "data/site/berlin.yaml",
        "data/sites/Berlin.yaml",
        "data/sites/berlin.yam",
        "data/sites/berlin",
        "data/sites/berlin.yaml.txt",
    ] {
        sandbox.write(path, &layer);
        assert_says(&sandbox.apply(&["--confirm"]).expect(1), &[path]);
        fs::remove_file(sandbox.path().join(path)).expect("removed");
    }

    sandbox.write("data/sites/berlin.yaml", &layer);
    let common = sandbox.read("data/common.yaml");
    for pattern in ["sites/%{site}.yaml", "data/sites/{site}.yaml", "site/{site}.yaml"] {
        sandbox.write("data/common.yaml", &common.replace("sites/{site}.yaml", pattern));
        assert_says(&sandbox.apply(&["--confirm"]).expect(1), &["data/common.yaml:2"]);
    }
    sandbox.write("data/common.yaml", &common.replace("{site}.yaml", "{site}"));
    assert_says(&sandbox.apply(&["--confirm"]).expect(0), &["prunes nothing"]);
    assert_eq!(sandbox.read_node_file("a"), "a");
}

#[test]
fn a_node_with_a_misspelt_role_does_not_drop_out_of_a_lookup() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(&["file @/a: {content: !LOOKUP {role: demo, field: vars.ip, one: yes}}\nvars: {ip: a}"]);
    sandbox.write("data/nodes/other.yaml", "role: dem\n");
    assert_says(
        &sandbox.suil(&["plan", "--node", NODE]).expect(1),
        &["data/nodes/other.yaml:1", "missing in the lookup"],
    );
}

#[test]
fn a_doubtful_group_holds_back_the_prune_and_a_clear_move_does_not() {
    let sandbox = apply_site("rack12");
    for data in ["site: rack13\n", "site: ra\n", "vars: {site: rack12}\n"] {
        sandbox.data(data);
        assert_says(&sandbox.apply(&["--confirm"]).expect(0), &["prunes nothing"]);
        assert_eq!(sandbox.read_node_file("a"), "a");
    }

    sandbox.data("site: paris\n");
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("a"), "none");
}

#[test]
fn a_function_of_templates_is_no_variable() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.write("templates/a", "{{ debug | default('off') }} {{ range is defined }} {{ range(2) | join }}");
    sandbox.resources(&["file @/a: {template: a}"]);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("a").to_lowercase(), "off false 01");
}

#[test]
fn values_that_double_are_refused() {
    let sandbox = NodeSandbox::new(&[]);
    let values: String = (1..30).map(|at| format!("  v{at}: [!VALUE vars.v{0}, !VALUE vars.v{0}]\n", at - 1)).collect();
    sandbox.data(&format!("vars:\n  v0: [x, x]\n{values}"));
    assert_says(&sandbox.suil(&["validate"]).expect(1), &["more than 100,000 values", &format!("{NODE}.yaml:")]);
}
