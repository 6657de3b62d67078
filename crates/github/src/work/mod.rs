//! The work that events ask for. It is the same with and without a server.

mod command_work;
pub mod cross_repo;
mod destroy_command;
mod drift_work;
mod ended_pull;
pub mod event_work;
mod fork_checks;
mod gate_request;
pub mod job_instructions;
mod merge_apply;
mod merge_queue;
pub mod module_tags;
pub mod plan_history;
mod protection_rule;
pub mod publish;
mod pull_locks;
pub mod pull_work;
mod run_progress;
mod running_apply;
mod unapplied_push;
