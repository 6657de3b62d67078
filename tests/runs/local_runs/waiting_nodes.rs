//! Tests when a node waits for another one, how it is reported, and what it gets if it changes while it waits.

use super::local_fleet::LocalFleet;
use crate::common::processes::CommandOutput;
use std::io::{Read, Write};
use std::process::Stdio;

const CLIENT: &str = r#"
def facts(config):
    return {"key": read_file("@/key-" + config.suil.node)}

def resources(config):
    key, mark = "@/key-" + config.suil.node, "@/ran-%s-%s" % (config.suil.node, config.job)
    return [file(key, content = config.key + config.suil.node), command("job", run = "touch " + mark, creates = mark)]
"#;

fn create_empty_fleet() -> LocalFleet {
    let fleet = LocalFleet::new(0);
    fleet.sandbox.write("data/common.yaml", "deployment: {sudo: false}\n");
    fleet
}

/// `s` reads the keys of `a`.
fn create_fleet() -> LocalFleet {
    let fleet = create_empty_fleet();
    fleet.sandbox.module("client", "key = t.string(default = 'of-'), job = t.string(default = 'first')", CLIENT);
    set_web(&fleet, "app: {text: one}");
    set_store(&fleet, "one");
    fleet.add_node("a", "role: web");
    fleet.add_node("s", "role: store");
    fleet
}

fn set_web(fleet: &LocalFleet, data: &str) {
    fleet.sandbox.write("data/roles/web.yaml", &format!("modules: [app, client]\n{data}\n"));
}

fn set_store(fleet: &LocalFleet, text: &str) {
    let lookup = "!LOOKUP {role: web, from: facts, field: client.key, required: no}";
    fleet.sandbox.write("data/roles/store.yaml", &format!("modules: [app]\napp:\n  text: {text}\n  peers: {lookup}\n"));
}

fn apply_all(fleet: &LocalFleet) -> CommandOutput {
    fleet.suil("apply --node * --confirm")
}

fn list_finished_nodes(fleet: &LocalFleet) -> Vec<String> {
    let events = fleet.sandbox.events().into_iter().filter(|event| event["event"] == "finished");
    events.map(|event| event["node"].as_str().expect("a name").to_owned()).collect()
}

#[test]
fn a_node_waits_only_for_a_value_that_can_change() {
    let fleet = create_fleet();
    apply_all(&fleet).expect(0);

    for (data, waits) in [("", false), ("client: {key: new-}", true), ("client: {job: second}", true)] {
        set_web(&fleet, &format!("app: {{text: two}}\n{data}"));
        let planned = fleet.suil("plan --node *").expect(0).stdout;
        assert_eq!(planned.contains("waiting: s"), waits, "{data}: {planned}");
    }

    set_web(&fleet, "app: {text: two}");
    set_store(&fleet, "two");
    fleet.suil("plan --node * --out plan.json").expect(0);
    fleet.suil("apply --plan plan.json --confirm").expect(0);
    assert_eq!([fleet.sandbox.read_node_file("a"), fleet.sandbox.read_node_file("s")], ["two", "two of-a"]);
}

#[test]
fn after_decides_unless_the_value_is_known_to_change() {
    let fleet = create_fleet();
    set_web(&fleet, "after: [store]\napp: {text: one}");
    let refused = apply_all(&fleet).expect(3).stderr;
    for words in ["`after` puts node `s` before `a`", "data/roles/store.yaml:4:", "data/roles/web.yaml:2:9"] {
        assert!(refused.contains(words), "{words}: {refused}");
    }
    assert_eq!([fleet.sandbox.read_node_file("a"), fleet.sandbox.read_node_file("s")], ["none", "none"]);

    fleet.suil("apply --node a --confirm").expect(0);
    set_web(&fleet, "after: [store]\napp: {text: one}\nclient: {job: second}");
    apply_all(&fleet).expect(0);
    assert_eq!(list_finished_nodes(&fleet), ["s", "a"]);
    assert_eq!(fleet.sandbox.read_node_file("s"), "one of-a");
}

#[test]
fn a_role_that_comes_after_a_waiting_node_waits_too() {
    let fleet = create_fleet();
    fleet.sandbox.write("data/roles/last.yaml", "modules: [app]\nafter: [store]\napp: {text: one}\n");
    fleet.add_node("l", "role: last");

    let applied = apply_all(&fleet).expect(0).stdout;
    assert!(applied.contains("it comes after `s`, which needs another round"), "{applied}");
    assert_eq!(list_finished_nodes(&fleet), ["s", "l"]);
}

#[test]
fn a_waiting_node_is_in_every_result_and_a_saved_plan_without_it_fails() {
    let fleet = create_fleet();
    let planned =
        fleet.suil("plan --node * --out plan.json --report markdown=plan.md --report junit=plan.xml").expect(0);
    assert!(planned.stdout.starts_with("2 nodes\n"), "{planned:?}");
    assert_eq!(fleet.read_outcomes()["s"], "waiting");
    for (file, words) in [("plan.md", "| waiting | <code>s</code> |"), ("plan.xml", "waiting: its data reads")] {
        assert!(fleet.sandbox.read(file).contains(words), "{}", fleet.sandbox.read(file));
    }

    let applied = fleet.suil("apply --plan plan.json --confirm").expect(1);
    assert!(applied.stdout.starts_with("2 nodes\n") && applied.stdout.contains("s  not reached"), "{applied:?}");
    assert!(applied.stderr.contains("node `s` was not applied: the saved plan leaves it out"), "{applied:?}");

    fleet.suil("apply --failed --confirm").expect(0);
    assert_eq!(fleet.sandbox.read_node_file("s"), "one of-a");
}

