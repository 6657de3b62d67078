//! Tests the warning about outputs in the facts of a node that are older than the last apply of their layer.

use super::{NODE, nest};
use crate::common::{node_sandbox::NodeSandbox, terraform_tree::assert_says};

const WARNING: &str = "layer `kiln/harbor` has changed since the facts of `here.example.com` were read";

/// Creates a workspace in which the node `web` writes an output of `kiln/harbor` into a file, and applies it.
fn apply_reader_and_layers(layers: &[&str]) -> NodeSandbox {
    let sandbox = nest(layers);
    let main = "def resources(config):\n    return [file(\"@/address\", content = config.address)]\n";
    sandbox.module("site", "address = t.string()", main);
    sandbox.write("data/roles/site.yaml", "modules: [site]\n");
    let lookup = "!LOOKUP {from: facts, field: infra.kiln/harbor.address, one: true}";
    sandbox.write("data/nodes/web.yaml", &format!("role: site\nsite:\n  address: {lookup}\n"));
    sandbox.suil(&["apply", "--node", "*", "--confirm"]).expect(0);
    sandbox
}

/// Applies a layer with `suil infra apply`.
fn apply_door(sandbox: &NodeSandbox, layer: &str, door: u8) {
    sandbox.write(&format!("infra/stacks/kiln/layers/{layer}/layer.tfvars"), &format!("door = \"{door}\"\n"));
    sandbox.suil(&["infra", "apply", "--stacks", &format!("stacks/kiln:{layer}"), "--fresh", "--confirm"]).expect(0);
}

#[track_caller]
fn assert_no_warning(sandbox: &NodeSandbox, nodes: &str) {
    assert_eq!(sandbox.suil(&["apply", "--node", nodes, "--confirm"]).expect(0).stderr, "");
}

#[test]
#[ignore = "needs Terraform"]
fn a_reader_of_outdated_outputs_gets_a_warning_until_the_facts_are_read_again() {
    let sandbox = apply_reader_and_layers(&["harbor"]);
    apply_door(&sandbox, "harbor", 2);
    let help = "help: `suil facts --node here.example.com` reads them again";
    let texts = [WARNING, "data/nodes/web.yaml:3:12", help];
    assert_says(&sandbox.suil(&["plan", "--node", "web"]).expect(0), &texts);
    assert_says(&sandbox.suil(&["apply", "--node", "web", "--confirm"]).expect(0), &texts);
    // The holder is selected, but its layers are not.
    assert_says(&sandbox.suil(&["plan", "--node", "*", "--module", "site"]).expect(0), &texts);
    assert_eq!(sandbox.read_node_file("address"), "harbor-1");

    sandbox.suil(&["facts", "--node", NODE]).expect(0);
    assert_no_warning(&sandbox, "web");
    assert_eq!(sandbox.read_node_file("address"), "harbor-2");

    apply_door(&sandbox, "harbor", 3);
    assert_no_warning(&sandbox, "*");
    assert_eq!(sandbox.read_node_file("address"), "harbor-3");
}

#[test]
#[ignore = "needs Terraform"]
fn applies_by_the_role_of_other_layers_or_without_changes_give_no_warning() {
    let sandbox = apply_reader_and_layers(&["harbor", "island"]);
    assert_no_warning(&sandbox, "web");
    apply_door(&sandbox, "island", 2);
    apply_door(&sandbox, "harbor", 1);
    assert_no_warning(&sandbox, "web");

    // No run of hosts creates a store only to look into it.
    let folder = sandbox.path().join("infra/.suil");
    std::fs::remove_dir_all(&folder).expect("the folder of the store");
    assert_no_warning(&sandbox, "web");
    assert!(!folder.exists());
}
