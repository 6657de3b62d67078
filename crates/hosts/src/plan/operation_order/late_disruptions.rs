//! Keeps an application serving while its next version is prepared. The steps that would cut it off wait for that, unless a step
//! in between may need them: the removal of a pruned service, and a new password in a database.

use super::OperationDraft;
use crate::plan::module_input::ModuleInput;
use crate::resource::SwitchPreparation;

pub(super) fn move_behind_preparations(steps: &mut [OperationDraft], inputs: &[ModuleInput]) {
    let is_slow = |step: &OperationDraft| step.change.traits.before_switch == Some(SwitchPreparation::Isolated);
    let Some(last_slow_step) = steps.iter().rposition(is_slow) else { return };

    // Backwards, so that the moved steps keep their order.
    for position in (0..last_slow_step).rev() {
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
            || change.traits.before_switch == Some(SwitchPreparation::WithLogins) && !is_pruned(step)
            || other.module == step.module
            || other.ids.iter().any(|id| id.is_program())
            || other.resource.iter().flat_map(|resource| resource.needs()).any(|id| step.ids.contains(&id))
            || change.undo.list_paths().any(|path| step.change.undo.list_paths().any(|own| own == path))
    };
    let passable = later.iter().take_while(|other| !may_need_it(other)).zip(1..);
    passable.filter(|(other, _)| other.change.traits.prepares_switch()).last().map_or(0, |(_, distance)| distance)
}
