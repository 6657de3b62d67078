//! Explains where a value of a node comes from: every layer that contains or changes it, lowest first.

mod item_source;

pub use item_source::ItemSource;

use super::build_catalogue::Catalogue;
use super::node_entry::NodeEntry;
use super::node_selection::NodeSelection;
use super::workspace::Workspace;
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Problems, Result, nearest::find_nearest};
use suil_base::data::{
    MergeStrategy, ResolvedScalar, TaggedContent, TaggedValue, YamlKind, YamlScalar, YamlValue, trace, trace_key,
};

/// The final value of a key, and the steps that led to it.
#[derive(Clone, Debug)]
pub struct ValueExplanation {
    pub node: String,
    /// True for a node that was never probed: its OS layers are missing here.
    pub provisional: bool,
    /// The dotted path, as the user typed it.
    pub key: String,
    /// Lowest layer first.
    pub touches: Vec<ExplanationStep>,
    /// `None` if the last layer that touched the key removed it.
    pub value: Option<YamlValue>,
    /// The origins of the values that its tags have read.
    pub sources: Vec<ItemSource>,
    /// Such as facts that were never read.
    pub warnings: Problems,
}

/// The effect of one layer on the key.
#[derive(Clone, Debug)]
pub struct ExplanationStep {
    pub place: Place,
    /// The path of the file for messages.
    pub layer: String,
    /// The tag, or `set`, `deep merge`, `concatenate`, `replace`, `lookup`, `default`.
    pub strategy: &'static str,
    /// The value after this layer was merged.
    pub after: Option<YamlValue>,
}

/// Finds the default of a key that is in no layer: the place of the rule, and the value.
pub type DefaultFinder<'a> = dyn FnMut(&NodeEntry, &[&str]) -> Result<Option<(Place, PlainValue)>> + 'a;

/// Explains `key`, a dotted path of keys and list indexes, for `node`.
///
/// # Errors
/// The node does not exist or is broken, or no layer has the key.
pub fn explain_value(
    workspace: &Workspace,
    node: &str,
    key: &str,
    default: &mut DefaultFinder,
) -> Result<ValueExplanation> {
    let catalogue = Catalogue::build(workspace, &NodeSelection::node(node))?;
    let [entry] = catalogue.entries.as_slice() else {
        let what = format!("`{node}` matches {} nodes", catalogue.entries.len());
        return Err(Problem::usage(what).help("explain one node at a time").into());
    };
    let node_file = workspace.node_file(&entry.name)?;
    let layer_key = node_file.layer_key(workspace, &entry.system)?;
    let layers = workspace.layer_sets().get(workspace, &layer_key).layers(workspace, &entry.name)?;
    let parts = split_key_path(entry, layers.iter().map(|layer| &layer.data), key)?;
    let path: Vec<&str> = parts.iter().map(String::as_str).collect();
    let steers = match path.as_slice() {
        ["role" | "roles" | "modules", ..] => true,
        [group] => node_file.find_group(group).is_some(),
        _ => false,
    };
    let steps = trace_key(layers.iter().map(|layer| if steers { &layer.whole } else { &layer.data }), &path)?;
    let mut touches: Vec<ExplanationStep> = steps
        .into_iter()
        .map(|step| ExplanationStep {
            place: step.place,
            layer: layers.get(step.layer).map(|layer| layer.shown.clone()).unwrap_or_default(),
            strategy: step.strategy,
            after: step.after,
        })
        .collect();
    let mut value = match (steers, touches.last()) {
        (true, Some(last)) => build_final_value(entry, key, last),
        _ => entry.get_path(&path),
    };
    if let Some(touch) = find_expansion(entry, &path, &touches, value.as_ref()) {
        touches.push(touch);
    }
    if value.is_none()
        && !steers
        && let Some((place, plain)) = default(entry, &path)?
    {
        let after = Some(YamlValue::from_plain_value(&plain, place));
        value.clone_from(&after);
        touches.push(ExplanationStep { place, layer: place.path().display().to_string(), strategy: "default", after });
    }
    if touches.is_empty() && value.is_none() {
        return Err(unknown_key_problem(entry, key, &layers.iter().map(|layer| &layer.data).collect::<Vec<_>>()).into());
    }
    let (node, provisional) = (entry.name.to_string(), entry.provisional);
    let markers = item_source::find_markers(entry, &path);
    let sources = markers.iter().flat_map(|marker| item_source::list_sources(workspace, entry, marker)).collect();
    let is_about_key = |warning: &&Problem| markers.iter().any(|(_, place)| warning.place == Some(*place));
    let warnings = catalogue.warnings.iter().filter(is_about_key).cloned().collect();
    Ok(ValueExplanation { node, provisional, key: key.to_owned(), touches, value, sources, warnings })
}

/// The dotted keys that a `!delete` in a layer of the node names, each with the place of its last such tag.
pub fn list_deleted_keys(workspace: &Workspace, entry: &NodeEntry) -> Result<BTreeMap<String, Place>> {
    let layer_key = workspace.node_file(&entry.name)?.layer_key(workspace, &entry.system)?;
    let layers = workspace.layer_sets().get(workspace, &layer_key).layers(workspace, &entry.name)?;

    let mut keys = BTreeMap::new();
    layers.iter().for_each(|layer| add_deleted_keys(&layer.data, "", &mut keys));
    Ok(keys)
}

