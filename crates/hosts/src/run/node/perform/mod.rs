//! Sends the operations of a plan to its node, and returns their failures as findings.

mod apply_layer;
mod full_file_system;
pub(crate) mod managed_updates;
pub(super) mod node_progress;
pub(super) mod open_steps;
pub(super) mod operation_end;
pub(crate) mod pending_triggers;
mod perform_steps;
pub(super) mod plan_index;
mod remove_paths;
pub(crate) mod restart_machine;
mod satisfied_guard;
pub(super) mod service_scripts;
mod shared_reloads;
pub(crate) mod step_queue;
mod step_scripts;
mod step_sequence;
mod watched_service;
mod write_archive;
mod write_files;
