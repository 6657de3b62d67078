//! Triggers that only the node still knows: what a removed resource has triggered, and which change a pending command belongs to.

use super::DesiredState;
use super::leftovers::PRUNE_MODULE;
use super::module_input::ModuleInput;
use crate::resource::node_memory::{ManagedList, NodeMemory, PendingTrigger, RememberedTrigger};
use crate::resource::path::is_below;
use crate::resource::{
    Facts, Resource, ResourceId, TriggerAction, build_resource, find_final_reason, find_swept_folder, is_edit,
};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use suil_base::core::{CollectMap, PlainValue};

/// The triggers of the resources that a run may remove.
#[derive(Default)]
pub struct RemovalTriggers {
    /// Each cause is the resource that does the removing.
    pub(super) triggers: Vec<RememberedTrigger>,
    /// These do not fire, because the change is `final`, or because the service has left the data with all of its settings.
    pub(super) withheld: Vec<RememberedTrigger>,
    /// The triggered services. The data may not declare them any more.
    pub(super) services: Vec<Arc<dyn Resource>>,
}

/// The restarts that an earlier run still owes to such services. If they cannot be read, the plan has a warning about that.
fn read_pending_restarts(facts: &Facts) -> BTreeMap<String, PendingTrigger> {
    let Ok(Some(by_module)) = &NodeMemory::read(facts).pending_triggers else { return BTreeMap::new() };
    by_module.get(PRUNE_MODULE).cloned().unwrap_or_default()
}

impl RemovalTriggers {
    pub fn find(desired: &DesiredState, memory: &NodeMemory, facts: &Facts) -> RemovalTriggers {
        let has_triggers = |entry: ResourceId| memory.triggers.contains_key(&entry) && memory.managed.contains(&entry);
        let absent = desired.resources().filter(|one| has_triggers(one.list_entry()) && !one.is_wanted());
        let removals = absent.map(|one| (one.list_entry(), one.id())).chain(desired.leftovers.list_removed_entries());
        let removals: Vec<(ResourceId, ResourceId)> = removals.collect();

        let mut triggers = Vec::new();
        for (entry, removal) in removals.iter().cloned().chain(desired.leftovers.list_swept_entries()) {
            let known = memory.list_triggers_of(&entry).chain(desired.leftovers.jobs.list_triggers_of(&entry));
            let known = known.map(|trigger| RememberedTrigger { cause: removal.clone(), ..trigger.clone() });
            triggers.extend(BTreeSet::from_iter(known));
        }

        // A service that is removed itself needs no restart.
        let mut removed_units: HashSet<String> =
            removals.iter().flat_map(|(entry, _)| entry.footprint().units).collect();
        if desired.leftovers.prune {
            removed_units.extend(desired.leftovers.ending_units.iter().cloned());
        }
        let stays = |target: &ResourceId| target.footprint().units.iter().all(|unit| !removed_units.contains(unit));
        triggers.retain(|trigger| stays(&trigger.target));

        let pruned: HashSet<ResourceId> = desired.leftovers.list_removed_entries().map(|(_, id)| id).collect();
        let is_withheld = |trigger: &&RememberedTrigger| {
            trigger.final_reason.is_some()
                || pruned.contains(&trigger.cause) && desired.leftovers.jobs.holds(&trigger.target)
        };
        let withheld: Vec<_> = triggers.iter().filter(is_withheld).cloned().collect();
        triggers.retain(|trigger| withheld.iter().all(|one| one.target != trigger.target));

        let pending = read_pending_restarts(facts).into_keys().map(|id| ResourceId::from(id.as_str())).filter(stays);
        let targets: BTreeSet<ResourceId> = triggers.iter().map(|one| one.target.clone()).chain(pending).collect();
        let services = targets.iter().filter(|target| !target.footprint().units.is_empty()).filter_map(|target| {
            let declared = desired.resources().find(|one| one.kind() == target.kind() && one.id() == *target);
            declared
                .cloned()
                .or_else(|| build_resource(target.kind(), target.name(), &PlainValue::map(), None, None).ok())
        });
        RemovalTriggers { services: services.collect(), triggers, withheld }
    }

