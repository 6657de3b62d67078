//! Decides what a node remembers so that a later run can tell what has left the data: its edits, commands, roles and modules.

use crate::plan::node_memory::{
    MemoryEntry, MemoryUpdate, NodeMemory, RememberedEdit, SetupCommand, StoredEntry, name_subject,
};
use crate::plan::{DesiredState, NodePlan, Resource, ResourceId, is_edit};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::Mask;

/// The changes of the memory for each edit that is new, has changed, or has left the data.
pub(super) fn update_edits(
    desired: &DesiredState,
    plan: &NodePlan,
    memory: &NodeMemory,
    mask: &Mask,
) -> BTreeMap<ResourceId, MemoryUpdate> {
    let mut updates: BTreeMap<ResourceId, MemoryUpdate> = BTreeMap::new();
    for edit in memory.edits.iter().filter(|edit| desired.leftovers.has_left_data(&edit.id)) {
        updates.entry(edit.id.clone()).or_default().forget(edit);
    }

    let mut stored_by_id: HashMap<&ResourceId, Vec<&StoredEntry<RememberedEdit>>> = HashMap::new();
    memory.edits.iter().for_each(|stored| stored_by_id.entry(&stored.id).or_default().push(stored));
    let positions = plan.index_operations();

    // By the position of their operation.
    let mut edits: BTreeMap<Option<usize>, Vec<EditMemory<'_>>> = BTreeMap::new();
    for module in &desired.parts {
        for edit in module.resources.iter().filter(|resource| is_edit(&***resource)) {
            let text = RememberedEdit::new(&**edit, false).encode();
            let has_secret = module.depends_on_secret(&**edit) || mask.apply(&text) != text;

            let id = edit.id();
            let (stored, position) = (stored_by_id.get(&id).map_or(&[][..], Vec::as_slice), positions.get(&id));
            let entry = if has_secret { None } else { build_entry(&**edit, stored, position.is_some(), memory) };
            edits.entry(position.copied()).or_default().push(EditMemory { id, stored, entry });
        }
    }

    for mut joined in edits.into_values() {
        RememberedEdit::share_copy(&mut Vec::from_iter(
            joined.iter_mut().filter_map(EditMemory::find_entry_with_new_copy),
        ));
        updates.extend(joined.into_iter().map(EditMemory::into_update));
    }
    updates
}

/// What the node remembers of an edit in the data, before and after the run.
struct EditMemory<'a> {
    id: ResourceId,
    stored: &'a [&'a StoredEntry<RememberedEdit>],
    /// `None` if the edit is not to be remembered.
    entry: Option<RememberedEdit>,
}

impl EditMemory<'_> {
    fn find_entry_with_new_copy(&mut self) -> Option<&mut RememberedEdit> {
        let had_copy = self.stored.iter().any(|stored| stored.has_copy);
        self.entry.as_mut().filter(|entry| entry.has_copy && !had_copy)
    }

    fn into_update(mut self) -> (ResourceId, MemoryUpdate) {
        let mut update = MemoryUpdate::default();
        if let Some(entry) = self.find_entry_with_new_copy() {
            update.copy_before_edit(entry);
        }

        let (same, outdated): (Vec<&StoredEntry<_>>, Vec<_>) =
            self.stored.iter().copied().partition(|stored| self.entry.as_ref() == Some(&***stored));
        outdated.into_iter().for_each(|stored| update.forget(stored));
        if let Some(entry) = self.entry.filter(|_| same.is_empty()) {
            update.remember(&entry);
        }
        (self.id, update)
    }
}

fn build_entry(
    edit: &dyn Resource,
    stored: &[&StoredEntry<RememberedEdit>],
    is_changed: bool,
    memory: &NodeMemory,
) -> Option<RememberedEdit> {
    if let Some(with_copy) = stored.iter().find(|stored| stored.has_copy) {
        return Some(with_copy.redeclare(edit));
    }

    // The file may have the text of an earlier run, so a copy would not show what the edit has replaced.
    let was_unremembered = stored.is_empty()
        && memory.find_note(edit.id().as_str()).is_some_and(|note| note.declared.is_some() || !is_changed);
    (!was_unremembered || !edit.is_wanted()).then(|| RememberedEdit::new(edit, is_changed))
}

pub(super) fn update_setup_commands(desired: &DesiredState, memory: &NodeMemory, mask: &Mask) -> MemoryUpdate {
    let commands = desired.parts.iter().flat_map(|module| module.list_setup_commands());
    let subjects = commands.map(|command| name_subject(&**command)).filter(|subject| mask.apply(subject) == *subject);
    let mut declared: BTreeSet<SetupCommand> = subjects.map(|subject| SetupCommand { subject }).collect();

    let mut update = MemoryUpdate::default();
    for stored in &memory.setup_commands {
        let is_declared = declared.remove(&**stored);
        if !is_declared && desired.leftovers.knows_all_data {
            update.forget(stored);
        }
    }

    declared.iter().for_each(|command| update.remember(command));
    update
}

/// The earlier roles and modules stay for as long as the node may have their leftovers.
pub(super) fn update_makeup(desired: &DesiredState, plan: &NodePlan, memory: &NodeMemory) -> MemoryUpdate {
    let is_clean = desired.leftovers.knows_all_data && !plan.leftovers.iter().any(|leftover| leftover.made);
    let earlier = memory.find_makeup();

    let mut update = MemoryUpdate::default();
    let makeup = match &earlier {
        _ if is_clean || memory.has_empty_list() => desired.makeup.clone(),
        Some(earlier) => earlier.join(&desired.makeup),
        None => return update,
    };
    if earlier.as_ref() != Some(&makeup) {
        memory.makeups.iter().for_each(|stored| update.forget(stored));
        update.remember(&makeup);
    }
    update
}
