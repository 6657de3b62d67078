//! The order of stacks, if there is one.

use super::{EdgeKind, Graph, VertexKind};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::CollectMap;
use suil_base::core::digraph::Digraph;

/// The stacks of a graph with the edges that order them. Indexes are in the order of keys.
pub struct StackOrder<'a> {
    graph: &'a Graph,
    numbers: HashMap<&'a str, usize>,
    pub(super) digraph: Digraph,
    /// Edges from `from` to `to`, with their kinds.
    pub(super) needs: BTreeMap<(usize, usize), BTreeSet<EdgeKind>>,
}

impl<'a> StackOrder<'a> {
    pub fn new(graph: &'a Graph) -> StackOrder<'a> {
        let numbers: HashMap<&str, usize> =
            graph.stacks.iter().enumerate().map(|(at, stack)| (stack.key.as_str(), at)).collect();
        let mut needs: BTreeMap<(usize, usize), BTreeSet<EdgeKind>> = BTreeMap::new();
        for edge in graph.edges.iter().filter(|edge| edge.kind.orders()) {
            if edge.from.kind == VertexKind::Stack
                && edge.to.kind == VertexKind::Stack
                && let (Some(from), Some(to)) = (numbers.get(edge.from.key.as_str()), numbers.get(edge.to.key.as_str()))
                && from != to
            {
                needs.entry((*from, *to)).or_default().insert(edge.kind);
            }
        }
        let digraph = Digraph::new(graph.stacks.len(), needs.keys().copied());
        StackOrder { graph, numbers, digraph, needs }
    }

    /// The index of a key.
    pub(super) fn number(&self, key: &str) -> Option<usize> {
        self.numbers.get(key).copied()
    }

    pub(super) fn key(&self, number: usize) -> &'a str {
        self.graph.stacks.get(number).map_or("", |stack| stack.key.as_str())
    }

    /// For each of `keys`, those of `keys` that must come directly before it, also through stacks that are left out.
    /// Keys that are not in the graph are ignored.
    pub fn predecessors(&self, keys: &BTreeSet<String>) -> BTreeMap<String, BTreeSet<String>> {
        let chosen = self.mark_selected(keys);
        let near = self.digraph.nearest(|node| chosen.get(node).copied().unwrap_or(false));
        let named = |nodes: &Vec<usize>| nodes.iter().map(|node| self.key(*node).to_owned()).collect();
        keys.iter()
            .filter_map(|key| Some((key.clone(), near.get(self.number(key)?).map(named).unwrap_or_default())))
            .collect_map()
    }

    /// The keys in waves: each after its dependencies, also through stacks that are left out.
    ///
    /// # Errors
    /// The cycles, if some of `keys` are in one.
    pub fn waves(&self, keys: &BTreeSet<String>) -> Result<Vec<Vec<String>>, Vec<Vec<String>>> {
        let before = self.predecessors(keys);
        let names: Vec<&String> = before.keys().collect();
        let number: HashMap<&String, usize> = names.iter().enumerate().map(|(at, key)| (*key, at)).collect();
        let edges = before.iter().flat_map(|(from, to)| to.iter().map(move |to| (from, to)));
        let edges = edges.filter_map(|(from, to)| Some((*number.get(from)?, *number.get(to)?)));
        let digraph = Digraph::new(names.len(), edges);
        let cycles = digraph.cycles();
        let word = |node: &usize| names.get(*node).map(|name| (*name).clone()).unwrap_or_default();
        if !cycles.is_empty() {
            return Err(cycles.iter().map(|cycle| cycle.iter().map(word).collect()).collect());
        }
        let mut waves: Vec<Vec<String>> = Vec::new();
        for (node, level) in digraph.levels(|_| true).into_iter().enumerate() {
            if waves.len() <= level {
                waves.resize(level + 1, Vec::new());
            }
            if let Some(wave) = waves.get_mut(level) {
                wave.push(word(&node));
            }
        }
        Ok(waves)
    }

    /// The cycles of the whole graph, each from its smallest key back to it.
    pub fn cycles(&self) -> Vec<Vec<String>> {
        self.to_keys(&self.digraph.cycles())
    }

    pub(super) fn to_keys(&self, cycles: &[Vec<usize>]) -> Vec<Vec<String>> {
        cycles.iter().map(|cycle| cycle.iter().map(|node| self.key(*node).to_owned()).collect()).collect()
    }

    fn mark_selected(&self, keys: &BTreeSet<String>) -> Vec<bool> {
        let mut chosen = vec![false; self.graph.stacks.len()];
        for slot in keys.iter().filter_map(|key| self.number(key)) {
            if let Some(slot) = chosen.get_mut(slot) {
                *slot = true;
            }
        }
        chosen
    }
}

/// The text for a cycle: `a -> b -> a`.
pub fn format_cycle(cycle: &[String]) -> String {
    cycle.join(" -> ")
}

/// Explains how to remove an edge of these cycles.
pub fn explain_cycle_removal(graph: &Graph, cycles: &[Vec<String>]) -> String {
    let pairs = cycles.iter().flat_map(|cycle| cycle.windows(2));
    let inferred = pairs.filter_map(|pair| {
        let [from, to] = pair else { return None };
        let edge = graph.edges.iter().find(|edge| edge.from.key == *from && edge.to.key == *to)?;
        let stack = graph.stacks.iter().find(|stack| stack.key == *from)?;
        edge.inferred.then(|| (stack.layer.as_ref().unwrap_or(&stack.path), to))
    });
    match inferred.min() {
        Some((folder, to)) => {
            format!(
                "ignore one of these dependencies, for example with `ignore_inferred: [{to}]` in \
                 `{folder}/.stackorder.yaml`"
            )
        }
        None => "remove one of these `depends_on` entries".to_owned(),
    }
}
