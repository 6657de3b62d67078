//! One order for the resources of all modules of a node. A module waits at a resource that needs one of a later module.

use super::module_input::{ModuleInput, OrderEntry, list_entries, split_inputs};
use crate::resource::compare::explain_cycle;
use crate::resource::{RemovalTurn, Resource, ResourceId, TriggerAction};
use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue, Problem};

/// Returns the inputs in an order that obeys all `needs`, or `None` if theirs does. Each input must be sorted in itself.
///
/// # Errors
/// Resources need each other.
pub fn obey_needs(inputs: &[ModuleInput]) -> Result<Option<Vec<ModuleInput>>, Problem> {
    let entries = list_entries(inputs);
    let needs = list_needed_positions(inputs, &entries);

    let module_at = |position: usize| entries.get(position).map(|entry| entry.module);
    let needs_later_module =
        |(own, needed): (usize, &Vec<usize>)| needed.iter().any(|at| module_at(*at) > module_at(own));
    if !needs.iter().enumerate().any(needs_later_module) {
        return Ok(None);
    }

    let to_entries =
        |positions: Vec<usize>| Vec::from_iter(positions.iter().filter_map(|at| entries.get(*at).copied()));
    match sort_positions(&entries, &needs) {
        Ok(order) => Ok(Some(split_inputs(inputs, &to_entries(order)))),
        Err(cycle) => Err(explain_cycle(to_entries(cycle).iter().filter_map(|entry| entry.resource))),
    }
}

