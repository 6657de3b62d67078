//! Decides what follows from the findings of a run. Nothing here touches a node or reads a clock.

use super::finding::{AccessCause, AttemptKind, FailureStage, Finding, Restore, RestoreScope};
use super::ledger::OperationState;
use super::run_state::{PastUndo, RunStage, RunState};
use super::scope::{service_rollback, unapplied_changes::UnappliedChanges, undo_attempts};
use crate::plan::health::{HealthLoss, LossWeight};
use crate::plan::{Operation, OperationVerb, ResourceId};
use crate::run::RunMode;
use std::collections::BTreeSet;

#[derive(Debug)]
pub(super) enum Verdict {
    Continue,
    /// Goes on without these operations.
    Drop(BTreeSet<usize>),
    /// Asks the node again in a moment, because this may still begin to work.
    Wait(String),
    /// The node works, so the nodes that depend on it decide.
    AskWitnesses,
    Restore(RestoreScope),
    Stop,
}

pub(super) fn decide(state: &RunState<'_>) -> Verdict {
    if let Some(scope) = choose_access_restore(state) {
        return Verdict::Restore(scope);
    }

    match state.stage {
        RunStage::ComparingHealth => decide_on_health(state),
        _ if state.findings.is_empty() => Verdict::Continue,
        RunStage::Performing => decide_on_operations(state),
        RunStage::Ending => choose_unapplied_access(state).map_or(Verdict::Stop, Verdict::Restore),
    }
}

/// True if the loss fails the run. Otherwise it is a warning.
pub(super) fn fails_run(state: &RunState<'_>, loss: &HealthLoss) -> bool {
    if state.policy.mode == RunMode::Command {
        return loss.is_damage();
    }

    match loss.weight {
        LossWeight::Harmless | LossWeight::Unrelated => false,
        // After another failure, the run has not done what the check asks for.
        LossWeight::NeverWorked => state.findings.is_empty() && state.harm.is_empty(),
        LossWeight::Likely | LossWeight::Certain => true,
    }
}

/// All losses that have failed the run so far, also the cured ones.
pub(super) fn list_harm(state: &RunState<'_>) -> Vec<HealthLoss> {
    let is_new = |loss: &&HealthLoss| state.harm.iter().all(|known| known.subject != loss.subject);
    state.harm.iter().chain(list_failing_losses(state).filter(is_new)).cloned().collect()
}

pub(super) fn has_failed(state: &RunState<'_>) -> bool {
    !state.findings.is_empty() || !list_harm(state).is_empty()
}

fn list_failing_losses<'s>(state: &'s RunState<'_>) -> impl Iterator<Item = &'s HealthLoss> {
    state.list_losses().iter().filter(|loss| !state.is_pending(loss) && fails_run(state, loss))
}

/// A lost access comes before everything else. suil restores it if the session still answers, and otherwise the node does.
fn choose_access_restore(state: &RunState<'_>) -> Option<RestoreScope> {
    match (state.find_access_loss()?.cause, state.find_access_end()) {
        (AccessCause::Connection, None) => Some(RestoreScope::AccessByNode),
        (_, None) => Some(RestoreScope::Access),
        (_, Some(end)) if end.is_unfinished() => Some(RestoreScope::AccessByNode),
        _ => None,
    }
}

/// No login has proven a change that no daemon has applied, and the next boot would apply it.
fn choose_unapplied_access(state: &RunState<'_>) -> Option<RestoreScope> {
    let was_tried = state.restores.iter().any(|restore| matches!(restore.scope, RestoreScope::UnappliedAccess { .. }));
    let is_disconnected = state.is_in_doubt() || state.find_access_loss().is_some();
    if was_tried || is_disconnected || state.ledger.list_guarded().is_empty() {
        return None;
    }

    let undone = Vec::from_iter(state.ledger.list_undone());
    let UnappliedChanges { operations, resources } = UnappliedChanges::find(state.plan, state.find_stop()?, &undone)?;
    Some(RestoreScope::UnappliedAccess { operations, resources })
}

fn decide_on_operations(state: &RunState<'_>) -> Verdict {
    if !state.has_intact_session() {
        return Verdict::Stop;
    }
    if let Some(scope) = service_rollback::choose_rollback(state) {
        return Verdict::Restore(scope);
    }
    if state.policy.mode != RunMode::Undo || state.is_interrupted {
        return Verdict::Stop;
    }

    // An undo that stopped here would leave services running with files that are gone.
    let waiting = state.ledger.list(OperationState::Waiting);
    let dropped = &waiting - &list_rest_after_failed_paths(state).unwrap_or_else(|| list_independent_reloads(state));
    if dropped.len() == waiting.len() {
        Verdict::Stop
    } else if dropped.is_empty() {
        Verdict::Continue
    } else {
        Verdict::Drop(dropped)
    }
}

