//! Sends the next steps of a plan to its node, and follows their answers.

use super::apply_layer::apply_layer;
use super::node_progress::NodeProgress;
use super::open_steps::OpenSteps;
use super::operation_end::OperationEnd;
use super::restart_machine::restart_machine;
use super::step_sequence::{PlanStep, StepSequence, runs_alone};
use crate::node::{NodeFailure, NodeFailureReason, ScriptAnswer, ScriptOutput, SessionStep};
use crate::plan::Operation;
use crate::run::for_each_node;
use crate::run::node::NodeRun;
use crate::run::node::checks::access;
use crate::run::node::finding::{AccessLoss, Finding};
use crate::run::node::ledger::OperationState;
use crate::run::node::report::{self, failed_operation::explain_node_failure};
use crate::run::node::scope::service_rollback;
use crate::run::observer::HostRunEvent;
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::{OrderBy, clock};

/// The time in which a node must answer after a short pause.
const PAUSE_LIMIT: Duration = Duration::from_secs(30);

impl<'a> NodeRun<'a> {
    /// Performs the next operations. Returns the failures, in the order of the plan.
    pub(crate) async fn perform_next_steps(
        &mut self,
        progress: &mut NodeProgress<'a>,
        open: &mut OpenSteps<'a>,
    ) -> Vec<Finding> {
        if self.runner.cancellation.is_requested() {
            open.has_stopped = true;
            self.settle_steps(progress, open).await;
        } else if let Err(loss) = self.perform_sequence(progress, open).await {
            return vec![Finding::LostAccess(loss)];
        }

        open.ends.order_by_key(|end| end.operation.id);
        if open.is_lost() {
            self.mark_unknown_operations(progress, open);
        }

        let mut findings = Vec::new();
        for end in &open.ends {
            findings.extend(self.find_failure(end, progress).await);
        }
        findings
    }

    fn mark_unknown_operations(&mut self, progress: &NodeProgress<'a>, open: &OpenSteps<'a>) {
        let watched = progress.watched.iter().map(|service| service.operation.id);
        self.state.ledger.set_state((progress.last + 1..=open.sent).chain(watched), OperationState::Unknown);
    }

    /// Ends the run after a second request to stop, without waiting for the node.
    pub(crate) fn abandon_steps(&mut self, progress: &mut NodeProgress<'a>, open: &mut OpenSteps<'a>) {
        if open.running.is_none() && open.ends.is_empty() {
            open.running =
                progress.watched.first().map(|service| (PlanStep::Verdict(service.operation), clock::instant()));
        }
        let running = open.running.and_then(|(step, _)| step.operations().first());
        let operation = running.or(open.ends.last().map(|end| end.operation));

        let problem = report::explain_abandonment(self.plan, operation.map(|operation| operation.id));
        let failure = NodeFailure { reason: NodeFailureReason::Lost, problem: Box::new(problem.clone()) };
        self.state.findings.push(Finding::LostConnection {
            operation: operation.map_or(progress.last + 1, |operation| operation.id),
            problem: operation.map_or(problem, |operation| explain_node_failure(operation, &failure)),
            access: None,
        });

        self.end_step(Err(failure), progress, open);
        self.mark_unknown_operations(progress, open);
    }

    /// Waits between two attempts, or until a stop is requested. The node gets signs of life meanwhile.
    pub(crate) async fn wait_on_node(&mut self, delay: Duration) -> Result<(), NodeFailure> {
        let mut left = delay.as_secs();
        while left > 0 && !self.runner.cancellation.is_requested() {
            let part = left.min(5);
            self.planned_node.session.run("waiting", &format!("sleep {part}\n"), PAUSE_LIMIT).await?;
            left -= part;
        }
        Ok(())
    }

