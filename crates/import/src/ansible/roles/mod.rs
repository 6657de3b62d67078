//! Turns Ansible's roles into draft modules.
//!
//! A task with an exact counterpart becomes a resource, and every other task becomes a `todo`: a conversion is never a guess.
//! Begin with [`task_writer`], which follows the tasks of a role. [`task_types`] has a converter for each of Ansible's modules.

mod ansible_role;
mod ansible_task;
mod draft_module;
mod included_files;
mod jinja_translator;
mod module_layers;
mod module_todos;
mod play_sections;
mod read_names;
mod role_files;
mod role_scope;
mod role_uses;
mod starlark_code;
mod task_conditions;
mod task_keywords;
mod task_types;
mod task_writer;
mod template_includes;

pub use ansible_role::{AnsibleRoles, list_files};
pub use draft_module::DraftModule;
pub use module_layers::{LayerModules, ModuleLayers};
pub use role_uses::{RoleUses, list_parameters, read_imported_playbook};

use super::ansible_vault::AnsibleVault;
use super::variable_module::VariableField;
use std::collections::{BTreeMap, BTreeSet};

/// A part of a draft, or the reason why it is a `todo`.
type Converted<T> = Result<T, String>;

/// All that a draft depends on, besides its own role.
pub struct DraftSources<'a> {
    pub roles: &'a AnsibleRoles,
    /// The imported variables of the inventory.
    pub variables: &'a BTreeMap<String, VariableField>,
    pub layers: &'a ModuleLayers,
    pub vault: Option<&'a AnsibleVault>,
    pub has_closed_vault: bool,
    pub cloud_variables: &'a BTreeSet<String>,
}

impl<'a> DraftSources<'a> {
    fn list_parameters(&self, module: &str) -> impl Iterator<Item = &'a String> + use<'a> {
        self.layers.parameter_types.get(module).into_iter().flat_map(BTreeMap::keys)
    }

    fn list_parameter_types(&self, module: &str, name: &str) -> BTreeSet<&'static str> {
        self.layers.parameter_types.get(module).and_then(|types| types.get(name)).cloned().unwrap_or_default()
    }
}
