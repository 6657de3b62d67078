//! Reads nodes and plans them. Nothing here changes a node.

pub(crate) mod fact_requests;
pub(super) mod fetch_secrets;
pub(crate) mod find_leftovers;
pub(crate) mod fresh_facts;
pub(crate) mod further_packages;
pub mod node_summary;
pub mod plan_nodes;
pub mod planned_run;
pub mod prepare;
pub mod read_sources;
pub(crate) mod read_takeovers;
pub(crate) mod remote_revisions;
pub(crate) mod same_machine;
pub mod saved_nodes;
pub mod second_plan;
pub mod unreachable_nodes;
pub(crate) mod unselected_listener;
pub mod waiting_node;
