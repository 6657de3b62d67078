//! Directed graphs of numbers: components, cycles, levels. If the nodes are numbered in the order of their keys, all
//! lists of nodes are in that order, too.

use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use std::collections::{BTreeMap, HashSet, VecDeque};

/// For each node, those that it needs.
#[derive(Clone, Debug, Default)]
pub struct Digraph {
    needs: Vec<Vec<usize>>,
}

impl Digraph {
    /// A graph with `size` nodes. Edges to unknown nodes, edges from a node to itself and duplicates are dropped.
    pub fn new(size: usize, edges: impl IntoIterator<Item = (usize, usize)>) -> Digraph {
        let mut needs = vec![Vec::new(); size];
        for (from, to) in edges {
            if let Some(own) = needs.get_mut(from)
                && from != to
                && to < size
            {
                own.push(to);
            }
        }
        for own in &mut needs {
            own.sort_unstable();
            own.dedup();
        }
        Digraph { needs }
    }

    pub fn size(&self) -> usize {
        self.needs.len()
    }

    /// Returns the dependencies of a node, in order.
    pub fn needs(&self, node: usize) -> &[usize] {
        self.needs.get(node).map_or(&[], Vec::as_slice)
    }

    fn edges(&self) -> impl Iterator<Item = (usize, usize)> {
        self.needs.iter().enumerate().flat_map(|(from, needs)| needs.iter().map(move |to| (from, *to)))
    }

    /// The same graph with all edges reversed.
    pub fn reversed(&self) -> Digraph {
        Digraph::new(self.size(), self.edges().map(|(from, to)| (to, from)))
    }

    /// The edges between nodes for which `within` is true.
    pub fn subgraph(&self, within: impl Fn(usize) -> bool) -> Digraph {
        let own = |(from, own): (usize, &Vec<usize>)| match within(from) {
            true => own.iter().copied().filter(|to| within(*to)).collect(),
            false => Vec::new(),
        };
        Digraph { needs: self.needs.iter().enumerate().map(own).collect() }
    }

    /// All nodes that a node needs, directly or indirectly.
    pub fn reachable(&self, node: usize) -> HashSet<usize> {
        let mut seen = HashSet::new();
        let mut open = vec![node];
        while let Some(node) = open.pop() {
            open.extend(self.needs(node).iter().filter(|to| seen.insert(**to)));
        }
        seen
    }

    /// All nodes in the order of their numbers, except that each comes after those that it needs. A cycle is cut where it closes.
    pub fn order_needs_first(&self) -> Vec<usize> {
        let mut order = Vec::with_capacity(self.size());
        let mut seen = HashSet::new();
        for start in 0..self.size() {
            let mut trail = Vec::from_iter(seen.insert(start).then(|| (start, self.needs(start).iter())));
            while let Some((node, open_needs)) = trail.last_mut() {
                match open_needs.find(|needed| seen.insert(**needed)) {
                    Some(needed) => trail.push((*needed, self.needs(*needed).iter())),
                    None => {
                        order.push(*node);
                        trail.pop();
                    }
                }
            }
        }
        order
    }

    /// The strongly connected components, each sorted, and after all that it needs.
    pub fn strong_components(&self) -> Vec<Vec<usize>> {
        let mut graph = DiGraph::<(), (), usize>::default();
        for _ in &self.needs {
            graph.add_node(());
        }
        graph.extend_with_edges(self.edges());

        let to_sorted_nodes = |component: Vec<NodeIndex<usize>>| {
            let mut nodes: Vec<usize> = component.into_iter().map(NodeIndex::index).collect();
            nodes.sort_unstable();
            nodes
        };
        // Unlike `tarjan_scc`, it does not recurse, and chains may be long.
        kosaraju_scc(&graph).into_iter().map(to_sorted_nodes).collect()
    }

    /// For each component with a cycle, the shortest one through its first node, back to that node; sorted.
    pub fn cycles(&self) -> Vec<Vec<usize>> {
        let groups = self.strong_components().into_iter().filter(|group| group.len() > 1);
        let mut cycles: Vec<Vec<usize>> = groups.filter_map(|group| self.cycle(&group)).collect();
        cycles.sort();
        cycles
    }

    fn cycle(&self, group: &[usize]) -> Option<Vec<usize>> {
        let first = *group.first()?;
        let mut before = vec![None; self.size()];
        let mut queue = VecDeque::from([first]);
        while let Some(node) = queue.pop_front() {
            for &next in self.needs(node) {
                if next == first {
                    let mut way = vec![first];
                    let mut at = node;
                    while at != first {
                        way.push(at);
                        at = get(&before, at, None)?;
                    }
                    way.push(first);
                    way.reverse();
                    return Some(way);
                }
                if group.binary_search(&next).is_ok() && get(&before, next, None).is_none() {
                    set(&mut before, next, Some(node));
                    queue.push_back(next);
                }
            }
        }
        None
    }

    /// The length of the longest path from each node, counting only nodes for which `counted` is true. Nodes in a cycle
    /// get the level of their component.
    pub fn levels(&self, counted: impl Fn(usize) -> bool) -> Vec<usize> {
        let mut levels = vec![0; self.size()];
        for group in self.strong_components() {
            let needs = group.iter().flat_map(|node| self.needs(*node));
            let outside = needs.filter(|to| group.binary_search(to).is_err());
            let level = outside.map(|to| get(&levels, *to, 0) + usize::from(counted(*to))).max().unwrap_or(0);
            group.iter().for_each(|node| set(&mut levels, *node, level));
        }
        levels
    }

