//! The locks of other pull requests and runs.

use crate::github::api::repository::Repository;
use crate::github::api::work_error::WorkError;
use crate::github::pull::markdown::code_span;
use crate::github::store::github_server::GithubServer;
use suil_terraform::store::StoreLock;

/// The holder of a lock, for users.
pub fn describe_holder(server: &GithubServer, lock: &StoreLock) -> String {
    let run = server.store.run(&lock.run).ok().flatten();
    match run.and_then(|run| run.pull_request()) {
        Some(number) => format!("#{number}"),
        None => format!("{}, run {}", code_span(&lock.who), code_span(&lock.run)),
    }
}

/// The locks of a repository that belong to other pull requests or runs.
///
/// # Errors
/// The store cannot be read.
pub fn find_foreign_locks(server: &GithubServer, repo: &Repository, pull: i64) -> Result<Vec<StoreLock>, WorkError> {
    let mut held = Vec::new();
    for lock in server.store.locks()?.into_iter().filter(|lock| lock.repo.eq_ignore_ascii_case(&repo.name)) {
        let run = server.store.run(&lock.run)?;
        if run.and_then(|run| run.pull_request()) != Some(pull) {
            held.push(lock);
        }
    }
    Ok(held)
}
