//! Arranges the variables of an inventory in layers, so that every host keeps the value that Ansible gives it.

use super::ansible_inventory::{ALL, AnsibleInventory, AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind, UntakenValue};
use super::connection_variables::{ConnectionSettings, PREFIX};
use super::inventory_reader::VariableFiles;
use crate::commands::workspace::layer_text::{LayerEntry, LayerValue, quote, write_entry};
use crate::commands::workspace::untaken::{UntakenItem, UntakenItems};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use suil_base::core::PlainValue;

/// The module that has the variables.
pub const MODULE: &str = "vars";

/// The variables of groups, in Ansible's order of precedence. The group `all` has those of all hosts.
struct GroupVariables {
    inventory: BTreeMap<String, AnsibleVariables>,
    /// Of `group_vars` beside the inventory, then of those beside the playbooks.
    files: [BTreeMap<String, AnsibleVariables>; 2],
}

/// A layer for all hosts, or one for each group.
struct LayerPlan {
    /// `all.yaml`, or `roles/{role}.yaml`.
    pattern: &'static str,
    groups: BTreeMap<String, AnsibleVariables>,
}

/// Everything that is needed to write the workspace.
pub struct WorkspaceLayers {
    inventory: AnsibleInventory,
    plans: Vec<LayerPlan>,
    /// The variables of each host.
    hosts: BTreeMap<String, AnsibleVariables>,
    /// The groups that are roles.
    roles: BTreeSet<String>,
    /// For each variable that is data, all of its values.
    known: BTreeMap<String, Vec<AnsibleVariable>>,
}

impl WorkspaceLayers {
    /// `files` has the variables beside the inventory, then those beside the playbooks.
    pub fn new(inventory: AnsibleInventory, files: [VariableFiles; 2]) -> WorkspaceLayers {
        let mut of_hosts = inventory.hosts.clone();
        for (host, more) in files.iter().flat_map(|files| &files.hosts) {
            of_hosts.entry(host.clone()).or_default().extend(more);
        }
        let of_groups = inventory.groups.iter().map(|(name, group)| (name.clone(), group.variables.clone()));
        let variables = GroupVariables { inventory: of_groups.collect(), files: files.map(|files| files.groups) };
        let simple = build_simple_plans(&variables);
        let exact = build_exact_plans(&variables);
        let same = inventory.hosts.keys().all(|host| {
            let groups = inventory.groups_of(host);
            let (one, other) = (merge_plans(&simple, &groups), merge_plans(&exact, &groups));
            one.iter().all(|v| other.get(&v.name).is_some_and(|o| Rc::ptr_eq(&o.value, &v.value)))
        });
        let plans = if same { simple } else { exact };
        let has_data = |name: &str| plans.iter().any(|plan| plan.groups.get(name).is_some_and(|v| !v.is_empty()));
        // Hosts without a group are in `ungrouped`, which says nothing unless it has variables.
        let is_role = |name: &&String| *name != ALL && (*name != "ungrouped" || has_data(name));
        let roles = inventory.groups.keys().filter(is_role).cloned().collect();
        let mut known: BTreeMap<String, Vec<AnsibleVariable>> = BTreeMap::new();
        let all = plans.iter().flat_map(|plan| plan.groups.values()).chain(of_hosts.values());
        for variable in all.flat_map(AnsibleVariables::iter).filter(|v| !v.name.starts_with(PREFIX) && v.name != "suil")
        {
            known.entry(variable.name.clone()).or_default().push(variable.clone());
        }
        WorkspaceLayers { inventory, plans, hosts: of_hosts, roles, known }
    }

    pub fn count_nodes(&self) -> usize {
        self.inventory.hosts.len()
    }

    pub fn count_roles(&self) -> usize {
        self.roles.len()
    }

