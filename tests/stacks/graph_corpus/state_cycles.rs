//! Tests stacks that read each other's states.

use super::changed_files::state;
use super::state_places::{reader, reads, scan};
use crate::common::sandbox::Sandbox;
use suil_terraform::graph::{self, AffectedQuery, Graph, OtherChanges};

/// Returns a block that reads the state of `name`, and that nothing uses.
fn unused(name: &str) -> String {
    reader(name, "s3", &format!("bucket = \"b\"\nkey = \"{name}\""))
}

fn output(name: &str) -> String {
    format!("output \"{name}\" {{\n  value = \"id-${{data.terraform_remote_state.{name}.outputs.id}}\"\n}}\n")
}

/// Returns a block that reads the state of `name`, and an output that uses it.
fn used(name: &str) -> String {
    unused(name) + &output(name)
}

/// Returns an unused block that takes its bucket from a variable.
fn by_variable(name: &str) -> String {
    reader(name, "s3", &format!("bucket = var.bucket\nkey = \"{name}\""))
        + "variable \"bucket\" {\n  default = \"b\"\n}\n"
}

/// Scans the stacks `a` and `b` with this code.
fn scan_pair(a: &str, b: &str, more: &[(&str, &str)]) -> Graph {
    scan(&[&[("stacks/a/main.tf", &*(state("a") + a)), ("stacks/b/main.tf", &*(state("b") + b))], more].concat())
}

/// Returns the waves after a change of one stack.
fn list_waves(graph: &Graph, stack: &str) -> Vec<String> {
    let query = AffectedQuery { changed: vec![format!("stacks/{stack}/main.tf")], requested: Vec::new() };
    graph::find_affected(graph, &query).waves.iter().map(|wave| wave.join(" ").replace("stacks/", "")).collect()
}

#[test]
fn a_read_that_cannot_order_stacks_still_selects_its_reader() {
    let call = "module \"context\" {\n  source = \"../../modules/context\"\n}\n";
    let graph = scan_pair(
        call,
        call,
        &[("modules/context/main.tf", &(used("a") + &used("b"))), ("stacks/c/main.tf", &(state("c") + &used("b")))],
    );
    assert_eq!(reads(&graph), ["stacks/c stacks/b"]);
    assert_eq!(list_waves(&graph, "a"), ["a b", "c"]);
    let changed = ["stacks/a/main.tf".to_owned()];
    let why = graph::explain_stack(&graph, "stacks/c", Some(&changed), &OtherChanges::default()).expect("a stack");
    assert_eq!(why.way.iter().map(|step| &step.node.key).collect::<Vec<_>>(), ["stacks/a", "stacks/b", "stacks/c"]);
}

#[test]
fn a_block_that_nothing_uses_loses_first() {
    let comment = "# data.terraform_remote_state.a.outputs.id\n";
    let json = r#"{"output": {"b": {"value": "${data.terraform_remote_state.b.outputs.id}"}}}"#;
    for (a, b, more) in [
        (used("b"), unused("a") + comment, ("stacks/a/notes.txt", String::new())),
        (by_variable("b") + &output("b"), unused("a"), ("stacks/a/notes.txt", String::new())),
        (by_variable("b"), by_variable("a"), ("stacks/a/outputs.tf", output("b"))),
        (unused("b"), unused("a"), ("stacks/a/outputs.tf.json", json.to_owned())),
    ] {
        let graph = scan_pair(&a, &b, &[(more.0, &more.1)]);
        assert_eq!(reads(&graph), ["stacks/a stacks/b"], "{a}");
        assert!(matches!(&graph.warnings[..], [only] if only.message.contains("an unused block")), "{graph:?}");
        for changed in ["a", "b"] {
            assert_eq!(list_waves(&graph, changed), ["b", "a"], "{a}");
        }
    }
}

#[test]
fn a_cycle_of_reads_loses_only_the_edges_that_close_it() {
    let graph = scan(&[
        ("stacks/app/main.tf", &(state("app") + &used("db") + &used("net"))),
        ("stacks/db/main.tf", &(state("db") + &used("net"))),
        ("stacks/net/main.tf", &(state("net") + &used("app"))),
    ]);
    assert_eq!(graph.warnings.iter().map(|w| &w.subject).collect::<Vec<_>>(), ["stacks/net -> stacks/app"]);
    assert_eq!(list_waves(&graph, "app"), ["net", "db", "app"]);
}

#[test]
fn depends_on_chooses_the_order_of_stacks_that_read_each_other() {
    assert_eq!(list_waves(&scan_pair(&used("b"), &used("a"), &[]), "a"), ["a", "b"]);
    let config = [("stacks/a/.stackorder.yaml", "depends_on: [stacks/b]\n")];
    assert_eq!(list_waves(&scan_pair(&used("b"), &used("a"), &config), "a"), ["b", "a"]);
    // Here the configuration alone causes the cycle.
    assert_eq!(graph::check(&scan_pair("", &used("a"), &config)).errors.len(), 1);
}

#[test]
fn init_validate_and_affected_report_a_cycle_with_help() {
    let sandbox = Sandbox::with(&[
        ("stacks/a/main.tf", &(state("a") + &used("b"))),
        // This folder becomes a stack by `init`.
        ("envs/b/main.tf", &(state("b") + &used("a"))),
        ("changed", "stacks/a/main.tf\n"),
    ]);
    let affected = &["affected", "--changed-from", "changed"][..];
    for (command, status) in [(&["init"][..], 0), (&["validate"], 0), (affected, 2), (affected, 2)] {
        let left = sandbox.run(&[&["infra"], command].concat());
        assert_eq!(left.status, status, "{left:?}");
        assert!(left.stderr.contains("closes a cycle") && left.stderr.contains("help: "), "{left:?}");
        assert!(status == 0 || left.stdout.contains("2 stacks of 2 affected in 2 waves"), "{left:?}");
    }
}

#[test]
fn init_and_validate_say_how_to_remove_a_cycle_of_depends_on() {
    let sandbox = Sandbox::with(&[
        ("stacks/a/main.tf", &state("a")),
        ("stacks/a/.stackorder.yaml", "depends_on: [stacks/b]\n"),
        ("stacks/b/main.tf", &state("b")),
        ("stacks/b/.stackorder.yaml", "depends_on: [stacks/a]\n"),
    ]);
    for (command, status) in [("init", 0), ("validate", 1)] {
        let left = sandbox.run(&["infra", command]);
        assert_eq!(left.status, status, "{left:?}");
        assert!(left.stderr.contains("cycle: stacks/a -> stacks/b -> stacks/a"), "{left:?}");
        assert!(left.stderr.contains("help: remove one of these `depends_on` entries"), "{left:?}");
    }
}
