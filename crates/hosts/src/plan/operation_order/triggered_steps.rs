//! Adds the operations that changes trigger. Each comes after the last change that triggers it.

use super::{ModuleInput, OperationDraft, OperationPosition};
use crate::resource::node_memory::{NodeMemory, RememberedTrigger};
use crate::resource::{
    CommandGuard, Effect, Facts, OperationVerb, Resource, ResourceChange, ResourceId, ResourceTrigger, TriggerAction,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::shell;
use suil_base::core::{CollectMap, OrderBy};

/// A pending trigger: the index of the module, the action and the reason; `None` if the operation has no trigger.
type PendingReaction = Option<(usize, TriggerAction, String)>;

/// A resource with triggers, from all its declarations: two modules may declare the same service, each with a file of
/// its own.
struct ResourceReaction<'a> {
    id: ResourceId,
    turn: OperationPosition,
    /// The module index and the resource of each declaration. The first one is compared with the facts.
    sites: Vec<(usize, &'a Arc<dyn Resource>)>,
    /// Files that no trigger names: those in a folder that it watches, and removed ones.
    implied: Vec<(usize, ResourceTrigger)>,
}

impl ResourceReaction<'_> {
    /// The triggers, as `(module, trigger)`.
    fn triggers(&self) -> impl Iterator<Item = (usize, ResourceTrigger)> {
        let declared = self.sites.iter().flat_map(|(m, resource)| resource.triggers().into_iter().map(|t| (*m, t)));
        declared.chain(self.implied.iter().cloned())
    }

    fn needs(&self) -> impl Iterator<Item = ResourceId> {
        self.sites.iter().flat_map(|(_, resource)| resource.needs())
    }

    /// Adds a trigger for each changed file in a folder that a trigger names as `FOLDER/*`.
    fn add_watched_files(&mut self, changed: &BTreeSet<ResourceId>) {
        let mut watched = Vec::new();
        for (m, ResourceTrigger { on, action }) in self.triggers() {
            let Some(folder) = on.name().strip_suffix("/*") else { continue };
            let inside = changed.iter().filter(|id| find_folder(id).as_deref() == Some(folder));
            watched.extend(inside.map(|id| (m, ResourceTrigger { on: id.clone(), action })));
        }
        self.implied.extend(watched);
    }

    /// Adds the triggers that the node remembers. They belong to the last declaration, which for a service is the one of
    /// `--prune`, so that they stay pending whatever the data says later.
    fn add_remembered_triggers(&mut self, remembered: &[&RememberedTrigger]) {
        let Some((module, _)) = self.sites.last() else { return };
        let own = remembered.iter().filter(|trigger| trigger.target == self.id);
        self.implied.extend(own.map(|one| (*module, ResourceTrigger { on: one.cause.clone(), action: one.action })));
    }

    /// For files that an older version of suil wrote, the node remembers no triggers. Guesses a reload if the service reads other
    /// files of their folder, such as the sites of nginx. All services share the folder of unit files.
    fn guess_removed_files(&mut self, removed: &[ResourceId]) {
        let is_own = |folder: &String| folder.matches('/').count() > 1 && folder != "/etc/systemd/system";
        let reloads = self.triggers().filter(|(_, trigger)| trigger.action == TriggerAction::Reload);
        let folders: BTreeMap<String, usize> =
            reloads.filter_map(|(m, trigger)| Some((find_folder(&trigger.on).filter(is_own)?, m))).collect_map();
        let beside = removed.iter().filter_map(|id| Some((*folders.get(&find_folder(id)?)?, id.clone())));
        self.implied.extend(beside.map(|(m, on)| (m, ResourceTrigger { on, action: TriggerAction::Reload })));
    }

    /// The trigger that is pending from an earlier run, or because another person changed the unit file: the module of
    /// the declaration, the action, and the reason.
    fn owed(&self, inputs: &[ModuleInput], facts: &Facts, owned: &OwnedPaths) -> PendingReaction {
        let owed = self.sites.iter().filter_map(|(m, resource)| {
            let recorded = || inputs.get(*m).and_then(|want| find_recorded_trigger(&***resource, want));
            let changed = || owned.find_foreign_change(&***resource, facts);
            resource.pending_trigger(facts).or_else(recorded).or_else(changed).map(|(what, why)| (*m, what, why))
        });
        owed.reduce(|first, other| if other.1 > first.1 { other } else { first })
    }
}

