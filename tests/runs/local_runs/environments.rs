//! Runs and lookups in a workspace with staging and production.

use crate::common::git::git;
use crate::common::local_fleet::LocalFleet;

pub const STAGING: [&str; 2] = ["n00", "n01"];
pub const PRODUCTION: [&str; 2] = ["n02", "n03"];
pub const APPLY_ALL: &str = "apply --node * --confirm";
pub const ORDERED: &str = "environments: {group: stage, order: [staging, production]}";
const COMMON: &str = r#"deployment: {sudo: false}
hierarchy: [all.yaml, "roles/{role}.yaml", "stages/{stage}.yaml", "nodes/{node}.yaml"]"#;

/// Each stage has a `db` node, and a `web` node that comes after it. `settings` are added to `data/common.yaml`.
pub fn start_stages(settings: &str) -> LocalFleet {
    let fleet = LocalFleet::new(4);
    for (stage, [db, web]) in [("staging", STAGING), ("production", PRODUCTION)] {
        fleet.sandbox.write(&format!("data/stages/{stage}.yaml"), "{}\n");
        fleet.add_node(db, &format!("role: db\nstage: {stage}"));
        fleet.add_node(web, &format!("role: web\nstage: {stage}"));
    }

    std::fs::remove_dir_all(fleet.sandbox.path().join("data/sites")).expect("no sites");
    fleet.sandbox.write("data/roles/db.yaml", "modules: [app]\n");
    fleet.sandbox.write("data/roles/web.yaml", "modules: [app]\nafter: [db]\n");
    write_settings(&fleet, settings);
    write_text(&fleet, "one");
    fleet
}

pub fn write_settings(fleet: &LocalFleet, settings: &str) {
    fleet.sandbox.write("data/common.yaml", &format!("{COMMON}\n{settings}\n"));
}

pub fn write_text(fleet: &LocalFleet, text: &str) {
    fleet.sandbox.write("data/all.yaml", &format!("app: {{text: {text}}}\n"));
}

#[track_caller]
pub fn assert_says(output: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| output.contains(part)), "expected {parts:?} in:\n{output}");
}

fn look_up_databases(fleet: &LocalFleet, options: &str) {
    let lookup = format!("!LOOKUP {{role: db, field: app.text, format: '{{node}}'{options}}}");
    fleet.sandbox.write("data/roles/web.yaml", &format!("modules: [app]\napp: {{peers: {lookup}}}\n"));
}

#[test]
fn a_dead_staging_node_stops_production_only_without_the_setting() {
    for (settings, changed) in [("", &[][..]), ("environments: stage", &PRODUCTION[..])] {
        for flags in ["", " --batch 1", " --max-failures 0", " --max-unreachable 0"] {
            let fleet = start_stages(settings);
            fleet.stop_node(STAGING[0]);

            let run = fleet.suil(&format!("{APPLY_ALL}{flags}"));
            assert_ne!(run.status, 0, "{run:?}");
            assert_eq!(fleet.list_nodes_with("one"), changed, "{settings}{flags}: {run:?}");
        }
    }
}

#[test]
fn a_failure_during_the_run_stops_the_later_environment_only_if_an_order_is_stated() {
    for (settings, changed) in [("environments: stage", &["n00", "n02", "n03"][..]), (ORDERED, &["n00"][..])] {
        let fleet = start_stages(settings);
        let failing = "role: web\nstage: staging\nmodules: [broken]";
        fleet.sandbox.module(
            "broken",
            "",
            "def resources(config):\n    return [command('fail', run = 'false', unless = 'false')]",
        );
        fleet.add_node(STAGING[1], failing);

        let run = fleet.suil(&format!("{APPLY_ALL} --batch 1")).expect(1);
        let others = Vec::from_iter(fleet.list_nodes_with("one").into_iter().filter(|node| *node != STAGING[1]));
        assert_eq!(others, changed, "{run:?}");
        assert_eq!(run.stderr.contains("it comes after `staging`"), settings == ORDERED, "{}", run.stderr);
    }
}

