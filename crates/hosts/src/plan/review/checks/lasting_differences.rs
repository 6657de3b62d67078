//! Judges the differences that no operation removes, such as a setting that another file overrides.

use super::takeovers::ask_for_consent;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::LastingDifference;
use crate::rules::Rule;
use suil_base::core::problem::ProblemKind;

/// A difference holds back the operations of a node only if it blocks one of them, since an operation may remove its cause.
pub(super) fn check_differences(input: &ReviewInput<'_>) -> Vec<Concern> {
    let ReviewInput { plan, desired, facts, .. } = input;
    if !plan.problems.is_empty() {
        return Vec::new();
    }

    let changed = plan.list_changed_resources();
    let mut concerns = Vec::new();
    let mut expected_failures = Vec::new();
    let mut is_blocked = false;
    for (resource, LastingDifference { problem, blocks, consent, .. }) in desired.list_differences(facts) {
        let blocked = blocks.iter().find(|id| changed.contains(id));

        if let Some(name) = consent {
            concerns.extend(blocked.map(|_| ask_for_consent(Rule::ChangedAccess, problem, &name)));
        } else if let Some(blocked) = blocked {
            let problem = problem.note(format!("so suil does not change `{blocked}`, or anything else on the node"));
            concerns.push(Concern::new(Rule::BlockedChange, problem));
            is_blocked = true;
        } else if resource.needs().iter().any(|need| changed.contains(need)) {
            continue;
        } else if problem.kind == ProblemKind::Warning {
            concerns.push(Concern::new(Rule::LastingDifference, problem));
        } else {
            expected_failures.push(problem);
        }
    }

    for problem in expected_failures {
        concerns.push(if is_blocked || plan.operations.is_empty() {
            Concern::new(Rule::UncuredDifference, problem)
        } else {
            let problem = problem.note("unless this is fixed, the run will apply its changes and then fail");
            Concern::new(Rule::LastingDifference, problem)
        });
    }
    concerns
}
