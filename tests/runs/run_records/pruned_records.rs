//! Tests that suil removes old records, and keeps those that later runs need.

use crate::common::node_sandbox::NodeSandbox;
use serde_json::Value;
use std::fs;

fn create_old_records(days: &[u32]) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", "def resources(config):\n    return [file(\"@/a\", content = \"a\\n\")]\n");
    for day in days {
        sandbox.write(
            &format!(".runs/2010-01-{day:02}T08-00-00Z/{}/node.yaml", crate::common::node_sandbox::NODE),
            "role: demo\n",
        );
    }
    sandbox
}

fn ids(sandbox: &NodeSandbox) -> Vec<String> {
    let entries = fs::read_dir(sandbox.path().join(".runs")).expect(".runs").flatten();
    let mut ids: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    ids.retain(|id| id.starts_with(char::is_numeric));
    ids.sort();
    ids
}

fn common(sandbox: &NodeSandbox, runs: &str) {
    let text = sandbox.read("data/common.yaml");
    sandbox.write("data/common.yaml", &format!("{text}runs: {runs}\n"));
}

#[test]
fn every_apply_takes_old_records_away_as_the_workspace_says() {
    let sandbox = create_old_records(&[1, 2, 3, 4]);
    common(&sandbox, "{keep: 3}");
    sandbox.write(".runs/notes/mine.txt", "mine");
    sandbox.apply(&["--dry-run"]).expect(0);
    let left = ids(&sandbox);
    assert_eq!(left.len(), 3, "{left:?}");
    assert_eq!(left[..2], ["2010-01-03T08-00-00Z", "2010-01-04T08-00-00Z"]);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(ids(&sandbox).len(), 3);
    assert!(sandbox.path().join(".runs/notes/mine.txt").exists());
    assert!(sandbox.path().join(".runs/latest/summary.yaml").exists());
}

#[test]
fn without_a_word_the_last_two_hundred_stay_however_old_they_are() {
    let sandbox = create_old_records(&[1, 2, 3, 4]);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(ids(&sandbox).len(), 5);
}

#[test]
fn a_prune_by_hand_can_be_looked_at_before() {
    let sandbox = create_old_records(&[1, 2, 3, 4]);
    let want = "would remove 2 runs from `2010-01-01T08-00-00Z` to `2010-01-02T08-00-00Z`; 2 kept\n";
    assert_eq!(sandbox.suil(&["runs", "prune", "--keep", "2", "--dry-run"]).expect(0).stdout, want);
    assert_eq!(ids(&sandbox).len(), 4);
    let ran = sandbox.suil(&["runs", "prune", "--keep", "2", "--output", "json"]).expect(0);
    let value: Value = serde_json::from_str(&ran.stdout).expect("JSON");
    assert_eq!((&value["kept"], &value["dry_run"]), (&2.into(), &false.into()));
    assert_eq!(value["removed"], serde_json::json!(["2010-01-02T08-00-00Z", "2010-01-01T08-00-00Z"]));
    assert_eq!(ids(&sandbox).len(), 2);
    assert_eq!(
        sandbox.suil(&["runs", "prune", "--days", "3"]).expect(0).stdout,
        "removed 1 run, `2010-01-03T08-00-00Z`; 1 kept\n"
    );
    assert_eq!(sandbox.suil(&["runs", "prune", "--days", "3"]).expect(0).stdout, "nothing to remove; 1 kept\n");
}

#[test]
fn what_the_workspace_says_of_its_runs_is_checked() {
    let sandbox = create_old_records(&[]);
    common(&sandbox, "{kep: 3, days: soon}");
    let want = "\
suil: `runs` has no key `kep`
 --> data/common.yaml:3:8
  |
3 | runs: {kep: 3, days: soon}
  |        ^^^ expected `keep` or `days`
help: did you mean `keep`?

suil: `runs.days` is not a number
 --> data/common.yaml:3:22
  |
3 | runs: {kep: 3, days: soon}
  |                      ^^^^ expected a number of days
";
    assert_eq!(sandbox.suil(&["runs", "prune"]).expect(1).stderr, want);
    sandbox.write("data/roles/demo.yaml", "modules: []\nruns: {keep: 3}\n");
    sandbox.write("data/common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n");
    let refused = sandbox.suil(&["validate"]).expect(1);
    assert!(
        format!("{}{}", refused.stdout, refused.stderr).contains("expected it in data/common.yaml only"),
        "{refused:?}"
    );
}
