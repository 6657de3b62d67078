//! The variables of roles and plays, which expressions of the inventory may read.

use super::ansible_inventory::{AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::ansible_yaml::parse_yaml;
use super::expression::{is_template, list_names};
use super::inventory_reader::list_folder;
use super::playbook_roles::read_plays;
use super::workspace_layers::is_data;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use suil_base::core::{PlainValue, file};

/// The folders beside the playbooks whose files may set variables.
const FOLDERS: [&str; 5] = ["roles", "playbooks", "tasks", "vars", "handlers"];

const MAX_DEPTH: usize = 8;

/// Words with which an expression asks if a variable is set.
const QUESTIONS: [&str; 4] = ["default", "d", "defined", "undefined"];

#[derive(Default)]
pub struct RoleVariables {
    defaults: BTreeMap<String, Vec<AnsibleVariable>>,
    /// Every key of the other files, and the names after `register`: more than what they set, but no less.
    others: BTreeSet<String>,
}

impl RoleVariables {
    pub fn read(playbooks: &Path) -> RoleVariables {
        let mut found = RoleVariables::default();
        for path in list_folder(playbooks).unwrap_or_default() {
            read_plays(&path).iter().for_each(|play| found.add_keys(play));
        }
        FOLDERS.iter().for_each(|name| found.read_folder(playbooks, &playbooks.join(name), 0));
        found
    }

    fn read_folder(&mut self, root: &Path, folder: &Path, depth: usize) {
        let is_skipped = |path: &Path| {
            ["files", "templates", "group_vars", "host_vars", "molecule", "tests"]
                .iter()
                .any(|name| path.ends_with(name))
        };
        for path in list_folder(folder).unwrap_or_default().into_iter().filter(|path| !is_skipped(path)) {
            if path.is_dir() && depth < MAX_DEPTH {
                self.read_folder(root, &path, depth + 1);
            }
            let is_yaml = path.extension().is_some_and(|end| end == "yml" || end == "yaml") && path.is_file();
            let Some(value) = is_yaml.then(|| parse_yaml(&file::read_text(&path).ok()?).ok()?).flatten() else {
                continue;
            };
            let shown = path.strip_prefix(root).unwrap_or(&path).display().to_string();
            if !shown.contains("/defaults/main") {
                self.add_keys(&value);
                continue;
            }
            for (name, value) in value.map().unwrap_or_default() {
                let variable = AnsibleVariable::new(name, value.clone(), &shown.as_str().into());
                self.defaults.entry(name.clone()).or_default().push(variable);
            }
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

    /// True if a role or a play may set this variable.
    pub fn may_set(&self, name: &str) -> bool {
        self.defaults.contains_key(name) || self.others.contains(name)
    }

    /// The defaults that the expressions of these hosts read, also through each other.
    ///
    /// A default is left out if the result would depend on the play: another role or a task sets the name too, or an
    /// expression has a value without it.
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
            .filter(|(name, _)| !asked.contains(name))
            .for_each(|(_, default)| defaults.set(default.clone()));
        defaults
    }
}
