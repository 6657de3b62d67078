//! Pending triggers: restarts and other reactions that were requested and have not run yet. They are stored in `facts/`
//! and on the node. The node's own list decides, since another control machine may have run or added some.

use crate::node::NodeFailureReason;
use crate::plan::{
    Facts, NodePlan, Operation, ResourceId, TriggerAction, UndoLimit,
    node_memory::{MemoryUpdate, NodeMemory, PendingTrigger, TriggersByModule},
};
use crate::run::node::{NodeRun, lock};
use crate::run::observer::HostRunEvent;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::unselected_listener::{self, ListenerTrigger};
use crate::run::record::facts_folder::{FactsFolder, ModuleRecord};
use std::collections::{BTreeMap, HashSet};
use suil_base::core::{CollectMap, Problem, Problems};

/// Replaces the recorded triggers by those that the node reports. If they cannot be read, the review says so, and the copy in
/// `facts/` applies.
pub(crate) fn update_from_node(facts: &Facts, recorded: &mut BTreeMap<String, ModuleRecord>) {
    let Ok(Some(mut pending)) = NodeMemory::read(facts).pending_triggers.clone() else { return };
    for (module, record) in recorded {
        record.owed = pending.remove(module).unwrap_or_default();
    }
}

/// The pending triggers, updated with each operation.
#[derive(Clone, Default)]
pub(crate) struct PendingTriggers {
    debts: TriggersByModule,
    /// The triggers that the last operation added, as module and resource.
    added: Vec<(String, String)>,
    /// The triggers for modules that are not part of the run.
    unselected: Vec<ListenerTrigger>,
    /// The number of them before the last operation.
    unselected_before: usize,
    /// The resources that this run has changed.
    changed: HashSet<ResourceId>,
}

impl PendingTriggers {
    pub fn from_node(planned_node: &PlannedNode) -> PendingTriggers {
        let debts = planned_node.recorded.iter().filter(|(_, recorded)| !recorded.owed.is_empty());
        let debts = debts.map(|(module, recorded)| (module.clone(), recorded.owed.clone())).collect_map();
        PendingTriggers { debts, ..PendingTriggers::default() }
    }

    pub fn empty() -> PendingTriggers {
        PendingTriggers::default()
    }

    pub fn is_empty(&self) -> bool {
        self.unselected.is_empty() && self.debts.values().all(BTreeMap::is_empty)
    }

    /// The resources with pending triggers, each with the reason.
    pub fn list_reasons(&self) -> Vec<(String, String)> {
        self.debts.values().flatten().map(|(id, trigger)| (id.clone(), trigger.why.clone())).collect()
    }

    /// The pending triggers of a module.
    pub fn of_module(&self, name: &str) -> BTreeMap<String, PendingTrigger> {
        self.debts.get(name).cloned().unwrap_or_default()
    }

    /// True if `operation` is itself pending.
    pub fn has(&self, operation: &Operation) -> bool {
        self.debts.get(&operation.module).is_some_and(|debts| debts.contains_key(&operation.resource()))
    }

    /// Adds the triggers that `operation` requests. Returns the update with which the node records them before it.
    pub fn add(&mut self, node_run: &NodeRun<'_>, operation: &Operation) -> MemoryUpdate {
        let mask = node_run.runner.context.vault.mask();
        let mut update = MemoryUpdate::default();
        self.unselected_before = self.unselected.len();
        for listener in self.find_unselected(node_run, operation) {
            update.add_trigger(&listener.module, &listener.id, &listener.trigger.masked(mask));
            self.unselected.push(listener);
        }
        self.added.clear();
        self.add_reactions(node_run, operation, &mut update);
        update
    }

    fn add_reactions(&mut self, node_run: &NodeRun<'_>, operation: &Operation, update: &mut MemoryUpdate) {
        let mask = node_run.runner.context.vault.mask();
        for later in node_run.index.list_reactions(operation) {
            // It will be skipped, so the next run must not perform it either.
            if node_run.finished_meanwhile.contains(&later.id) {
                continue;
            }

            let Some(trigger) = self.find_new_trigger(operation, later).map(|new| new.masked(mask)) else { continue };
            update.add_trigger(&later.module, &later.resource(), &trigger);
            if self.debts.entry(later.module.clone()).or_default().insert(later.resource(), trigger).is_none() {
                self.added.push((later.module.clone(), later.resource()));
            }
        }
    }

    /// Records the triggers of the operations that were done after the plan was made. No later plan would have these operations.
    pub async fn add_finished_work(&mut self, node_run: &mut NodeRun<'_>) {
        let mut update = MemoryUpdate::default();
        for operation in node_run.finished_meanwhile.iter().filter_map(|id| node_run.plan.find_operation(*id)) {
            self.add_reactions(node_run, operation, &mut update);
        }
        self.added.clear();

        if !update.is_empty() {
            // If the connection is lost, the first operation reports that.
            let title = "recording the triggers of finished changes";
            let limit = node_run.runner.options.operation_limit;
            let _ = node_run.planned_node.session.run(title, &update.to_script(&node_run.plan.node), limit).await;
        }
    }

