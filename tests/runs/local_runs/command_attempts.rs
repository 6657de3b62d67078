//! Tests how often a command is tried, and how long it may take.
use crate::common::node_sandbox::NodeSandbox;

const MAIN: &str = r#"
def resources(config):
    return [command(
        "count",
        run = "echo $WORD >>@/log; touch @/begun; [ $(wc -l <@/log) -ge 3 ] || exit 7",
        environment = {"WORD": config.word},
        retries = config.retries,
        delay = 0,
        creates = "@/begun",
    )]
"#;

const SLOW: &str = r#"
def deploy(config, facts, force):
    run("sleep 60", title = "sleep", timeout = "1s")
"#;

const CONFIG: &str = "word = t.string(default = \"a b\"), retries = t.int(default = 1)";

#[test]
fn a_failed_command_is_tried_again_whatever_it_left_behind() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", CONFIG, MAIN);
    sandbox.data("demo: {retries: 5}\n");
    let dry = sandbox.apply(&["--dry-run"]).expect(0);
    assert!(dry.stdout.contains("retries      up to 5, 0s apart"), "{}", dry.stdout);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("log"), "a b\na b\na b\n");
}

#[test]
fn the_last_failure_says_how_often_it_was_tried() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", CONFIG, MAIN);
    let failed = sandbox.apply(&["--confirm"]).expect(1);
    assert!(failed.stderr.contains("suil tried it up to 2 times"), "{}", failed.stderr);
    assert_eq!(sandbox.read_node_file("log"), "a b\na b\n");
}

#[test]
fn a_command_that_takes_too_long_is_ended() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "x = t.string(optional = True)", SLOW);
    let failed = sandbox.apply(&["--confirm"]).expect(1);
    assert!(failed.stderr.contains("sleep took longer than 1 s"), "{}", failed.stderr);
    assert!(failed.stderr.contains("set a longer `timeout`"), "{}", failed.stderr);
}
