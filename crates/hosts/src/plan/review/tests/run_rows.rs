//! The checks of several nodes together.

use crate::plan::review::checks::RUN_CHECKS;
use crate::plan::review::evidence::{PlanPurpose, RunReviewInput, SharedMachine};
use crate::plan::review::{Decision, check_run};
use crate::plan::{FoundFile, NodePlan, Operation, ReplacedFile, Revocation};
use crate::resource::SwitchPreparation;

/// `steps` are `rotate` (a password in a database), `build`, and `secret` (a new one in a file).
fn build_plan(steps: &str) -> NodePlan {
    let mut plan = NodePlan::default();
    for step in steps.split_whitespace() {
        let mut operation = Operation::default();
        match step {
            "build" => operation.change.traits.before_switch = Some(SwitchPreparation::Isolated),
            _ => operation.change.revokes.push(Revocation::of_database_user("the old password", "app")),
        }
        operation.change.replaces.extend((step == "secret").then(|| ReplacedFile::new("/etc/app", FoundFile::Size(1))));
        plan.operations.push(operation);
    }
    plan
}

/// Reviews the run twice, as after two planning passes. Returns the number of warnings of each node, or `refused`.
fn review_twice(mut plans: [NodePlan; 2], shared_machines: &[SharedMachine], purpose: PlanPurpose) -> String {
    for _ in 0..2 {
        for (position, concern) in check_run(&RunReviewInput { plans: &plans, shared_machines, purpose }) {
            plans[position].review.add(concern);
        }
    }

    let results = plans.map(|plan| match plan.review.decision() {
        Decision::Refuse => "refused".to_owned(),
        _ => plan.review.list_warnings().len().to_string(),
    });
    results.join(" ")
}

#[test]
fn both_names_of_one_machine_are_refused() {
    for (purpose, has_one_address, wanted) in [
        (PlanPurpose::Apply, true, "refused refused"),
        (PlanPurpose::DryRun, false, "refused refused"),
        (PlanPurpose::Command, false, "0 1"),
        (PlanPurpose::Command, true, "0 0"),
    ] {
        let plans = || [build_plan(""), build_plan("")];
        let shared = SharedMachine { positions: [0, 1], addresses: Default::default(), has_one_address };

        assert_eq!(review_twice(plans(), &[shared], purpose), wanted, "{purpose:?}");
        assert_eq!(review_twice(plans(), &[], purpose), "0 0");
    }
}

#[test]
fn a_password_is_not_rotated_during_a_deploy() {
    for (steps, purpose, wanted) in [
        (["rotate", "build secret"], PlanPurpose::Apply, "refused refused"),
        (["", "rotate build secret"], PlanPurpose::DryRun, "0 refused"),
        (["", "build rotate secret"], PlanPurpose::Apply, "0 0"),
        (["rotate", "secret"], PlanPurpose::Apply, "0 0"),
        (["rotate", "build"], PlanPurpose::Apply, "0 0"),
        (["rotate", "build secret"], PlanPurpose::Command, "0 0"),
    ] {
        assert_eq!(review_twice(steps.map(build_plan), &[], purpose), wanted, "{steps:?}");
    }
}

#[test]
fn each_check_of_a_run_has_a_test_here() {
    assert_eq!(RUN_CHECKS.len(), 2, "add a test for the new check, and count it here");
}
