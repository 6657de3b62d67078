//! Computes the value that an expression has on one host, if nothing but the inventory decides it.

use super::ansible_inventory::{ALL, AnsibleVariables, UNGROUPED};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::connection_variables::{PREFIX, find_setting};
use super::expression::is_template;
use super::value_converter::{ExpressionScope, MAX_CHAIN};
use super::workspace_layers::is_data;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use suil_base::core::PlainValue;

/// The limit of a result as JSON. Variables that repeat each other would grow without end.
const MAX_BYTES: usize = 1 << 16;

/// A value, or why it is not known. The reason may be empty.
type Computed = Result<PlainValue, String>;

pub struct ComputedValue {
    pub value: PlainValue,
    /// True if the expression reads no variable.
    pub is_constant: bool,
}

pub struct ValueComputer<'a> {
    scope: &'a ExpressionScope<'a>,
    /// `None` for a group without hosts.
    host: Option<&'a str>,
    variables: &'a AnsibleVariables,
    known: BTreeMap<String, Computed>,
    /// The number of variables that are being computed.
    depth: usize,
}

impl<'a> ValueComputer<'a> {
    pub fn new(scope: &'a ExpressionScope<'a>, host: Option<&'a str>, variables: &'a AnsibleVariables) -> Self {
        ValueComputer { scope, host, variables, known: BTreeMap::new(), depth: 0 }
    }

    /// Evaluates the text again and again, each time with the variables that it has missed.
    pub fn compute(&mut self, text: &str) -> Result<ComputedValue, String> {
        let template = self.scope.compile(text).ok_or_else(String::new)?;
        let (mut vars, mut asked, mut unknown) = (PlainValue::map(), BTreeSet::new(), BTreeMap::new());
        loop {
            let result = template.evaluate(&vars);
            let new: Vec<&String> = result.missing.iter().filter(|name| asked.insert((*name).clone())).collect();
            if new.is_empty() {
                if let Some(why) = result.missing.iter().find_map(|name| unknown.remove(name)) {
                    return Err(why);
                }
                let value = result.value.filter(|value| value.to_json_line().len() <= MAX_BYTES);
                return value
                    .map(|value| ComputedValue { value, is_constant: asked.is_empty() })
                    .ok_or_else(String::new);
            }
            for name in new {
                match self.find_variable(name, text) {
                    Ok(value) => vars.set(name, value),
                    Err(_) if self.variables.get(name).is_none() && self.scope.is_left_unset(name) => {}
                    Err(why) => drop(unknown.insert(name.clone(), why)),
                }
            }
        }
    }

    fn find_variable(&mut self, name: &str, text: &str) -> Computed {
        if let Some(value) = self.find_magic_variable(name, text) {
            return Ok(value);
        }
        if let Some(known) = self.known.get(name) {
            return known.clone();
        }
        // Facts override variables of the same name.
        let is_fact = name.starts_with(PREFIX) && !is_data(name) && find_setting(name).is_none();
        let variables = self.variables;
        let Some(variable) = variables.get(name).filter(|_| !is_fact) else {
            return Err(match name {
                "groups" | "hostvars" => String::new(),
                _ => format!("a host has no variable `{name}` in the inventory"),
            });
        };
        if self.scope.roles.overrides(name) {
            return Err(format!("`vars/` of a role overrides `{name}`"));
        }
        let failed = || format!("the value of `{name}` is not known, or a secret");
        if self.depth > MAX_CHAIN {
            return Err(failed());
        }
        // A variable that reads itself finds this.
        self.known.insert(name.to_owned(), Err(failed()));
        self.depth += 1;
        let computed = self.compute_value(&variable.value).ok_or_else(failed);
        self.depth -= 1;
        self.known.insert(name.to_owned(), computed.clone());
        computed
    }

    fn compute_value(&mut self, value: &AnsibleValue) -> Option<PlainValue> {
        match &value.kind {
            AnsibleValueKind::Scalar(PlainValue::Str(text)) if is_template(text) => {
                Some(self.compute(text).ok()?.value)
            }
            AnsibleValueKind::Scalar(plain) => Some(plain.clone()),
            AnsibleValueKind::Literal(text) => Some(text.into()),
            AnsibleValueKind::List(items) => items.iter().map(|item| self.compute_value(item)).collect(),
            // In Ansible, such a key may be a number or a boolean.
            AnsibleValueKind::Map(entries) if entries.iter().any(|(key, _)| PlainValue::from_json(key).is_ok()) => None,
            AnsibleValueKind::Map(entries) => {
                entries.iter().map(|(key, entry)| Some((key.as_str(), self.compute_value(entry)?))).collect()
            }
            AnsibleValueKind::Vault(_)
            | AnsibleValueKind::Secret { .. }
            | AnsibleValueKind::Withheld(_)
            | AnsibleValueKind::Unsupported(_) => None,
        }
    }

    fn find_magic_variable(&self, name: &str, text: &str) -> Option<PlainValue> {
        let (host, inventory) = (self.host?, self.scope.inventory);
        match name {
            "inventory_hostname" => Some(host.into()),
            "inventory_hostname_short" if host.parse::<IpAddr>().is_ok() => Some(host.into()),
            "inventory_hostname_short" => host.split('.').next().map(PlainValue::from),
            "group_names" => {
                let sorted: BTreeSet<&str> = inventory.groups_of(host).into_iter().collect();
                Some(sorted.into_iter().map(PlainValue::from).collect())
            }
            // Plays may add groups, so each use must name one of the inventory.
            "groups" => {
                let find = |after: &str| {
                    let name = after.strip_prefix('.').map_or_else(
                        || after.strip_prefix("['").or(after.strip_prefix("[\""))?.split(['\'', '"']).next(),
                        |rest| rest.split(|c: char| !c.is_alphanumeric() && c != '_').next(),
                    )?;
                    let (name, _) =
                        inventory.groups.get_key_value(name).filter(|_| ![ALL, UNGROUPED].contains(&name))?;
                    let hosts: PlainValue = inventory.list_hosts(name).into_iter().map(PlainValue::from).collect();
                    Some((name.as_str(), hosts))
                };
                text.split("groups").skip(1).map(find).collect()
            }
            _ => None,
        }
    }
}
