//! The API for the jobs of GitHub Actions.

use super::github_api::GithubApi;
use super::runner_token::{RunnerClaims, verify_runner_token};
use crate::api::repository::Repository;
use crate::http::api_response::{ApiError, ApiResponse, ApiResult};
use crate::job::job_result::{ApprovedSource, JobInstructions, JobResult};
use crate::pull::pull_view::{LoadedRun, applies_merge};
use crate::store::dispatches::{self, Dispatch, DispatchState, JobPhase, ResultStored};
use crate::store::github_server::GithubServer;
use crate::store::plan_keys;
use crate::store::pull_rows::{self, PullState};
use crate::store::queue_job::{QueueJob, WorkScope};
use crate::store::resolved_change::ResolvedChange;
use crate::work::job_instructions::{build_instructions, note_unsaved_state};
use crate::work::plan_history::describe_approved;
use crate::work::pull_work::PullWork;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{PlainValue, clock};
use suil_terraform::graph::stack_key;
use suil_terraform::store::{
    OutcomeDetails, StackCheck, StackCheckState, StackOutcome, StackRunMode, StackRunRow, StackRunState,
};
use zeroize::Zeroizing;

/// How long a job waits until the server has found the stacks of its commit.
const PATIENCE: Duration = Duration::from_secs(60);
/// The pause between two looks.
const LOOK: Duration = Duration::from_millis(200);
/// Names of the server's own checks.
const RESERVED: [&str; 3] = ["resolve", "plan", "apply"];
/// The longest name of a check, in bytes.
const LONGEST_NAME: usize = 100;

/// The token of a job that calls the API.
#[derive(Clone)]
pub struct RunnerCall(pub Arc<str>);

/// A job that proved who it is, with its repository.
struct Runner<'a> {
    server: &'a GithubServer,
    claims: RunnerClaims,
    repo: Repository,
}

/// The request for a run.
#[derive(Deserialize)]
pub struct RegisterRequest {
    sha: String,
    run_id: Option<String>,
    /// The stack of the job. A job that asks for the stacks of its pull request has neither a run nor a stack.
    stack: Option<String>,
}

/// The result of a named check.
#[derive(Deserialize)]
pub struct CheckRequest {
    status: String,
    #[serde(default)]
    summary: String,
    #[serde(default)]
    details: String,
    details_url: Option<String>,
}

