//! Divides the module `resources` among the other modules, so that the resources of each role run where that role lists them.

use super::module_input::{ModuleInput, OrderEntry, list_entries, split_inputs};
use crate::catalogue::NodeEntry;
use crate::library::RESOURCES_MODULE;
use crate::resource::ResourceId;
use std::collections::HashMap;
use suil_base::core::OrderBy;

/// Empty if the whole module runs at once. A turn is the number of other modules that run before a resource.
#[derive(Default)]
pub struct RoleParts {
    /// In run order.
    other_modules: Vec<String>,
    turns: HashMap<ResourceId, usize>,
}

impl RoleParts {
    pub fn new(entry: &NodeEntry, inputs: &[ModuleInput]) -> RoleParts {
        let Some((other_modules, turns_by_place)) = entry.list_resource_turns() else { return RoleParts::default() };
        let resources =
            inputs.iter().filter(|input| input.module == RESOURCES_MODULE).flat_map(|input| &input.resources);

        // The module adds resources of its own, such as the pin of a package. They follow all entries above them.
        let mut latest_turn = turns_by_place.values().copied().min().unwrap_or_default();
        let mut turns = HashMap::new();
        for resource in resources {
            let turn = resource.place().and_then(|place| turns_by_place.get(&place).copied()).unwrap_or(latest_turn);
            latest_turn = latest_turn.max(turn);
            turns.entry(resource.id()).and_modify(|known: &mut usize| *known = turn.min(*known)).or_insert(turn);
        }
        RoleParts { other_modules: other_modules.to_vec(), turns }
    }

    /// Splits `resources` into one input for each turn, and puts these between the other modules.
    pub fn arrange(&self, inputs: Vec<ModuleInput>) -> Vec<ModuleInput> {
        let Some(last_turn) = self.turns.values().copied().max() else { return inputs };

        // In one turn, the resources come first, and then the module with that number.
        let find_rank = |entry: &OrderEntry<'_>| {
            let module = inputs.get(entry.module).map(|input| input.module.as_str());
            match self.other_modules.iter().position(|other| Some(other.as_str()) == module) {
                Some(number) => (number, true),
                None => (entry.resource.and_then(|one| self.turns.get(&one.id()).copied()).unwrap_or(last_turn), false),
            }
        };
        let mut ranked: Vec<_> = list_entries(&inputs).into_iter().map(|entry| (find_rank(&entry), entry)).collect();
        ranked.order_by_key(|(rank, _)| *rank);
        split_inputs(&inputs, &Vec::from_iter(ranked.into_iter().map(|(_, entry)| entry)))
    }
}
