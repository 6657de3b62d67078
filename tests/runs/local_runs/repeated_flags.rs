//! The flags that suil's advice repeats.

use crate::common::node_sandbox::{NODE, NodeSandbox};

#[test]
fn the_advice_repeats_every_flag_that_shapes_the_run() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module(
        "demo",
        "",
        "def resources(config):\n    return [command('fail', run = 'false', unless = 'false')]\n",
    );

    let kept = "--module demo --plan-timeout 1m --force --take-over a --take-over b --take-back \
                --batch 1,2 --parallel 3 --undo-on-failure --accept site";
    let flags = format!("--confirm --full --reason urgent {kept}");
    let failure = sandbox.apply(&Vec::from_iter(flags.split(' '))).expect(1).stderr;

    let advice = Vec::from_iter(failure.split_whitespace()).join(" ");
    assert!(advice.contains(&format!("`suil apply --node {NODE} {kept}`")), "{failure}");
}
