//! Finds nodes that must wait for others, because their data reads facts that a run changes.

use super::lookup::LookupSelector;
use super::node_file::NodeFile;
use super::node_selection::{NodeSelection, select_nodes};
use super::output_nodes::NodeOutput;
use super::workspace::Workspace;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Place, Problem, Problems, Result, digraph::find_cycles};
use suil_base::data::{
    LookupQuery, YamlKind, YamlValue,
    yaml_value::{LookupSource, SelfInclusion},
};

/// A node whose data reads a fact of another node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FactDependency {
    pub reader: String,
    pub provider: String,
    /// The top-level key of the reader's data that contains the lookup.
    pub key: String,
    /// The path of the fact, beginning with the module: `infra.network/prod.address`.
    pub field: String,
    pub place: Place,
}

impl FactDependency {
    pub fn is_for_connection(&self) -> bool {
        self.key == "deployment"
    }
}

/// The dependencies among the selected nodes through facts of these modules. Nothing is merged if no selected node has
/// one of the modules.
///
/// # Errors
/// The selection matches nothing. Problems of a node are reported by [`super::Catalogue::build`].
pub fn find_fact_dependencies(
    workspace: &Workspace,
    selection: &NodeSelection,
    modules: &BTreeSet<String>,
) -> Result<Vec<FactDependency>> {
    let cards = select_nodes(workspace, selection, &mut Problems::new())?;
    let cards: Vec<Arc<NodeFile>> = cards.into_iter().filter_map(|(_, node_file)| node_file.ok()).collect();
    let mut providers: BTreeMap<&str, Vec<&NodeFile>> = BTreeMap::new();
    for node_file in &cards {
        let Ok(view) = node_file.lookup_layers(workspace) else { continue };
        for module in view.modules.iter().filter(|module| modules.contains(*module)) {
            let module = modules.get(module).map(String::as_str).unwrap_or_default();
            providers.entry(module).or_default().push(node_file);
        }
    }
    let mut needs: BTreeMap<[String; 4], Place> = BTreeMap::new();
    if providers.is_empty() {
        return Ok(Vec::new());
    }

    let holders =
        providers.iter().flat_map(|(module, holders)| holders.iter().map(move |holder| (&holder.name, module)));
    let node_outputs: Vec<_> =
        holders.flat_map(|(holder, module)| workspace.list_node_outputs(holder, module).unwrap_or_default()).collect();
    let mut list_needs = Vec::new();

    for node_file in &cards {
        let Ok(system) = workspace.probe(&node_file.name) else { continue };
        let Ok(layer_key) = node_file.layer_key(workspace, &system) else { continue };
        let layers = workspace.layer_sets().get(workspace, &layer_key);
        let Some(merged) = layers.merge(workspace, &node_file.name).ok().and_then(|merged| merged.value) else {
            continue;
        };
        let mut found = |key: &str, lookup: &LookupQuery, place: Place| {
            let selector = LookupSelector::new(workspace, lookup, node_file.environment.as_deref());
            let fits = |other: &&&NodeFile| other.name != node_file.name && selector.selects(other).unwrap_or(false);
            for field in list_fact_paths(lookup).filter(|_| lookup.self_ != SelfInclusion::Only) {
                let module = field.split('.').next().unwrap_or_default();
                for provider in providers.get(module).into_iter().flatten().filter(fits) {
                    needs.entry([&*node_file.name, &*provider.name, field, key].map(str::to_owned)).or_insert(place);
                }
            }
        };
        for (key, slot) in merged.map().into_iter().flat_map(|map| map.iter()) {
            visit_lookups(&slot.value, &mut |lookup, place| found(key, lookup, place));
        }
        list_needs.extend(find_list_dependencies(workspace, &node_file.name, &merged, &node_outputs));
    }
    let need = |([reader, provider, field, key], place): ([String; 4], Place)| FactDependency {
        reader,
        provider,
        key,
        field,
        place,
    };
    Ok(needs.into_iter().map(need).chain(list_needs).collect())
}

/// A node waits for the output that lists it, and for all such outputs if one of its lookups may find their nodes.
fn find_list_dependencies(
    workspace: &Workspace,
    node: &str,
    data: &YamlValue,
    outputs: &[(NodeOutput, Place)],
) -> Vec<FactDependency> {
    if outputs.iter().any(|(output, _)| output.holder == node) {
        return Vec::new();
    }

    let mut needs = Vec::new();
    for (output, output_place) in outputs {
        let is_listed = |name: &str| workspace.output_nodes.0.get(output).is_some_and(|nodes| nodes.contains_key(name));
        let mut add = |key: &str, place: Place| {
            let NodeOutput { holder: provider, field } = output.clone();
            needs.push(FactDependency { reader: node.to_owned(), provider, key: key.to_owned(), field, place });
        };

        if is_listed(node) {
            add("deployment", *output_place);
        }
        for (key, slot) in data.map().into_iter().flatten() {
            visit_lookups(&slot.value, &mut |lookup, place| {
                let names_other_node = workspace.has_node(&lookup.nodes) && !is_listed(&lookup.nodes);
                if lookup.reads_other_nodes() && lookup.self_ != SelfInclusion::Only && !names_other_node {
                    add(key, place);
                }
            });
        }
    }
    needs
}

