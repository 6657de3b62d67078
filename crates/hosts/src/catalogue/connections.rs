//! Builds entries with connection settings only, for commands that do not depend on the modules of a node.

use super::build_catalogue::{BrokenNode, Catalogue, finish_node_entry, leave_out_broken_nodes};
use super::layer_set::LayerKey;
use super::lookup::LookupCache;
use super::node_entry::NodeEntry;
use super::node_file::NodeFile;
use super::node_selection::{NodeSelection, select_nodes};
use super::workspace::Workspace;
use super::yaml_layer::collect_problems;
use std::sync::Arc;
use suil_base::core::{Place, Problems, Result, problem};
use suil_base::data::{YamlKind, YamlMap, YamlValue, secret::Vault};

const KEY: &str = "deployment";

impl Catalogue {
    /// Builds entries of the selected nodes with `deployment` alone, and returns the nodes whose connection settings
    /// cannot be read. Entries can also be built if a node was never probed, or a module or its data is missing or
    /// invalid.
    ///
    /// # Errors
    /// The selection matches nothing, or only broken nodes.
    pub fn build_connections(workspace: &Workspace, selection: &NodeSelection) -> Result<(Catalogue, Vec<BrokenNode>)> {
        leave_out_broken_nodes(workspace, selection, Catalogue::build_readable_connections)
    }

    fn build_readable_connections(workspace: &Workspace, selection: &NodeSelection) -> Result<(Catalogue, Problems)> {
        let mut problems = Problems::new();
        let mut warnings = Problems::new();
        let mut answers = LookupCache::default();
        let mut entries = Vec::new();
        for (_, node_file) in select_nodes(workspace, selection, &mut warnings)? {
            let Some(node_file) = collect_problems(node_file, &mut problems) else { continue };
            entries
                .extend(collect_problems(build_connection_entry(workspace, &node_file, &mut answers), &mut problems));
        }
        let reads = answers.results();
        problems.append(&mut answers.problems);
        problem::sort(&mut problems);
        Ok((Catalogue { entries, warnings, reads }, problems))
    }

    /// Reveals all secrets of the selected nodes that `vault` can reveal, and so adds them to its mask. Invalid data and
    /// secrets that fail are skipped.
    pub fn open_secrets(workspace: &Workspace, selection: &NodeSelection, vault: &Vault) {
        if !vault.has_keys() && workspace.secret_stores().is_empty() {
            return;
        }
        let Ok((catalogue, _)) = Catalogue::build_valid(workspace, selection) else { return };
        catalogue.entries.iter().for_each(|entry| entry.open_secrets(vault, |_| true));
    }
}

impl NodeEntry {
    /// As [`Catalogue::open_secrets`], for this node. It asks the stores only for the modules that `is_used` accepts.
    pub fn open_secrets(&self, vault: &Vault, is_used: impl Fn(&str) -> bool) {
        let data = self.has_secrets().then(|| self.merged()).flatten();
        for (key, slot) in data.as_ref().and_then(YamlValue::map).into_iter().flatten() {
            reveal_secrets(&slot.value, vault, is_used(key) && self.modules.iter().any(|name| **name == **key));
        }
    }
}

fn reveal_secrets(value: &YamlValue, vault: &Vault, asks_stores: bool) {
    match &value.kind {
        YamlKind::Secret(cipher) if asks_stores || !cipher.needs_store() => drop(vault.reveal(cipher, "", value.place)),
        YamlKind::List(list) => list.iter().for_each(|item| reveal_secrets(item, vault, asks_stores)),
        YamlKind::Map(map) => map.values().for_each(|slot| reveal_secrets(&slot.value, vault, asks_stores)),
        YamlKind::Lookup(marker) => {
            marker.list_merged_parts().iter().for_each(|part| reveal_secrets(part, vault, asks_stores));
        }
        YamlKind::Secret(_) | YamlKind::Scalar(_) => {}
    }
}

fn build_connection_entry(workspace: &Workspace, node_file: &NodeFile, answers: &mut LookupCache) -> Result<NodeEntry> {
    let system = workspace.probe(&node_file.name).unwrap_or_default();
    let slice =
        |layer_key: &LayerKey| workspace.layer_sets().get(workspace, layer_key).slice(workspace, &node_file.name, KEY);
    let layer_key = node_file.layer_key(workspace, &system);
    let whole = layer_key.clone().and_then(|layer_key| slice(&layer_key));
    // The problem may come from a module. Without modules, only the other layers are merged.
    let bare = || slice(&LayerKey::new(node_file, Arc::default(), &system));
    let deployment = whole.or_else(|problems| bare().map_err(|_| problems))?;
    if deployment.as_ref().is_some_and(has_own_value) {
        // The settings read data of modules, so all layers are needed.
        let layers = workspace.layer_sets().get(workspace, &layer_key?);
        let merged = layers.merge(workspace, &node_file.name)?;
        return finish_node_entry(workspace, node_file, system, layers.modules.clone(), merged, answers);
    }
    let merged = deployment.map(|value| wrap_deployment(value, node_file.role_place));
    finish_node_entry(workspace, node_file, system, Arc::from([]), merged.into(), answers)
}

fn has_own_value(value: &YamlValue) -> bool {
    value.any(&|kind| matches!(kind, YamlKind::Lookup(lookup) if !lookup.reads_other_nodes()))
}

fn wrap_deployment(value: YamlValue, place: Place) -> YamlValue {
    let entry = suil_base::data::YamlEntry { key: value.place, value };
    YamlValue { kind: YamlKind::Map(Arc::new(YamlMap::from_iter([(Arc::from(KEY), entry)]))), place }
}
