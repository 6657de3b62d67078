//! Puts the operations of one node in order. A triggered operation comes after the last change that triggers it.

use super::{NodePlan, Operation, module_input::ModuleInput};
use crate::resource::PackageTool;
use crate::resource::{
    Effect, Facts, PlannedChange, PlannedEffects, Resource, ResourceChange, ResourceId, ResourceTrigger, TriggerAction,
    UndoLimit, complete_undo, find_coming_packages, plan_changes, sort_resources,
};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use suil_base::core::{Place, Problem, problem};

/// The position of an operation: the index of the module, the index of the resource, then the order of creation.
type OperationPosition = (usize, usize, usize);

/// A pending trigger: the index of the module, the action and the reason; `None` if the operation has no trigger.
type PendingReaction = Option<(usize, TriggerAction, String)>;

struct OperationDraft {
    turn: OperationPosition,
    module: usize,
    ids: Vec<ResourceId>,
    created: Vec<ResourceId>,
    change: ResourceChange,
    triggered_by: Vec<ResourceId>,
    owed: Option<String>,
    is_pending: bool,
    resource: Option<Arc<dyn Resource>>,
}

/// Compares all modules of a node with its facts.
///
/// The problems of all modules are reported. A node with a problem has no operations, since those after an unknown fact
/// would be guesses.
pub fn plan_node(name: &str, inputs: &[ModuleInput], facts: &Facts) -> NodePlan {
    let mut problems = Vec::new();
    let mut steps: Vec<OperationDraft> = Vec::new();
    let mut effects = PlannedEffects::default();
    // The positions follow this order, so that a resource comes after those that it needs. Cycles are reported below.
    let in_order = |want: &ModuleInput| match sort_resources(&want.resources) {
        Ok(resources) => ModuleInput { resources, ..want.clone() },
        Err(_) => want.clone(),
    };
    let inputs = &super::mount_order::move_mounts_first(inputs.iter().map(in_order).collect(), facts);
    effects.coming = find_coming_packages(inputs.iter().flat_map(|want| &want.resources), facts);
    effects.declared = inputs.iter().flat_map(|want| &want.resources).cloned().collect();
    effects.declared_paths = OwnedPaths::new(inputs).0;
    for (m, want) in inputs.iter().enumerate() {
        match plan_changes(&want.resources, facts, &mut effects, want.force) {
            Ok(planned) => {
                steps.extend(planned.into_iter().enumerate().map(|(n, p)| build_first_step(m, n, p, &want.resources)));
            }
            Err(found) => problems.extend(found.into_iter().map(|p| add_context(p, name, &want.module))),
        }
        let last = want.resources.len();
        for (n, change) in want.queued.iter().enumerate() {
            effects.brought.extend(change.brings.iter().cloned());
            steps.push(OperationDraft {
                turn: (m, last, n),
                module: m,
                ids: vec![identify_queued(change, &want.module)],
                created: Vec::new(),
                change: change.clone(),
                triggered_by: Vec::new(),
                owed: None,
                is_pending: false,
                resource: None,
            });
        }
    }
    add_triggered_steps(inputs, facts, &mut steps);
    steps.sort_by_key(|step| step.turn);
    let mut plan = NodePlan { node: name.to_owned(), ..NodePlan::default() };
    problem::sort(&mut problems);
    if problems.is_empty() {
        plan.operations = steps.into_iter().enumerate().map(|(n, step)| build_operation(n + 1, step, inputs)).collect();
    }
    mark_trees(&mut plan, &effects.declared);
    mark_dependents_of_final(&mut plan, &effects.declared);
    mark_pins_of_upgrades(&mut plan);
    super::resource_inputs::mark_irreversible_operations(&mut plan, &effects.declared);
    plan.problems = problems;
    plan
}

