//! Decides which layers get the modules of the plays and their parameters.

use super::role_uses::{ModuleTodo, RoleUse, RoleUses};
use crate::ansible::ansible_inventory::{ALL, AnsibleVariable, AnsibleVariables};
use crate::ansible::ansible_value::{AnsibleValue, AnsibleValueKind};
use crate::ansible::value_converter::{ConvertedVariable, ExpressionScope, ValueConverter};
use crate::ansible::workspace_layers::MODULE;
use crate::ansible::workspace_writer::mark_replaced;
use crate::layer_text::{LayerValue, quote, write_entry};
use crate::untaken::UntakenItems;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

const REPLACING_LIST: &str =
    "# The order of the plays. This node gets no modules from its roles, so add new ones here too.\n";

type Parameters = Vec<(String, LayerValue)>;

/// The modules that a layer lists, and their data.
#[derive(Default)]
pub struct LayerModules {
    pub names: Vec<String>,
    /// True if the list replaces those of lower layers, which would give another order.
    replaces: bool,
    data: Vec<(String, Parameters)>,
}

#[derive(Default)]
pub struct ModuleLayers {
    /// By group; the layer for all nodes is `all`.
    pub groups: BTreeMap<String, LayerModules>,
    pub hosts: BTreeMap<String, LayerModules>,
    /// The types of the values of each parameter, by module.
    pub parameter_types: BTreeMap<String, BTreeMap<String, BTreeSet<&'static str>>>,
    /// Each converted parameter, for its notes.
    pub converted: Vec<Rc<ConvertedVariable>>,
    pub todos: Vec<ModuleTodo>,
    /// By module: the place of a play that runs it as another user than root.
    pub unprivileged_plays: BTreeMap<String, String>,
    /// See [`RoleUses::earlier_modules`].
    pub earlier_modules: BTreeMap<String, BTreeSet<String>>,
}

impl ModuleLayers {
    pub fn new(uses: RoleUses, scope: &ExpressionScope, untaken: &mut UntakenItems) -> ModuleLayers {
        let mut layers =
            ModuleLayers { todos: uses.todos, earlier_modules: uses.earlier_modules, ..ModuleLayers::default() };
        layers.groups.entry(ALL.to_owned()).or_default().names.push(MODULE.to_owned());
        // For each host: its modules in order, each with its parameters, and true if the layer of a group has those.
        let mut wanted: BTreeMap<&str, Vec<(&RoleUse, Parameters, bool)>> = BTreeMap::new();
        for one in &uses.all {
            if one
                .hosts
                .iter()
                .filter_map(|host| scope.hosts.get(host))
                .any(|variables| is_unprivileged(one, variables))
            {
                layers.unprivileged_plays.insert(one.module.clone(), format!("{}:{}", one.file, one.line));
            }

            let hosts = one.hosts.iter().filter(|host| is_selected(one, host, scope, untaken));
            let of_hosts: Vec<(&String, Parameters)> =
                hosts.map(|host| (host, layers.convert_parameters(one, Some(host), scope))).collect();
            let common = match of_hosts.first() {
                Some((_, first)) => Some(first.clone()).filter(|first| of_hosts.iter().all(|(_, own)| own == first)),
                None => (!one.groups.is_empty()).then(|| layers.convert_parameters(one, None, scope)),
            };
            one.groups.iter().for_each(|group| {
                layers.groups.entry(group.clone()).or_default().add(&one.module, common.clone().unwrap_or_default())
            });
            for (host, parameters) in of_hosts {
                let is_in_group = common.is_some()
                    && one
                        .groups
                        .iter()
                        .any(|group| group == ALL || scope.inventory.groups_of(host).contains(&group.as_str()));
                let own = wanted.entry(host).or_default();
                match own.iter().find(|(earlier, ..)| earlier.module == one.module) {
                    None => own.push((one, parameters, is_in_group)),
                    Some((_, earlier, _)) if *earlier == parameters => {}
                    Some(_) => layers.add_todo(
                        one,
                        one.line,
                        "a host gets the role again with other parameters, but a node has each module once",
                    ),
                }
            }
        }
        for (host, modules) in wanted {
            let groups = [ALL].into_iter().chain(scope.inventory.groups_of(host));
            let mut inherited: Vec<&String> = Vec::new();
            for name in groups.filter_map(|group| layers.groups.get(group)).flat_map(|layer| &layer.names) {
                inherited.extend((!inherited.contains(&name)).then_some(name));
            }
            let names: Vec<String> =
                [MODULE.to_owned()].into_iter().chain(modules.iter().map(|(one, ..)| one.module.clone())).collect();
            let replaces = !inherited.iter().copied().eq(names.iter().take(inherited.len()));
            let names = names.into_iter().skip(if replaces { 0 } else { inherited.len() }).collect();
            let data = modules
                .into_iter()
                .filter(|(_, _, is_in_group)| !is_in_group)
                .map(|(one, parameters, _)| (one.module.clone(), parameters));
            layers.hosts.insert(host.to_owned(), LayerModules { names, replaces, data: data.collect() });
        }
        layers
    }

