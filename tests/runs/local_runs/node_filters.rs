//! Tests `--where` and `--exclude`.

use crate::common::local_fleet::LocalFleet;

#[test]
fn values_and_exclusions_narrow_a_selection() {
    let fleet = LocalFleet::new(5);
    fleet.add_node("n04", "role: demo\nsite: berlin\napp: {text: two, peers: [a, b]}");
    for (selection, nodes) in [
        ("--where site=berlin", "n00 n02 n04"),
        ("--where site=berlin,par* --exclude n0[0-2]", "n03 n04"),
        ("--role demo --where site=berlin --where app.text=one", "n00 n02"),
        ("--where app.peers=b", "n04"),
    ] {
        fleet.suil(&format!("plan {selection}")).expect(0);
        assert_eq!(Vec::from_iter(fleet.read_outcomes().into_keys()).join(" "), nodes, "{selection}");
    }
    fleet.suil("plan --where site=paris --exclude n01 --out plan.json").expect(0);
    fleet.suil("apply --plan plan.json --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), ["n03"]);
}

#[test]
fn a_misspelt_or_empty_filter_reaches_no_node() {
    let fleet = LocalFleet::new(2);
    fleet.add_node("n01", "role: demo\nsite: paris\napp: {text: !VALUE suil.node}");
    fleet.take_logins();
    for (selection, exit, message) in [
        ("--where site=berlim", 1, "did you mean `site=berlin`?"),
        ("--where stie=berlin", 1, "no node has a value for `stie`"),
        ("--where app.text=one", 1, "`--where` cannot select nodes by `app.text`"),
        ("--role demo --exclude n1", 1, "node `n1` has no file"),
        ("--role demo --exclude n*", 0, "nothing to do"),
        ("--exclude n00", 64, "no node is selected"),
    ] {
        let ran = fleet.suil(&format!("apply --confirm {selection}")).expect(exit);
        assert!(ran.stderr.contains(message), "{ran:?}");
    }
    assert_eq!(fleet.take_logins(), [""; 0]);
}
