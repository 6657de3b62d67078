//! Saved plans of released commits. Each archive has the plan, its workspace, and `/tmp/suil-demo` as the plan found it.

use crate::common::processes::CommandOutput;
use std::fs;
use std::process::Command;
use suil_hosts::plan::saved_plan::SavedPlan;

/// Their digests are of scripts and secrets in a form that suil no longer has.
const FIRST_PLANS: [&[u8]; 2] =
    [include_bytes!("released_plans/1bbea95.tar.gz"), include_bytes!("released_plans/aeb2717.tar.gz")];
/// It has a module of its own, because any change to a stock module makes the plans with that module stale.
const VALID_PLAN: &[u8] = include_bytes!("released_plans/45463ad7.tar.gz");
/// That release would have given a private file the mode 0644.
const OPENING_PLAN: &[u8] = include_bytes!("released_plans/45463ad7-private-file.tar.gz");

fn unpack(archive: &[u8]) -> (tempfile::TempDir, String) {
    let folder = tempfile::tempdir().expect("a folder");
    tar::Archive::new(flate2::read::GzDecoder::new(archive)).unpack(folder.path()).expect("an archive");
    let plan = fs::read_to_string(folder.path().join("plan.json")).expect("a plan");
    (folder, plan)
}

#[test]
fn plans_of_released_commits_open() {
    for (archives, version) in [(FIRST_PLANS, "0.1.0"), ([VALID_PLAN, OPENING_PLAN], "0.2.0")] {
        for (_folder, text) in archives.map(unpack) {
            let (plan, _) = SavedPlan::read("plan.json", &text).expect("a plan");
            assert_eq!((plan.suil.as_str(), plan.nodes[0].operations.len()), (version, 2));
        }
    }
}

/// The plans name their folder and their system, so suil gets a `/tmp` and an os-release of its own.
const APPLY: &str = r#"
mv demo-state suil-demo
printf 'ID=debian\nVERSION_ID=12\n' >os-release
touch suil
mount --bind "$0" suil
mount --bind os-release /etc/os-release
mount --rbind . /tmp
cd /tmp/workspace
exec ../suil apply --plan ../plan.json --confirm
"#;

fn apply_plan(folder: &tempfile::TempDir) -> CommandOutput {
    let mut command = Command::new("unshare");
    command.args(["--mount", "sh", "-ec", APPLY, env!("CARGO_BIN_EXE_suil")]).current_dir(folder.path());
    command.env_clear().envs([("PATH", "/usr/bin:/bin"), ("HOME", "/tmp"), ("XDG_STATE_HOME", "/tmp")]);
    CommandOutput::from(command.output().expect("unshare"))
}

#[test]
#[ignore = "needs root"]
fn a_released_plan_applies_if_this_build_does_the_same() {
    let (folder, _) = unpack(VALID_PLAN);
    apply_plan(&folder).expect(0);
    assert!(["a", "b"].iter().all(|name| folder.path().join("suil-demo").join(name).is_dir()));
}

#[test]
#[ignore = "needs root"]
fn a_released_plan_is_stale_unless_this_build_is_known_to_do_the_same() {
    for (folder, _) in FIRST_PLANS.into_iter().chain([OPENING_PLAN]).map(unpack) {
        let page = fs::read(folder.path().join("demo-state/status.txt")).expect("the page");
        let refusal = apply_plan(&folder).expect(3).stderr;

        assert!(refusal.contains("is stale") && refusal.contains("it is a plan of suil 0."), "{refusal}");
        assert!(!refusal.contains("changed since"), "{refusal}");
        assert_eq!(fs::read(folder.path().join("suil-demo/status.txt")).expect("the page"), page);
    }
}
