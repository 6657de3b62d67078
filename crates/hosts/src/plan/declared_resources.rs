//! The resources that the data of a node declares, to find those that were removed from it.

use crate::resource::{
    Facts, PartRules, PathClaim, RemovalTurn, Resource, ResourceId, ScopeRules,
    removal::{find_managed_id, to_normal_entry},
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// All resources that the data of a node declares, in any module.
#[derive(Clone, Default)]
pub struct DeclaredResources {
    pub(super) resources: BTreeSet<ResourceId>,
    /// Those of the `resources` that own no path, such as databases.
    pub(super) without_path: Vec<Arc<dyn Resource>>,
    /// Their entries in the node's list.
    ids: BTreeSet<ResourceId>,
    /// Their paths and units, whatever their kinds.
    paths: BTreeSet<String>,
    units: BTreeSet<String>,
    /// The units whose state they decide. A timer only writes the file of its service.
    controlled_units: BTreeSet<String>,
    /// The paths whose whole content the data decides.
    whole_paths: BTreeSet<String>,
    /// The resources that they belong to.
    dependencies: BTreeSet<ResourceId>,
    /// The resources that must exist, and have parts or may have.
    pub(super) wholes: BTreeSet<ResourceId>,
}

impl DeclaredResources {
    pub fn new<'a>(resources: impl IntoIterator<Item = &'a Arc<dyn Resource>>) -> DeclaredResources {
        let mut declared = DeclaredResources::default();
        for resource in resources {
            let (id, managed_id) = (resource.id(), find_managed_id(&**resource));
            let footprint = id.footprint();
            let is_job = |unit: &String| id.has_removal_turn(RemovalTurn::Timers) && unit.ends_with(".service");
            declared.controlled_units.extend(footprint.units.iter().filter(|unit| !is_job(unit)).cloned());
            declared.resources.insert(id);
            declared.without_path.extend(resource.claim().is_none().then(|| resource.clone()));
            declared.ids.extend(managed_id.is_some().then(|| to_normal_entry(&**resource)));
            declared.ids.extend(managed_id.into_iter().chain(resource.as_scoped().and_then(ScopeRules::scope_entry)));
            declared.paths.extend(footprint.paths);
            declared.units.extend(footprint.units);
            let whole = resource.claim().filter(|(_, claim)| *claim == PathClaim::Whole);
            declared.whole_paths.extend(whole.map(|(path, _)| path.to_owned()));
            declared.dependencies.extend(resource.list_dependencies());
            declared.wholes.extend(resource.as_part().map(PartRules::part_of).filter(|_| resource.is_wanted()));
            declared.wholes.extend(has_parts(&**resource).then(|| resource.id()));
        }
        declared
    }

    pub fn contains(&self, id: &ResourceId) -> bool {
        self.ids.contains(id)
    }

    pub(super) fn has_path(&self, path: &str) -> bool {
        self.paths.contains(path)
    }

    pub(super) fn has_whole_path(&self, path: &str) -> bool {
        self.whole_paths.contains(path)
    }

    pub(super) fn decides_state_of(&self, unit: &str) -> bool {
        self.controlled_units.contains(unit)
    }

    /// True if `removal` would edit a file that the data writes as a whole. Then that content decides what stays.
    pub(super) fn overwrites(&self, removal: &dyn Resource, facts: &Facts) -> bool {
        let file = removal.as_part().and_then(|part| part.find_containing_file(facts));
        file.is_some_and(|path| self.whole_paths.contains(&path))
    }

    /// True if the data still declares the resource, another one for the same thing, or one that needs it.
    pub fn has(&self, id: &ResourceId) -> bool {
        if self.ids.contains(id) || self.dependencies.contains(id) {
            return true;
        }

        let is_used = |path: &String| {
            let folder = format!("{path}/");
            self.paths.contains(path)
                || self.paths.range(folder.clone()..).next().is_some_and(|next| next.starts_with(&folder))
        };
        let footprint = id.footprint();
        let units = if id.has_removal_turn(RemovalTurn::Services) { &self.controlled_units } else { &self.units };
        footprint.paths.iter().any(is_used) || footprint.units.iter().any(|unit| units.contains(unit))
    }

    /// True if the data has something for the same unit, or another edit of the same file.
    pub(super) fn overlaps(&self, id: &ResourceId) -> bool {
        id.find_edited_file().is_some_and(|path| self.has_path(path))
            || id.footprint().units.iter().any(|unit| self.units.contains(unit))
    }
}

/// True for an account that may have parts, such as keys.
pub(super) fn has_parts(resource: &dyn Resource) -> bool {
    resource.as_account().is_some_and(|account| !account.part_requests().is_empty())
}
