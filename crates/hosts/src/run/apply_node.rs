//! Applies the plan of a node and checks the result.

use super::HostRunner;
use super::access_guard::{self, AccessLost};
use super::apply_plan::QueuedNode;
use super::fact_requests;
use super::facts_folder::FactsFolder;
use super::failed_operation::explain_failed_operation;
use super::file_copies;
use super::full_file_system::add_full_file_system;
use super::layer_runner;
use super::managed_updates;
use super::node_outcome::NodeOutcome;
use super::observer::HostRunEvent;
use super::pending_triggers::PendingTriggers;
use super::plan_nodes::{PlannedNode, PlannedRun};
use super::restart_machine::restart_machine;
use super::service_rollback::{self, ServiceRollback};
use super::write_files::WrittenFiles;
use crate::node::{NodeFailure, NodeFailureReason, ScriptOutput};
use crate::plan::{ActionCode, CommandGuard, NodePlan, Operation, ServiceReports, trigger_list::TriggerListUpdate};
use std::borrow::Cow;
use std::time::Duration;
use suil_base::core::{Problem, Problems, clock, problem::ProblemKind};

impl HostRunner {
    /// Applies the operations of these nodes in order, with the nodes in parallel, and checks each node.
    ///
    /// A failure on one node never stops the work on another. Returns when all have ended. `waited` as for
    /// [`NodeRun::lock_and_recheck`].
    pub(super) async fn apply_nodes(&self, turns: Vec<QueuedNode>, waited: bool) -> Vec<(String, NodeOutcome)> {
        let turns = turns.into_iter().map(|turn| (turn.0.node.clone(), turn)).collect();
        let work = move |runner: HostRunner, (planned_node, plan): QueuedNode, queued: bool| async move {
            let node = planned_node.node.clone();
            let outcome = NodeRun { runner: &runner, plan: &plan, planned_node }.apply(waited || queued).await;
            // Reported at once, so that a node that waits for others does not look busy.
            runner.observer.event(&HostRunEvent::Finished { node: &node, outcome: &outcome });
            outcome
        };
        let failed = |problem| NodeOutcome::Failed { performed: 0, planned: 0, problems: vec![problem] };
        let ended = self.run_tasks(turns, work).await.into_iter();
        ended.map(|(node, outcome)| (node, outcome.unwrap_or_else(failed))).collect()
    }
}

/// Ends all sessions without a change: for a dry run, or if the user said no.
pub async fn end_without_changes(planned_run: PlannedRun) -> Vec<(String, NodeOutcome)> {
    let mut outcomes = Vec::new();
    let mut closing = Vec::new();
    for ((node, planned_node), plan) in planned_run.nodes.into_iter().zip(&planned_run.plan.nodes) {
        let outcome = match planned_node {
            Ok(planned_node) => {
                closing.push(tokio::spawn(planned_node.session.close()));
                match plan.operations.len() {
                    0 => NodeOutcome::Nothing,
                    operations => NodeOutcome::Planned { operations },
                }
            }
            Err(outcome) => outcome,
        };
        outcomes.push((node, outcome));
    }
    for end in closing {
        let _ = end.await;
    }
    outcomes
}

/// A node while its plan is applied.
pub(super) struct NodeRun<'a> {
    pub runner: &'a HostRunner,
    pub plan: &'a NodePlan,
    pub planned_node: PlannedNode,
}

