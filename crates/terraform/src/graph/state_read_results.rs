//! Collects the results of blocks that read states: edges, and warnings about blocks without an edge.

use super::edges::{format_arrow, format_keys};
use super::instances::ResolvedStack;
use super::scanned_tree::ScanFindings;
use super::state_reads::StateRead;
use super::terraform_folder::display_folder;
use super::{Edge, EdgeKind, StateBlock, TreePlace, WarningCode};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::digraph::Digraph;

/// The results of blocks that read states.
#[derive(Debug, Default)]
pub struct StateReadResults {
    blocks: BTreeSet<StateBlock>,
    /// The ends of edges that were found only through a module or a value, and which of them it was.
    weak_edges: BTreeMap<(String, String), &'static str>,
    /// Blocks without an edge: for each block and reason, the stacks concerned.
    unresolved: BTreeMap<UnresolvedRead, BTreeSet<String>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
struct UnresolvedRead {
    folder: String,
    name: String,
    why: String,
    at: TreePlace,
    is_in_module: bool,
}

impl StateReadResults {
    /// Records a block that reads the state of `to`. `is_new` is true if the edge was added for this block.
    pub fn add_block(&mut self, read: &StateRead, stack: &ResolvedStack, to: &str, is_new: bool) {
        if is_new && (read.is_in_module || read.is_by_value) {
            let by = if read.is_in_module { "a module" } else { "a block with computed settings" };
            self.weak_edges.insert((stack.key.clone(), to.to_owned()), by);
        }
        if read.block.provider.is_none() {
            let module = Some(read.folder.clone()).filter(|_| read.is_in_module);
            let (from, to, name) = (stack.key.clone(), to.to_owned(), read.block.name.clone());
            self.blocks.insert(StateBlock { from, to, module, name });
        }
    }

    /// Records a block that reads an unknown state.
    pub fn add_unresolved(&mut self, read: &StateRead, stack: &ResolvedStack, why: String) {
        let unresolved = UnresolvedRead {
            folder: read.folder.clone(),
            name: read.block.name.clone(),
            why,
            at: read.at.clone(),
            is_in_module: read.is_in_module,
        };
        self.unresolved.entry(unresolved).or_default().insert(stack.key.clone());
    }

    /// Drops edges that were found only through modules or values, if they close a cycle. A module that many stacks
    /// share reads more than each of them needs. That is no problem for Terraform, but there would be no order.
    pub fn drop_cycles(&self, edges: &mut Vec<Edge>, found: &mut ScanFindings) {
        if self.weak_edges.is_empty() {
            return;
        }
        let mut numbers: HashMap<String, usize> = HashMap::new();
        let mut number = |key: &str| {
            let next = numbers.len();
            *numbers.entry(key.to_owned()).or_insert(next)
        };
        let between: Vec<(usize, usize)> = (edges.iter().filter(|edge| edge.kind.orders()))
            .map(|edge| (number(&edge.from.key), number(&edge.to.key)))
            .collect();
        let mut groups = vec![0; numbers.len()];
        for (group, nodes) in Digraph::new(numbers.len(), between).strong_components().iter().enumerate() {
            for node in nodes {
                if let Some(slot) = groups.get_mut(*node) {
                    *slot = group;
                }
            }
        }
        let group = |key: &str| numbers.get(key).and_then(|number| groups.get(*number));
        edges.retain(|edge| {
            let (from, to) = (&edge.from.key, &edge.to.key);
            let by = self
                .weak_edges
                .get(&(from.clone(), to.clone()))
                .filter(|_| edge.kind == EdgeKind::ReadsState && !edge.is_of_template() && group(from) == group(to));
            if let Some(by) = by {
                let message =
                    format!("{from}: {by} reads the state of {to}, which needs {from}; suil adds no dependency for it");
                found.warn(WarningCode::InferredSuppressed, format_arrow(from, to), message, edge.at.clone());
            }
            by.is_none()
        });
    }

    /// Warns once about each block without an edge, and returns those that have one.
    pub fn finish(self, found: &mut ScanFindings) -> Vec<StateBlock> {
        for (read, stacks) in self.unresolved {
            let folder = display_folder(&read.folder);
            let stacks: Vec<&str> = stacks.iter().map(String::as_str).collect();
            let whose = if read.is_in_module { format!(" for {}", format_keys(&stacks)) } else { String::new() };
            let UnresolvedRead { name, why, .. } = &read;
            let message =
                format!("`{folder}` reads the state `{name}`, but {why}; suil adds no dependency for it{whose}");
            found.warn(WarningCode::RemoteStateDynamic, format!("{folder}: {name}"), message, Some(read.at));
        }
        self.blocks.into_iter().collect()
    }
}