/// The operations with which an undo goes on if only paths could not be restored: all but the services that read these paths.
fn list_rest_after_failed_paths(state: &RunState<'_>) -> Option<BTreeSet<usize>> {
    let find_failed_paths = |finding: &Finding| {
        let Finding::FailedOperation { operation, stage: FailureStage::Script, .. } = finding else { return None };
        state.plan.find_operation(*operation).filter(|failed| failed.change.undo.has_only_paths())
    };
    let failed: Vec<&Operation> = state.findings.iter().map(find_failed_paths).collect::<Option<_>>()?;

    let is_independent = |operation: &&Operation| {
        let mut read = operation.change.service.iter().flat_map(|service| &service.reacts_to);
        let shares_guard = operation.change.guards_access && failed.iter().any(|failed| failed.change.guards_access);
        !shares_guard && !read.any(|id| failed.iter().any(|failed| failed.resources.contains(id)))
    };
    Some(state.plan.operations.iter().filter(is_independent).map(|operation| operation.id).collect())
}

/// The operations of a failed undo that only put restored files in force.
fn list_independent_reloads(state: &RunState<'_>) -> BTreeSet<usize> {
    let RunState { plan, ledger, .. } = state;
    let is_missing =
        |operation: &&Operation| ledger.state(operation.id) != OperationState::Done || ledger.is_undone(operation.id);
    let missing: BTreeSet<&ResourceId> =
        plan.operations.iter().filter(is_missing).flat_map(|operation| &operation.resources).collect();

    // Services come last in an undo, so the commands behind a failed one find all files restored.
    let has_only_failed_services = state.findings.iter().all(|finding| {
        let Finding::FailedOperation { operation, stage, .. } = finding else { return false };
        *stage != FailureStage::Preparation
            && plan.find_operation(*operation).is_some_and(|failed| failed.change.service.is_some())
    });

    let is_independent = |operation: &&Operation| match &operation.change.service {
        _ if operation.change.guards_access => false,
        Some(service) => !service.reacts_to.iter().any(|id| missing.contains(id)),
        None => has_only_failed_services && operation.change.verb == OperationVerb::Run,
    };
    plan.operations.iter().filter(is_independent).map(|operation| operation.id).collect()
}

fn decide_on_health(state: &RunState<'_>) -> Verdict {
    if state.is_cut_off() {
        return Verdict::Stop;
    }

    let may_restore = state.policy.mode == RunMode::Apply && !state.is_interrupted;
    if may_restore
        && !state.restores.is_empty()
        && let Some(units) = choose_stopped_units(state)
    {
        return Verdict::Restore(RestoreScope::StoppedUnits(units));
    }

    let awaited = if state.is_interrupted || state.plan.defers_verdict { None } else { state.describe_wait() };
    if let Some(undo) = state.list_undos().last().filter(|undo| undo.ending.is_none()) {
        return awaited.map_or_else(|| Verdict::Restore(judge_undo(state, undo)), Verdict::Wait);
    }

    if may_restore && has_failed(state) {
        let damage: Vec<&HealthLoss> = list_failing_losses(state).filter(|loss| loss.is_damage()).collect();
        if let Some(attempt) = undo_attempts::choose_attempt(state, &damage) {
            return Verdict::Restore(RestoreScope::Undo(attempt));
        }
        if !damage.is_empty()
            && let Some(units) = choose_stopped_units(state)
        {
            return Verdict::Restore(RestoreScope::StoppedUnits(units));
        }
    }

    match awaited {
        Some(reason) => Verdict::Wait(reason),
        None if state.is_thorough() && state.needs_witnesses() => Verdict::AskWitnesses,
        None if has_failed(state) => Verdict::Stop,
        None => Verdict::Continue,
    }
}

/// They are started once after each restore, or if there is nothing to restore.
fn choose_stopped_units(state: &RunState<'_>) -> Option<Vec<String>> {
    let is_relevant = |restore: &&Restore| !matches!(restore.scope, RestoreScope::KeepUndo);
    let has_just_tried =
        |restore: &Restore| matches!(restore.scope, RestoreScope::StoppedUnits(_)) || restore.end.has_failed();
    if state.restores.iter().rfind(is_relevant).is_some_and(has_just_tried) {
        return None;
    }

    let units = undo_attempts::list_startable_units(state);
    (!units.is_empty()).then_some(units)
}

/// An automatic undo must help: it must break nothing, and a trial must cure something.
fn judge_undo(state: &RunState<'_>, undo: &PastUndo<'_>) -> RestoreScope {
    let damage = || state.list_losses().iter().filter(|loss| loss.is_damage());
    let has_cured = undo.attempt.damage.iter().any(|subject| damage().all(|loss| loss.subject.widen() != *subject));

    // A worker on another node may give up only after the undo has begun. Repeating the change would not bring it back.
    let is_late_victim = |loss: &HealthLoss| has_cured && loss.subject.is_service_of_witness();
    let is_caused = |loss: &&HealthLoss| {
        !state.is_pending(loss) && !is_late_victim(loss) && !undo.attempt.damage.contains(&loss.subject.widen())
    };
    let caused: Vec<HealthLoss> = damage().filter(is_caused).cloned().collect();

    let has_helped = match undo.attempt.kind {
        AttemptKind::Unconditional => true,
        AttemptKind::Ordinary | AttemptKind::Narrow => caused.is_empty(),
        AttemptKind::Trial => caused.is_empty() && has_cured,
    };
    if has_helped { RestoreScope::KeepUndo } else { RestoreScope::Redo { caused } }
}
