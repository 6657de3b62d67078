//! The rows of the store with the words that the terminal has for them, so that the pages need no rules of their own.

use crate::ui::stack_runs::{format_plan_counts, summarize_error};
use std::collections::{HashMap, hash_map::Entry};
use suil_base::core::{PlainValue, Problem, shell};
use suil_terraform::store::{
    ApplyEnd, ChangeCounts, ChangedAddresses, DriftRow, LastApplies, ProcessLiveness, StackOutcome, StackRunMode,
    StackRunRow, StackRunState, StackState, StackStatusRow, Store,
};

pub fn outcome_to_plain_value(outcome: &StackOutcome) -> PlainValue {
    add_words(PlainValue::from_serialize(outcome), &outcome.summary, &outcome.addresses, outcome.error.as_deref())
}

/// The last check of a stack for drift.
#[derive(Clone)]
pub struct LastDriftCheck {
    pub row: DriftRow,
    /// True if the stack has been applied or destroyed since, so that what the check has found is no longer true.
    pub is_outdated: bool,
}

impl LastDriftCheck {
    pub fn judge_all(store: &dyn Store, rows: Vec<DriftRow>) -> Result<Vec<LastDriftCheck>, Problem> {
        let mut by_repo: HashMap<String, LastApplies> = HashMap::new();
        let judge = |row: DriftRow| {
            let applies = match by_repo.entry(row.repo.clone()) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(store.last_applies(&row.repo)?),
            };
            let later_end = applies.get(&row.stack).filter(|last| last.at > row.at).map(|last| last.end);
            Ok(LastDriftCheck { is_outdated: matches!(later_end, Some(ApplyEnd::Complete | ApplyEnd::Destroyed)), row })
        };
        rows.into_iter().map(judge).collect()
    }

    pub fn to_plain_value(&self) -> PlainValue {
        let mut value = drift_to_plain_value(&self.row);
        value.set("outdated", self.is_outdated);
        value
    }
}

pub fn drift_to_plain_value(drift: &DriftRow) -> PlainValue {
    add_words(PlainValue::from_serialize(drift), &drift.summary, &drift.addresses, drift.error.as_deref())
}

fn add_words(
    mut row: PlainValue,
    counts: &ChangeCounts,
    addresses: &ChangedAddresses,
    error: Option<&str>,
) -> PlainValue {
    row.set("brief", error.map_or_else(|| format_plan_counts(counts), summarize_error));
    row.set("changes", addresses.list_signed().into_iter().map(PlainValue::from).collect::<PlainValue>());
    row
}

/// The state of a run, or `unfinished` if its process was killed.
pub fn judge_run(run: &StackRunRow) -> &'static str {
    if is_abandoned(run) { "unfinished" } else { run.state.word() }
}

/// The same for a stack of the run.
pub fn judge_stack(run: &StackRunRow, stack: &StackStatusRow) -> &'static str {
    let is_at_work = matches!(stack.state, StackState::Planning | StackState::Applying);
    if is_at_work && is_abandoned(run) { "unfinished" } else { stack.state.word() }
}

fn is_abandoned(run: &StackRunRow) -> bool {
    let is_finished_plan = run.mode == StackRunMode::Plan && run.state == StackRunState::Planned;
    !run.state.is_final() && !is_finished_plan && run.process.liveness() == ProcessLiveness::Gone
}

/// The command or the comment that continues a run which has failed, or whose process is gone.
pub fn find_next_command(run: &StackRunRow, stacks: &[StackStatusRow]) -> Option<String> {
    if !is_abandoned(run) && run.state != StackRunState::Failed || run.successor.is_some() {
        return None;
    }

    match (run.mode, run.pull_request()) {
        (StackRunMode::Drift, _) => None,
        (StackRunMode::Plan, Some(_)) => Some("suil plan".to_owned()),
        (_, Some(_)) => Some("suil resume".to_owned()),
        (StackRunMode::Plan, None) => {
            let left = stacks.iter().filter(|stack| stack.state != StackState::Planned);
            let keys = Vec::from_iter(left.map(|stack| stack.stack.as_str())).join(",");
            Some(format!("suil infra plan --stacks {}", shell::quote(&keys)))
        }
        (_, None) => Some(format!("suil infra resume {}", run.id)),
    }
}
