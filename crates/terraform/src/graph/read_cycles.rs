//! Breaks cycles of stacks that read each other's states. Terraform accepts them, but they have no order.
//!
//! A read that would close a cycle becomes an unordered read: it selects its reader, but the reader does not wait.

use super::edges::format_arrow;
use super::scanned_tree::ScanFindings;
use super::state_reads::StateRead;
use super::{Edge, EdgeKind, Graph, GraphWarning, WarningCode};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::digraph::Digraph;
use suil_base::core::{CollectMap, OrderBy};

/// How a block names a state, from the most certain to the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum ReadOrigin {
    Literal,
    Value,
    /// A module that many stacks share reads more than each of them needs.
    Module,
}

/// The rank of a read in a cycle. The greatest one loses its edge first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ReadRank {
    is_unused: bool,
    origin: ReadOrigin,
}

/// The rank of the strongest block, by the keys of the reader and of the stack with the state.
pub type ReadRanks = BTreeMap<(String, String), ReadRank>;

impl ReadRank {
    const STRONGEST: ReadRank = ReadRank { is_unused: false, origin: ReadOrigin::Literal };

    pub fn new(read: &StateRead) -> ReadRank {
        let origin = match (read.is_in_module, read.is_by_value) {
            (true, _) => ReadOrigin::Module,
            (false, true) => ReadOrigin::Value,
            (false, false) => ReadOrigin::Literal,
        };
        ReadRank { is_unused: !read.is_used, origin }
    }
}

/// An edge that is part of a cycle.
struct CycleEdge {
    /// Its index among all edges.
    index: usize,
    from: usize,
    to: usize,
    /// `None` if the edge must be kept: it is in `depends_on`, or a template cannot be rendered without the state.
    rank: Option<ReadRank>,
    /// False if only `depends_on` has it.
    is_read: bool,
}

/// Removes the reads that close cycles from `edges`, warns of each, and returns them.
pub fn break_cycles(edges: &mut Vec<Edge>, ranks: &ReadRanks, found: &mut ScanFindings) -> Vec<Edge> {
    let (size, in_cycles) = list_cycle_edges(edges, ranks);
    let losers = choose_losers(size, &in_cycles);
    let mut unordered = Vec::new();
    for (index, edge) in std::mem::take(edges).into_iter().enumerate() {
        match losers.get(&index) {
            Some(rank) => {
                found.warnings.push(to_unordered_warning(&edge, *rank));
                unordered.push(edge);
            }
            None => edges.push(edge),
        }
    }
    unordered.order_by(|a, b| (&a.from, &a.to).cmp(&(&b.from, &b.to)));
    unordered
}

/// The number of stacks, and the edges in cycles. Stacks are numbered in the order of their keys.
fn list_cycle_edges(edges: &[Edge], ranks: &ReadRanks) -> (usize, Vec<CycleEdge>) {
    let ordering = || edges.iter().enumerate().filter(|(_, edge)| edge.kind.orders());
    let keys: BTreeSet<&String> = ordering().flat_map(|(_, edge)| [&edge.from.key, &edge.to.key]).collect();
    let numbers: BTreeMap<&String, usize> = keys.into_iter().zip(0..).collect_map();
    let ends = |edge: &Edge| Some((*numbers.get(&edge.from.key)?, *numbers.get(&edge.to.key)?));
    let groups = number_components(&Digraph::new(numbers.len(), ordering().filter_map(|(_, edge)| ends(edge))));
    let in_cycles = ordering().filter_map(|(index, edge)| {
        let (from, to) = ends(edge).filter(|(from, to)| groups.get(from) == groups.get(to))?;
        let rank = ranks.get(&(edge.from.key.clone(), edge.to.key.clone())).copied();
        let is_inferred = edge.kind == EdgeKind::ReadsState;
        let is_read = is_inferred || rank.is_some();
        Some(CycleEdge { index, from, to, rank: rank.filter(|_| is_inferred && !edge.is_of_template()), is_read })
    });
    (numbers.len(), in_cycles.collect())
}

/// The number of the strongly connected component of each node.
fn number_components(digraph: &Digraph) -> BTreeMap<usize, usize> {
    let groups = digraph.strong_components().into_iter().enumerate();
    groups.flat_map(|(group, nodes)| nodes.into_iter().map(move |node| (node, group))).collect_map()
}

/// Adds the reads rank by rank, and returns the indexes of those that would close a cycle.
fn choose_losers(size: usize, edges: &[CycleEdge]) -> BTreeMap<usize, ReadRank> {
    let mut readers: BTreeMap<usize, usize> = BTreeMap::new();
    edges.iter().for_each(|edge| *readers.entry(edge.to).or_default() += 1);
    // Reads of the same state cannot close a cycle with each other, so they are added together. States with many
    // readers come first. All reads of modules are added at once, since neither direction is more likely.
    let mut batches: BTreeMap<_, Vec<&CycleEdge>> = BTreeMap::new();
    let mut kept = Vec::new();
    for edge in edges {
        let Some(rank) = edge.rank else {
            kept.push(edge);
            continue;
        };
        let state = (rank.origin != ReadOrigin::Module).then(|| (Reverse(readers.get(&edge.to)), edge.to));
        batches.entry((rank, state)).or_default().push(edge);
    }
    let mut losers = BTreeMap::new();
    for ((rank, _), batch) in batches {
        // A `depends_on` that contradicts a certain read is a mistake. That cycle is kept, and is an error.
        let others = kept.iter().filter(|edge| edge.is_read || rank != ReadRank::STRONGEST);
        let groups = number_components(&Digraph::new(size, others.chain(&batch).map(|edge| (edge.from, edge.to))));
        for edge in batch {
            if groups.get(&edge.from) == groups.get(&edge.to) {
                losers.insert(edge.index, rank);
            } else {
                kept.push(edge);
            }
        }
    }
    losers
}

fn to_unordered_warning(edge: &Edge, rank: ReadRank) -> GraphWarning {
    let (from, to) = (&edge.from.key, &edge.to.key);
    let choose = "to choose another order, add this dependency to `depends_on` in the `.stackorder.yaml` of the reader";
    let (by, help) = match rank {
        ReadRank { is_unused: true, .. } => ("an unused block", "remove the block: no code refers to it"),
        ReadRank { origin: ReadOrigin::Module, .. } => ("a module", choose),
        ReadRank { .. } => ("a block", choose),
    };
    let message = format!(
        "{from}: {by} reads the state of {to}, which closes a cycle; {from} does not wait for it, and may read \
         old outputs"
    );
    GraphWarning::new(WarningCode::InferredSuppressed, format_arrow(from, to), message, edge.at.clone()).help(help)
}

impl Graph {
    /// The warnings about unordered reads between stacks whose keys `is_selected` accepts.
    pub fn list_unordered_warnings(&self, is_selected: impl Fn(&str) -> bool) -> Vec<GraphWarning> {
        let reads = self.unordered_reads.iter().filter(|edge| is_selected(&edge.from.key) && is_selected(&edge.to.key));
        let subjects: BTreeSet<String> = reads.map(|edge| format_arrow(&edge.from.key, &edge.to.key)).collect();
        let warnings = self.warnings.iter().filter(|warning| warning.code == WarningCode::InferredSuppressed);
        warnings.filter(|warning| subjects.contains(&warning.subject)).cloned().collect()
    }
}
