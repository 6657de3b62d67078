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
use suil_hosts::run::record::{
    attention_note::{AttentionNote, NotedFault},
    facts_folder::find_last_read,
};

pub struct NodeOverview {
    pub row: NodeRow,
    /// When its facts were last read.
    pub facts: Option<DateTime<Utc>>,
    last: Option<NodeInRun>,
    /// Its last apply if that has failed and is not settled, or else its newest run if that has failed.
    failure: Option<NodeInRun>,
    /// Its last apply, if that has changed the node, and has then failed for a reason of its own such as a hook.
    pub troubled_run: Option<Attention>,
    /// The worst first.
    pub attention: Vec<Attention>,
    /// The run that a colleague has undone on it, as `suil status` has found.
    pub undone_run: Option<String>,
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
        let last_apply = runs.iter().filter(|run| run.is_apply).find_map(find);
        let troubled_run = last_apply.and_then(|apply| apply.explain_failed_run());

        // If a plan finds nothing to do, a colleague has repaired the node, or the data was taken back.
        let is_decisive = |one: &NodeInRun| has_result(one) && (one.run.is_apply || one.end.outcome == "nothing to do");
        let apply = runs.iter().filter(|run| run.is_apply || run.is_whole_plan()).filter_map(find).find(is_decisive);
        let last = runs.iter().find_map(find);
        let failure = apply.into_iter().chain(last.clone().filter(has_result)).find(|one| one.end.is_failure());

        let is_working =
            |run: &&Arc<CachedHostRun>| run.has_state(HostRunState::Going) && !run.has_mode(RunMode::DryRun);
        let running = runs.iter().filter(is_working).filter_map(find).find(|one| one.end.is_open());

        let mut attention = Vec::from_iter(failure.as_ref().map(|one| one.explain_failure(name)));
        let unreachable = note.unreachable.as_ref().filter(|_| failure.is_none());
        attention.extend(unreachable.map(|fault| explain_status(name, AttentionState::NotReached, fault)));
        attention.extend(note.failing.as_ref().map(|fault| explain_status(name, AttentionState::Failing, fault)));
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
            (None, last) => {
                let difference = last.as_ref().and_then(|last| last.explain_difference(name));
                attention.extend(difference.or_else(|| Some(explain_undone(name, note.undone_run.as_ref()?, runs))));
            }
        }
        NodeOverview {
            row: row.clone(),
            facts: find_last_read(root, name),
            last,
            failure,
            troubled_run,
            attention,
            undone_run: note.undone_run,
        }
    }

    /// In counts and filters, a node that was not reached is among the failed ones, as it is for `--failed`.
    pub fn has_state(&self, state: AttentionState) -> bool {
        if state == AttentionState::Failed {
            return self.failure.is_some() || self.has_state(AttentionState::NotReached);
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

fn explain_status(node: &str, state: AttentionState, fault: &NotedFault) -> Attention {
    Attention {
        since: DateTime::parse_from_rfc3339(&fault.seen).ok().map(|seen| seen.to_utc()),
        command: Some(format!("suil status --node {}", shell::quote(node))),
        ..Attention::new(node, state, fault.reason.clone())
    }
}

fn explain_unproven(node: &str, id: &str, runs: &[Arc<CachedHostRun>]) -> Attention {
    let attention = Attention::new(node, AttentionState::Unproven, format!("the checks of run {id} have not passed"));
    Attention { command: Some(format!("suil apply --node {}", shell::quote(node))), ..add_run(attention, id, runs) }
}

fn explain_undone(node: &str, id: &str, runs: &[Arc<CachedHostRun>]) -> Attention {
    add_run(Attention::new(node, AttentionState::Undone, format!("run {id} was undone")), id, runs)
}

/// The run may be that of another clone, which has its record.
fn add_run(attention: Attention, id: &str, runs: &[Arc<CachedHostRun>]) -> Attention {
    let record = runs.iter().map(|cached| &cached.run).find(|run| run.id == id);
    Attention { run: record.map(|run| run.id.clone()), since: record.map(|run| run.started()), ..attention }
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

    /// The failure of a run that this node does not show, because it is done.
    fn explain_failed_run(&self) -> Option<Attention> {
        let head = self.run.head.as_ref().ok().filter(|head| head.judge() == "failed" && self.end.outcome == "done")?;
        Some(self.explain(&head.id, AttentionState::Failed, head.problems.first()?.clone()))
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
        if let Some((id, _)) = self.run.undone_runs.iter().find(|(_, undone_on)| undone_on == node) {
            return Some(self.explain(node, AttentionState::Undone, format!("run {id} was undone")));
        }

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
