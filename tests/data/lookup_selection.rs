//! Tests lookups that select by `module` and `where`, and that their answers, the order of a run and stacks agree.

use crate::common::sandbox::Sandbox;
use serde_json::{Value, json};
use suil_hosts::catalogue::{NodeSelection, Workspace, fact_dependency::find_fact_dependencies};

const HIERARCHY: &str =
    "hierarchy: ['sites/{site}.yaml', 'racks/{rack}.yaml', 'roles/{role}.yaml', 'nodes/{node}.yaml']\n";

/// The selecting options in the data and in a template, and the nodes that they find.
const SELECTIONS: [(&str, &str, &[&str]); 9] = [
    ("module: exporter", "module='exporter'", &["a", "b", "c"]),
    ("module: bundle", "module='bundle'", &["c"]),
    ("module: unused", "module='unused'", &[]),
    ("where: {site: berlin}", "where={'site': 'berlin'}", &["a", "d"]),
    ("where: {site: [berlin, paris]}", "where={'site': ['berlin', 'paris']}", &["a", "b", "d"]),
    ("where: {site: berlin, rack: 12}", "where={'site': 'berlin', 'rack': 12}", &["a"]),
    ("where: {site: oslo}", "where={'site': 'oslo'}", &[]),
    ("module: exporter, where: {site: berlin}", "module='exporter', where={'site': 'berlin'}", &["a"]),
    ("module: exporter, role: db", "module='exporter', role='db'", &["b"]),
];

/// The node `reader` has a lookup with these options. The site `oslo` has a layer, but no node.
fn create_sandbox(options: &str) -> Sandbox {
    Sandbox::with(&[
        ("data/common.yaml", HIERARCHY),
        ("data/sites/oslo.yaml", "{}\n"),
        ("data/roles/web.yaml", "modules: [app, exporter]\n"),
        ("data/roles/db.yaml", "modules: [app]\n"),
        ("data/nodes/a.yaml", "role: web\nsite: berlin\nrack: 12\napp: {name: a}\nexporter: {port: 9100}\n"),
        ("data/nodes/b.yaml", "role: db\nsite: paris\nmodules: [exporter]\napp: {name: b}\n"),
        ("data/nodes/c.yaml", "modules: [app, bundle]\napp: {name: c}\n"),
        ("data/nodes/d.yaml", "role: db\nsite: berlin\napp: {name: d}\n"),
        ("data/nodes/reader.yaml", &format!("modules: [monitor]\nmonitor:\n  targets: !LOOKUP {{{options}}}\n")),
        ("modules/app/requires.yaml", ""),
        ("modules/bundle/requires.yaml", "requires: [exporter]\n"),
        ("modules/exporter/requires.yaml", ""),
        ("modules/monitor/requires.yaml", ""),
        ("modules/unused/requires.yaml", ""),
    ])
}

fn read_targets(sandbox: &Sandbox) -> Value {
    sandbox.run(&["explain", "reader", "monitor.targets", "--output", "json"]).expect(0).json()["value"].clone()
}

fn read_error(sandbox: &Sandbox) -> String {
    sandbox.run(&["config", "--node", "reader"]).expect(1).stderr
}

#[test]
fn a_lookup_reads_the_nodes_that_meet_all_of_its_options() {
    for (options, _, nodes) in SELECTIONS {
        let sandbox = create_sandbox(&format!("field: app.name, required: no, {options}"));
        assert_eq!(read_targets(&sandbox), json!(nodes), "{options}");
    }

    let sandbox = create_sandbox("field: app.name, module: [bundle, unused]");
    assert_eq!(read_targets(&sandbox), json!(["c"]));
}

#[test]
fn a_node_waits_for_the_facts_of_the_same_nodes() {
    for (options, _, nodes) in SELECTIONS {
        let sandbox = create_sandbox(&format!("field: app.key, from: facts, {options}"));
        let workspace = Workspace::open(&sandbox.path()).expect("a workspace");

        let all = NodeSelection::names(workspace.node_names());
        let needs = find_fact_dependencies(&workspace, &all, &["app".to_owned()].into()).expect("dependencies");
        assert_eq!(Vec::from_iter(needs.iter().map(|need| need.provider.as_str())), nodes, "{options}");
    }
}

