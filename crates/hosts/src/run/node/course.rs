//! The course of a node's run, which is the same however the run ends: perform, check, decide, restore.

use super::checks::health_watch::HealthWatch;
use super::finding::{Finding, Restore, RestoreEnd, RestoreScope};
use super::ledger::OperationState;
use super::run_state::{RunStage, RunState};
use super::verdict::{self, Verdict};
use crate::plan::health::{HealthLoss, HealthReading, Testimony};
use crate::plan::undo::RunStep;
use crate::run::RunMode;
use async_trait::async_trait;
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::{Problem, Problems};

/// The actions of a run on its node. No method decides what follows from its result.
#[async_trait]
pub(super) trait NodeActions<'a>: Send {
    fn state(&mut self) -> &mut RunState<'a>;
    /// The time since the run began.
    fn elapsed(&self) -> Duration;
    fn is_stop_requested(&self) -> bool;

    fn has_steps(&self) -> bool;
    /// Performs the next operations, up to one that fails or needs a test of the access.
    async fn perform_steps(&mut self) -> Vec<Finding>;
    /// Tests a login, if one of these operations could have cut the access.
    async fn check_access(&mut self) -> Option<Finding>;
    /// Enters the results of these operations in the ledger.
    fn end_steps(&mut self);
    /// Tests the access for the last time, if the guard is still armed.
    async fn end_access_guard(&mut self) -> Option<Finding>;

    /// Starts these services unless they run. The next reading shows the result.
    async fn start_services(&mut self, services: &[String]) -> Result<(), Problem>;
    /// Starts those of these units that have failed.
    async fn start_failed_services(&mut self, units: &BTreeSet<String>) -> Result<(), Problem>;

    async fn read_health(&mut self) -> Result<HealthReading, Problem>;
    /// Finds the changes of a takeover that its preview could not show.
    async fn compare_settings(&mut self) -> Result<Vec<HealthLoss>, Problem>;
    /// Waits for the other nodes of the batch.
    async fn await_batch(&mut self);
    async fn read_witnesses(&mut self) -> Vec<Testimony>;
    async fn read_earlier_steps(&mut self) -> Result<Vec<RunStep>, Problem>;
    /// Waits for a second, and shows the reason.
    async fn wait(&mut self, reason: &str) -> Result<(), Problem>;
    /// Compares the node with the data after the last operation.
    async fn check_convergence(&mut self) -> Problems;

    async fn restore(&mut self, scope: &RestoreScope) -> RestoreEnd;
    /// Completes the journal and the lists, and stores what is still unproven.
    async fn close(&mut self) -> Problems;
}

pub(super) async fn run_course(node: &mut dyn NodeActions<'_>) {
    perform_plan(node).await;

    let state = node.state();
    let has_not_started = state.find_stop() == Some(1) && state.ledger.is_untouched();
    if has_not_started || state.is_in_doubt() || state.is_cut_off() {
        return;
    }

    state.stage = RunStage::ComparingHealth;
    start_returning_services(node).await;
    start_services_after_undo(node).await;
    compare_health(node).await;

    // An undo is complete even if the node is broken afterwards, so that its run leaves the journal.
    let state = node.state();
    if state.findings.is_empty() && (!verdict::has_failed(state) || state.policy.mode == RunMode::Undo) {
        let differences = node.check_convergence().await;
        if !differences.is_empty() {
            node.state().findings.extend(differences.into_iter().map(Finding::Difference));
            compare_health(node).await;
        }
    }

    // The slow evidence comes last, so that the comparison with the data uses the time of a watch.
    if let Some(health) = &mut node.state().health {
        health.is_thorough = true;
        judge_health(node).await;
    }

    if !node.state().is_cut_off() {
        let problems = node.close().await;
        node.state().findings.extend(problems.into_iter().map(Finding::Difference));
    }
}

/// Performs operations for as long as the verdict allows, and leaves the access proven or restored.
pub(super) async fn perform_plan(node: &mut dyn NodeActions<'_>) {
    while node.has_steps() {
        let findings = node.perform_steps().await;
        follow_verdicts(node, findings).await;

        // A failed service is rolled back first, because a login can only prove what stays.
        let finding = if node.state().has_intact_session() { node.check_access().await } else { None };
        let goes_on = follow_verdicts(node, Vec::from_iter(finding)).await;

        node.end_steps();
        if !goes_on {
            break;
        }
    }

    node.state().stage = RunStage::Ending;
    follow_verdicts(node, Vec::new()).await;
    if node.state().has_intact_session() {
        let finding = node.end_access_guard().await;
        follow_verdicts(node, Vec::from_iter(finding)).await;
    }
}

