//! Performs the operations of a plan, batch by batch, and checks the result.

pub mod apply_node;
pub mod apply_plan;
pub(crate) mod failed_operation;
pub(crate) mod full_file_system;
pub(crate) mod hook_call;
pub(crate) mod lock;
pub(crate) mod lock_and_recheck;
pub(crate) mod managed_updates;
pub(crate) mod node_progress;
pub(crate) mod open_steps;
pub(crate) mod operation_end;
pub(crate) mod pending_triggers;
pub(crate) mod perform_steps;
pub(crate) mod plan_index;
pub(crate) mod restart_machine;
pub(crate) mod step_scripts;
pub(crate) mod step_sequence;
pub(crate) mod watched_service;
pub(crate) mod write_archive;
pub(crate) mod write_files;
