//! What a node remembers with each operation of an undo, so that the next plan is right wherever the undo stops.
//!
//! An entry of the list returns before its resource does. An entry whose resource is removed stays until the end: that is harmless,
//! and a rollback of the undo may bring the resource back.

use super::UndoPlanner;
use crate::plan::Operation;
use crate::plan::leftovers::PRUNE_MODULE;
use crate::resource::ResourceId;
use crate::resource::node_memory::{MemoryUpdate, PendingTrigger};
use std::collections::{BTreeMap, HashMap};

#[derive(Clone, Debug, Default)]
pub struct UndoMemory {
    pub before: MemoryUpdate,
    pub after: MemoryUpdate,
}

impl UndoPlanner<'_> {
    pub(super) fn add_memory(&mut self) {
        // The first operation for each step of the run.
        let mut first_operations: BTreeMap<usize, usize> = BTreeMap::new();
        for (index, source) in self.plan.sources.iter().enumerate() {
            first_operations.entry(*source).or_insert(index);
        }
        for (step, first) in &self.plan.joined_steps {
            if let Some(index) = first_operations.get(first).copied() {
                first_operations.entry(*step).or_insert(index);
            }
        }

        let mut steps = Vec::from_iter(first_operations.into_iter().map(|(step, index)| (index, step)));
        steps.sort_unstable();
        self.return_entries(&steps);
        self.owe_commands(&steps);
        owe_reactions(&mut self.plan.operations);
    }

    /// `steps` has the index of an operation with each step of the run that it begins to undo.
    fn return_entries(&mut self, steps: &[(usize, usize)]) {
        for (index, id) in steps {
            let Some((step, operation)) = self.find_step(*id).zip(self.plan.operations.get_mut(*index)) else {
                continue;
            };
            step.dropped_entries.iter().for_each(|entry| operation.undo_memory.before.add_made(entry.clone(), None));
        }
    }

    /// A triggered command must run again once its cause is taken back: in this undo, or else in the next apply.
    fn owe_commands(&mut self, steps: &[(usize, usize)]) {
        for (index, cause) in steps.iter().filter_map(|(index, id)| Some((*index, self.report.steps.get(id)?))) {
            for (id, command) in cause.readers.iter().filter_map(|id| Some((id, self.report.steps.get(id)?))) {
                let Some(resource) = command.resource.as_ref().filter(|_| command.reaction.is_none()) else { continue };
                let is_left_to_apply = self.plan.pending_commands.has_trigger(&command.module, resource.as_str());
                let repetition = self.plan.sources.iter().rposition(|source| source == id);
                let repetition = repetition.filter(|later| *later > index);
                if !is_left_to_apply && repetition.is_none() {
                    continue;
                }

                if let Some(operation) = self.plan.operations.get_mut(index) {
                    let trigger = PendingTrigger::after_undo(&cause.title);
                    operation.undo_memory.before.add_trigger(&command.module, resource.as_str(), &trigger);
                }
                if let Some(operation) = repetition.and_then(|later| self.plan.operations.get_mut(later)) {
                    operation.undo_memory.after.complete_trigger(&command.module, resource.as_str());
                }
            }
        }
    }
}

/// The reload or restart of a service is pending from the first change that it must read. It belongs to no module, since the data may
/// no longer have the service.
fn owe_reactions(operations: &mut [Operation]) {
    let mut first_changes: HashMap<ResourceId, usize> = HashMap::new();
    let mut debts = Vec::new();

    for (index, operation) in operations.iter().enumerate() {
        let read = operation.change.service.iter().flat_map(|service| &service.reacts_to);
        if let Some(first) = read.filter_map(|id| first_changes.get(id).copied()).min()
            && let Some(cause) = operations.get(first)
        {
            let trigger = PendingTrigger::between(&cause.change, &operation.change);
            debts.push((first, index, operation.resource(), trigger));
        }
        for id in &operation.resources {
            first_changes.entry(id.clone()).or_insert(index);
        }
    }

    for (first, reaction, service, trigger) in debts {
        if let Some(cause) = operations.get_mut(first) {
            cause.undo_memory.before.add_trigger(PRUNE_MODULE, &service, &trigger);
        }
        if let Some(reaction) = operations.get_mut(reaction) {
            reaction.undo_memory.after.complete_trigger(PRUNE_MODULE, &service);
        }
    }
}
