//! Tests `in_force`, and modules that read each other's configs.

use crate::common::node_sandbox::NodeSandbox;

/// The program uses the word in `override` if that file exists, or else the word in `conf`.
const PROGRAM: &str = r#"
READ = """cd @; file=override; [ -f $file ] || file=conf; printf 'word\\t%s\\t%s\\n' "$(cat $file)" $file"""
def resources(config):
    conf = file("@/conf", content = config.word)
    return [conf, in_force("the word", read = READ, values = {"word": config.word}, help = "remove it", needs = [conf])]
"#;
const OVERRIDDEN: &str = "`word` is `two`, not `one`, because of override";

fn build_sandbox(other: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo", "other"]);
    sandbox.module("demo", "word = t.string(default = 'one')", PROGRAM);
    write_other(&sandbox, other);
    sandbox
}

fn write_other(sandbox: &NodeSandbox, resources: &str) {
    sandbox.module("other", "", &format!("def resources(config):\n    return {resources}\n"));
}

#[test]
fn an_overridden_value_is_never_nothing_to_do() {
    let sandbox = build_sandbox("[]");
    sandbox.write_node_file("override", "two");
    for more in [&["--confirm"][..], &["--confirm"], &["--dry-run"]] {
        let ran = sandbox.apply(more).expect(1);
        assert!(ran.stderr.contains(OVERRIDDEN) && ran.stderr.contains("help: remove it"), "{}", ran.stderr);
        assert!(!ran.stdout.contains("nothing to do"), "{}", ran.stdout);
    }
    assert_eq!(sandbox.read_node_file("conf"), "one");
}

#[test]
fn the_operation_of_another_module_may_cause_or_remove_a_difference() {
    let sandbox = build_sandbox("[]");
    sandbox.apply(&["--confirm"]).expect(0);
    write_other(&sandbox, "[file('@/override', content = 'two')]");
    assert!(sandbox.apply(&["--confirm"]).expect(1).stderr.contains(OVERRIDDEN));
    write_other(&sandbox, "[file('@/override', ensure = 'absent')]");
    let ran = sandbox.apply(&["--confirm"]).expect(0);
    assert!(
        ran.stderr.contains("unless this is fixed, the run will apply its changes and then fail"),
        "{}",
        ran.stderr
    );
    assert_eq!(sandbox.apply(&["--confirm"]).expect(0).stderr, "");
}

#[test]
fn a_reading_that_fails_is_no_agreement() {
    let sandbox = build_sandbox("[in_force('the server', read = 'echo no answer >&2; exit 3')]");
    let ran = sandbox.apply(&["--confirm"]).expect(1);
    assert!(ran.stderr.contains("cannot read `the server`") && ran.stderr.contains("3: no answer"), "{}", ran.stderr);
}

#[test]
fn a_reading_may_start_a_daemon_that_keeps_its_output_open() {
    let read = "cd @; echo >running; while [ -e running ]; do sleep 0.1; done 2>/dev/null &";
    let sandbox = build_sandbox(&format!("[in_force('the agent', read = '{read}')]"));

    let ran = sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(ran.stderr, "");
    assert_eq!(sandbox.read_node_file("conf"), "one");
}

#[test]
fn only_the_scripts_of_stock_modules_run_beside_the_collectors() {
    let sandbox = build_sandbox("[in_force('workers', read = 'pgrep -f of-a-module')]");
    sandbox.write("data/roles/demo.yaml", "modules: [other, resources, firewall]\n");
    sandbox.data("resources: {in_force agents: {read: pgrep -f of-the-data}}\n");

    let log = sandbox.suil(&["plan", "--node", "*", "-vv"]).stderr;
    let (beside, alone) = log.split_once("| cat\n  | }\n").expect(&log);
    assert!(
        beside.contains("facts_in_force") && beside.contains("facts_test") && !beside.contains("pgrep"),
        "{beside}"
    );
    assert!(alone.contains("pgrep -f of-a-module") && alone.contains("pgrep -f of-the-data"), "{alone}");
}

#[test]
fn a_difference_that_blocks_a_change_stops_the_whole_node() {
    let guarded =
        "[file('@/rules', content = 'new'), in_force('users', read = 'cat @/users', blocks = ['file @/rules'])]";
    let sandbox = build_sandbox(guarded);
    sandbox.write_node_file("rules", "old");
    sandbox.write_node_file("users", "anna would be cut off");
    sandbox.write_node_file("conf", "two");
    let ran = sandbox.apply(&["--confirm"]).expect(1);
    assert!(ran.stderr.contains("note: anna would be cut off\nnote: so suil does not change `file "), "{}", ran.stderr);
    assert_eq!([sandbox.read_node_file("rules"), sandbox.read_node_file("conf")], ["old", "two"]);
    // If the blocked resource is right already, the others may change.
    sandbox.write_node_file("rules", "new");
    sandbox.apply(&["--confirm"]).expect(1);
    assert_eq!(sandbox.read_node_file("conf"), "one");
}

#[test]
fn a_warning_fails_no_run() {
    let sandbox = build_sandbox("[in_force('users', read = 'echo anna', warning = 'these lose their access')]");
    for _ in 0..2 {
        let ran = sandbox.apply(&["--confirm"]).expect(0);
        assert!(
            ran.stderr.contains("these lose their access\n --> modules/other/code/main.star:2:13"),
            "{}",
            ran.stderr
        );
        assert!(ran.stderr.contains("^\nnote: anna"), "{}", ran.stderr);
    }
}

#[test]
fn a_module_reads_the_config_of_one_that_is_not_selected() {
    let sandbox = build_sandbox("[file('@/read', content = module_config('demo').word + str(module_config('php')))]");
    sandbox.apply(&["--confirm", "--module", "other"]).expect(0);
    assert_eq!(sandbox.read_node_file("read"), "oneNone");
    write_other(&sandbox, "[module_config('de' + 'mo')]");
    assert!(sandbox.apply(&["--confirm"]).stderr.contains("the name of the module is computed"));
}
