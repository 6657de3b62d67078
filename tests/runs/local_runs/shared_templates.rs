//! Tests that nodes share the text of a template only if it is right for each of them.

use crate::common::local_fleet::LocalFleet;
use crate::common::test_key::{IDENTITY, RECIPIENT};

/// The name of each template, its text, and its result on the node `NODE`.
const TEMPLATES: [(&str, &str, &str); 9] = [
    ("peers", "{% for peer in peers %}{{ peer.name }};{% endfor %}", "n00;n01;n02;"),
    ("long", "{{ same | length }} {{ same | last }}", "41 1.10"),
    ("long-own", "{{ mine | last }}", "NODE"),
    ("header", "{{ peers | length }} {{ suil.node }}", "3 NODE"),
    ("own", "{{ own }}", "own-NODE"),
    ("mapping", "{{ vars.own }}", "own-NODE"),
    ("including", "{{ peers | length }} {% include 'own' %}", "3 own-NODE"),
    ("secret", "{{ word }}", "Canary71-NODE"),
    ("derived", "{{ word | upper | lower }}", "canary71-NODE"),
];

#[test]
fn each_node_gets_the_text_for_its_own_values() {
    let fleet = LocalFleet::new(3);
    let (sandbox, disk) = (&fleet.sandbox, fleet.sandbox.node().display().to_string());
    sandbox.write(".env", &format!("SUIL_AGE_KEY={IDENTITY}\nSUIL_AGE_RECIPIENT={RECIPIENT}\n"));
    let numbers = "0, ".repeat(40);
    let peers = "!LOOKUP {role: demo, fields: {name: suil.node}}";
    sandbox.write(
        "data/roles/demo.yaml",
        &format!("modules: [resources]\nvars:\n  peers: {peers}\n  same: [{numbers}1.10]\n"),
    );
    TEMPLATES.iter().for_each(|(name, text, _)| sandbox.write(&format!("templates/{name}"), text));

    for node in &fleet.nodes {
        let secret = sandbox.suil(&["encrypt", &format!("Canary71-{node}")]).expect(0).stdout;
        let files = TEMPLATES.map(|(name, ..)| format!("  file {disk}/{node}-{name}: {{template: {name}}}\n")).concat();
        fleet.add_node(
            node,
            &format!("role: demo\nsite: berlin\nresources:\n{files}vars:\n  own: own-{node}\n  mine: [{numbers}{node}]\n  word: {secret}"),
        );
    }
    let ran = sandbox.apply(&["--confirm", "--full"]).expect(0);

    assert!(!ran.stdout.contains("anary71"), "{}", ran.stdout);
    for node in &fleet.nodes {
        for (name, _, text) in TEMPLATES {
            assert_eq!(sandbox.read_node_file(&format!("{node}-{name}")), text.replace("NODE", node));
        }
    }
}
