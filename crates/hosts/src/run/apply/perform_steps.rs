//! Sends the next steps of a plan to its node, and follows their answers.

use super::apply_node::NodeRun;
use super::node_progress::{NodeProgress, name_operations};
use super::open_steps::OpenSteps;
use super::operation_end::{OperationEnd, OperationFailure};
use super::restart_machine::restart_machine;
use super::step_sequence::{PlanStep, StepSequence, runs_alone};
use crate::node::{NodeFailure, NodeFailureReason, ScriptOutput, SessionStep};
use crate::plan::{CommandGuard, Operation};
use crate::run::for_each_node;
use crate::run::guards::{access_guard, service_rollback};
use crate::run::layer_runner;
use crate::run::observer::HostRunEvent;
use std::collections::BTreeSet;
use suil_base::core::{Problem, clock, problem::ProblemKind};

impl<'a> NodeRun<'a> {
    /// Performs the next operations. Returns the failures, in the order of the plan.
    pub(crate) async fn perform_next_steps(
        &mut self,
        progress: &mut NodeProgress<'a>,
    ) -> Vec<(&'a Operation, OperationFailure)> {
        let (runner, mut open) = (self.runner, OpenSteps { sent: progress.last, ..OpenSteps::default() });
        tokio::select! {
            biased;
            () = runner.cancellation.wait_for_second_request() => self.abandon_steps(progress, &mut open),
            () = self.perform_sequence(progress, &mut open) => {}
        }
        let mut unknown: BTreeSet<usize> = (progress.last + 1..=open.sent).collect();
        unknown.extend(progress.watched.iter().map(|service| service.operation.id));
        let mut failures = Vec::new();
        open.ends.sort_by_key(|end| end.operation.id);
        for end in open.ends {
            let (operation, is_lost) = (end.operation, end.has_reason(NodeFailureReason::Lost));
            let Some(mut failure) = self.end_operation(end, progress) else { continue };
            if is_lost && !unknown.is_empty() {
                let names = name_operations(self.plan, &unknown);
                failure.problem =
                    failure.problem.note(format!("these operations were sent as well, and are in doubt: {names}"));
                failure.is_in_doubt = true;
            }
            failures.push((operation, failure));
        }
        failures
    }

    /// Ends the open steps after a second request to stop, without waiting for the node.
    fn abandon_steps(&mut self, progress: &mut NodeProgress<'a>, open: &mut OpenSteps<'a>) {
        let (node, planned) = (self.planned_node.node.clone(), self.plan.operations.len());
        let explain = |operation: &Operation| {
            let (id, title) = (operation.id, &operation.change.title);
            let what = format!("node `{node}`: stopped in the middle of operation {id} of {planned}, `{title}`");
            let problem = Box::new(Problem::new(what).kind(ProblemKind::Interrupted));
            Err(NodeFailure { reason: NodeFailureReason::Lost, problem })
        };
        let waiting =
            || progress.watched.first().map(|service| (PlanStep::Verdict(service.operation), clock::instant()));
        if let Some(running) = open.running.or_else(|| waiting().filter(|_| open.ends.is_empty())) {
            open.running = Some(running);
            let failure = running.0.operations().first().map_or_else(|| Ok(ScriptOutput::default()), explain);
            self.end_step(failure, progress, open);
        } else if let Some(end) = open.ends.last_mut() {
            end.result = explain(end.operation);
        }
    }

    async fn perform_sequence(&mut self, progress: &mut NodeProgress<'a>, open: &mut OpenSteps<'a>) {
        if self.runner.cancellation.is_requested() {
            open.has_stopped = true;
            return self.settle_steps(progress, open).await;
        }
        self.open_journal().await;
        let sequence = StepSequence::build(self, progress);
        let Some(&(first, _)) = sequence.steps.first() else {
            if let Some(operation) = progress.rest(self.plan).first() {
                self.report_skipped(operation, "its triggers did not change");
                progress.last = operation.id;
            }
            return;
        };
        let alone = match first {
            PlanStep::Operation(operation) => Some(operation).filter(|operation| runs_alone(operation)),
            _ => None,
        };
        if let Some(reboot) = alone.filter(|operation| operation.change.restart.is_some())
            && let Err(shut) = access_guard::end_open_guard(self, reboot.id).await
        {
            let failure = NodeFailure { reason: NodeFailureReason::Lost, problem: Box::new(shut.problem.clone()) };
            return open.ends.push(OperationEnd { shut: Some(shut), ..OperationEnd::new(reboot, Err(failure), 0.0) });
        }
        self.begin_step(first, open);
        if let Err(problem) = sequence.requested.record_since(&progress.pending, self) {
            self.end_step(
                Err(NodeFailure { reason: NodeFailureReason::Local, problem: Box::new(problem) }),
                progress,
                open,
            );
            return self.settle_steps(progress, open).await;
        }
        self.report_unproven(&sequence);
        let mut operations = sequence.steps.iter().flat_map(|(step, _)| step.operations());
        if operations.any(|operation| self.needs_guard_functions(operation)) {
            self.planned_node.session.load_guard().await;
        }
        match (alone, sequence.steps.first()) {
            (Some(operation), Some((_, step))) => self.perform_alone(operation, step.clone(), progress, open).await,
            _ => {
                self.send_ahead(&sequence, progress, open).await;
                self.settle_steps(progress, open).await;
            }
        }
    }

