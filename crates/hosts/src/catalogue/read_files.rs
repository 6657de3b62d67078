//! The files from which the data of a node comes.

use super::yaml_layer::YamlLayer;
use super::{NodeEntry, Workspace};
use std::collections::BTreeSet;
use std::sync::Arc;

impl Workspace {
    /// The layers of the node, and the files that `!FILE` has read for it, by their paths from the workspace.
    pub fn list_read_files(&self, entry: &NodeEntry) -> BTreeSet<String> {
        let layer_files = self.list_layers(entry).into_iter().map(|layer| layer.shown.clone());
        layer_files.chain(entry.found.list_files().map(str::to_owned)).collect()
    }

    pub(super) fn list_layers(&self, entry: &NodeEntry) -> Vec<Arc<YamlLayer>> {
        let layer_key = self.node_file(&entry.name).and_then(|file| file.layer_key(self, &entry.system));
        let layers = layer_key.and_then(|key| self.layer_sets().get(self, &key).layers(self, &entry.name));

        // The entry could not have been built with a broken layer.
        layers.into_iter().flatten().collect()
    }

    /// The path without symlinks; `None` if that is no file of the workspace.
    pub fn resolve_links(&self, path: &str) -> Option<String> {
        self.tree().resolve_links(path).ok()
    }
}