/// The nodes that the lookup of a Terraform layer reads, and that have its field; by name. Broken nodes are left out.
pub fn find_looked_up_nodes(workspace: &Workspace, lookup: &LookupQuery) -> Vec<String> {
    let selector = LookupSelector::new(workspace, lookup, None);
    let names = workspace.node_names().filter(|name| selector.matches_name(name));
    let nodes = names.filter_map(|name| workspace.node_file(name).ok());
    let selected = nodes.filter(|node| selector.selects(node).unwrap_or(false));
    selected.filter(|node| may_have_field(workspace, node, lookup)).map(|node| node.name.to_string()).collect()
}

/// True if the node has the module of a fact, or a value in its data. The value may be a lookup or a secret.
fn may_have_field(workspace: &Workspace, node: &NodeFile, lookup: &LookupQuery) -> bool {
    let (top, rest) = lookup.field.split_once('.').unwrap_or((&lookup.field, ""));
    let layers = node.lookup_layers(workspace);
    if lookup.from == LookupSource::Facts {
        return layers.is_ok_and(|layers| layers.modules.iter().any(|module| module == top));
    }
    if matches!(top, "role" | "roles" | "modules") || node.find_group(top).is_some() {
        return true;
    }

    let Ok(Some(section)) = layers.and_then(|layers| layers.slice(workspace, &node.name, top)) else { return false };
    let mut value = &section;
    for key in rest.split('.').filter(|key| !key.is_empty()) {
        match value.get(key) {
            Some(next) => value = next,
            None => return matches!(value.kind, YamlKind::Lookup(_)),
        }
    }
    true
}

/// The nodes that have one of these modules, by name.
pub fn find_nodes_with_modules(workspace: &Workspace, modules: &BTreeSet<String>) -> Vec<String> {
    filter_nodes_with_modules(workspace, workspace.node_names(), modules)
}

/// Those of `nodes` that have one of these modules, in their order.
pub fn filter_nodes_with_modules<'a>(
    workspace: &Workspace,
    nodes: impl IntoIterator<Item = &'a str>,
    modules: &BTreeSet<String>,
) -> Vec<String> {
    let has = |name: &&str| {
        let view = workspace.node_file(name).and_then(|node_file| node_file.lookup_layers(workspace));
        view.is_ok_and(|view| view.modules.iter().any(|module| modules.contains(module)))
    };
    nodes.into_iter().filter(has).map(str::to_owned).collect()
}

/// The paths of the facts that a lookup names, each beginning with its module.
fn list_fact_paths(lookup: &LookupQuery) -> impl Iterator<Item = &str> {
    let one = lookup.fields.is_empty().then_some(&lookup.field);
    let paths = lookup.fields.iter().map(|(_, path)| path).chain(one);
    paths.filter_map(|path| path.strip_prefix("facts.").or((lookup.from == LookupSource::Facts).then_some(path)))
}

fn visit_lookups(value: &YamlValue, found: &mut dyn FnMut(&LookupQuery, Place)) {
    match &value.kind {
        YamlKind::Lookup(lookup) if let Some(merge) = &lookup.merge => {
            merge.parts.iter().for_each(|part| visit_lookups(part, found));
        }
        YamlKind::Lookup(lookup) => found(lookup, value.place),
        YamlKind::List(list) => list.iter().for_each(|item| visit_lookups(item, found)),
        YamlKind::Map(map) => map.values().for_each(|slot| visit_lookups(&slot.value, found)),
        YamlKind::Scalar(_) | YamlKind::Secret(_) => {}
    }
}

/// Nodes that wait for each other, so none of them could be the first.
pub fn find_cycle(needs: &[FactDependency]) -> Option<Problem> {
    let cycle = find_cycles(needs, |need| (&need.reader, &need.provider)).into_iter().next()?;
    let (first, others) = cycle.split_first()?;
    let names: Vec<&str> = cycle.iter().chain([first]).map(|need| need.reader.as_str()).collect();
    let what = format!("nodes read each other's facts in a cycle: {}", names.join(" -> "));
    let problem = others.iter().fold(Problem::new(what).at(first.place), |problem, need| {
        problem.note_at(format!("`{}` reads `{}` at", need.reader, need.field), need.place)
    });
    Some(problem.help("assign the layers that all of them read to one of these nodes"))
}
