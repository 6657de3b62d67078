//! The variables that Ansible gets for a node or a group: the connection settings, `vars` and `for_ansible`.
//!
//! Ansible evaluates every text of an inventory as a template, unless it is marked as unsafe. Only texts that are written in
//! `for_ansible` may be templates, so a secret or a value from another node never becomes code.

mod differences;
mod group_variables;
mod host_variables;
mod variable_writer;

pub use differences::{warn_of_missing_parents, warn_of_stale_results};
pub use group_variables::{AnsibleGroup, build_group_variables, list_children, remove_deleted_variables};
pub use host_variables::build_host_variables;

use indexmap::IndexMap;
use suil_base::core::PlainValue;
use suil_base::data::Vault;

/// In `for_ansible`, this text is null, which suil's data does not have.
pub const NULL_EXPRESSION: &str = "{{ none }}";
/// In `for_ansible`, this text leaves a variable out.
pub const OMIT_EXPRESSION: &str = "{{ omit }}";
/// In `for_ansible`: the position of the node in each group whose hosts are not in the order of their names.
pub const POSITIONS_KEY: &str = "suil_positions";
/// In `for_ansible` of a role: its child groups, whose hosts inherit its variables.
pub const CHILDREN_KEY: &str = "suil_children";
/// In `for_ansible` of a role. It orders groups, and is no variable of their hosts.
pub const PRIORITY_KEY: &str = "ansible_group_priority";
/// The script in a workspace that Ansible calls.
pub const INVENTORY_SCRIPT_FILE: &str = "inventory.sh";
pub const UNSAFE_KEY: &str = "__ansible_unsafe";

/// The settings of `deployment` that Ansible has too. `sudo` is left out, because its variable would override each task's `become`.
pub const CONNECTION_VARIABLES: [(&str, &str); 4] = [
    ("ssh_host", "ansible_host"),
    ("ssh_port", "ansible_port"),
    ("ssh_user", "ansible_user"),
    ("ssh_key", "ansible_ssh_private_key_file"),
];

pub type InventoryVariables = IndexMap<String, PlainValue>;

#[derive(Clone, Copy)]
pub enum SecretAccess<'a> {
    Open(&'a Vault),
    /// Each secret is an expression that fails with this reason, so that no play writes a placeholder to a host.
    Closed(&'static str),
}

/// An expression that stops each task which reads it, even behind `default`.
pub fn format_failing_expression(reason: &str) -> String {
    format!("{{{{ undef() | mandatory('{reason}') }}}}")
}
