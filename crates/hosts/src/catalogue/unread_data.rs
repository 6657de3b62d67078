//! Finds data for a module that the user has forgotten to list.

use super::data_slips::{DataSlip, SlipScope};
use super::node_entry::NodeEntry;
use super::workspace::Workspace;
use super::yaml_layer::YamlLayer;
use crate::library::VARS_KEY;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Place, Problem};
use suil_base::data::{LookupQuery, TaggedValue, YamlKind, YamlValue, tagged_value::MergeStrategy};

/// A layer is fine if any node that reads it has the module or has deleted it, or if other data reads its values.
pub(super) fn find_unread_data(workspace: &Workspace, entries: &[NodeEntry]) -> Vec<DataSlip> {
    // A module without code only holds values, which the templates of stacks may read.
    let has_code =
        |key: &str| key != VARS_KEY && workspace.library().get(key).is_some_and(|module| module.has("code/main.star"));

    let mut unread: BTreeMap<(u32, Arc<str>), Place> = BTreeMap::new();
    let mut seen = BTreeSet::new();
    for entry in entries {
        let (_, layers) = read_node(workspace, &entry.name).unwrap_or_default();
        for layer in layers.iter().filter(|layer| layer.shown.starts_with("data/") && seen.insert(layer.id)) {
            let members = layer.data.members().into_iter();
            let unlisted =
                members.filter(|(key, _)| !entry.modules.iter().any(|module| **module == **key) && has_code(key));
            unread.extend(unlisted.map(|(key, member)| ((layer.id, key), member.key)));
        }
    }

    seen.clear();
    for node in workspace.node_names() {
        if unread.is_empty() {
            break;
        }
        let (modules, layers) = read_node(workspace, node).unwrap_or_default();
        let deleted = list_deleted_modules(&layers);
        for layer in layers.iter().chain(workspace.load_os_layers()) {
            for module in modules.iter().chain(&deleted) {
                unread.remove(&(layer.id, module.as_str().into()));
            }
            if seen.insert(layer.id) && layer.data.any(&|kind| matches!(kind, YamlKind::Lookup(_))) {
                unread.retain(|(_, key), _| {
                    !layer.data.any(&|kind| matches!(kind, YamlKind::Lookup(lookup) if reads_module(lookup, key)))
                });
            }
        }
    }

    let report = |((layer, module), place): ((u32, Arc<str>), Place)| {
        let is_reader = |entry: &&NodeEntry| {
            read_node(workspace, &entry.name).is_some_and(|(_, layers)| layers.iter().any(|own| own.id == layer))
        };
        let scope = SlipScope::Nodes(entries.iter().filter(is_reader).map(|entry| entry.name.clone()).collect());

        let what = format!("the data for `{module}` has no effect: no node that reads this file has that module");
        let problem = Problem::new(what).at(place);
        match find_replacing_list(workspace, entries, layer) {
            Some(list) => {
                let problem = problem.note_at("a node replaces the modules of its roles at", list);
                let help = format!("add `{module}` to that list too, or write `modules: !delete [{module}]` instead");
                DataSlip::unsure(problem.help(help), scope)
            }
            None => DataSlip::certain(problem.help(format!("add `{module}` to `modules`, or remove this data")), scope),
        }
    };
    unread.into_iter().map(report).collect()
}

fn list_deleted_modules(layers: &[Arc<YamlLayer>]) -> Vec<String> {
    let lists = layers.iter().filter_map(|layer| layer.whole.get("modules")).map(|member| member.value);
    let mut deleted = Vec::new();
    for list in lists.filter(|list| list.tag.is_some_and(|tag| tag.strategy == MergeStrategy::Delete)) {
        let names = TaggedValue { tag: None, ..list }.resolve_tags().ok().flatten();
        let names = names.iter().flat_map(|names| names.list().unwrap_or(std::slice::from_ref(names)));
        deleted.extend(names.filter_map(YamlValue::as_str).map(str::to_owned));
    }
    deleted
}

/// The place of `modules: !replace` in the file of a node that reads the layer.
fn find_replacing_list(workspace: &Workspace, entries: &[NodeEntry], layer_id: u32) -> Option<Place> {
    entries.iter().find_map(|entry| {
        let list = workspace.node_file(&entry.name).ok()?.layer.whole.get("modules")?;
        let (_, layers) = read_node(workspace, &entry.name)?;
        let is_replacing = list.value.tag?.strategy == MergeStrategy::Replace;
        (is_replacing && layers.iter().any(|layer| layer.id == layer_id)).then_some(list.key)
    })
}

type ModulesAndLayers = (Arc<[String]>, Vec<Arc<YamlLayer>>);

fn read_node(workspace: &Workspace, node: &str) -> Option<ModulesAndLayers> {
    let set = workspace.node_file(node).ok()?.lookup_layers(workspace).ok()?;
    Some((set.modules.clone(), set.layers(workspace, node).ok()?))
}

fn reads_module(lookup: &LookupQuery, module: &str) -> bool {
    if lookup.from == suil_base::data::yaml_value::LookupSource::Code {
        return lookup.field.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == module);
    }

    let texts = lookup.fields.iter().map(|(_, path)| path).chain(&lookup.same).chain([&lookup.field]);
    texts.flat_map(|text| text.split('{')).any(|path| path.split('.').next() == Some(module))
}
