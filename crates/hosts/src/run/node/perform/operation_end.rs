//! The end of an operation: its result on the node becomes a finding, an entry of the ledger, and an event.

use super::full_file_system::add_full_file_system;
use super::node_progress::NodeProgress;
use super::satisfied_guard::explain_satisfied_guard;
use super::service_scripts;
use crate::node::{NodeFailure, NodeFailureReason, ScriptAnswer, ScriptOutput};
use crate::plan::{FailedChange, Operation, OperationVerb};
use crate::run::RunMode;
use crate::run::node::checks::access;
use crate::run::node::finding::{FailureStage, Finding};
use crate::run::node::ledger::OperationState;
use crate::run::node::report::failed_operation::{explain_failed_operation, explain_node_failure};
use crate::run::node::{NodeRun, report};
use crate::run::observer::HostRunEvent;
use suil_base::core::shell;

pub(crate) struct OperationEnd<'a> {
    pub operation: &'a Operation,
    pub result: Result<ScriptOutput, NodeFailure>,
    pub seconds: f64,
    /// The output of an earlier step of the operation.
    pub earlier_output: String,
}

impl<'a> OperationEnd<'a> {
    pub fn new(operation: &'a Operation, result: Result<ScriptOutput, NodeFailure>, seconds: f64) -> OperationEnd<'a> {
        OperationEnd { operation, result, seconds, earlier_output: String::new() }
    }

    /// The reason if a guard of the command reported that there is nothing to do.
    pub fn find_refusal(&self) -> Option<&str> {
        let output = self.result.as_ref().ok().filter(|_| self.operation.change.guard.is_some())?;
        output.find_guard_refusal()
    }

    pub fn has_failed(&self) -> bool {
        self.find_refusal().is_none() && !self.result.as_ref().is_ok_and(|output| output.status == 0)
    }

    /// True if its script ran and failed, on a node that can still be reached.
    pub fn has_failed_on_node(&self) -> bool {
        self.has_failed() && (self.result.is_ok() || self.has_reason(NodeFailureReason::Limit))
    }

    pub fn has_reason(&self, reason: NodeFailureReason) -> bool {
        self.result.as_ref().is_err_and(|failure| failure.reason == reason)
    }
}

impl<'a> NodeRun<'a> {
    /// Returns the finding of an operation that has failed, and enters the failure in the ledger.
    pub(super) async fn find_failure(
        &mut self,
        end: &OperationEnd<'a>,
        progress: &NodeProgress<'a>,
    ) -> Option<Finding> {
        let operation = end.operation;
        if !end.has_failed() {
            return None;
        }

        // After a timeout, the script may have stopped anywhere.
        let has_ended = end.result.is_ok() || end.has_reason(NodeFailureReason::Local);
        let is_partly_written = progress.is_partly_written && operation.id <= progress.written_alone;
        self.state.ledger.set_state([operation.id], OperationState::Failed);
        if has_ended && !is_partly_written && operation.failure() != FailedChange::Partial {
            self.state.ledger.mark_undone([operation.id]);
        }

        let mut finding = match end.result.clone() {
            Ok(output) => Finding::FailedOperation {
                operation: operation.id,
                problem: explain_failed_operation(
                    self.plan,
                    &self.planned_node.desired,
                    operation,
                    &self.redact(operation, output),
                ),
                stage: self.find_failure_stage(operation).await,
            },
            Err(failure) => self.describe_node_failure(operation, failure, progress),
        };
        if let Finding::FailedOperation { problem, .. } = &mut finding {
            *problem = add_full_file_system(&mut self.planned_node.session, operation, std::mem::take(problem)).await;
            *problem =
                explain_satisfied_guard(&mut self.planned_node.session, operation, std::mem::take(problem)).await;
        }
        Some(finding)
    }

    /// The difference only matters after an irreversible operation, so only then is the node asked.
    async fn find_failure_stage(&mut self, operation: &Operation) -> FailureStage {
        let Some(service) = operation.change.service.as_ref() else { return FailureStage::Script };
        if operation.change.guards_access || self.plan.operations.iter().all(|other| other.builds_on.is_none()) {
            return FailureStage::Script;
        }

        // A service that survives a failed reload has refused the files, too.
        let mut script = service_scripts::select_service(self, operation) + "[ ! -f \"$suil_service-told\" ]";
        if service.is_reload {
            script += &format!(" || systemctl is-active -q -- {}", shell::quote(&service.unit));
        }

        let title = "checking whether the service has read its files";
        match self.planned_node.session.run(title, &script, self.runner.options.operation_limit).await {
            Ok(output) if output.status == 0 => FailureStage::Validation,
            _ => FailureStage::Script,
        }
    }