#[test]
fn a_run_whose_second_round_is_declined_is_incomplete() {
    let fleet = create_fleet();
    let line = format!("{} apply --node a s", fleet.sandbox.suil_path());
    let mut command = fleet.sandbox.command_of("script", &["--quiet", "--return", "--command", &line, "/dev/null"]);
    let mut child = command.stdin(Stdio::piped()).spawn().expect("script starts");
    let (mut input, mut output) = (child.stdin.take().expect("a pipe"), child.stdout.take().expect("a pipe"));

    let (mut text, mut part) = (Vec::new(), [0; 4096]);
    for (earlier, answer) in [("", b"y\n"), ("1 node to come", b"n\n")] {
        while !String::from_utf8_lossy(&text).split_once(earlier).is_some_and(|(_, rest)| rest.contains("Apply?")) {
            let count = output.read(&mut part).expect("output");
            assert!(count > 0, "no question: {}", String::from_utf8_lossy(&text));
            text.extend(&part[..count]);
        }
        input.write_all(answer).expect("an answer");
    }
    output.read_to_end(&mut text).expect("output");
    assert_eq!(child.wait().expect("an end").code(), Some(3), "{}", String::from_utf8_lossy(&text));

    fleet.suil("apply --failed --confirm").expect(0);
    assert_eq!(Vec::from_iter(fleet.read_outcomes()), [("s".to_owned(), "done".to_owned())]);
}

/// Both nodes share the folder `shared`, as a replica shares the users of its primary.
#[test]
fn a_node_that_has_done_a_part_of_its_plan_gets_the_rest() {
    const MAIN: &str = r#"
def resources(config):
    own = "@/" + config.suil.node
    shared = [file("@/shared-" + name, content = name) for name in ["x", "y"]]
    return [shared[0], file(own, content = "own"), shared[1], command("load", run = "echo >>%s-loads" % own, triggered_by = shared)]
"#;
    let fleet = LocalFleet::new(2);
    fleet.sandbox.module("app", "text = t.string()", MAIN);
    fleet.sandbox.write("data/roles/demo.yaml", "modules: [app]\nbatch: 1\napp: {text: one}\n");

    let applied = fleet.suil("apply --role demo --confirm").expect(0);
    assert!(applied.stdout.ends_with("n00  done  4 operations\nn01  done  2 operations\n"), "{applied:?}");
    assert_eq!([fleet.sandbox.read_node_file("n01"), fleet.sandbox.read_node_file("n01-loads")], ["own", "\n"]);
    fleet.suil("plan --role demo --detailed-exitcode").expect(0);

    fleet.suil("undo --node n01 --confirm").expect(0);
    assert_eq!([fleet.sandbox.read_node_file("n01"), fleet.sandbox.read_node_file("shared-x")], ["none", "x"]);
}

#[test]
fn unselected_nodes_that_look_up_a_selected_one_are_named_if_they_have_changes() {
    let fleet = create_fleet();
    let lookup = "!LOOKUP {role: web, from: facts, field: suil.hostname, format: '{node}'}";
    fleet.sandbox.write("data/roles/db.yaml", &format!("modules: [app]\napp:\n  text: one\n  peers: {lookup}\n"));
    fleet.add_node("d", "role: db");
    apply_all(&fleet).expect(0);

    set_web(&fleet, "app: {text: two}");
    let planned = fleet.suil("plan --node a").expect(0);
    assert!(!planned.stderr.contains("not selected"), "{planned:?}");

    // A new clone has no facts of `a`.
    std::fs::remove_dir_all(fleet.sandbox.path().join("facts")).expect("facts");
    fleet.add_node("b", "role: web");
    let applied = fleet.suil("apply --node b --confirm").expect(0);
    assert!(applied.stderr.contains("`d` and `s` look up `b` and have changes, but are not selected"), "{applied:?}");
    assert_eq!(fleet.sandbox.read_node_file("d"), "one a");
}

/// A login changes the folder of the lock, as the hook does here.
#[test]
fn an_idle_node_in_a_later_batch_remembers_the_run() {
    let fleet = create_empty_fleet();
    let common = fleet.sandbox.read("data/common.yaml");
    fleet.sandbox.write("data/common.yaml", &format!("prune: yes\n{common}"));
    fleet.sandbox.module("extra", "", "def resources(config):\n    return [file('@/extra', content = 'x')]\n");
    fleet.add_node("d", "role: db");

    let lock_folder = fleet.sandbox.node().with_file_name("run-w");
    let apply_with = |text: &str, role: &str, modules: &str| {
        let hook = format!("touch -d tomorrow {}", lock_folder.display());
        fleet
            .sandbox
            .write("data/roles/db.yaml", &format!("modules: [app]\napp: {{text: {text}}}\nafter_batch: {hook}\n"));
        let data = format!("modules: [{modules}]\nafter: [db]\napp: {{text: one}}\n");
        fleet.sandbox.write(&format!("data/roles/{role}.yaml"), &data);
        fleet.add_node("w", &format!("role: {role}"));
        apply_all(&fleet).expect(0);
    };
    apply_with("one", "web", "app, extra");
    apply_with("two", "shop", "app, extra");
    apply_with("two", "shop", "app");
    assert_eq!(fleet.sandbox.read_node_file("extra"), "none");
}
