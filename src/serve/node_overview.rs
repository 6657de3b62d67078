//! The state of a node, as far as its runs and the notes of this clone tell it.

use super::attention::{Attention, AttentionState};
use super::host_run_cache::CachedHostRun;
use super::node_history::{NodeHistory, NodeInRun};
use crate::commands::workspace::list_nodes::node_row_to_plain_value;
use chrono::{DateTime, Utc};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{PlainValue, shell};
use suil_hosts::catalogue::NodeRow;
use suil_hosts::run::record::attention_note::{AttentionNote, NotedApply, NotedFault};
use suil_hosts::run::record::facts_folder::find_last_read;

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

impl NodeOverview {
    /// `runs` has the newest first.
    pub fn read(root: &Path, row: &NodeRow, runs: &[Arc<CachedHostRun>]) -> NodeOverview {
        let name = row.name.as_str();
        let note = AttentionNote::read(root, name);
        let history = NodeHistory { node: name, runs, note: &note };
        let (failures, running) = (history.list_failures(), history.find_running());

        let mut attention = Vec::from_iter(failures.iter().map(|one| one.explain_failure(name)));
        if attention.is_empty() && running.is_none() {
            attention.extend(note.last_apply.as_ref().and_then(|apply| explain_noted_failure(name, apply, runs)));
        }
        attention
            .extend(note.unreachable.as_ref().map(|fault| explain_status(name, AttentionState::NotReached, fault)));
        attention.dedup_by_key(|one| one.state);

        attention.extend(note.failing.as_ref().map(|fault| explain_status(name, AttentionState::Failing, fault)));
        // A run is unproven until its checks have passed, so a node at work always is.
        if let Some(id) = note.unproven_run.as_ref().filter(|_| running.is_none()) {
            attention.push(explain_unproven(name, id, runs));
        }
        if let Some(hold) = &note.hold {
            let command = Some(format!("suil hold --lift {}", shell::quote(name)));
            attention.push(Attention { command, ..Attention::new(name, AttentionState::Held, hold.describe()) });
        }
        let undone = || Some(explain_undone(name, note.undone_run.as_ref()?, runs));
        attention.extend(
            running.map(|one| one.explain_progress(name)).or_else(|| history.find_difference()).or_else(undone),
        );

        NodeOverview {
            row: row.clone(),
            facts: find_last_read(root, name),
            last: history.find_last(),
            failure: failures.into_iter().next(),
            troubled_run: history.find_last_apply().and_then(|apply| apply.explain_failed_run()),
            attention,
            undone_run: note.undone_run.clone(),
        }
    }

    /// In counts and filters, a node that was not reached is among the failed ones, as it is for `--failed`.
    pub fn has_state(&self, state: AttentionState) -> bool {
        let is_meant = |found| found == state || (found, state) == (AttentionState::NotReached, AttentionState::Failed);
        self.attention.iter().any(|attention| is_meant(attention.state))
    }

    pub fn to_plain_value(&self) -> PlainValue {
        let mut row = node_row_to_plain_value(&self.row, self.facts);
        row.set("last_run", self.last.as_ref().map(NodeInRun::to_plain_value));
        row.set("failed_run", self.failure.as_ref().map(NodeInRun::to_plain_value));
        row.set("attention", self.attention.iter().map(Attention::to_plain_value).collect::<PlainValue>());
        row
    }
}

/// A failed apply that this clone has no record of, or whose record has another name for the node.
fn explain_noted_failure(node: &str, apply: &NotedApply, runs: &[Arc<CachedHostRun>]) -> Option<Attention> {
    let attention = Attention::new(node, AttentionState::Failed, apply.failure.clone()?);
    let is_recorded = runs.iter().any(|cached| cached.run.id == apply.id && cached.find_outcome(node).is_some());
    (!is_recorded).then(|| Attention { since: DateTime::from_timestamp(apply.started, 0), ..attention })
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

/// Another clone may have made the run, and then only that clone has its record.
fn add_run(attention: Attention, id: &str, runs: &[Arc<CachedHostRun>]) -> Attention {
    let record = runs.iter().map(|cached| &cached.run).find(|run| run.id == id);
    Attention { run: record.map(|run| run.id.clone()), since: record.map(|run| run.started()), ..attention }
}
