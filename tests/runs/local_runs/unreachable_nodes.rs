//! Tests that a few nodes that do not answer do not govern the others.

use crate::common::local_fleet::LocalFleet;

#[test]
fn unreachable_nodes_within_their_limit_stop_no_batch_and_hide_no_drift() {
    let fleet = LocalFleet::new(5);
    fleet.stop_node("n01");
    fleet.suil("plan --role demo --detailed-exitcode --max-unreachable 20%").expect(2);
    let applied = fleet.suil("apply --role demo --confirm --batch 1,50% --max-unreachable 1").expect(0);
    assert!(applied.stderr.contains("warning: node `n01` is unreachable"), "{applied:?}");
    assert_eq!(fleet.list_nodes_with("one"), ["n00", "n02", "n03", "n04"]);
    assert_eq!(fleet.read_outcomes()["n01"], "not reached");
    for (command, rest) in
        [("plan", "--detailed-exitcode"), ("facts", "--parallel 2"), ("run", "-- true"), ("run", "--batch 2 -- true")]
    {
        fleet.suil(&format!("{command} --role demo {rest}")).expect(1);
        fleet.suil(&format!("{command} --role demo --max-unreachable 1 {rest}")).expect(0);
    }
}

#[test]
fn nothing_changes_if_more_are_unreachable_and_other_failures_are_not_tolerated() {
    let fleet = LocalFleet::new(4);
    ["n01", "n02"].into_iter().for_each(|node| fleet.stop_node(node));
    let stopped = fleet.suil("apply --role demo --confirm --max-unreachable 1").expect(1);
    assert!(stopped.stderr.contains("unreachable: 2 of 4, and `--max-unreachable` allows 1"), "{stopped:?}");
    for (command, rest) in [("plan", "--detailed-exitcode"), ("apply", "--confirm"), ("run", "-- true")] {
        fleet.suil(&format!("{command} --node n01 --max-unreachable 1 {rest}")).expect(1);
    }
    fleet.add_node("n03", "role: demo\napp: {txet: one}");
    fleet.suil("apply --role demo --confirm --batch 1 --max-unreachable 100%").expect(1);
    assert_eq!(fleet.list_nodes_with("one"), [""; 0]);
}

#[test]
fn a_later_role_needs_one_node_of_the_role_before() {
    let fleet = LocalFleet::new(3);
    fleet.sandbox.write("data/roles/web.yaml", "modules: [app]\napp: {text: one}\nafter: [demo]\n");
    fleet.add_node("n02", "role: web");
    ["n00", "n01"].into_iter().for_each(|node| fleet.stop_node(node));
    fleet.suil("apply --node * --confirm --max-unreachable 2").expect(1);
    assert_eq!(fleet.list_nodes_with("one"), [""; 0]);
    fleet.sandbox.remove_node_file("down-n00");
    fleet.suil("apply --node * --confirm --max-unreachable 2").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), ["n00", "n02"]);
}

#[test]
fn a_mute_node_is_left_out_after_the_plan_timeout() {
    let fleet = LocalFleet::new(1);
    fleet.sandbox.write_node_file("mute-n00", "");
    let late = fleet.suil("plan --role demo --plan-timeout 1s").expect(1);
    assert!(late.stderr.contains("node `n00` was not read within 1"), "{late:?}");
}

#[test]
fn a_stopped_source_of_a_lookup_is_tried_once() {
    let fleet = LocalFleet::new(3);
    fleet.set_data("text: one, peers: !LOOKUP {from: facts, field: suil.family}");
    fleet.suil("facts").expect(0);
    fleet.stop_node("n01");
    fleet.take_logins();
    fleet.suil("plan --role demo --max-unreachable 1").expect(0);
    assert_eq!(fleet.take_logins(), fleet.nodes);
}

#[test]
fn failed_goes_by_the_newest_apply_of_each_node_whose_record_is_kept() {
    let fleet = LocalFleet::new(3);
    ["n00", "n01"].into_iter().for_each(|node| fleet.stop_node(node));
    fleet.suil("apply --role demo --confirm").expect(1);
    ["down-n00", "down-n01"].into_iter().for_each(|file| fleet.sandbox.remove_node_file(file));
    for words in
        ["apply --node n00 --confirm", "apply --node n02 --confirm", "runs prune --keep 1", "apply --failed --confirm"]
    {
        fleet.suil(words).expect(0);
    }
    assert_eq!(Vec::from_iter(fleet.read_outcomes()), [("n01".to_owned(), "done".to_owned())]);
    assert!(fleet.suil("apply --failed --confirm").expect(0).stderr.contains("nothing to do"));
}