impl<'a> Runner<'a> {
    fn open(state: &'a GithubApi, call: &RunnerCall) -> Result<Runner<'a>, ApiError> {
        let server = &*state.server;
        let claims = verify_runner_token(server, &state.issuer_keys, &call.0)?;
        let id = claims.repository_id.parse().unwrap_or_default();
        let repo = crate::store::repositories::find_repository(&server.database, id)?;
        let repo = repo.filter(|repo| repo.is_active);
        let repo = repo.ok_or_else(|| ApiError::forbidden("the App is not installed in this repository"))?;
        Ok(Runner { server, claims, repo })
    }

    /// The run with this id, if this job belongs to it. `stack` is the stack that the job is about.
    fn find_run(&self, id: &str, stack: Option<&str>) -> Result<(StackRunRow, Option<Dispatch>), ApiError> {
        let lost = || ApiError::not_found(format!("run `{id}` does not exist"));
        let run = self.server.store.run(id)?.ok_or_else(lost)?;
        if !run.repo.eq_ignore_ascii_case(&self.repo.name) {
            return Err(ApiError::forbidden("the run belongs to another repository"));
        }
        if let Some(number) = self.claims.pull_request() {
            return match run.mode == StackRunMode::Plan && run.pull_request() == Some(number) {
                true => Ok((run, None)),
                false => Err(ApiError::forbidden("a job of a pull request can only plan this pull request")),
            };
        }
        if self.claims.event_name != "workflow_dispatch"
            || self.claims.git_ref != format!("refs/heads/{}", self.repo.branch)
        {
            return Err(ApiError::forbidden("the job was not started by the server on the default branch"));
        }
        let dispatch = self.find_dispatch(id, stack)?;
        Ok((run, Some(dispatch)))
    }

    /// The dispatch of this job. If GitHub's answer to it was lost, the first call of a job binds it.
    fn find_dispatch(&self, run: &str, stack: Option<&str>) -> Result<Dispatch, ApiError> {
        let workflow = self.claims.workflow_run();
        let all = dispatches::list_dispatches(&self.server.database, run)?;
        let has_stack = |one: &&Dispatch| stack.is_none_or(|key| one.stacks.iter().any(|stack| stack.key == key));
        let is_environment = |one: &&Dispatch| {
            match &self.claims.environment {
                Some(environment) => environment.eq_ignore_ascii_case(&one.environment),
                // Without its environment, a job needs no reviewers.
                None => one.mode != StackRunMode::Apply.word(),
            }
        };
        if let Some(own) = all.iter().filter(has_stack).find(|one| one.workflow_run == Some(workflow)) {
            return match is_environment(&own) {
                true => Ok(own.clone()),
                false => Err(ApiError::forbidden("the job runs in another environment than the server chose")),
            };
        }
        let free = all.iter().filter(has_stack).filter(is_environment);
        let free: Vec<&Dispatch> = free
            .filter(|one| {
                one.workflow_run.is_none() && matches!(one.state, DispatchState::Sending | DispatchState::Sent)
            })
            .collect();
        match free.as_slice() {
            [] => Err(ApiError::forbidden("the job does not belong to this run")),
            [one] if !dispatches::bind_dispatch(&self.server.database, &one.id, workflow)? => {
                Err(ApiError::conflict("conflict", "another workflow run works on these stacks"))
            }
            [one, ..] => Ok((*one).clone()),
        }
    }

    /// Records that the job of an apply begins, or that it is refused and so changes nothing.
    fn begin_job(&self, run: &StackRunRow, dispatch: Option<&Dispatch>, stack: &str) -> Result<(), ApiError> {
        let allowed = self.check_may_begin(run, dispatch);
        let Some(dispatch) = dispatch.filter(|_| run.mode == StackRunMode::Apply && self.claims.attempt() <= 1) else {
            return allowed;
        };
        let allowed = allowed.and_then(|()| self.check_reviews(run));
        if !dispatch.stacks.iter().any(|dispatched| dispatched.key == stack) {
            return Err(ApiError::forbidden("the job does not belong to this run"));
        }

        // An error of the store may end, and then the job asks again.
        if !allowed.as_ref().is_err_and(ApiError::is_passing) {
            let phase = if allowed.is_ok() { JobPhase::Running } else { JobPhase::Withdrawn };
            dispatches::put_phase(&self.server.database, &run.id, stack, phase, None)?;
            self.server.request_progress(self.repo.id, dispatch.scope, clock::now())?;
        }
        allowed?;

        let jobs = dispatches::list_jobs(&self.server.database, &run.id)?;
        if jobs.get(stack).is_some_and(|job| job.phase == JobPhase::Withdrawn) {
            return Err(ApiError::conflict("superseded", "the apply was cancelled"));
        }
        Ok(())
    }

    /// Refuses the job of an apply whose approval was taken back.
    fn check_reviews(&self, run: &StackRunRow) -> Result<(), ApiError> {
        let Some(number) = run.pull_request() else { return Ok(()) };
        match (PullWork { server: self.server, repo: &self.repo, number }).refuse_withdrawn_approval(run) {
            Ok(false) => Ok(()),
            Ok(true) => Err(ApiError::conflict("superseded", "the pull request is no longer approved")),
            Err(error) => Err(ApiError::unavailable(format!("the reviews cannot be read: {error}"))),
        }
    }

    /// Refuses work that must not begin.
    fn check_may_begin(&self, run: &StackRunRow, dispatch: Option<&Dispatch>) -> Result<(), ApiError> {
        if run.state == StackRunState::Superseded {
            return Err(ApiError::conflict("superseded", "the pull request has a newer commit"));
        }
        if run.mode != StackRunMode::Apply {
            return Ok(());
        }
        if self.claims.attempt() > 1 {
            let help = "nothing was applied: GitHub's button skips the rules for an apply; comment `suil resume`";
            return Err(ApiError::conflict("conflict", help));
        }
        let number = run.pull_request().unwrap_or_default();
        let pull = pull_rows::find_pull(&self.server.database, self.repo.id, number)?;
        let is_merge = applies_merge(run);
        // The job may have waited for reviewers for days.
        if pull
            .is_some_and(|pull| pull.state == PullState::Closed || !is_merge && Some(&pull.head) != run.commit.as_ref())
        {
            return Err(ApiError::conflict("superseded", "the pull request was closed or has a newer commit"));
        }
        let keys: Vec<String> = dispatch.iter().flat_map(|one| &one.stacks).map(|stack| stack.key.clone()).collect();
        match self.server.store.lost_locks(run, &keys)?.first() {
            None => Ok(()),
            Some(lost) => Err(ApiError::locked(format!("the run does not hold the lock of `{}`", lost.stack))),
        }
    }

    /// The instructions for the job of a stack that may begin.
    fn instruct(&self, run: &StackRunRow, stack: &str) -> Result<Option<JobInstructions>, ApiError> {
        let Some((_, mut instructions)) = build_instructions(self.server, &self.repo, run, [stack])?.pop() else {
            return Ok(None);
        };
        if let Some(unsaved) = instructions.unsaved.as_ref().filter(|_| run.mode == StackRunMode::Apply) {
            instructions.unsaved_key = plan_keys::find_identity(self.server, &unsaved.run)?.map(|key| key.to_string());
        }
        Ok(Some(instructions))
    }

    fn load(&self, run: StackRunRow) -> Result<LoadedRun, ApiError> {
        Ok(LoadedRun::load(&*self.server.store, &self.server.database, run)?)
    }
}

/// The plan run of a pull request's newest commit; `None` if the server has not found its stacks yet.
fn find_plan_run(
    server: &GithubServer,
    (repo, number): (i64, i64),
    head: &str,
) -> Result<Option<StackRunRow>, ApiError> {
    let change = pull_rows::find_change(&server.database, repo, number, head)?;
    if let Some(run) = change.as_ref().and_then(|row| row.run.as_ref())
        && let Some(run) = server.store.run(run)?
    {
        return Ok(Some(run));
    }
    let pull = pull_rows::find_pull(&server.database, repo, number)?;
    match pull.is_some_and(|pull| pull.head == head) && change.is_some_and(|row| row.change.stacks.is_empty()) {
        true => Err(ApiError::not_found("the pull request affects no stacks")),
        false => Ok(None),
    }
}

/// The artifact with the plan of a stack.
struct PlanSource {
    outcome: Option<StackOutcome>,
    workflow_run: Option<i64>,
    /// The run that made the plan.
    run: String,
    /// Only for the job that applies the plan.
    access: Option<PlanAccess>,
}

/// All that the job needs to apply a plan.
struct PlanAccess {
    key: Option<Zeroizing<String>>,
    approved: ApprovedSource,
}

/// The artifacts with the plans of an apply, by stack.
fn find_plan_sources(server: &GithubServer, run: &LoadedRun) -> Result<BTreeMap<String, PlanSource>, ApiError> {
    let mut sources = BTreeMap::new();
    let mut plans: BTreeMap<&str, LoadedRun> = BTreeMap::new();
    for stack in run.dispatches.iter().flat_map(|dispatch| &dispatch.stacks) {
        let Some(id) = stack.plan_run_id.as_deref() else { continue };
        if !plans.contains_key(id)
            && let Some(plan) = server.store.run(id)?
        {
            plans.insert(id, LoadedRun::load(&*server.store, &server.database, plan)?);
        }
        let Some(plan) = plans.get(id) else { continue };
        let outcome = plan.outcome(&stack.key).cloned();
        let workflow_run = plan.workflow_run(&stack.key);
        sources.insert(stack.key.clone(), PlanSource { outcome, workflow_run, run: id.to_owned(), access: None });
    }
    Ok(sources)
}

/// A run in the form for runners.
fn run_to_json(run: &LoadedRun, plans: &BTreeMap<String, PlanSource>) -> Value {
    let row = &run.run;
    let stacks = run.stacks.iter().map(|stack| {
        let outcome = run.outcome(&stack.stack);
        let plan = plans.get(&stack.stack);
        let artifact = plan.and_then(|plan| plan.outcome.as_ref()?.file.clone());
        let access = plan.and_then(|plan| plan.access.as_ref());
        json!({
            "key": stack.stack,
            "status": stack.state.word(),
            "wave": stack.wave,
            "environment": stack.environment,
            "lock": (row.mode == StackRunMode::Apply).then_some(&row.id),
            "plan_artifact": artifact.or_else(|| outcome.and_then(|outcome| outcome.file.clone())),
            "plan_workflow_run": plan.and_then(|plan| plan.workflow_run),
            "plan_key": access.and_then(|access| access.key.as_ref()).map(|key| key.as_str()),
            "approved": access.map(|access| &access.approved),
            "summary": outcome.map(|outcome| json!(outcome.summary)),
        })
    });
    let waves = run.stacks.iter().map(|stack| stack.wave + 1).max().unwrap_or(0);
    let current = run.stacks.iter().filter(|stack| !stack.state.is_settled()).map(|stack| stack.wave).min();
    json!({
        "id": row.id,
        "repo": row.repo,
        "sha": row.commit,
        "pr_number": row.pull_request(),
        "mode": row.mode.word(),
        "status": row.state.word(),
        "merged": run.applies_merge(),
        "waves": waves,
        "current_wave": current,
        "stacks": stacks.collect::<Vec<_>>(),
    })
}

fn respond(value: &Value) -> ApiResult {
    Ok(ApiResponse(PlainValue::from_serialize(value)))
}

/// `POST /v1/runs`: a job begins.
///
/// # Errors
/// The job does not belong to the run, or must not begin.
pub async fn register(state: Arc<GithubApi>, call: RunnerCall, request: RegisterRequest) -> ApiResult {
    let head = request.sha.clone();
    let begin = move |state: &GithubApi| {
        let runner = Runner::open(state, &call)?;
        match (runner.claims.pull_request(), &request.run_id) {
            (_, Some(id)) => {
                let stack = request.stack.as_deref().ok_or_else(|| ApiError::invalid("`stack` is missing"))?;
                let (run, dispatch) = runner.find_run(id, None)?;
                runner.begin_job(&run, dispatch.as_ref(), stack)?;
                let instructions = runner.instruct(&run, stack)?;
                respond_with_run(runner.server, run, &request.sha, instructions).map(Ok)
            }
            (Some(number), None) => {
                runner.server.request_job(runner.repo.id, number, &QueueJob::Look)?;
                Ok(Err((runner.repo.id, number)))
            }
            (None, None) => Err(ApiError::invalid("`run_id` is missing")),
        }
    };
    let pull = match state.clone().run_blocking(begin).await? {
        Ok(response) => return Ok(response),
        Err(pull) => pull,
    };
    // Each look is short, so that waiting jobs do not hold up other requests.
    let begun = clock::instant();
    while begun.elapsed() < PATIENCE {
        let head = head.clone();
        let look = move |state: &GithubApi| {
            let server = &state.server;
            let run = find_plan_run(server, pull, &head)?;
            run.map(|run| respond_with_run(server, run, &head, None)).transpose()
        };
        if let Some(response) = state.clone().run_blocking(look).await? {
            return Ok(response);
        }
        tokio::time::sleep(LOOK).await;
    }
    Err(ApiError::conflict("superseded", "the pull request has another commit now"))
}

/// The answer to a job that may begin.
fn respond_with_run(
    server: &GithubServer,
    run: StackRunRow,
    revision: &str,
    instructions: Option<JobInstructions>,
) -> ApiResult {
    if run.state == StackRunState::Superseded || run.commit.as_deref() != Some(revision) {
        return Err(ApiError::conflict("superseded", "the pull request has another commit now"));
    }
    let run = LoadedRun::load(&*server.store, &server.database, run)?;
    let mut value = run_to_json(&run, &find_plan_sources(server, &run)?);
    if run.run.mode != StackRunMode::Drift {
        value["plan_recipient"] = json!(plan_keys::find_recipient(server, &run.run.id)?);
    }
    respond(
        &json!({ "run_id": run.run.id, "status": run.run.state.word(), "existing": true, "run": value, "instructions": instructions }),
    )
}

/// `GET /v1/runs/ID` for a job.
///
/// # Errors
/// The job does not belong to the run.
pub fn get_run(state: &GithubApi, call: RunnerCall, id: String) -> ApiResult {
    let runner = Runner::open(state, &call)?;
    let (run, dispatch) = runner.find_run(&id, None)?;
    let may_apply = run.mode == StackRunMode::Apply && runner.check_may_begin(&run, dispatch.as_ref()).is_ok();
    let run = runner.load(run)?;
    let mut sources = find_plan_sources(runner.server, &run)?;
    for stack in dispatch.iter().filter(|_| may_apply).flat_map(|dispatch| &dispatch.stacks) {
        let Some(source) = sources.get_mut(&stack.key) else { continue };
        let key = plan_keys::find_identity(runner.server, &source.run)?;
        let approved = describe_approved(runner.server, &run.run, &stack.key, source.outcome.as_ref())?;
        source.access = Some(PlanAccess { key, approved });
    }
    respond(&run_to_json(&run, &sources))
}

/// `POST /v1/runs/ID/graph`: a job of a pull request asks which stacks it must plan. The server's own graph decides.
///
/// # Errors
/// The job does not belong to the run.
pub fn put_graph(state: &GithubApi, call: RunnerCall, id: String) -> ApiResult {
    let runner = Runner::open(state, &call)?;
    let (run, _) = runner.find_run(&id, None)?;
    runner.check_may_begin(&run, None)?;
    let head = run.commit.clone().unwrap_or_default();
    let number = run.pull_request().unwrap_or_default();
    let change = pull_rows::find_change(&runner.server.database, runner.repo.id, number, &head)?;
    let change = change.map(|row| row.change).unwrap_or_default();
    let keys: Vec<String> = change.stacks.iter().map(|stack| stack.key.clone()).collect();
    dispatches::add_foreign_jobs(&runner.server.database, &run.id, &keys, runner.claims.workflow_run())?;
    runner.server.request_progress(runner.repo.id, WorkScope::from_pull(run.pull_request()), clock::now())?;
    respond(&change_to_json(&run.id, &change, &head))
}

fn change_to_json(run: &str, change: &ResolvedChange, head: &str) -> Value {
    let mut waves = vec![Vec::new(); change.wave_count()];
    for stack in &change.stacks {
        if let Some(wave) = waves.get_mut(stack.wave as usize) {
            wave.push(&stack.key);
        }
    }
    let matrix = change.stacks.iter().map(|stack| {
        json!({
            "stack": stack.path,
            "key": stack.key,
            "instance": stack.instance,
            "workspace": stack.workspace,
            "environment": "default",
            "wave": stack.wave,
            "tool": stack.tool,
            "tool_version": stack.tool_version,
            "plan_output": stack.plan_output,
            "sha": head,
        })
    });
    json!({
        "run_id": run,
        "affected": change.stacks,
        "waves": waves,
        "matrix": { "include": matrix.collect::<Vec<_>>() },
        "warnings": change.notes,
        "cycles": [],
        "external": [],
        "cached": true,
    })
}

/// `POST /v1/runs/ID/stacks/KEY/heartbeat`
///
/// # Errors
/// The job does not belong to the run.
pub fn put_heartbeat(state: &GithubApi, call: RunnerCall, (id, key): (String, String)) -> ApiResult {
    let runner = Runner::open(state, &call)?;
    let (run, _) = runner.find_run(&id, Some(&key))?;
    dispatches::put_phase(&runner.server.database, &id, &key, JobPhase::Running, None)?;
    let stops = run.state == StackRunState::Superseded && run.mode != StackRunMode::Apply;
    respond(&json!({ "stop": stops }))
}

/// `POST /v1/runs/ID/stacks/KEY/result`
///
/// # Errors
/// The job does not belong to the run, or the stack has another result.
pub fn put_result(state: &GithubApi, call: RunnerCall, (id, key): (String, String), result: JobResult) -> ApiResult {
    let runner = Runner::open(state, &call)?;
    let server = runner.server;
    let (run, _) = runner.find_run(&id, Some(&key))?;
    if run.state == StackRunState::Superseded && run.mode != StackRunMode::Apply {
        return Err(ApiError::conflict("superseded", "the pull request has a newer commit"));
    }
    let lost = || ApiError::not_found(format!("run `{id}` has no stack `{key}`"));
    let stack = server.store.stacks(&id)?.into_iter().find(|stack| stack.stack == key).ok_or_else(lost)?;
    if runner.claims.pull_request().is_some() {
        let keys = std::slice::from_ref(&key);
        dispatches::add_foreign_jobs(&server.database, &id, keys, runner.claims.workflow_run())?;
    }
    let redact = |text: Option<String>| text.map(|text| server.redactor.redact_text(&text));
    let artifact = result
        .plan_artifact
        .clone()
        .or_else(|| Some(stack_key::format_artifact_name(&key, Some(run.commit.as_deref()?))));
    let result = JobResult {
        plan_text: redact(result.plan_text),
        error_text: redact(result.error_text),
        log: redact(result.log),
        details: OutcomeDetails { applied_plan: redact(result.details.applied_plan), ..result.details },
        plan_artifact: artifact,
        ..result
    };
    let stored = dispatches::put_result(&server.database, &id, &key, runner.claims.attempt(), &result)?;
    if stored == ResultStored::Conflict {
        return Err(ApiError::conflict("conflict", format!("`{key}` has another result in this run")));
    }
    if stored == ResultStored::New {
        note_unsaved_state(server, &runner.repo, &run, &key, &result)
            .map_err(|error| ApiError::unavailable(error.to_string()))?;
    }
    server.request_progress(runner.repo.id, WorkScope::from_pull(run.pull_request()), clock::now())?;
    respond(&json!({ "key": key, "status": result.status, "wave": stack.wave, "environment": stack.environment }))
}

/// `POST /v1/runs/ID/stacks/KEY/checks/NAME`
///
/// # Errors
/// The job does not belong to the run, or the status is unknown.
pub fn put_check(
    state: &GithubApi,
    call: RunnerCall,
    (id, key, name): (String, String, String),
    request: CheckRequest,
) -> ApiResult {
    let runner = Runner::open(state, &call)?;
    let server = runner.server;
    let (run, _) = runner.find_run(&id, Some(&key))?;
    let status = StackCheckState::of(&request.status);
    let status = status.ok_or_else(|| ApiError::invalid("`status` is not one of pass, warn, fail"))?;
    if RESERVED.contains(&name.trim()) || name.len() > LONGEST_NAME || name.contains(char::is_control) {
        return Err(ApiError::invalid("this cannot be the name of a check"));
    }
    let check = StackCheck {
        run: id,
        stack: key,
        name,
        state: status,
        summary: server.redactor.redact_text(&request.summary),
        details: server.redactor.redact_text(&request.details),
        url: request.details_url.filter(|url| url.starts_with("https://")),
        who: "runner".to_owned(),
        at: clock::now(),
    };
    server.store.put_check(&check)?;
    server.request_progress(runner.repo.id, WorkScope::from_pull(run.pull_request()), clock::now())?;
    respond(&json!({ "name": check.name, "status": status.word(), "summary": check.summary }))
}
