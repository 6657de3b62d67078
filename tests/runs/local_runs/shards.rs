//! Tests `--shard`, `--facts stored` and `suil runs merge`.

use crate::common::local_fleet::LocalFleet;
use crate::common::{processes::CommandOutput, terraform_tree::find_suil_folder};
use std::fs;

const PEERS: &str = "peers: !LOOKUP {from: facts, field: suil.family, format: '{node}'}";

/// Runs each shard, and moves its `.runs/` to the folder `shard-I`. Returns these folders.
fn run_shards(fleet: &LocalFleet, words: &str, count: usize) -> String {
    let run = |index| {
        let (runs, folder) = (fleet.sandbox.path().join(".runs"), format!("shard-{index}"));
        let _ = (fs::remove_dir_all(&runs), fs::remove_dir_all(fleet.sandbox.path().join(&folder)));
        fleet.suil(&format!("{words} --shard {index}/{count}"));
        fs::rename(runs, fleet.sandbox.path().join(&folder)).expect("a record");
        folder
    };
    (1..=count).map(run).collect::<Vec<_>>().join(" ")
}

#[test]
fn merged_shards_equal_one_run_and_log_in_to_each_node_once() {
    let fleet = LocalFleet::new(9);
    fleet.set_data(&format!("text: one, {PEERS}"));
    fleet.suil("facts").expect(0);
    fleet.suil("apply --node n02 --confirm").expect(0);
    fleet.stop_node("n05");
    for (words, exit) in
        [("plan --role demo --detailed-exitcode --max-unreachable 1", 2), ("apply --role demo --confirm", 1)]
    {
        fleet.take_logins();
        let folders = run_shards(&fleet, &format!("{words} --facts stored"), 4);

        // In the apply, the idle node is a witness of its peers, and is read in a session of its own.
        let mut logins = fleet.nodes.clone();
        if words.starts_with("apply") {
            logins.insert(2, "n02".to_owned());
        }
        assert_eq!(fleet.take_logins(), logins);

        fleet.suil(&format!("runs merge {folders} --report junit=merged.xml")).expect(exit);
        let merged = fleet.read_outcomes();
        for node in
            fleet.list_nodes_with(&format!("one {}", fleet.nodes.join(" "))).into_iter().filter(|node| *node != "n02")
        {
            fleet.sandbox.remove_node_file(node);
        }
        fleet.suil(words).expect(exit);
        assert_eq!(merged, fleet.read_outcomes());
        assert_eq!(fleet.suil("runs diff --output json").expect(0).json()["groups"], serde_json::json!([]));
        assert!(fleet.sandbox.read("merged.xml").contains("n08"));
    }
}

#[test]
fn an_empty_shard_succeeds_and_failed_continues_a_merged_run() {
    let fleet = LocalFleet::new(2);
    fleet.stop_node("n01");
    let folders = run_shards(&fleet, "apply --role demo --confirm", 3);
    fleet.suil(&format!("runs merge {folders}")).expect(1);
    fleet.sandbox.remove_node_file("down-n01");
    fleet.suil("apply --failed --confirm").expect(0);
    assert_eq!(Vec::from_iter(fleet.read_outcomes().into_keys()), ["n01"]);
    fleet.suil("apply --role demo --confirm --shard 50/50").expect(0);
}

#[test]
fn only_all_shards_of_one_run_are_merged() {
    let fleet = LocalFleet::new(3);
    run_shards(&fleet, "plan --node n00 n01", 2);
    fs::rename(fleet.sandbox.path().join("shard-2"), fleet.sandbox.path().join("other")).expect("a folder");
    run_shards(&fleet, "plan --role demo", 2);
    let refuse = |folders: &str, message: &str| {
        let refused = fleet.suil(&format!("runs merge {folders}")).expect(3);
        assert!(refused.stderr.contains(message), "{refused:?}");
    };
    refuse("shard-1", "shard 2 of 2 is missing");
    refuse("shard-1 shard-2 shard-1", "are both shard 1");
    refuse("shard-1 other", "have selected different nodes");
    refuse("shard-1 data", "`data` has no record of a run");
    fleet.set_data("text: two");
    fleet.suil("plan --role demo --shard 2/2").expect(0);
    refuse("shard-1 .", "were run with different files in `data/`");
    let about = fleet.sandbox.read("shard-2/latest/run.yaml");
    fleet.sandbox.write("shard-2/latest/run.yaml", &about.replace("commit: null", "commit: abc"));
    refuse("shard-1 shard-2", "were run from different commits");
}

#[test]
fn a_shard_of_another_attempt_is_not_merged() {
    let fleet = LocalFleet::new(3);
    for (index, attempt) in [(1, 1), (2, 1), (2, 2)] {
        let suil = format!("GITHUB_RUN_ID=7 GITHUB_RUN_ATTEMPT={attempt} {}", fleet.sandbox.suil_path());
        let script = format!("{suil} plan --role demo --shard {index}/2 && mv .runs shard-{index}.{attempt}");
        CommandOutput::from(fleet.sandbox.command_of("sh", &["-c", &script]).output().expect("sh")).expect(0);
    }

    fleet.suil("runs merge shard-1.1 shard-2.1").expect(0);
    assert!(fleet.suil("runs merge shard-1.1 shard-2.2").expect(3).stderr.contains("different attempts"));
}

