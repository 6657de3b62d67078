//! The order in which the modules of a node run. Each layer that lists modules keeps its own order, beside all other layers.
//!
//! The module `resources` is special, because nearly every role lists it. The resources of each role run at the place that this
//! role gives them, so the module may have several turns.

use super::module_graph::ModuleGraph;
use super::yaml_layer::YamlLayer;
use crate::library::RESOURCES_MODULE;
use std::collections::HashMap;
use std::sync::Arc;
use suil_base::core::digraph::Digraph;

/// The modules that the layers of a node list.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ListedModules {
    /// Each module once, in the order of its first mention.
    pub names: Vec<String>,
    /// The lists as they are written, lowest layer first.
    pub lists: Vec<ModuleList>,
}

/// `modules` in one layer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ModuleList {
    /// [`YamlLayer::id`]. `None` for a node's own file, so that nodes with equal lists can share their layers.
    pub layer: Option<u32>,
    pub names: Vec<String>,
    /// For a role: the modules of the roles that it includes.
    pub included_names: Vec<String>,
}

/// When the entries of `resources` run. A turn is the number of other modules that run before an entry.
#[derive(Debug)]
pub struct ResourceTurns {
    /// The other modules of the node, in run order.
    pub other_modules: Vec<String>,
    /// By the key of an entry.
    shared_entries: HashMap<Arc<str>, usize>,
    /// The turn of the entries that only the node's own layers have.
    own_turn: usize,
}

impl ListedModules {
    /// Returns the modules and their dependencies in run order. That is the order of their first mention, except that a
    /// module moves ahead if a later list asks for it. Where two lists contradict each other, the first mention decides.
    pub fn to_run_order(&self, graph: &ModuleGraph) -> Vec<String> {
        let mentioned = graph.order(&self.names);
        let find = |name: &str| mentioned.iter().position(|module| module == name);

        // Each pair is a module and a module that must run before it, by their positions in `mentioned`.
        let mut pairs = Vec::new();
        for (module, name) in mentioned.iter().enumerate() {
            pairs.extend(graph.requires(name).filter_map(find).map(|required| (module, required)));
        }
        // A node that repeats a module of its role does not reorder it.
        for list in self.lists.iter().filter(|list| list.layer.is_some()) {
            let names = list.names.iter().filter(|name| *name != RESOURCES_MODULE);
            let modules: Vec<usize> = names.filter_map(|name| find(name)).collect();
            for (count, module) in modules.iter().enumerate() {
                pairs.extend(modules.iter().take(count).map(|earlier| (*module, *earlier)));
            }
        }

        let (mut accepted, reversed): (Vec<_>, Vec<_>) =
            pairs.into_iter().partition(|(module, earlier)| earlier < module);
        if reversed.is_empty() {
            return mentioned;
        }
        for (module, earlier) in reversed.into_iter().filter(|(module, earlier)| module != earlier) {
            if !Digraph::new(mentioned.len(), accepted.iter().copied()).reachable(earlier).contains(&module) {
                accepted.push((module, earlier));
            }
        }

        let order = Digraph::new(mentioned.len(), accepted).order_needs_first();
        order.into_iter().filter_map(|module| mentioned.get(module).cloned()).collect()
    }
}

impl ResourceTurns {
    /// Returns `None` if all entries run at the place of `resources` in `run_order`. `layers` are the layers that the node
    /// shares with others, lowest first.
    pub fn new(listed: &ListedModules, run_order: &[String], layers: &[&Arc<YamlLayer>]) -> Option<ResourceTurns> {
        let usual_turn = run_order.iter().position(|module| module == RESOURCES_MODULE)?;
        let mut other_modules = run_order.to_vec();
        other_modules.remove(usual_turn);

        // Where its list allows it, the resources of a layer run after the resources of lower layers.
        let find_list = |layer: Option<u32>| listed.lists.iter().find(|list| list.layer == layer);
        let mut latest_turn = usual_turn;
        let mut turns = Vec::with_capacity(layers.len() + 1);
        for layer in layers.iter().map(|layer| Some(layer.id)).chain([None]) {
            let turn = find_list(layer).map_or(latest_turn, |list| list.choose_turn(&other_modules, latest_turn));
            latest_turn = latest_turn.max(turn);
            turns.push(turn);
        }
        if turns.iter().all(|turn| *turn == usual_turn) {
            return None;
        }

        // The layers below all lists, such as an OS layer, prepare what every role may need.
        let first_turn = turns.iter().copied().min()?;
        let unlisted = layers.iter().take_while(|layer| find_list(Some(layer.id)).is_none()).count();
        turns.iter_mut().take(unlisted).for_each(|turn| *turn = first_turn);

        let own_turn = turns.pop()?;
        let mut shared_entries = HashMap::new();
        for (layer, turn) in layers.iter().zip(turns) {
            for key in layer.data.get(RESOURCES_MODULE).into_iter().flat_map(|data| data.value.members().into_keys()) {
                // If several roles have an entry, the first one that needs it decides.
                shared_entries.entry(key).and_modify(|known: &mut usize| *known = turn.min(*known)).or_insert(turn);
            }
        }
        Some(ResourceTurns { other_modules, shared_entries, own_turn })
    }

    pub fn find_turn(&self, key: &str) -> usize {
        self.shared_entries.get(key).copied().unwrap_or(self.own_turn)
    }
}

impl ModuleList {
    /// The turn that is nearest to `preferred`, and at the place of `resources` in this list.
    fn choose_turn(&self, other_modules: &[String], preferred: usize) -> usize {
        let Some(own_place) = self.names.iter().position(|name| name == RESOURCES_MODULE) else { return preferred };
        let (before, after) = self.names.split_at(own_place);
        let find = |name: &String| other_modules.iter().position(|module| module == name);

        let earliest = before.iter().filter_map(find).max().map_or(0, |module| module + 1);
        let latest = after.iter().filter_map(find).min().unwrap_or(other_modules.len());
        if earliest > latest {
            // Another list has the opposite order.
            return preferred;
        }

        let after_included = self.included_names.iter().filter_map(find).max().map_or(0, |module| module + 1);
        preferred.max(after_included).clamp(earliest, latest)
    }
}
