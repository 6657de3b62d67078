//! Tests health checks and advice after runs that fail halfway or leave modules out.

use crate::common::node_sandbox::{NODE, NodeSandbox};

const MAIN: &str = r#"
def resources(config):
    return [file("@/app.conf", content = config.text), command("other", run = "test -e @/open && touch @/mark", creates = "@/mark")]
"#;

const CHECK: &str =
    "def resources(config):\n    return [health_check('app', run = 'grep -q good @/app.conf', timeout = '1s')]\n";

fn create_workspace() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo", "checks"]);
    sandbox.module("demo", "text = t.string(default = \"bad\")", MAIN);
    sandbox.module("checks", "", CHECK);
    sandbox.write_node_file("app.conf", "good");
    sandbox
}

#[test]
fn a_failed_command_does_not_hide_a_broken_check() {
    let sandbox = create_workspace();
    let failed = sandbox.apply(&["--confirm"]).expect(1);
    assert!(
        failed.stderr.contains("the health check `app` fails") && failed.stdout.contains("; recovered"),
        "{}",
        failed.stderr
    );
    assert_eq!(sandbox.read_node_file("app.conf"), "good");

    sandbox.write_node_file("open", "");
    sandbox.apply(&["--confirm", "--module", "demo"]).expect(1);
    assert_eq!(sandbox.read_node_file("app.conf"), "good");
}

#[test]
fn advice_keeps_the_options_of_the_run() {
    let flags = ["--module", "demo", "--max-failures", "0", "--undo-on-failure", "--accept", "app"];
    let failed = create_workspace().apply(&[&["--confirm"], &flags[..]].concat()).expect(1);

    let command = format!("`suil apply --node {NODE} {}`", flags.join(" "));
    assert!(failed.stderr.contains(&command), "{}", failed.stderr);
}

#[test]
fn a_repaired_node_gets_the_hooks_that_put_it_back_into_service() {
    let sandbox = create_workspace();
    let hook = "after_batch: [sh, -c, 'echo $SUIL_OUTCOME $SUIL_HEALTH $SUIL_NODES/$SUIL_BROKEN_NODES >>outcomes']\n";
    sandbox.write("data/roles/demo.yaml", &format!("modules: [demo, checks]\n{hook}"));
    sandbox.module("demo", "", "def resources(config):\n    return [file('@/new')]\n");
    sandbox.write_node_file("app.conf", "bad");
    sandbox.apply(&["--confirm"]).expect(1);

    sandbox.write_node_file("app.conf", "good");
    for _ in 0..2 {
        sandbox.apply(&["--confirm"]).expect(0);
    }
    let outcomes = sandbox.read("outcomes").replace(NODE, "n").replace('"', "");
    assert_eq!(outcomes, "{n:failed} {n:broken} /n\n{n:done} {n:works} n/\n");
}

#[test]
fn a_check_leaves_no_process_and_no_flood() {
    let sandbox = create_workspace();
    sandbox.write_node_file("open", "");
    let hangs = "grep -q good @/app.conf || { trap : TERM; (setsid tail -f @/open &); tail -f @/open | cat; }";
    let floods = "yes | tr -d [:space:] | head -c 30000000; false";
    let checks = [("hangs", hangs), ("floods", floods)]
        .map(|(name, run)| format!("health_check('{name}', run = '{run}', timeout = '1s')"));
    sandbox.module("checks", "", &format!("def resources(config):\n    return [{}]\n", checks.join(", ")));

    let error = sandbox.apply(&["--confirm"]).expect(1).stderr;
    assert!(error.len() < 5000 && error.contains("no answer in 10 s") && error.contains("too long"), "{error:.5000}");

    let file = sandbox.node().join("open").display().to_string();
    let processes = std::fs::read_dir("/proc").expect("processes").flatten();
    let mut commands = processes.filter_map(|process| std::fs::read_to_string(process.path().join("cmdline")).ok());
    assert_eq!(commands.find(|command| command.contains(&file)), None);
}