    /// True if `operation` requests a trigger that is not pending yet.
    pub fn gains_from(&self, node_run: &NodeRun<'_>, operation: &Operation) -> bool {
        let reactions = node_run.index.list_reactions(operation);
        reactions.iter().any(|later| self.find_new_trigger(operation, later).is_some())
            || !self.find_unselected(node_run, operation).is_empty()
    }

    /// The trigger of `later`; `None` if it is pending already. A restart includes a reload.
    fn find_new_trigger(&self, operation: &Operation, later: &Operation) -> Option<PendingTrigger> {
        let trigger = PendingTrigger::between(&operation.change, &later.change);
        let known = self.debts.get(&later.module).and_then(|debts| debts.get(&later.resource()));
        known.is_none_or(|known| !known.includes(&trigger)).then_some(trigger)
    }

    fn find_unselected(&self, node_run: &NodeRun<'_>, operation: &Operation) -> Vec<ListenerTrigger> {
        let mut all = unselected_listener::list_triggers(&node_run.planned_node.bystanders, operation);
        for new in all.iter_mut().filter(|new| new.trigger.action == TriggerAction::Reload) {
            // The entry replaces the node's entry, which may be a restart that an earlier run left.
            let earlier = match &NodeMemory::read(&node_run.planned_node.facts).pending_triggers {
                Ok(list) => list.as_ref().and_then(|list| Some(list.get(&new.module)?.get(&new.id)?.action)),
                Err(_) => Some(TriggerAction::Restart),
            };
            new.trigger.action = earlier.unwrap_or(TriggerAction::Reload);
        }

        all.retain(|new| {
            let mut known = self.unselected.iter().filter(|old| (&old.module, &old.id) == (&new.module, &new.id));
            !known.any(|old| old.trigger.includes(&new.trigger))
        });
        all
    }

    /// The update with which the node removes the trigger of `operation` after its success.
    pub fn build_completion(&self, operation: &Operation) -> MemoryUpdate {
        let mut update = MemoryUpdate::default();
        if self.has(operation) {
            update.complete_trigger(&operation.module, &operation.resource());
        }
        update
    }

    /// The updates before and after an operation that is no step on the node.
    pub fn build_updates(&self, node_run: &NodeRun<'_>, operation: &Operation) -> [MemoryUpdate; 2] {
        [self.clone().add(node_run, operation), self.build_completion(operation)]
    }

    /// Writes the triggers that were added since `earlier` to `facts/`. That happens before their operations are sent, so
    /// that they are not lost if the run is killed.
    pub fn record_since(&self, earlier: &PendingTriggers, node_run: &NodeRun<'_>) -> Result<(), Problem> {
        let NodeRun { runner, planned_node, .. } = node_run;
        let mask = runner.context.vault.mask();
        let folder = FactsFolder::for_writing(&runner.context.workspace, &planned_node.node);
        for listener in self.unselected.iter().skip(earlier.unselected.len()) {
            folder.add_pending_trigger(&listener.module, &listener.id, &listener.trigger, mask)?;
        }
        let parts = planned_node.desired.parts.iter();
        for module_state in parts.filter(|part| self.debts.get(&part.name) != earlier.debts.get(&part.name)) {
            let report = module_state.report(&planned_node.facts, &planned_node.collected);
            let record = self.to_module_record(planned_node, &module_state.name, None);
            if let Err(problem) = folder.write_module(module_state, report, &record, mask) {
                // The node stores them as well.
                runner.observer.event(&HostRunEvent::RecordFailed { problem: &problem });
            }
        }
        Ok(())
    }

    /// False if the operation only reacts to changes, and none of these were made.
    pub fn is_needed(&self, operation: &Operation) -> bool {
        operation.triggered_by.is_empty()
            || operation.is_pending
            || operation.triggered_by.iter().any(|id| self.changed.contains(id))
    }

    /// The operation of the last [`PendingTriggers::add`] changed nothing, so its triggers are removed.
    pub fn withdraw(&mut self) {
        self.unselected.truncate(self.unselected_before);
        for (module, id) in self.added.drain(..) {
            self.debts.get_mut(&module).and_then(|debts| debts.remove(&id));
        }
    }

