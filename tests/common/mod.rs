//! Code that several tests share: folders in which suil runs without the settings of this machine, servers, and
//! functions that start programs and read how they end.

pub mod ansible_drafts;
mod borrowed_nodes;
pub mod clock;
pub mod expected_digests;
pub mod files;
pub mod fleet;
pub mod git;
pub mod git_sandbox;
pub mod key_tables;
pub mod layer_sandbox;
pub mod local_fleet;
pub mod node_sandbox;
pub mod ports;
pub mod postgres_server;
pub mod processes;
pub mod s3_server;
pub mod sandbox;
pub mod served_fleet;
pub mod served_workspace;
pub mod signals;
pub mod store_history;
pub mod terminal;
pub mod terraform_tree;
pub mod test_key;
pub mod web_server;
