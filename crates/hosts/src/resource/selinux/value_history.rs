//! The value that a setting of SELinux had before suil changed it, so that `--prune` can restore it.
//!
//! The node records it in its list of managed resources, as an entry such as `selinux_boolean ftpd_use_nfs: off on`,
//! which has the original value and the value that suil set. A change adds and removes such entries through its
//! `made_parts` and `removed_parts`.

use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::{Facts, ResourceChange, ResourceId};

const ENTRY_KIND: &str = "selinux_change";

/// The entries of one resource. An empty value means that the node had no rule.
pub(super) struct ValueHistory {
    /// The text of each entry before its values.
    prefix: String,
    entries: Vec<ResourceId>,
}

impl ValueHistory {
    pub fn read(id: &ResourceId, facts: &Facts) -> ValueHistory {
        let prefix = format!("{id}: ");
        // With a further colon, the entry belongs to a longer name, such as the folder `/a: b` rather than `/a`.
        let is_for_id =
            |entry: &&ResourceId| entry.name().strip_prefix(&prefix).is_some_and(|values| !values.contains(':'));
        let entries = NodeMemory::read(facts).managed.list_kind(ENTRY_KIND).filter(is_for_id).cloned().collect();
        ValueHistory { prefix, entries }
    }

    /// Returns the value before suil's first change. `None` if suil did not set the current value, `saved`.
    pub fn find_original(&self, saved: &str) -> Option<&str> {
        let mut pairs =
            self.entries.iter().filter_map(|entry| entry.name().strip_prefix(&self.prefix)?.split_once(' '));
        pairs.find(|(_, after)| *after == saved).map(|(before, _)| before)
    }

    /// Returns a change that only records the step from `saved` to `wanted`. The caller adds its title and action.
    pub fn record_change(&self, saved: &str, wanted: &str) -> ResourceChange {
        let original = self.find_original(saved).unwrap_or(saved);
        let entry = ResourceId::new(ENTRY_KIND, &format!("{}{original} {wanted}", self.prefix));
        let removed_parts = self.entries.iter().filter(|old| **old != entry).cloned().collect();
        // `creates` lets the node record the resource as made by suil, so that a prune restores it.
        ResourceChange { creates: true, made_parts: vec![entry], removed_parts, ..ResourceChange::default() }
    }

    /// Returns a change that only removes the entries. The caller adds its title and action.
    pub fn record_removal(&self) -> ResourceChange {
        ResourceChange { removed_parts: self.entries.clone(), ..ResourceChange::default() }
    }
}

#[cfg(test)]
mod tests {
    use crate::resource::removal::build_removal;
    use crate::resource::shared::node_memory::request_managed_list;
    use crate::resource::shared::*;

    /// Returns the changes of a resource on a node with this saved value, whose list has this entry.
    fn compare(resource: &dyn Resource, saved: &str, entry: &str) -> Vec<ResourceChange> {
        let mut facts = Facts::default();
        let fields =
            [("state", "present"), ("wanted", "new_t"), ("now", saved), ("saved", saved), ("effective", saved)];
        facts.insert(resource.requests().remove(0), FactAnswer::Known(FactFields::from_pairs(fields)));
        let list = format!("selinux_change\t{}: {entry}\tmade\n", resource.id());
        facts
            .insert(request_managed_list("n"), FactAnswer::Known(FactFields::from_pairs([("managed", list.as_str())])));
        resource.compare(&facts, &PlannedEffects::default(), false).expect("a plan")
    }

    #[test]
    fn a_removal_restores_the_earlier_value_unless_another_person_has_changed_it() {
        for (id, saved, entry, script) in [
            ("selinux_port 81/tcp", "a_t", " a_t", "selinux_port_set 81/tcp ''\n"),
            ("selinux_port 81/tcp", "a_t", "hand_t a_t", "selinux_port_set 81/tcp hand_t\n"),
            ("selinux_port 81/tcp", "hand_t", " a_t", ""),
            ("selinux_label /a", "a_t", "hand_t a_t", "selinux_label_set /a /a hand_t\n"),
            ("selinux_label /a", "a_t", "b: hand_t a_t", ""),
            ("selinux_boolean a", "on", "off on", "selinux_boolean_set a off\n"),
            ("selinux_boolean a", "off", "off on", ""),
            ("selinux_boolean a", "off", "off off", ""),
        ] {
            let removal = build_removal(&ResourceId::from(id)).expect("a removal").resource;
            let found: String = compare(&*removal, saved, entry).iter().map(|one| one.action.to_script()).collect();
            assert_eq!(found, script, "{id}, {entry}");
        }
    }

    #[test]
    fn a_second_change_keeps_the_value_from_before_the_first() {
        let attributes = PlainValue::from_yaml("type: new_t").expect("yaml");
        let port = build_resource("selinux_port", "81", &attributes, None, None).expect("a resource");
        for (saved, original) in [("a_t", "hand_t"), ("later_t", "later_t")] {
            let change = compare(&*port, saved, "hand_t a_t").remove(0);
            let entry = |values: &str| ResourceId::new("selinux_change", &format!("selinux_port 81/tcp: {values}"));
            assert_eq!(change.made_parts, [entry(&format!("{original} new_t"))]);
            assert_eq!(change.removed_parts, [entry("hand_t a_t")]);
        }
    }
}
