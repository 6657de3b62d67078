//! The variables of roles and plays, which expressions of the inventory may read.

use super::ansible_inventory::{AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::expression::{is_template, list_names};
use super::playbook_roles::AnsiblePlay;
use super::used_roles::{RoleFinder, UsedRoles, read_yaml_files};
use super::workspace_layers::is_data;
use crate::untaken::UntakenItems;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::PlainValue;

/// The folders beside the playbooks whose files may set variables.
const FOLDERS: [&str; 6] = ["roles", "playbooks", "playbooks/roles", "tasks", "vars", "handlers"];

/// Words with which an expression asks if a variable is set.
const QUESTIONS: [&str; 4] = ["default", "d", "defined", "undefined"];

#[derive(Default)]
pub struct RoleVariables {
    /// Those of the roles that the plays use.
    defaults: BTreeMap<String, Vec<AnsibleVariable>>,
    /// The names of the defaults of all roles.
    default_names: BTreeSet<String>,
    /// Those in `vars/` of the roles that the plays use. They override the inventory.
    overriding: Vec<AnsibleVariable>,
    /// Every key of the other files, and the names after `register`: more than what they set, but no less.
    others: BTreeSet<String>,
    /// True if a play uses a role that was not read.
    lacks_role: bool,
    /// True if a file or a plugin of the inventory was not taken over.
    pub lacks_inventory: bool,
}

impl RoleVariables {
    /// Without plays, each role counts as used.
    pub fn read(finder: &RoleFinder, plays: &[AnsiblePlay]) -> RoleVariables {
        let (RoleFinder { root, configured, .. }, used) = (finder, UsedRoles::find(finder, plays));
        let mut found = RoleVariables { lacks_role: !used.is_complete, ..RoleVariables::default() };
        plays.iter().for_each(|play| found.add_keys(&play.value));
        let all = FOLDERS.iter().map(|name| root.join(name)).chain(configured.iter().cloned());
        let folders = used.folders.iter().map(|folder| (folder.clone(), true));
        let mut seen = BTreeSet::new();
        for (folder, is_used) in folders.chain(all.map(|folder| (folder, plays.is_empty()))) {
            for (path, value) in read_yaml_files(&folder) {
                if seen.insert(path.canonicalize().ok()) {
                    found.add_file(&path.strip_prefix(root).unwrap_or(&path).display().to_string(), &value, is_used);
                }
            }
        }
        found
    }

    fn add_file(&mut self, path: &str, value: &AnsibleValue, is_used: bool) {
        let entries = value.map().unwrap_or_default().iter();
        let variables = entries.map(|(name, value)| AnsibleVariable::new(name, value.clone(), &path.into()));
        if !path.contains("/defaults/main") {
            self.overriding.extend(variables.filter(|_| is_used && path.contains("/vars/")));
            return self.add_keys(value);
        }
        for variable in variables {
            self.default_names.insert(variable.name.clone());
            if is_used {
                self.defaults.entry(variable.name.clone()).or_default().push(variable);
            }
        }
    }

    /// True if a role overrides this variable of the inventory.
    pub fn overrides(&self, name: &str) -> bool {
        self.overriding.iter().any(|variable| variable.name == name)
    }

    /// Lists the variables of roles that override one of these hosts.
    pub fn report_overrides(&self, hosts: &BTreeMap<String, AnsibleVariables>, untaken: &mut UntakenItems) {
        let names: BTreeSet<&String> = hosts.values().flat_map(AnsibleVariables::iter).map(|one| &one.name).collect();
        for variable in self.overriding.iter().filter(|variable| names.contains(&variable.name)) {
            let why = "a variable of a role: in its plays, it overrides the value of the inventory, which the data has";
            untaken.add(&variable.file, variable.value.line, &variable.name, why);
        }
    }

    fn add_keys(&mut self, value: &AnsibleValue) {
        value.list().unwrap_or_default().iter().for_each(|item| self.add_keys(item));
        for (key, entry) in value.map().unwrap_or_default() {
            self.others.insert(key.clone());
            match (key.rsplit('.').next(), entry.text()) {
                (Some("register" | "loop_var" | "set_fact"), Some(text)) => {
                    self.others.extend(text.split([' ', '=']).map(str::to_owned));
                }
                _ => self.add_keys(entry),
            }
        }
    }

    /// True if a role, a play or something that was not read may set this variable.
    pub fn may_set(&self, name: &str) -> bool {
        self.lacks_role || self.lacks_inventory || self.default_names.contains(name) || self.others.contains(name)
    }

    /// The defaults that the expressions of these hosts read, also through each other.
    ///
    /// A default is left out if the result would depend on the play: another role or a task sets the name too, a role
    /// was not read, or an expression has a value without it.
    pub fn find_read_defaults<'a>(&self, hosts: impl Iterator<Item = &'a AnsibleVariables>) -> AnsibleVariables {
        let (mut read, mut asked) = (BTreeMap::new(), BTreeSet::new());
        for variables in hosts {
            let mut open: Vec<&AnsibleValue> = variables.iter().map(|variable| &*variable.value).collect();
            let mut seen = BTreeSet::new();
            while let Some(value) = open.pop() {
                open.extend(value.list().unwrap_or_default());
                open.extend(value.map().unwrap_or_default().iter().map(|(_, entry)| entry));
                let AnsibleValueKind::Scalar(PlainValue::Str(text)) = &value.kind else { continue };
                let is_question = is_template(text)
                    && text.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| QUESTIONS.contains(&word));
                for name in list_names(text).into_iter().filter(|name| variables.get(name).is_none()) {
                    let Some([default]) = self.defaults.get(name).map(Vec::as_slice) else { continue };
                    asked.extend(is_question.then_some(&default.name));
                    if is_data(name) && !self.others.contains(name) && seen.insert(&default.name) {
                        read.insert(&default.name, default);
                        open.push(&default.value);
                    }
                }
            }
        }
        let mut defaults = AnsibleVariables::default();
        read.into_iter()
            .filter(|(name, _)| !self.lacks_role && !asked.contains(name))
            .for_each(|(_, default)| defaults.set(default.clone()));
        defaults
    }
}