impl NodeRun<'_> {
    /// Performs all operations and checks the node. `waited` as for [`NodeRun::lock_and_recheck`].
    async fn apply(mut self, waited: bool) -> NodeOutcome {
        let planned = self.plan.operations.len();
        let mut performed = 0;
        if planned > 0 {
            self = match self.lock_and_recheck(waited).await {
                Ok(locked) => locked,
                Err(outcome) => return outcome,
            };
        }
        let began = clock::instant();
        let mut pending = PendingTriggers::from_node(&self.planned_node);
        let mut written = WrittenFiles::default();
        for operation in &self.plan.operations {
            written = self.write_files(written, operation, &pending).await;
            if written.report(&self, operation) {
                performed += 1;
                pending.complete(operation);
                continue;
            }
            if self.runner.cancellation.is_requested() {
                return self.stop_early(operation, performed, pending).await;
            }
            if !pending.is_needed(operation) {
                self.report_skipped(operation, "its triggers did not change");
                continue;
            }
            let result = match pending.add(&mut self, operation) {
                Ok(triggers) => self.apply_operation(operation, &triggers).await,
                Err(problem) => Err(OperationFailure::Failed(Box::new(problem), Vec::new())),
            };
            match result {
                Ok(OperationSuccess::Performed) => {
                    performed += 1;
                    pending.complete(operation);
                }
                Ok(OperationSuccess::NotNeeded) => pending.withdraw(),
                Err(OperationFailure::Failed(problem, undone)) => {
                    let problem = add_full_file_system(&mut self.planned_node.session, operation, *problem).await;
                    return match self.undo_unapplied(operation, problem, undone, &mut pending).await {
                        Ok(problem) => self.end_failed(pending.announce(problem, operation), performed, &pending).await,
                        Err(problem) => NodeOutcome::InDoubt { performed, planned, problem: *problem },
                    };
                }
                Err(OperationFailure::Lost(problem)) => {
                    return NodeOutcome::InDoubt { performed, planned, problem: *problem };
                }
            }
        }
        match access_guard::end_open_guard(&mut self, planned).await {
            Ok(()) => {}
            Err(AccessLost { problem, in_doubt: true }) => return NodeOutcome::InDoubt { performed, planned, problem },
            Err(AccessLost { problem, .. }) => return self.end_failed(problem, performed, &pending).await,
        }
        let problems = self.check_and_close(pending, began).await;
        match (problems.is_empty(), if problems.is_empty() { performed } else { planned }) {
            (true, 0) => NodeOutcome::Nothing,
            (true, operations) => NodeOutcome::Done { operations },
            (false, planned) => NodeOutcome::Failed { performed, planned, problems },
        }
    }

    /// Ends a node before the operation `next`, because a stop was requested.
    async fn stop_early(mut self, next: &Operation, performed: usize, mut pending: PendingTriggers) -> NodeOutcome {
        let problem = self.explain_interruption(performed);
        if performed == 0 {
            self.planned_node.session.close().await;
            return NodeOutcome::NotReached { problems: vec![problem] };
        }
        match self.undo_unapplied(next, problem, Vec::new(), &mut pending).await {
            Ok(problem) => self.end_failed(problem, performed, &pending).await,
            Err(problem) => NodeOutcome::InDoubt { performed, planned: self.plan.operations.len(), problem: *problem },
        }
    }

    /// Ends the access guard of a run that stops at `operation`, and adds the result to `problem`. That is returned as
    /// an error if the state of the node is not known.
    async fn undo_unapplied(
        &mut self,
        operation: &Operation,
        problem: Problem,
        mut undone: Vec<usize>,
        pending: &mut PendingTriggers,
    ) -> Result<Problem, Box<Problem>> {
        let runner = self.runner;
        let ended = tokio::select! {
            biased;
            ended = access_guard::end_guard_early(self, operation, &mut undone) => ended,
            () = runner.cancellation.wait_for_second_request() => return Err(Box::new(problem)),
        };
        let failure = match ended {
            Ok(note) => add_lost_access(note.into_iter().fold(problem, Problem::note), None, undone),
            Err(shut) => add_lost_access(problem, Some(shut), undone),
        };
        match failure {
            OperationFailure::Failed(problem, undone) => {
                pending.forget_undone(self, operation, &undone).await;
                Ok(*problem)
            }
            OperationFailure::Lost(problem) => Err(problem),
        }
    }

    /// Records the facts of a node that failed, and ends its session.
    async fn end_failed(mut self, problem: Problem, performed: usize, pending: &PendingTriggers) -> NodeOutcome {
        let mut problems = vec![problem];
        // The failure of the operation is more important.
        let _ = self.sync_disks().await;
        problems.extend(self.record_failed_node(pending).await);
        self.planned_node.session.close().await;
        NodeOutcome::Failed { performed, planned: self.plan.operations.len(), problems }
    }

    /// Checks the node after its last operation, and ends its session.
    async fn check_and_close(mut self, pending: PendingTriggers, began: std::time::Instant) -> Problems {
        let mut problems = self.check(began).await;
        problems.extend(pending.clear(&mut self).await);
        if self.plan.operations.is_empty() {
            problems.extend(managed_updates::update_idle_node(&mut self).await);
        }
        if !self.plan.operations.is_empty() && self.runner.options.mode != super::RunMode::Command {
            problems.extend(self.sync_disks().await.err());
        }
        if problems.is_empty() {
            problems.extend(self.check_usual_login().await);
        }
        self.planned_node.session.close().await;
        problems
    }

    /// Waits until the changes are on the disks, so that a power cut does not take them back.
    async fn sync_disks(&mut self) -> Result<(), Problem> {
        let limit = self.runner.options.operation_limit;
        self.planned_node.session.run("writing to the disks", "sync_disks\n", limit).await?;
        Ok(())
    }

    fn explain_interruption(&self, performed: usize) -> Problem {
        let (node, planned) = (&self.planned_node.node, self.plan.operations.len());
        Problem::new(format!("node `{node}`: stopped after {performed} of {planned} operations"))
            .kind(ProblemKind::Interrupted)
            .help(self.runner.options.explain_next_run(Some(node)))
    }

    pub(super) fn report_phase(&self, phase: &str) {
        self.runner.observer.event(&HostRunEvent::Phase { node: &self.planned_node.node, phase });
    }

    fn report_skipped(&self, operation: &Operation, why: &str) {
        self.runner.observer.event(&HostRunEvent::Skipped { node: &self.planned_node.node, operation, why });
    }

    /// Performs an operation, and reports its beginning and its end.
    async fn apply_operation(
        &mut self,
        operation: &Operation,
        triggers: &[TriggerListUpdate; 2],
    ) -> Result<OperationSuccess, OperationFailure> {
        if operation.change.restart.is_some() {
            access_guard::end_open_guard(self, operation.id).await.map_err(to_operation_failure)?;
        }
        let (runner, planned) = (self.runner, self.plan.operations.len());
        runner.observer.event(&HostRunEvent::Starting { node: &self.planned_node.node, operation, of: planned });
        let started = clock::instant();
        let ended = tokio::select! {
            biased;
            () = runner.cancellation.wait_for_second_request() => None,
            ended = self.apply_guarded_operation(operation, triggers) => Some(ended),
        };
        let seconds = started.elapsed().as_secs_f64();
        let node = &self.planned_node.node;
        if let Some(OperationEnd { result: Ok(output), .. }) = &ended {
            runner.observer.event(&HostRunEvent::Printed { node, operation, output });
        }
        let report = |problem: Option<&str>, output: &str| {
            runner.observer.event(&HostRunEvent::Ended { node, operation, seconds, problem, output });
        };
        match ended {
            Some(OperationEnd { result: Err(failure), shut: Some(shut), .. })
                if failure.reason == NodeFailureReason::Lost =>
            {
                report(Some(&shut.problem.what), "");
                Err(to_operation_failure(shut))
            }
            Some(OperationEnd { result: Ok(outcome), shut, .. }) if outcome.status == 0 => {
                report(shut.as_ref().map(|shut| shut.problem.what.as_str()), join_output(&outcome).trim());
                shut.map_or(Ok(OperationSuccess::Performed), |shut| Err(to_operation_failure(shut)))
            }
            Some(OperationEnd { result: Ok(outcome), shut: None, .. }) if is_no_longer_needed(operation, &outcome) => {
                let why = CommandGuard::read_refusal(outcome.status, &outcome.stdout).unwrap_or_default();
                self.report_skipped(operation, why);
                Ok(OperationSuccess::NotNeeded)
            }
            Some(OperationEnd { result: Ok(outcome), shut, rollback }) => {
                let mut problem = explain_failed_operation(self, operation, &outcome);
                let mut undone = file_copies::list_unchanged(operation);
                if let Some(rollback) = rollback {
                    undone.extend(rollback.taken_back());
                    problem = rollback.explain(problem, node);
                }
                report(Some(&problem.what), &join_output(&outcome));
                Err(add_lost_access(problem, shut, undone))
            }
            Some(OperationEnd { result: Err(NodeFailure { reason, mut problem }), shut, rollback }) => {
                // An upload has failed, so the script did not run.
                let is_local = reason == NodeFailureReason::Local;
                let mut undone = if is_local { file_copies::list_unchanged(operation) } else { Vec::new() };
                if let Some(rollback) = rollback {
                    undone.extend(rollback.taken_back());
                    *problem = rollback.explain(*problem, node);
                }
                if matches!(reason, NodeFailureReason::Local | NodeFailureReason::Limit) {
                    // The node was reached, so its connection settings are right.
                    problem.place = operation.place.or(problem.place);
                }
                if reason == NodeFailureReason::Limit && operation.change.attempts.timeout.is_some() {
                    *problem = problem.help("set a longer `timeout` for this command");
                }
                report(Some(&problem.what), "");
                match reason {
                    NodeFailureReason::Lost => {
                        Err(OperationFailure::Lost(Box::new(add_left_work(*problem, operation))))
                    }
                    _ => Err(add_lost_access(*problem, shut, undone)),
                }
            }
            None => {
                let problem = Problem::new(format!(
                    "node `{node}`: stopped in the middle of operation {} of {planned}, `{}`",
                    operation.id, operation.change.title
                ))
                .kind(ProblemKind::Interrupted);
                report(Some(&problem.what), "");
                Err(OperationFailure::Lost(Box::new(add_left_work(problem, operation))))
            }
        }
    }

    /// Performs one operation. If it could cut the access, the state that it changes is saved before, and the access is
    /// proven afterwards, whether it succeeded or not, since a daemon that no longer starts also cuts the access. The
    /// node records the pending triggers in the same round trip.
    async fn apply_guarded_operation(
        &mut self,
        operation: &Operation,
        triggers: &[TriggerListUpdate; 2],
    ) -> OperationEnd {
        let unguarded = |result| OperationEnd { result, shut: None, rollback: None };
        if let Some(layer) = &operation.change.action.layer {
            return unguarded(layer_runner::apply_layer(self, layer, triggers).await);
        }
        if let Some(restart) = &operation.change.restart {
            return unguarded(restart_machine(self, operation, restart, triggers).await);
        }
        if operation.change.guards_access
            && let Err(failure) = access_guard::back_up_access(&mut self.planned_node, operation).await
        {
            let cut = failure.reason == NodeFailureReason::Lost && self.planned_node.session.is_rollback_armed();
            let shut = match cut {
                true => Some(access_guard::recover_lost_access(self, operation, &failure).await),
                false => None,
            };
            return OperationEnd { result: Err(failure), shut, rollback: None };
        }
        let was_armed = self.planned_node.session.is_rollback_armed();
        let watches = !operation.change.guards_access
            && self.planned_node.session.is_remote()
            && access_guard::may_change_network(operation);
        if watches
            && let Err(failure) = access_guard::watch_network(
                &mut self.planned_node,
                service_rollback::build_undo_script(operation, self.plan),
            )
            .await
        {
            return unguarded(Err(failure));
        }
        let guard = match service_rollback::prepare_rollback(&mut self.planned_node, operation, self.plan).await {
            Ok(guard) => guard,
            Err(failure) => return unguarded(Err(failure)),
        };
        let mut result = self.run_script(operation, triggers, &guard).await;
        if let (Ok(outcome), false) = (&mut result, operation.change.action.uploads.is_empty()) {
            for text in [&mut outcome.stdout, &mut outcome.stderr].into_iter().filter(|text| !text.is_empty()) {
                *text = operation.change.diff.redact_output(text, self.runner.context.vault.mask());
            }
        }
        let is_skipped = result.as_ref().is_ok_and(|outcome| is_no_longer_needed(operation, outcome));
        if is_skipped && operation.change.guards_access {
            result = self.planned_node.session.discard_last_backup().await.and(result);
        }
        let has_failed = !is_skipped && !result.as_ref().is_ok_and(|outcome| outcome.status == 0);
        let rollback = service_rollback::take_back_changes(self, operation, &result).await;
        let shut = match &result {
            Err(failure)
                if failure.reason == NodeFailureReason::Lost
                    && (was_armed
                        || operation.change.guards_access
                        || (watches && operation.change.service.is_some())) =>
            {
                Some(access_guard::recover_lost_access(self, operation, failure).await)
            }
            Err(failure) if matches!(failure.reason, NodeFailureReason::Lost | NodeFailureReason::Locked) => None,
            _ if operation.change.guards_access => access_guard::prove_access(self, operation, has_failed).await.err(),
            _ if watches && self.planned_node.session.is_rollback_armed() => {
                match self.planned_node.session.is_network_same(!was_armed).await {
                    Ok(true) => None,
                    _ => access_guard::prove_access(self, operation, has_failed).await.err(),
                }
            }
            _ => None,
        };
        // Nothing counts as undone on a node whose access is in doubt.
        let rollback = rollback.filter(|_| shut.as_ref().is_none_or(|shut| !shut.in_doubt));
        OperationEnd { result, shut, rollback }
    }

    /// Runs the script of an operation between the texts of `around`, and what the node records before and after it.
    async fn run_script(
        &mut self,
        operation: &Operation,
        triggers: &[TriggerListUpdate; 2],
        around: &[String; 2],
    ) -> Result<ScriptOutput, NodeFailure> {
        let mut between = triggers.each_ref().map(TriggerListUpdate::script);
        let mut action = Cow::Borrowed(&operation.change.action);
        if let Some(run) = operation.change.guard.as_ref().and_then(|guard| guard.run.clone()) {
            action.to_mut().code = ActionCode::Script(run);
        }
        let mask = self.runner.context.vault.mask();
        let managed = managed_updates::build_update(&self.planned_node, operation, mask);
        let managed = managed.scripts(&self.planned_node.node);
        let [copy, release] = file_copies::build_scripts(operation);
        between[0].push_str(&format!("{}{copy}", around[0]));
        between[1].insert_str(0, &format!("{}{release}", around[1]));
        between.iter_mut().zip(&managed).for_each(|(text, more)| text.push_str(more));
        let limit = operation.change.attempts.timeout.unwrap_or(self.runner.options.operation_limit);
        // They come first: a command that is no longer needed triggers nothing.
        let mut questions = operation.change.guard.as_ref().map_or("", |guard| guard.questions.as_str());
        let mut attempt = 1;
        loop {
            let before = format!("{questions}{}", between[0]);
            let texts = [before.as_str(), between[1].as_str()];
            let ended = self.planned_node.session.perform_between(&operation.change.title, texts, &action, limit).await;
            let is_last = attempt > operation.change.attempts.retries || self.runner.cancellation.is_requested();
            if is_last || !can_try_again(operation, &ended) {
                return ended;
            }
            // A failed command may have left what its guards look for.
            if !ended.is_ok_and(|outcome| outcome.stderr.contains(CommandGuard::NOT_RUN)) {
                questions = "";
            }
            self.report_phase(&format!("trying again after attempt {attempt}: {}", operation.change.title));
            self.wait_on_node(operation.change.attempts.delay).await?;
            attempt += 1;
        }
    }

    /// Waits between two attempts, or until a stop is requested. The node gets signs of life meanwhile.
    pub(super) async fn wait_on_node(&mut self, delay: Duration) -> Result<(), NodeFailure> {
        let mut left = delay.as_secs();
        while left > 0 && !self.runner.cancellation.is_requested() {
            let part = left.min(5);
            self.planned_node.session.run("waiting", &format!("sleep {part}\n"), REPORT_LIMIT).await?;
            left -= part;
        }
        Ok(())
    }

    /// Records the current facts of a node that failed. The recorded signatures do not change.
    async fn record_failed_node(&mut self, pending: &PendingTriggers) -> Problems {
        if let Err(problems) = fact_requests::refresh_facts(self).await {
            return problems;
        }
        self.record_facts(false, pending);
        Problems::new()
    }

    /// Reads the facts of the changed modules again, records them, and returns the remaining differences.
    async fn check(&mut self, began: std::time::Instant) -> Problems {
        if !self.plan.operations.is_empty() {
            self.report_phase("checking");
            if let Err(problems) = fact_requests::refresh_facts(self).await {
                return problems;
            }
        }
        let NodeRun { plan, planned_node, .. } = self;
        let remaining = planned_node.desired.plan_again(&planned_node.facts, plan);
        let services = match ServiceReports::build_script(&remaining, began.elapsed().as_secs() + 1) {
            Some(script) => {
                match planned_node.session.run("checking why services are not running", &script, REPORT_LIMIT).await {
                    Ok(outcome) => ServiceReports::parse(&outcome.stdout),
                    Err(failure) => return vec![*failure.problem],
                }
            }
            None => ServiceReports::default(),
        };
        let (facts, collected) = (&planned_node.facts, &planned_node.collected);
        let problems = planned_node.desired.check(facts, collected, plan, &remaining, &services);
        // Every operation was performed, so no trigger is pending.
        self.record_facts(problems.is_empty(), &PendingTriggers::empty());
        problems
    }

    /// Writes `facts/`. A failure does not change the result of the node.
    fn record_facts(&self, applied: bool, pending: &PendingTriggers) {
        let NodeRun { runner, planned_node, .. } = self;
        let context = &runner.context;
        let folder = FactsFolder::new(context.workspace.root(), &planned_node.node);
        for (module_state, report) in planned_node.desired.reports(&planned_node.facts, &planned_node.collected) {
            let signature = applied.then_some(module_state.signature.as_str());
            let record = pending.to_module_record(planned_node, &module_state.name, signature);
            if let Err(problem) = folder.write_module(module_state, report, &record, context.vault.mask()) {
                runner.observer.event(&HostRunEvent::RecordFailed { problem: &problem });
            }
        }
    }
}

