//! What suil has turned on for a unit without creating it: an instance of a template, and a link for the boot.

use super::{Leftover, Leftovers};
use crate::resource::node_memory::ManagedList;
use crate::resource::services::service::{self, BOOT_ENTRY, REVIVAL_ENTRY, ServiceStates, UnitState, build_service};
use crate::resource::services::unit;
use crate::resource::services::wanted_states::find_wanted_states;
use crate::resource::{FactRequest, Facts, RemovalTurn, Resource, ResourceId, is_access_unit};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Older releases have listed such an instance as found, although it cannot be older than suil.
pub(super) fn is_instance_of_own_template(id: &ResourceId, list: &ManagedList) -> bool {
    let template = id.footprint().units.first().and_then(|unit| service::find_template(unit));
    let Some(template) = template.filter(|_| id.has_removal_turn(RemovalTurn::Services)) else { return false };

    list.is_made(&ResourceId::new(unit::KIND.name, &template)) || list.has_made_path(&unit::find_unit_path(&template))
}

/// The units that suil has enabled, and of which no declaration says any more whether they start at boot.
pub struct DroppedBootLinks(Vec<String>);

impl DroppedBootLinks {
    pub fn requests(&self) -> Vec<FactRequest> {
        self.0.iter().map(|unit| service::request_unit(unit)).collect()
    }
}

impl Leftovers {
    /// `resources` are all that the data has for the node.
    pub fn list_dropped_boot_links(&self, list: &ManagedList, resources: &[Arc<dyn Resource>]) -> DroppedBootLinks {
        let decides = |resource: &&Arc<dyn Resource>| {
            let states = find_wanted_states(&***resource);
            resource.kind() != service::KIND.name || states.enabled.is_some() || states.masked.is_some()
        };
        let decided: BTreeSet<String> =
            resources.iter().filter(decides).flat_map(|one| one.id().footprint().units).collect();

        let enabled = list.iter().map(|(id, _)| id).filter(|id| self.knows_all_data && id.kind() == BOOT_ENTRY);
        DroppedBootLinks(
            enabled.map(ResourceId::name).filter(|unit| !decided.contains(*unit)).map(str::to_owned).collect(),
        )
    }

    /// Comes after the other decisions, since a service that is removed or keeps its settings takes its link along.
    pub fn add_boot_links(&mut self, DroppedBootLinks(units): &DroppedBootLinks, list: &ManagedList, facts: &Facts) {
        for unit in units {
            let (entry, id) = (ResourceId::new(BOOT_ENTRY, unit), service::to_service_id(unit));
            let is_removed = self.ending_units.contains(unit)
                || self.found.iter().any(|one| one.is_prunable() && one.id.footprint().units.contains(unit));
            let stays = is_access_unit(unit) || self.jobs.holds(&id);

            if !UnitState::read(facts, unit).is_ok_and(|state| state.has_boot_link()) || self.prune && stays {
                self.forgotten.push(entry);
            } else if !is_removed
                && !stays
                && let Ok(removal) =
                    build_service(unit, ServiceStates { enabled: Some(false), ..ServiceStates::default() })
            {
                let leftover = Leftover::new(entry, removal, (RemovalTurn::Services, usize::MAX));
                self.found.push(Leftover { fate: Some("by suil, disabled by --prune"), ..leftover });
            }
        }

        let revivals = list.iter().map(|(id, _)| id).filter(|id| self.prune && id.kind() == REVIVAL_ENTRY);
        let has_left = |entry: &&ResourceId| self.knows_all_data && !self.declared.decides_state_of(entry.name());
        self.forgotten.extend(Vec::from_iter(revivals.filter(has_left).cloned()));
        self.sort();
    }
}
