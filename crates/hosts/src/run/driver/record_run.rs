//! Applies a plan between the beginning and the end of its record.

use super::HostDriver;
use crate::plan::{Plan, PlanDocument};
use crate::run::record::{attention_note::AttentionNote, plan_details::PlanDetails, prune_records::prune_records};
use crate::run::{
    HostRunObserver, HostRunResult, NewRunRecord, NodeHealth, NodeOutcome, NodeRecord, ObserverPair, PlannedRun,
    RecordedConfigs, RunMetadata, RunMode, RunRecorder,
};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, clock, problem::ProblemKind};

impl HostDriver {
    /// Writes the record of a plan, before anything changes. `more` are further keys of the plan's document. A dry run
    /// also works in a read-only workspace, with a temporary record.
    pub fn begin_record(
        &self,
        selection: &PlainValue,
        plan: &Plan,
        nodes: &[NodeRecord],
        more: &[(&'static str, PlainValue)],
    ) -> Result<Arc<RunRecorder>, Problem> {
        let (purpose, mode) = (self.options.purpose.clone(), self.options.mode);
        let record = NewRunRecord {
            about: &RunMetadata {
                purpose,
                selection: selection.clone(),
                mode,
                round: self.round,
                earlier_rounds: self.earlier_rounds.clone(),
                before: self.begun.elapsed(),
            },
            configs: RecordedConfigs { nodes, values: &self.context.recorded_values },
            root: self.context.workspace.root(),
            started: clock::now(),
            plan: PlanDocument { plan, mask: self.mask(), more },
            details: &PlanDetails::describe(plan, &*self.frontend),
        };
        let recorder = match record.write() {
            Err(problem) if mode == RunMode::DryRun => {
                let recorder = record.write_temporary()?;
                self.frontend.warn(&[problem.kind(ProblemKind::Warning).note("`suil runs` will not list this plan")]);
                recorder
            }
            written => written?,
        };
        recorder.report_failures_to(self.frontend.clone());
        if matches!(mode, RunMode::Apply | RunMode::DryRun) {
            self.note_planned_nodes(plan);
        }
        Ok(Arc::new(recorder))
    }

    /// Changes what this clone knows of the hold and the unproven run of a node.
    pub(super) fn update_note(&self, node: &str, change: impl FnOnce(&mut AttentionNote)) {
        AttentionNote::update(self.context.workspace.root(), node, self.mask(), change);
    }

    fn note_planned_nodes(&self, plan: &Plan) {
        // A node with a problem may not have been read at all.
        for node in plan.nodes.iter().filter(|node| node.problems.is_empty() || node.hold.is_some()) {
            self.update_note(&node.node, |note| {
                note.hold = node.hold.as_deref().cloned();
                note.unproven_run.clone_from(&node.unproven_run);
                note.unreachable = None;
                if !node.has_work() {
                    self.forget_earlier_applies(note);
                }
            });
        }
    }

    /// For a node that is as its data says. A run of only some modules does not show that.
    fn forget_earlier_applies(&self, note: &mut AttentionNote) {
        if self.options.modules.is_empty() {
            (note.last_apply, note.undone_run) = (None, None);
        }
    }

    fn note_checked_nodes(&self, run: &str, outcomes: &[(String, NodeOutcome)]) {
        for (node, outcome) in outcomes {
            match (outcome, outcome.health()) {
                (_, Some(NodeHealth::Unproven)) => {
                    self.update_note(node, |note| note.unproven_run = Some(run.to_owned()))
                }
                (NodeOutcome::Done { .. }, _) => self.update_note(node, |note| {
                    (note.unproven_run, note.unreachable) = (None, None);
                    self.forget_earlier_applies(note);
                }),
                (_, Some(NodeHealth::Works | NodeHealth::Recovered)) => {
                    self.update_note(node, |note| note.unproven_run = None)
                }
                _ => {}
            }
        }
    }

    /// Applies the plan. Events go to the user, to the record, and to `observer`.
    pub fn apply_plan(
        &self,
        planned_run: PlannedRun,
        recorder: &Arc<RunRecorder>,
        observer: Option<Arc<dyn HostRunObserver>>,
    ) -> HostRunResult {
        self.frontend.begin_stage("applying", planned_run.nodes.len(), true);
        let first = Arc::new(ObserverPair(self.frontend.clone(), recorder.clone()));
        let runner = self.build_runner(observer.into_iter().fold(first, |all, one| Arc::new(ObserverPair(all, one))));
        let result = self.runtime.block_on(runner.apply_plan(planned_run, recorder.folder()));
        self.frontend.end_stage();
        result
    }

    /// Records a run without nodes, so that the records of all shards can be merged.
    pub fn record_empty_run(&self, selection: &PlainValue) -> Result<(), Problem> {
        self.finish_record(&*self.begin_record(selection, &Plan::default(), &[], &[])?, &[], &[], 0);
        Ok(())
    }

    /// Ends all sessions without a change.
    pub fn abandon_plan(&self, planned_run: PlannedRun) -> Vec<(String, NodeOutcome)> {
        self.runtime.block_on(crate::run::end_without_changes(planned_run))
    }

    /// Completes the record, and removes old records. A failure does not affect the run.
    pub fn finish_record(
        &self,
        recorder: &RunRecorder,
        outcomes: &[(String, NodeOutcome)],
        problems: &[Problem],
        exit: u8,
    ) {
        if self.options.mode != RunMode::Command {
            self.note_checked_nodes(&recorder.to_record().id, outcomes);
        }
        recorder.finish(outcomes, problems, exit);

        let workspace = &self.context.workspace;
        if let Err(problem) = prune_records(workspace.root(), workspace.run_retention(), clock::now(), false, &|node| {
            workspace.has_node(node)
        }) {
            self.frontend.warn(&[problem.kind(ProblemKind::Warning)]);
        }
    }
}
