//! Everything that is known about the run of a node. It is a value, so the verdict and the report need no node.

use super::checks::health_watch::HealthWatch;
use super::finding::{AccessLoss, FailureStage, Finding, Restore, RestoreEnd, RestoreScope, UndoAttempt, UndoResult};
use super::ledger::{Ledger, OperationState};
use crate::node::{NodeFailureReason, RollbackStatus};
use crate::plan::health::{HealthLoss, UnprovenRuns};
use crate::plan::undo::{RunStep, StepId};
use crate::plan::{NodePlan, Operation};
use crate::run::{ApplyFlags, RunMode};
use std::collections::BTreeSet;
use std::sync::OnceLock;

/// The choices of the user and of the workspace.
#[derive(Clone, Default)]
pub(crate) struct RunPolicy {
    pub run_id: String,
    pub mode: RunMode,
    pub flags: ApplyFlags,
    /// True if the node keeps a journal from which the run can be undone.
    pub has_journal: bool,
    /// False if the run leaves modules out, whose triggers may still be pending.
    pub has_all_modules: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RunStage {
    Performing,
    /// No further operation begins, and the access guard may still be armed.
    Ending,
    ComparingHealth,
}

pub(crate) struct RunState<'a> {
    pub plan: &'a NodePlan,
    pub policy: RunPolicy,
    pub stage: RunStage,
    pub is_interrupted: bool,
    pub ledger: Ledger,
    pub findings: Vec<Finding>,
    pub restores: Vec<Restore>,
    /// `None` if the run does not configure the node.
    pub health: Option<HealthWatch>,
    /// The losses that have failed the run, as they were before an undo.
    pub harm: Vec<HealthLoss>,
    /// The earlier runs whose checks have not passed.
    pub inherited: UnprovenRuns,
    /// Their operations. They are read only if something goes wrong.
    pub earlier_steps: Option<Vec<RunStep>>,
    steps: OnceLock<Vec<RunStep>>,
}

/// An automatic undo with all that has followed it.
pub(crate) struct PastUndo<'s> {
    pub attempt: &'s UndoAttempt,
    pub result: &'s UndoResult,
    /// The restore that has kept it or taken it back; `None` while it is open.
    pub ending: Option<&'s Restore>,
}

impl PastUndo<'_> {
    pub fn is_redone(&self) -> bool {
        matches!(self.ending, Some(Restore { scope: RestoreScope::Redo { .. }, end: RestoreEnd::Restored }))
    }
}

impl<'a> RunState<'a> {
    pub fn new(plan: &'a NodePlan, policy: RunPolicy) -> RunState<'a> {
        RunState {
            plan,
            policy,
            stage: RunStage::Performing,
            is_interrupted: false,
            ledger: Ledger::new(plan.operations.len()),
            findings: Vec::new(),
            restores: Vec::new(),
            health: None,
            harm: Vec::new(),
            inherited: UnprovenRuns::default(),
            earlier_steps: None,
            steps: OnceLock::new(),
        }
    }

    /// The steps of the plan, and then the steps of the earlier runs.
    pub fn list_steps(&self) -> impl Iterator<Item = &RunStep> {
        self.steps.get_or_init(|| self.plan.list_steps()).iter().chain(self.earlier_steps.iter().flatten())
    }

    /// The id of the run that has this [`StepId::age`].
    pub fn find_run_id(&self, age: usize) -> &str {
        let mut newest_first = std::iter::once(&self.policy.run_id).chain(self.inherited.runs.iter().rev());
        newest_first.nth(age).map_or("", String::as_str)
    }

    pub fn list_losses(&self) -> &[HealthLoss] {
        self.health.as_ref().map_or(&[], |health| &health.losses)
    }

    pub fn find_access_loss(&self) -> Option<&AccessLoss> {
        self.findings.iter().find_map(Finding::access_loss)
    }

    /// The first operation that was not completed.
    pub fn find_stop(&self) -> Option<usize> {
        self.findings.iter().filter_map(Finding::operation).min()
    }

    /// The operation that a loss of access is blamed on when the guard ends.
    pub fn find_last_guarded(&self) -> Option<&'a Operation> {
        let guarded = self.ledger.list_guarded();
        let operations = || self.plan.operations.iter().filter(|operation| guarded.contains(&operation.id));
        operations().rfind(|operation| operation.change.guards_access).or_else(|| operations().next_back())
    }

    /// True if the session is the one that the run began with, and still has the lock.
    pub fn has_intact_session(&self) -> bool {
        !self.is_cut_off()
            && !self
                .findings
                .iter()
                .any(|finding| matches!(finding, Finding::LostConnection { .. } | Finding::LostAccess(_)))
    }

    /// True if suil can neither check nor change the node any more.
    pub fn is_cut_off(&self) -> bool {
        self.findings.iter().any(|finding| {
            matches!(finding, Finding::Unreadable(_) | Finding::FailedOperation { stage: FailureStage::Unlocked, .. })
        })
    }

