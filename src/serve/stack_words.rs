//! The rows of the store with the words that the terminal has for them, so that the pages need no rules of their own.

use crate::ui::stack_runs::format_plan_counts;
use crate::ui::terminal_text::cut_line;
use suil_base::core::{PlainValue, shell};
use suil_terraform::store::{
    ChangeCounts, ChangedAddresses, DriftRow, ProcessLiveness, StackOutcome, StackRunMode, StackRunRow, StackRunState,
    StackState, StackStatusRow,
};

/// The width of a reason in a list.
pub const REASON_WIDTH: usize = 200;

/// Terraform's first error, or else the first line.
pub fn summarize_error(error: &str) -> String {
    let first = error.split_once("Error: ").map_or(error, |(_, rest)| rest);
    cut_line(first.trim().lines().next().unwrap_or_default(), REASON_WIDTH)
}

pub fn outcome_to_plain_value(outcome: &StackOutcome) -> PlainValue {
    add_words(PlainValue::from_serialize(outcome), &outcome.summary, &outcome.addresses, outcome.error.as_deref())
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

/// The command or the comment that continues a run which has failed, or whose process is gone.
pub fn find_next_command(run: &StackRunRow, stacks: &[StackStatusRow]) -> Option<String> {
    let is_abandoned = run.ended.is_none() && run.process.liveness() == ProcessLiveness::Gone;
    if !is_abandoned && run.state != StackRunState::Failed || run.successor.is_some() {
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
