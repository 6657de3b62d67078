//! Compares each reading of a node with what worked before the run, and before the unproven runs that it inherits.

use super::waiting::WaitClock;
use crate::plan::health::{
    CheckOrigin, HealthChecks, HealthLoss, HealthReading, LossSubject, LossWeight, ServiceIntents,
};
use crate::plan::{ActionCode, Operation};
use crate::rules::Rule;
use crate::run::RunMode;
use crate::run::node::finding::{Restore, RestoreScope};
use crate::run::node::ledger::OperationState;
use crate::run::node::run_state::RunState;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Default)]
pub(crate) struct HealthWatch {
    pub checks: HealthChecks,
    /// True if a module could not be evaluated, so that a missing check may still be in the data.
    pub lacks_checks: bool,
    /// The reading before the first operation.
    pub start: HealthReading,
    /// The checks and services that must work after the run.
    pub baseline: HealthReading,
    /// The subjects that were broken at the start by an unproven run, or by the run that is undone.
    pub broken_at_start: BTreeSet<LossSubject>,
    /// The last reading; `None` until the operations have ended.
    pub now: Option<HealthReading>,
    pub intents: ServiceIntents,
    pub losses: Vec<HealthLoss>,
    /// The losses that may still go away by themselves, each with the time that it gets.
    pub pending: BTreeMap<LossSubject, Duration>,
    /// The longest time that suil has given a running service in vain.
    pub expired_wait: Option<Duration>,
    pub(super) clock: Option<WaitClock>,
}

