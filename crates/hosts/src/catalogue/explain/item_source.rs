//! The origins of the values that a `!LOOKUP`, a `!TEXT` or a `!FILE` has read.

use super::super::node_entry::NodeEntry;
use super::super::workspace::Workspace;
use std::sync::Arc;
use suil_base::core::Place;
use suil_base::data::{LookupQuery, YamlKind, YamlValue, trace, yaml_value::SelfInclusion};

/// The origin of one value.
#[derive(Clone, Debug)]
pub struct ItemSource {
    pub node: String,
    /// The dotted path of the value on that node, or the path of a file.
    pub field: String,
    /// `None` for a fact.
    pub place: Option<Place>,
    /// When a fact was read.
    pub timestamp: Option<String>,
}

/// The markers in the value at `path`, or else those in the nearest value around it that the layers have.
pub fn find_markers(entry: &NodeEntry, path: &[&str]) -> Vec<(Arc<LookupQuery>, Place)> {
    let mut markers = Vec::new();
    let Some(merged) = entry.merged() else { return markers };
    for length in 1..=path.len() {
        let Some(value) = path.get(..length).and_then(|path| trace::get_path(&merged, path)) else { break };
        let is_marker = |value: &YamlValue| matches!(value.kind, YamlKind::Lookup(_));
        // In a list with a lookup, only the expansion decides which item is at an index.
        if length == path.len() || is_marker(value) || value.list().is_some_and(|items| items.iter().any(is_marker)) {
            collect_markers(value, &mut markers);
            break;
        }
    }
    markers
}

fn collect_markers(value: &YamlValue, markers: &mut Vec<(Arc<LookupQuery>, Place)>) {
    match &value.kind {
        YamlKind::Lookup(lookup) if let Some(merge) = &lookup.merge => {
            merge.parts.iter().for_each(|part| collect_markers(part, markers));
        }
        YamlKind::Lookup(lookup) => markers.push((lookup.clone(), value.place)),
        YamlKind::List(list) => list.iter().for_each(|item| collect_markers(item, markers)),
        YamlKind::Map(map) => map.values().for_each(|slot| collect_markers(&slot.value, markers)),
        YamlKind::Scalar(_) | YamlKind::Secret(_) => {}
    }
}

pub fn list_sources(
    workspace: &Workspace,
    entry: &NodeEntry,
    (lookup, marker): &(Arc<LookupQuery>, Place),
) -> Vec<ItemSource> {
    let describe = |node: &str, field: &str, place: Option<Place>| {
        let module = field.strip_prefix("facts.").unwrap_or(field).split('.').next().unwrap_or_default();
        let facts = place.is_none().then(|| workspace.facts().read(node, module).ok().flatten()).flatten();
        let timestamp = facts.and_then(|facts| facts.timestamp.clone());
        ItemSource { node: node.to_owned(), field: field.to_owned(), place, timestamp }
    };
    let Some(answer) = entry.found.find_answer(lookup) else {
        return entry
            .found
            .list_parts(lookup)
            .iter()
            .map(|(field, place)| describe(&entry.name, field, *place))
            .collect();
    };
    let names: Vec<&str> = workspace.node_names().collect();
    let mut sources = Vec::new();
    for (item, number) in answer.values().iter().zip(answer.list_value_nodes()) {
        let node = names.get(*number as usize).copied().unwrap_or_default();
        if lookup.self_ == SelfInclusion::Exclude && node == &*entry.name {
            continue;
        }
        let one = lookup.fields.is_empty().then_some((&lookup.field, item));
        for (field, value) in lookup.fields.iter().filter_map(|(key, path)| Some((path, item.get(key)?))).chain(one) {
            // A fact has no place of its own.
            sources.push(describe(node, field, Some(value.place).filter(|place| place != marker)));
        }
    }
    sources
}