    pub(crate) fn describe_node_failure(
        &self,
        operation: &Operation,
        failure: NodeFailure,
        progress: &NodeProgress<'_>,
    ) -> Finding {
        let problem = explain_node_failure(operation, &failure);
        let stage = match failure.reason {
            NodeFailureReason::Lost => {
                let is_armed = self.planned_node.session.is_rollback_armed();
                let may_cut = |suspect: &&Operation| {
                    is_armed || suspect.change.service.is_some() && self.watches_network(suspect)
                };
                let watched = progress.watched.iter().rev().map(|service| service.operation);

                let suspect = std::iter::once(operation).chain(watched).find(may_cut);
                let access = suspect.map(|suspect| access::describe_loss(self, suspect, &failure));
                return Finding::LostConnection { operation: operation.id, problem, access };
            }
            NodeFailureReason::Locked => FailureStage::Unlocked,
            NodeFailureReason::Limit => FailureStage::Script,
            _ => FailureStage::Preparation,
        };
        Finding::FailedOperation { operation: operation.id, stage, problem }
    }

    /// A program may quote the files that it has read. The output of `suil run` is what the user has asked for.
    fn redact(&self, operation: &Operation, mut output: ScriptOutput) -> ScriptOutput {
        let change = &operation.change;
        if self.runner.options.mode == RunMode::Command {
            return output;
        }

        let reasons = output.answers.iter_mut().filter_map(|answer| match answer {
            ScriptAnswer::NoLongerNeeded { text } => Some(text),
            _ => None,
        });
        let texts = [&mut output.stdout, &mut output.stderr].into_iter().chain(reasons);
        for text in texts.filter(|text| !text.is_empty()) {
            if !change.action.uploads.is_empty() {
                *text = change.diff.redact_output(text, self.runner.context.vault.mask());
            }
            *text = if change.service.is_some() || change.verb == OperationVerb::Run {
                self.output_filter.filter_program_output(text)
            } else {
                self.output_filter.filter_message(text)
            };
        }
        output
    }

    /// Reports the end of an operation whose checks have ended, and enters it in the ledger.
    pub(crate) fn end_operation(&mut self, mut end: OperationEnd<'a>, progress: &mut NodeProgress<'a>) {
        let OperationEnd { operation, seconds, .. } = end;
        let node = &self.plan.node;

        let mut output = self.output_filter.filter_program_output(&end.earlier_output);
        end.result = end.result.map(|printed| self.redact(operation, printed));
        if let Ok(printed) = &end.result {
            self.runner.observer.event(&HostRunEvent::Printed { node, operation, output: printed });
            output.push_str(&join_output(printed));
        }

        let mut problem = report::summarize_failure(&self.state, operation.id);
        if problem.is_none() && end.has_failed() {
            problem = Some(report::explain_abandonment(self.plan, Some(operation.id)).what);
        }
        if problem.is_none()
            && let Some(why) = end.find_refusal()
        {
            self.skip_operation(operation, why);
            return progress.pending.withdraw();
        }

        let output = if end.has_failed() { output.as_str() } else { output.trim() };
        self.runner.observer.event(&HostRunEvent::Ended {
            node,
            operation,
            seconds,
            problem: problem.as_deref(),
            output,
        });
        if problem.is_some() {
            self.state.ledger.set_state([operation.id], OperationState::Failed);
        } else {
            self.state.ledger.set_state([operation.id], OperationState::Done);
            progress.pending.complete(operation);
        }
    }

    pub(super) fn skip_operation(&mut self, operation: &Operation, why: &str) {
        if self.state.ledger.state(operation.id) != OperationState::Dropped {
            self.state.ledger.set_state([operation.id], OperationState::Skipped);
            self.runner.observer.event(&HostRunEvent::Skipped { node: &self.plan.node, operation, why });
        }
    }
}

/// All output of an operation. stderr contains what it waited for, even if it succeeded.
pub(crate) fn join_output(outcome: &ScriptOutput) -> String {
    let line = if outcome.stdout.is_empty() || outcome.stdout.ends_with('\n') { "" } else { "\n" };
    format!("{}{line}{}", outcome.stdout, outcome.stderr)
}
