//! Updates the node's list of managed resources with each operation.

use super::apply_node::NodeRun;
use super::lock;
use super::plan_nodes::PlannedNode;
use crate::node::NodeFailureReason;
use crate::plan::{
    CONFIGURATION_ONLY, Operation, OperationVerb,
    managed_list::{MEMBERSHIP, ManagedList, ManagedListUpdate},
    removal, shared_content,
};
use crate::plan::{Resource, ResourceId};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Mask, Problems};

/// The change of the list for `operation`. The first operation of a run also adds resources in the data that the list
/// does not have yet.
pub(super) fn build_update(planned_node: &PlannedNode, operation: &Operation, mask: &Mask) -> ManagedListUpdate {
    let mut update = if operation.id == 1 { build_missing_entries(planned_node, mask) } else { Default::default() };
    let leftovers = planned_node.desired.leftovers.removals();
    for id in &operation.resources {
        // Without a copy of each id: a plan may have thousands of operations.
        let (kind, name) = id.split_once(' ').unwrap_or((id, ""));
        let mut resources = planned_node.desired.resources().chain(leftovers.iter());
        let resource = resources.find(|resource| resource.name() == name && resource.kind() == kind);
        if let Some(resource) = resource.filter(|resource| mask.apply(&resource.id().0) == resource.id().0) {
            add_resource(&mut update, planned_node, operation, resource);
        }
    }
    update
}

fn add_resource(
    update: &mut ManagedListUpdate,
    planned_node: &PlannedNode,
    operation: &Operation,
    resource: &Arc<dyn Resource>,
) {
    let Some(id) = removal::find_managed_id(&**resource) else { return };
    if !removal::is_wanted(&**resource) {
        if operation.verb != OperationVerb::Run {
            update.remove(id);
        }
        if resource.kind() == "user" {
            remove_parts(update, planned_node, resource.name());
        }
        return;
    }
    if resource.kind() == "user" {
        add_memberships(update, operation, resource.name());
    }
    if operation.verb == OperationVerb::Create && shared_content::is_open_download(&**resource) {
        update.add_content(resource.name());
    }
    match is_made(planned_node, operation, &**resource) {
        true => update.add_made(id, resource.claim().map(|(path, _)| path)),
        false => update.add_found(id),
    }
}

/// True if the resource did not exist when the plan was made.
fn is_made(planned_node: &PlannedNode, operation: &Operation, resource: &dyn Resource) -> bool {
    let turned_on = |name: &str| {
        let mut attributes = operation.diff.attributes.iter();
        attributes.any(|attribute| attribute.name == name && matches!(attribute.before.as_deref(), None | Some("no")))
    };
    match resource.kind() {
        // One transaction can handle several packages.
        "package" => {
            let mut attributes = operation.diff.attributes.iter();
            let was_removed = |before: &Option<String>| before.as_deref().is_none_or(|text| text == CONFIGURATION_ONLY);
            attributes.any(|attribute| attribute.name == resource.name() && was_removed(&attribute.before))
        }
        "sysctl" => turned_on("saved"),
        "kernel_module" => turned_on("saved"),
        // A package starts its services by itself.
        "service" => {
            let own_unit = |other: &Arc<dyn Resource>| {
                other.kind() == "unit"
                    && other.name().strip_suffix(".service").unwrap_or(other.name()) == resource.name()
            };
            (turned_on("running") || turned_on("enabled"))
                && (operation.judged_then.is_none() || planned_node.desired.resources().any(own_unit))
        }
        _ => operation.verb == OperationVerb::Create,
    }
}

/// Adds the groups that the operation adds a user to, and removes those that it removes the user from.
fn add_memberships(update: &mut ManagedListUpdate, operation: &Operation, user: &str) {
    let groups = operation.diff.attributes.iter().find(|attribute| attribute.name == "groups");
    let Some(groups) = groups else { return };
    let split = |text: &Option<String>| -> BTreeSet<String> {
        let names = text.iter().flat_map(|text| text.split(", "));
        names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
    };
    let (before, after) = (split(&groups.before), split(&groups.after));
    let entry = |group: &String| ResourceId::new(MEMBERSHIP, &format!("{user}: {group}"));
    after.difference(&before).for_each(|group| update.add_made(entry(group), None));
    before.difference(&after).for_each(|group| update.remove(entry(group)));
}

/// Removes the keys and groups of a removed user.
fn remove_parts(update: &mut ManagedListUpdate, planned_node: &PlannedNode, user: &str) {
    let Ok(Some(list)) = ManagedList::read(&planned_node.facts) else { return };
    let starts = [format!("authorized_key {user}: "), format!("{MEMBERSHIP} {user}: ")];
    let parts = list.iter().filter(|(id, _)| starts.iter().any(|start| id.0.starts_with(start)));
    parts.for_each(|(id, _)| update.remove(id.clone()));
}

/// Entries for resources in the data that the list lacks, and the removal of entries that are no longer needed.
fn build_missing_entries(planned_node: &PlannedNode, mask: &Mask) -> ManagedListUpdate {
    let mut update = build_content_entries(planned_node, mask);
    let Ok(Some(list)) = ManagedList::read(&planned_node.facts) else { return update };
    let wanted = planned_node.desired.resources().filter(|resource| removal::is_wanted(&***resource));
    let ids = wanted.filter_map(|resource| removal::find_managed_id(&**resource));
    ids.filter(|id| !list.contains(id) && mask.apply(&id.0) == id.0).for_each(|id| update.add_found(id));
    planned_node.desired.leftovers.list_settled(&planned_node.facts).into_iter().for_each(|id| update.remove(id));
    update
}

/// Entries for the contents of files that others may write, too.
fn build_content_entries(planned_node: &PlannedNode, mask: &Mask) -> ManagedListUpdate {
    let mut update = ManagedListUpdate::default();
    let Ok(Some(list)) = ManagedList::read(&planned_node.facts) else { return update };
    let is_public = |resource: &&Arc<dyn Resource>| resource.claim().is_some_and(|(path, _)| mask.apply(path) == path);
    let resources: Vec<_> = planned_node.desired.resources().filter(is_public).collect();
    shared_content::update_contents(&mut update, &list, &resources, &planned_node.facts);
    update
}

/// Updates the list after a run without operations, if that is needed: a node that an older suil has changed gets its
/// first list, in which everything counts as found, or the contents of its shared files. `--prune` removes the entries of
/// resources that stay.
pub(super) async fn update_idle_node(node_run: &mut NodeRun<'_>) -> Problems {
    let NodeRun { runner, planned_node, .. } = node_run;
    let options = &runner.options;
    let is_first = matches!(ManagedList::read(&planned_node.facts), Ok(Some(list)) if !list.exists);
    let build = if is_first || options.prune { build_missing_entries } else { build_content_entries };
    let [before, after] = build(planned_node, runner.context.vault.mask()).scripts(&planned_node.node);
    if before.is_empty() {
        return Problems::new();
    }
    match lock::lock_node(runner, &mut planned_node.session).await {
        // The run that is changing the node updates the list.
        Err(failure) if failure.reason == NodeFailureReason::Locked => return Problems::new(),
        Err(failure) => return vec![*failure.problem],
        Ok(_) => {}
    }
    let title = "updating the list of what suil manages";
    match planned_node.session.run(title, &format!("{before}{after}"), options.operation_limit).await {
        Ok(_) => Problems::new(),
        Err(failure) => vec![*failure.problem],
    }
}
