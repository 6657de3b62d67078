//! Applies from a desk: a program with a key locks stacks, applies them itself, and reports the results.

use super::authentication::ApiCaller;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::http::api_response::ApiError;
use crate::job::job_result::JobResult;
use crate::pull::resolve_change::ChangeResolver;
use crate::store::github_server::{GithubServer, RunRequest};
use crate::store::queue_job::WorkScope;
use crate::store::resolved_change::ResolvedChange;
use crate::work::pull_work::build_stack_rows;
use serde::Deserialize;
use std::collections::BTreeSet;
use suil_base::core::clock;
use suil_terraform::store::{
    StackPhase, StackRunMode, StackRunRow, StackRunState, StackRunTrigger, StackState, StackStatusRow, StoreLockAttempt,
};

#[derive(Deserialize)]
pub struct ManualRunRequest {
    pub repo: String,
    #[serde(default)]
    trigger: String,
    mode: String,
    /// The commit that is applied.
    sha: String,
    stacks: Vec<String>,
    #[serde(default)]
    reason: String,
}

/// Locks the stacks of a new run.
///
/// # Errors
/// The request is not valid, a stack is unknown, or another run has locked one.
pub fn begin_manual_run(
    server: &GithubServer,
    repo: &Repository,
    who: &str,
    request: &ManualRunRequest,
) -> Result<StackRunRow, ApiError> {
    if request.mode != StackRunMode::Apply.word() || !matches!(request.trigger.as_str(), "" | "manual") {
        return Err(ApiError::invalid("expected `mode: apply` and `trigger: manual`"));
    }
    if request.sha.len() < 40 || !request.sha.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Err(ApiError::invalid("`sha` is not the full id of a commit"));
    }
    let known = list_stacks(server, repo).map_err(|error| ApiError::unavailable(error.to_string()))?;
    if let Some(unknown) = request.stacks.iter().find(|key| !known.contains(*key)) {
        return Err(ApiError::invalid(format!("`{unknown}` is not a stack of the default branch")));
    }
    let stacks: BTreeSet<String> = request.stacks.iter().cloned().collect();
    if stacks.is_empty() {
        return Err(ApiError::invalid("`stacks` is empty"));
    }
    let new = RunRequest {
        mode: StackRunMode::Apply,
        trigger: StackRunTrigger::Manual,
        scope: WorkScope::DefaultBranch,
        commit: &request.sha,
        who,
        reason: request.reason.clone(),
    };
    // Locks pass between the runs of one change, and this run belongs to none.
    let run = StackRunRow { change: None, ..server.create_run(repo, new) };
    let keys: Vec<String> = stacks.into_iter().collect();
    let names: Vec<&str> = keys.iter().map(String::as_str).collect();
    let mut rows = build_stack_rows(&run.id, &ResolvedChange::default(), &names);
    rows.iter_mut().for_each(|row| (row.state, row.started) = (StackState::Applying, Some(clock::now())));
    server.store.begin(&run, &rows)?;
    if let StoreLockAttempt::Held(locks) = server.store.take_locks(&run, &keys, &run.reason)? {
        server.store.advance(&run.id, StackRunState::Failed)?;
        let holders = locks.iter().map(|lock| format!("`{}` is locked by {}", lock.stack, lock.describe()));
        return Err(ApiError::locked(holders.collect::<Vec<_>>().join("; ")));
    }
    server.store.advance(&run.id, StackRunState::Applying)?;
    Ok(StackRunRow { state: StackRunState::Applying, ..run })
}

/// The keys of the default branch.
fn list_stacks(server: &GithubServer, repo: &Repository) -> Result<BTreeSet<String>, WorkError> {
    let clone = server.open_clone(repo)?;
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?;
    Ok(graph.stacks.iter().filter(|stack| !stack.external).map(|stack| stack.key.clone()).collect())
}

/// Stores the result of a stack. After the last one, the run ends and its locks are released.
///
/// # Errors
/// The run was not begun here, belongs to another key, or has a result of the stack.
pub fn put_manual_result(
    server: &GithubServer,
    caller: &ApiCaller,
    run: &StackRunRow,
    key: &str,
    result: &JobResult,
) -> Result<StackStatusRow, ApiError> {
    if run.trigger != StackRunTrigger::Manual || run.mode != StackRunMode::Apply || run.who != caller.name() {
        return Err(ApiError::forbidden("only the one who began an apply reports its results"));
    }
    let mut stacks = server.store.stacks(&run.id)?;
    let own = stacks.iter_mut().find(|stack| stack.stack == key);
    let own = own.ok_or_else(|| ApiError::not_found(format!("run `{}` has no stack `{key}`", run.id)))?;
    if own.state.is_settled() {
        return Err(ApiError::conflict("conflict", format!("`{key}` has a result in this run")));
    }
    let is_good = result.is_success();
    let now = clock::now();
    (own.state, own.ended) = (if is_good { StackState::Applied } else { StackState::Failed }, Some(now));
    let redact = |text: &Option<String>| text.as_ref().map(|text| server.redactor.redact_text(text));
    let (plan_text, error_text) = (redact(&result.plan_text), redact(&result.error_text));
    let result = JobResult { plan_text, error_text, plan_artifact: None, ..result.clone() };
    let outcome = result.to_outcome(&run.id, key, StackPhase::Apply, [own.started.unwrap_or(now), now]);
    server.store.put_outcome(own, &outcome)?;
    let own = own.clone();
    if stacks.iter().all(|stack| stack.state.is_settled()) {
        let has_failed = stacks.iter().any(|stack| stack.state == StackState::Failed);
        server.store.advance(&run.id, if has_failed { StackRunState::Failed } else { StackRunState::Applied })?;
        server.store.release(&run.id, None, &run.who, "the run ended")?;
    }
    Ok(own)
}
