//! `suil infra job`: the work of a GitHub Actions job, for a suil server ([`run_job`]) or without one ([`actions_job`]).

pub mod actions_job;
mod plan_artifact;
pub mod run_job;
mod server_client;
mod stack_work;
mod unsaved_artifact;
