//! Finds the records that this run cannot keep: on the node, or in the workspace.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::plan::undo::explain_full_journal;
use crate::resource::node_tools::{LIST_TOOL, lacks_tool};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_list_tool(input: &ReviewInput<'_>) -> Vec<Concern> {
    if input.plan.operations.is_empty() || !lacks_tool(input.facts, LIST_TOOL) {
        return Vec::new();
    }

    let problem = Problem::new(format!("the node has no {LIST_TOOL}, so suil cannot record what it creates there"))
        .help("install it; until then, `--prune` does not know the new resources");
    vec![Concern::new(Rule::MissingListTool, input.name_node(problem))]
}

/// The plan is based on the facts in memory, and the next run reads them again.
pub(super) fn check_facts_folder(input: &ReviewInput<'_>) -> Vec<Concern> {
    let failures = input.plan_evidence.unwritten_facts.iter();
    failures.map(|failure| Concern::new(Rule::UnwrittenFacts, failure.clone())).collect()
}

pub(super) fn check_journal_room(input: &ReviewInput<'_>) -> Vec<Concern> {
    if !input.plan_evidence.is_journal_full {
        return Vec::new();
    }
    vec![Concern::new(Rule::FullJournal, explain_full_journal(&input.plan.node))]
}
