//! Secrets that come from a store.

use super::{ALL, beside_others, nest, run, through_all};
use crate::common::{files::write_program, node_sandbox::NODE};

#[test]
fn no_value_of_a_store_leaves_on_the_whole_path() {
    let _turn = beside_others();
    let sandbox = nest("def resources(config):\n    return file('@/all', template = 'all.j2')\n");
    sandbox
        .write("data/common.yaml", &(sandbox.read("data/common.yaml") + "secret_stores: {own: [../store, '{key}']}\n"));
    let mut data = String::from("canary:\n");
    for (name, secret) in ALL {
        sandbox.write(&format!("../values/{name}"), secret);
        data.push_str(&format!("  {name}: !SECRET_FROM {{store: own, key: {name}}}\n"));
    }
    sandbox.data(&data);
    write_program(
        &sandbox.path().join("../store"),
        "#!/bin/sh\ncat \"../values/$1\" | tee /dev/stderr\n[ ! -e ../broken ]\n",
    );
    through_all(&sandbox, 0);
    assert!(ALL.iter().all(|(_, secret)| sandbox.read_node_file("all").contains(secret)));
    let path = sandbox.node().join("all").display().to_string();
    run(&sandbox, &["run", "--node", NODE, "--", "cat", &path]).expect(0);
    sandbox.write("../broken", "");
    run(&sandbox, &["plan", "--node", NODE]).expect(1);
}