fn find_folder(id: &ResourceId) -> Option<String> {
    Some(id.footprint().paths.first()?.rsplit_once('/')?.0.to_owned())
}

/// The paths that resources of the node own. The modules decide what a change of these paths triggers.
pub(super) struct OwnedPaths(pub BTreeSet<String>);

impl OwnedPaths {
    pub(super) fn new(inputs: &[ModuleInput]) -> OwnedPaths {
        let mut paths = BTreeSet::new();
        for resource in inputs.iter().flat_map(|want| &want.resources) {
            paths.extend(resource.id().footprint().paths);
        }
        OwnedPaths(paths)
    }

    /// A restart if another person changed the unit file of a service since the service started.
    fn find_foreign_change(&self, resource: &dyn Resource, facts: &Facts) -> Option<(TriggerAction, String)> {
        let (path, why) = resource.changed_unit_file(facts)?;
        let below = format!("{path}/");
        let is_owned =
            self.0.contains(&path) || self.0.range(below.clone()..).next().is_some_and(|own| own.starts_with(&below));
        (!is_owned).then_some((TriggerAction::Restart, why))
    }
}

/// All resources with triggers, in the order of their declarations.
fn find_reactions<'a>(inputs: &'a [ModuleInput], facts: &Facts, owned: &OwnedPaths) -> Vec<ResourceReaction<'a>> {
    let mut reactions: Vec<ResourceReaction<'_>> = Vec::new();
    let mut at: BTreeMap<ResourceId, usize> = BTreeMap::new();
    for (m, want) in inputs.iter().enumerate() {
        let own = want.resources.iter().enumerate();
        for (position, resource) in own.chain(want.triggering.iter().map(|resource| (0, resource))) {
            let id = resource.id();
            match at.get(&id).and_then(|known| reactions.get_mut(*known)) {
                Some(known) => known.sites.push((m, resource)),
                None => {
                    at.insert(id.clone(), reactions.len());
                    reactions.push(ResourceReaction {
                        id,
                        turn: (m, position, 0),
                        sites: vec![(m, resource)],
                        implied: Vec::new(),
                    });
                }
            }
        }
    }

    let remembered: Vec<&RememberedTrigger> = inputs.iter().flat_map(|input| &input.remembered).collect();
    reactions.retain_mut(|reaction| {
        let is_due = |(module, resource): &(usize, &Arc<dyn Resource>)| {
            owned.find_foreign_change(&***resource, facts).is_some()
                || inputs
                    .get(*module)
                    .is_some_and(|input| input.is_prune() && input.owed.contains_key(reaction.id.as_str()))
        };
        let may_react = reaction.triggers().next().is_some() || reaction.sites.iter().any(is_due);

        if may_react
            || reaction
                .sites
                .last()
                .and_then(|(module, _)| inputs.get(*module))
                .is_some_and(|input| !input.remembered.is_empty())
        {
            reaction.add_remembered_triggers(&remembered);
        }
        may_react || !reaction.implied.is_empty()
    });
    reactions
}