/// For each entry, the positions of the entries that must come before it.
fn list_needed_positions(inputs: &[ModuleInput], entries: &[OrderEntry<'_>]) -> Vec<Vec<usize>> {
    let positions: HashMap<ResourceId, usize> =
        entries.iter().enumerate().filter_map(|(at, entry)| Some((entry.resource?.id(), at))).collect();
    let find = |id: &ResourceId| positions.get(id).and_then(|at| Some((*at, entries.get(*at)?)));

    let mut needs = vec![Vec::new(); entries.len()];
    for resource in inputs.iter().flat_map(|input| input.resources.iter().chain(&input.triggering)) {
        let all_needs = resource.needs();
        let Some((own, entry)) = all_needs.first().and_then(|_| find(&resource.id())) else { continue };
        let Some(needed) = needs.get_mut(own) else { continue };

        for id in &all_needs {
            let Some((at, other)) = find(id) else { continue };
            if other.module == entry.module && at < own {
                needed.push(at);
            }

            // A triggered operation finds its own place, after all that it needs or reacts to.
            if is_written_need(&**resource, id) && !is_triggered_command(resource) {
                needed.extend((other.module != entry.module).then_some(at));

                let command = other.resource.filter(|other| is_triggered_command(other));
                let causes = command.into_iter().flat_map(list_causes);
                let causes = causes.filter_map(|cause| find(&cause)).filter(|(_, cause)| cause.module != entry.module);
                needed.extend(causes.map(|(at, _)| at));
            }
        }
    }
    needs
}

/// A service also needs its triggers, but only within its module.
fn is_written_need(resource: &dyn Resource, need: &ResourceId) -> bool {
    match resource.declaration().attributes.get("needs") {
        Some(PlainValue::List(written)) => written.iter().any(|one| one.as_str() == Some(need.as_str())),
        Some(written) => written.as_str() == Some(need.as_str()),
        None => false,
    }
}

fn is_triggered_command(resource: &Arc<dyn Resource>) -> bool {
    resource.id().is_program() && resource.triggers().iter().any(|trigger| trigger.action == TriggerAction::Run)
}

/// Always continues the first module that need not wait. If all must wait, a needed resource leaves the order of its module.
///
/// # Errors
/// The positions in a cycle.
fn sort_positions(entries: &[OrderEntry<'_>], needs: &[Vec<usize>]) -> Result<Vec<usize>, Vec<usize>> {
    let mut positions = 0..;
    let modules = entries.chunk_by(|one, two| one.module == two.module);
    let mut queues: Vec<VecDeque<usize>> =
        modules.map(|module| positions.by_ref().take(module.len()).collect()).collect();

    let mut order = indexmap::IndexSet::new();
    loop {
        let find_open_need = |at: usize| needs.get(at)?.iter().copied().find(|needed| !order.contains(needed));
        let mut heads = queues.iter().filter_map(|queue| queue.front().copied());
        let Some(mut next) = heads.clone().find(|head| find_open_need(*head).is_none()).or(heads.next()) else {
            return Ok(order.into_iter().collect());
        };

        let mut chain = vec![next];
        while let Some(needed) = find_open_need(next) {
            if let Some(start) = chain.iter().position(|known| *known == needed) {
                return Err(chain.split_off(start));
            }
            chain.push(needed);
            next = needed;
        }

        order.insert(next);
        for queue in &mut queues {
            while queue.front().is_some_and(|head| order.contains(head)) {
                queue.pop_front();
            }
        }
    }
}

/// Moves the removal of a file before the services and commands that it triggers. Otherwise a service would start with both the old
/// and the new name of a renamed drop-in.
pub fn move_removals_first(inputs: Vec<ModuleInput>) -> Vec<ModuleInput> {
    let is_of_file = |id: &ResourceId| {
        let turn = id.rules().and_then(|kind| kind.removal).map(|rule| rule.turn);
        matches!(turn, Some(RemovalTurn::Files | RemovalTurn::Links))
    };
    let triggers =
        Vec::from_iter(inputs.iter().flat_map(|input| &input.remembered).filter(|one| is_of_file(&one.cause)));
    if triggers.is_empty() {
        return inputs;
    }

    let entries = list_entries(&inputs);
    let positions: HashMap<ResourceId, usize> =
        entries.iter().enumerate().filter_map(|(at, entry)| Some((entry.resource?.id(), at))).collect();
    let is_pruned =
        |at: usize| entries.get(at).and_then(|entry| inputs.get(entry.module)).is_some_and(ModuleInput::is_prune);

    let mut first_readers = HashMap::new();
    let mut new_positions: HashMap<usize, usize> = HashMap::new();
    for trigger in triggers {
        if let Some((&removal, &target)) = positions.get(&trigger.cause).zip(positions.get(&trigger.target))
            && is_pruned(removal)
        {
            let target = *first_readers.entry(target).or_insert_with(|| find_first_reader(&entries, target));
            let position = new_positions.entry(removal).or_insert(removal);
            *position = target.min(*position);
        }
    }

    let mut order: Vec<(usize, OrderEntry<'_>)> = entries.iter().copied().enumerate().collect();
    order.order_by_key(|(at, _)| new_positions.get(at).map_or((*at, true), |position| (*position, false)));
    split_inputs(&inputs, &Vec::from_iter(order.into_iter().map(|(_, entry)| entry)))
}

/// The position of the first command that depends on the same files as the entry at `target`, such as a syntax check, or else `target`.
fn find_first_reader(entries: &[OrderEntry<'_>], target: usize) -> usize {
    let triggers = entries.get(target).and_then(|entry| entry.resource).into_iter().flat_map(|one| one.triggers());
    let files: HashSet<ResourceId> =
        triggers.map(|trigger| trigger.on).filter(|id| !id.footprint().paths.is_empty()).collect();

    let reads_them = |one: &Arc<dyn Resource>| one.id().is_program() && list_causes(one).any(|id| files.contains(&id));
    entries.iter().take(target).position(|entry| entry.resource.is_some_and(reads_them)).unwrap_or(target)
}

fn list_causes(resource: &Arc<dyn Resource>) -> impl Iterator<Item = ResourceId> {
    resource.triggers().into_iter().map(|trigger| trigger.on).chain(resource.needs())
}
