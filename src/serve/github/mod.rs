//! The GitHub server: plans, approves and applies pull requests.
//!
//! Webhooks and the calls of runners only write to the store and to the queue. Workers take items from the queue, ask
//! GitHub for the current state, and do what is missing. So a repeated, late or lost event has no effect on the result.
//! The server never starts Terraform.
//!
//! Begin reading at `event_work.rs` and `pull_work.rs`.

mod access_routes;
pub mod actions_job;
mod api_client;
mod apply_gate;
pub mod authentication;
mod check_content;
mod clone_cache;
mod code_owners;
mod command_work;
mod comment_command;
mod cross_repo;
mod dispatches;
mod drift_schedule;
mod drift_work;
mod event_payload;
mod event_work;
mod github_routes;
pub mod github_server;
mod host_changes;
mod lock_refs;
pub mod manage_keys;
mod manual_runs;
mod markdown;
mod merge_apply;
mod merge_queue;
pub mod module_tags;
mod open_environments;
mod plan_history;
mod plan_keys;
mod protection_rule;
mod publish;
mod pull_comment;
mod pull_rows;
mod pull_view;
mod pull_work;
mod rate_limit;
mod reconcile;
pub mod repositories;
mod repository_api;
mod resolve_change;
mod run_progress;
pub mod runner_api;
pub mod runner_token;
mod sealed_text;
mod send_dispatch;
pub mod served_graphs;
mod server_database;
mod server_keys;
pub mod server_settings;
pub mod setup;
mod sign_in;
mod stored_pull;
mod webhooks;
mod work_error;
mod work_queue;
mod workers;

pub use github_routes::add_routes;

use github_server::GithubServer;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use suil_base::core::{Problem, clock};

/// How long the work in progress may take after a request to stop.
const PATIENCE: Duration = Duration::from_secs(30);

/// The threads of the server.
pub struct ServerThreads {
    server: Arc<GithubServer>,
    lease: JoinHandle<()>,
    is_over: Arc<AtomicBool>,
    workers: Vec<JoinHandle<()>>,
}

impl ServerThreads {
    /// # Errors
    /// The store cannot be written.
    pub fn start(server: &Arc<GithubServer>) -> Result<ServerThreads, Problem> {
        let is_over = Arc::default();
        let lease = workers::start_lease(server, &is_over)?;
        let mut workers = workers::start_workers(server);
        workers.push(reconcile::start_reconciler(server));
        Ok(ServerThreads { server: server.clone(), lease, is_over, workers })
    }

    /// Waits until the threads have finished their current work. Other processes get the rest.
    pub fn stop(self) {
        self.server.cancellation.request();
        self.server.queue.wake_all();
        let begun = clock::instant();
        while !self.workers.iter().all(JoinHandle::is_finished) && begun.elapsed() < PATIENCE {
            std::thread::sleep(Duration::from_millis(20));
        }
        self.is_over.store(true, Ordering::Relaxed);
        self.lease.thread().unpark();
        let _ = self.lease.join();
        let _ = self.server.queue.end_lease();
    }
}
