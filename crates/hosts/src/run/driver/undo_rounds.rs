//! Plans the rounds of an undo, and judges its nodes after the last one.

use super::{HostDriver, SelectedTargets};
use crate::catalogue::{Catalogue, FactSource, NodeSelection};
use crate::plan::{NodeCount, NodePlan, RolloutLimits};
use crate::run::command::earlier_services::{EarlierServices, describe_start, start_earlier_services};
use crate::run::command::undo_nodes::{NewestRuns, UndoChoice, plan_node};
use crate::run::read::read_sources::SourceRequests;
use crate::run::{HostRunResult, PlannedRun, RunRecorder};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{CollectMap, Problems, Result, problem::ProblemKind};

/// The undo of one round of an apply.
pub struct UndoRound {
    pub planned_run: PlannedRun,
    /// The warnings about the choice of the run.
    pub warnings: Problems,
    /// The earlier rounds of the same apply, which are undone next.
    pub rest: Option<UndoChoice>,
}

impl HostDriver {
    /// Plans the undo of the last round of a run, from the journals of the nodes.
    pub fn plan_undo(
        &self,
        selected: SelectedTargets,
        choice: &UndoChoice,
        limits: &RolloutLimits,
    ) -> Result<UndoRound> {
        self.read_missing_facts(&selected)?;
        let newest_runs = NewestRuns::default();
        let mut warnings = Problems::new();

        let narrow = |planned_run: &mut PlannedRun| {
            warnings = self.with_runner(async |runner| runner.keep_meant_run(planned_run, choice, &newest_runs).await);
        };
        let (shared_choice, shared_runs) = (choice.clone(), newest_runs.clone());
        let plan = move |runner, node| plan_node(runner, node, shared_choice, shared_runs);
        let mut planned_run = self.plan_targets(selected, limits, true, narrow, plan)?;

        let rest = choice.choose_earlier_rounds(&planned_run.plan);
        for plan in &mut planned_run.plan.nodes {
            plan.defers_verdict |= rest.is_some();
        }
        Ok(UndoRound { planned_run, warnings, rest })
    }

    /// Starts the services that ran before the undone run and have failed since, and reports them as warnings.
    pub fn start_failed_services(&self, earlier: &EarlierServices) -> Result<()> {
        let mut by_node = earlier.list_by_node();
        by_node.retain(|node, _| self.context.workspace.has_node(node));
        if by_node.is_empty() || self.cancellation.is_requested() {
            return Ok(());
        }

        let selection = NodeSelection::names(by_node.keys().map(String::as_str));
        let SelectedTargets { catalogue, mut targets, .. } = match self.select_targets(&selection) {
            Ok(selected) => selected,
            // The broken data of a witness must not fail an undo.
            Err(problems) => {
                let warnings = problems.into_iter().map(|problem| problem.kind(ProblemKind::Warning));
                self.frontend.warn(&Vec::from_iter(warnings));
                return Ok(());
            }
        };

        let witnesses = catalogue.entries.iter().filter(|entry| entry.may_be_witness());
        let witnesses = BTreeSet::from_iter(witnesses.map(|entry| &*entry.name));
        targets.retain(|target| witnesses.contains(&*target.node) || earlier.has_undone(&target.node));

        let by_node = Arc::new(by_node);
        let work = move |runner, session| start_earlier_services(runner, session, by_node);
        let results = self.visit_nodes(&targets, "checking the services", work)?;
        self.frontend.warn(&Vec::from_iter(results.into_iter().filter_map(describe_start)));
        Ok(())
    }

    /// Repeats the checks of the nodes that did not work before the end of an undo, and adds the verdicts to `result`.
    pub fn repeat_checks(&self, nodes: &BTreeSet<String>, recorder: &Arc<RunRecorder>, result: &mut HostRunResult) {
        if nodes.is_empty() || self.cancellation.is_requested() {
            return;
        }

        let selection = NodeSelection::names(nodes.iter().map(String::as_str));
        let checks = match self.plan_checks(&selection, &recorder.to_record().id) {
            Ok(checks) => checks,
            Err(problems) => return result.problems.extend(problems),
        };

        let mut verdicts = self.apply_plan(checks, recorder, None).outcomes.collect_map();
        for (node, outcome) in result.outcomes.iter_mut().filter(|(_, outcome)| !outcome.is_failure()) {
            if let Some(verdict) = verdicts.remove(node) {
                *outcome = verdict.with_earlier(outcome);
            }
        }
    }

    /// The health checks of an undo come from the data, whose lookups have no facts in a new clone. An undo also works without
    /// them, so broken data and dead nodes are no errors here.
    fn read_missing_facts(&self, selected: &SelectedTargets) -> Result<()> {
        let nodes = NodeSelection::names(selected.catalogue.entries.iter().map(|entry| &*entry.name));
        let Ok((catalogue, _)) = Catalogue::build_valid(&self.context.workspace, &nodes) else { return Ok(()) };
        let unread = FactSource::list_needed(&catalogue.entries).filter(|fact| !fact.is_read);
        let Some(requests) = SourceRequests::new(unread, &BTreeSet::new()).map(Arc::new) else { return Ok(()) };

        self.read_sources(&requests.build_targets(&self.context, None), requests)?;
        Ok(())
    }

    /// Plans no operations, but only the checks that this `run` has left open.
    fn plan_checks(&self, selection: &NodeSelection, run: &str) -> Result<PlannedRun> {
        let plan = NodePlan { unproven_run: Some(run.to_owned()), resumes_run: true, ..NodePlan::default() };
        let give_plan = move |_, node| std::future::ready(Ok((node, plan)));

        let limits = RolloutLimits {
            batch: vec![NodeCount::Percent(100)],
            max_failures: Some(NodeCount::Percent(100)),
            ..RolloutLimits::default()
        };
        self.plan_targets(self.select_targets(selection)?, &limits, false, |_| (), give_plan)
    }
}
