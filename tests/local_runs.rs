//! Whole runs on a node that is this machine, from the data files to the files on disk. They need neither a server nor
//! root.

mod adopted_nodes;
mod broken_nodes;
mod changes_while_waiting;
mod changing_commands;
mod command_attempts;
mod data_of_others;
mod failed_runs;
mod interrupted_runs;
mod large_trees;
mod leftovers;
mod links_of_users;
mod masked_output;
mod module_collectors;
mod node_hardware;
mod node_locks;
mod older_commits;
mod operations_sent_ahead;
mod record_failures;
mod record_format;
mod repeated_apply;
mod rolling_runs;
mod run_command;
mod shrinking_lookups;
mod triggers;
mod values_in_force;
