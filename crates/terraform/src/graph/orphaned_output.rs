//! Finds removed layers of which only the output folder is left: git removes the tracked files of a layer, but not the
//! others.

use super::{Graph, GraphWarning, TreePlace, VertexKind, WarningCode, edges};
use crate::graph::TreeListing;
use std::collections::BTreeSet;

/// The layers of a graph whose folders contain only an output folder: their keys and folders.
pub fn find_orphaned_layers(graph: &Graph, listing: &TreeListing) -> Vec<(String, String)> {
    let is_bare = |folder: &str| listing.below(folder).all(|(_, folder)| folder.files.is_empty());
    let layers = graph.stacks.iter().filter_map(|stack| Some((&stack.key, stack.layer.as_ref()?)));
    layers.filter(|(_, folder)| is_bare(folder)).map(|(key, folder)| (key.clone(), folder.clone())).collect()
}

/// The stacks whose code still depends on one of the removed `keys`: `from`, `to`, and the place.
pub fn find_dependents<'a>(graph: &'a Graph, keys: &[String]) -> Vec<(&'a str, &'a str, Option<&'a TreePlace>)> {
    let told = graph.warnings.iter().filter(|warning| warning.code == WarningCode::UnknownDependency);
    let pairs = told.filter_map(|warning| {
        let (from, to) = warning.subject.split_once(edges::ARROW)?;
        Some((from, to, warning.at.as_ref()))
    });
    pairs.filter(|(_, to, _)| keys.iter().any(|key| key == to)).collect()
}

/// Removes stacks from a graph. Stacks that depend on them get a warning.
pub fn remove_stacks(graph: &mut Graph, keys: &BTreeSet<String>) {
    let gone = graph.stacks.extract_if(.., |stack| keys.contains(&stack.key));
    let folders: Vec<String> = gone.filter_map(|stack| stack.layer).map(|folder| format!("{folder}/")).collect();
    graph.warnings.retain(|warning| match warning.code {
        WarningCode::SharedStateObject => warning.subject.split(", ").filter(|key| !keys.contains(*key)).count() > 1,
        _ => !keys.contains(&warning.subject) && !folders.iter().any(|folder| warning.subject.starts_with(folder)),
    });
    let of = |kind, key: &str| kind == VertexKind::Stack && keys.contains(key);
    let mut dangling = Vec::new();
    for edges in [&mut graph.edges, &mut graph.unordered_reads] {
        edges.retain(|edge| !of(edge.from.kind, &edge.from.key));
        dangling.extend(edges.extract_if(.., |edge| of(edge.to.kind, &edge.to.key)));
    }
    for edge in dangling {
        let (from, to) = (&edge.from.key, &edge.to.key);
        let message = format!("{from}: {} {to}: this layer does not exist in this tree", edge.kind.name());
        let subject = edges::format_arrow(from, to);
        graph.warnings.push(GraphWarning::new(WarningCode::UnknownDependency, subject, message, edge.at.clone()));
    }
    graph.warnings.sort();
}
