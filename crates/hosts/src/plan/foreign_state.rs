//! Finds the operations that overwrite a file or an account in a state that suil has not given it.

use super::{Facts, NodePlan, Operation};
use crate::resource::node_memory::{NodeMemory, digest_declaration, name_subject};
use crate::resource::{OperationVerb, Reach, Resource};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct ForeignState {
    pub module: String,
    pub resource: String,
    /// True if suil has applied the resource before, so another program has changed it since.
    pub is_drift: bool,
}

/// `desired` has the resources of the run.
pub fn find_foreign_states(plan: &NodePlan, desired: &[&Arc<dyn Resource>], facts: &Facts) -> Vec<ForeignState> {
    let memory = NodeMemory::read(facts);
    let mut found = Vec::new();

    let resources_by_id: HashMap<_, _> = desired.iter().rev().map(|resource| (resource.id(), resource)).collect();
    let overwriting = plan.operations.iter().filter(|operation| overwrites_something(operation));

    for (operation, id) in overwriting.flat_map(|operation| operation.resources.iter().map(move |id| (operation, id))) {
        let Some(&resource) = resources_by_id.get(id) else { continue };
        if !matches!(resource.id().footprint().reach, Reach::Paths | Reach::Accounts | Reach::Keys(_)) {
            continue;
        }

        // The digest of a declaration does not cover the content of a file or a block.
        let declared = memory.find_note(&name_subject(&***resource)).and_then(|note| note.declared.as_ref());
        let has_content = resource.declaration().content.is_some();
        let has_new_content = operation.change.diff.text.as_ref().is_some_and(|text| has_content || !text.shared);
        let digests = [false, true].map(|has_secret| digest_declaration(&***resource, has_secret, facts));
        let has_same_data = declared.is_some_and(|declared| digests.contains(declared)) && !has_new_content;

        let is_drift = has_same_data || operation.hand_edit.is_some();
        if is_drift || declared.is_none() {
            found.push(ForeignState {
                module: operation.module.clone(),
                resource: resource.id().to_string(),
                is_drift,
            });
        }
    }
    found
}

/// False for a new resource, a reaction, and an edit that only adds lines.
fn overwrites_something(operation: &Operation) -> bool {
    let edit = operation.change.diff.text.as_ref().filter(|text| text.shared);
    let only_adds = edit.is_some_and(|text| {
        let new_lines: HashSet<&str> = text.after.lines().collect();
        text.before.lines().all(|old| new_lines.contains(old))
    });

    matches!(operation.change.verb, OperationVerb::Change | OperationVerb::Remove)
        && !operation.subjects.is_empty()
        && !only_adds
}
