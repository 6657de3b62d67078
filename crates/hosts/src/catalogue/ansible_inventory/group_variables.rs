//! The variables of groups. Nodes have all their values themselves, but `localhost` and the hosts of `add_host` inherit these.

use super::host_variables::{VariableLayers, find_entry};
use super::variable_writer::VariableWriter;
use super::{CHILDREN_KEY, InventoryVariables, PRIORITY_KEY, SecretAccess, format_failing_expression};
use crate::catalogue::layer_set::LayerKey;
use crate::catalogue::lookup::{NodeLookups, OwnData};
use crate::catalogue::node_layers::NodeLayers;
use crate::catalogue::yaml_layer::YamlLayer;
use crate::catalogue::{NodeEntry, NodeFile, NodeSystem, Workspace};
use crate::library::FOR_ANSIBLE_KEY;
use std::sync::Arc;
use suil_base::core::{Problems, Result};
use suil_base::data::YamlValue;

/// The name of the imagined node that is in one group alone.
const ANY_HOST: &str = "any-host.suil.invalid";

#[derive(Clone, Debug)]
pub enum AnsibleGroup {
    All,
    Role(String),
    /// A key of the hierarchy and its value, such as `site` and `berlin`.
    OfHierarchy(Arc<str>, Arc<str>),
}

impl AnsibleGroup {
    fn to_layer_key(&self, workspace: &Workspace) -> LayerKey {
        let (roles, groups, listed) = Default::default();
        let of_all = LayerKey { roles, groups, listed, family: None, release: None };
        match self {
            AnsibleGroup::All => of_all,
            AnsibleGroup::Role(role) => LayerKey {
                roles: workspace.list_included_roles(role).into_iter().chain([role.clone()]).collect(),
                ..of_all
            },
            AnsibleGroup::OfHierarchy(key, name) => LayerKey { groups: [(key.clone(), name.clone())].into(), ..of_all },
        }
    }

    /// Its layers, with those of all nodes.
    fn list_layers(&self, workspace: &Workspace) -> Result<Vec<Arc<YamlLayer>>> {
        workspace.layer_sets().get(workspace, &self.to_layer_key(workspace)).layers(workspace, ANY_HOST)
    }
}

/// The variables that the layers of the group decide.
pub fn build_group_variables(
    workspace: &Workspace,
    group: &AnsibleGroup,
    secrets: SecretAccess<'_>,
) -> Result<InventoryVariables> {
    let inherited = match group {
        AnsibleGroup::All => Vec::new(),
        _ => AnsibleGroup::All.list_layers(workspace)?,
    };
    let layers = VariableLayers::new(workspace, group.list_layers(workspace)?);
    let is_own = |layer: &Arc<YamlLayer>| !inherited.iter().any(|other| Arc::ptr_eq(layer, other));
    let is_wanted = |name: &str| layers.find_deciding_layer(name).is_some_and(is_own);

    let Some(entry) = imagine_member(workspace, group, &layers.layers) else { return Ok(InventoryVariables::new()) };
    let writer = VariableWriter { entry: &entry, secrets, is_group: true, literal_files: &[] };
    let mut variables = layers.convert(writer, &is_wanted)?;

    for value in variables.values_mut().filter(|value| value.to_json_line().contains(ANY_HOST)) {
        *value = format_failing_expression("only a node of suil has this value").into();
    }
    Ok(variables)
}

/// `None` if the group has no data.
fn imagine_member(workspace: &Workspace, group: &AnsibleGroup, layers: &[Arc<YamlLayer>]) -> Option<NodeEntry> {
    let LayerKey { roles, groups, .. } = group.to_layer_key(workspace);
    let node_file = NodeFile::imagine(ANY_HOST, roles, groups, layers.last()?.clone());
    let layers = NodeLayers { own: layers.to_vec(), ..NodeLayers::default() };
    let (system, data) = (NodeSystem::default(), layers.merge(&mut Problems::new())?);
    let found =
        NodeLookups::resolve_partly(workspace, &node_file, OwnData { system: &system, modules: &[], data: &data });

    Some(NodeEntry {
        name: node_file.name,
        roles: node_file.roles,
        groups: node_file.groups,
        environment: None,
        system,
        provisional: true,
        lacks_os_layer: false,
        modules: Arc::default(),
        place: data.place,
        number: node_file.number,
        layers,
        has_secrets: true,
        unreplaced_variables: Vec::new(),
        found,
        facts: None,
    })
}

/// The groups that the file of a role names as its children.
pub fn list_children(workspace: &Workspace, role: &str) -> Result<Vec<String>> {
    let written = workspace.role_layer_of(role)?.and_then(|layer| find_entry(&layer, FOR_ANSIBLE_KEY, CHILDREN_KEY));
    let list = written.map(|entry| entry.value.resolve_tags()).transpose()?.flatten();

    let names = list.iter().filter_map(YamlValue::list).flatten().filter_map(YamlValue::as_str);
    Ok(names.map(str::to_owned).collect())
}

/// Takes from a group the variables that a higher layer has deleted for its host, which would inherit them otherwise. An inventory
/// cannot undefine a variable. Returns their names.
pub fn remove_deleted_variables(of_host: &InventoryVariables, of_group: &mut InventoryVariables) -> Vec<String> {
    let is_deleted = |name: &&String| *name != PRIORITY_KEY && !of_host.contains_key(*name);
    let deleted = Vec::from_iter(of_group.keys().filter(is_deleted).cloned());

    of_group.retain(|name, _| !deleted.contains(name));
    deleted
}
