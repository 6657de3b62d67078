//! Secrets in `vars`, which reach templates and commands of the data.

use super::{ALL, beside_others, nest, run, through_all};
use crate::common::{node_sandbox::NODE, terraform_tree::assert_says};

#[test]
fn no_variable_leaves_through_a_template_a_command_or_its_output() {
    let _turn = beside_others();
    let sandbox = nest("def resources(config):\n    return []\n");
    let node_file = format!("data/nodes/{NODE}.yaml");
    sandbox.write(&node_file, &sandbox.read(&node_file).replace("canary:", "vars:"));

    sandbox.write("templates/all.j2", "{{ quoted }}\n{{ vars.short }}\n{{ pem }}\n{{ quoted | hash_password('a') }}\n");
    sandbox.resources(&[
        "file @/all: {template: all.j2}",
        "'setting @/conf: pin': {value: !TEXT 'x{vars.short}', create: yes}",
        "command print: {run: cat @/all, triggered_by: file @/all}",
        "command words: {run: [echo, !VALUE vars.quoted, !VALUE vars.pem], triggered_by: file @/all}",
        "command text: {run: !TEXT 'echo {vars.short} \"$A\"', environment: {A: !VALUE vars.quoted}, triggered_by: file @/all}",
    ]);
    assert_says(&run(&sandbox, &["plan", "--node", NODE, "--full"]).expect(0), &["runs: echo", "!warning", "!$6$"]);

    through_all(&sandbox, 0);
    assert!(ALL.iter().all(|(_, secret)| sandbox.read_node_file("all").contains(secret)));
}
