//! Follows `needs` and triggers, to find what a health check depends on and what an irreversible operation builds on.

use super::{NodePlan, Operation};
use crate::resource::{Resource, ResourceId, UndoLimit};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// For each resource, the resources that it needs or that trigger it.
pub(super) struct ResourceInputs(HashMap<ResourceId, Vec<ResourceId>>);

impl ResourceInputs {
    pub fn new<'a>(resources: impl Iterator<Item = &'a Arc<dyn Resource>>) -> ResourceInputs {
        let mut inputs: HashMap<ResourceId, Vec<ResourceId>> = HashMap::new();
        for resource in resources {
            let triggers = resource.triggers().into_iter().map(|trigger| trigger.on);
            inputs.entry(resource.id()).or_default().extend(triggers.chain(resource.needs()));
        }
        ResourceInputs(inputs)
    }

    /// The direct and indirect inputs. Services are left out: a migration needs its database server, but does not build on its files.
    pub fn list_all(&self, id: &ResourceId) -> BTreeSet<ResourceId> {
        let mut found = BTreeSet::new();
        let mut unvisited = vec![id];

        while let Some(id) = unvisited.pop() {
            for input in self.0.get(id).into_iter().flatten() {
                if input.footprint().units.is_empty() && found.insert(input.clone()) {
                    unvisited.push(input);
                }
            }
        }
        found
    }

    fn list_dependents(&self, id: &ResourceId) -> impl Iterator<Item = ResourceId> {
        self.0.iter().filter(move |(_, inputs)| inputs.contains(id)).map(|(dependent, _)| dependent.clone())
    }
}

/// Sets [`Operation::builds_on`].
pub(super) fn mark_irreversible_operations(plan: &mut NodePlan, resources: &[Arc<dyn Resource>]) {
    let inputs = std::cell::LazyCell::new(|| ResourceInputs::new(resources.iter()));
    let is_irreversible = |operation: &&mut Operation| match operation.change.undo.limit {
        _ if operation.change.traits.is_irreversible => true,
        _ if operation.is_of_stock_module() => false,
        Some(UndoLimit::Final(_)) => true,
        Some(UndoLimit::Part(_)) => operation.runs_program() && operation.change.action.layer.is_none(),
        _ => false,
    };

    for operation in plan.operations.iter_mut().filter(is_irreversible) {
        let mut related: BTreeSet<ResourceId> = operation.triggered_by.iter().cloned().collect();
        for id in &operation.resources {
            related.extend(inputs.list_all(id));
            // A release that goes live after its migration belongs to the migration as much as one that comes before it.
            related.extend(inputs.list_dependents(id));
        }
        operation.builds_on = Some(related);
    }
}
