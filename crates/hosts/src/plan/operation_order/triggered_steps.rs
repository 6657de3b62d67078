//! Adds the operations that changes trigger. Each comes after the last change that triggers it.

use super::{ModuleInput, OperationDraft, OperationPosition};
use crate::resource::node_memory::{NodeMemory, RememberedTrigger};
use crate::resource::services::unit_change::{follows_own_unit, is_unit_of_user};
use crate::resource::{
    ActionCode, CommandGuard, Effect, Facts, OperationVerb, RemovalTurn, Resource, ResourceChange, ResourceId,
    ResourceTrigger, ServiceStep, TriggerAction,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{CollectMap, OrderBy, shell};

/// A pending trigger: the index of the module, the action and the reason; `None` if the operation has no trigger.
type PendingReaction = Option<(usize, TriggerAction, String)>;

/// A resource with triggers, from all its declarations: two modules may declare the same service, each with a file of
/// its own.
struct ResourceReaction<'a> {
    id: ResourceId,
    turn: OperationPosition,
    /// The module index and the resource of each declaration. The first one is compared with the facts.
    sites: Vec<(usize, &'a Arc<dyn Resource>)>,
    /// The causes that no declaration names: other writers of its paths, removed files, and files that belong to the service.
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

    /// A trigger is tied to its path, whichever resource changes that. Only a command tells the edits of one file apart.
    fn add_triggers_by_path(&mut self, changed: &ChangedPaths) {
        let mut by_path = Vec::new();
        for (module, ResourceTrigger { on, action }) in self.triggers() {
            let writers = match on.name().strip_suffix("/*") {
                Some(folder) => changed.by_folder.get(folder),
                None if action == TriggerAction::Run && on.find_edited_file().is_some() => None,
                None => on.only_path().and_then(|path| changed.by_file.get(&path)),
            };
            let others = writers.into_iter().flatten().filter(|writer| **writer != on && **writer != self.id);
            by_path.extend(others.map(|writer| (module, ResourceTrigger { on: writer.clone(), action })));
        }

        // The edits of one file would otherwise name each other.
        let mut known: BTreeSet<_> = self.triggers().map(|(_, trigger)| (trigger.on, trigger.action)).collect();
        by_path.retain(|(_, trigger)| known.insert((trigger.on.clone(), trigger.action)));
        self.implied.extend(by_path);
    }

    /// Adds the triggers that the data does not name. They belong to the last declaration. For a service whose setting is removed, that is
    /// the one of `--prune`, so that they stay pending whatever the data says later.
    fn add_remembered_triggers(&mut self, remembered: &[&RememberedTrigger]) {
        let Some((module, _)) = self.sites.last() else { return };
        let own = remembered.iter().map(|one| (*module, ResourceTrigger { on: one.cause.clone(), action: one.action }));
        self.implied.extend(own);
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
            let pending = resource.as_triggered().and_then(|triggered| triggered.pending_trigger(facts));
            pending.or_else(recorded).or_else(changed).map(|(what, why)| (*m, what, why))
        });
        owed.reduce(|first, other| if other.1 > first.1 { other } else { first })
    }
}

/// The resources whose operations change each file, and a path in each folder.
#[derive(Default)]
struct ChangedPaths {
    by_file: BTreeMap<String, BTreeSet<ResourceId>>,
    by_folder: BTreeMap<String, BTreeSet<ResourceId>>,
}

impl ChangedPaths {
    fn new(steps: &[OperationDraft]) -> ChangedPaths {
        let mut changed = ChangedPaths::default();
        for step in steps.iter().filter(|step| !step.change.traits.triggers_nothing) {
            let is_removal = step.change.verb == OperationVerb::Remove;

            for id in &step.ids {
                let emptied = (is_removal && id.has_removal_turn(RemovalTurn::Folders)).then(|| id.name().to_owned());
                for folder in find_folder(id).into_iter().chain(emptied) {
                    changed.by_folder.entry(folder).or_default().insert(id.clone());
                }
                if let Some(path) = id.only_path().filter(|_| !step.change.replaces.is_empty()) {
                    changed.by_file.entry(path).or_default().insert(id.clone());
                }
            }
        }
        changed
    }
}

fn find_folder(id: &ResourceId) -> Option<String> {
    Some(id.footprint().paths.first()?.rsplit_once('/')?.0.to_owned())
}

/// The paths that resources of the node own. The modules decide what a change of these paths triggers.
pub(super) struct OwnedPaths {
    pub all: BTreeSet<String>,
    /// The files of the user's own units. Their services follow them without a trigger.
    units_of_user: BTreeSet<String>,
}

