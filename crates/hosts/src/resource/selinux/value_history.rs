//! The value that a setting of SELinux had before suil changed it, so that `--prune` can restore it.
//!
//! It is an entry of the node's list, with the name `KIND NAME: BEFORE AFTER`.

use crate::resource::managed_list::ManagedList;
use crate::resource::{Facts, ResourceChange, ResourceId};

const ENTRY_KIND: &str = "selinux_change";

/// The entries of one resource. An empty value means that the node had no rule.
pub(super) struct ValueHistory {
    /// The text of each entry before its values.
    start: String,
    entries: Vec<ResourceId>,
}

impl ValueHistory {
    pub fn read(id: &ResourceId, facts: &Facts) -> ValueHistory {
        let start = format!("{id}: ");
        let list = ManagedList::read(facts).ok().flatten().unwrap_or_default();
        let is_own = |entry: &&ResourceId| {
            entry.kind() == ENTRY_KIND && entry.name().strip_prefix(&start).is_some_and(|rest| !rest.contains(':'))
        };
        let entries = list.iter().map(|(entry, _)| entry).filter(is_own).cloned().collect();
        ValueHistory { start, entries }
    }

    /// Returns the value before suil's first change. `None` if `saved` is not from suil.
    pub fn find_original(&self, saved: &str) -> Option<&str> {
        let mut pairs = self.entries.iter().filter_map(|entry| entry.name().strip_prefix(&self.start)?.split_once(' '));
        pairs.find(|(_, after)| *after == saved).map(|(before, _)| before)
    }

    /// Returns a change that records the step from `saved` to `wanted`, and does nothing else yet.
    pub fn record_change(&self, saved: &str, wanted: &str) -> ResourceChange {
        let original = self.find_original(saved).unwrap_or(saved);
        let entry = ResourceId::new(ENTRY_KIND, &format!("{}{original} {wanted}", self.start));
        let removed_parts = self.entries.iter().filter(|old| **old != entry).cloned().collect();
        ResourceChange { creates: true, made_parts: vec![entry], removed_parts, ..ResourceChange::default() }
    }

    /// Returns a change that removes the entries, and does nothing else yet.
    pub fn record_removal(&self) -> ResourceChange {
        ResourceChange { removed_parts: self.entries.clone(), ..ResourceChange::default() }
    }
}
