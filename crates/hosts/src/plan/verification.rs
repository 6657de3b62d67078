//! The differences that no operation removes, such as a setting that another file overrides. They never hold back the
//! operations of a node, since one of them may remove the cause.

use super::{DesiredState, NodePlan};
use crate::resource::{Facts, Resource, ResourceId};
use std::collections::BTreeSet;
use suil_base::core::{Problem, Problems, problem::ProblemKind};

impl DesiredState {
    /// Adds them to a plan: as problems if it has no operation, or else as warnings.
    pub(super) fn verify_plan(&self, plan: &mut NodePlan, facts: &Facts) {
        let changed: BTreeSet<&ResourceId> =
            plan.operations.iter().flat_map(|operation| &operation.resources).collect();
        let is_settled = |resource: &dyn Resource| !resource.needs().iter().any(|need| changed.contains(need));
        for problem in self.list_differences(facts, is_settled) {
            match problem.kind {
                ProblemKind::Warning => plan.warnings.push(problem),
                _ if plan.operations.is_empty() => plan.problems.push(problem),
                _ => plan.warnings.push(
                    Problem { kind: ProblemKind::Warning, ..problem }.note("the run fails at its end if this stays so"),
                ),
            }
        }
    }

    /// Returns those that fail a run.
    pub(super) fn verify_run(&self, facts: &Facts) -> Problems {
        let all = self.list_differences(facts, |_| true);
        all.into_iter().filter(|problem| problem.kind != ProblemKind::Warning).collect()
    }

    fn list_differences(&self, facts: &Facts, is_counted: impl Fn(&dyn Resource) -> bool) -> Problems {
        let resources = self.parts.iter().flat_map(|module_state| &module_state.resources);
        let found = resources.filter_map(|resource| resource.verify(facts).filter(|_| is_counted(&**resource)));
        found.map(|problem| Problem { what: format!("node `{}`: {}", self.node, problem.what), ..problem }).collect()
    }
}
