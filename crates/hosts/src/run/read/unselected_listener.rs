//! Finds resources that react to this run but are not part of it. `--module` leaves the other modules of a node alone,
//! but their triggers must not be lost.

use super::planned_node::PlannedNode;
use crate::plan::{DesiredState, ModuleFilter, Operation, ResourceId, TriggerAction, node_memory::PendingTrigger};
use crate::run::HostRunner;

/// A resource of a module that was not selected, and the resources that trigger it.
pub struct UnselectedListener {
    module: String,
    id: String,
    on: Vec<(ResourceId, TriggerAction)>,
}

/// The unselected listeners of a node. A module with invalid data or code has none: its problems do not concern this
/// run.
pub fn find_unselected_listeners(runner: &HostRunner, planned_node: &PlannedNode) -> Vec<UnselectedListener> {
    let HostRunner { context, options, .. } = runner;
    let (entry, user) = (&planned_node.entry, &planned_node.desired.ssh_user);
    if options.modules.is_empty() {
        return Vec::new();
    }
    let others = entry
        .modules
        .iter()
        .filter(|module| !options.modules.contains(*module) && !context.modules.stays_with_ansible(module));
    let others = others.filter(|module| {
        context.modules.may_declare(entry, module, user, |resources| {
            let mut causes = resources.iter().flat_map(|resource| resource.triggers()).map(|trigger| trigger.on);
            causes.any(|cause| {
                resources.iter().all(|own| own.id() != cause)
                    || planned_node.desired.resources().any(|selected| selected.name().starts_with(cause.name()))
            })
        })
    });
    let intents = others.filter_map(|module| {
        DesiredState::evaluate(entry, &context.modules, &context.vault, user, &ModuleFilter::from([module.to_string()]))
            .ok()
    });
    let mut found = Vec::new();
    for module_state in intents.flat_map(|desired| desired.parts) {
        for resource in &module_state.resources {
            let on: Vec<_> = resource.triggers().into_iter().map(|trigger| (trigger.on, trigger.action)).collect();
            if !on.is_empty() {
                found.push(UnselectedListener { module: module_state.name.clone(), id: resource.id().to_string(), on });
            }
        }
    }
    found
}

/// A trigger for an unselected listener.
#[derive(Clone)]
pub struct ListenerTrigger {
    pub module: String,
    pub id: String,
    pub trigger: PendingTrigger,
}

/// The triggers that `operation` requests from unselected resources.
pub fn list_triggers(listeners: &[UnselectedListener], operation: &Operation) -> Vec<ListenerTrigger> {
    let trigger = |UnselectedListener { module, id, on }: &UnselectedListener| {
        let action = on.iter().filter(|(id, _)| operation.resources.contains(id)).map(|(_, action)| *action).max()?;
        let why = format!("`{}` was performed by a run that left module `{module}` out", operation.change.title);
        Some(ListenerTrigger { module: module.clone(), id: id.clone(), trigger: PendingTrigger { action, why } })
    };
    listeners.iter().filter_map(trigger).collect()
}
