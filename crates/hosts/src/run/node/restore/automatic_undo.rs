//! Undoes chosen steps from the journals of the node. The undo is a plan of its own, so it has the same guards as any other change.

use crate::plan::node_memory::escape_word;
use crate::plan::undo::{PartialUndo, RunStep, UndoRequest};
use crate::plan::{NodePlan, Operation};
use crate::run::node::finding::{Finding, UndoAttempt, UndoResult};
use crate::run::node::journal::read_runs;
use crate::run::node::ledger::{Ledger, OperationState};
use crate::run::node::live_node::LiveNode;
use crate::run::node::{NodeRun, course, report};
use crate::run::{HostRunEvent, HostRunObserver, HostRunOptions, HostRunner, RunMode};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Problem, Problems, shell};

/// The two ways to end an undo, once the checks have shown whether it has helped.
#[derive(Default)]
pub(crate) struct OpenUndo {
    pub(super) keeping_script: String,
    pub(super) redo_script: String,
}

/// Reports the operations of the undo as phases, since their ids belong to another plan.
struct UndoPhases(Arc<dyn HostRunObserver>);

impl HostRunObserver for UndoPhases {
    fn event(&self, event: &HostRunEvent<'_>) {
        if let HostRunEvent::Starting { node, operation, .. } = event {
            self.0.event(&HostRunEvent::Phase { node, phase: &format!("undoing the run: {}", operation.change.title) });
        }
    }
}

impl NodeRun<'_> {
    /// The operations of the unproven runs. A journal that cannot be read offers nothing to restore.
    pub(crate) async fn read_earlier_steps(&mut self) -> Result<Vec<RunStep>, Problem> {
        let session = &mut self.planned_node.session;
        let mut steps = Vec::new();

        for run in read_runs::list_runs(session).await? {
            let Some(index) = self.state.inherited.runs.iter().rev().position(|id| *id == run.id) else { continue };
            if let Ok(report) = read_runs::read_report(session, &run).await {
                steps.extend(report.list_steps(index + 1));
            }
        }

        // A run with `--module` does not know the services of other modules that read its files.
        for step in &mut steps {
            let reads_it = |operation: &&Operation| {
                operation
                    .change
                    .service
                    .iter()
                    .flat_map(|service| &service.reacts_to)
                    .any(|id| step.resources.contains(id))
            };
            let services: Vec<String> =
                self.plan.operations.iter().filter(reads_it).flat_map(Operation::list_services).collect();
            step.read_by.extend(services);
        }
        Ok(steps)
    }

    pub(super) async fn undo_steps(&mut self, attempt: &UndoAttempt, open_undo: &mut OpenUndo) -> UndoResult {
        *open_undo = OpenUndo::default();
        let undo = match self.plan_steps(attempt).await {
            Ok(undo) => undo,
            Err(problem) => return UndoResult { problems: vec![problem], ..UndoResult::default() },
        };

        if undo.restores_older_private_text() {
            self.output_filter.withhold_all();
        }

        let (ledger, mut problems) = self.perform_undo(&undo.plan).await;
        let performed = &ledger.list(OperationState::Done) - &ledger.list_undone();
        let failed = undo.list_failed_steps(|id| performed.contains(&id));

        // An undo that is not confirmed stays in the journal, so that `suil undo` can finish it.
        let is_complete = failed.is_empty() && !performed.is_empty() && !self.state.is_cut_off();
        let remaining = if is_complete { self.find_remaining(&undo).await } else { None };
        if remaining.is_none() {
            let node = escape_word(&self.plan.node);
            open_undo.keeping_script =
                format!("journal_node={}\n{}", shell::quote(&node), undo.build_keeping_script(&failed));
        }
        problems.extend(remaining);

        if !performed.is_empty() {
            open_undo.redo_script = undo.build_redo_script(&performed);
        }

        UndoResult {
            steps: undo.list_undone_steps(&failed),
            stays: undo.list_remainders(),
            valid_again: undo.list_valid_again(&failed),
            problems,
        }
    }

    async fn find_remaining(&mut self, undo: &PartialUndo) -> Option<Problem> {
        let session = &mut self.planned_node.session;
        match read_runs::read_report(session, undo.find_oldest_run()?).await {
            Ok(report) => undo.explain_differences(&report),
            Err(problem) => Some(problem),
        }
    }

    async fn plan_steps(&mut self, attempt: &UndoAttempt) -> Result<PartialUndo, Problem> {
        // An undo needs to know what the run has left.
        self.close_journal("").await?;

        let session = &mut self.planned_node.session;
        let runs = read_runs::list_runs(session).await?;
        let ages: BTreeSet<usize> = attempt.steps.iter().map(|step| step.age).collect();
        let mut undo = PartialUndo::new(&self.plan.node);

        for age in ages {
            // Two clones can give their runs the same id, and only the newest one is this run.
            let is_older = age > 0 && self.state.find_run_id(age) == self.state.find_run_id(0);
            let mut named = runs.iter().filter(|run| run.id == self.state.find_run_id(age));
            let Some(run) = (if is_older { named.next_back() } else { named.next() }) else { continue };

            let chosen: BTreeSet<usize> =
                attempt.steps.iter().filter(|step| step.age == age).map(|step| step.operation).collect();
            let is_whole = age == 0 && attempt.is_whole_run;
            let report = read_runs::read_report(session, run).await?;
            undo.add_run(UndoRequest { age, run, report, chosen: (!is_whole).then_some(chosen) }, session.user())?;
        }

        undo.add_ways_back(self.plan);
        Ok(undo)
    }

    async fn perform_undo(&mut self, plan: &NodePlan) -> (Ledger, Problems) {
        if plan.operations.is_empty() {
            return (Ledger::new(0), Problems::new());
        }

        let mut options = HostRunOptions { mode: RunMode::Undo, ..(*self.runner.options).clone() };
        options.flags.undo_on_failure = false;
        let runner = HostRunner {
            options: Arc::new(options),
            observer: Arc::new(UndoPhases(self.runner.observer.clone())),
            // Half an undo is worse than none, so only a second Ctrl-C stops it.
            cancellation: self.runner.cancellation.without_first_request(),
            ..self.runner.clone()
        };

        self.planned_node.session.leave_journal().await;
        let data = self.planned_node.take_data();
        let output_filter = self.output_filter.clone();
        let mut node = LiveNode::new(NodeRun {
            is_automatic_undo: true,
            output_filter,
            ..NodeRun::new(&runner, plan, self.planned_node)
        });
        course::perform_plan(&mut node).await;
        let state = node.into_state();

        let mut problems = report::explain_findings(&state);
        let is_lost = state.is_in_doubt() || state.is_cut_off();
        let ledger = state.ledger;
        self.planned_node.put_back_data(data);

        if is_lost {
            self.state.findings.extend(problems.drain(..).map(report::note_undo).map(Finding::Unreadable));
        }
        (ledger, problems)
    }
}
