//! The state of a node, as far as its runs and the notes of this clone tell it.

use super::attention::{Attention, AttentionState};
use super::host_run_cache::CachedHostRun;
use crate::commands::workspace::list_nodes::node_row_to_plain_value;
use crate::ui::{host_runs::format_purpose, node_outcomes::format_health};
use chrono::{DateTime, Utc};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::plural::format_count;
use suil_base::core::{PlainValue, clock, shell};
use suil_hosts::catalogue::NodeRow;
use suil_hosts::run::RunMode;
use suil_hosts::run::record::run_history::{HostRunState, RecordedOutcome};
use suil_hosts::run::record::{attention_note::AttentionNote, facts_folder::find_last_read};

pub struct NodeOverview {
    pub row: NodeRow,
    /// When its facts were last read.
    pub facts: Option<DateTime<Utc>>,
    last: Option<NodeInRun>,
    /// Its last apply if that has failed, or else its newest run if that has failed.
    failure: Option<NodeInRun>,
    /// The worst first.
    pub attention: Vec<Attention>,
}

/// A run, and its result for one node.
#[derive(Clone)]
struct NodeInRun {
    run: Arc<CachedHostRun>,
    end: Arc<RecordedOutcome>,
}

impl NodeOverview {
    /// `runs` has the newest first.
    pub fn read(root: &Path, row: &NodeRow, runs: &[Arc<CachedHostRun>]) -> NodeOverview {
        let name = row.name.as_str();
        let find =
            |run: &Arc<CachedHostRun>| Some(NodeInRun { end: run.find_outcome(name)?.clone(), run: run.clone() });
        let note = AttentionNote::read(root, name);

        // A hold keeps runs off its node on purpose.
        let has_result =
            |one: &NodeInRun| !one.end.is_open() && (note.hold.is_none() || one.end.outcome != "not reached");
        let apply = runs.iter().filter(|run| run.is_apply).filter_map(find).find(has_result);
        let last = runs.iter().find_map(find);
        let failure = apply.into_iter().chain(last.clone().filter(has_result)).find(|one| one.end.is_failure());

        let is_working =
            |run: &&Arc<CachedHostRun>| run.has_state(HostRunState::Going) && !run.has_mode(RunMode::DryRun);
        let running = runs.iter().filter(is_working).filter_map(find).find(|one| one.end.is_open());

        let mut attention = Vec::from_iter(failure.as_ref().map(|one| one.explain_failure(name)));
        // A run is unproven until its checks have passed, so a node at work always is.
        if let Some(id) = note.unproven_run.as_ref().filter(|_| running.is_none()) {
            attention.push(explain_unproven(name, id, runs));
        }
        if let Some(hold) = &note.hold {
            let command = Some(format!("suil hold --lift {}", shell::quote(name)));
            attention.push(Attention { command, ..Attention::new(name, AttentionState::Held, hold.describe()) });
        }
        match (&running, &last) {
            (Some(running), _) => attention.push(running.explain_progress(name)),
            (None, Some(last)) => attention.extend(last.explain_difference(name)),
            (None, None) => {}
        }
        NodeOverview { row: row.clone(), facts: find_last_read(root, name), last, failure, attention }
    }

    /// In counts and filters, a node that was not reached is among the failed ones, as it is for `--failed`.
    pub fn has_state(&self, state: AttentionState) -> bool {
        if state == AttentionState::Failed {
            return self.failure.is_some();
        }
        self.attention.iter().any(|attention| attention.state == state)
    }

    pub fn to_plain_value(&self) -> PlainValue {
        let mut row = node_row_to_plain_value(&self.row, self.facts);
        row.set("last_run", self.last.as_ref().map(NodeInRun::to_plain_value));
        row.set("failed_run", self.failure.as_ref().map(NodeInRun::to_plain_value));
        row.set("attention", self.attention.iter().map(Attention::to_plain_value).collect::<PlainValue>());
        row
    }
}

/// The run may be that of another clone.
fn explain_unproven(node: &str, id: &str, runs: &[Arc<CachedHostRun>]) -> Attention {
    let record = runs.iter().map(|cached| &cached.run).find(|run| run.id == id);
    Attention {
        run: record.map(|run| run.id.clone()),
        since: record.map(|run| run.started()),
        command: Some(format!("suil apply --node {}", shell::quote(node))),
        ..Attention::new(node, AttentionState::Unproven, format!("the checks of run {id} have not passed"))
    }
}

impl NodeInRun {
    fn explain(&self, node: &str, state: AttentionState, reason: String) -> Attention {
        let record = &self.run.run;
        Attention { run: Some(record.id.clone()), since: Some(record.started()), ..Attention::new(node, state, reason) }
    }

    fn explain_failure(&self, node: &str) -> Attention {
        let problem = self.end.problems.first().unwrap_or(&self.end.outcome);
        let problem = problem.strip_prefix(&format!("node `{node}`: ")).unwrap_or(problem);

        let state = if self.end.outcome == "not reached" { AttentionState::NotReached } else { AttentionState::Failed };
        self.explain(node, state, format!("{problem}{}", format_health(self.end.health, true)))
    }

    fn explain_progress(&self, node: &str) -> Attention {
        let progress = match self.end.outcome.as_str() {
            "running" => format!("{} of {}", self.end.operations, format_count(self.end.planned, "operation")),
            _ => "waiting for its turn".to_owned(),
        };
        let purpose = self.run.head.as_ref().map(format_purpose).unwrap_or_default();
        self.explain(node, AttentionState::Running, format!("{progress} · {purpose}"))
    }

    fn explain_difference(&self, node: &str) -> Option<Attention> {
        let reason = match self.end.outcome.as_str() {
            "planned" if self.end.planned > 0 => format!("{} planned", format_count(self.end.planned, "operation")),
            "waiting" if self.run.is_apply => "it waits for the next round of its apply".to_owned(),
            _ => return None,
        };
        Some(self.explain(node, AttentionState::Differs, reason))
    }

    fn to_plain_value(&self) -> PlainValue {
        let (record, end) = (&self.run.run, &self.end);
        PlainValue::from_iter([
            ("id", PlainValue::from(&record.id)),
            ("started", PlainValue::from(clock::format_timestamp(record.started()))),
            ("mode", PlainValue::from(self.run.head.as_ref().map(|head| head.mode.clone()).unwrap_or_default())),
            ("outcome", PlainValue::from(&end.outcome)),
            ("operations", PlainValue::from(end.operations)),
            ("planned", PlainValue::from(end.planned)),
            ("problems", end.problems.iter().map(PlainValue::from).collect()),
        ])
    }
}
