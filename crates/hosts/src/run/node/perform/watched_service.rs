//! A service that is watched after its start while later operations go on, and the operations that wait for its verdict.

use super::plan_index::PlanIndex;
use crate::catalogue::ModuleGraph;
use crate::plan::implied_triggers::has_similar_name;
use crate::plan::{DesiredState, NodePlan, Operation, OperationVerb, Reach, ResourceId, ServiceStep};
use crate::run::node::scope::service_rollback;
use std::collections::{HashMap, HashSet};

#[derive(Default)]
pub(crate) struct WatchedService {
    /// Its own resources, those that it reads, and all that need it, also through others.
    resources: HashSet<ResourceId>,
    /// The modules that require a module which declares it.
    modules: HashSet<String>,
    /// The paths that a rollback restores.
    paths: HashSet<String>,
    unit: String,
    /// True if it is only started, and the data says nothing about its settings.
    pub is_unconfigured: bool,
}

impl WatchedService {
    /// Returns the watched services of a plan, by the id of the operation.
    pub fn find_all(plan: &NodePlan, desired: &DesiredState, graph: &ModuleGraph) -> HashMap<usize, WatchedService> {
        let mut dependents: HashMap<ResourceId, Vec<ResourceId>> = HashMap::new();
        for resource in desired.resources() {
            resource.needs().into_iter().for_each(|need| dependents.entry(need).or_default().push(resource.id()));
        }
        let watch = |operation: &Operation| {
            let service = operation.change.service.as_ref()?;
            let changes = service_rollback::find_unproven_changes(operation, plan);
            // A process that continues with known files needs no proof.
            if service.is_reload && changes.is_empty() {
                return None;
            }
            let mut resources: HashSet<ResourceId> = HashSet::new();
            let mut open: Vec<&ResourceId> = operation.resources.iter().collect();
            while let Some(id) = open.pop() {
                if resources.insert(id.clone()) {
                    open.extend(dependents.get(id).into_iter().flatten());
                }
            }
            resources.extend(service.reacts_to.iter().cloned());
            let paths =
                changes.iter().flat_map(|change| &change.resources).flat_map(|id| id.footprint().paths).collect();
            let modules = find_requiring_modules(operation, desired, graph);
            let (unit, is_unconfigured) =
                (service.unit.clone(), plan.undo.is_none() && starts_as_packaged(operation, desired));
            Some((operation.id, WatchedService { resources, modules, paths, unit, is_unconfigured }))
        };
        plan.operations.iter().filter_map(watch).collect()
    }

    /// True if a rollback of this service would leave the other one with some old files and some new ones.
    fn would_mix_files_of(&self, other: &WatchedService) -> bool {
        !other.paths.is_disjoint(&self.paths) && !other.paths.is_subset(&self.paths)
    }

    /// True if `later` must not start before the verdict about the service of `own`.
    pub fn holds_back(&self, own: &Operation, later: &Operation, index: &PlanIndex<'_>) -> bool {
        let is_related = |id: &ResourceId| {
            let footprint = id.footprint();
            self.resources.contains(id)
                || footprint.units.contains(&self.unit)
                || footprint.paths.iter().any(|path| self.paths.contains(path))
        };
        waits_for_all_services(later, index)
            || later.list_modules().any(|module| self.modules.contains(module))
            || later.resources.iter().any(is_related)
            || index.find_service(later).is_some_and(|other| self.would_mix_files_of(other))
            || later.triggered_by.iter().any(|id| own.resources.contains(id))
            // The verdict removes the pending trigger of the service, which this operation would request again.
            || index.list_reactions(later).iter().any(|reaction| reaction.resources == own.resources)
    }
}

fn starts_as_packaged(operation: &Operation, desired: &DesiredState) -> bool {
    let Some(service) = &operation.change.service else { return false };

    // Only a service without any trigger gets a plain start. An instance always has settings of its own.
    let is_plain_start = operation.change.action.has_service_step(&[ServiceStep::Start])
        && operation.triggered_by.is_empty()
        && service.checks.is_empty()
        && !service.unit.contains('@');
    let is_of_service = |path: String| has_similar_name(&path, &service.unit) || path.contains(&service.unit);
    is_plain_start && !desired.resources().flat_map(|resource| resource.id().footprint().paths).any(is_of_service)
}

fn find_requiring_modules(operation: &Operation, desired: &DesiredState, graph: &ModuleGraph) -> HashSet<String> {
    let declaring = desired.parts.iter().filter(|module| operation.resources.iter().any(|id| module.declares(id)));
    let declaring: Vec<&String> = declaring.map(|module| &module.name).collect();
    let requires = |name: &&String| {
        graph
            .order(std::slice::from_ref(name))
            .iter()
            .any(|required| required != *name && declaring.contains(&required))
    };
    desired.parts.iter().map(|module| &module.name).filter(requires).cloned().collect()
}

/// True for a removal, and for an operation that may use any service: a command, a database, a mount, a reboot.
fn waits_for_all_services(operation: &Operation, index: &PlanIndex<'_>) -> bool {
    let change = &operation.change;
    let is_unwanted = |id: &ResourceId| index.find_resource(id).is_some_and(|resource| !resource.is_wanted());
    let may_use_any = |id: &ResourceId| {
        let footprint = id.footprint();
        match footprint.reach {
            Reach::Program => true,
            Reach::Node => footprint.units.is_empty() && !change.action.changes_packages(),
            Reach::Paths | Reach::Accounts | Reach::Keys(_) | Reach::Unit(_) => false,
        }
    };
    change.verb == OperationVerb::Remove
        || change.service.is_none() && operation.resources.iter().any(|id| is_unwanted(id) || may_use_any(id))
}
