//! Finds each `line` without `match` whose text the user has changed: the file then has both the old line and the new one.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::plan::{ResourceId, node_memory::NodeMemory};
use crate::rules::Rule;
use std::collections::{BTreeMap, HashSet};
use suil_base::core::Problem;

pub(super) fn check_lines(input: &ReviewInput<'_>) -> Vec<Concern> {
    // The last edit of a file has its final text.
    let mut last_edits = BTreeMap::new();
    for operation in input.plan.operations.iter().filter(|one| !one.is_of_stock_module()) {
        let path = operation.resources.first().and_then(ResourceId::find_edited_file);
        last_edits.extend(path.zip(operation.change.diff.text.as_ref()));
    }
    if last_edits.is_empty() {
        return Vec::new();
    }

    let memory = NodeMemory::read(input.facts);
    let lines =
        last_edits.iter().flat_map(|(path, text)| text.after.lines().map(move |line| format!("{path}: {line}")));

    let declared: HashSet<ResourceId> = input.desired.resources().map(|resource| resource.id()).collect();

    let mut concerns = Vec::new();
    for id in lines.map(|name| ResourceId::new("line", &name)) {
        let was_declared = memory.find_note(id.as_str()).is_some_and(|note| note.declared.is_some());
        if was_declared && !declared.contains(&id) {
            let problem = Problem::new(format!("`{id}` has left the data, but stays in the file"))
                .help("to remove the line, declare it with `ensure: absent`");
            concerns.push(Concern::new(Rule::StayingLine, input.name_node(problem)));
        }
    }
    concerns
}
