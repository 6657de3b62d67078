//! `data/synced-nodes.yaml`, which `suil nodes sync` writes. Each entry is a layer right below the file of its node, which then
//! need not exist.

use super::ansible_inventory::INVENTORY_SCRIPT_FILE;
use super::common_file::{CommonFile, SYNC_LOGINS};
use super::inventory::{Inventory, check_name};
use super::layer_keys::YamlLayerKind;
use super::layer_pattern::LayerPattern;
use super::output_nodes::{OUTPUT_NODES_FILE, OutputNodes};
use super::workspace::build_path;
use super::yaml_layer::{YamlLayer, is_absent};
use crate::edition::Edition;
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
    pub edition: Edition,
    /// True if Ansible reads this workspace.
    pub is_inventory: bool,
    /// True if a sync takes all connection settings, and not only the address and the port.
    pub syncs_logins: bool,
    role_pattern: LayerPattern,
    pub roles: BTreeSet<String>,
    /// The keys of node files that the hierarchy names, such as `site`.
    pub group_keys: Vec<Arc<str>>,
    /// The nodes that have a file of their own.
    pub own_nodes: BTreeSet<String>,
    /// In an imported workspace: the roles that these files name, which override a list.
    pub own_roles: BTreeMap<String, BTreeSet<String>>,
    /// The entries of the last sync.
    pub synced: BTreeMap<String, PlainValue>,
}

impl SyncTarget {
    /// # Errors
    /// The hierarchy or the file of the last sync is not valid.
    pub fn read(root: &Path) -> Result<SyncTarget> {
        let tree = DiskTree::new(root);
        let common = CommonFile::read(&tree)?;
        let hierarchy = common.hierarchy()?;
        let is_inventory = root.join(INVENTORY_SCRIPT_FILE).exists();
        let own_nodes = Inventory::list(&tree, hierarchy.node())?.names;
        let read_roles =
            |node: &String| Some((node.clone(), read_own_roles(&tree, &build_path(hierarchy.node(), node))?));

        Ok(SyncTarget {
            edition: common.edition()?.edition,
            is_inventory,
            syncs_logins: common.read_switch(SYNC_LOGINS)?,
            role_pattern: hierarchy.role().clone(),
            roles: Inventory::list(&tree, hierarchy.role())?.names,
            group_keys: hierarchy.groups(),
            own_roles: own_nodes.iter().filter(|_| is_inventory).filter_map(read_roles).collect(),
            own_nodes,
            synced: read_entries(&tree)?.into_iter().map(|(name, one)| (name, to_plain(&one))).collect(),
        })
    }

    pub fn format_role_path(&self, role: &str) -> String {
        format!("data/{}", build_path(&self.role_pattern, role))
    }
}

/// `None` if the file names no roles. A sync must also work while the file is broken.
fn read_own_roles(tree: &dyn FileTree, path: &str) -> Option<BTreeSet<String>> {
    let file = read_file(tree, path).ok()??;
    let written = to_plain(&file.get("roles").or_else(|| file.get("role"))?.value);

    let names = written.as_list().unwrap_or(std::slice::from_ref(&written));
    Some(names.iter().filter_map(PlainValue::as_str).map(str::to_owned).collect())
}

/// The layers of all synced nodes, and the lists of those that come from outputs.
pub(super) fn read_synced_layers(
    tree: &dyn FileTree,
    library: &ModuleLibrary,
    groups: &[Arc<str>],
) -> Result<(SyncedLayers, OutputNodes)> {
    let (output_nodes, output_entries) = OutputNodes::read(tree)?;

    // A cloud may list the servers of an output too. The output is read in every run, so it wins.
    let mut layers = SyncedLayers::new();
    for (file, entries) in [(SYNCED_NODES_FILE, read_entries(tree)?), (OUTPUT_NODES_FILE, output_entries)] {
        let shown = tree.display_path(&format!("data/{file}"));
        for (name, entry) in entries {
            layers
                .insert(name, Arc::new(YamlLayer::new(u32::MAX, &shown, entry, YamlLayerKind::Node, library, groups)));
        }
    }
    Ok((layers, output_nodes))
}

pub(super) fn to_plain(entry: &TaggedValue) -> PlainValue {
    entry.plain().map(|value| value.to_plain_value(&mut |_, _| PlainValue::Null)).unwrap_or_default()
}

/// Reads a file of `data/`; `None` if it is missing or empty.
pub(super) fn read_file(tree: &dyn FileTree, name: &str) -> Result<Option<TaggedValue>> {
    let path = format!("data/{name}");
    let bytes = match tree.read(&path) {
        Err(error) if is_absent(&error) => return Ok(None),
        read => read.map_err(|error| Problem::io("read", &tree.display_path(&path), &error))?,
    };
    load_data_file(&tree.display_path(&path), &bytes)
}

fn read_entries(tree: &dyn FileTree) -> Result<Vec<(String, TaggedValue)>> {
    read_file(tree, SYNCED_NODES_FILE)?.map_or(Ok(Vec::new()), |nodes| to_entries(&nodes, "suil nodes sync"))
}

/// Checks a mapping of nodes, which `command` has written.
pub(super) fn to_entries(nodes: &TaggedValue, command: &str) -> Result<Vec<(String, TaggedValue)>> {
    let mut entries = Vec::new();
    for (name, member) in nodes.members() {
        check_name("node", &name).map_err(|problem| problem.at(member.key))?;
        if !member.value.is_map() {
            let problem = Problem::new(format!("the synced node `{name}` is not a mapping")).at(member.key);
            return Err(problem.help(format!("remove the file, and run `{command}` again")).into());
        }
        entries.push((name.to_string(), member.value));
    }
    Ok(entries)
}