impl OwnedPaths {
    pub(super) fn new(inputs: &[ModuleInput]) -> OwnedPaths {
        let mut owned = OwnedPaths { all: BTreeSet::new(), units_of_user: BTreeSet::new() };
        for resource in inputs.iter().flat_map(|want| &want.resources) {
            let paths = resource.id().footprint().paths;
            if is_unit_of_user(&**resource) {
                owned.units_of_user.extend(paths.iter().cloned());
            }
            owned.all.extend(paths);
        }
        owned
    }

    /// A restart if another person changed the unit file of a service since the service started.
    fn find_foreign_change(&self, resource: &dyn Resource, facts: &Facts) -> Option<(TriggerAction, String)> {
        let (path, why) = resource.as_triggered()?.changed_unit_file(facts)?;
        let below = format!("{path}/");
        let is_owned = self.all.contains(&path)
            || self.all.range(below.clone()..).next().is_some_and(|own| own.starts_with(&below));

        let is_followed = self.units_of_user.contains(&path) && follows_own_unit(resource, facts);
        (!is_owned || is_followed).then_some((TriggerAction::Restart, why))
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

    let mut remembered: BTreeMap<&ResourceId, Vec<&RememberedTrigger>> = BTreeMap::new();
    for trigger in inputs.iter().flat_map(|input| &input.remembered) {
        remembered.entry(&trigger.target).or_default().push(trigger);
    }

    reactions.retain_mut(|reaction| {
        reaction.add_remembered_triggers(remembered.get(&reaction.id).map_or(&[], Vec::as_slice));

        let is_due = |(module, resource): &(usize, &Arc<dyn Resource>)| {
            owned.find_foreign_change(&***resource, facts).is_some()
                || inputs.get(*module).is_some_and(|input| find_recorded_trigger(&***resource, input).is_some())
        };
        reaction.triggers().next().is_some() || reaction.sites.iter().any(is_due)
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
    let changed_paths = ChangedPaths::new(steps);
    for reaction in &mut idle {
        reaction.guess_removed_files(&removed);
        reaction.add_triggers_by_path(&changed_paths);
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
        tie_starts_to_causes(&reaction, steps, &own, &changed);
        if let Some(step) = build_reaction_step(&reaction, owed, facts, (steps, &own), &changed) {
            for id in &step.ids {
                let turn = changed.entry(id.clone()).or_insert(step.turn);
                *turn = (*turn).max(step.turn);
            }
            steps.push(step);
        }
    }
}

/// Makes the start of a service depend on the changes that its declaration does not name. Its package may have started it before them.
fn tie_starts_to_causes(
    reaction: &ResourceReaction<'_>,
    steps: &mut [OperationDraft],
    own: &[usize],
    changed: &BTreeMap<ResourceId, OperationPosition>,
) {
    for at in own {
        let Some(OperationDraft { turn, change, .. }) = steps.get_mut(*at) else { continue };
        let (Some(service), ActionCode::Service { steps, .. }) = (&mut change.service, &mut change.action.code) else {
            continue;
        };

        let is_earlier = |cause: &&ResourceId| changed.get(cause).is_some_and(|position| position < turn);
        for cause in reaction.implied.iter().map(|(_, trigger)| &trigger.on).filter(is_earlier) {
            if !service.reacts_to.contains(cause) {
                service.reacts_to.push(cause.clone());
            }
            steps
                .iter_mut()
                .filter(|step| **step == ServiceStep::Start)
                .for_each(|step| *step = ServiceStep::StartAnew);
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
    let triggered = resource.as_triggered()?;
    let late = || triggered.fire_after_install(what, facts, &present).filter(|_| is_after_install());
    let mut change = triggered.fire(what, facts, &present).or_else(late)?;
    if let Some(service) = &mut change.service {
        // Each declaration of the service contributes its part.
        let others =
            reaction.sites.iter().filter_map(|(_, other)| other.as_triggered()?.fire(what, facts, &present)?.service);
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
        further_modules: Vec::new(),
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
    let is_service = resource.id().has_removal_turn(RemovalTurn::Services);
    let action = match pending.action {
        TriggerAction::Reload | TriggerAction::Restart if is_service || want.is_prune() => pending.action,
        _ => resource.triggers().iter().map(|trigger| trigger.action).max()?,
    };
    Some((action, pending.why.clone()))
}

/// The last part of the position of a triggered operation: it comes after all others with the same first two parts.
const AFTER: usize = usize::MAX;

/// The last position at which each resource changes.
fn find_last_positions(steps: &[OperationDraft]) -> BTreeMap<ResourceId, OperationPosition> {
    let mut turns: BTreeMap<ResourceId, OperationPosition> = BTreeMap::new();
    for step in steps.iter().filter(|step| !step.change.traits.triggers_nothing) {
        for id in &step.ids {
            let turn = turns.entry(id.clone()).or_insert(step.turn);
            *turn = (*turn).max(step.turn);
        }
    }
    turns
}