fn add_deleted_keys(value: &TaggedValue, prefix: &str, keys: &mut BTreeMap<String, Place>) {
    // Any other content has no tags in its keys.
    let TaggedContent::Map(members) = &value.content else { return };
    for (name, member) in members.iter() {
        match member.value.tag.filter(|tag| tag.strategy == MergeStrategy::Delete) {
            Some(tag) => drop(keys.insert(format!("{prefix}{name}"), tag.place)),
            None => add_deleted_keys(&member.value, &format!("{prefix}{name}."), keys),
        }
    }
}

/// The parts of a dotted path. The data decide whether a dot belongs to a key, as in those of sysctl; `sites[0]` is
/// `sites.0`.
fn split_key_path<'a>(
    entry: &NodeEntry,
    layers: impl DoubleEndedIterator<Item = &'a TaggedValue>,
    key: &str,
) -> Result<Vec<String>> {
    let key = key.replace('[', ".").replace(']', "");
    let (top, rest) = key.split_once('.').unwrap_or((&key, ""));
    let found = |value: &YamlValue| match rest {
        "" => None,
        rest => find_key_path(value, rest).map(|parts| std::iter::once(top.to_owned()).chain(parts).collect()),
    };
    if let Some(parts) = entry.slice(top).as_ref().and_then(found) {
        return Ok(parts);
    }
    for layer in layers.rev() {
        let value = layer.filtered(|name| name == top).resolve_tags()?;
        if let Some(parts) = value.as_ref().and_then(|value| value.get(top)).and_then(found) {
            return Ok(parts);
        }
    }
    Ok(key.split('.').map(str::to_owned).collect())
}

fn find_key_path(value: &YamlValue, path: &str) -> Option<Vec<String>> {
    let along = |name: &str, value: &YamlValue| {
        let rest = path.strip_prefix(name)?;
        let more = if rest.is_empty() { Vec::new() } else { find_key_path(value, rest.strip_prefix('.')?)? };
        Some(std::iter::once(name.to_owned()).chain(more).collect())
    };
    match &value.kind {
        YamlKind::Map(map) => map.iter().find_map(|(name, slot)| along(name, &slot.value)),
        YamlKind::List(list) => {
            let index = path.split('.').next()?;
            along(index, list.get(index.parse::<usize>().ok()?)?)
        }
        _ => None,
    }
}

/// The final value of `role` or `modules`, which are not a part of the node's merged data.
fn build_final_value(entry: &NodeEntry, key: &str, last: &ExplanationStep) -> Option<YamlValue> {
    if key == "roles" {
        return Some(YamlValue::from_plain_value(&entry.roles.to_plain_value(), last.place));
    }
    if key != "modules" {
        return last.after.clone();
    }
    let name = |name: &String| YamlValue {
        kind: YamlKind::Scalar(YamlScalar { text: name.as_str().into(), plain: false, resolved: ResolvedScalar::Str }),
        place: last.place,
    };
    Some(YamlValue { kind: YamlKind::List(Arc::new(entry.modules.iter().map(name).collect())), place: last.place })
}

/// The last step if the merged value contains a lookup: its expansion. In a list with a lookup, only the expansion
/// decides which item is at an index.
fn find_expansion(
    entry: &NodeEntry,
    path: &[&str],
    touches: &[ExplanationStep],
    value: Option<&YamlValue>,
) -> Option<ExplanationStep> {
    let last = touches.last().and_then(|last| last.after.as_ref());
    // For the value of another key, the step names the place of that value.
    let source = last.and_then(|last| match &last.kind {
        YamlKind::Lookup(lookup) => entry.found.find_source(lookup),
        _ => None,
    });
    let own = source.or_else(|| last.and_then(find_lookup));
    let spliced = || {
        let merged = entry.merged()?;
        (1..path.len()).find_map(|n| find_lookup_in_list(trace::get_path(&merged, path.get(..n)?)?))
    };
    let place = own.or_else(spliced)?;
    Some(ExplanationStep {
        place,
        layer: place.path().display().to_string(),
        strategy: "lookup",
        after: value.cloned(),
    })
}

fn find_lookup_in_list(value: &YamlValue) -> Option<Place> {
    value.list()?.iter().find(|item| matches!(item.kind, YamlKind::Lookup(_))).map(|item| item.place)
}

fn find_lookup(value: &YamlValue) -> Option<Place> {
    match &value.kind {
        YamlKind::Lookup(_) => Some(value.place),
        YamlKind::List(list) => list.iter().find_map(find_lookup),
        YamlKind::Map(map) => map.values().find_map(|slot| find_lookup(&slot.value)),
        YamlKind::Scalar(_) | YamlKind::Secret(_) => None,
    }
}

fn unknown_key_problem(entry: &NodeEntry, key: &str, layers: &[&TaggedValue]) -> Problem {
    let problem = Problem::new(format!("no layer of node `{}` has the key `{key}`", entry.name));
    let (above, last) = key.rsplit_once('.').map_or((None, key), |(above, last)| (Some(above), last));
    let beside = match above {
        Some(above) => entry
            .get_path(&above.split('.').collect::<Vec<_>>())
            .and_then(|value| value.map().map(|map| map.keys().cloned().collect::<Vec<_>>())),
        None => Some(layers.iter().flat_map(|layer| layer.members().into_keys()).collect()),
    };
    let beside = beside.unwrap_or_default();
    match find_nearest(last, beside.iter().map(|name| &**name)) {
        Some(near) => {
            let near = above.map_or(near.to_owned(), |above| format!("{above}.{near}"));
            problem.help(format!("did you mean `{near}`?"))
        }
        None => problem.help(format!("`suil config --merged --node {}` shows all of its data", entry.name)),
    }
}
