//! The steps that a node is performing.
//!
//! A step that succeeds is reported at once. If the node stops instead, suil first awaits all watched services, undoes
//! what failed, and proves its access. Only then are the results of the open operations known.

use super::apply_node::NodeRun;
use super::node_progress::{NodeProgress, StartedService};
use super::operation_end::{OperationEnd, join_output};
use super::step_sequence::{PlanStep, runs_alone};
use super::write_files;
use crate::node::{NodeFailure, NodeFailureReason, ScriptOutput};
use crate::plan::Operation;
use crate::run::guards::access_guard::{self, AccessLost};
use crate::run::guards::service_rollback;
use crate::run::observer::HostRunEvent;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, clock};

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
                let ready = service_rollback::find_readiness(operation).map(|ready| ready.timeout);
                limit + ready.unwrap_or_else(|| service_rollback::find_watch_time(self, operation))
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
                if let (Ok(output @ ScriptOutput { status: 0, .. }), Some(_)) =
                    (&end.result, self.index.find_service(operation))
                {
                    return progress.watched.push(StartedService {
                        operation,
                        seconds: end.seconds,
                        output: join_output(output),
                    });
                }
            }
            PlanStep::Verdict(_) => {
                if let Some(service) = progress.take_watched(operation) {
                    // The watch may have ended long before its verdict was needed.
                    let watched = end.seconds.max(service_rollback::find_watch_time(self, operation).as_secs_f64());
                    let has_lasted = !runs_alone(operation) && service_rollback::find_readiness(operation).is_none();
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

    /// Reports the operations whose files were written together.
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

    /// Completes the open operations of a node that has stopped.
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
        open.ends.sort_by_key(|end| end.operation.id);
        if !open.is_lost() && !open.ends.iter().any(|end| end.has_reason(NodeFailureReason::Locked)) {
            self.roll_back_services(open, progress.last).await;
            self.prove_guarded_operation(open).await;
            self.prove_watched_network(open).await;
        }
        self.recover_connection(progress, open).await;
    }

    /// Undoes the changes that failed services have read. `last` is the id of the last operation that has begun.
    async fn roll_back_services(&mut self, open: &mut OpenSteps<'a>, last: usize) {
        let failed: Vec<&Operation> =
            open.ends.iter().filter(|end| end.has_failed_on_node()).map(|end| end.operation).collect();
        for (id, rollback) in service_rollback::take_back_changes(self, &failed, last).await {
            if let Some(end) = open.ends.iter_mut().find(|end| end.operation.id == id) {
                end.rollback = Some(rollback);
            }
        }
    }

    /// Proves the access after an operation that could cut it, whether that succeeded or not: a daemon that no longer
    /// starts also cuts the access.
    async fn prove_guarded_operation(&mut self, open: &mut OpenSteps<'a>) {
        let Some(end) = open.ends.iter_mut().find(|end| end.operation.change.guards_access) else { return };
        if !end.has_reason(NodeFailureReason::Lost) {
            end.shut = access_guard::prove_access(self, end.operation, end.has_failed()).await.err();
        }
    }

    /// Proves the access if a service or a command has changed the network.
    async fn prove_watched_network(&mut self, open: &mut OpenSteps<'a>) {
        let has_failed = open.ends.iter().any(OperationEnd::has_failed);
        let is_halted_by_watch = open.is_halted && self.planned_node.session.guarded;
        if !is_halted_by_watch && !open.ends.iter().any(|end| self.watches_network(end.operation)) {
            return;
        }
        let ids = match self.planned_node.session.end_network_watches().await {
            Ok(ids) => ids,
            Err(failure) => return open.ends.last_mut().into_iter().for_each(|end| end.result = Err(failure.clone())),
        };
        let watched: Vec<&Operation> =
            self.plan.operations.iter().filter(|operation| ids.contains(&operation.id)).collect();
        self.unproven.extend(service_rollback::find_rollback_steps(&watched, self.plan));
        let mut suspects = open.ends.iter_mut().rev().filter(|end| ids.contains(&end.operation.id));
        let Some(last) = suspects.next() else { return };
        last.shut = access_guard::prove_access(self, last.operation, has_failed).await.err();
        for (end, shut) in suspects.zip(last.shut.iter().cycle()) {
            let (node, id, title) = (&self.planned_node.node, end.operation.id, &end.operation.change.title);
            let mut problem =
                Problem::new(format!("node `{node}`: operation {id}, `{title}`, may be the cause instead"))
                    .note("the network changed while both were watched, so the undo covers both");
            problem.place = end.operation.place;
            end.shut = Some(AccessLost { problem, in_doubt: shut.in_doubt });
        }
    }

    /// Waits for the node to restore the access by itself, if the connection was lost while an operation could have cut it.
    pub(crate) async fn recover_connection(&mut self, progress: &NodeProgress<'a>, open: &mut OpenSteps<'a>) {
        let Some(end) = open.ends.iter_mut().find(|end| end.has_reason(NodeFailureReason::Lost)) else { return };
        let is_armed = self.planned_node.session.is_rollback_armed();
        let may_cut =
            |operation: &&Operation| is_armed || operation.change.service.is_some() && self.watches_network(operation);
        let watched = progress.watched.iter().rev().map(|service| service.operation);
        if let (Some(suspect), Err(failure)) =
            (std::iter::once(end.operation).chain(watched).find(may_cut), &end.result)
        {
            end.shut = access_guard::recover_lost_access(self, suspect, failure).await;
        }
    }
}
