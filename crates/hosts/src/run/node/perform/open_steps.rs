//! The steps that a node is performing.
//!
//! A step that succeeds is reported at once. If the node stops instead, suil first awaits all watched services, undoes
//! what failed, and proves its access. Only then are the results of the open operations known.

use super::node_progress::{NodeProgress, StartedService};
use super::operation_end::{OperationEnd, join_output};
use super::step_sequence::{PlanStep, runs_alone};
use super::{service_scripts, write_files};
use crate::node::{NodeFailure, NodeFailureReason, ScriptOutput};
use crate::plan::Operation;
use crate::run::node::NodeRun;
use crate::run::node::ledger::OperationState;
use crate::run::observer::HostRunEvent;
use std::time::{Duration, Instant};
use suil_base::core::clock;

#[derive(Default)]
pub(crate) struct OpenSteps<'a> {
    /// The step whose answer is awaited, and since when.
    pub running: Option<(PlanStep<'a>, Instant)>,
    /// The id of the last operation that the node may have started.
    pub sent: usize,
    /// The operations that have ended, and are not reported yet.
    pub ends: Vec<OperationEnd<'a>>,
    /// True if the node starts no further step.
    pub has_stopped: bool,
    /// True if a watch or a request of suil has stopped it.
    pub is_halted: bool,
    /// True if it has stopped after scripts of the plan, which may have cut the access.
    pub has_run_on_node: bool,
}

impl OpenSteps<'_> {
    pub fn is_lost(&self) -> bool {
        self.ends.iter().any(|end| end.has_reason(NodeFailureReason::Lost))
    }
}

impl<'a> NodeRun<'a> {
    pub(crate) fn begin_step(&self, step: PlanStep<'a>, open: &mut OpenSteps<'a>) {
        open.running = Some((step, clock::instant()));
        match step {
            PlanStep::Verdict(operation) => {
                let unit = operation.change.service.as_ref().map_or("", |service| &service.unit);
                self.report_phase(&format!("watching {unit}"));
            }
            _ => step.operations().iter().take(1).for_each(|operation| self.report_start(operation)),
        }
    }

    fn report_start(&self, operation: &Operation) {
        let (node, of) = (&self.planned_node.node, self.plan.operations.len());
        self.runner.observer.event(&HostRunEvent::Starting { node, operation, of });
    }

    /// How long a step may take.
    pub(crate) fn find_limit(&self, step: PlanStep<'_>) -> Duration {
        let limit = self.runner.options.operation_limit;
        match step {
            PlanStep::Verdict(operation) => {
                let ready = service_scripts::find_readiness(operation).map(|ready| ready.timeout);
                limit + ready.unwrap_or_else(|| service_scripts::find_watch_time(self, operation))
            }
            _ => limit,
        }
    }

    /// Takes the result of the running step.
    pub(crate) fn end_step(
        &mut self,
        result: Result<ScriptOutput, NodeFailure>,
        progress: &mut NodeProgress<'a>,
        open: &mut OpenSteps<'a>,
    ) {
        let Some((step, started)) = open.running.take() else { return };
        let Some(operation) = step.operations().first() else { return };
        let status = result.as_ref().ok().map(|output| output.status);
        open.has_stopped |= status != Some(0);
        let mut end = OperationEnd::new(operation, result, started.elapsed().as_secs_f64());
        match step {
            PlanStep::Files(operations) | PlanStep::Archive(operations) if status == Some(0) => {
                return self.end_files(operations, end.seconds, progress);
            }
            PlanStep::Files(operations) if !end.has_reason(NodeFailureReason::Lost) => {
                progress.written_alone = operations.last().map_or(0, |last| last.id);
                progress.is_partly_written = status.is_none_or(|status| status == write_files::PARTLY_WRITTEN);
                return;
            }
            PlanStep::Archive(_) if !end.has_reason(NodeFailureReason::Lost) => {
                progress.avoids_archives = true;
                return;
            }
            PlanStep::Operation(_) | PlanStep::Files(_) | PlanStep::Archive(_) => {
                progress.pending.add(self, operation);
                progress.last = operation.id;
                self.state.ledger.set_state([operation.id], OperationState::Sent);
                if let (Ok(output @ ScriptOutput { status: 0, .. }), Some(_)) =
                    (&end.result, self.index.find_service(operation))
                {
                    let (seconds, output) = (end.seconds, join_output(output));
                    return progress.watched.push(StartedService { seconds, output, ..StartedService::new(operation) });
                }
            }
            PlanStep::Verdict(_) => {
                if let Some(service) = progress.take_watched(operation) {
                    // The watch may have ended long before its verdict was needed.
                    let longest =
                        service_scripts::find_watch_time(self, operation).min(service.watched_since.elapsed());
                    let watched = end.seconds.max(longest.as_secs_f64());
                    let has_lasted = !runs_alone(operation) && service_scripts::find_readiness(operation).is_none();
                    end.seconds = service.seconds + if status == Some(0) && has_lasted { watched } else { end.seconds };
                    end.earlier_output = service.output;
                }
            }
        }
        if open.has_stopped {
            open.ends.push(end);
        } else {
            self.end_operation(end, progress);
        }
    }

    /// Reports the operations whose files were written or removed together.
    fn end_files(&mut self, operations: &'a [Operation], seconds: f64, progress: &mut NodeProgress<'a>) {
        for (index, operation) in operations.iter().enumerate() {
            if index > 0 {
                self.report_start(operation);
            }
            progress.pending.add(self, operation);
            progress.last = operation.id;
            let share = seconds / operations.len() as f64;
            self.end_operation(OperationEnd::new(operation, Ok(ScriptOutput::default()), share), progress);
        }
    }

    /// Awaits the verdicts of all watched services on a node that has stopped.
    pub(crate) async fn settle_steps(&mut self, progress: &mut NodeProgress<'a>, open: &mut OpenSteps<'a>) {
        if !open.has_stopped {
            return;
        }
        while let Some(operation) =
            progress.watched.first().map(|service| service.operation).filter(|_| !open.is_lost())
        {
            let (step, limit) =
                (self.build_verdict_step(operation, &progress.pending), self.find_limit(PlanStep::Verdict(operation)));
            self.begin_step(PlanStep::Verdict(operation), open);
            let result = self.planned_node.session.perform_step(&step, limit).await;
            self.end_step(result, progress, open);
        }
        open.has_run_on_node = true;
    }
}
