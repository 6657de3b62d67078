//! Finds the nodes that must wait, because their lookups read facts that the run may change.

use crate::catalogue::{FactDependency, FactSource, NodeEntry, PROBE};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::digraph::Digraph;
use suil_base::core::{CollectMap, OrderBy};

/// The selected nodes that share the answer of a lookup, and those whose facts it reads; each with its number.
struct SharedAnswer<'a> {
    readers: Vec<(usize, &'a NodeEntry)>,
    sources: Vec<(usize, &'a FactSource)>,
}

/// Returns a dependency for each node that reads a fact of a module on another selected node. Nodes that read each other
/// cannot wait, and names and addresses seldom change: for these, a second plan follows if the run changes the facts.
/// `outputs` are the dependencies on outputs of layers.
pub fn find_fact_readers(
    entries: &[NodeEntry],
    selected: &BTreeSet<String>,
    outputs: &[FactDependency],
) -> Vec<FactDependency> {
    let mut fact_needs = Vec::new();
    let numbers: BTreeMap<&str, usize> = selected.iter().map(String::as_str).zip(0..).collect_map();
    let number = |node: &str| numbers.get(node).copied();
    let mut edges: Vec<(usize, usize)> =
        outputs.iter().filter_map(|need| number(&need.reader).zip(number(&need.provider))).collect();
    // Each answer is a vertex between its readers and its sources, so that nodes which all read each other do not
    // give a square of edges.
    let (mut vertices, mut answers) = (HashMap::new(), Vec::<SharedAnswer<'_>>::new());
    for (reader, entry) in entries.iter().filter_map(|entry| Some((number(&entry.name)?, entry))) {
        for facts in entry.list_looked_up_facts().filter(|facts| !facts.is_empty()) {
            let at = *vertices.entry(facts.as_ptr()).or_insert_with(|| {
                let of_modules = facts.iter().filter(|fact| fact.module() != PROBE && !fact.is_of_layers);
                let sources = of_modules.filter_map(|fact| Some((number(&fact.node)?, fact))).collect();
                answers.push(SharedAnswer { readers: Vec::new(), sources });
                answers.len() - 1
            });
            answers.get_mut(at).into_iter().for_each(|answer| answer.readers.push((reader, entry)));
        }
    }
    for (answer, vertex) in answers.iter().zip(numbers.len()..) {
        edges.extend(answer.readers.iter().map(|(reader, _)| (*reader, vertex)));
        edges.extend(answer.sources.iter().map(|(source, _)| (vertex, *source)));
    }
    let groups = Digraph::new(numbers.len() + answers.len(), edges).strong_components().into_iter().enumerate();
    let components: HashMap<usize, usize> =
        groups.flat_map(|(component, nodes)| nodes.into_iter().map(move |node| (node, component))).collect();
    for SharedAnswer { readers, sources } in &answers {
        let mut by_component: BTreeMap<_, Vec<&FactSource>> = BTreeMap::new();
        sources.iter().for_each(|(source, fact)| by_component.entry(components.get(source)).or_default().push(fact));
        for (number, entry) in readers {
            let others = by_component.iter().filter(|(component, _)| **component != components.get(number));
            for fact in others.flat_map(|(_, facts)| facts) {
                let [reader, provider, field] = [&entry.name, &fact.node, &fact.field].map(|text| text.to_string());

                fact_needs.push(FactDependency { reader, provider, key: String::new(), field, place: fact.place });
            }
        }
    }
    fact_needs.order_by(|a, b| (&a.reader, &a.provider, &a.field).cmp(&(&b.reader, &b.provider, &b.field)));
    fact_needs.dedup_by(|a, b| (&a.reader, &a.provider, &a.field) == (&b.reader, &b.provider, &b.field));
    fact_needs
}
