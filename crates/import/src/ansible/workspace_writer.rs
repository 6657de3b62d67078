//! Writes the layers of the workspace.
//!
//! A layer gets the best conversion that one of its hosts has. A host on which that would be wrong, for example because
//! it lacks a variable, gets its own value in its node file.

use super::ansible_inventory::{ALL, AnsibleVariable, AnsibleVariables};
use super::connection_variables::{ConnectionSettings, OPTION_VARIABLES, find_setting, is_shadowed};
use super::group_results::list_group_results;
use super::kept_variables::KeptVariables;
use super::role_variables::RoleVariables;
use super::roles::{LayerModules, ModuleLayers, RoleUses};
use super::secret_lookups::StoreCommands;
use super::source_comments::CommentCopier;
use super::value_converter::{ConvertedVariable, ExpressionScope, ValueConverter};
use super::variable_module::VariableField;
use super::workspace_layers::{LayerPlan, MODULE, ROLE_PATTERN, WorkspaceLayers, is_data};
use crate::layer_text::{LayerValue, quote, write_comment, write_entry};
use crate::untaken::UntakenItems;
use std::collections::BTreeMap;
use std::path::Path;
use suil_base::core::{CollectMap, PlainValue};

/// The layer with the values of single hosts of a cloud.
const CLOUD_PATTERN: &str = "cloud/{node}.yaml";

/// The converted variables of a layer, by name.
type LayerValues = BTreeMap<String, LayerValue>;

pub struct WrittenLayers {
    /// Paths and texts, without `data/common.yaml`.
    pub files: Vec<(String, String)>,
    /// The expressions that have become their results.
    pub fixed: UntakenItems,
    pub fields: BTreeMap<String, VariableField>,
    pub stores: StoreCommands,
    /// `None` unless the roles become drafts.
    pub modules: Option<ModuleLayers>,
}

/// Converts the layers to files, and adds everything that it cannot take over to `untaken`.
pub fn write_layers(
    layers: &WorkspaceLayers,
    playbooks: &Path,
    roles: &RoleVariables,
    uses: Option<RoleUses>,
    untaken: &mut UntakenItems,
) -> WrittenLayers {
    let hosts = layers.merge_host_variables();
    let scope = ExpressionScope::new(&layers.inventory, &hosts, playbooks, roles);
    let mut fields: BTreeMap<String, VariableField> = BTreeMap::new();
    let all = layers.plans.iter().flat_map(|plan| plan.groups.values()).chain(layers.hosts.values());
    for variable in all.flat_map(AnsibleVariables::iter) {
        if is_data(&variable.name) {
            fields.entry(variable.name.clone()).or_default().layers += 1;
        } else if variable.name == "suil" {
            untaken.add(&variable.file, variable.value.line, "suil", "suil uses this name itself: rename the variable");
        }
    }
    let modules = uses.map(|uses| ModuleLayers::new(uses, &scope, untaken));
    let (fixed, written, copies, stores, kept) = Default::default();
    let comments = CommentCopier::new(&layers.inventory.comments);
    let mut writer = WorkspaceWriter {
        layers,
        modules: modules.as_ref(),
        fields,
        untaken,
        fixed,
        written,
        copies,
        stores,
        kept,
        comments,
    };
    modules.iter().flat_map(|modules| &modules.converted).for_each(|converted| writer.keep_notes(converted));
    let mut hosts: Vec<ImportedHost> = hosts
        .iter()
        .map(|(name, variables)| ImportedHost {
            name,
            groups: layers.inventory.groups_of(name),
            converter: ValueConverter::new(&scope, Some(name), variables),
        })
        .collect();
    let (mut files, all) = (Vec::new(), ALL.to_owned());
    for plan in &layers.plans {
        let names: Vec<&String> = match plan.pattern.as_str() {
            ROLE_PATTERN => layers.roles.iter().collect(),
            _ if writer.find_group_modules(plan, ALL).is_some() => vec![&all],
            _ => plan.groups.iter().filter(|(_, variables)| !variables.is_empty()).map(|(name, _)| name).collect(),
        };
        for name in names {
            let path = format!("data/{}", plan.pattern.replace("{role}", name));
            files.push((path, writer.write_group(plan, name, &mut hosts, &scope)));
        }
    }
    files.extend(hosts.iter_mut().map(|host| (format!("data/nodes/{}.yaml", host.name), writer.write_node(host))));
    writer.kept.append_sections(&layers.inventory, &mut files);

    // With a file in `nodes/`, a host stays a node after it has left the cloud. Only a list of modules needs that file.
    let can_leave = |host: &&ImportedHost| {
        layers.inventory.synced_hosts.contains(host.name) && writer.write_node_head(host).is_empty()
    };
    let cloud_paths: BTreeMap<String, String> = hosts
        .iter()
        .filter(can_leave)
        .map(|host| {
            (format!("data/nodes/{}.yaml", host.name), format!("data/{}", CLOUD_PATTERN.replace("{node}", host.name)))
        })
        .collect_map();
    files.retain(|(path, text)| text != "{}\n" || !cloud_paths.contains_key(path));
    for (path, _) in &mut files {
        if let Some(cloud_path) = cloud_paths.get(path) {
            path.clone_from(cloud_path);
        }
    }

    writer.comments.report_left_out(writer.untaken);
    let WorkspaceWriter { copies, fixed, fields, stores, .. } = writer;
    files.extend(copies);
    WrittenLayers { files, fixed, fields, stores, modules }
}