    /// The last input of a plan.
    pub(super) fn to_input(&self, facts: &Facts) -> ModuleInput {
        ModuleInput {
            module: PRUNE_MODULE.to_owned(),
            triggering: self.services.clone(),
            remembered: self.triggers.clone(),
            owed: read_pending_restarts(facts),
            ..ModuleInput::default()
        }
    }
}

impl DesiredState {
    /// The triggers that the node should remember, each with the list entry of its cause.
    pub fn list_lasting_triggers(&self) -> BTreeSet<RememberedTrigger> {
        let mut by_cause: BTreeMap<ResourceId, Vec<(TriggerAction, ResourceId)>> = BTreeMap::new();
        for target in self.resources() {
            for trigger in target.triggers() {
                by_cause.entry(trigger.on).or_default().push((trigger.action, target.id()));
            }
        }

        let swept_folders: Vec<&str> = self.resources().filter_map(|one| find_swept_folder(&**one)).collect();

        let final_reasons: BTreeMap<ResourceId, &str> =
            self.resources().filter_map(|one| find_final_reason(&**one).map(|reason| (one.id(), reason))).collect_map();

        let mut triggers = BTreeSet::new();
        for cause in self.resources() {
            let Some(reactions) = by_cause.remove(&cause.id()) else { continue };
            let edit = is_edit(&**cause).then(|| cause.id());
            let Some(entry) = super::removal::find_managed_id(&**cause).or(edit) else { continue };

            if cause.is_wanted() && !swept_folders.iter().any(|folder| is_below(cause.name(), folder)) {
                let reason =
                    cause.needs().into_iter().chain([cause.id()]).find_map(|id| final_reasons.get(&id).copied());
                let remember = |(action, target)| RememberedTrigger {
                    cause: entry.clone(),
                    action,
                    target,
                    final_reason: reason.map(str::to_owned),
                };
                triggers.extend(reactions.into_iter().map(remember));
            }
        }
        triggers
    }

    /// True if the list has this entry or the run takes back this edit, and the data no longer wants its resource.
    pub fn may_remove(&self, entry: &ResourceId, list: &ManagedList) -> bool {
        let is_wanted = |one: &Arc<dyn Resource>| {
            one.kind() == entry.kind()
                && entry.name().starts_with(one.name())
                && one.list_entry() == *entry
                && one.is_wanted()
        };
        let is_taken_back = entry.find_edited_file().is_some() && self.leftovers.list_pruned().any(|id| id == *entry);
        (list.contains(entry) || is_taken_back) && !self.resources().any(is_wanted)
    }

    /// The resources whose changes trigger `target` in the present data.
    pub fn list_causes(&self, target: &ResourceId) -> HashSet<ResourceId> {
        let declarations = self.resources().filter(|one| one.kind() == target.kind() && one.name() == target.name());
        declarations.flat_map(|one| one.triggers()).map(|trigger| trigger.on).collect()
    }

    /// Makes a command pending exactly while the data has the resource that caused it. So the migration of a failed release does
    /// not run for the release before, and does run when the failed one is deployed again.
    pub(super) fn match_pending_causes(&self, memory: &NodeMemory, input: &mut ModuleInput) {
        let commands: BTreeSet<&ResourceId> = memory.pending_causes.iter().map(|pending| &pending.command).collect();

        for command in commands.into_iter().filter(|id| input.resources.iter().any(|one| one.id() == **id)) {
            let declared = self.list_causes(command);
            let mut causes = memory.pending_causes.iter().filter(|pending| pending.command == *command);

            if let Some(pending) = causes.clone().find(|pending| declared.contains(&pending.cause)) {
                let trigger = PendingTrigger { action: TriggerAction::Run, why: pending.why.clone() };
                input.owed.entry(command.to_string()).or_insert(trigger);
            } else if input.owed.get(command.as_str()).is_some_and(|owed| causes.any(|one| one.why == owed.why)) {
                input.owed.remove(command.as_str());
            }
        }
    }
}
