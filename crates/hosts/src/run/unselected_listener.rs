//! Finds resources that react to this run but are not part of it. `--module` leaves the other modules of a node alone,
//! but their triggers must not be lost.

use super::facts_folder::FactsFolder;
use super::plan_nodes::PlannedNode;
use super::{HostRunContext, HostRunner};
use crate::plan::{DesiredState, ModuleFilter, Operation, ResourceId};
use std::collections::BTreeSet;
use suil_base::core::Problem;

/// A resource of a module that was not selected, and the resources that trigger it.
pub struct UnselectedListener {
    module: String,
    id: String,
    on: BTreeSet<ResourceId>,
}

/// The unselected listeners of a node. A module with invalid data or code has none: its problems do not concern this
/// run.
pub fn find_unselected_listeners(runner: &HostRunner, planned_node: &PlannedNode) -> Vec<UnselectedListener> {
    let HostRunner { context, options, .. } = runner;
    let (entry, user) = (&planned_node.entry, &planned_node.desired.ssh_user);
    if options.modules.is_empty() {
        return Vec::new();
    }
    let others = entry.modules.iter().filter(|module| !options.modules.contains(*module));
    let intents = others.filter_map(|module| {
        DesiredState::evaluate(entry, &context.modules, &context.vault, user, &ModuleFilter::from([module.to_string()]))
            .ok()
    });
    let mut found = Vec::new();
    for module_state in intents.flat_map(|desired| desired.parts) {
        for resource in &module_state.resources {
            let on: BTreeSet<ResourceId> = resource.triggers().into_iter().map(|trigger| trigger.on).collect();
            if !on.is_empty() {
                found.push(UnselectedListener { module: module_state.name.clone(), id: resource.id().to_string(), on });
            }
        }
    }
    found
}

/// A trigger for an unselected listener.
pub struct ListenerTrigger {
    pub module: String,
    pub id: String,
    pub why: String,
}

/// Records which unselected resources `operation` triggers, before it is performed. Each is recorded once.
///
/// # Errors
/// Their records cannot be read or written.
pub fn record_listener_triggers(
    context: &HostRunContext,
    planned_node: &mut PlannedNode,
    operation: &Operation,
) -> Result<Vec<ListenerTrigger>, Problem> {
    let PlannedNode { node, bystanders, .. } = planned_node;
    let folder = FactsFolder::new(context.workspace.root(), node);
    let asked = |bystander: &UnselectedListener| operation.resources.iter().any(|id| bystander.on.contains(id));
    let mut told = Vec::new();
    for bystander in bystanders.iter().filter(|bystander| asked(bystander)) {
        let why =
            format!("`{}` was performed by a run that left module `{}` out", operation.change.title, bystander.module);
        folder.add_pending_trigger(&bystander.module, &bystander.id, &why, context.vault.mask())?;
        told.push(ListenerTrigger { module: bystander.module.clone(), id: bystander.id.clone(), why });
    }
    bystanders.retain(|bystander| !asked(bystander));
    Ok(told)
}