/// Marks the operations of `tree`, the only call that declares both folders and files.
fn mark_trees(plan: &mut NodePlan, resources: &[Arc<dyn Resource>]) {
    let list_places = |kind: &str| -> HashSet<Place> {
        resources.iter().filter(|resource| resource.kind() == kind).filter_map(|resource| resource.place()).collect()
    };
    let (folders, files) = (list_places("directory"), list_places("file"));
    for operation in &mut plan.operations {
        operation.is_of_tree = operation.place.is_some_and(|place| folders.contains(&place) && files.contains(&place));
    }
}

/// The resource of an operation of `deploy()`: the layer that it applies, or else the module.
fn identify_queued(change: &ResourceChange, module: &str) -> ResourceId {
    change
        .action
        .layer
        .as_ref()
        .map_or_else(|| ResourceId::new("deploy", module), |layer| ResourceId::new("layer", &layer.name))
}

fn build_first_step(
    module: usize,
    made: usize,
    planned: PlannedChange,
    resources: &[Arc<dyn Resource>],
) -> OperationDraft {
    let first = planned.resources.first().copied().unwrap_or(0);
    OperationDraft {
        turn: (module, first, made),
        module,
        ids: planned.resources.iter().filter_map(|i| resources.get(*i)).map(|r| r.id()).collect(),
        created: planned.created,
        change: planned.change,
        triggered_by: Vec::new(),
        owed: None,
        is_pending: false,
        resource: resources.get(first).cloned(),
    }
}

