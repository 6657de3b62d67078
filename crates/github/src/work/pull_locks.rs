//! The locks that concern a pull request: those of others, and its own ones of stacks that it no longer has.

use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::markdown::code_span;
use crate::store::github_server::GithubServer;
use crate::store::resolved_change::ResolvedChange;
use suil_terraform::store::{StackPhase, StoreLock};

/// The holder of a lock, for users.
pub fn describe_holder(server: &GithubServer, lock: &StoreLock) -> String {
    let run = server.store.run(&lock.run).ok().flatten();
    match run.and_then(|run| run.pull_request()) {
        Some(number) => format!("#{number}"),
        None => format!("{}, run {}", code_span(&lock.who), code_span(&lock.run)),
    }
}

/// The locks of a repository that belong to other pull requests or runs.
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

/// The stacks that a pull request has applied and still locks, but that its head no longer has.
pub fn list_removed_stacks(
    server: &GithubServer,
    repo: &Repository,
    pull: i64,
    change: &ResolvedChange,
) -> Result<Vec<String>, WorkError> {
    let is_gone =
        |key: &&String| !change.stacks.iter().any(|stack| stack.key == **key || stack.former_key.as_ref() == Some(key));
    let mut removed = Vec::new();
    for key in change.applied.iter().filter(is_gone) {
        let last = server.store.last_outcome(&repo.name, key, StackPhase::Apply)?;
        if last.is_some_and(|last| last.details.options.destroy && last.error.is_none()) {
            continue;
        }
        let lock = server
            .store
            .locks()?
            .into_iter()
            .find(|lock| lock.stack == *key && lock.repo.eq_ignore_ascii_case(&repo.name));
        let run = lock.map(|lock| server.store.run(&lock.run)).transpose()?.flatten();
        removed.extend(run.filter(|run| run.pull_request() == Some(pull)).map(|_| key.clone()));
    }
    Ok(removed)
}