    /// The last attempt to restore a lost access.
    pub fn find_access_end(&self) -> Option<&RestoreEnd> {
        let is_of_access =
            |restore: &&Restore| matches!(restore.scope, RestoreScope::Access | RestoreScope::AccessByNode);
        self.restores.iter().rfind(is_of_access).map(|restore| &restore.end)
    }

    /// True if the state of the node is not known.
    pub fn is_in_doubt(&self) -> bool {
        let is_regained = matches!(
            self.find_access_end(),
            Some(RestoreEnd::Restored | RestoreEnd::ByNode(Ok(RollbackStatus::Taken)))
        );
        let leaves_doubt = |finding: &Finding| match finding {
            Finding::LostConnection { access: None, .. } => true,
            finding => finding.access_loss().is_some() && !is_regained,
        };
        let leaves_access_unproven = |restore: &Restore| {
            matches!(restore, Restore { scope: RestoreScope::UnappliedAccess { .. }, end: RestoreEnd::Failed(_) })
        };

        self.findings.iter().any(leaves_doubt)
            || self.restores.iter().any(leaves_access_unproven)
            || !self.ledger.list(OperationState::Unknown).is_empty()
    }

    pub fn list_undos(&self) -> Vec<PastUndo<'_>> {
        let mut undos: Vec<PastUndo<'_>> = Vec::new();
        for restore in &self.restores {
            match (&restore.scope, &restore.end, undos.last_mut()) {
                (RestoreScope::Undo(attempt), RestoreEnd::Undone(result), _) => {
                    undos.push(PastUndo { attempt, result, ending: None });
                }
                (RestoreScope::KeepUndo | RestoreScope::Redo { .. }, _, Some(undo)) => undo.ending = Some(restore),
                _ => {}
            }
        }
        undos
    }

    /// The steps of earlier runs that this run has undone.
    pub fn list_undone_earlier_steps(&self) -> BTreeSet<StepId> {
        let kept = self.list_undos().into_iter().filter(|undo| !undo.is_redone());
        kept.flat_map(|undo| &undo.result.steps).filter(|step| step.age > 0).copied().collect()
    }

    /// The revoked credentials that a restore has brought back.
    pub fn list_valid_again(&self) -> BTreeSet<String> {
        let undone = self.plan.operations.iter().filter(|operation| self.ledger.is_undone(operation.id));
        let performed = undone.filter(|operation| self.ledger.state(operation.id) == OperationState::Done);
        let revocations = performed.flat_map(|operation| &operation.change.revokes);

        let kept = self.list_undos().into_iter().filter(|undo| !undo.is_redone());
        let credentials = kept.flat_map(|undo| &undo.result.valid_again);
        credentials.chain(revocations.map(|revocation| &revocation.credential)).cloned().collect()
    }

    /// Adds a restore, and enters its effect in the ledger.
    pub fn add_restore(&mut self, mut restore: Restore) {
        match (&restore.scope, &mut restore.end) {
            (RestoreScope::Services { steps, .. }, RestoreEnd::ServicesRestored { .. }) => {
                self.ledger.mark_undone(steps.clone());
            }
            (RestoreScope::Services { steps, .. }, RestoreEnd::OnlyFilesRestored(_)) => {
                let is_file = |id: &usize| {
                    self.plan.find_operation(*id).is_some_and(|operation| operation.change.service.is_none())
                };
                self.ledger.mark_undone(steps.iter().copied().filter(is_file));
            }
            (RestoreScope::UnappliedAccess { operations, .. }, RestoreEnd::Restored) => {
                self.ledger.mark_undone(operations.clone());
            }
            (RestoreScope::UnappliedAccess { .. }, RestoreEnd::NoLogin(failure))
                if failure.reason != NodeFailureReason::Locked =>
            {
                let loss = self.find_last_guarded().map(|operation| AccessLoss::new(operation, failure));
                self.findings.extend(loss.map(Finding::LostAccess));
            }
            (RestoreScope::Access, RestoreEnd::Restored) | (_, RestoreEnd::ByNode(Ok(RollbackStatus::Taken))) => {
                self.ledger.mark_undone(self.ledger.list_guarded());
                self.ledger.end_guard();
            }
            (_, RestoreEnd::Undone(result)) => {
                // A redo must not count what was rolled back before.
                result.steps.retain(|step| step.age > 0 || self.ledger.is_in_force(step.operation));
                self.ledger.mark_undone(result.list_operations());
            }
            (RestoreScope::Redo { .. }, RestoreEnd::Restored) => {
                let redone = self.list_undos().last().map(|undo| undo.result.list_operations());
                self.ledger.mark_redone(redone.unwrap_or_default());
            }
            _ => {}
        }
        self.restores.push(restore);
    }
}
