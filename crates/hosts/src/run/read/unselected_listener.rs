//! Finds resources that react to this run but are not part of it. `--module` leaves the other modules of a node alone,
//! but their triggers must not be lost.

use super::planned_node::PlannedNode;
use crate::plan::{
    DesiredState, ModuleFilter, NodePlan, Operation, ResourceId, TriggerAction, node_memory::PendingTrigger,
};
use crate::run::HostRunner;

/// A resource of a module that was not selected, and the resources that trigger it.
pub struct UnselectedListener {
    module: String,
    id: String,
    on: Vec<(ResourceId, TriggerAction)>,
}

/// Returns the unselected listeners of a node, and the modules that cannot be evaluated although they may react to the plan.
pub fn find_unselected_listeners(
    runner: &HostRunner,
    planned_node: &PlannedNode,
    plan: &NodePlan,
) -> (Vec<UnselectedListener>, Vec<String>) {
    let HostRunner { context, options, .. } = runner;
    let (entry, user) = (&planned_node.entry, &planned_node.desired.ssh_user);
    if options.modules.is_empty() {
        return Default::default();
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

    let (mut listeners, mut unknown_modules) = (Vec::new(), Vec::new());
    for module in others {
        let only = ModuleFilter::from([module.clone()]);
        match DesiredState::evaluate(entry, &context.modules, &context.vault, user, &only) {
            Ok(desired) => listeners.extend(list_listeners(module, &desired)),
            Err(_) if may_react(runner, planned_node, module, plan) => unknown_modules.push(module.clone()),
            Err(_) => {}
        }
    }
    (listeners, unknown_modules)
}

fn list_listeners(module: &str, desired: &DesiredState) -> Vec<UnselectedListener> {
    let mut listeners = Vec::new();
    for resource in desired.parts.iter().flat_map(|part| &part.resources) {
        let on: Vec<_> = resource.triggers().into_iter().map(|trigger| (trigger.on, trigger.action)).collect();
        if !on.is_empty() {
            listeners.push(UnselectedListener { module: module.to_owned(), id: resource.id().to_string(), on });
        }
    }
    listeners
}

/// A module that only lacks the key for its secrets still shows its triggers.
fn may_react(
    runner: &HostRunner,
    PlannedNode { entry, desired, .. }: &PlannedNode,
    name: &str,
    plan: &NodePlan,
) -> bool {
    let modules = &runner.context.modules;
    let declared = modules.get(name).map(|module| modules.declare_without_secrets(entry, module, &desired.ssh_user));
    let Some(Ok(resources)) = declared else { return true };

    resources.iter().flat_map(|resource| resource.triggers()).any(|trigger| plan.changes(&trigger.on))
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
