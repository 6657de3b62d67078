//! Decides which operations of a plan keep originals.

use super::{
    Facts, NodePlan,
    node_memory::{ListState, NodeMemory},
};
use crate::resource::{Effect, FoundFile, PlannedEffects, originals::list_written_files};

/// Gives each operation the files that it is the first to change, and that suil did not make.
pub fn choose_originals(plan: &mut NodePlan, facts: &Facts) {
    if plan.operations.iter().all(|operation| operation.change.replaces.is_empty()) {
        return;
    }

    // A node that cannot store a list cannot store copies either.
    let memory = NodeMemory::read(facts);
    if memory.list_state == ListState::Unstorable {
        return;
    }

    let mut written = list_written_files(&memory.managed);
    let mut earlier = PlannedEffects::default();
    for operation in &mut plan.operations {
        for file in &operation.change.replaces {
            let is_first = file.is_folder() || !written.contains(&file.path);
            // An operation with a guard may be skipped.
            written.extend(operation.change.guard.is_none().then(|| file.path.clone()));
            // The entry of the resource itself says that suil has made the file.
            let is_listed = file.found == FoundFile::Missing
                && !earlier.may_bring_file(&file.path)
                && operation.makes_listed_resource();
            if is_first && !is_listed {
                operation.originals.push(file.clone());
            }
        }
        let brings = operation.change.brings.iter().filter(|effect| !matches!(effect, Effect::Path(_)));
        earlier.brought.extend(brings.cloned());
    }
}
