//! The differences that no operation removes, such as a setting that another file overrides. The review judges
//! them before a run, and they fail a run that leaves them.

use super::{DesiredState, ModuleState};
use crate::module::is_stock_place;
use crate::resource::{Facts, LastingDifference, Resource, ResourceId};
use std::collections::BTreeSet;
use std::iter::once;
use suil_base::core::{Problem, ProblemSubject, Problems, problem::ProblemKind};

/// The number of problems for which the data is searched.
const MOVED: usize = 100;

impl DesiredState {
    /// Replaces the problems of blocked resources by the difference that blocks them, which is their likely cause.
    pub(super) fn explain_blocked_resources(&self, problems: &mut Problems, facts: &Facts) {
        for (_, LastingDifference { problem, blocks, .. }) in self.list_differences(facts) {
            let is_blocked = |problem: &Problem| blocks.iter().any(|id| problem.is_about(id.name()));
            if problems.iter().any(is_blocked) {
                problems.retain(|problem| !is_blocked(problem));
                problems.insert(0, problem);
            }
        }
    }

    /// Returns those that fail a run.
    pub(super) fn verify_run(&self, facts: &Facts) -> Problems {
        let removals = self.leftovers.inputs().into_iter().flatten().flat_map(|input| input.resources);
        let of_removals =
            removals.filter(|one| one.as_part().is_some()).filter_map(|one| one.verify(facts)).map(|difference| {
                Problem { what: format!("node `{}`: {}", self.node, difference.problem.what), ..difference.problem }
            });

        let all = self.list_differences(facts).map(|(_, difference)| difference);
        let all = all
            .filter(|difference| difference.consent.is_none())
            .map(|difference| difference.problem)
            .chain(of_removals);
        all.filter(|problem| problem.kind != ProblemKind::Warning).collect()
    }

    pub(super) fn list_differences<'a>(
        &'a self,
        facts: &'a Facts,
    ) -> impl Iterator<Item = (&'a dyn Resource, LastingDifference)> {
        let all = self.parts.iter().flat_map(move |module_state| {
            module_state.resources.iter().filter_map(move |resource| {
                let mut difference = resource.verify(facts).filter(|found| !self.declares_any(&found.excused_by))?;
                difference.problem.subjects.insert(0, ProblemSubject::Resource(resource.name().to_owned()));
                Some((&**resource, self.locate_difference(module_state, difference)))
            })
        });
        // One cause, such as a stopped daemon, may affect many resources.
        let mut named = BTreeSet::new();
        all.filter(move |(_, difference)| named.insert(difference.problem.what.clone()))
    }

    fn declares_any(&self, ids: &[ResourceId]) -> bool {
        let is_declared = |id: &ResourceId| {
            self.resources().any(|resource| resource.kind() == id.kind() && resource.normal_name() == id.name())
        };
        ids.iter().any(is_declared)
    }

    /// Moves each problem about a resource of a stock module to the name of that resource in the data, or to another of its subjects.
    pub(super) fn move_to_data(&self, problems: &mut Problems) {
        for problem in problems.iter_mut().take(MOVED) {
            let find_in = |module_state: &ModuleState| {
                let mut declared = module_state.resources.iter().filter(|resource| resource.place() == problem.place);
                let resource = declared.find(|resource| problem.is_about(resource.name()))?;
                let subjects = problem.subjects.iter().filter_map(ProblemSubject::text);
                once(resource.name())
                    .chain(subjects)
                    .find_map(|text| module_state.config.find_cause(problem.place, text))
            };
            problem.place = self.parts.iter().find_map(find_in).or(problem.place);
        }
    }

    /// Names the node, and moves the problem to its cause in the data.
    fn locate_difference(&self, module_state: &ModuleState, mut difference: LastingDifference) -> LastingDifference {
        let problem = &mut difference.problem;
        problem.what = format!("node `{}`: {}", self.node, problem.what);
        let place = difference.subjects.iter().find_map(|text| module_state.config.find_cause(problem.place, text));
        problem.place = place.or_else(|| module_state.config.find_own_place(problem)).or(problem.place);
        difference
    }
}

impl ModuleState {
    /// The warnings of its resources, each at a place that the user can edit: the call in a module of the workspace, or for
    /// a stock module the data that names the resource, or a subject of the warning.
    pub(super) fn list_warnings(&self, facts: &Facts) -> Problems {
        let locate = |resource: &dyn Resource, warning: Problem| {
            let declared = resource.place();
            let subjects = warning.subjects.iter().filter_map(ProblemSubject::text);
            let cause = once(resource.name()).chain(subjects).find_map(|text| self.config.find_cause(declared, text));
            Problem { place: cause.or(declared.filter(|place| !is_stock_place(*place))), ..warning }
        };
        let all = self.resources.iter().chain(&self.triggering);
        all.filter_map(|resource| Some(locate(&**resource, resource.warn(facts)?))).collect()
    }
}