    /// The files of the workspace, by their paths. What cannot be taken over is added to `untaken`.
    pub fn write(&self, untaken: &mut UntakenItems) -> Vec<(String, String)> {
        let mut files = vec![("data/common.yaml".to_owned(), self.write_common())];
        for plan in &self.plans {
            let names: Vec<&String> = match plan.pattern {
                "roles/{role}.yaml" => self.roles.iter().collect(),
                _ => plan.groups.iter().filter(|(_, variables)| !variables.is_empty()).map(|(name, _)| name).collect(),
            };
            for name in names {
                let nothing = AnsibleVariables::default();
                let mut text = String::new();
                if plan.pattern == "roles/{role}.yaml" {
                    text.push_str(&format!("modules: [{}]\n", if self.known.is_empty() { "" } else { MODULE }));
                }
                text.push_str(&self.write_variables(plan.groups.get(name).unwrap_or(&nothing), untaken));
                let path = format!("data/{}", plan.pattern.replace("{role}", name));
                files.push((path, text.trim_start().to_owned()));
            }
        }
        for (host, variables) in &self.hosts {
            let roles: Vec<&str> =
                self.inventory.groups_of(host).into_iter().filter(|name| self.roles.contains(*name)).collect();
            let mut text = match roles.as_slice() {
                [] if self.known.is_empty() => "modules: []\n".to_owned(),
                [] => format!("modules: [{MODULE}]\n"),
                [role] => format!("role: {}\n", quote(role)),
                roles => format!("roles: [{}]\n", roles.iter().map(|role| quote(role)).collect::<Vec<_>>().join(", ")),
            };
            text.push_str(&self.write_variables(variables, untaken));
            files.push((format!("data/nodes/{host}.yaml"), text));
        }
        if !self.known.is_empty() {
            files.push((format!("modules/{MODULE}/code/config.star"), self.write_schema()));
            files.push((format!("modules/{MODULE}/code/main.star"), MAIN.to_owned()));
        }
        files
    }

    fn write_common(&self) -> String {
        let mut text = String::from(
            "# The layers of a node's data, lowest first. A role that a node names later overrides an earlier one.\n\
             hierarchy:\n",
        );
        for plan in &self.plans {
            text.push_str(&format!("  - {}\n", plan.pattern));
        }
        text + "  - nodes/{node}.yaml\n"
    }

    /// `deployment` and the data of the module, each with the file that it comes from.
    fn write_variables(&self, variables: &AnsibleVariables, untaken: &mut UntakenItems) -> String {
        let mut text = String::new();
        let connection = ConnectionSettings::read(variables, untaken);
        if !connection.is_empty() {
            text.push_str("\ndeployment:\n");
            for (key, value) in &connection.settings {
                let value = match value {
                    PlainValue::List(_) => LayerValue::Replace(value.clone()),
                    value => LayerValue::Plain(value.clone()),
                };
                write_entry(&mut text, 2, &LayerEntry { key: (*key).to_owned(), value, comment: String::new() });
            }
            for (key, name) in &connection.references {
                let value = self.refer_to(name);
                let comment = format!("{{{{ {name} }}}}");
                if matches!(value, LayerValue::Missing)
                    && let Some(variable) = variables.iter().find(|v| v.value.reference() == Some(name))
                {
                    let why = format!("an expression: {comment}, which is no variable of the inventory");
                    untaken.add(&variable.file, variable.value.line, &variable.name, &why);
                }
                write_entry(&mut text, 2, &LayerEntry { key: (*key).to_owned(), value, comment });
            }
        }
        let own: Vec<&AnsibleVariable> =
            variables.iter().filter(|variable| self.known.contains_key(&variable.name)).collect();
        if own.is_empty() {
            return text;
        }
        text.push_str(&format!("\n{MODULE}:\n"));
        let mut file = "";
        for variable in own {
            if *variable.file != *file {
                file = &variable.file;
                text.push_str(&format!("  # {file}\n"));
            }
            write_entry(&mut text, 2, &self.convert(variable, untaken));
        }
        text
    }

    fn refer_to(&self, name: &str) -> LayerValue {
        match self.known.contains_key(name) && !self.reads_itself(name) {
            true => LayerValue::Reference(format!("{MODULE}.{name}")),
            false => LayerValue::Missing,
        }
    }

