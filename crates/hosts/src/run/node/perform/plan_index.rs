//! Lookups in the plan of a node, which may have thousands of operations.

use super::watched_service::WatchedService;
use crate::catalogue::ModuleGraph;
use crate::plan::{NodePlan, Operation, Resource, ResourceId};
use crate::run::read::planned_node::PlannedNode;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use suil_base::core::OrderBy;

#[derive(Default)]
pub(crate) struct PlanIndex<'a> {
    /// The resources of the data, and those that `--prune` removes.
    resources: HashMap<ResourceId, Arc<dyn Resource>>,
    /// For each resource, the operations that its change triggers.
    reactions: HashMap<&'a ResourceId, Vec<&'a Operation>>,
    /// For each resource, the ids of the operations whose services read it.
    readers: HashMap<&'a ResourceId, Vec<usize>>,
    /// By the id of the operation.
    services: HashMap<usize, WatchedService>,
}

impl<'a> PlanIndex<'a> {
    /// The lookups that need only the plan.
    pub fn new(plan: &'a NodePlan) -> PlanIndex<'a> {
        let mut index = PlanIndex::default();
        for operation in &plan.operations {
            operation.triggered_by.iter().for_each(|id| index.reactions.entry(id).or_default().push(operation));
            let read = operation.change.service.iter().flat_map(|service| &service.reacts_to);
            read.for_each(|id| index.readers.entry(id).or_default().push(operation.id));
        }
        index
    }

    /// All lookups.
    pub fn with_resources(plan: &'a NodePlan, planned_node: &PlannedNode, modules: &ModuleGraph) -> PlanIndex<'a> {
        let mut index = PlanIndex::new(plan);
        if plan.operations.is_empty() {
            return index;
        }
        let desired = &planned_node.desired;
        for resource in desired.resources().chain(&desired.leftovers.removals()) {
            index.resources.entry(resource.id()).or_insert_with(|| resource.clone());
        }
        index.services = WatchedService::find_all(plan, desired, modules);
        index
    }

    pub fn find_resource(&self, id: &ResourceId) -> Option<&dyn Resource> {
        self.resources.get(id).map(|resource| &**resource)
    }

    /// The later operations that `operation` triggers, in order.
    pub fn list_reactions(&self, operation: &Operation) -> Vec<&'a Operation> {
        let all = operation.resources.iter().filter_map(|id| self.reactions.get(id)).flatten();
        let mut later: Vec<&Operation> = all.copied().filter(|later| later.id > operation.id).collect();
        later.order_by_key(|later| later.id);
        later.dedup_by_key(|later| later.id);
        later
    }

    /// True if the service of a later operation reads what `operation` changes.
    pub fn is_read_later(&self, operation: &Operation) -> bool {
        operation.resources.iter().filter_map(|id| self.readers.get(id)).flatten().any(|reader| *reader > operation.id)
    }

    /// The ids of the later operations that `operation` triggers, or whose services read it.
    pub fn list_readers(&self, operation: &Operation) -> BTreeSet<usize> {
        let services = operation.resources.iter().filter_map(|id| self.readers.get(id)).flatten().copied();
        let triggered = self.list_reactions(operation).into_iter().map(|later| later.id);
        services.chain(triggered).filter(|reader| *reader > operation.id).collect()
    }

    /// `None` if the operation has no service that is watched.
    pub fn find_service(&self, operation: &Operation) -> Option<&WatchedService> {
        self.services.get(&operation.id)
    }
}
