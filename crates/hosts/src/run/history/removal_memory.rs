//! Decides what a node remembers so that a later run can tell what has left the data: its edits, commands, roles and modules.

use crate::plan::node_memory::{MemoryEntry, MemoryUpdate, NodeMemory, RememberedEdit, SetupCommand, name_subject};
use crate::plan::{DesiredState, NodePlan, Resource, ResourceId, is_edit};
use std::collections::{BTreeMap, BTreeSet};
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

    for module in &desired.parts {
        for edit in module.resources.iter().filter(|resource| is_edit(&***resource)) {
            let text = RememberedEdit::new(&**edit, false).encode();
            let has_secret = module.depends_on_secret(&**edit) || mask.apply(&text) != text;
            updates.insert(edit.id(), update_edit(&**edit, has_secret, plan, memory));
        }
    }
    updates
}

fn update_edit(edit: &dyn Resource, has_secret: bool, plan: &NodePlan, memory: &NodeMemory) -> MemoryUpdate {
    let id = edit.id();
    let known = Vec::from_iter(memory.edits.iter().filter(|known| known.id == id));
    let had_copy = known.iter().any(|known| known.has_copy);

    let entry = RememberedEdit::new(edit, had_copy || plan.changes(&id));

    // The file may have the text of an earlier run, so a copy would not show what the edit has replaced.
    let was_unremembered = known.is_empty()
        && memory.find_note(id.as_str()).is_some_and(|note| note.declared.is_some() || !plan.changes(&id));
    let is_remembered = !(has_secret || was_unremembered && edit.is_wanted());

    let mut update = MemoryUpdate::default();
    for outdated in known.iter().filter(|known| !is_remembered || ****known != entry) {
        update.forget(outdated);
    }
    if is_remembered && !known.iter().any(|known| ***known == entry) {
        update.remember(&entry);
    }
    if is_remembered && entry.has_copy && !had_copy {
        update.copy_before_edit(&entry);
    }
    update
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
