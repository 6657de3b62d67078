//! Finds the operations that change what another node on the same machine manages.

use crate::plan::Operation;
use crate::plan::node_memory::NodeMemory;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

const NAMED_OPERATIONS: usize = 10;

pub(super) fn check_neighbours(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for neighbour in &input.plan_evidence.neighbours {
        let contested = input.plan.operations.iter().filter(|operation| is_managed_in(&neighbour.memory, operation));
        let titles = Vec::from_iter(contested.take(NAMED_OPERATIONS).map(|operation| &operation.change.title));
        if titles.is_empty() {
            continue;
        }

        let origin = neighbour.workspace.as_ref().map(|name| format!(" in the workspace {name}")).unwrap_or_default();
        let what = format!("this plan changes what `{}`{origin} manages on the same machine", neighbour.name);
        let problem = titles
            .into_iter()
            .fold(Problem::new(what), Problem::note)
            .help("declare each resource for only one of the two, or they will keep overwriting each other");
        concerns.push(Concern::new(Rule::ContestedResource, input.name_node(problem)));
    }
    concerns
}

/// The list of an older version has no notes. A triggered operation has no subjects.
fn is_managed_in(memory: &NodeMemory, operation: &Operation) -> bool {
    operation.subjects.iter().any(|subject| match memory.find_note(subject) {
        Some(note) => note.declared.is_some(),
        None => operation.resources.iter().any(|id| memory.managed.contains(id)),
    })
}
