//! Runs the code that runs on nodes, under every shell that a node may have.

mod access_backup;
mod adopted_setup;
mod device_facts;
mod effect_facts;
mod file_actions;
mod links_of_others;
mod managed_list;
mod offered_versions;
mod other_tools;
mod other_users;
mod path_facts;
mod pending_triggers;
pub mod posix_shells;
mod recursive_removals;
mod resource_cases;
mod service_guard;
mod system_facts;
mod tool_words;
mod written_files;
