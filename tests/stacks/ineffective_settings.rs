//! Settings of `stackorder.yaml` that cannot take effect are reported, and stop no command that does not need them.

use crate::common::sandbox::Sandbox;

const STAND_IN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/common/stand-in.sh");

fn create_tree(settings: &str) -> Sandbox {
    let sandbox = Sandbox::new().set("SUIL_TERRAFORM_BIN", STAND_IN);
    sandbox.write("stackorder.yaml", &format!("version: 1\nstacks: {{backends: all}}\n{settings}\n"));
    sandbox.write("stacks/a/main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    sandbox
}

#[test]
fn a_schedule_that_is_never_due_fails_validation_and_no_plan() {
    for (schedule, reason, help) in [
        ("CRON_TZ=Europe/Dubln 0 6 * * *", "unknown time zone `Europe/Dubln`", "did you mean `Europe/Dublin`?"),
        ("0 6 30 2 *", "a date that does not exist", "choose a day"),
        ("*/86400 * * * *", "an invalid field", "five fields"),
    ] {
        let sandbox = create_tree(&format!("drift:\n  schedule: '{schedule}'"));

        let validated = sandbox.run(&["infra", "validate"]).expect(1);
        for part in [reason, help, "stackorder.yaml:4:13"] {
            assert!(validated.stderr.contains(part), "{part}: {validated:?}");
        }
        sandbox.run(&["infra", "plan", "--all"]).expect(0);
    }
}

#[test]
fn a_valid_schedule_passes_validation() {
    let sandbox = create_tree("drift: {schedule: 'CRON_TZ=Europe/Dublin 5/15 6 * * mon-fri'}");
    assert!(sandbox.run(&["infra", "validate"]).expect(0).stdout.contains("nothing wrong"));
}

#[test]
fn an_invalid_pattern_of_branches_is_named() {
    let validated = create_tree("apply:\n  branches: ['release/[0-9']").run(&["infra", "validate"]).expect(0);
    for part in ["`apply.branches` has the invalid pattern `release/[0-9`", "stackorder.yaml:4:14"] {
        assert!(validated.stderr.contains(part), "{part}: {validated:?}");
    }
}
