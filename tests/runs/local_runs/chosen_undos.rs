//! Tests which run `suil undo` takes back or forgets if none is named.

use super::undone_runs::{declare, find_journal, journal_has, list_runs, undo, write_version};
use crate::common::local_fleet::LocalFleet;
use crate::common::node_sandbox::{NODE, NodeSandbox};
use std::fs;

#[test]
fn after_a_stopped_rollout_only_its_run_is_undone() {
    let fleet = LocalFleet::new(3);
    fleet.suil("apply --role demo --confirm").expect(0);
    fleet.set_data("text: two");
    fleet.suil("apply --node n01 --confirm").expect(0);

    fleet.stop_node("n01");
    let refusal = fleet.suil("undo --role demo --confirm").stderr;
    assert!(refusal.contains("cannot tell which run is the newest"), "{refusal}");
    assert!(refusal.contains("for the same nodes") && !refusal.contains("undo --node"), "{refusal}");

    fs::remove_file(fleet.sandbox.node().join("down-n01")).expect("a mark");
    let warning = fleet.suil("undo --role demo --confirm --batch 1").expect(0).stderr;
    assert!(warning.contains("n00: its newest run is") && warning.contains("n02: its newest"), "{warning}");
    assert_eq!(fleet.list_nodes_with("one"), ["n00", "n01", "n02"]);
}

#[test]
fn a_run_that_was_undone_at_once_does_not_expose_the_good_one() {
    let sandbox = NodeSandbox::new(&["demo"]);
    write_version(&sandbox, "one");

    for resources in [
        "file('@/conf', content = 'two'), command('fail', run = 'false', unless = 'false')",
        "file('@/conf', content = 'two', validate = 'false %s')",
    ] {
        declare(&sandbox, resources);
        sandbox.apply(&["--confirm", "--undo-on-failure"]).expect(1);
        let refusal = undo(&sandbox, &["--confirm"]).expect(3).stderr;
        assert!(refusal.contains("has left nothing to undo"), "{refusal}");

        write_version(&sandbox, "three");
        undo(&sandbox, &["--confirm"]).expect(0);
        assert_eq!(sandbox.read_node_file("conf"), "one\n");
    }
    undo(&sandbox, &["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("conf"), "none");
}

#[test]
fn an_emptied_log_stops_the_undo_even_after_later_runs() {
    let sandbox = NodeSandbox::new(&["demo"]);
    write_version(&sandbox, "one");
    write_version(&sandbox, "two");
    fs::write(find_journal(&sandbox).join("100001/log"), "").expect("a log");

    write_version(&sandbox, "three");
    undo(&sandbox, &["--confirm"]).expect(0);
    assert!(undo(&sandbox, &["--confirm", "--force"]).expect(3).stderr.contains("is damaged"));
    assert_eq!(sandbox.read_node_file("conf"), "two\n");
}

#[test]
fn the_runs_of_an_earlier_name_expire_and_are_forgotten() {
    let sandbox = NodeSandbox::new(&["demo"]);
    for version in ["first canary", "second canary", "public"] {
        write_version(&sandbox, version);
    }
    let nodes = sandbox.path().join("data/nodes");
    fs::rename(nodes.join(format!("{NODE}.yaml")), nodes.join("renamed.yaml")).expect("a node");

    let path = find_journal(&sandbox).join("100001/log");
    let log = fs::read_to_string(&path).expect("a log");
    fs::write(&path, log.replacen(log.split('\t').nth(3).expect("a time"), "1000", 1)).expect("written");
    sandbox.suil(&["apply", "--node", "renamed", "--confirm"]).expect(0);
    assert!(!journal_has(&sandbox, "first canary") && journal_has(&sandbox, "second canary"));

    sandbox.suil(&["undo", "--forget", "--node", "*", "--confirm"]).expect(0);
    assert!(!journal_has(&sandbox, "canary") && list_runs(&sandbox).is_empty());
}
