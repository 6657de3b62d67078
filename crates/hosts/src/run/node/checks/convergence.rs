//! Compares a node with its data after the last operation, and records its facts.

use crate::node::ScriptAnswer;
use crate::plan::node_memory::escape_word;
use crate::plan::{OutputFilter, ServiceReport, ServiceReports, crashing_units};
use crate::run::history::undone_changes::build_author_script;
use crate::run::node::NodeRun;
use crate::run::node::journal::read_runs;
use crate::run::node::perform::{managed_updates, pending_triggers::PendingTriggers};
use crate::run::read::{fact_requests, planned_node::PlannedUndo};
use crate::run::record::facts_folder::FactsFolder;
use crate::run::{HostRunEvent, RunMode};
use std::time::{Duration, Instant};
use suil_base::core::{Advice, Problem, Problems, shell};

/// How long a node may take to report why services are not running.
const REPORT_LIMIT: Duration = Duration::from_secs(30);

impl NodeRun<'_> {
    /// Returns the remaining differences, and completes the lists of the node.
    pub(crate) async fn check_convergence(&mut self, pending: &mut PendingTriggers, began: Instant) -> Problems {
        let mut problems = self.compare_with_data(began).await;
        problems.extend(pending.clear(self).await);
        problems.extend(self.finish_undo().await.err());

        if self.plan.operations.is_empty() && self.plan.undo.is_none() {
            problems.extend(managed_updates::update_idle_node(self, !problems.is_empty()).await);
        }
        if problems.is_empty() {
            problems.extend(self.check_usual_login().await);
        }
        problems
    }

    /// Compares the node with its saved state after the last operation of an undo. Then the run leaves the journal.
    async fn finish_undo(&mut self) -> Result<(), Problem> {
        let Some(PlannedUndo { run, last_script, .. }) = &self.planned_node.undo else { return Ok(()) };
        let node = &self.plan.node;
        let session = &mut self.planned_node.session;

        if !self.plan.operations.is_empty()
            && let Some(undo) = &self.plan.undo
            && let Some(problem) = undo.explain_differences(node, &read_runs::read_report(session, run).await?)
        {
            return Err(problem.advise(Advice::for_node(node).repeat_after("run ").text(" to continue")));
        }

        let is_users_undo = self.runner.options.mode == RunMode::Undo && !self.is_automatic_undo;
        let author = if is_users_undo { build_author_script(self.runner, node, &run.id) } else { String::new() };
        let script = format!("journal_node={}\n{author}{last_script}", shell::quote(&escape_word(node)));
        read_runs::read_journal(session, &script).await?;
        self.state.inherited.runs.retain(|id| *id != run.id);
        Ok(())
    }

    /// Records the current facts of a node that failed. The recorded signatures do not change.
    pub(crate) async fn record_failed_node(&mut self, pending: &PendingTriggers) -> Problems {
        if let Err(problems) = fact_requests::refresh_facts(self.runner, self.plan, self.planned_node).await {
            return problems;
        }
        self.record_facts(false, pending);
        Problems::new()
    }

    /// Reads the facts of the changed modules again, records them, and returns the remaining differences.
    async fn compare_with_data(&mut self, began: Instant) -> Problems {
        if !self.plan.operations.is_empty() {
            self.report_phase("checking");
            if let Err(problems) = fact_requests::refresh_facts(self.runner, self.plan, self.planned_node).await {
                return problems;
            }
        }

        let NodeRun { runner, plan, planned_node, output_filter, .. } = self;
        crashing_units::clear_restart_counts(&mut planned_node.facts, |unit| plan.restarts_unit(unit));
        let remaining = planned_node.desired.plan_again(&planned_node.facts, plan);
        let mut services = ServiceReports::default();
        if let Some(script) = ServiceReports::build_script(&remaining, began.elapsed().as_secs() + 1) {
            match planned_node.session.run("checking why services are not running", &script, REPORT_LIMIT).await {
                Ok(output) => {
                    services.0.extend(output.answers.into_iter().filter_map(|answer| to_report(answer, output_filter)))
                }
                Err(failure) => return vec![*failure.problem],
            }
        }

        let facts = &planned_node.facts;
        let collected = &planned_node.collected;
        let mut problems = planned_node.desired.check(facts, collected, plan, &remaining, &services);
        if !plan.operations.is_empty() && problems.is_empty() {
            problems = runner.context.publish_changes(planned_node);
        }

        // Every operation was performed, so no trigger is pending.
        self.record_facts(problems.is_empty(), &PendingTriggers::empty());
        problems
    }

    /// Writes `facts/`. A failure does not change the result of the node.
    fn record_facts(&self, applied: bool, pending: &PendingTriggers) {
        let NodeRun { runner, planned_node, .. } = self;
        let context = &runner.context;
        let folder = FactsFolder::for_writing(&context.workspace, &planned_node.node);
        for (module_state, report) in planned_node.desired.reports(&planned_node.facts, &planned_node.collected) {
            let signature = applied.then_some(module_state.signature.as_str());
            let record = pending.to_module_record(planned_node, &module_state.name, signature);
            if let Err(problem) = folder.write_module(module_state, report, &record, context.vault.mask()) {
                runner.observer.event(&HostRunEvent::RecordFailed { problem: &problem });
            }
        }
    }
}

/// Returns the unit that an answer is about, and the reason why it is not running.
fn to_report(answer: ScriptAnswer, filter: &OutputFilter) -> Option<(String, ServiceReport)> {
    match answer {
        ScriptAnswer::ServiceSkipped { unit, text } => Some((unit, ServiceReport::Skipped(text))),
        ScriptAnswer::ServiceEnded { unit, text } => {
            Some((unit, ServiceReport::Stopped(text.iter().map(|line| filter.filter_program_output(line)).collect())))
        }
        _ => None,
    }
}