#[test]
fn shards_tolerate_the_dead_nodes_that_one_run_would() {
    let fleet = LocalFleet::new(4);
    for (node, exit) in [("n00", 0), ("n01", 0), ("n02", 1), ("n03", 1)] {
        fleet.stop_node(node);
        let words = "apply --role demo --confirm --max-unreachable 50%";
        fleet.suil(words).expect(exit);

        let folders = run_shards(&fleet, words, 5);
        let merged = fleet.suil(&format!("runs merge {folders}")).expect(exit);
        // With four dead nodes, one shard exceeds the limit by itself.
        assert_eq!(merged.stdout.contains("unreachable: 3 in all shards"), node == "n02", "{merged:?}");
    }
}

#[test]
fn an_apply_is_not_split_if_nodes_wait_for_each_other() {
    let fleet = LocalFleet::new(2);
    fleet.sandbox.module("key", "", "def facts(config):\n    return {\"id\": output(\"echo 7\")}\n");
    fleet.sandbox.write("data/roles/demo.yaml", "modules: [key]\n");
    fleet.add_node("n01", "role: web");
    for (role, reason) in [
        ("app: {text: one}\nafter: [demo]", "role `web` comes after `demo`"),
        ("app: {text: !LOOKUP {from: facts, field: key.id, one: yes}}", "node `n01` reads facts of `n00`"),
    ] {
        fleet.sandbox.write("data/roles/web.yaml", &format!("modules: [app]\n{role}\n"));
        for shard in ["1/2", "2/2"] {
            let refused = fleet.suil(&format!("apply --node * --confirm --shard {shard}")).expect(3);
            assert!(refused.stderr.contains(reason), "{refused:?}");
        }
    }
    let missing = fleet.suil("apply --role web --confirm --facts stored").expect(1);
    assert!(missing.stderr.contains("`suil facts --node n00` stores it"), "{missing:?}");
    fleet.suil("facts n00").expect(0);
    run_shards(&fleet, "apply --role web --confirm --facts stored", 2);
    assert_eq!(fleet.list_nodes_with("7"), ["n01"]);
}

#[test]
fn the_rounds_of_a_shard_are_merged() {
    let fleet = LocalFleet::new(1);
    let code = r#"
def facts(config):
    return {"made": exists("@/first")}

def resources(config, facts):
    return [file("@/first", content = "")] + ([file("@/second", content = "")] if facts["made"] else [])
"#;
    fleet.sandbox.module("app", "text = t.string()", code);
    let folders = run_shards(&fleet, "apply --role demo --confirm", 2);
    let merged = fleet.suil(&format!("runs merge {folders} --output json")).expect(0).json();
    let operations = merged["nodes"][0]["operations"].as_array().expect("operations");
    let found: Vec<String> = operations.iter().map(|one| format!("{} {}", one["id"], one["status"])).collect();
    assert_eq!((found.join(", ").as_str(), &merged["nodes"][0]["performed"]), ("1 \"done\", 2 \"done\"", &2.into()));
}

/// Returns every text of a YAML value that runs suil.
fn list_scripts(value: &serde_json::Value) -> Vec<&str> {
    match value {
        serde_json::Value::Array(items) => items.iter().flat_map(list_scripts).collect(),
        serde_json::Value::Object(map) => map.values().flat_map(list_scripts).collect(),
        _ => value.as_str().filter(|text| text.contains("suil ")).into_iter().collect(),
    }
}

#[test]
fn the_commands_of_both_examples_apply_every_node() {
    let fleet = LocalFleet::new(6);
    fleet.nodes.iter().for_each(|node| fleet.add_node(node, "role: web\nsite: paris"));
    let run = |variables: &str, script: &str| {
        let script = format!("PATH={}:$PATH {variables}; {script}", find_suil_folder());
        CommandOutput::from(fleet.sandbox.command_of("sh", &["-ec", &script]).output().expect("sh")).expect(0);
    };
    let prepare = |name: &str| {
        fleet.sandbox.write("data/roles/web.yaml", &format!("modules: [app]\napp: {{text: {name}}}\n"));
        let example = format!("{}/docs/automation/ci/{name}-shards.yml", env!("CARGO_MANIFEST_DIR"));
        fleet.sandbox.write("example.yaml", &fs::read_to_string(example).expect("an example"));
        fleet.sandbox.yaml("example.yaml")
    };
    let workflow = prepare("github");
    list_scripts(&workflow["jobs"]["canary"]).into_iter().for_each(|script| run("CANARY=n00", script));
    assert_eq!(fleet.list_nodes_with("github"), ["n00"]);
    for shard in 1..=4 {
        run(
            &format!("SHARD={shard}"),
            &format!("{}; mv .runs shard-$SHARD", list_scripts(&workflow["jobs"]["shard"])[0]),
        );
    }
    run("", list_scripts(&workflow["jobs"]["merge"])[0]);
    assert_eq!((fleet.list_nodes_with("github").len(), fleet.read_outcomes().len()), (6, 6));

    let job = prepare("kubernetes");
    for index in 0..4 {
        run(&format!("JOB_COMPLETION_INDEX={index} RECORDS=$HOME"), &format!("rm -r .runs; {}", list_scripts(&job)[0]));
    }
    run("", "rm .runs; suil runs merge $HOME/shard-*/");
    assert_eq!((fleet.list_nodes_with("kubernetes").len(), fleet.read_outcomes().len()), (6, 6));
}

#[test]
fn an_undo_of_a_merged_run_spares_the_nodes_that_it_has_not_changed() {
    let fleet = LocalFleet::new(4);
    fleet.suil("apply --node n00 --confirm").expect(0);
    let folders = run_shards(&fleet, "apply --role demo --confirm", 2);
    fleet.suil(&format!("runs merge {folders}")).expect(0);
    fleet.suil("undo latest --confirm").expect(0);
    assert_eq!(fleet.list_nodes_with("one"), ["n00"]);
}