/// The plan has announced that these services stop along with others, and return.
async fn start_returning_services(node: &mut dyn NodeActions<'_>) {
    let state = node.state();
    let Some(announcement) = &state.plan.announcement else { return };

    let services = announcement.list_returning_services(|id| state.has_succeeded(id));
    if !services.is_empty()
        && let Err(problem) = node.start_services(&services).await
    {
        node.state().findings.push(Finding::Unreadable(problem));
    }
}

/// If other nodes are undone later, the services may still lack what they need, and are started at the end of the command.
async fn start_services_after_undo(node: &mut dyn NodeActions<'_>) {
    let state = node.state();
    let Some(undo) = &state.plan.undo else { return };

    let is_complete = state.findings.is_empty() && !state.plan.defers_verdict;
    if is_complete && let Err(problem) = node.start_failed_services(&undo.earlier_services).await {
        node.state().findings.push(Finding::Unreadable(problem));
    }
}

async fn compare_health(node: &mut dyn NodeActions<'_>) {
    update_health(node).await;
    judge_health(node).await;
}

async fn judge_health(node: &mut dyn NodeActions<'_>) {
    follow_verdicts(node, Vec::new()).await;

    let state = node.state();
    let is_waiting = state.health.as_ref().is_some_and(HealthWatch::is_waiting);
    if is_waiting && state.findings.is_empty() && !state.plan.defers_verdict {
        state.findings.push(Finding::Interrupted { next: state.plan.operations.len() + 1 });
    }
}

/// Adds the findings, and does what the verdict says until nothing is left to do. Returns false if the run stops.
async fn follow_verdicts(node: &mut dyn NodeActions<'_>, findings: Vec<Finding>) -> bool {
    node.state().findings.extend(findings);
    loop {
        node.state().is_interrupted = node.is_stop_requested();
        match verdict::decide(node.state()) {
            Verdict::Continue => return true,
            Verdict::Stop => return false,
            Verdict::Drop(operations) => node.state().ledger.set_state(operations, OperationState::Dropped),
            Verdict::AskWitnesses => {
                node.await_batch().await;
                node.state().call_witnesses();
                update_witnesses(node).await;
            }
            Verdict::Restore(scope) => restore_and_check(node, scope).await,
            Verdict::Wait(reason) => match node.wait(&reason).await {
                Ok(()) => update_health(node).await,
                Err(problem) => node.state().findings.push(Finding::Unreadable(problem)),
            },
        }
    }
}

async fn restore_and_check(node: &mut dyn NodeActions<'_>, scope: RestoreScope) {
    // A cure must not make the run forget why it has failed.
    let state = node.state();
    if matches!(scope, RestoreScope::Undo(_)) || state.findings.is_empty() && state.harm.is_empty() {
        state.harm = verdict::list_harm(state);
    }

    let changes_node = !matches!(scope, RestoreScope::KeepUndo);
    let end = node.restore(&scope).await;
    node.state().add_restore(Restore { scope, end });

    if changes_node && node.state().stage == RunStage::ComparingHealth {
        let now = node.elapsed();
        node.state().wait_anew(now);
        update_health(node).await;
    }
}

async fn update_health(node: &mut dyn NodeActions<'_>) {
    if node.state().health.is_some()
        && !node.state().is_cut_off()
        && let Err(problem) = read_losses(node).await
    {
        node.state().findings.push(Finding::Unreadable(problem));
    }
}

async fn update_witnesses(node: &mut dyn NodeActions<'_>) {
    let now = node.elapsed();
    let testimonies = node.read_witnesses().await;
    node.state().compare_witnesses(&testimonies, now);
}

async fn read_losses(node: &mut dyn NodeActions<'_>) -> Result<(), Problem> {
    // The time comes first, so that nothing fails for an answer that is older than its limit.
    let now = node.elapsed();
    let reading = node.read_health().await?;
    node.state().compare_reading(reading, now);
    if node.state().has_called_witnesses() {
        update_witnesses(node).await;
    }

    if node.state().find_stop().is_none() {
        let changed_settings = node.compare_settings().await?;
        if let Some(health) = &mut node.state().health {
            health.losses.extend(changed_settings);
        }
    }

    let state = node.state();
    let is_in_trouble = !state.findings.is_empty() || state.list_losses().iter().any(HealthLoss::is_damage);
    if is_in_trouble && state.earlier_steps.is_none() && !state.inherited.runs.is_empty() {
        let steps = node.read_earlier_steps().await?;
        node.state().earlier_steps = Some(steps);
    }
    Ok(())
}
