//! Commands that create, read or compare a workspace, without a connection.

pub mod compare_revisions;
pub mod create_workspace;
pub mod describe_node;
pub mod explain_key;
pub mod explain_resource;
pub mod export_schemas;
pub mod from_ansible;
pub mod list_nodes;
pub mod list_roles;
mod new_environments;
pub mod print_configs;
pub mod print_inventory;
pub mod sync_nodes;
pub mod validate_workspace;
