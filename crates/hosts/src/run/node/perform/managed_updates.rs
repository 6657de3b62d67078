//! Updates the node's list of managed resources with each operation.

use crate::node::{NodeFailure, NodeFailureReason};
use crate::plan::node_memory::{ManagedList, ManagedOrigin, MemoryUpdate, NodeMemory, UnfinishedUndo, escape_word};
use crate::plan::{
    Choice, Operation, OperationVerb, ReplacedFile, Resource, ResourceId, ScopeRules, removal, shared_content,
};
use crate::run::HostRunner;
use crate::run::history::memory_writer::MemoryWriter;
use crate::run::node::journal::journal_records::format_record;
use crate::run::node::{NodeRun, ledger::OperationState, lock, verdict::has_failed};
use crate::run::read::fact_requests::request_history;
use crate::run::read::planned_node::PlannedNode;
use std::collections::HashSet;
use std::sync::Arc;
use suil_base::core::{Mask, Problems, shell};

/// The change of the list for `operation`. The first operation of a run also adds resources in the data that the list
/// does not have yet.
pub(crate) fn build_update(node_run: &NodeRun<'_>, operation: &Operation) -> MemoryUpdate {
    let is_first = (1..operation.id).all(|id| node_run.finished_meanwhile.contains(&id));
    let update = if is_first { build_first_update(node_run) } else { Default::default() };
    build_own_update(node_run, operation, update)
}

fn build_first_update(node_run: &NodeRun<'_>) -> MemoryUpdate {
    let open =
        || node_run.plan.operations.iter().filter(|operation| !node_run.finished_meanwhile.contains(&operation.id));
    let created = open().flat_map(|operation| &operation.created).collect();
    let changed = open().flat_map(|operation| &operation.resources).collect();
    build_missing_entries(node_run.planned_node, node_run.runner.context.vault.mask(), &created, &changed)
}

fn build_own_update(node_run: &NodeRun<'_>, operation: &Operation, mut update: MemoryUpdate) -> MemoryUpdate {
    let mask = node_run.runner.context.vault.mask();
    let originals = operation.originals.iter().filter_map(ReplacedFile::list_entry);
    originals.filter(|id| is_public(id, mask)).for_each(|id| update.add_made(id, None));
    // The next file at the path of a removed one is that of another person again.
    let is_removed =
        |file: &&ReplacedFile| operation.resources.iter().any(|id| id.footprint().paths.contains(&file.path));
    let removed =
        operation.change.replaces.iter().filter(|_| operation.change.verb == OperationVerb::Remove).filter(is_removed);
    removed.filter_map(ReplacedFile::list_entry).filter(|id| is_public(id, mask)).for_each(|id| update.remove(id));
    for id in operation.resources.iter().filter(|id| is_public(id, mask)) {
        node_run
            .index
            .find_resource(id)
            .into_iter()
            .for_each(|resource| add_resource(&mut update, operation, resource));
    }

    if let Some(memory) = &node_run.memory {
        update.join(memory.find_update(operation));
    }
    update
}

/// The script that notes the resources of these operations before they are created, so that a crash cannot make them foreign.
pub(crate) fn build_intent_script<'a>(
    node_run: &NodeRun<'_>,
    operations: impl IntoIterator<Item = &'a Operation>,
) -> String {
    let mask = node_run.runner.context.vault.mask();
    let mut update = MemoryUpdate::default();
    for operation in operations {
        update.join(operation.undo_memory.before.clone());

        let public = operation.resources.iter().filter(|id| is_public(id, mask));
        for resource in public.filter_map(|id| node_run.index.find_resource(id)) {
            add_resource(&mut update, operation, resource);
        }
    }
    update.to_intent_script()
}

/// The script with which the node remembers that the run has begun. It runs in the session's own shell.
pub(crate) fn build_opening_script(node_run: &NodeRun<'_>) -> String {
    let node = &node_run.plan.node;
    let update = match (&node_run.memory, &node_run.planned_node.undo) {
        (Some(memory), _) => memory.build_opening().deferred_scripts(node).concat(),
        (None, Some(undo)) if !node_run.is_automatic_undo => {
            let mut update = MemoryUpdate::default();
            update.remember(&UnfinishedUndo { run: undo.run.id.clone() });
            update.to_script(node)
        }
        (None, _) => return String::new(),
    };
    format!("\nmanaged_open_notes {}\n(\n{update})", shell::quote(&escape_word(node)))
}

/// The script with which the node remembers the result of a run that had operations or checks.
pub(crate) fn build_closing_script(node_run: &NodeRun<'_>) -> String {
    let Some(memory) = &node_run.memory else { return String::new() };
    let skipped = node_run.state.ledger.list(OperationState::Skipped);
    memory.build_closing(has_failed(&node_run.state), skipped).deferred_scripts(&node_run.plan.node).concat()
}

/// The records of the journal with the entries that the run changes, as they are now. Each belongs to the first operation that
/// changes the entry, or else to the run as a whole, which has the id 0.
pub(crate) fn build_list_records(node_run: &NodeRun<'_>) -> String {
    let memory = NodeMemory::read(&node_run.planned_node.facts);
    if !memory.has_readable_list() {
        return String::new();
    }

    let missing = build_first_update(node_run);
    let operations = node_run.plan.operations.iter().filter(|operation| node_run.needs_records(operation));
    let updates =
        operations.map(|operation| (operation.id, build_own_update(node_run, operation, MemoryUpdate::default())));
    let (mut seen, mut records) = (HashSet::new(), String::new());
    for (step, update) in updates.chain(node_run.keeps_journal().then_some((0, missing))) {
        for (id, origin) in update.list_earlier_lines(&memory).filter(|(id, _)| seen.insert((*id).clone())) {
            records += &format_record(step, ["list", id.kind(), id.name(), origin]);
        }
    }

    let writer = node_run.memory.iter().filter(|_| node_run.keeps_journal());
    for entry in writer.flat_map(MemoryWriter::list_entries_after_undo) {
        records += &format_record(0, ["list", entry.kind(), entry.name(), ManagedOrigin::Made.word()]);
    }
    records
}