impl RunState<'_> {
    /// False for an idle run on a proven node, and for the user's own command.
    pub fn needs_health(&self) -> bool {
        if self.policy.mode == RunMode::Command {
            return self.has_action(&ActionCode::PackageUpdates) || self.has_action(&ActionCode::OutdatedServices);
        }

        let changes_node = self.plan.operations.iter().any(|operation| operation.change.action.layer.is_none());
        changes_node || self.inherited.needs_checks()
    }

    pub fn has_action(&self, code: &ActionCode) -> bool {
        self.plan.operations.iter().any(|operation| operation.change.action.code == *code)
    }

    /// Begins the watch. `before_undone_run` is what worked before the run that this plan undoes.
    pub fn watch_health(
        &mut self,
        mut checks: HealthChecks,
        start: HealthReading,
        before_undone_run: Option<&HealthReading>,
    ) {
        if self.plan.undo.is_none() {
            for check in checks.0.iter_mut().filter(|check| check.origin == CheckOrigin::Unselected) {
                if self.inherited.open_checks.contains(&check.name) {
                    check.origin = CheckOrigin::Declared;
                }
            }
        }

        let mut baseline = start.to_baseline();
        if let Some(earlier) = before_undone_run {
            baseline.return_to(earlier);
        }
        baseline.services.add_running(&start.services, &self.plan.list_pruned_services());
        baseline.inherit(&self.inherited.baseline, &checks);

        let losses = baseline.find_losses(&start, &checks, &self.inherited.intents, &self.policy.flags.accept);
        let broken_at_start = losses.iter().filter(|loss| loss.is_damage()).map(|loss| loss.subject.widen()).collect();

        self.health = Some(HealthWatch { checks, start, baseline, broken_at_start, ..HealthWatch::default() });
    }

    /// The intents of the unproven runs and of this run. `find_effect` says whether an operation is in force; `None` if it has not begun.
    pub(super) fn build_intents(
        &self,
        health: &HealthWatch,
        find_effect: impl Fn(&Operation) -> Option<bool>,
    ) -> ServiceIntents {
        let mut intents = self.inherited.intents.clone();
        for operation in &self.plan.operations {
            let Some(is_in_force) = find_effect(operation) else { continue };
            intents.add_attempt(operation, &health.checks);

            // A service keeps running with the files that stay, even if its restart counts as undone.
            if is_in_force || operation.change.service.is_some() {
                intents.add_effect(operation, self.plan, &health.checks, &health.baseline.services);
            }
        }
        intents
    }

    pub fn compare_reading(&mut self, reading: HealthReading, now: Duration) {
        let Some(mut health) = self.health.take() else { return };
        let ledger = &self.ledger;

        health.intents = self.build_intents(&health, |Operation { id, .. }| {
            ledger.has_begun(*id).then(|| ledger.state(*id) == OperationState::Done && !ledger.is_undone(*id))
        });
        if Rule::DisplacedService.is_enforced(self.policy.edition) {
            health.intents.add_displaced(self.list_displaced_services());
        }

        health.losses =
            health.baseline.find_losses(&reading, &health.checks, &health.intents, &self.policy.flags.accept);
        health.now = Some(reading);

        // `--module` does not excuse the check of a service that the run changes.
        for loss in health.losses.iter_mut().filter(|loss| loss.weight == LossWeight::Unrelated) {
            if self.policy.mode == RunMode::Apply && !loss.services.is_disjoint(&health.intents.changed) {
                loss.weight = LossWeight::NeverWorked;
            }
        }

        // An earlier run has waited already, and nothing has changed since.
        let is_settled = ledger.is_untouched() && self.inherited.has_waited;
        if !is_settled {
            let is_complete =
                self.findings.is_empty() && self.restores.is_empty() && self.policy.mode == RunMode::Apply;
            health.update_pending(now, self.policy.edition, is_complete);
        }

        // After a redo, these losses are back as they were.
        if let Some(undo) = self.list_undos().last().filter(|undo| undo.is_redone()) {
            let is_known = |subject: &LossSubject| self.harm.iter().any(|loss| loss.subject == *subject);
            health.pending.retain(|subject, _| !(is_known(subject) && undo.attempt.damage.contains(&subject.widen())));
        }
        self.health = Some(health);
    }

    pub fn list_displaced_services(&self) -> BTreeSet<String> {
        self.plan.list_displaced_services(|Operation { id, .. }| match self.ledger.state(*id) {
            OperationState::Skipped => true,
            state => state == OperationState::Done && !self.ledger.is_undone(*id),
        })
    }

    /// Gives the checks their time again after the last restore.
    pub fn wait_anew(&mut self, now: Duration) {
        let undos = self.list_undos();
        let is_restored = |id| undos.last().is_some_and(|undo| undo.attempt.steps.contains(&id));
        let restored = || self.list_steps().filter(|step| is_restored(step.id));

        let services: BTreeSet<String> = restored().flat_map(|step| &step.read_by | &step.services).collect();
        let may_restart_anything = restored().any(|step| step.runs_program())
            || matches!(self.restores.last(), Some(Restore { scope: RestoreScope::StoppedUnits(_), .. }));

        if let Some(health) = &mut self.health {
            let has_restarted = may_restart_anything || !services.is_disjoint(&health.intents.restarted);
            health.clock.iter_mut().for_each(|clock| clock.restart(now, has_restarted));
        }
    }

    pub fn is_pending(&self, loss: &HealthLoss) -> bool {
        self.health.as_ref().is_some_and(|health| health.pending.contains_key(&loss.subject))
    }

    /// True if it was broken before the first operation of this run.
    pub fn is_inherited(&self, loss: &HealthLoss) -> bool {
        self.health.as_ref().is_some_and(|health| health.broken_at_start.contains(&loss.subject.widen()))
    }

    /// The progress line, if the run still waits for something.
    pub fn describe_wait(&self) -> Option<String> {
        let health = self.health.as_ref()?;
        health.losses.iter().find_map(|loss| {
            let seconds = health.pending.get(&loss.subject)?.as_secs_f64().ceil();
            Some(format!("waiting up to {seconds} s for {}", loss.subject.describe()))
        })
    }

    /// The services that have a health check, and nothing that fails.
    pub fn list_checked_services(&self) -> BTreeSet<String> {
        let Some(health) = &self.health else { return BTreeSet::new() };
        let readings = [&health.baseline, health.now.as_ref().unwrap_or(&health.start)];
        let checked: BTreeSet<String> =
            health.checks.0.iter().flat_map(|check| check.find_services(readings)).collect();

        let failing = health.losses.iter().filter(|loss| loss.weight != LossWeight::Harmless);
        &checked - &failing.flat_map(|loss| loss.services.clone()).collect()
    }
}
