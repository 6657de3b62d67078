//! Lets adjacent steps that only change units share one `daemon-reload`. Its time grows with the number of units on the node.

use super::step_sequence::PlanStep;
use crate::node::SessionStep;
use crate::plan::{ActionCode, ServiceStep, UnitWork};

pub(super) fn share_unit_reloads(steps: &mut [(PlanStep<'_>, SessionStep<'_>)]) {
    for series in steps.chunk_by_mut(|(one, _), (next, _)| may_share_reload(*one, *next)) {
        if series.iter().all(|(step, _)| find_unit_work(*step).is_none()) {
            continue;
        }

        for (_, script) in series.iter_mut() {
            script.before.push_str("units_may_wait=yes\n");
        }
        if let Some((_, last)) = series.last_mut() {
            last.after.insert_str(0, "finish_unit_reload\n");
        }
    }
}

fn may_share_reload(one: PlanStep<'_>, next: PlanStep<'_>) -> bool {
    match (find_unit_work(one), find_unit_work(next)) {
        // systemd would also stop the units whose earlier files require the stopped unit.
        (Some(UnitWork::ChangesFiles), Some(UnitWork::TurnsOff)) => false,
        (one, next) => one.is_some() && next.is_some(),
    }
}

fn find_unit_work(step: PlanStep<'_>) -> Option<UnitWork> {
    let PlanStep::Operation(operation) = step else { return None };
    let ActionCode::Service { steps, .. } = &operation.change.action.code else {
        return operation.change.traits.unit_work;
    };

    let turns_off = |step: &ServiceStep| {
        matches!(step, ServiceStep::Stop | ServiceStep::Disable | ServiceStep::RestoreLinks { .. })
    };
    (steps.iter().all(turns_off) && operation.change.service.is_none()).then_some(UnitWork::TurnsOff)
}