#[test]
fn a_layer_reads_the_same_nodes_and_has_edges_to_them() {
    for (_, arguments, nodes) in SELECTIONS {
        let sandbox = create_sandbox("field: app.name");
        sandbox.write("environments/prod/env.tfvars", "");
        sandbox.write("stacks/dns/layers/prod/.keep", "");
        let call = format!("lookup('app.name', required=false, {arguments})");
        sandbox.write("stacks/dns/base/main.tf", &format!("# {{{{ {call} | join(',') }}}}."));

        sandbox.run_in("stacks/dns/layers/prod", &[], &["infra", "render", "--init=never"]).expect(0);
        let rendered = std::fs::read_to_string(sandbox.path().join("stacks/dns/layers/prod/stacks.out/base_main.tf"));
        assert_eq!(rendered.expect("a file"), format!("# {}.", nodes.join(",")), "{arguments}");

        let graph = sandbox.run(&["infra", "graph", "--nodes", "--output", "json"]).expect(0).json();
        let edges = graph["edges"].as_array().expect("edges");
        assert_eq!(Value::from_iter(edges.iter().map(|edge| edge["to"]["key"].clone())), json!(nodes), "{arguments}");
    }
}

#[test]
fn a_wrong_module_or_group_is_an_error_even_if_the_lookup_may_be_empty() {
    for (options, message, remedy) in [
        ("module: exportr", "unknown module `exportr`", "did you mean `exporter`?"),
        ("module: [app, exportr]", "unknown module `exportr`", "did you mean `exporter`?"),
        ("where: {stie: berlin}", "`where` cannot select by `stie`", "did you mean `site`?"),
        ("where: {role: web}", "`where` cannot select by `role`", "`role: NAME`"),
        ("where: {app.name: a}", "`where` cannot select by `app.name`", "that `hierarchy` names"),
        ("where: {site: [paris, berln]}", "no node has `site: berln`", "did you mean `berlin`?"),
        ("where: {site: olso}", "no node has `site: olso`", "did you mean `oslo`?"),
        ("where: berlin", "`where` of the lookup at `monitor.targets` is not valid", "`{site: berlin}`"),
        ("where: {}", "`where` of the lookup at `monitor.targets` is not valid", "found none"),
        ("where: {site: []}", "`where` of the lookup at `monitor.targets` is not valid", "a list of names"),
        ("where: {site: !VALUE site}", "`where` of the lookup at `monitor.targets` is not valid", "a list of names"),
    ] {
        let error = read_error(&create_sandbox(&format!("field: app.name, required: no, {options}")));
        for words in [message, remedy, "--> data/nodes/reader.yaml:3:"] {
            assert!(error.contains(words), "{options}: `{words}` is not in\n{error}");
        }
    }
}

#[test]
fn a_typing_error_in_a_node_does_not_take_it_out_of_a_lookup() {
    for (options, file, message) in [
        ("where: {site: berlin}", "role: db\nsite: berln\n", "so node `d` would be missing in the lookup"),
        ("where: {site: berlin}", "role: db\nstie: berlin\n", "`stie`"),
        ("module: exporter", "modules: [app, exportr]\n", "unknown module `exportr`"),
    ] {
        let sandbox = create_sandbox(&format!("field: app.name, {options}"));
        sandbox.write("data/nodes/d.yaml", file);
        let error = read_error(&sandbox);
        assert!(error.contains(message) && error.contains("--> data/nodes/d.yaml:"), "{file}{error}");
    }

    // A layer shows that the similar name is meant.
    let sandbox = create_sandbox("field: app.name, where: {site: berlin}");
    sandbox.write("data/nodes/d.yaml", "role: db\nsite: merlin\n");
    sandbox.write("data/sites/merlin.yaml", "{}\n");
    assert_eq!(read_targets(&sandbox), json!(["a"]));
}

#[test]
fn messages_name_the_module_and_the_group() {
    let error = read_error(&create_sandbox("field: exporter.port, module: exporter"));
    assert!(error.contains("finds no value on nodes `b` and `c`"), "{error}");
    assert!(error.contains("expected a value on each node with module `exporter`"), "{error}");

    let error = read_error(&create_sandbox("field: app.name, role: web, module: bundle, where: {site: paris}"));
    assert!(error.contains("on a node of role `web` with module `bundle` and `site: paris`"), "{error}");
}

#[test]
fn where_does_not_select_environments() {
    let sandbox = create_sandbox("field: app.name, required: no, where: {site: berlin}");
    sandbox.write("data/common.yaml", &format!("{HIERARCHY}environments: {{group: site}}\n"));
    for node in ["c", "reader"] {
        let path = format!("data/nodes/{node}.yaml");
        let text = std::fs::read_to_string(sandbox.path().join(&path)).expect("a file");
        sandbox.write(&path, &format!("{text}site: paris\n"));
    }

    let error = read_error(&sandbox);
    assert!(error.contains("help: write `environment: [berlin]` instead"), "{error}");
}