/// A resource with triggers, from all its declarations: two modules may declare the same service, each with a file of
/// its own.
struct ResourceReaction<'a> {
    id: ResourceId,
    turn: OperationPosition,
    /// The module index and the resource of each declaration. The first one is compared with the facts.
    sites: Vec<(usize, &'a Arc<dyn Resource>)>,
    /// Files that no trigger names: those in a folder that it watches, and those that `--prune` removes beside its own.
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

    /// Adds a reload for each removed file in a folder from which the service reads other files, such as a site of nginx.
    /// Its data is gone, so no trigger names it. All services share the folder of unit files.
    fn add_removed_files(&mut self, removed: &[ResourceId]) {
        let is_own = |folder: &String| folder.matches('/').count() > 1 && folder != "/etc/systemd/system";
        let reloads = self.triggers().filter(|(_, trigger)| trigger.action == TriggerAction::Reload);
        let folders: BTreeMap<String, usize> =
            reloads.filter_map(|(m, trigger)| Some((find_folder(&trigger.on).filter(is_own)?, m))).collect();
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
struct OwnedPaths(BTreeSet<String>);

impl OwnedPaths {
    fn new(inputs: &[ModuleInput]) -> OwnedPaths {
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
    reactions.retain(|reaction| {
        let is_changed =
            |(_, resource): &(usize, &Arc<dyn Resource>)| owned.find_foreign_change(&***resource, facts).is_some();
        reaction.triggers().next().is_some() || reaction.sites.iter().any(is_changed)
    });
    reactions
}

/// Adds the triggered operations. A command that a changed file triggers may itself trigger the restart of a service,
/// so operations are added in the order of these dependencies.
fn add_triggered_steps(inputs: &[ModuleInput], facts: &Facts, steps: &mut Vec<OperationDraft>) {
    let mut changed = find_last_positions(steps);
    let mut stirred: BTreeSet<ResourceId> = changed.keys().cloned().collect();
    let owned = OwnedPaths::new(inputs);
    let mut idle = find_reactions(inputs, facts, &owned);
    let is_pruned = |step: &&OperationDraft| {
        inputs.get(step.module).is_some_and(|input| input.module == super::leftovers::PRUNE_MODULE)
    };
    let removed: Vec<ResourceId> = steps.iter().filter(is_pruned).flat_map(|step| step.ids.clone()).collect();
    for reaction in &mut idle {
        reaction.add_removed_files(&removed);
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
    pending.sort_by_key(|(reaction, _)| reaction.turn);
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
    // A start before the last change does not replace the restart: the service started with the old files.
    let after = |step: &&OperationDraft| last.is_none_or(|last| step.turn > last);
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

/// Marks the operations that need a final one. The node could not return to their earlier state either.
fn mark_dependents_of_final(plan: &mut NodePlan, resources: &[Arc<dyn Resource>]) {
    let finals =
        plan.operations.iter().filter(|operation| matches!(operation.change.undo.limit, Some(UndoLimit::Final(_))));
    let mut causes: BTreeMap<ResourceId, UndoLimit> = BTreeMap::new();
    for cause in finals {
        let needing =
            resources.iter().filter(|resource| resource.needs().iter().any(|need| cause.resources.contains(need)));
        let title = cause.change.judged_then.is_none().then(|| cause.change.title.clone());
        causes.extend(needing.map(|resource| (resource.id(), UndoLimit::Follows(cause.id, title.clone()))));
    }
    for operation in
        plan.operations.iter_mut().filter(|operation| !causes.is_empty() && operation.change.service.is_none())
    {
        let limit = &mut operation.change.undo.limit;
        *limit = limit.take().or_else(|| operation.resources.iter().find_map(|id| causes.get(id)).cloned());
    }
}

/// An old pin would make the package tool want a downgrade, and fail its next upgrade.
fn mark_pins_of_upgrades(plan: &mut NodePlan) {
    if !plan.operations.iter().any(|operation| operation.change.undo.changes_version()) {
        return;
    }

    let undos = plan.operations.iter_mut().map(|operation| &mut operation.change.undo);
    for undo in undos.filter(|undo| undo.list_paths().any(PackageTool::is_pin_file)) {
        undo.limit.get_or_insert_with(|| UndoLimit::Unsaved(UndoLimit::PIN.to_owned()));
    }
}

fn build_operation(id: usize, mut step: OperationDraft, inputs: &[ModuleInput]) -> Operation {
    complete_undo(&mut step.change, step.resource.as_deref());
    let module = inputs.get(step.module).map(|w| w.module.clone()).unwrap_or_default();
    Operation {
        id,
        module,
        builds_on: None,
        is_of_tree: false,
        resources: step.ids,
        created: step.created,
        change: step.change,
        originals: Vec::new(),
        further_packages: Vec::new(),
        triggered_by: step.triggered_by,
        owed: step.owed,
        is_pending: step.is_pending,
        place: step.resource.and_then(|r| r.place()),
    }
}

fn add_context(mut problem: Problem, node: &str, module: &str) -> Problem {
    problem.what = format!("node `{node}`: module `{module}`: {}", problem.what);
    problem
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::{FactAnswer, FactFields, build_resource, trigger_list::PendingTrigger};
    use suil_base::core::PlainValue;

    #[test]
    fn what_a_resource_needs_is_done_before_it() {
        let file = |name: &str, yaml: &str| {
            build_resource("file", name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let resources = vec![file("/a", "needs: [file /b]"), file("/b", "{}")];
        let mut facts = Facts::default();
        for request in resources.iter().flat_map(|resource| resource.requests()) {
            let kind = if request.args.first().is_some_and(|path| path == "/") { "directory" } else { "missing" };
            facts.insert(request, FactAnswer::Known(FactFields::from_pairs([("type", kind)])));
        }
        let plan = plan_node("n", &[ModuleInput { resources, ..ModuleInput::default() }], &facts);
        let titles: Vec<&str> = plan.operations.iter().map(|operation| operation.change.title.as_str()).collect();
        assert_eq!(titles, ["write /b", "write /a"]);
    }

    /// The service of an earlier module is started before the file of a later one exists.
    #[test]
    fn a_start_before_the_last_change_does_not_stand_for_the_restart() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let service = built("service", "app", "{running: true, restart_on: [file /a]}");
        let file = built("file", "/a", "{}");
        let mut facts = Facts::default();
        for request in service.requests().into_iter().chain(file.requests()) {
            let fields = match request.kind {
                "service" => FactFields::from_pairs([("load", "loaded"), ("active", "inactive")]),
                "path" if request.args.first().is_some_and(|path| path == "/") => {
                    FactFields::from_pairs([("type", "directory")])
                }
                _ => FactFields::from_pairs([("type", "missing")]),
            };
            facts.insert(request, FactAnswer::Known(fields));
        }
        let titles = |inputs: &[ModuleInput]| -> Vec<String> {
            plan_node("n", inputs, &facts).operations.into_iter().map(|operation| operation.change.title).collect()
        };
        let want = |resources: Vec<Arc<dyn Resource>>| ModuleInput { resources, ..ModuleInput::default() };
        let apart = [want(vec![service.clone()]), want(vec![file.clone()])];
        assert_eq!(titles(&apart), ["start app", "write /a", "restart app"]);
        assert_eq!(titles(&[want(vec![service, file])]), ["write /a", "start app"]);
    }

    /// Two modules have a file each for one service. A file of a third module triggers a command, which also triggers
    /// the service.
    #[test]
    fn a_service_of_two_modules_restarts_once_and_after_all_that_it_reacts_to() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let first = built("service", "app", "{running: true, reload_on: [file /a], restart_on: [command chain]}");
        let second = built("service", "app", "{running: true, restart_on: [file /b]}");
        let chain = built("command", "chain", "{run: 'true', triggered_by: [file /c]}");
        let file = |name: &str| built("file", name, "{}");
        let want = |resources: Vec<Arc<dyn Resource>>| ModuleInput { resources, ..ModuleInput::default() };
        let mut inputs = [
            want(vec![first.clone(), file("/a")]),
            ModuleInput { triggering: vec![second.clone()], ..want(vec![file("/b"), chain]) },
            want(vec![file("/c")]),
        ];
        let mut facts = Facts::default();
        let resources = inputs.iter().flat_map(|want| want.resources.iter().chain(&want.triggering));
        for request in resources.flat_map(|resource| resource.requests()) {
            let fields = match request.kind {
                "service" => FactFields::from_pairs([("load", "loaded"), ("active", "active")]),
                "path" if request.args.first().is_some_and(|path| path == "/") => {
                    FactFields::from_pairs([("type", "directory")])
                }
                _ => FactFields::from_pairs([("type", "missing")]),
            };
            facts.insert(request, FactAnswer::Known(fields));
        }
        let titles = |inputs: &[ModuleInput]| -> Vec<String> {
            plan_node("n", inputs, &facts).operations.into_iter().map(|operation| operation.change.title).collect()
        };
        let all = ["write /a", "write /b", "write /c", "run chain", "restart app"];
        assert_eq!(titles(&inputs), all);
        // A pending trigger counts in whichever declaration it is recorded.
        for want in &mut inputs {
            want.resources.retain(|resource| resource.kind() != "file");
        }
        assert_eq!(titles(&inputs), [""; 0]);
        let pending = |action| PendingTrigger { action, why: "it was not performed".to_owned() };
        inputs[1].owed.insert("service app".to_owned(), pending(TriggerAction::Restart));
        assert_eq!(titles(&inputs), ["restart app"]);
        inputs[1].owed.insert("service app".to_owned(), pending(TriggerAction::Reload));
        assert_eq!(titles(&inputs), ["reload app"]);
    }

    #[test]
    fn a_service_reloads_if_a_file_beside_its_own_is_removed() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let site = "file /etc/web/sites/a";
        let web = built(
            "service",
            "web",
            &format!("{{running: true, reload_on: [{site}], restart_on: [file /etc/web/main]}}"),
        );
        let gone = ["/etc/web/sites/b", "/etc/web/other"].map(|path| built("file", path, "ensure: absent"));
        let mut facts = Facts::default();
        for request in web.requests().into_iter().chain(gone.iter().flat_map(|file| file.requests())) {
            let fields = match request.kind {
                "service" => [("load", "loaded"), ("active", "active")],
                _ => [("type", "file"), ("links", "1")],
            };
            facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields)));
        }
        let titles = |removed: &[Arc<dyn Resource>]| -> Vec<String> {
            let prune = super::super::leftovers::PRUNE_MODULE.to_owned();
            let inputs = [
                ModuleInput { resources: vec![web.clone()], ..ModuleInput::default() },
                ModuleInput { module: prune, resources: removed.to_vec(), ..ModuleInput::default() },
            ];
            let plan = plan_node("n", &inputs, &facts);
            assert!(plan.problems.is_empty(), "{:?}", plan.problems);
            plan.operations.into_iter().map(|operation| operation.change.title).collect()
        };
        let [beside, other] = gone;
        assert_eq!(titles(&[beside]), ["remove /etc/web/sites/b", "reload web"]);
        assert_eq!(titles(&[other]), ["remove /etc/web/other"]);
    }

    #[test]
    fn a_service_that_watches_a_folder_reloads_after_its_files_and_before_what_needs_it() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let titles = |path: &str| -> Vec<String> {
            let file = built("file", path, "ensure: absent");
            let clean =
                built("command", "clean", "{run: 'true', triggered_by: [file /etc/web/a], needs: [service web]}");
            let web = built("service", "web", "{running: true, reload_on: [file /etc/web/*]}");
            let inputs =
                [vec![file, clean], vec![web]].map(|resources| ModuleInput { resources, ..ModuleInput::default() });
            let mut facts = Facts::default();
            for request in inputs.iter().flat_map(|want| &want.resources).flat_map(|resource| resource.requests()) {
                let fields = match request.kind {
                    "service" => [("load", "loaded"), ("active", "active")],
                    _ => [("type", "file"), ("links", "1")],
                };
                facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields)));
            }
            plan_node("n", &inputs, &facts).operations.into_iter().map(|operation| operation.change.title).collect()
        };
        assert_eq!(titles("/etc/web/a"), ["remove /etc/web/a", "reload web", "run clean"]);
        assert_eq!(titles("/etc/web/below/a"), ["remove /etc/web/below/a"]);
    }

    /// If suil writes the unit file itself, the module decides whether a change restarts the service.
    #[test]
    fn a_unit_file_that_another_person_changed_asks_for_a_restart() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let service = built("service", "app", "running: true");
        let own = built("file", "/etc/systemd/system/app.service.d/own.conf", "mode: '0644'");
        let titles = |changed: &str, resources: Vec<Arc<dyn Resource>>| -> Vec<String> {
            let mut facts = Facts::default();
            for request in resources.iter().flat_map(|resource| resource.requests()) {
                let started = ("started_at", "Mon 2026-11-30 05:15:14 UTC");
                let fields = match request.kind {
                    "service" => FactFields::from_pairs([("load", "loaded"), ("active", "active"), started]),
                    "mtime" if request.args == [changed] => {
                        FactFields::from_pairs([("at", "2026-11-30 05:16:00.0 +0000")])
                    }
                    "path" if !request.args.iter().any(|path| path.ends_with(".conf")) => {
                        FactFields::from_pairs([("type", "directory")])
                    }
                    "path" => FactFields::from_pairs([("type", "file"), ("mode", "0644")]),
                    _ => FactFields::from_pairs([("state", "absent")]),
                };
                facts.insert(request, FactAnswer::Known(fields));
            }
            let plan = plan_node("n", &[ModuleInput { resources, ..ModuleInput::default() }], &facts);
            assert_eq!(plan.problems, []);
            plan.operations.into_iter().map(|operation| operation.change.title).collect()
        };
        for path in ["/etc/systemd/system/app.service", "/etc/systemd/system/app.service.d"] {
            assert_eq!(titles(path, vec![service.clone()]), ["restart app"], "{path}");
        }
        assert_eq!(titles("/etc/systemd/system/other.service", vec![service.clone()]), [""; 0]);
        assert_eq!(titles("/etc/systemd/system/app.service.d", vec![service, own]), [""; 0]);
    }
}
