//! Writes `for_ansible`: the variables that suil's data cannot have exactly, as Ansible had them. So the playbooks get the same values
//! from `suil inventory` as from their old inventory.

use super::ansible_inventory::{ALL, AnsibleInventory, AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::connection_variables::{OPTION_VARIABLES, find_setting, is_shadowed};
use super::expression::is_template;
use super::value_converter::ConvertedVariable;
use super::workspace_layers::{ROLE_PATTERN, is_data};
use super::workspace_writer::mark_replaced;
use crate::layer_text::{LayerValue, write_entry};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use suil_base::core::{CollectMap, PlainValue};
use suil_hosts::catalogue::ansible_inventory::{
    CHILDREN_KEY, CONNECTION_VARIABLES, INVENTORY_SCRIPT_FILE, NULL_EXPRESSION, OMIT_EXPRESSION, POSITIONS_KEY,
    PRIORITY_KEY, UNSAFE_KEY, format_failing_expression,
};
use suil_hosts::library::FOR_ANSIBLE_KEY;

pub const INVENTORY_SCRIPT: (&str, &str) = (
    INVENTORY_SCRIPT_FILE,
    "#!/bin/sh\n# This workspace as an inventory: ansible-playbook -i inventory.sh site.yml\n\
     exec suil inventory --workspace \"$(dirname \"$(readlink -f \"$0\")\")\" --reveal-secrets \"$@\"\n",
);

#[derive(Default)]
pub struct KeptVariables {
    /// The variables of each layer, by its path.
    pub layers: BTreeMap<String, AnsibleVariables>,
    /// The name, the file and the line of each definition that is inexact on some host.
    inexact: BTreeSet<(String, Rc<str>, usize)>,
}

impl KeptVariables {
    pub fn note_conversion(&mut self, variable: &AnsibleVariable, converted: &ConvertedVariable) {
        let is_noted = !converted.notes.untaken.is_empty() || !converted.notes.fixed.is_empty();
        // A play may add hosts to a group, which a lookup of suil would not find.
        let reads_groups = variable
            .value
            .list_texts()
            .iter()
            .any(|text| is_template(text) && (text.contains("groups[") || text.contains("groups.")));

        // A secret that was a number has a note, but a second copy would not help.
        if (is_noted || reads_groups) && !matches!(variable.value.kind, AnsibleValueKind::Secret { .. }) {
            self.inexact.insert((variable.name.clone(), variable.file.clone(), variable.value.line));
        }
    }

    /// Appends the section to each of `files` that needs one.
    pub fn append_sections(&self, inventory: &AnsibleInventory, files: &mut [(String, String)]) {
        let entries: BTreeMap<&String, _> =
            self.layers.iter().map(|(path, layer)| (path, self.list_entries(layer))).collect_map();
        let kept_names: BTreeSet<&String> =
            entries.values().flatten().filter(|(_, value)| value.is_some()).map(|(name, _)| name).collect();
        let (mut positions, mut relations) = (find_positions(inventory), find_relations(inventory));

        for (path, text) in files {
            let mut section = Vec::new();
            for (name, value) in entries.get(&*path).into_iter().flatten().filter(|(name, _)| kept_names.contains(name))
            {
                let overridden = LayerValue::Missing("Ansible gets the value above".to_owned());
                section.push((name.clone(), value.clone().unwrap_or(overridden)));
            }
            section.extend(positions.remove(path).map(|groups| (POSITIONS_KEY.to_owned(), LayerValue::Map(groups))));
            section.extend(relations.remove(path).unwrap_or_default());

            if !section.is_empty() {
                *text = if text.is_empty() || text == "{}\n" { String::new() } else { format!("{text}\n") };
                text.push_str(
                    "# Only Ansible reads this section. It overrides `vars` of this file and of lower layers.\n",
                );
                write_entry(text, 0, FOR_ANSIBLE_KEY, &LayerValue::Map(section));
            }
        }
    }

    /// A variable has `None` if Ansible gets it from `vars` or `deployment`.
    fn list_entries(&self, layer: &AnsibleVariables) -> BTreeMap<String, Option<LayerValue>> {
        let to_text = |text: &str| Some(LayerValue::Plain(text.into()));
        let mut entries = BTreeMap::new();

        for variable in layer.iter() {
            let name = variable.name.as_str();
            let printed_name = CONNECTION_VARIABLES
                .iter()
                .find(|(setting, _)| find_setting(name) == Some(setting))
                .map(|(_, name)| *name);

            // A setting of ansible.cfg is left out: as a variable, it would override `--user` and the keywords of plays.
            match printed_name {
                None if variable.is_outside_inventory && OPTION_VARIABLES.contains(&name) => {
                    entries.insert("ansible_ssh_common_args".to_owned(), to_text(OMIT_EXPRESSION));
                }
                None if variable.is_outside_inventory && is_data(name) => {
                    drop(entries.insert(name.to_owned(), to_text(OMIT_EXPRESSION)))
                }
                Some(printed) if variable.is_outside_inventory => {
                    drop(entries.insert(printed.to_owned(), to_text(OMIT_EXPRESSION)))
                }
                None if variable.is_outside_inventory || is_plain_password(variable) || name == PRIORITY_KEY => {}
                _ if self.is_inexact(variable)
                    || is_shadowed(name, layer)
                    || printed_name.is_none() && !is_data(name) =>
                {
                    entries.insert(name.to_owned(), Some(mark_replaced(&copy_value(&variable.value), variable.merges)));
                }
                Some(printed) if printed != name => {
                    let has_both = layer.get(printed).is_some_and(|other| !other.is_outside_inventory);
                    let value = if has_both {
                        Some(copy_value(&variable.value))
                    } else {
                        to_text(&format!("{{{{ {printed} }}}}"))
                    };
                    entries.insert(name.to_owned(), value);
                    entries.extend((!has_both).then(|| (printed.to_owned(), None)));
                }
                _ => drop(entries.insert(name.to_owned(), None)),
            }
        }
        entries
    }

    /// Mappings that merge are kept in all of their layers or in none.
    fn is_inexact(&self, variable: &AnsibleVariable) -> bool {
        let AnsibleVariable { name, file, value, merges, .. } = variable;
        self.inexact.contains(&(name.clone(), file.clone(), value.line))
            || *merges && self.inexact.iter().any(|(other, ..)| other == name)
    }
}

/// The import lists it, and makes no second copy.
fn is_plain_password(variable: &AnsibleVariable) -> bool {
    !is_data(&variable.name)
        && variable.name.contains("pass")
        && variable.value.to_text().is_some_and(|text| !is_template(&text))
}

fn copy_value(value: &AnsibleValue) -> LayerValue {
    let wrap = |key: &str, text: &String| LayerValue::Map(vec![(key.to_owned(), LayerValue::Plain(text.into()))]);
    let is_refused = |text: &str| text.trim_start().starts_with("!ENC[");

    match &value.kind {
        _ if value.is_null() => LayerValue::Plain(NULL_EXPRESSION.into()),
        AnsibleValueKind::Scalar(plain) if !plain.as_str().is_some_and(is_refused) => LayerValue::Plain(plain.clone()),
        AnsibleValueKind::List(items) => LayerValue::List(items.iter().map(copy_value).collect()),
        AnsibleValueKind::Map(entries) => {
            LayerValue::Map(entries.iter().map(|(key, entry)| (key.clone(), copy_value(entry))).collect())
        }
        AnsibleValueKind::Literal(text) if !is_refused(text) => wrap(UNSAFE_KEY, text),
        AnsibleValueKind::Vault(text) => wrap("__ansible_vault", text),
        AnsibleValueKind::Secret { marker, .. } => LayerValue::Tagged(marker.clone()),
        _ => LayerValue::Plain(format_failing_expression("not taken over: see from-ansible.md").into()),
    }
}

/// By the path of a role's file: what decides the variables of a host that a play adds to its group.
fn find_relations(inventory: &AnsibleInventory) -> BTreeMap<String, Vec<(String, LayerValue)>> {
    let mut relations: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for (name, group) in inventory.groups.iter().filter(|(name, _)| *name != ALL) {
        let entries = relations.entry(format!("data/{}", ROLE_PATTERN.replace("{role}", name))).or_default();

        let children = BTreeSet::from_iter(&group.children);
        if !children.is_empty() {
            entries.push((
                CHILDREN_KEY.to_owned(),
                LayerValue::Plain(children.into_iter().map(PlainValue::from).collect()),
            ));
        }
        entries.extend(
            group.variables.get(PRIORITY_KEY).map(|priority| (PRIORITY_KEY.to_owned(), copy_value(&priority.value))),
        );
    }
    relations
}

/// By the path of a node's file: its position in each group whose hosts are not sorted.
fn find_positions(inventory: &AnsibleInventory) -> BTreeMap<String, Vec<(String, LayerValue)>> {
    let mut positions: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for group in inventory.groups.keys() {
        let mut hosts = inventory.list_hosts(group);
        hosts.retain(|host| !inventory.synced_hosts.contains(*host));
        if hosts.is_sorted() {
            continue;
        }

        for (position, host) in hosts.iter().enumerate() {
            positions
                .entry(format!("data/nodes/{host}.yaml"))
                .or_default()
                .push((group.clone(), LayerValue::Plain(position.into())));
        }
    }
    positions
}
