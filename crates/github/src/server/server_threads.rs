//! The threads of a server: its workers, its lease and its periodic work.

use super::{reconcile, workers};
use crate::store::github_server::GithubServer;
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
