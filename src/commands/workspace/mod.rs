//! Commands that create, read or compare a workspace, without a connection.

pub mod compare_revisions;
pub mod create_workspace;
pub mod describe_node;
pub mod explain_key;
pub mod explain_resource;
pub mod export_schemas;
pub mod from_ansible;
pub(super) mod layer_text;
pub mod list_nodes;
pub mod list_roles;
pub mod loaded_workspace;
pub mod open_workspace;
pub mod print_configs;
pub mod selection_args;
pub(super) mod untaken;
pub mod validate_workspace;
pub mod workspace_comparison;
