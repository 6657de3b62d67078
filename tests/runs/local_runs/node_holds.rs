//! Tests `suil hold`.

use super::environments::{APPLY_ALL, ORDERED, PRODUCTION, STAGING, assert_says, start_stages, write_text};
use crate::common::local_fleet::LocalFleet;
use std::fs;

#[test]
fn a_hold_keeps_applies_off_its_node_until_it_is_lifted() {
    let mut fleet = LocalFleet::new(2);
    fleet.sandbox.set("USER", "anna");
    fleet.suil(APPLY_ALL).expect(0);
    fleet.sandbox.suil(&["hold", "n00", "--reason", "it's $(hot) \"fix\""]).expect(0);
    let hold = ["anna@", " since 20", "it's $(hot) \"fix\""];

    // A node without work fails no run.
    assert_says(&fleet.suil(APPLY_ALL).expect(0).stderr, &hold);

    fleet.set_data("text: two");
    assert_says(&fleet.suil("status").expect(0).stdout, &hold);
    assert_says(&fleet.suil("plan --node *").expect(0).stderr, &hold);
    fleet.suil("unlock n00 --confirm").expect(0);
    for flags in ["", " --batch 1", " --force --take-back"] {
        assert_says(&fleet.suil(&format!("{APPLY_ALL}{flags}")).expect(3).stderr, &hold);
        assert_eq!(fleet.list_nodes_with("two"), ["n01"]);
    }

    assert_says(&fleet.suil("hold n00 --lift").expect(0).stdout, &hold);
    fleet.suil(APPLY_ALL).expect(0);
    assert_eq!(fleet.list_nodes_with("two"), ["n00", "n01"]);
}

#[test]
fn undo_and_plain_commands_work_on_a_held_node_but_updates_skip_it() {
    let fleet = LocalFleet::new(1);
    fleet.suil(APPLY_ALL).expect(0);
    fleet.set_data("text: two");
    fleet.suil(APPLY_ALL).expect(0);
    fleet.suil("hold n00 --reason outage").expect(0);

    fleet.suil("undo --node n00 --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), ["n00"]);
    assert_says(&fleet.suil("run --node n00 --lock -- echo hello").expect(0).stdout, &["hello"]);

    for flag in ["--updates", "--reboot", "--restart-services"] {
        assert_says(&fleet.suil(&format!("run --node n00 {flag}")).expect(3).stderr, &["is on hold", "outage"]);
    }
}

#[test]
fn a_hold_stops_a_plan_that_was_saved_before_it() {
    let fleet = LocalFleet::new(1);
    fleet.suil("plan --node * --out plan.json").expect(0);
    fleet.suil("hold n00 --reason outage").expect(0);

    assert_says(&fleet.suil("apply --plan plan.json --confirm").expect(3).stderr, &["outage"]);
    assert!(fleet.list_nodes_with("one").is_empty());
}

#[test]
fn a_held_node_gets_the_same_care_as_a_failed_one() {
    for (settings, held, changed) in [
        ("environments: stage", PRODUCTION[0], &STAGING[..]),
        ("environments: stage", PRODUCTION[1], &STAGING[..]),
        (ORDERED, STAGING[1], &[][..]),
    ] {
        let fleet = start_stages(settings);
        fleet.suil(APPLY_ALL).expect(0);
        fleet.suil(&format!("hold {held} --reason outage")).expect(0);
        write_text(&fleet, "two");

        let run = fleet.suil(APPLY_ALL).expect(3);
        assert_eq!(fleet.list_nodes_with("two"), changed, "{held}: {run:?}");
        assert_says(&run.stdout, &[&format!("on hold, and left alone: {held}")]);
    }
}

#[test]
fn a_hold_ends_at_its_time_and_a_damaged_one_still_holds() {
    let fleet = LocalFleet::new(1);
    for wrong in ["tomorrow", "2001-01-01T00:00Z", "2999-01-01T00:00"] {
        fleet.suil(&format!("hold n00 --reason outage --until {wrong}")).expect(64);
    }
    fleet.suil("hold n00 --reason outage --until 2999-01-01T00:00Z").expect(0);
    fleet.suil(APPLY_ALL).expect(3);

    let path = fleet.sandbox.node().with_file_name("run-n00/.local/state/suil/hold");
    let record = fs::read_to_string(&path).expect("the hold");
    fs::write(&path, "{").expect("a file");
    assert_says(&fleet.suil(APPLY_ALL).expect(3).stderr, &["damaged"]);

    fs::write(&path, record.replace("2999", "2001")).expect("a file");
    assert_eq!(fleet.suil(APPLY_ALL).expect(0).stderr, "");
}
