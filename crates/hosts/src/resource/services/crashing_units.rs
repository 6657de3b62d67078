//! A service may crash for a while because a run has changed another node. That must neither outdate its node's plan nor count as drift:
//! the health checks judge it.

use super::service::{KIND, UnitState};
use crate::resource::shared::{FactRequest, Facts};

/// Copies the states of all units.
pub fn keep_unit_states(planned: &Facts, facts: &mut Facts) {
    for (request, answer) in planned.iter().filter(|(request, _)| request.kind == KIND.name) {
        facts.insert(request.clone(), answer.clone());
    }
}

/// Keeps the planned state of each unit that has begun or ceased to crash, if systemd or the plan starts it again anyway.
pub fn overlook_crashes(planned: &Facts, facts: &mut Facts, is_restarted: impl Fn(&str) -> bool) {
    for (request, answer) in planned.iter().filter(|(request, _)| request.kind == KIND.name) {
        let Some(unit) = request.args.first() else { continue };
        let (Ok(then), Ok(now)) = (UnitState::read(planned, unit), UnitState::read(facts, unit)) else { continue };

        let will_run = is_restarted(unit) || now.is_up() || now.active == "activating";
        if (then.is_crashing() || now.is_crashing()) && will_run && then.has_same_setup(&now) {
            facts.insert(request.clone(), answer.clone());
        }
    }
}

/// Forgets the earlier crashes of the units that the run has not restarted.
pub fn overlook_restarts(facts: &mut Facts, is_restarted: impl Fn(&str) -> bool) {
    let is_meant =
        |request: &FactRequest| request.kind == KIND.name && !request.args.iter().any(|unit| is_restarted(unit));
    facts.simulate_each(is_meant, |_, state: &mut UnitState| state.restarts = None);
}
