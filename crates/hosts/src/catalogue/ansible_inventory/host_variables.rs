//! Joins the sections of a node's data. The higher layer wins, and within one layer, `for_ansible` wins.

use super::variable_writer::{TextMeaning, VariableWriter};
use super::{
    CHILDREN_KEY, CONNECTION_VARIABLES, InventoryVariables, OMIT_EXPRESSION, POSITIONS_KEY, PRIORITY_KEY, SecretAccess,
};
use crate::catalogue::yaml_layer::YamlLayer;
use crate::catalogue::{NodeEntry, Workspace};
use crate::library::{FOR_ANSIBLE_KEY, VARS_KEY};
use std::sync::Arc;
use suil_base::core::{Place, Problem, Result};
use suil_base::data::{YamlKind, YamlValue, merge_layer, tagged_value::TaggedEntry};

/// The settings of `deployment` whose variables have another form.
const TRANSLATED_SETTINGS: [(&str, &str); 2] =
    [("transport", "ansible_connection"), ("ssh_options", "ansible_ssh_common_args")];

/// The layers of a node or a group, lowest first.
pub(super) struct VariableLayers {
    pub layers: Vec<Arc<YamlLayer>>,
    /// An import with a schema for `vars` wrote the results of a group's expressions into the files of its nodes, and nothing
    /// into `for_ansible` beside them.
    has_unmarked_results: bool,
}

pub fn build_host_variables(
    workspace: &Workspace,
    entry: &NodeEntry,
    secrets: SecretAccess<'_>,
) -> Result<InventoryVariables> {
    let writer = VariableWriter { entry, secrets, is_group: false, literal_files: &[] };
    let mut variables = VariableLayers::of_node(workspace, entry)?.convert(writer, &|_| true)?;
    variables.shift_remove(PRIORITY_KEY);
    Ok(variables)
}

/// The entry of `vars` or `deployment` from which Ansible gets the variable.
fn find_own_entry(layer: &YamlLayer, name: &str) -> Option<TaggedEntry> {
    let setting = CONNECTION_VARIABLES.iter().chain(&TRANSLATED_SETTINGS).find(|(_, variable)| *variable == name);
    let of_deployment = || layer.data.get("deployment")?.value.get(setting?.0);
    find_entry(layer, VARS_KEY, name).or_else(of_deployment)
}

pub(super) fn find_entry(layer: &YamlLayer, section: &str, name: &str) -> Option<TaggedEntry> {
    layer.data.get(section)?.value.get(name)
}

/// The comment by which the import names the file of a variable.
fn find_source_comment(key: Place) -> Option<String> {
    let text = key.file.text();
    let above = Vec::from_iter(text.lines().take(key.line.saturating_sub(1) as usize));
    let mut section = above.into_iter().rev().take_while(|line| line.starts_with(' '));
    section.find(|line| line.starts_with("  # ")).map(str::to_owned)
}

impl VariableLayers {
    pub fn new(workspace: &Workspace, layers: Vec<Arc<YamlLayer>>) -> VariableLayers {
        VariableLayers { layers, has_unmarked_results: workspace.has_variable_schema() }
    }

    pub fn of_node(workspace: &Workspace, entry: &NodeEntry) -> Result<VariableLayers> {
        let layer_key = workspace.node_file(&entry.name)?.layer_key(workspace, &entry.system)?;
        let layers = workspace.layer_sets().get(workspace, &layer_key).layers(workspace, &entry.name)?;
        Ok(VariableLayers::new(workspace, layers))
    }

    /// True if a higher layer overrides this value of `for_ansible`.
    pub fn is_overridden(&self, name: &str, kept: &YamlValue) -> bool {
        !self.list_overrides(name, kept).is_empty()
    }

    /// The highest layer that sets the variable in any section.
    pub fn find_deciding_layer(&self, name: &str) -> Option<&Arc<YamlLayer>> {
        let sets_variable = |layer: &&Arc<YamlLayer>| {
            find_entry(layer, FOR_ANSIBLE_KEY, name).is_some() || find_own_entry(layer, name).is_some()
        };
        self.layers.iter().rfind(sets_variable)
    }

    /// Opens only the secrets of the variables that are wanted.
    pub fn convert(
        &self,
        writer: VariableWriter<'_>,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<InventoryVariables, Problem> {
        let mut variables = writer.convert_connection()?;
        variables.extend(writer.convert_section(VARS_KEY, TextMeaning::Literal, is_wanted)?);

        let mut for_ansible = writer.convert_section(FOR_ANSIBLE_KEY, TextMeaning::Template, is_wanted)?;
        let written = writer.entry.merged_slice(FOR_ANSIBLE_KEY);
        for (name, kept) in written.iter().filter_map(YamlValue::map).flatten().filter(|(name, _)| is_wanted(name)) {
            let overrides = self.list_overrides(name, &kept.value);
            if overrides.is_empty() {
                continue;
            }

            for_ansible.shift_remove(&**name);
            if let Some(merged) = merge_overrides(&kept.value, &overrides) {
                let literal_files = Vec::from_iter(overrides.iter().map(|entry| entry.key.file));
                let writer = VariableWriter { literal_files: &literal_files, ..writer };
                let converted = writer.convert(&merged, name, TextMeaning::Template)?;
                for_ansible.extend(converted.map(|value| (name.to_string(), value)));
            }
        }

        variables.extend(for_ansible);
        variables.retain(|name, value| {
            let is_variable = ![POSITIONS_KEY, CHILDREN_KEY].contains(&name.as_str());
            is_variable && is_wanted(name) && value.as_str() != Some(OMIT_EXPRESSION)
        });
        Ok(variables)
    }

    /// The entries for this variable in the layers above its highest entry in `for_ansible`.
    fn list_overrides(&self, name: &str, kept: &YamlValue) -> Vec<TaggedEntry> {
        let is_keeping = |layer: &Arc<YamlLayer>| find_entry(layer, FOR_ANSIBLE_KEY, name).is_some();
        let from_keeping = self.layers.iter().rposition(is_keeping).and_then(|position| self.layers.get(position..));
        let Some([keeping, higher @ ..]) = from_keeping else { return Vec::new() };

        let find_source = |layer: &YamlLayer| find_source_comment(find_entry(layer, VARS_KEY, name)?.key);
        let may_be_result = |layer: &YamlLayer| match find_entry(layer, VARS_KEY, name) {
            Some(_) => find_source(layer).is_some_and(|source| Some(source) == find_source(keeping)),
            None => kept.as_str() != Some(OMIT_EXPRESSION) || name == "ansible_ssh_common_args",
        };

        let higher = higher.iter().filter(|layer| !(self.has_unmarked_results && may_be_result(layer)));
        higher.filter_map(|layer| find_own_entry(layer, name)).collect()
    }
}

/// A higher layer may add to a list or mapping, whose other parts must stay as Ansible had them. Returns `None` if Ansible
/// gets the value that suil has.
fn merge_overrides(kept: &YamlValue, overrides: &[TaggedEntry]) -> Option<YamlValue> {
    if !matches!(kept.kind, YamlKind::List(_) | YamlKind::Map(_)) {
        return None;
    }
    overrides.iter().try_fold(kept.clone(), |lower, entry| merge_layer(Some(lower), &entry.value).ok()?)
}
