//! The threads that work on the queue.

use crate::api::api_client::GithubError;
use crate::api::work_error::WorkError;
use crate::store::github_server::GithubServer;
use crate::store::work_queue::{RENEWAL, WorkItem};
use crate::work::event_work::handle_item;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{JoinHandle, spawn};
use std::time::Duration;
use suil_base::core::{Problem, clock};

/// The longest sleep of an idle worker. Other processes may add work without waking it.
const IDLE: Duration = Duration::from_millis(500);

/// Starts the workers. They end after a request to stop, when their current item is done.
pub fn start_workers(server: &Arc<GithubServer>) -> Vec<JoinHandle<()>> {
    let start = |_| {
        let server = server.clone();
        spawn(move || run_worker(&server))
    };
    (0..server.settings.workers).map(start).collect()
}

/// Starts the thread that shows other processes that this one is alive, until `is_over`.
pub fn start_lease(server: &Arc<GithubServer>, is_over: &Arc<AtomicBool>) -> Result<JoinHandle<()>, Problem> {
    server.queue.renew_lease()?;
    let (server, is_over) = (server.clone(), is_over.clone());
    Ok(spawn(move || {
        while !is_over.load(Ordering::Relaxed) {
            std::thread::park_timeout(RENEWAL);
            if let Err(problem) = server.queue.renew_lease() {
                server.log(&problem.what);
            }
        }
    }))
}

fn run_worker(server: &GithubServer) {
    while !server.cancellation.is_requested() {
        let seen = server.queue.count_additions();
        let claimed = server.queue.claim();
        match claimed {
            Ok(Some(item)) => {
                if let Err(problem) = work_on(server, &item) {
                    server.log(&format!(
                        "the result of {} for {} cannot be stored: {}",
                        item.name, item.subject, problem.what
                    ));
                }
            }
            Ok(None) => server.queue.wait(seen, choose_pause(server)),
            Err(problem) => {
                server.log(&problem.what);
                server.queue.wait(seen, IDLE);
            }
        }
    }
}

/// The time until the next item is due.
fn choose_pause(server: &GithubServer) -> Duration {
    let due = server.queue.next_due().ok().flatten();
    let left = due.map_or(IDLE, |due| (due - clock::now()).to_std().unwrap_or_default());
    left.clamp(Duration::from_millis(5), IDLE)
}

fn work_on(server: &GithubServer, item: &WorkItem) -> Result<(), Problem> {
    let ended = catch_unwind(AssertUnwindSafe(|| handle_item(server, item)));
    server.queue.release(item);
    let ended =
        ended.unwrap_or_else(|_| Err(Problem::new("the work ended unexpectedly; this is a bug in suil").into()));
    match ended {
        Ok(()) => server.queue.finish(item),
        Err(WorkError::Github(GithubError::Limited { until }) | WorkError::Early { until }) => {
            server.queue.postpone(item, until)
        }
        Err(WorkError::Github(GithubError::Stopped)) => server.queue.postpone(item, item.due),
        Err(error) => {
            let next = server.queue.fail(item, &server.redactor.redact_text(&error.to_string()))?;
            let next =
                next.map_or("given up".to_owned(), |next| format!("next attempt at {}", clock::format_timestamp(next)));
            server.log(&format!("{} for {} failed: {error}; {next}", item.name, item.subject));
            Ok(())
        }
    }
}