#[test]
fn an_order_applies_only_to_the_selected_nodes_and_only_forwards() {
    let fleet = start_stages(ORDERED);
    fleet.stop_node(STAGING[1]);
    assert_says(&fleet.suil(APPLY_ALL).expect(1).stderr, &["environment `production`", "`n01`"]);
    assert!(fleet.list_nodes_with("one").is_empty());

    fleet.suil("apply --where stage=production --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), PRODUCTION);

    fleet.sandbox.remove_node_file("down-n01");
    fleet.stop_node(PRODUCTION[0]);
    write_text(&fleet, "two");
    fleet.suil(APPLY_ALL).expect(1);
    assert_eq!(fleet.list_nodes_with("two"), STAGING);
}

#[test]
fn a_broken_node_file_in_staging_does_not_stop_production() {
    let fleet = start_stages("environments: stage");
    look_up_databases(&fleet, "");
    fleet.sandbox.write("data/nodes/n00.yaml", "role: db\nstage: staging\napp: [\n");

    fleet.suil(APPLY_ALL).expect(1);
    assert_eq!(fleet.sandbox.read_node_file("n03"), "one n02");
}

#[test]
fn a_lookup_sees_its_own_environment_unless_it_asks_for_more() {
    let fleet = start_stages("environments: stage");
    for (options, in_staging, in_production) in [
        ("", "one n00", "one n02"),
        (", environment: all", "one n00 n02", "one n00 n02"),
        (", environment: production", "one n02", "one n02"),
    ] {
        look_up_databases(&fleet, options);
        fleet.suil(APPLY_ALL).expect(0);
        assert_eq!(["n01", "n03"].map(|node| fleet.sandbox.read_node_file(node)), [in_staging, in_production]);
    }

    look_up_databases(&fleet, ", environment: prodution");
    assert_says(&fleet.suil("validate").expect(1).stderr, &["data/roles/web.yaml:2:", "did you mean `production`?"]);
}

#[test]
fn validate_names_the_lookups_that_change_until_the_setting_is_merged() {
    let fleet = start_stages("");
    look_up_databases(&fleet, "");
    let commit = || [&["add", "-A"][..], &["commit", "-m", "Change"]].map(|args| git(&fleet.sandbox.path(), args));
    git(&fleet.sandbox.path(), &["init"]);
    commit();

    write_settings(&fleet, "environments: stage");
    let warnings = fleet.suil("validate").expect(0).stderr;
    assert_says(&warnings, &["in `production`, the lookup of `app.text` no longer has the values of", "n00"]);

    commit();
    assert_eq!(fleet.suil("validate").expect(0).stderr, "");
}

#[test]
fn a_mistake_in_the_setting_is_refused_with_its_place() {
    for (settings, message) in [
        ("environments: tier", "no layer of the `hierarchy` has `{tier}`"),
        ("environments: [staging]", "names no group"),
        ("environments: {group: stage, orders: []}", "unknown key `orders`"),
        ("environments: {group: stage, order: [staging, staging]}", "each name once"),
        ("environments: {group: stage, recipients: {prodution: []}}", "did you mean `production`?"),
    ] {
        assert_says(&start_stages(settings).suil("validate").expect(1).stderr, &[message, "data/common.yaml:3:"]);
    }

    let fleet = start_stages("environments: stage");
    fleet.add_node("n03", "role: web");
    assert_says(&fleet.suil("validate").expect(1).stderr, &["`n03` belongs to no environment"]);
}

#[test]
fn a_node_that_changes_its_environment_is_named_until_it_is_applied() {
    let fleet = start_stages("environments: stage");
    fleet.suil(APPLY_ALL).expect(0);
    fleet.add_node(PRODUCTION[1], "role: web\nstage: staging");

    for command in ["plan --where stage=staging", "apply --where stage=staging --confirm"] {
        let run = fleet.suil(command).expect(0);
        assert_says(&run.stderr, &["moves from `production` to `staging`", "suil undo --forget --node n03"]);
    }
    assert!(!fleet.suil("plan --node *").expect(0).stderr.contains("moves from"));
}
