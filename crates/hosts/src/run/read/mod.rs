//! Prepares a node and reads its facts. Nothing here changes a node.

pub(crate) mod ask_obstacles;
pub(crate) mod fact_requests;
pub(crate) mod fetch_secrets;
pub(crate) mod find_implied_triggers;
pub(crate) mod find_leftovers;
pub(crate) mod fresh_facts;
pub(crate) mod further_packages;
pub(crate) mod marked_drafts;
pub(crate) mod new_user_rights;
pub(crate) mod packaged_defaults;
pub mod planned_node;
pub mod prepare;
pub mod read_sources;
pub(crate) mod read_takeovers;
pub(crate) mod remote_revisions;
pub mod saved_nodes;
pub(crate) mod unplanned_node;
pub(crate) mod unselected_listener;