    /// Sends a sequence, and reads its answers up to the first that is no plain success.
    async fn send_ahead(
        &mut self,
        sequence: &StepSequence<'a>,
        progress: &mut NodeProgress<'a>,
        open: &mut OpenSteps<'a>,
    ) {
        self.report_sent(sequence.last(), open);
        let scripts: Vec<&SessionStep<'_>> = sequence.steps.iter().map(|(_, script)| script).collect();
        let (runner, halt) = (self.runner, self.planned_node.session.prepare_halt());
        match self.planned_node.session.send_steps(&scripts).await {
            Err(failure) => self.end_step(Err(failure), progress, open),
            Ok(mut sent) => {
                let halt_on_request = async {
                    runner.cancellation.wait_for_request().await;
                    halt.await;
                    std::future::pending::<()>().await;
                };
                let read_answers = async {
                    for (step, script) in &sequence.steps {
                        if open.running.is_none() {
                            self.begin_step(*step, open);
                        }
                        if matches!(step, PlanStep::Verdict(_)) && progress.rest(self.plan).is_empty() {
                            for_each_node::report_only_watching();
                        }
                        let limit = self.find_limit(*step);
                        let answer = self.planned_node.session.read_step(&mut sent, &script.title, limit).await;
                        (open.has_stopped, open.is_halted) = (sent.is_halted, sent.is_halted);
                        match answer.transpose() {
                            Some(result) => self.end_step(result, progress, open),
                            None => open.running = None,
                        }
                        if open.has_stopped {
                            break;
                        }
                    }
                };
                tokio::select! {
                    () = halt_on_request => {}
                    () = read_answers => {}
                }
            }
        }
        if !open.is_lost() {
            self.report_sent(progress.last, open);
        }
    }

    /// Performs an operation between suil's own work. If it could cut the access, the state that it changes is saved first.
    async fn perform_alone(
        &mut self,
        operation: &'a Operation,
        step: SessionStep<'a>,
        progress: &mut NodeProgress<'a>,
        open: &mut OpenSteps<'a>,
    ) {
        let change = &operation.change;
        open.has_stopped = true;
        if let Some(layer) = &change.action.layer {
            let triggers = progress.pending.build_updates(self, operation);
            let result = layer_runner::apply_layer(self, operation, layer, &triggers).await;
            return self.end_step(result, progress, open);
        }
        if let Some(restart) = &change.restart {
            let triggers = progress.pending.build_updates(self, operation);
            let result = restart_machine(self, operation, restart, &triggers).await;
            return self.end_step(result, progress, open);
        }
        if change.guards_access
            && let Err(failure) = access_guard::back_up_access(self, operation).await
        {
            self.end_step(Err(failure), progress, open);
            return self.recover_connection(progress, open).await;
        }
        let result = self.try_operation(operation, step).await;
        self.end_step(result, progress, open);
        self.settle_steps(progress, open).await;
    }

    /// Runs the step of an operation as often as its `retries` allow.
    async fn try_operation(
        &mut self,
        operation: &Operation,
        mut step: SessionStep<'a>,
    ) -> Result<ScriptOutput, NodeFailure> {
        let attempts = operation.change.attempts;
        let limit = attempts.timeout.unwrap_or(self.runner.options.operation_limit);
        let mut questions = operation.change.guard.as_ref().map_or(0, |guard| guard.questions.len());
        for attempt in 1.. {
            let end = OperationEnd::new(operation, self.planned_node.session.perform_step(&step, limit).await, 0.0);
            if attempt > attempts.retries || self.runner.cancellation.is_requested() || !end.has_failed_on_node() {
                return end.result;
            }
            // A failed command may have left what its guards look for.
            if !end.result.is_ok_and(|output| output.stderr.contains(CommandGuard::NOT_RUN)) {
                step.before.drain(..std::mem::take(&mut questions));
            }
            self.report_phase(&format!("trying again after attempt {attempt}: {}", operation.change.title));
            self.wait_on_node(attempts.delay).await?;
        }
        Ok(ScriptOutput::default())
    }

    /// Records which operations the guards of the node may undo without suil, for the case that suil is lost.
    fn report_unproven(&self, sequence: &StepSequence<'a>) {
        let operations = || sequence.steps.iter().flat_map(|(step, _)| step.operations());
        let guarded = operations().filter(|operation| self.needs_guard_functions(operation));
        let services =
            guarded.map(|operation| (operation.id, service_rollback::find_rollback_steps(&[operation], self.plan)));
        let access = (sequence.last(), self.unproven.iter().copied().collect());
        for (operation, mut ids) in BTreeSet::from_iter(services.chain([access])) {
            ids.remove(&operation);
            if !ids.is_empty() {
                let (node, operations) = (&self.planned_node.node, &Vec::from_iter(ids));
                self.runner.observer.event(&HostRunEvent::Unproven { node, operation, operations });
            }
        }
    }

    /// Records which operations the node may start, for the case that suil is killed.
    fn report_sent(&self, last: usize, open: &mut OpenSteps<'a>) {
        let running = open.running.and_then(|(step, _)| step.operations().first()).map(|operation| operation.id);
        if std::mem::replace(&mut open.sent, last) != last && running != Some(last) {
            self.runner.observer.event(&HostRunEvent::Sent { node: &self.planned_node.node, last });
        }
    }
}