    /// For each chosen node, the nearest other chosen nodes on its paths, through any nodes in between; sorted.
    pub fn nearest(&self, chosen: impl Fn(usize) -> bool) -> Vec<Vec<usize>> {
        let mut reach: Vec<std::rc::Rc<Vec<usize>>> = vec![std::rc::Rc::default(); self.size()];
        let mut found = vec![Vec::new(); self.size()];
        for group in self.strong_components() {
            // In a component with a cycle, every node reaches what one of them reaches.
            let between = group.iter().copied().filter(|node| !chosen(*node));
            let collect = |nodes: &mut dyn Iterator<Item = usize>| {
                let mut near = Vec::new();
                let mut single = None;
                for to in nodes.flat_map(|node| self.needs(node)) {
                    if chosen(*to) {
                        near.push(*to);
                    } else if let Some(beyond) = reach.get(*to).filter(|beyond| !beyond.is_empty()) {
                        single = Some(beyond.clone());
                        near.extend(beyond.iter());
                    }
                }
                near.sort_unstable();
                near.dedup();
                // A long path through single nodes needs no copy at each step.
                match single {
                    Some(single) if *single == near => single,
                    _ => std::rc::Rc::new(near),
                }
            };
            let shared = collect(&mut between.clone());
            between.for_each(|node| set(&mut reach, node, shared.clone()));
            for node in group.iter().copied().filter(|node| chosen(*node)) {
                let mut own = collect_nearest(self, node, &chosen, &reach);
                own.retain(|to| *to != node);
                set(&mut found, node, own);
            }
        }
        found
    }
}

/// The cycles among `edges`, each as its edges in order: one for each component, and each edge from a node to itself.
/// A cycle begins at the node that `edges` names first. `ends` returns the two nodes of an edge.
pub fn find_cycles<'a, E, N: Ord>(edges: &'a [E], ends: impl Fn(&'a E) -> (N, N)) -> Vec<Vec<&'a E>> {
    let mut numbers = BTreeMap::new();
    let mut number = |node: N| {
        let next = numbers.len();
        *numbers.entry(node).or_insert(next)
    };
    let mut numbered = BTreeMap::new();
    for edge in edges {
        let (from, to) = ends(edge);
        numbered.entry((number(from), number(to))).or_insert(edge);
    }
    let mut cycles = Digraph::new(numbers.len(), numbered.keys().copied()).cycles();
    cycles.extend(numbered.keys().filter(|(from, to)| from == to).map(|(from, to)| vec![*from, *to]));
    cycles.sort();
    let list_edges = |cycle: &Vec<usize>| {
        cycle.iter().zip(cycle.iter().skip(1)).filter_map(|(from, to)| numbered.get(&(*from, *to)).copied()).collect()
    };
    cycles.iter().map(list_edges).collect()
}

fn collect_nearest(
    digraph: &Digraph,
    node: usize,
    chosen: &impl Fn(usize) -> bool,
    reach: &[std::rc::Rc<Vec<usize>>],
) -> Vec<usize> {
    let mut near = Vec::new();
    for to in digraph.needs(node) {
        match chosen(*to) {
            true => near.push(*to),
            false => near.extend(reach.get(*to).into_iter().flat_map(|beyond| beyond.iter())),
        }
    }
    near.sort_unstable();
    near.dedup();
    near
}

fn get<T: Clone>(list: &[T], at: usize, other: T) -> T {
    list.get(at).cloned().unwrap_or(other)
}

fn set<T>(list: &mut [T], at: usize, value: T) {
    if let Some(slot) = list.get_mut(at) {
        *slot = value;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_come_after_what_they_need_and_cycles_begin_at_their_first_node() {
        let digraph = Digraph::new(6, [(0, 1), (1, 2), (2, 0), (3, 0), (4, 5), (5, 4), (4, 4)]);
        let mut components = digraph.strong_components();
        let position = |node| components.iter().position(|nodes| nodes.contains(&node));
        assert!(position(0) < position(3), "{components:?}");
        components.sort();
        assert_eq!(components, [vec![0, 1, 2], vec![3], vec![4, 5]]);
        assert_eq!(digraph.cycles(), [vec![0, 1, 2, 0], vec![4, 5, 4]]);
        let chords = Digraph::new(4, [(0, 1), (1, 2), (2, 3), (3, 0), (2, 0)]);
        assert_eq!(chords.cycles(), [vec![0, 1, 2, 0]]);
    }

    #[test]
    fn cycles_of_names_are_returned_as_their_edges() {
        let edges = ["ac", "bc", "cb", "dd", "de"];
        assert_eq!(find_cycles(&edges, |edge| edge.split_at(1)), [vec![&"cb", &"bc"], vec![&"dd"]]);
    }

    #[test]
    fn a_level_is_the_longest_way_and_a_node_that_does_not_count_still_carries() {
        let digraph = Digraph::new(5, [(1, 0), (2, 1), (3, 2), (3, 0), (4, 3)]);
        assert_eq!(digraph.levels(|_| true), [0, 1, 2, 3, 4]);
        assert_eq!(digraph.levels(|node| node != 1), [0, 1, 1, 2, 3]);
    }

    #[test]
    fn the_nearest_chosen_are_found_through_others_and_through_cycles_of_others() {
        let digraph = Digraph::new(6, [(5, 4), (4, 3), (3, 4), (3, 0), (4, 1), (2, 5)]);
        let chosen = |node: usize| [0, 1, 2, 5].contains(&node);
        let near = digraph.nearest(chosen);
        assert_eq!((&near[5], &near[2], &near[0]), (&vec![0, 1], &vec![5], &vec![]));
    }

    #[test]
    fn a_long_chain_overflows_nothing() {
        let digraph = Digraph::new(100_000, (1..100_000).map(|n| (n, n - 1)));
        assert_eq!(digraph.levels(|_| true).last(), Some(&99_999));
        assert_eq!(digraph.nearest(|n| n == 0 || n == 99_999)[99_999], [0]);
    }
}
