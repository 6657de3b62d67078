//! Reports other runs on the node: one that is still at work, or one that did not get to its end.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::plan::undo::JournalListing;
use crate::rules::Rule;
use suil_base::core::{Advice, NextCommand, Problem};

pub(super) fn check_lock(input: &ReviewInput<'_>) -> Vec<Concern> {
    let Some(holder) = &input.plan_evidence.lock_holder else { return Vec::new() };

    let problem = Problem::new(format!("node `{}` is locked by {holder}", input.plan.node))
        .note("this plan may be out of date once that run has ended");
    vec![Concern::new(Rule::OtherRun, problem)]
}

pub(super) fn check_finished_work(input: &ReviewInput<'_>) -> Vec<Concern> {
    input.node_evidence.finished_work.iter().map(|report| Concern::new(Rule::OtherRun, report.clone())).collect()
}

pub(super) fn check_interruption(input: &ReviewInput<'_>) -> Vec<Concern> {
    // The journal of a run that is still at work is not sealed either.
    if input.plan_evidence.lock_holder.is_some() {
        return Vec::new();
    }
    let runs = input.desired.list_names().flat_map(|name| JournalListing::read(name, input.facts).runs);
    let Some(run) = runs.max_by_key(|run| run.number).filter(|run| !run.is_sealed) else { return Vec::new() };

    let advice = Advice::for_node(&input.plan.node)
        .text("if it has broken something, ")
        .command(NextCommand::Undo(run.id.clone()))
        .text(" restores the earlier state");
    let problem = Problem::new(format!("run {} was interrupted", run.id)).advise(advice);
    vec![Concern::new(Rule::InterruptedRun, input.name_node(problem))]
}
