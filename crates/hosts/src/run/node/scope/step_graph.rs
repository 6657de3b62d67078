//! The changes that are in force on a node, and how they depend on each other.

use super::held_steps::{find_held_steps, is_service_state};
use crate::plan::health::{HealthCheck, HealthLoss, LossSubject};
use crate::plan::leftovers::PRUNE_MODULE;
use crate::plan::undo::{RunStep, StepId};
use crate::run::node::ledger::OperationState;
use crate::run::node::run_state::RunState;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::CollectMap;

pub(crate) struct StepGraph<'s> {
    state: &'s RunState<'s>,
    pub steps: BTreeMap<StepId, &'s RunStep>,
    /// The steps that must stay, each with the irreversible step that is the reason.
    pub held: BTreeMap<StepId, StepId>,
    by_thing: HashMap<&'s str, Vec<StepId>>,
}

impl<'s> StepGraph<'s> {
    pub(crate) fn new(state: &'s RunState<'s>) -> StepGraph<'s> {
        let undone = state.list_undone_earlier_steps();
        let is_in_force =
            |id: StepId| if id.age == 0 { state.ledger.is_in_force(id.operation) } else { !undone.contains(&id) };
        let steps: Vec<&RunStep> = state.list_steps().filter(|step| is_in_force(step.id)).collect();

        // The journal of a killed run does not say whether its last command has finished.
        let is_performed = |id: StepId| id.age > 0 || state.ledger.state(id.operation) == OperationState::Done;
        let mut held = find_held_steps(&steps, is_performed);
        let mut by_thing: HashMap<&str, Vec<StepId>> = HashMap::new();
        for step in &steps {
            if step.is_final && step.is_restorable {
                held.insert(step.id, step.id);
            }
            for thing in &step.things {
                by_thing.entry(thing).or_default().push(step.id);
            }
        }

        StepGraph { state, steps: steps.into_iter().map(|step| (step.id, step)).collect_map(), held, by_thing }
    }

    /// The steps that can be restored, and that `is_selected` accepts.
    pub fn select(&self, is_selected: impl Fn(&RunStep) -> bool) -> BTreeSet<StepId> {
        self.steps.values().filter(|step| step.is_restorable && is_selected(step)).map(|step| step.id).collect()
    }

    /// The step, with the steps that react to it, the steps of the same or a later run that change the same things, and the removals
    /// of what a stopped service needs.
    pub fn find_group(&self, first: StepId) -> Vec<&'s RunStep> {
        let mut group = BTreeMap::new();
        let mut seen_things = BTreeSet::new();
        let mut unvisited = vec![first];

        while let Some(id) = unvisited.pop() {
            let Some(step) = self.steps.get(&id).copied() else { continue };
            if group.insert(id, step).is_none() {
                unvisited.extend(step.readers.iter().map(|reader| StepId { operation: *reader, ..id }));
                let new_things = step.things.iter().filter(|thing| seen_things.insert((id.age, *thing)));
                let sharing = new_things.filter_map(|thing| self.by_thing.get(thing.as_str())).flatten();
                unvisited.extend(sharing.filter(|other| other.age <= id.age));
                unvisited.extend(self.list_needed_removals(step));
            }
        }
        group.into_values().collect()
    }

    /// A pruned service cannot start without its unit, files and account. The data no longer says which these are, so all pruned things
    /// count, but credentials only if they have the service's name.
    fn list_needed_removals(&self, stop: &RunStep) -> BTreeSet<StepId> {
        if stop.module != PRUNE_MODULE || !is_service_state(stop) {
            return BTreeSet::new();
        }

        self.select(|step| {
            let mut words = step.resources.iter().flat_map(|id| id.name().split(['/', '.']));
            let is_removal = step.module == PRUNE_MODULE && step.id.age == stop.id.age && !is_service_state(step);
            let is_harmless = step.revokes.is_empty() && !self.held.contains_key(&step.id);
            is_removal && (is_harmless || words.any(|word| stop.services.contains(word)))
        })
    }

    pub fn find_check(&self, loss: &HealthLoss) -> Option<&'s HealthCheck> {
        let LossSubject::Check { name, .. } = &loss.subject else { return None };
        self.state.health.as_ref()?.checks.find(name)
    }

    /// The steps that these losses are known to depend on.
    pub fn list_causes(&self, losses: &[&HealthLoss]) -> BTreeSet<StepId> {
        let mut causes = BTreeSet::new();

        // Backwards, so that a file is found through the command that it triggers.
        for step in self.steps.values().rev() {
            let feeds_cause =
                step.readers.iter().any(|reader| causes.contains(&StepId { operation: *reader, ..step.id }));
            if feeds_cause || losses.iter().any(|loss| self.depends_on(loss, step)) {
                causes.insert(step.id);
            }
        }
        self.select(|step| causes.contains(&step.id))
    }

    fn depends_on(&self, loss: &HealthLoss, step: &RunStep) -> bool {
        let is_checked = self.find_check(loss).is_some_and(|check| {
            let mut names = step.things.iter().chain(&step.services).chain(&step.read_by);
            names.any(|name| check.probe.mentions(name)) || step.resources.iter().any(|id| check.inputs.contains(id))
        });
        is_checked || self.concerns_services(step, &loss.services)
    }

    pub fn concerns_services(&self, step: &RunStep, services: &BTreeSet<String>) -> bool {
        let is_command = step.id.age == 0 && step.runs_program();
        let command = if is_command { self.state.plan.find_operation(step.id.operation) } else { None };

        services.iter().any(|service| {
            let unit_path = format!("/{service}.service");
            step.services.contains(service)
                || step.read_by.contains(service)
                || step.things.iter().any(|thing| thing.contains(&unit_path))
                || command.is_some_and(|command| command.change.action.has_word(service))
        })
    }

    /// The steps that these losses probably depend on: what services and commands have taken up, and the modules of the checks.
    pub fn list_likely_causes(&self, losses: &[&HealthLoss]) -> BTreeSet<StepId> {
        let checks = losses.iter().filter_map(|loss| self.find_check(loss));
        let modules: BTreeSet<&String> = checks.map(|check| &check.module).collect();
        self.select(|step| {
            !step.readers.is_empty()
                || !step.services.is_empty()
                || step.runs_program()
                || modules.contains(&step.module)
        })
    }
}