    fn convert_parameters(&mut self, one: &RoleUse, host: Option<&str>, scope: &ExpressionScope) -> Parameters {
        if one.parameters.is_empty() {
            return Vec::new();
        }
        let variables = add_context(one, host, scope);
        let mut converter = ValueConverter::new(scope, host, &variables).with_play(&one.context);
        let mut parameters = Vec::new();
        for variable in one.parameters.iter() {
            let converted = converter.convert(variable);
            let types =
                self.parameter_types.entry(one.module.clone()).or_default().entry(variable.name.clone()).or_default();
            types.extend(converted.shape.to_schema_type());
            if converted.is_lost() {
                self.add_todo(
                    one,
                    variable.value.line,
                    &format!("the value of `{}` in the play was not imported", variable.name),
                );
            }
            parameters.push((variable.name.clone(), mark_replaced(&converted.value, false)));
            self.converted.push(converted);
        }
        parameters
    }

    fn add_todo(&mut self, one: &RoleUse, line: usize, why: &str) {
        self.todos.push(ModuleTodo {
            module: one.module.clone(),
            place: format!("{}:{line}", one.file),
            why: why.to_owned(),
        });
    }
}

impl LayerModules {
    fn add(&mut self, module: &str, parameters: Parameters) {
        if !self.names.iter().any(|known| known == module) {
            self.names.push(module.to_owned());
            self.data.push((module.to_owned(), parameters));
        }
    }

    pub fn write_list(&self) -> String {
        let (tag, names): (_, Vec<String>) =
            (if self.replaces { " !replace" } else { "" }, self.names.iter().map(|name| quote(name)).collect());
        let remark = if self.replaces { REPLACING_LIST } else { "" };
        match names.len() {
            0 => String::new(),
            1..=4 => format!("{remark}modules:{tag} [{}]\n", names.join(", ")),
            _ => format!("{remark}modules:{tag}\n  - {}\n", names.join("\n  - ")),
        }
    }

    pub fn write_data(&self) -> String {
        let mut text = String::new();
        for (module, parameters) in self.data.iter().filter(|(_, parameters)| !parameters.is_empty()) {
            text.push('\n');
            write_entry(&mut text, 0, module, &LayerValue::Map(parameters.clone()));
        }
        text
    }
}

/// `ansible_become` overrides the play, and is also suil's `sudo`, so with it both tools work as the same user.
fn is_unprivileged(role_use: &RoleUse, variables: &AnsibleVariables) -> bool {
    let user = variables.get("ansible_user").or(variables.get("ansible_ssh_user"));
    role_use.becomes_root != Some(true)
        && variables.get("ansible_become").is_none()
        && user.is_some_and(|user| user.value.text() != Some("root"))
}

fn add_context(one: &RoleUse, host: Option<&str>, scope: &ExpressionScope) -> AnsibleVariables {
    let mut variables = host.and_then(|host| scope.hosts.get(host)).cloned().unwrap_or_default();
    variables.extend(&one.context);
    variables
}

/// Evaluates the condition of a role for a host. If the result is not known, the host does not get the module.
fn is_selected(one: &RoleUse, host: &str, scope: &ExpressionScope, untaken: &mut UntakenItems) -> bool {
    let Some(condition) = &one.condition else { return true };
    let value = AnsibleValue::new(AnsibleValueKind::Scalar(condition.into()), one.line);
    let (variables, when) =
        (add_context(one, Some(host), scope), AnsibleVariable::new("when", value, &one.file.as_str().into()));
    let LayerValue::Plain(result) = &ValueConverter::new(scope, Some(host), &variables).convert(&when).value else {
        untaken.add(
            &one.file,
            one.line,
            &one.module,
            "its `when` needs more than the inventory: add the module to the nodes that it means",
        );
        return false;
    };
    result.as_bool() == Some(true)
}
