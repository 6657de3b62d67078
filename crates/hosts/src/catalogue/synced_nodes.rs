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
use crate::library::ModuleLibrary;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::file_tree::{DiskTree, FileTree};
use suil_base::core::{CollectMap, PlainValue, Problem, Result};
use suil_base::data::{TaggedValue, load_data_file};

/// Its name in `data/`.
pub const SYNCED_NODES_FILE: &str = "synced-nodes.yaml";

pub(super) type SyncedLayers = BTreeMap<String, Arc<YamlLayer>>;

/// The connection settings that a sync takes, besides the address and the port.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoginSync {
    Nothing,
    /// The user, the key and sudo.
    Account,
    /// Also the settings that need trust in the list: options of ssh can start programs on this machine.
    Everything,
}

/// The parts of a workspace that a sync needs. They can be read even if the workspace is not valid without the new nodes.
pub struct SyncTarget {
    /// True if Ansible reads this workspace.
    pub is_inventory: bool,
    pub login_sync: LoginSync,
    role_pattern: LayerPattern,
    pub roles: BTreeSet<String>,
    /// The keys of node files that the hierarchy names, such as `site`.
    pub group_keys: Vec<Arc<str>>,
    /// The nodes that have a file of their own, with its content unless it is empty or broken.
    own_files: BTreeMap<String, Option<TaggedValue>>,
    /// The entries of the last sync.
    pub synced: BTreeMap<String, PlainValue>,
}

impl SyncTarget {
    pub fn read(root: &Path) -> Result<SyncTarget> {
        let tree = DiskTree::new(root);
        let common = CommonFile::read(&tree)?;
        common.check_edition_line()?;
        let hierarchy = common.hierarchy()?;

        // A sync must also work while the file of a node is broken.
        let mut own_files = BTreeMap::new();
        for node in Inventory::list(&tree, hierarchy.node())?.names {
            let file = read_file(&tree, &build_path(hierarchy.node(), &node)).ok().flatten();
            own_files.insert(node, file);
        }

        Ok(SyncTarget {
            is_inventory: root.join(INVENTORY_SCRIPT_FILE).exists(),
            login_sync: match common.read_switch(SYNC_LOGINS)? {
                Some(false) => LoginSync::Nothing,
                None => LoginSync::Account,
                Some(true) => LoginSync::Everything,
            },
            role_pattern: hierarchy.role().clone(),
            roles: Inventory::list(&tree, hierarchy.role())?.names,
            group_keys: hierarchy.groups(),
            own_files,
            synced: read_entries(&tree)?.into_iter().map(|(name, one)| (name, to_plain(&one))).collect_map(),
        })
    }

    pub fn format_role_path(&self, role: &str) -> String {
        format!("data/{}", build_path(&self.role_pattern, role))
    }

    pub fn has_own_file(&self, node: &str) -> bool {
        self.own_files.contains_key(node)
    }

    pub fn list_own_nodes(&self) -> impl Iterator<Item = &str> {
        self.own_files.keys().map(String::as_str)
    }

    /// The keys of `entry` that have no effect, because the file of the node gives them another value.
    pub fn list_overridden_keys<'a>(&self, node: &str, entry: &'a PlainValue) -> Vec<Vec<&'a str>> {
        let Some(Some(file)) = self.own_files.get(node) else { return Vec::new() };
        let mut keys = Vec::new();

        let own_roles = file.get("roles").or_else(|| file.get("role")).map(|roles| to_plain(&roles.value));
        if own_roles.zip(entry.get("roles")).is_some_and(|(own, listed)| to_names(&own) != to_names(listed)) {
            keys.push(vec!["roles"]);
        }
        collect_overridden_keys(entry, file, &[], &mut keys);
        keys
    }
}

fn to_names(roles: &PlainValue) -> BTreeSet<&str> {
    roles.as_list().unwrap_or(std::slice::from_ref(roles)).iter().filter_map(PlainValue::as_str).collect()
}

/// Lists are left out, because layers add to them. So are values with a tag, whose result is not known here.
fn collect_overridden_keys<'a>(
    listed: &'a PlainValue,
    own: &TaggedValue,
    path: &[&'a str],
    keys: &mut Vec<Vec<&'a str>>,
) {
    let Some(members) = listed.as_map() else {
        if listed.as_list().is_none() && own.plain().is_some() && to_plain(own) != *listed {
            keys.push(path.to_vec());
        }
        return;
    };

    for (key, value) in members {
        if let Some(member) = own.get(key) {
            collect_overridden_keys(value, &member.value, &[path, &[key.as_str()]].concat(), keys);
        }
    }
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