    /// True if a variable is, over others, its own value.
    fn reads_itself(&self, name: &str) -> bool {
        let (mut open, mut seen) = (vec![name], BTreeSet::new());
        while let Some(next) = open.pop() {
            let values = self.known.get(next).into_iter().flatten();
            for other in values.filter_map(|variable| variable.value.reference()) {
                if other == name {
                    return true;
                }
                if seen.insert(other) {
                    open.push(other);
                }
            }
        }
        false
    }

    fn convert(&self, variable: &AnsibleVariable, untaken: &mut UntakenItems) -> LayerEntry {
        let has_others = self.known.get(&variable.name).is_some_and(|values| values.len() > 1);
        let key = variable.name.clone();
        let mut missing = |why: String, comment: &str, is_secret: bool| {
            let item = UntakenItem::new(&variable.file, variable.value.line, &variable.name, &why);
            untaken.push(UntakenItem { is_secret, ..item });
            LayerEntry { key: key.clone(), value: LayerValue::Missing, comment: comment.to_owned() }
        };
        if let Some(other) = variable.value.reference()
            && let reference @ LayerValue::Reference(_) = self.refer_to(other)
        {
            return LayerEntry { key: variable.name.clone(), value: reference, comment: String::new() };
        }
        match variable.value.to_plain_value() {
            Ok(value @ (PlainValue::List(_) | PlainValue::Map(_))) if has_others => {
                LayerEntry { key: variable.name.clone(), value: LayerValue::Replace(value), comment: String::new() }
            }
            Ok(value) => {
                LayerEntry { key: variable.name.clone(), value: LayerValue::Plain(value), comment: String::new() }
            }
            Err(UntakenValue::Secret) => {
                missing("encrypted: `suil encrypt` encrypts it again".to_owned(), "a secret of ansible-vault", true)
            }
            Err(UntakenValue::Expression(text)) => {
                let short: String = text.chars().take(100).collect();
                missing(format!("an expression: {short}"), &short, false)
            }
            Err(UntakenValue::Null) => match &variable.value.kind {
                // Without a value, a variable is simply not set.
                AnsibleValueKind::Scalar(_) => {
                    LayerEntry { key: variable.name.clone(), value: LayerValue::Missing, comment: "null".to_owned() }
                }
                _ => missing("it contains null, which suil's data has not".to_owned(), "contains null", false),
            },
        }
    }

    /// The schema of the module: one field for each variable.
    fn write_schema(&self) -> String {
        let mut text = format!(
            "# The variables of the inventory. Other data reads them as `!VALUE {MODULE}.NAME`.\n\nConfig = schema(\n"
        );
        let mut words = String::new();
        for (name, values) in &self.known {
            let kind = self.find_type(values, 0);
            let files: BTreeSet<&str> = values.iter().map(|variable| &*variable.file).collect();
            let files: Vec<&str> = files.into_iter().take(3).collect();
            let doc = PlainValue::from(format!("from {}", files.join(", "))).to_json_line();
            let open = kind.strip_suffix(')').unwrap_or(kind);
            let comma = if open.ends_with('(') { "" } else { ", " };
            let call = format!("{open}{comma}optional = True, doc = {doc})");
            let is_name = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
                && !name.starts_with(|c: char| c.is_ascii_digit())
                && !RESERVED.contains(&name.as_str());
            match is_name {
                true => text.push_str(&format!("    {name} = {call},\n")),
                false => words.push_str(&format!("        {}: {call},\n", PlainValue::from(name).to_json_line())),
            }
        }
        if !words.is_empty() {
            text.push_str(&format!("    **{{\n{words}    }}\n"));
        }
        text + ")\n"
    }

    /// The type that fits all values of a variable.
    fn find_type(&self, values: &[AnsibleVariable], depth: usize) -> &'static str {
        let kind = |variable: &AnsibleVariable| match variable.value.reference() {
            Some(other) if depth < 8 && !self.reads_itself(other) => {
                self.known.get(other).map(|values| self.find_type(values, depth + 1))
            }
            _ => to_schema_type(&variable.value),
        };
        let mut kinds: Vec<&'static str> = values.iter().filter_map(kind).collect();
        kinds.sort_unstable();
        kinds.dedup();
        match kinds.as_slice() {
            [one] => one,
            _ => "t.any()",
        }
    }
}

