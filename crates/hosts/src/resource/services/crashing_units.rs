//! Hides crashes of services from the comparisons of facts during a run.
//!
//! A service may crash for a while because the run has changed another node. That must neither make its node's plan outdated nor be
//! reported as drift, because the health checks decide about it.

use super::service::{KIND, UnitState};
use crate::resource::shared::{FactRequest, Facts};

/// For a node that is read again while it waits for other nodes: gives each unit its state from the time of the plan.
pub fn keep_unit_states(facts_at_plan: &Facts, fresh_facts: &mut Facts) {
    for (request, answer) in facts_at_plan.iter().filter(|(request, _)| request.kind == KIND.name) {
        fresh_facts.insert(request.clone(), answer.clone());
    }
}

/// For the check right before an apply: gives a unit its state from the time of the plan if it has only begun or stopped
/// crashing, and systemd or the plan starts it again anyway.
pub fn overlook_crashes(facts_at_plan: &Facts, fresh_facts: &mut Facts, will_restart: impl Fn(&str) -> bool) {
    for (request, answer) in facts_at_plan.iter().filter(|(request, _)| request.kind == KIND.name) {
        let Some(unit) = request.args.first() else { continue };
        let (Ok(at_plan), Ok(now)) = (UnitState::read(facts_at_plan, unit), UnitState::read(fresh_facts, unit)) else {
            continue;
        };

        let will_run = will_restart(unit) || now.is_up() || now.active == "activating";
        let has_crashed = at_plan.is_crashing() || now.is_crashing();
        if has_crashed && will_run && at_plan.has_same_setup(&now) {
            fresh_facts.insert(request.clone(), answer.clone());
        }
    }
}

/// For the check after an apply: clears systemd's count of automatic restarts for the units that the run has left alone.
pub fn clear_restart_counts(facts: &mut Facts, was_restarted: impl Fn(&str) -> bool) {
    let is_untouched_unit =
        |request: &FactRequest| request.kind == KIND.name && !request.args.iter().any(|unit| was_restarted(unit));
    facts.simulate_each(is_untouched_unit, |_, state: &mut UnitState| state.restarts = None);
}
