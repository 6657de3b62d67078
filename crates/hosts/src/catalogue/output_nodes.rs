//! Nodes that Terraform outputs list. They are synced nodes whose list each run reads again from the state.
//! `data/output-nodes.yaml` has the list of the last apply, for commands that work offline.

use super::inventory::check_name;
use super::synced_nodes::{read_file, to_entries, to_plain};
use super::workspace::Workspace;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{
    CollectMap, Place, PlainValue, Problem, Result, file,
    file_tree::{DiskTree, FileTree},
};
use suil_base::data::TaggedValue;

/// Its name in `data/`.
pub const OUTPUT_NODES_FILE: &str = "output-nodes.yaml";
const HEADER: &str = "# `suil apply` writes this file from Terraform outputs. Commit it.\n";
/// The keys of a listed node that become settings of `deployment`.
const SETTINGS: [(&str, &str); 3] = [("address", "ssh_host"), ("port", "ssh_port"), ("host_key", "ssh_host_key")];

/// An output that lists nodes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NodeOutput {
    /// The node that has the stack.
    pub holder: String,
    /// The output as a fact of that node, such as `infra.stacks/vm.nodes`.
    pub field: String,
}

/// The entry of each node, by its output and its name.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct OutputNodes(pub BTreeMap<NodeOutput, BTreeMap<String, PlainValue>>);

impl OutputNodes {
    /// Reads the file. Also returns the entries with their places.
    pub(super) fn read(tree: &dyn FileTree) -> Result<(OutputNodes, Vec<(String, TaggedValue)>)> {
        let (mut lists, mut all_entries) = (OutputNodes::default(), Vec::new());

        for (holder, outputs) in read_file(tree, OUTPUT_NODES_FILE)?.iter().flat_map(TaggedValue::members) {
            for (field, nodes) in outputs.value.members() {
                let entries = to_entries(&nodes.value, "suil apply")?;
                let plain = entries.iter().map(|(name, entry)| (name.clone(), to_plain(entry)));

                lists
                    .0
                    .insert(NodeOutput { holder: holder.to_string(), field: field.to_string() }, plain.collect_map());
                all_entries.extend(entries);
            }
        }
        Ok((lists, all_entries))
    }

    pub fn list_names(&self) -> BTreeSet<&str> {
        self.0.values().flat_map(BTreeMap::keys).map(String::as_str).collect()
    }

    /// The nodes that `old` lacks, or has with another address or host key.
    pub fn list_new_servers(&self, old: &OutputNodes) -> BTreeSet<&str> {
        let find_old = |name: &str| old.0.values().find_map(|nodes| nodes.get(name)?.get("deployment"));
        let new = self.0.values().flatten().filter(|(name, entry)| entry.get("deployment") != find_old(name));
        new.map(|(name, _)| name.as_str()).collect()
    }

    /// Adds the nodes in the value of an output.
    pub fn add(&mut self, workspace: &Workspace, output: NodeOutput, value: &PlainValue) -> Result<(), Problem> {
        let refuse = |reason: String| {
            Problem::new(format!("the output `{}` does not list valid nodes", output.field))
                .note(reason)
                .help("give it a value such as `{ web-1 = { role = \"web\", address = \"192.0.2.1\" } }`")
        };
        let listed = value.as_map().ok_or_else(|| refuse("it is sensitive, or is not a map".to_owned()))?;

        let (earlier_names, mut entries) = (self.list_names(), BTreeMap::new());
        for (name, node) in listed {
            check_name("node", name).map_err(|problem| refuse(problem.what))?;
            if earlier_names.contains(name.as_str()) {
                return Err(refuse(format!("another output also lists `{name}`")));
            }
            entries.insert(
                name.clone(),
                to_entry(workspace, node).map_err(|reason| refuse(format!("`{name}` {reason}")))?,
            );
        }

        self.0.insert(output, entries);
        Ok(())
    }

    fn to_yaml(&self) -> String {
        let mut by_holder: BTreeMap<&str, PlainValue> = BTreeMap::new();
        for (NodeOutput { holder, field }, nodes) in &self.0 {
            let nodes = PlainValue::from_iter(nodes.iter().map(|(name, entry)| (name.as_str(), entry.clone())));
            by_holder.entry(holder).or_insert_with(PlainValue::map).set(field, nodes);
        }
        format!("{HEADER}{}", PlainValue::from_iter(by_holder).to_yaml())
    }
}

/// An output sets nothing but roles, groups and the address, so a state cannot give a node a command or any other data.
fn to_entry(workspace: &Workspace, node: &PlainValue) -> Result<PlainValue, String> {
    let (mut entry, mut deployment) = (PlainValue::map(), PlainValue::map());

    for (key, value) in node.as_map().ok_or("is not an object")?.iter().filter(|(_, value)| !value.is_null()) {
        if let Some((_, setting)) = SETTINGS.iter().find(|(name, _)| name == key) {
            deployment.set(*setting, value.as_str().map_or_else(|| value.clone(), |text| text.trim().into()));
        } else if key == "role" || key == "roles" || workspace.groups().iter().any(|group| **group == **key) {
            entry.set(key, value.clone());
        } else {
            return Err(format!("has the unknown key `{key}`"));
        }
    }

    deployment.get("ssh_host").ok_or("has no `address`")?;
    entry.set("deployment", deployment);
    Ok(entry)
}

impl Workspace {
    /// The same workspace with these nodes. The file is not written.
    pub fn with_output_nodes(&self, nodes: &OutputNodes) -> Result<Workspace> {
        self.with_files([(format!("data/{OUTPUT_NODES_FILE}"), nodes.to_yaml().into_bytes())].into())
    }

    /// Writes the file if it has other nodes than this workspace. Returns true if it did.
    pub fn write_output_nodes(&self) -> Result<bool> {
        let on_disk = OutputNodes::read(&DiskTree::new(self.root()))?.0;
        if on_disk == self.output_nodes {
            return Ok(false);
        }
        file::write(&self.root().join("data").join(OUTPUT_NODES_FILE), self.output_nodes.to_yaml().as_bytes(), 0o644)?;
        Ok(true)
    }

    /// The outputs that `nodes` of this module names for a node, each with its place in the data.
    pub fn list_node_outputs(&self, holder: &str, module: &str) -> Result<Vec<(NodeOutput, Place)>> {
        let layers = self.node_file(holder)?.lookup_layers(self)?;
        if !layers.modules.iter().any(|name| name == module) {
            return Ok(Vec::new());
        }

        let config = layers.slice(self, holder, module)?;
        let names = config.as_ref().and_then(|config| config.get("nodes")?.list()).into_iter().flatten();
        let outputs = names.filter_map(|name| {
            Some((NodeOutput { holder: holder.to_owned(), field: format!("{module}.{}", name.as_str()?) }, name.place))
        });
        Ok(outputs.collect())
    }
}