    async fn perform_sequence(
        &mut self,
        progress: &mut NodeProgress<'a>,
        open: &mut OpenSteps<'a>,
    ) -> Result<(), AccessLoss> {
        self.open_journal().await;
        if progress.last == 0 {
            progress.pending.add_finished_work(self).await;
        }

        let sequence = StepSequence::build(self, progress);
        let Some(&(first, _)) = sequence.steps.first() else {
            self.skip_needless_operations(progress);
            return Ok(());
        };

        let alone = match first {
            PlanStep::Operation(operation) if runs_alone(operation) => Some(operation),
            _ => None,
        };
        if alone.is_some_and(|operation| operation.change.restart.is_some()) {
            access::end_open_guard(self).await?;
        }

        self.begin_step(first, open);
        if let Err(problem) = sequence.requested.record_since(&progress.pending, self) {
            self.end_step(Err(NodeFailure::local(problem)), progress, open);
            self.settle_steps(progress, open).await;
            return Ok(());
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
        Ok(())
    }

    /// Skips the next operation, or all of the next ones whose work is done. The restarts that they trigger are still performed.
    fn skip_needless_operations(&mut self, progress: &mut NodeProgress<'a>) {
        let rest = progress.rest(self.plan);
        let finished = rest.iter().take_while(|operation| self.finished_meanwhile.contains(&operation.id)).count();

        for operation in rest.iter().take(finished.max(1)) {
            if finished > 0 {
                let reason = match operation.triggered_by.as_slice() {
                    [] => "it was done after the plan was made",
                    _ => "its triggers were done after the plan was made",
                };
                self.skip_operation(operation, reason);
                progress.pending.complete(operation);
            } else {
                self.skip_operation(operation, "its triggers did not change");
            }
            progress.last = operation.id;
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
            let result = apply_layer(self, operation, layer, &triggers).await;
            return self.end_step(result, progress, open);
        }
        if let Some(restart) = &change.restart {
            let triggers = progress.pending.build_updates(self, operation);
            let result = restart_machine(self, operation, restart, &triggers).await;
            return self.end_step(result, progress, open);
        }
        if change.guards_access
            && let Err(failure) = access::back_up_access(self, operation).await
        {
            return self.end_step(Err(failure), progress, open);
        }

        let result = match change.traits.one_node_at_a_time {
            Some(noun) => self.perform_in_turn(operation, noun, step).await,
            None => self.try_operation(operation, step).await,
        };
        self.end_step(result, progress, open);
        self.settle_steps(progress, open).await;
    }

    async fn perform_in_turn(
        &mut self,
        operation: &Operation,
        noun: &str,
        step: SessionStep<'a>,
    ) -> Result<ScriptOutput, NodeFailure> {
        let turn = self.wait_for_turn(operation, noun).await?;
        let output = self.try_operation(operation, step).await?;
        if output.status == 0 || output.find_guard_refusal().is_some() {
            self.end_turn(turn);
        }
        Ok(output)
    }

    /// Runs the step of an operation as often as its `retries` allow.
    async fn try_operation(
        &mut self,
        operation: &Operation,
        mut step: SessionStep<'a>,
    ) -> Result<ScriptOutput, NodeFailure> {
        let attempts = operation.change.attempts;
        let limit = attempts.timeout.unwrap_or(self.runner.options.operation_limit);
        let mut questions = operation.change.guard.as_ref().map_or(0, |guard| guard.tests.len());
        for attempt in 1.. {
            let end = OperationEnd::new(operation, self.planned_node.session.perform_step(&step, limit).await, 0.0);
            if attempt > attempts.retries || self.runner.cancellation.is_requested() || !end.has_failed_on_node() {
                return end.result;
            }
            // A failed command may have left what its guards look for.
            if !end.result.is_ok_and(|output| output.has_answer(&ScriptAnswer::GuardUnsure)) {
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
        let services = guarded.map(|operation| {
            (operation.id, service_rollback::find_rollback_steps(&[operation], self.plan, &BTreeSet::new()))
        });
        let access = (sequence.last(), self.state.ledger.list_guarded());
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