/// True if an operation failed on a node that can still be reached.
fn can_try_again(operation: &Operation, ended: &Result<ScriptOutput, NodeFailure>) -> bool {
    match ended {
        Ok(outcome) => outcome.status != 0 && !is_no_longer_needed(operation, outcome),
        Err(failure) => failure.reason == NodeFailureReason::Limit,
    }
}

/// True if a guard of the command reported that there is nothing to do.
fn is_no_longer_needed(operation: &Operation, outcome: &ScriptOutput) -> bool {
    operation.change.guard.is_some() && CommandGuard::read_refusal(outcome.status, &outcome.stdout).is_some()
}

/// How an operation succeeded.
enum OperationSuccess {
    Performed,
    /// A guard reported that there is nothing to do.
    NotNeeded,
}

/// How an operation failed.
enum OperationFailure {
    /// With the ids of the operations whose changes were undone.
    Failed(Box<Problem>, Vec<usize>),
    Lost(Box<Problem>),
}

/// Adds that a package tool is still running.
fn add_left_work(problem: Problem, operation: &Operation) -> Problem {
    match operation.change.action.changes_packages() {
        true => problem.note("the node finishes it; the next run waits for it and reports how it ended"),
        false => problem,
    }
}

/// The result of an operation, and the changes that had to be undone after it.
struct OperationEnd {
    result: Result<ScriptOutput, NodeFailure>,
    shut: Option<AccessLost>,
    rollback: Option<ServiceRollback>,
}

fn to_operation_failure(shut: AccessLost) -> OperationFailure {
    match shut.in_doubt {
        true => OperationFailure::Lost(Box::new(shut.problem)),
        false => OperationFailure::Failed(Box::new(shut.problem), Vec::new()),
    }
}

/// Adds to the failure of an operation that it also cut the access.
fn add_lost_access(problem: Problem, shut: Option<AccessLost>, undone: Vec<usize>) -> OperationFailure {
    let Some(shut) = shut else { return OperationFailure::Failed(Box::new(problem), undone) };
    let notes =
        std::iter::once(format!("and {}", shut.problem.what)).chain(shut.problem.notes.into_iter().map(|n| n.text));
    let problem = notes.fold(problem, Problem::note);
    to_operation_failure(AccessLost { problem, in_doubt: shut.in_doubt })
}

/// All output of an operation. stderr contains what it waited for, even if it succeeded.
fn join_output(outcome: &ScriptOutput) -> String {
    let line = if outcome.stdout.is_empty() || outcome.stdout.ends_with('\n') { "" } else { "\n" };
    format!("{}{line}{}", outcome.stdout, outcome.stderr)
}

/// How long a node may take to report why services are not running.
const REPORT_LIMIT: Duration = Duration::from_secs(30);
