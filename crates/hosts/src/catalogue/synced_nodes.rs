//! `data/synced-nodes.yaml`, which `suil nodes sync` writes. Each entry is a layer right below the file of its node, which then
//! need not exist.

use super::common_file::CommonFile;
use super::inventory::{Inventory, check_name};
use super::layer_keys::YamlLayerKind;
use super::yaml_layer::{YamlLayer, is_absent};
use crate::library::ModuleLibrary;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::file_tree::{DiskTree, FileTree};
use suil_base::core::{PlainValue, Problem, Result};
use suil_base::data::{TaggedValue, load_data_file};

/// Its name in `data/`.
pub const SYNCED_NODES_FILE: &str = "synced-nodes.yaml";

pub(super) type SyncedLayers = BTreeMap<String, Arc<YamlLayer>>;

/// The parts of a workspace that a sync needs. They can be read even if the workspace is not valid without the new nodes.
pub struct SyncTarget {
    pub roles: BTreeSet<String>,
    /// The keys of node files that the hierarchy names, such as `site`.
    pub group_keys: Vec<Arc<str>>,
    /// The nodes that have a file of their own.
    pub own_nodes: BTreeSet<String>,
    /// The entries of the last sync.
    pub synced: BTreeMap<String, PlainValue>,
}

impl SyncTarget {
    /// # Errors
    /// The hierarchy or the file of the last sync is not valid.
    pub fn read(root: &Path) -> Result<SyncTarget> {
        let tree = DiskTree::new(root);
        let hierarchy = CommonFile::read(&tree)?.hierarchy()?;
        let to_plain =
            |entry: TaggedValue| entry.plain().map(|value| value.to_plain_value(&mut |_, _| PlainValue::Null));
        Ok(SyncTarget {
            roles: Inventory::list(&tree, hierarchy.role())?.names,
            group_keys: hierarchy.groups(),
            own_nodes: Inventory::list(&tree, hierarchy.node())?.names,
            synced: read_entries(&tree)?
                .into_iter()
                .map(|(name, one)| (name, to_plain(one).unwrap_or_default()))
                .collect(),
        })
    }
}

pub(super) fn read_synced_layers(
    tree: &dyn FileTree,
    library: &ModuleLibrary,
    groups: &[Arc<str>],
) -> Result<SyncedLayers> {
    let shown = tree.display_path(&format!("data/{SYNCED_NODES_FILE}"));
    let to_layer = |(name, entry): (String, TaggedValue)| {
        let layer = YamlLayer::new(u32::MAX, &shown, entry, YamlLayerKind::Node, library, groups);
        (name, Arc::new(layer))
    };
    Ok(read_entries(tree)?.into_iter().map(to_layer).collect())
}

fn read_entries(tree: &dyn FileTree) -> Result<Vec<(String, TaggedValue)>> {
    let path = format!("data/{SYNCED_NODES_FILE}");
    let bytes = match tree.read(&path) {
        Err(error) if is_absent(&error) => return Ok(Vec::new()),
        read => read.map_err(|error| Problem::io("read", &tree.display_path(&path), &error))?,
    };
    let Some(file) = load_data_file(&tree.display_path(&path), &bytes)? else { return Ok(Vec::new()) };
    let mut entries = Vec::new();
    for (name, member) in file.members() {
        check_name("node", &name).map_err(|problem| problem.at(member.key))?;
        if !member.value.is_map() {
            let problem = Problem::new(format!("the synced node `{name}` is not a mapping")).at(member.key);
            return Err(problem.help("remove the file, and run `suil nodes sync` again").into());
        }
        entries.push((name.to_string(), member.value));
    }
    Ok(entries)
}
