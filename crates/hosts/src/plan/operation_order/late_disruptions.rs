//! Keeps an application serving while its successor is built. The steps that would cut it off wait for the build, unless a step before
//! that may need them: the removal of a pruned service, and a new password in a database.

use super::OperationDraft;
use crate::plan::NodePlan;
use crate::plan::module_input::ModuleInput;
use suil_base::core::Problem;

pub(super) fn move_behind_builds(steps: &mut [OperationDraft], inputs: &[ModuleInput]) {
    let Some(last_build) = steps.iter().rposition(|step| step.change.is_build) else { return };

    // Backwards, so that the moved steps keep their order.
    for position in (0..last_build).rev() {
        let Some(rest) = steps.get_mut(position..) else { continue };
        let distance = count_steps_to_pass(rest, inputs);
        if let Some(passed) = rest.get_mut(..=distance) {
            passed.rotate_left(1);
        }
    }
}

fn count_steps_to_pass(steps: &[OperationDraft], inputs: &[ModuleInput]) -> usize {
    let Some((step, later)) = steps.split_first() else { return 0 };
    let is_pruned = |step: &OperationDraft| inputs.get(step.module).is_some_and(ModuleInput::is_prune);
    if !is_pruned(step) && step.change.find_replaced_database_password().is_none() {
        return 0;
    }

    let may_need_it = |other: &OperationDraft| {
        let change = &other.change;
        change.service.is_some()
            || change.action.changes_packages()
            || change.is_migration && !is_pruned(step)
            || other.module == step.module
            || other.ids.iter().any(|id| id.is_program())
            || other.resource.iter().flat_map(|resource| resource.needs()).any(|id| step.ids.contains(&id))
            || change.undo.list_paths().any(|path| step.change.undo.list_paths().any(|own| own == path))
    };
    let passable = later.iter().take_while(|other| !may_need_it(other)).zip(1..);
    passable
        .filter(|(other, _)| other.change.is_build || other.change.is_migration)
        .last()
        .map_or(0, |(_, distance)| distance)
}

impl NodePlan {
    /// A migration needs the new password, so no order spares the release that still has the old one.
    pub(crate) fn warn_of_release_without_login(&self) -> Option<Problem> {
        let mut changes = self.operations.iter().map(|operation| &operation.change);
        let password = &changes.find_map(|change| change.find_replaced_database_password())?.credential;
        changes.find(|change| change.is_build || change.is_migration)?;

        let what = format!("node `{}`: the old release must serve without {password} until the switch", self.node);
        Some(Problem::warning(what).help("if it needs that login, apply this change and the new release in two runs"))
    }
}