/// The type of a value; `None` for one that is not taken over.
fn to_schema_type(value: &AnsibleValue) -> Option<&'static str> {
    Some(match value.to_plain_value() {
        Err(UntakenValue::Secret) if value.kind == AnsibleValueKind::Secret => "t.secret()",
        Err(_) => return None,
        Ok(PlainValue::Bool(_)) => "t.bool()",
        Ok(PlainValue::Int(_)) => "t.int()",
        Ok(PlainValue::Float(_)) => "t.float()",
        Ok(PlainValue::Str(_)) => "t.string()",
        Ok(PlainValue::List(items)) if items.iter().all(|item| item.as_str().is_some()) => "t.list(t.string())",
        Ok(PlainValue::List(_)) => "t.list(t.any())",
        Ok(_) => "t.any()",
    })
}

/// Words that Starlark does not accept as the name of an argument.
const RESERVED: [&str; 34] = [
    "and", "as", "assert", "async", "await", "break", "class", "continue", "def", "del", "elif", "else", "except",
    "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "load", "nonlocal", "not", "or", "pass",
    "raise", "return", "try", "while", "with", "yield", "None",
];

const MAIN: &str = "# This module only holds values. To use one in a module of yours, write `!VALUE vars.NAME` in its data, or put\n\
                    # resources here: `config.NAME` is the value on the node, and None if it has none.\n\
                    def resources(config):\n    return []\n";

/// One layer for all hosts and one for each group: what people expect.
fn build_simple_plans(variables: &GroupVariables) -> Vec<LayerPlan> {
    let mut merged: BTreeMap<String, AnsibleVariables> = BTreeMap::new();
    for (group, more) in [&variables.inventory].into_iter().chain(&variables.files).flatten() {
        merged.entry(group.clone()).or_default().extend(more);
    }
    let all = merged.remove_entry(ALL).into_iter().collect();
    vec![LayerPlan { pattern: "all.yaml", groups: all }, LayerPlan { pattern: "roles/{role}.yaml", groups: merged }]
}

/// Ansible reads the variables of all groups in the inventory file before those in `group_vars`, so one of a parent in
/// `group_vars` overrides one of its child in the inventory. These layers keep that.
fn build_exact_plans(variables: &GroupVariables) -> Vec<LayerPlan> {
    let split = |of: &BTreeMap<String, AnsibleVariables>| {
        let mut groups = of.clone();
        (groups.remove(ALL).unwrap_or_default(), groups)
    };
    let one = |variables: AnsibleVariables| BTreeMap::from([(ALL.to_owned(), variables)]);
    let (all, roles) = split(&variables.inventory);
    let [beside_inventory, beside_playbooks] = &variables.files;
    let (mut all_files, groups) = split(beside_inventory);
    let (more, playbook_groups) = split(beside_playbooks);
    all_files.extend(&more);
    let plans = vec![
        LayerPlan { pattern: "inventory.yaml", groups: one(all) },
        LayerPlan { pattern: "roles/{role}.yaml", groups: roles },
        LayerPlan { pattern: "all.yaml", groups: one(all_files) },
        LayerPlan { pattern: "groups/{role}.yaml", groups },
        LayerPlan { pattern: "playbook-groups/{role}.yaml", groups: playbook_groups },
    ];
    let is_used = |plan: &LayerPlan| plan.pattern.starts_with("roles/") || plan.groups.values().any(|v| !v.is_empty());
    plans.into_iter().filter(is_used).collect()
}

/// The variables of a host with these groups, without its own.
fn merge_plans(plans: &[LayerPlan], groups: &[&str]) -> AnsibleVariables {
    let mut merged = AnsibleVariables::default();
    for plan in plans {
        let names = if plan.pattern.contains("{role}") { groups.to_vec() } else { vec![ALL] };
        names.into_iter().filter_map(|name| plan.groups.get(name)).for_each(|more| merged.extend(more));
    }
    merged
}