    /// Removes the triggers that only undone operations have requested. No operation after `last` has begun.
    pub async fn forget_undone(&mut self, node_run: &mut NodeRun<'_>, last: usize) {
        let failed = node_run.state.find_stop().unwrap_or(last + 1);
        let undone = &Vec::from_iter(node_run.state.ledger.list_undone());

        let mut update = MemoryUpdate::default();
        for (module, id) in find_undone_triggers(node_run.plan, failed, last, undone) {
            if self.debts.get_mut(&module).and_then(|debts| debts.remove(&id)).is_some() {
                update.complete_trigger(&module, &id);
            }
        }

        // A command without `undo` has made its result from a change that is gone now.
        for cause in undone.iter().filter_map(|id| node_run.plan.find_operation(*id)) {
            for command in node_run.index.list_reactions(cause) {
                if node_run.state.ledger.has_begun(command.id)
                    && matches!(command.change.undo.limit, Some(UndoLimit::Part(_)))
                {
                    let trigger =
                        PendingTrigger::after_undo(&cause.change.title).masked(node_run.runner.context.vault.mask());
                    update.add_trigger(&command.module, &command.resource(), &trigger);
                    self.debts.entry(command.module.clone()).or_default().insert(command.resource(), trigger);
                }
            }
        }

        if !update.is_empty() {
            // If this fails, the next run reloads a service unnecessarily.
            let title = "removing the triggers of undone changes";
            let limit = node_run.runner.options.operation_limit;
            let _ = node_run.planned_node.session.run(title, &update.to_script(&node_run.plan.node), limit).await;
        }
    }

    /// `operation` was performed, so its own trigger is no longer pending.
    pub fn complete(&mut self, operation: &Operation) {
        self.changed.extend(operation.resources.iter().cloned());
        if let Some(debts) = self.debts.get_mut(&operation.module) {
            debts.remove(&operation.resource());
        }
    }

    /// All operations were performed, so nothing is pending, not even for resources that are no longer declared. The
    /// node is only contacted if its list is not empty.
    pub async fn clear(&mut self, node_run: &mut NodeRun<'_>) -> Problems {
        let NodeRun { runner, plan, planned_node, .. } = node_run;
        let mut rest = MemoryUpdate::default();
        for (module, debts) in &std::mem::take(&mut self.debts) {
            debts.keys().for_each(|id| rest.complete_trigger(module, id));
        }
        if rest.is_empty() {
            return Problems::new();
        }
        if plan.operations.is_empty() {
            match lock::lock_node(runner, &mut planned_node.session).await {
                // The run that is changing the node now also performs its pending triggers.
                Err(failure) if failure.reason == NodeFailureReason::Locked => return Problems::new(),
                Err(failure) => return vec![*failure.problem],
                Ok(_) => {}
            }
        }
        let limit = runner.options.operation_limit;
        match planned_node.session.run("clearing the pending triggers", &rest.to_script(&plan.node), limit).await {
            Ok(_) => Problems::new(),
            Err(failure) => vec![*failure.problem],
        }
    }

    /// The record of a module in `facts/`. `signature` is that of the applied module.
    pub fn to_module_record(&self, planned_node: &PlannedNode, module: &str, signature: Option<&str>) -> ModuleRecord {
        let before = || planned_node.recorded.get(module).and_then(|recorded| recorded.signature.clone());
        ModuleRecord { signature: signature.map(str::to_owned).or_else(before), owed: self.of_module(module) }
    }
}

/// The triggers, as module and resource, that only operations of `undone` had requested up to the operation `last`.
/// Those of the operations before `failed` have run.
fn find_undone_triggers(plan: &NodePlan, failed: usize, last: usize, undone: &[usize]) -> Vec<(String, String)> {
    let asks = |by: &Operation, later: &Operation| by.resources.iter().any(|id| later.triggered_by.contains(id));
    let reactions = plan
        .operations
        .iter()
        .filter(|later| later.id >= failed && !later.is_pending && !later.triggered_by.is_empty());
    let only_undone = reactions.filter(|later| {
        let mut by =
            plan.operations.iter().filter(|by| by.id <= last && by.id < later.id && asks(by, later)).peekable();
        by.peek().is_some() && by.all(|by| undone.contains(&by.id))
    });
    only_undone.map(|later| (later.module.clone(), later.resource())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::OperationVerb;

    fn operation(id: usize, resource: &str, triggered_by: &[&str]) -> Operation {
        Operation {
            id,
            module: "web".to_owned(),
            resources: vec![resource.into()],
            change: crate::plan::ResourceChange { verb: OperationVerb::Run, ..Default::default() },
            triggered_by: triggered_by.iter().map(|id| (*id).into()).collect(),
            ..Operation::default()
        }
    }

    #[test]
    fn what_was_taken_back_asks_for_nothing_any_more() {
        let plan = NodePlan {
            operations: vec![
                operation(1, "file /a", &[]),
                operation(2, "file /b", &[]),
                operation(3, "service web", &["file /a"]),
                operation(4, "service mail", &["file /a"]),
                operation(5, "service cache", &["file /a", "file /b"]),
                operation(6, "file /c", &[]),
                operation(7, "service log", &["file /c"]),
            ],
            ..NodePlan::default()
        };
        let undone = |ids: &[usize]| -> Vec<String> {
            find_undone_triggers(&plan, 3, 3, ids).into_iter().map(|(_, id)| id).collect()
        };
        // The file /b stays changed, and /c was never written.
        assert_eq!(undone(&[1]), ["service web", "service mail"]);
        assert_eq!(undone(&[1, 2]), ["service web", "service mail", "service cache"]);
        assert!(undone(&[]).is_empty());
    }
}