struct ImportedHost<'a> {
    name: &'a str,
    groups: Vec<&'a str>,
    converter: ValueConverter<'a>,
}

struct WorkspaceWriter<'a> {
    layers: &'a WorkspaceLayers,
    modules: Option<&'a ModuleLayers>,
    fields: BTreeMap<String, VariableField>,
    untaken: &'a mut UntakenItems,
    fixed: UntakenItems,
    /// The layers of groups, by pattern and group.
    written: BTreeMap<(String, String), LayerValues>,
    /// The files that `!FILE` reads.
    copies: BTreeMap<String, String>,
    stores: StoreCommands,
    kept: KeptVariables,
    comments: CommentCopier<'a>,
}

impl<'a> WorkspaceWriter<'a> {
    /// The modules of `all` are in the lowest layer, and those of other groups in their roles.
    fn find_group_modules(&self, plan: &LayerPlan, group: &str) -> Option<&'a LayerModules> {
        let is_lowest = self.layers.plans.first().is_some_and(|first| first.pattern == plan.pattern);
        self.modules?.groups.get(group).filter(|_| if group == ALL { is_lowest } else { plan.pattern == ROLE_PATTERN })
    }

    fn write_group(
        &mut self,
        plan: &LayerPlan,
        group: &str,
        hosts: &mut [ImportedHost],
        scope: &ExpressionScope,
    ) -> String {
        let own = plan.groups.get(group).cloned().unwrap_or_default();
        let is_member = |host: &&mut ImportedHost| plan.select(&host.groups).iter().any(|(name, _)| *name == group);
        let mut members: Vec<&mut ImportedHost> = hosts.iter_mut().filter(is_member).collect();
        let mut values = LayerValues::new();
        for variable in list_converted(&own) {
            let has_users = members.iter().any(|host| host.converter.is_final(variable));
            let users = members.iter_mut().filter(|host| !has_users || host.converter.is_final(variable));
            let converted = users.map(|host| host.converter.convert(variable));
            let best = converted.min_by_key(|one| (one.notes.untaken.len(), one.notes.fixed.len()));
            let best = best.unwrap_or_else(|| ValueConverter::new(scope, None, &own).convert(variable));
            values.insert(variable.name.clone(), self.record(variable, &best));
        }

        // A member may have an input of its own, so its result may not suit the whole group.
        let mut variables = own.clone();
        for (variable, result) in list_group_results(self.layers, plan, group, scope) {
            values.insert(variable.name.clone(), self.record(&variable, &result));
            if own.get(&variable.name).is_none() {
                self.fields.entry(variable.name.clone()).and_modify(|field| field.layers += 1);
                variables.set(variable);
            }
        }
        self.kept.layers.insert(format!("data/{}", plan.pattern.replace("{role}", group)), variables.clone());

        let mut text = if plan.pattern == ROLE_PATTERN { self.write_modules() } else { String::new() };
        let modules = self.find_group_modules(plan, group);
        text.extend(modules.map(LayerModules::write_list));
        text.push_str(&self.write_variables(&variables, &own, &values, false));
        text.extend(modules.map(LayerModules::write_data));
        self.written.insert((plan.pattern.clone(), group.to_owned()), values);
        text.trim_start().to_owned()
    }

    /// The roles and modules that the file of a node lists.
    fn write_node_head(&self, host: &ImportedHost) -> String {
        let layers = self.layers;
        let roles: Vec<String> =
            host.groups.iter().filter(|name| layers.roles.contains(**name)).map(|role| quote(role)).collect();
        let text = match roles.as_slice() {
            [] => self.write_modules(),
            _ if layers.inventory.synced_hosts.contains(host.name) => String::new(),
            [role] => format!("role: {role}\n"),
            roles => format!("roles: [{}]\n", roles.join(", ")),
        };
        let modules = self.modules.and_then(|modules| modules.hosts.get(host.name));
        text + &modules.map(LayerModules::write_list).unwrap_or_default()
    }

    fn write_node(&mut self, host: &mut ImportedHost) -> String {
        let layers = self.layers;
        let own = layers.hosts.get(host.name).cloned().unwrap_or_default();
        let mut below = Vec::new();
        for plan in &layers.plans {
            below.extend(
                plan.select(&host.groups).into_iter().map(|(name, all)| ((plan.pattern.clone(), name.clone()), all)),
            );
        }
        let (all, mut values) = (host.converter.variables, LayerValues::new());
        let mut variables = own.clone();
        for variable in list_converted(all) {
            let wanted = host.converter.convert(variable);
            let wanted = self.record(variable, &wanted);
            let written = own.get(&variable.name).map(|own| host.converter.convert(own));
            let lower = below.iter().filter_map(|(layer, _)| self.written.get(layer)?.get(&variable.name));
            let result = lower
                .chain(written.as_ref().map(|written| &written.value))
                .fold(None, |lower, upper| Some(merge_values(lower.filter(|_| variable.merges), upper)));
            if result.as_ref() != Some(&wanted) {
                variables.set(AnsibleVariable { merges: false, ..variable.clone() });
                self.fields.entry(variable.name.clone()).and_modify(|field| field.layers += 1);
                values.insert(variable.name.clone(), wanted);
            } else if let Some(written) = written {
                values.insert(variable.name.clone(), written.value.clone());
            }
        }
        // A higher layer may have the name that Ansible does not prefer.
        for shadowed in all.iter().filter(|variable| is_shadowed(&variable.name, all)) {
            let mut same = all.iter().filter(|other| find_setting(&other.name) == find_setting(&shadowed.name));
            if let Some(preferred) = same.next().filter(|first| first.name != shadowed.name) {
                variables.set(preferred.clone());
                values.insert(preferred.name.clone(), host.converter.convert(preferred).value.clone());
            }
        }
        // The options of different variables add up, but a layer has only its own.
        let read_options = |variables: &AnsibleVariables| {
            ConnectionSettings::read(variables, &mut UntakenItems::default()).get("ssh_options").cloned()
        };
        let highest = below.iter().map(|(_, variables)| *variables).chain([&own]).rev().find_map(read_options);
        let options = read_options(all);
        if highest != options {
            OPTION_VARIABLES
                .iter()
                .filter_map(|name| all.get(name))
                .for_each(|variable| variables.set(variable.clone()));
        }
        // The results in this file would otherwise override the expressions of its groups for Ansible.
        self.kept.layers.insert(format!("data/nodes/{}.yaml", host.name), variables.clone());

        let has_stale_options = highest.is_some() && options.is_none();
        let text = self.write_node_head(host) + &self.write_variables(&variables, &own, &values, has_stale_options);
        let modules = self.modules.and_then(|modules| modules.hosts.get(host.name));
        let text = text + &modules.map(LayerModules::write_data).unwrap_or_default();
        if text.is_empty() { "{}\n".to_owned() } else { text.trim_start().to_owned() }
    }

    /// Keeps what the list, the schema and the copies need of a value that is written.
    fn record(&mut self, variable: &AnsibleVariable, converted: &ConvertedVariable) -> LayerValue {
        self.keep_notes(converted);
        self.kept.note_conversion(variable, converted);
        if let Some(field) = self.fields.get_mut(&variable.name) {
            field.types.extend(converted.shape.to_schema_type());
            let format_place = || format!("{}:{}", variable.file, variable.value.line);
            field.lost.extend(converted.is_lost().then(format_place));
            field.fixed.extend(converted.is_fixed().then(format_place));
        }
        converted.value.clone()
    }

    fn keep_notes(&mut self, converted: &ConvertedVariable) {
        converted.notes.untaken.iter().for_each(|item| self.untaken.push(item.clone()));
        converted.notes.fixed.iter().for_each(|item| self.fixed.push(item.clone()));
        self.copies.extend(converted.notes.files.iter().cloned());
        self.stores.extend(converted.notes.stores.clone());
    }

    fn write_modules(&self) -> String {
        if self.modules.is_some() {
            return String::new();
        }
        format!("modules: [{}]\n", if self.fields.is_empty() { "" } else { MODULE })
    }

    /// `deployment` and the data of the module, each with the file that it comes from. Only the layer's `own` variables get
    /// their comments, and not those that a node repeats from its groups.
    fn write_variables(
        &mut self,
        variables: &AnsibleVariables,
        own: &AnsibleVariables,
        values: &LayerValues,
        deletes_options: bool,
    ) -> String {
        self.comments.begin_layer();
        let mut add_comments = |name: &str, value: LayerValue| match own.get(name) {
            Some(variable) => self.comments.add_comments(variable, value),
            None => value,
        };

        let (mut deployment, mut data) = (String::new(), String::new());
        let connection = ConnectionSettings::read(variables, self.untaken);
        for (key, value) in connection.settings {
            let value = match value {
                PlainValue::List(_) => LayerValue::Replace(Box::new(LayerValue::Plain(value))),
                value => LayerValue::Plain(value),
            };
            let source = own.iter().find(|one| find_setting(&one.name) == Some(key) && !is_shadowed(&one.name, own));
            let value = match source {
                Some(source) => add_comments(&source.name, value),
                None => value,
            };
            write_entry(&mut deployment, 2, key, &value);
        }
        if deletes_options {
            write_entry(&mut deployment, 2, "ssh_options", &LayerValue::Missing("this host has none".to_owned()));
        }
        for (key, variable) in &connection.expressions {
            if let Some(value) = values.get(&variable.name) {
                write_entry(&mut deployment, 2, key, &add_comments(&variable.name, value.clone()));
            }
        }
        let mut file = "";
        for variable in variables.iter() {
            let Some((field, value)) = self.fields.get(&variable.name).zip(values.get(&variable.name)) else {
                continue;
            };
            if *variable.file != *file {
                file = &variable.file;
                write_comment(&mut data, 2, &format!("# {file}"));
            }
            let value = if field.layers > 1 { mark_replaced(value, variable.merges) } else { value.clone() };
            write_entry(&mut data, 2, &variable.name, &add_comments(&variable.name, value));
        }
        let sections = [("deployment", deployment), (MODULE, data)].into_iter().filter(|(_, text)| !text.is_empty());
        sections.map(|(name, text)| format!("\n{name}:\n{text}")).collect()
    }
}

