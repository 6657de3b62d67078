//! Tests runs with more nodes than may be open at once.

use crate::common::local_fleet::LocalFleet;
use crate::common::processes::CommandOutput;

/// Runs suil with so few open files that only two nodes may wait with their session.
fn run_limited(fleet: &LocalFleet, words: &str) -> CommandOutput {
    let script = format!("ulimit -n 90; exec {} {words}", fleet.sandbox.suil_path());
    CommandOutput::from(fleet.sandbox.command_of("sh", &["-c", &script]).output().expect("sh"))
}

#[test]
fn every_command_works_on_more_nodes_than_files_may_be_open() {
    let fleet = LocalFleet::new(24);
    run_limited(&fleet, "apply --role demo --confirm").expect(0);
    fleet.set_data("text: two");
    run_limited(&fleet, "plan --role demo --out plan.json").expect(0);
    run_limited(&fleet, "apply --plan plan.json --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("two"), fleet.nodes);

    fleet.take_logins();
    run_limited(&fleet, "apply --role demo --confirm").expect(0);
    assert_eq!(fleet.take_logins(), fleet.nodes, "an idle node has one login");
    // After `suil run`, an undo would need the id of the apply.
    for words in ["undo --role demo --confirm", "run --role demo --lock -- true", "unlock --role demo --confirm"] {
        run_limited(&fleet, words).expect(0);
    }
    assert_eq!(fleet.list_nodes_with("one"), fleet.nodes);
    assert!(run_limited(&fleet, "undo --role demo --forget --confirm").expect(0).stdout.contains("deleted 24 runs"));
}

#[test]
fn a_closed_node_that_changes_before_its_turn_is_refused() {
    let fleet = LocalFleet::new(8);
    let hook = format!("echo by hand >{}/n07", fleet.sandbox.node().display());
    fleet
        .sandbox
        .write("data/roles/demo.yaml", &format!("modules: [app]\napp: {{text: one}}\nbefore_batch: '{hook}'\n"));
    let refused = run_limited(&fleet, "apply --role demo --confirm").expect(3);
    assert!(refused.stderr.contains("node `n07` changed since its plan was made"), "{refused:?}");
    assert_eq!(fleet.take_logins().iter().filter(|node| *node == "n07").count(), 2);
    assert_eq!((fleet.list_nodes_with("one").len(), fleet.sandbox.read_node_file("n07").as_str()), (7, "by hand\n"));
}

#[test]
fn a_large_record_has_equal_values_once_and_a_late_node_reports_its_own_problem() {
    let fleet = LocalFleet::new(104);
    fleet.add_node("n99", "role: demo\napp: {txet: one}");
    fleet.set_data("text: one, peers: !LOOKUP {field: role, format: 'peer-{node}'}");
    let planned = fleet.suil("plan --role demo").expect(1);
    assert!(planned.stderr.contains("data/nodes/n99.yaml:2:7"), "{planned:?}");
    assert_eq!(fleet.read_outcomes().values().filter(|outcome| *outcome == "planned").count(), 103);
    assert_eq!(fleet.sandbox.read(".runs/latest/configs.jsonl").matches("peer-n50").count(), 1);

    fleet.set_data("text: two, peers: !LOOKUP {field: role, format: 'peer-{node}'}");
    fleet.suil("plan --node n50").expect(0);
    let values = fleet.suil("runs diff --output json").expect(0).json()["groups"][0]["values"].clone();
    assert_eq!(values, serde_json::json!([{"path": "app.text", "before": "one", "after": "two"}]));
}