/// Adds the triggered operations. A command that a changed file triggers may itself trigger the restart of a service,
/// so operations are added in the order of these dependencies.
pub(super) fn add_triggered_steps(inputs: &[ModuleInput], facts: &Facts, steps: &mut Vec<OperationDraft>) {
    let mut changed = find_last_positions(steps);
    let mut stirred: BTreeSet<ResourceId> = changed.keys().cloned().collect();
    let owned = OwnedPaths::new(inputs);
    let mut idle = find_reactions(inputs, facts, &owned);
    let memory = NodeMemory::read(facts);
    let is_pruned = |step: &&OperationDraft| inputs.get(step.module).is_some_and(ModuleInput::is_prune);
    let is_forgotten = |step: &&OperationDraft| step.subjects.iter().all(|subject| memory.find_note(subject).is_none());
    let removed: Vec<ResourceId> =
        steps.iter().filter(is_pruned).filter(is_forgotten).flat_map(|step| step.ids.clone()).collect();
    for reaction in &mut idle {
        reaction.guess_removed_files(&removed);
        reaction.add_watched_files(&stirred);
    }
    let mut pending: Vec<(ResourceReaction<'_>, PendingReaction)> = Vec::new();
    loop {
        let (now, rest): (Vec<_>, Vec<_>) = idle
            .into_iter()
            .map(|reaction| (reaction.owed(inputs, facts, &owned), reaction))
            .partition(|(owed, reaction)| owed.is_some() || reaction.triggers().any(|(_, t)| stirred.contains(&t.on)));
        idle = rest.into_iter().map(|(_, reaction)| reaction).collect();
        if now.is_empty() {
            break;
        }
        stirred.extend(now.iter().map(|(_, reaction)| reaction.id.clone()));
        pending.extend(now.into_iter().map(|(owed, reaction)| (reaction, owed)));
    }
    pending.order_by_key(|(reaction, _)| reaction.turn);
    let mut waiting: BTreeSet<ResourceId> = pending.iter().map(|(reaction, _)| reaction.id.clone()).collect();
    let mut own_steps: BTreeMap<ResourceId, Vec<usize>> = BTreeMap::new();
    for (at, step) in steps.iter().enumerate() {
        step.ids
            .iter()
            .filter(|id| waiting.contains(id))
            .for_each(|id| own_steps.entry(id.clone()).or_default().push(at));
    }
    while !pending.is_empty() {
        let is_other = |own: &ResourceId, id: &ResourceId| id != own && waiting.contains(id);
        let is_ready =
            |reaction: &ResourceReaction<'_>| !reaction.triggers().any(|(_, t)| is_other(&reaction.id, &t.on));
        let has_needs = |reaction: &ResourceReaction<'_>| !reaction.needs().any(|need| is_other(&reaction.id, &need));
        // In a cycle, triggers count more than needs, and then the first one begins.
        let next = pending.iter().position(|(reaction, _)| is_ready(reaction) && has_needs(reaction));
        let next = next.or_else(|| pending.iter().position(|(reaction, _)| is_ready(reaction))).unwrap_or(0);
        let (reaction, owed) = pending.remove(next);
        waiting.remove(&reaction.id);
        let own = own_steps.remove(&reaction.id).unwrap_or_default();
        if let Some(step) = build_reaction_step(&reaction, owed, facts, (steps, &own), &changed) {
            for id in &step.ids {
                let turn = changed.entry(id.clone()).or_insert(step.turn);
                *turn = (*turn).max(step.turn);
            }
            steps.push(step);
        }
    }
}

/// The operation of a resource with triggers, after the last change that triggers it or that it needs. `own` has
/// the indexes of the resource's other steps.
fn build_reaction_step(
    reaction: &ResourceReaction<'_>,
    owed: PendingReaction,
    facts: &Facts,
    (steps, own): (&[OperationDraft], &[usize]),
    changed: &BTreeMap<ResourceId, OperationPosition>,
) -> Option<OperationDraft> {
    let asked: Vec<(usize, ResourceTrigger)> =
        reaction.triggers().filter(|(_, t)| changed.contains_key(&t.on)).collect();
    let asked_for = asked.iter().map(|(_, t)| t.action).max();
    let what = asked_for.max(owed.as_ref().map(|(_, what, _)| *what))?;
    let module = asked.first().map(|(m, _)| *m).or(owed.as_ref().map(|(m, ..)| *m))?;
    let (_, resource) = reaction.sites.iter().find(|(m, _)| *m == module)?;
    let last = asked.iter().filter_map(|(_, t)| changed.get(&t.on).copied()).max();

    // A start before the last change does not replace the restart: the service started with the old files. A later declaration
    // in the same module may also need something that comes after the start.
    let repeated = reaction.sites.iter().filter(|(site_module, _)| *site_module == module).skip(1);
    let late_needs = repeated.flat_map(|(_, resource)| resource.needs()).filter(|need| *need != reaction.id);
    let last_input = late_needs.filter_map(|need| changed.get(&need).copied()).max().max(last);
    let after = |step: &&OperationDraft| Some(step.turn) > last_input;
    let own = own.iter().filter_map(|at| steps.get(*at)).filter(after);
    let present: Vec<ResourceChange> = own.map(|s| s.change.clone()).collect();
    let installs = |step: &OperationDraft| step.change.brings.iter().any(|one| matches!(one, Effect::NewPackage(_)));
    let is_after_install = || steps.iter().any(|step| Some(step.turn) <= last && installs(step));
    let late = || resource.fire_after_install(what, facts, &present).filter(|_| is_after_install());
    let mut change = resource.fire(what, facts, &present).or_else(late)?;
    if let Some(service) = &mut change.service {
        // Each declaration of the service contributes its part.
        let others = reaction.sites.iter().filter_map(|(_, other)| other.fire(what, facts, &present)?.service);
        others.for_each(|other| service.add(other));

        // A rollback of the service also brings back the files that were removed for it.
        let removed =
            reaction.implied.iter().map(|(_, trigger)| trigger.on.clone()).filter(|id| changed.contains_key(id));
        let removed: Vec<ResourceId> = removed.filter(|id| !service.reacts_to.contains(id)).collect();
        service.reacts_to.extend(removed);

        // The service may have left the data together with its package.
        let removes_package =
            |step: &OperationDraft| step.change.verb == OperationVerb::Remove && step.change.action.changes_packages();
        if resource.place().is_none() && steps.iter().any(removes_package) {
            let runs = format!("systemctl is-active -q -- {}", shell::quote(&service.unit));
            change.guard = Some(CommandGuard::only_if(&runs, "it does not run"));
            change.title += " if it still runs";
        }
    }
    let needed = reaction.needs().filter_map(|need| changed.get(&need).copied());
    let turn = needed.chain(last).fold(reaction.turn, Ord::max);
    let mut named = BTreeSet::new();
    let triggered_by = asked.iter().map(|(_, trigger)| &trigger.on).filter(|id| named.insert(*id)).cloned().collect();
    Some(OperationDraft {
        turn: (turn.0, turn.1, AFTER),
        module,
        ids: vec![reaction.id.clone()],
        created: Vec::new(),
        subjects: Vec::new(),
        change,
        triggered_by,
        is_pending: owed.is_some(),
        owed: owed.filter(|_| asked_for.is_none()).map(|(_, _, why)| why),
        resource: Some((*resource).clone()),
    })
}

/// The pending trigger from the record of an earlier run, if the node itself cannot show it: nothing on the node shows
/// that a command was not run.
fn find_recorded_trigger(resource: &dyn Resource, want: &ModuleInput) -> Option<(TriggerAction, String)> {
    let pending = want.owed.get(resource.id().as_str())?;
    if want.is_prune() {
        return Some((pending.action, pending.why.clone()));
    }

    let action = resource.triggers().iter().map(|trigger| trigger.action).max()?;
    // A service that only needs a reload is not restarted.
    let action = if pending.action == TriggerAction::Reload { TriggerAction::Reload } else { action };
    Some((action, pending.why.clone()))
}

/// The last part of the position of a triggered operation: it comes after all others with the same first two parts.
const AFTER: usize = usize::MAX;

/// The last position at which each resource changes.
fn find_last_positions(steps: &[OperationDraft]) -> BTreeMap<ResourceId, OperationPosition> {
    let mut turns: BTreeMap<ResourceId, OperationPosition> = BTreeMap::new();
    for step in steps {
        for id in &step.ids {
            let turn = turns.entry(id.clone()).or_insert(step.turn);
            *turn = (*turn).max(step.turn);
        }
    }
    turns
}