/// The variables whose values may have expressions.
fn list_converted(variables: &AnsibleVariables) -> impl Iterator<Item = &AnsibleVariable> {
    variables.iter().filter(|variable| is_data(&variable.name) || find_setting(&variable.name).is_some())
}

/// Adds `!replace` where Ansible replaces and suil would join.
pub fn mark_replaced(value: &LayerValue, merges: bool) -> LayerValue {
    match value {
        LayerValue::Map(entries) if merges => {
            LayerValue::Map(entries.iter().map(|(key, value)| (key.clone(), mark_replaced(value, true))).collect())
        }
        LayerValue::Map(_) | LayerValue::List(_) => LayerValue::Replace(Box::new(value.clone())),
        _ => value.clone(),
    }
}

/// The value that suil gets from two layers whose mappings merge.
fn merge_values(lower: Option<LayerValue>, upper: &LayerValue) -> LayerValue {
    let (Some(LayerValue::Map(mut entries)), LayerValue::Map(above)) = (lower, upper) else { return upper.clone() };
    for (key, value) in above {
        match entries.iter_mut().find(|(known, _)| known == key) {
            Some((_, below)) => *below = merge_values(Some(below.clone()), value),
            None => entries.push((key.clone(), value.clone())),
        }
    }
    LayerValue::Map(entries)
}

pub fn write_common(layers: &WorkspaceLayers, recipients: &[String], stores: &StoreCommands) -> String {
    let mut text = String::from(
        "# The layers of a node's data, lowest first. A role that a node names later overrides an earlier one.\n\
         hierarchy:\n",
    );
    text.extend(layers.plans.iter().map(|plan| format!("  - {}\n", plan.pattern)));
    text.push_str("  - nodes/{node}.yaml\n");
    if !layers.inventory.synced_hosts.is_empty() {
        text.push_str(&format!("  - {CLOUD_PATTERN}  # read only while the cloud lists the host\n"));
    }
    if !recipients.is_empty() {
        text.push_str("\n# The public keys that can open the secrets.\nrecipients:\n");
        text.extend(recipients.iter().map(|key| format!("  - {key}\n")));
    }
    if !stores.is_empty() {
        text.push_str("\n# The commands that print the secrets of `!SECRET_FROM`.\nsecret_stores:\n");
        text.extend(stores.iter().map(|(name, command)| format!("  {}: {command}\n", quote(name))));
    }
    text
}
