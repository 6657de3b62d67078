//! The lines at the end of a plan about the things that are not in the data.

use super::{Leftover, Leftovers, exists};
use crate::resource::files::reverted_edit::format_entry;
use crate::resource::node_memory::ManagedOrigin;
use crate::resource::{FactRequest, Facts, RemovalTurn, ResourceId, TestFact, removal::build_removal};
use suil_base::core::shell;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct LeftoverReport {
    /// `kind name`
    pub resource: String,
    /// True if `--prune` removes it.
    pub made: bool,
    /// Why it stays on the node although suil created it.
    pub kept: Option<String>,
    /// The words for what `--prune` does, if that is no removal.
    pub fate: Option<&'static str>,
    /// The entry of `resources` that would take it back.
    pub reversal: Option<String>,
    /// True if only the full plan shows it.
    pub is_minor: bool,
}

impl LeftoverReport {
    pub(super) fn staying(id: &ResourceId, reason: impl Into<String>) -> LeftoverReport {
        LeftoverReport { resource: id.to_string(), kept: Some(reason.into()), ..LeftoverReport::default() }
    }
}

impl Leftover {
    /// Asks whether one of suil's installations has brought this service.
    pub(super) fn request_installation(&self) -> Option<FactRequest> {
        if self.origin != ManagedOrigin::Found || self.rank.0 != RemovalTurn::Services {
            return None;
        }

        let line = shell::quote(&format!("unit\t{}\t", self.id.footprint().units.first()?));
        let script = format!("installation_place; grep -qsF {line} \"$installation_file\"");
        Some(TestFact::request(&script))
    }

    fn to_report(&self, facts: &Facts) -> LeftoverReport {
        if self.request_installation().is_some_and(|request| TestFact::is_passed(facts, &request)) {
            let reversal = Some(format_entry(&self.id, &["running", "enabled"].map(|name| (name, "no".to_owned()))));
            return LeftoverReport {
                reversal,
                ..LeftoverReport::staying(&self.id, "it came with a package that stays")
            };
        }

        let is_own = self.origin == ManagedOrigin::Made;
        LeftoverReport {
            resource: self.id.to_string(),
            made: is_own && self.kept.is_none(),
            kept: self.kept.filter(|_| is_own).map(str::to_owned),
            fate: self.fate,
            reversal: None,
            // Such a package belongs to the system, and often only a module has named it.
            is_minor: !is_own && self.rank.0 == RemovalTurn::Packages,
        }
    }
}

impl Leftovers {
    /// The leftovers that still exist and that this run does not remove.
    pub fn report(&self, facts: &Facts) -> Vec<LeftoverReport> {
        let staying = self.found.iter().filter(|leftover| self.removing_module(leftover).is_none());
        let existing = staying.filter(|leftover| !leftover.is_covered && exists(&*leftover.removal, facts));
        let mut lines: Vec<_> =
            existing.map(|leftover| leftover.to_report(facts)).chain(self.further_reports.clone()).collect();

        // Parts that are not in the data and that this run does not remove.
        let is_known = |id: &ResourceId| {
            self.declared.contains(id)
                || self.found.iter().any(|leftover| leftover.id == *id)
                || build_removal(id).is_some_and(|removal| self.declared.overwrites(&*removal.resource, facts))
        };
        for whole in self.wholes.iter().filter_map(|whole| whole.as_account()) {
            let login_parts = whole.list_login_parts(facts);
            for id in whole.list_parts(facts).iter().filter(|id| !is_known(id)) {
                let is_minor = login_parts.contains(id);
                lines.push(LeftoverReport { resource: id.to_string(), is_minor, ..LeftoverReport::default() });
            }
        }

        lines.sort();
        lines.dedup();
        lines
    }
}