fn is_public(id: &ResourceId, mask: &Mask) -> bool {
    mask.apply(id.as_str()) == id.as_str()
}

fn add_resource(update: &mut MemoryUpdate, operation: &Operation, resource: &dyn Resource) {
    let (managed_id, scope_entry) =
        (removal::find_managed_id(resource), resource.as_scoped().and_then(ScopeRules::scope_entry));
    let Some(id) = managed_id.clone().or(scope_entry.clone()) else { return };
    let change = &operation.change;
    change.made_parts.iter().for_each(|part| update.add_made(part.clone(), None));
    change.made_parents.iter().for_each(|folder| update.add_parent(folder.clone()));
    change.removed_parts.iter().for_each(|part| update.remove(part.clone()));
    if !resource.is_wanted() {
        if change.verb != OperationVerb::Run {
            update.remove(scope_entry.unwrap_or(id));
        }
        return;
    }
    if change.verb == OperationVerb::Create && shared_content::is_open_download(resource) {
        update.add_content(resource.name());
    }
    for id in managed_id.into_iter().chain(scope_entry) {
        match operation.created.contains(&resource.id()) {
            true => update.add_made(id, removal::find_trace(resource).as_deref()),
            false => update.add_found(id),
        }
    }
}

/// Entries for resources in the data that the list lacks, and the removal of entries that are no longer needed. A resource that
/// is still to be `created` gets its entry from its own operation, and one that is still to be `changed` its second entry.
fn build_missing_entries(
    planned_node: &PlannedNode,
    mask: &Mask,
    created: &HashSet<&ResourceId>,
    changed: &HashSet<&ResourceId>,
) -> MemoryUpdate {
    let memory = NodeMemory::read(&planned_node.facts);
    if !memory.has_readable_list() {
        return MemoryUpdate::default();
    }

    let list = &memory.managed;
    let mut update = build_content_entries(planned_node, list, mask);
    let wanted =
        planned_node.desired.resources().filter(|resource| resource.is_wanted() && !created.contains(&resource.id()));
    let ids = wanted.flat_map(|resource| {
        let scope_entry =
            resource.as_scoped().and_then(ScopeRules::scope_entry).filter(|_| !changed.contains(&resource.id()));
        removal::find_managed_id(&**resource).into_iter().chain(scope_entry)
    });
    ids.filter(|id| !list.contains(id) && is_public(id, mask)).for_each(|id| update.add_found(id));
    planned_node.desired.leftovers.list_settled(&planned_node.facts).into_iter().for_each(|id| update.remove(id));
    update
}

/// Entries for the contents of files that others may write, too.
fn build_content_entries(planned_node: &PlannedNode, list: &ManagedList, mask: &Mask) -> MemoryUpdate {
    let mut update = MemoryUpdate::default();
    let is_public = |resource: &&Arc<dyn Resource>| resource.claim().is_some_and(|(path, _)| mask.apply(path) == path);
    let resources: Vec<_> = planned_node.desired.resources().filter(is_public).collect();
    shared_content::update_contents(&mut update, list, &resources, &planned_node.facts);
    update
}

/// The script for the list after a run without operations, if the list lacks something. `--prune` removes the entries of
/// resources that stay.
pub(crate) fn build_idle_update(
    runner: &HostRunner,
    planned_node: &PlannedNode,
    memory: Option<&MemoryWriter>,
    has_failed: bool,
) -> Option<String> {
    let mut update = build_missing_entries(planned_node, runner.context.vault.mask(), &HashSet::new(), &HashSet::new());
    if let Some(memory) = memory {
        update.join(memory.build_opening());
        update.join(memory.build_closing(has_failed, []));
    }
    (!update.is_empty()).then(|| update.to_script(&planned_node.node))
}

pub(crate) async fn update_idle_node(node_run: &mut NodeRun<'_>, has_failed: bool) -> Problems {
    let NodeRun { runner, planned_node, memory, was_rechecked, .. } = node_run;
    let Some(script) = build_idle_update(runner, planned_node, memory.take().as_ref(), has_failed) else {
        return Problems::new();
    };

    match lock::lock_node(runner, &mut planned_node.session).await {
        // A run that is changing the node, or has changed it since it was read, knows better.
        Err(failure) if failure.reason == NodeFailureReason::Locked => return Problems::new(),
        Err(failure) => return vec![*failure.problem],
        Ok(true) if !*was_rechecked => match has_same_history(planned_node).await {
            Ok(true) => {}
            Ok(false) => return Problems::new(),
            Err(failure) => return vec![*failure.problem],
        },
        Ok(_) => {}
    }
    let title = "updating the list of what suil manages";
    match planned_node.session.run(title, &script, runner.options.operation_limit).await {
        Ok(_) => Problems::new(),
        Err(failure) => vec![*failure.problem],
    }
}

/// The lock cannot tell another run from a mere login, such as the login of a witness.
async fn has_same_history(planned_node: &mut PlannedNode) -> Result<bool, NodeFailure> {
    let requests = request_history(&planned_node.node);
    let now = planned_node.session.read_facts(&requests, &[]).await?.facts;
    Ok(requests.iter().all(|request| now.get(request) == planned_node.facts.get(request)))
}
