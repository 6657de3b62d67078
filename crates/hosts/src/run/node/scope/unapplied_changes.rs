//! Changes of the access that a run has written, but that no daemon has applied when the run stops.

use crate::plan::{NodePlan, Operation};

/// The part of a stopped run that must be undone. The guarded changes before it are proven, and stay.
pub(crate) struct UnappliedChanges {
    /// The ids of the changes, and of the operations that have begun to apply them.
    pub operations: Vec<usize>,
    /// The resources that were changed.
    pub resources: Vec<String>,
}

impl UnappliedChanges {
    /// Returns them for a run that did not complete the operation `end`. The operations `undone` are undone already.
    pub fn find(plan: &NodePlan, end: usize, undone: &[usize]) -> Option<UnappliedChanges> {
        let guarded = || plan.operations.iter().filter(|operation| operation.change.guards_access);
        // This is asked after each guarded operation, and few of them read anything.
        let may_read = |reader: &&Operation| reader.change.service.is_some() || !reader.triggered_by.is_empty();
        let readers = Vec::from_iter(guarded().filter(|reader| reader.id >= end).filter(may_read));

        let mut changes = UnappliedChanges { operations: Vec::new(), resources: Vec::new() };
        let mut modules: Vec<&String> = Vec::new();
        for operation in guarded().filter(|operation| operation.id <= end && !undone.contains(&operation.id)) {
            let reader = readers.iter().find(|reader| operation.id < end && applies(reader, operation));
            if let Some(reader) = reader {
                modules.push(&reader.module);
                changes.resources.push(operation.resource());
            }
            if reader.is_some() || modules.contains(&&operation.module) {
                changes.operations.push(operation.id);
            }
        }
        (!changes.operations.is_empty()).then_some(changes)
    }
}

/// True if `reader` puts the change of `writer` in force.
pub(crate) fn applies(reader: &Operation, writer: &Operation) -> bool {
    let read_at_start = reader.change.service.iter().flat_map(|service| &service.reacts_to);
    reader.triggered_by.iter().chain(read_at_start).any(|id| writer.resources.contains(id))
}
