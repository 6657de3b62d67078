//! Finds the stacks that need attention.

use super::attention::{Attention, AttentionState};
use crate::ui::{
    stack_runs::{REASON_WIDTH, format_plan_counts, summarize_error},
    terminal_text::cut_line,
};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::Problem;
use suil_base::core::plural::format_count;
use suil_terraform::stacks::LeftBehindStack;
use suil_terraform::store::{
    AuditAction, AuditEntry, DriftRow, DriftState, ProcessLiveness, StackRunFilter, StackRunMode, StackRunState, Store,
    StoreLock,
};

/// The number of failed applies that are searched for stacks which have not recovered.
const FAILED_RUNS: u32 = 50;

/// The stacks that have failed in their last apply, be it while it was planned.
pub fn list_failed_stacks(store: &dyn Store, repos: Option<Vec<String>>) -> Result<Vec<Attention>, Problem> {
    let (mode, state) = (Some(StackRunMode::Apply), Some(StackRunState::Failed));
    let filter = StackRunFilter { repos, mode, state, limit: Some(FAILED_RUNS), ..StackRunFilter::default() };

    let mut failed = BTreeMap::new();
    for run in store.runs(&filter)? {
        for outcome in store.outcomes(&run.id)? {
            let Some(error) = &outcome.error else { continue };
            if store.last_outcome(&run.repo, &outcome.stack, outcome.phase)?.is_some_and(|last| last.run == run.id) {
                let attention = Attention::new(&outcome.stack, AttentionState::Failed, summarize_error(error));
                let attention = Attention { run: Some(run.id.clone()), since: Some(outcome.ended), ..attention };
                failed.entry((run.repo.clone(), outcome.stack)).or_insert(attention);
            }
        }
    }
    Ok(failed.into_values().collect())
}

/// The entries of the audit log that tell what the results of a run do not: a failed hook, and a failure before a `resume`.
pub fn list_incidents(store: &dyn Store, run: &str) -> Result<Vec<AuditEntry>, Problem> {
    let mut entries = store.audit(None, Some(run), u32::MAX)?;
    entries.retain(|entry| matches!(entry.action, AuditAction::Resume | AuditAction::HookFailed));
    Ok(entries)
}

/// The stacks whose last apply has succeeded, but not the hook after it.
pub fn list_failed_hooks(store: &dyn Store, repo: &str) -> Result<Vec<Attention>, Problem> {
    let applies = store.last_applies(repo)?;
    // Ids sort by their time.
    let runs = BTreeSet::from_iter(applies.values().map(|last| last.run.as_str()));

    let mut failed = Vec::new();
    for run in runs.into_iter().rev().take(FAILED_RUNS as usize) {
        for entry in list_incidents(store, run)?.into_iter().filter(|entry| entry.action == AuditAction::HookFailed) {
            if applies.get(&entry.stack).is_some_and(|last| last.run == run) {
                let reason = cut_line(entry.reason.lines().next().unwrap_or_default(), REASON_WIDTH);
                let attention = Attention::new(&entry.stack, AttentionState::Failed, reason);
                failed.push(Attention { run: entry.run, since: Some(entry.at), ..attention });
            }
        }
    }
    Ok(failed)
}

/// Returns `None` for a stack that is clean.
pub fn explain_drift(drift: &DriftRow) -> Option<Attention> {
    let (state, reason) = match drift.state {
        DriftState::Clean => return None,
        DriftState::Drifted => {
            let mut changes = drift.addresses.list_signed();
            let outputs = drift.summary.output_changes as usize;
            changes.extend((outputs > 0).then(|| format_count(outputs, "output")));
            let reason = if changes.is_empty() { format_plan_counts(&drift.summary) } else { changes.join("; ") };
            (AttentionState::Drifted, cut_line(&reason, REASON_WIDTH))
        }
        state => {
            let reason = drift.error.as_deref().map_or_else(|| state.word().replace('_', " "), summarize_error);
            (AttentionState::Unchecked, reason)
        }
    };
    Some(Attention { since: Some(drift.since), ..Attention::new(&drift.stack, state, reason) })
}

pub fn explain_lock(lock: &StoreLock) -> Attention {
    let mut reason = format!("by {}", lock.who);
    if !lock.reason.is_empty() {
        reason += &format!(": {}", lock.reason);
    }

    let is_left_over = lock.liveness() == ProcessLiveness::Gone;
    if is_left_over {
        reason += "; its process no longer exists";
    }
    Attention {
        run: Some(lock.run.clone()),
        since: Some(lock.taken),
        command: is_left_over.then(|| format!("suil infra resume {}", lock.run)),
        ..Attention::new(&lock.stack, AttentionState::Locked, reason)
    }
}

pub fn explain_left_behind(stack: &LeftBehindStack) -> Attention {
    let attention = Attention::new(&stack.key, AttentionState::LeftBehind, stack.describe().to_owned());
    Attention { command: Some(stack.format_command()), ..attention }
}
