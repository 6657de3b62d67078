//! Tests the warning about a machine whose node has left the data.

use crate::common::git::git;
use crate::common::local_fleet::LocalFleet;
use std::fs;

const WARNING: &str = "\
suil: warning: node `n01` is no longer in the data, but its machine still runs and has its secrets
note: if a machine was destroyed, or emptied from another clone, there is nothing to do
help: to empty a machine, restore its file, replace its roles, its modules and their data with `modules: !replace []`, \
and run `suil apply --node n01 --prune` and `suil undo --forget --node n01`
";

fn create_applied_fleet() -> LocalFleet {
    let fleet = LocalFleet::new(2);
    fleet.suil("apply --node * --confirm").expect(0);
    fleet
}

fn delete_node(fleet: &LocalFleet, node: &str) {
    fs::remove_file(fleet.sandbox.path().join(format!("data/nodes/{node}.yaml"))).expect("a file");
}

#[track_caller]
fn assert_quiet(fleet: &LocalFleet, command: &str) {
    let stderr = fleet.suil(command).expect(0).stderr;
    assert!(!stderr.contains("no longer in the data"), "{command}: {stderr}");
}

#[track_caller]
fn assert_warns(fleet: &LocalFleet, command: &str) {
    let stderr = fleet.suil(command).expect(0).stderr;
    assert!(stderr.contains(WARNING), "{command}: {stderr}");
}

#[test]
fn the_next_plan_warns_once_and_its_advice_empties_the_machine() {
    let fleet = create_applied_fleet();
    delete_node(&fleet, "n01");
    assert_warns(&fleet, "plan --node n00");
    assert_quiet(&fleet, "apply --node n00 --confirm");

    fleet.add_node("n01", "site: paris\nmodules: !replace []");
    fleet.suil("apply --node n01 --prune --confirm").expect(0);
    fleet.suil("undo --forget --node n01 --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), ["n00"]);

    delete_node(&fleet, "n01");
    assert_quiet(&fleet, "plan --node n00");
}

#[test]
fn only_a_prune_empties_a_machine() {
    for (command, is_emptied) in
        [("plan --prune", false), ("apply --confirm", false), ("apply --prune --confirm", true)]
    {
        let fleet = create_applied_fleet();
        fleet.add_node("n01", "site: paris\nmodules: !replace []");
        fleet.suil(&format!("{command} --node n01")).expect(0);

        delete_node(&fleet, "n01");
        if is_emptied { assert_quiet(&fleet, "plan --node n00") } else { assert_warns(&fleet, "plan --node n00") }
    }
}

#[test]
fn a_prune_that_a_slip_holds_back_empties_nothing() {
    let fleet = create_applied_fleet();
    fleet.add_node("n01", "site: paris\nmodules: !replace []\napp: {text: one}");
    fleet.suil("apply --node n01 --prune --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), ["n00", "n01"]);

    delete_node(&fleet, "n01");
    assert_warns(&fleet, "plan --node n00");
}

#[test]
fn a_node_that_was_only_planned_needs_no_warning() {
    let fleet = LocalFleet::new(2);
    fleet.suil("plan --node *").expect(0);
    delete_node(&fleet, "n01");
    assert_quiet(&fleet, "plan --node n00");
}

#[test]
fn a_clone_that_has_only_planned_an_applied_node_gets_the_warning_also_as_json() {
    let fleet = create_applied_fleet();
    for folder in ["facts", ".runs"] {
        fs::remove_dir_all(fleet.sandbox.path().join(folder)).expect("a folder");
    }
    fleet.suil("plan --node *").expect(0);

    delete_node(&fleet, "n01");
    let document = fleet.suil("plan --node n00 --output json").expect(0).json();
    let problem = &document["problems"][0];
    assert_eq!(problem["severity"], "warning", "{document}");
    assert!(problem["what"].as_str().expect("a text").starts_with("node `n01` is no longer in the data"), "{problem}");
}

#[test]
fn a_renamed_node_needs_no_warning_even_if_other_nodes_are_planned_first() {
    let fleet = create_applied_fleet();
    let folder = fleet.sandbox.path().join("data/nodes");
    fs::rename(folder.join("n01.yaml"), folder.join("shop.yaml")).expect("a file");

    for command in ["plan --node n00", "plan --node shop", "plan --node n00"] {
        assert_quiet(&fleet, command);
    }

    delete_node(&fleet, "shop");
    let stderr = fleet.suil("plan --node n00").expect(0).stderr;
    assert!(stderr.contains("warning: node `shop` is no longer in the data"), "{stderr}");
}

#[test]
fn a_node_that_another_machine_replaces_is_no_renamed_node() {
    let fleet = create_applied_fleet();
    delete_node(&fleet, "n01");
    fleet.add_node("n02", "role: demo\nsite: paris");
    assert_warns(&fleet, "plan --node *");
}

#[test]
fn a_server_that_leaves_the_list_of_a_cloud_needs_no_warning() {
    let fleet = create_applied_fleet();
    let entry = fleet.sandbox.read("data/nodes/n01.yaml").replace('\n', "\n  ");
    fleet.sandbox.write("data/synced-nodes.yaml", &format!("n01:\n  {entry}\n"));
    delete_node(&fleet, "n01");
    assert_quiet(&fleet, "apply --node * --confirm");

    fleet.sandbox.write("data/synced-nodes.yaml", "{}\n");
    assert_quiet(&fleet, "plan --node *");
}

#[test]
fn a_node_of_another_branch_is_not_deleted() {
    let fleet = LocalFleet::new(1);
    let run_git = |words: &str| git(&fleet.sandbox.path(), &Vec::from_iter(words.split(' ')));
    fleet.sandbox.write(".gitignore", ".runs/\nfacts/\n");
    for words in ["init", "add --all", "commit --message first", "switch --create more"] {
        run_git(words);
    }

    fleet.add_node("n01", "role: demo\nsite: berlin");
    run_git("add --all");
    run_git("commit --message second");
    fleet.suil("apply --node n01 --confirm").expect(0);

    run_git("switch main");
    assert_quiet(&fleet, "plan --node n00");

    run_git("merge more");
    delete_node(&fleet, "n01");
    assert_warns(&fleet, "plan --node n00");
}
