//! Locks without a server: git refs of the repository. GitHub creates a ref only once, so two pull requests cannot lock the
//! same stack.

use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::store::github_server::{GithubServer, RunRequest};
use crate::store::queue_job::WorkScope;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::Problem;
use suil_terraform::graph::stack_key;
use suil_terraform::store::{StackRunMode, StackRunRow, StackRunState, StackRunTrigger, StoreLockAttempt};

/// The start of the names.
const FOLDER: &str = "suil/locks/";

/// The message of the commit that the refs of one run name.
#[derive(Serialize, Deserialize)]
struct LockMessage {
    pull: i64,
    run: String,
    who: String,
    stacks: Vec<String>,
}

/// The name of the ref for a stack, without `refs/`.
fn to_ref_name(stack: &str) -> String {
    format!("{FOLDER}{}", to_ref_part(stack))
}

/// The key of a stack as a part of the name of a ref.
pub fn to_ref_part(stack: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
    stack_key::to_slug(stack).chars().map(|c| if is_plain(c) { c } else { '-' }).collect()
}

/// Copies the locks of all pull requests into the store of this job.
pub fn load_locks(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    let api = server.api(repo);
    let mut commits: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (name, commit) in api.refs(FOLDER)? {
        commits.entry(commit).or_default().insert(name);
    }
    for (commit, names) in commits {
        let Ok(message) = serde_json::from_str::<LockMessage>(&api.commit_message(&commit)?) else { continue };
        let run = match server.store.run(&message.run)? {
            Some(run) => run,
            None => {
                let request = RunRequest {
                    mode: StackRunMode::Apply,
                    trigger: StackRunTrigger::Comment,
                    scope: WorkScope::Pull(message.pull),
                    commit: "",
                    who: &message.who,
                    reason: format!("pull request #{}", message.pull),
                };
                let run = StackRunRow {
                    id: message.run,
                    state: StackRunState::Failed,
                    commit: None,
                    ..server.create_run(repo, request)
                };
                server.store.begin(&run, &[])?;
                run
            }
        };
        let stacks = message.stacks.into_iter().filter(|stack| names.contains(&to_ref_name(stack)));
        // Each stack has one ref, so no other run of the store has its lock.
        let _ = server.store.take_locks(&run, &stacks.collect::<Vec<_>>(), &run.reason)?;
    }
    Ok(())
}

/// Creates the refs for locks that the run has in the store of this job.
///
/// # Errors
/// GitHub or the store failed. Then the run has none of the locks.
pub fn take_locks(
    server: &GithubServer,
    repo: &Repository,
    run: &StackRunRow,
    stacks: &[String],
) -> Result<StoreLockAttempt, WorkError> {
    let taken = create_refs(server, repo, run, stacks);
    if !matches!(taken, Ok(StoreLockAttempt::Taken { .. })) {
        server.store.release(&run.id, None, &run.who, "another run has a lock")?;
    }
    taken
}

fn create_refs(
    server: &GithubServer,
    repo: &Repository,
    run: &StackRunRow,
    stacks: &[String],
) -> Result<StoreLockAttempt, WorkError> {
    let api = server.api(repo);
    let pull = run.pull_request().unwrap_or_default();
    let message = LockMessage { pull, run: run.id.clone(), who: run.who.clone(), stacks: stacks.to_vec() };
    let message = serde_json::to_string(&message).map_err(|e| Problem::new(e.to_string()))?;
    let commit = api.create_commit(&message, "lock.json", &message)?;
    let mut created = Vec::new();
    for stack in stacks {
        let name = to_ref_name(stack);
        if api.create_ref(&name, &commit)? {
            created.push(stack.clone());
            continue;
        }
        let holder = api.refs(&name)?.into_iter().find(|(known, _)| *known == name).map(|(_, commit)| commit);
        let holder = holder.map(|commit| api.commit_message(&commit)).transpose()?;
        let holder = holder.and_then(|message| serde_json::from_str::<LockMessage>(&message).ok());
        if holder.is_some_and(|holder| holder.pull == pull) {
            api.put_ref(&name, &commit)?;
            continue;
        }
        // Another pull request was faster.
        release_locks(server, repo, &created)?;
        server.store.release(&run.id, None, &run.who, "another run has a lock")?;
        load_locks(server, repo)?;
        return match server.store.take_locks(run, stacks, &run.reason)? {
            held @ StoreLockAttempt::Held(_) => Ok(held),
            StoreLockAttempt::Taken { .. } => Err(Problem::new(format!("the lock `refs/{name}` has no known holder"))
                .help("comment again; if that does not help, delete the ref")
                .into()),
        };
    }
    Ok(StoreLockAttempt::Taken { new: stacks.len() })
}

/// Deletes the refs of these stacks.
pub fn release_locks(server: &GithubServer, repo: &Repository, stacks: &[String]) -> Result<(), WorkError> {
    let api = server.api(repo);
    Ok(stacks.iter().try_for_each(|stack| api.delete_ref(&to_ref_name(stack)))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_has_a_ref_of_its_own_that_git_accepts() {
        let name = to_ref_name("stacks/prod..x/vpc:eu west~1");
        assert!(name.starts_with("suil/locks/stacks-prod--x-vpc-eu-west-1-"), "{name}");
        assert_ne!(to_ref_name("stacks/a:b"), to_ref_name("stacks/a/b"));
    }
}
