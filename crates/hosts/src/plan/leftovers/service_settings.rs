//! Keeps the settings that cannot be taken from a service. Without a restart, their removal would take effect unchecked, at the
//! next boot.

use super::{Leftover, Leftovers, exists};
use crate::resource::node_memory::{ManagedOrigin, NodeMemory, RememberedTrigger};
use crate::resource::{FactRequest, Facts, RemovalTurn, ResourceId};
use std::collections::BTreeSet;
use suil_base::core::shell;

pub(super) const SETTING_REASON: &str = "a service that stays needs it";

impl Leftover {
    pub(super) fn is_prunable(&self) -> bool {
        self.origin == ManagedOrigin::Made && self.kept.is_none() && self.part_of.is_none() && !self.is_covered
    }

    /// Asks whether one of these files names the path or account.
    fn request_mention(&self, quoted_files: &str) -> Option<FactRequest> {
        let is_account = matches!(self.rank.0, RemovalTurn::Users | RemovalTurn::Groups);
        if quoted_files.is_empty() || !self.is_prunable() || !is_account && self.removal.claim().is_none() {
            return None;
        }

        let script = format!("grep -qswF -e {} {quoted_files}", shell::quote(self.removal.name()));
        Some(FactRequest::new("test", [script.as_str()]))
    }
}

impl Leftovers {
    /// The services that have left the data, and that still run or start at boot after `--prune`.
    pub fn list_staying_services(&self, facts: &Facts) -> BTreeSet<ResourceId> {
        let pruned = self.found.iter().filter(|leftover| leftover.is_prunable());
        let mut pruned_units = self.ending_units.clone();
        pruned_units.extend(pruned.flat_map(|leftover| leftover.id.footprint().units));

        let stays = |leftover: &&Leftover| {
            leftover.rank.0 == RemovalTurn::Services
                && leftover.id.footprint().units.iter().all(|unit| !pruned_units.contains(unit))
                && exists(&*leftover.removal, facts)
        };
        self.found.iter().filter(stays).map(|leftover| leftover.id.clone()).collect()
    }

    /// Keeps what triggers such a service, and `final` changes of services that are still in the data. Returns the requests for
    /// [`Leftovers::keep_mentioned`].
    pub fn keep_service_settings(&mut self, memory: &NodeMemory, facts: &Facts) -> Vec<FactRequest> {
        let staying_services = self.list_staying_services(facts);
        let is_needed = |trigger: &RememberedTrigger| {
            staying_services.contains(&trigger.target)
                || trigger.final_reason.is_some() && self.declared.contains(&trigger.target)
        };

        for leftover in self.found.iter_mut().filter(|leftover| leftover.is_prunable()) {
            if memory.list_triggers_of(&leftover.id).any(is_needed) {
                leftover.kept = Some(SETTING_REASON);
            }
        }

        let files = self.quote_kept_files();
        self.found.iter().filter_map(|leftover| leftover.request_mention(&files)).collect()
    }

    pub(super) fn is_setting_of_staying_service(&self, id: &ResourceId, facts: &Facts) -> bool {
        let staying_services = self.list_staying_services(facts);
        NodeMemory::read(facts).list_triggers_of(id).any(|trigger| staying_services.contains(&trigger.target))
    }

    /// Keeps the accounts and paths that the kept settings name, such as the user of a pool or a folder for logs.
    pub fn keep_mentioned(&mut self, facts: &Facts) {
        let files = self.quote_kept_files();

        for leftover in &mut self.found {
            let Some(request) = leftover.request_mention(&files) else { continue };

            match facts.known_fields(&request).map(|fields| fields.text("status")) {
                Ok(status) if status.as_deref() != Some("0") => {}
                Ok(_) => leftover.kept = Some("the settings of a service that stays name it"),
                Err(_) => leftover.kept = Some("the settings of a service that stays may name it"),
            }
        }
    }

    fn quote_kept_files(&self) -> String {
        let kept = self.found.iter().filter(|leftover| leftover.kept == Some(SETTING_REASON));
        let paths = kept.filter_map(|leftover| leftover.removal.claim());
        paths.map(|(path, _)| shell::quote(path)).collect::<Vec<_>>().join(" ")
    }
}
