//! The routes of a GitHub server that change something: webhooks, runners, keys, locks, drift.

use super::authentication::{ApiCaller, find_session_id, require_scope};
use super::github_api::GithubApi;
use super::manual_runs::{ManualRunRequest, begin_manual_run, put_manual_result};
use super::runner_api::{self, CheckRequest, RegisterRequest, RunnerCall};
use super::webhooks::{MAX_BODY, WebhookAnswer, WebhookHeaders, receive_webhook};
use super::{access_routes, sign_in};
use crate::api::repository::Repository;
use crate::http::api_response::{ApiError, ApiResponse, ApiResult};
use crate::http::headers::find_cookie;
use crate::http::pagination::{PathParams, QueryParams};
use crate::job::job_result::JobResult;
use crate::store::github_server::GithubServer;
use crate::store::queue_job::{QueueJob, QueuedCommand, WorkScope};
use crate::store::repositories::find_repository_by_name;
use crate::store::server_keys::Scope;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{delete, get, post};
use axum::{Extension, Router};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use suil_base::core::{PlainValue, clock};
use suil_terraform::store::StackRunRow;

/// The largest result of a stack, and the largest graph.
const MAX_RESULT: usize = 8 * 1024 * 1024;
const MAX_GRAPH: usize = 8 * 1024 * 1024;
/// The largest other request.
pub const MAX_REQUEST: usize = 64 * 1024;

/// A program or a user.
pub type Caller = Option<Extension<ApiCaller>>;
type Runner = Option<Extension<RunnerCall>>;

/// Returns the routes that everyone may call, and those that need credentials.
pub fn build_routes<S>(api: Arc<GithubApi>) -> [Router<S>; 2] {
    let open = Router::new()
        .route("/webhooks/github", post(post_webhook))
        .route("/auth/login", get(get_sign_in))
        .route("/auth/callback", get(get_sign_in_end))
        .route("/auth/logout", post(post_sign_out));
    let closed = Router::new()
        .route("/v1/queue", get(get_queue))
        .route("/v1/repos/{owner}/{name}/access", get(access_routes::get_access))
        .route("/v1/keys", get(access_routes::get_keys).post(access_routes::post_key))
        .route("/v1/keys/{id}", delete(access_routes::delete_key))
        .route("/v1/unlock", post(post_unlock))
        .route("/v1/drift", post(post_drift))
        .route("/v1/runs", post(post_run))
        .route("/v1/runs/{id}/rerun", post(async |state, caller, id| post_command(state, caller, id, "plan").await))
        .route("/v1/runs/{id}/apply", post(async |state, caller, id| post_command(state, caller, id, "apply").await))
        .route("/v1/runs/{id}/resume", post(async |state, caller, id| post_command(state, caller, id, "resume").await))
        .route("/v1/runs/{id}/cancel", post(async |state, caller, id| post_command(state, caller, id, "cancel").await))
        .route("/v1/runs/{id}/graph", post(post_graph))
        .route("/v1/runs/{id}/stacks/{key}/heartbeat", post(post_heartbeat))
        .route("/v1/runs/{id}/stacks/{key}/result", post(post_result))
        .route("/v1/runs/{id}/stacks/{key}/checks/{name}", post(post_check));
    [open.with_state(api.clone()), closed.with_state(api)]
}

async fn read_body(body: Body, most: usize) -> Result<Bytes, ApiError> {
    to_bytes(body, most).await.map_err(|_| ApiError::too_large())
}

/// Reads the body of a request.
///
/// # Errors
/// It is too large, or has another form.
pub async fn read_json<T: DeserializeOwned>(body: Body, most: usize) -> Result<T, ApiError> {
    let bytes = read_body(body, most).await?;
    serde_json::from_slice(&bytes).map_err(|e| ApiError::invalid(format!("the body is not valid: {e}")))
}

async fn post_webhook(State(api): State<Arc<GithubApi>>, headers: HeaderMap, body: Body) -> Result<Response, ApiError> {
    let body = read_body(body, MAX_BODY).await?;
    let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).map(str::to_owned);
    let headers = WebhookHeaders {
        event: header("x-github-event"),
        delivery: header("x-github-delivery"),
        signature: header("x-hub-signature-256"),
    };
    let answer = api.run_blocking(move |api| receive_webhook(&api.server, &headers, &body)).await?;
    let (status, key, value) = match answer {
        WebhookAnswer::Ping => (StatusCode::OK, "ok", true),
        WebhookAnswer::Queued(is_new) => (StatusCode::ACCEPTED, "queued", is_new),
    };
    Ok(respond(status, PlainValue::from_iter([(key, PlainValue::from(value))])))
}

pub fn respond(status: StatusCode, value: PlainValue) -> Response {
    let mut response = ApiResponse(value).into_response();
    *response.status_mut() = status;
    response
}

async fn get_queue(State(api): State<Arc<GithubApi>>) -> ApiResult {
    let counts = api.run_blocking(|api| Ok(api.server.queue.count()?)).await?;
    Ok(ApiResponse(PlainValue::from_iter([
        ("events", PlainValue::from(counts.events)),
        ("jobs", PlainValue::from(counts.jobs)),
        ("running", PlainValue::from(counts.running)),
    ])))
}

/// Finds a repository for a caller.
fn find_repo(
    server: &GithubServer,
    caller: Caller,
    scope: Scope,
    name: &str,
) -> Result<(Repository, String), ApiError> {
    require_scope(caller.as_deref(), scope, Some(name))?;
    let found = find_repository_by_name(&server.database, name)?;
    let repo = found.ok_or_else(|| ApiError::not_found("this repository does not exist"))?;
    let caller = caller.as_deref();
    if let Some(ApiCaller::User(user)) = caller
        && !server.api(&repo).may_push(&user.login).map_err(|error| ApiError::unavailable(error.to_string()))?
    {
        return Err(ApiError::forbidden("you may not push to this repository"));
    }
    Ok((repo, caller.map(|caller| caller.name().to_owned()).unwrap_or_default()))
}

#[derive(Deserialize)]
struct UnlockRequest {
    repo: String,
    stack_key: String,
    #[serde(default)]
    reason: String,
}

async fn post_unlock(State(api): State<Arc<GithubApi>>, caller: Caller, body: Body) -> ApiResult {
    require_scope(caller.as_deref(), Scope::Unlock, None)?;
    let request: UnlockRequest = read_json(body, MAX_REQUEST).await?;
    api.run_blocking(move |api| {
        let github = &api.server;
        let (repo, who) = find_repo(github, caller, Scope::Unlock, &request.repo)?;
        let locks = github.store.locks()?.into_iter();
        let own = locks.filter(|lock| lock.repo.eq_ignore_ascii_case(&repo.name) && lock.stack == request.stack_key);
        let own: Vec<_> = own.collect();
        for lock in &own {
            let is_active = |run: &StackRunRow| run.pull_request().is_some() && run.state.is_active();
            if github.store.run(&lock.run)?.as_ref().is_some_and(is_active) {
                return Err(ApiError::conflict("in_flight", "its apply is still running"));
            }
        }
        let released = github.store.unlock(&own, &who, &request.reason)?;
        for lock in &released {
            let run = github.store.run(&lock.run)?;
            if let Some(number) = run.and_then(|run| run.pull_request()) {
                let text = crate::pull::markdown::code_span(&lock.stack);
                let reason = if request.reason.is_empty() {
                    String::new()
                } else {
                    format!(": {}", crate::pull::markdown::code_span(&request.reason))
                };
                let text = format!("**Unlocked**\n\n- {text} by {}{reason}\n", crate::pull::markdown::code_span(&who));
                github.request_job(repo.id, number, &QueueJob::Reply(text))?;
            }
        }
        Ok(ApiResponse(PlainValue::from_iter([("released", PlainValue::from(!released.is_empty()))])))
    })
    .await
}

/// Does for the pull request of a run what a comment would do. The answer is a comment there.
async fn post_command(
    State(api): State<Arc<GithubApi>>,
    caller: Caller,
    PathParams(id): PathParams<String>,
    verb: &'static str,
) -> Result<Response, ApiError> {
    let scope = if verb == "plan" { Scope::Plan } else { Scope::Apply };
    require_scope(caller.as_deref(), scope, None)?;
    api.run_blocking(move |api| {
        let github = &api.server;
        let lost = || ApiError::not_found(format!("run `{id}` does not exist"));
        let run = github.store.run(&id)?.ok_or_else(lost)?;
        require_scope(caller.as_deref(), scope, Some(&run.repo)).map_err(|_| lost())?;
        let (repo, who) = find_repo(github, caller.clone(), scope, &run.repo)?;
        let Some(number) = run.pull_request() else {
            return Err(ApiError::invalid("the run belongs to no pull request"));
        };
        let is_program = caller.is_some_and(|caller| !caller.is_user());
        let command = QueuedCommand { verb: verb.to_owned(), keys: Vec::new(), who, is_program, commit: run.commit };
        github.request_job(repo.id, number, &QueueJob::Command(command))?;
        Ok(respond(StatusCode::ACCEPTED, PlainValue::from_iter([("queued", PlainValue::from(true))])))
    })
    .await
}

/// A cookie that no script can read.
fn format_cookie(server: &GithubServer, name: &str, value: &str, seconds: i64) -> String {
    let secure = if server.settings.base_url.starts_with("https://") { "; Secure" } else { "" };
    let name = sign_in::name_cookie(server, name);
    format!("{name}={value}; Path=/; HttpOnly; SameSite=Lax; Max-Age={seconds}{secure}")
}

async fn get_sign_in(State(api): State<Arc<GithubApi>>, asked: QueryParams) -> Result<Response, ApiError> {
    let next = asked.get("next").cloned().unwrap_or_else(|| "/".to_owned());
    api.run_blocking(move |api| {
        let github = &api.server;
        let (address, browser) = sign_in::begin(github, &next)?;
        let cookie = format_cookie(github, sign_in::STATE_COOKIE, &browser, 600);
        Ok(([(header::SET_COOKIE, cookie)], Redirect::to(&address)).into_response())
    })
    .await
}

async fn get_sign_in_end(
    State(api): State<Arc<GithubApi>>,
    headers: HeaderMap,
    asked: QueryParams,
) -> Result<Response, ApiError> {
    let field = |name: &str| asked.get(name).cloned().unwrap_or_default();
    let (code, state) = (field("code"), field("state"));
    let cookie_name = sign_in::name_cookie(&api.server, sign_in::STATE_COOKIE);
    let browser = find_cookie(&headers, &cookie_name).unwrap_or_default().to_owned();
    api.run_blocking(move |api| {
        let github = &api.server;
        let (session, next) = sign_in::finish(github, &code, &state, &browser)?;
        let cookie = format_cookie(github, sign_in::COOKIE, &session, sign_in::SESSION.num_seconds());
        Ok(([(header::SET_COOKIE, cookie)], Redirect::to(&next)).into_response())
    })
    .await
}

async fn post_sign_out(State(api): State<Arc<GithubApi>>, headers: HeaderMap) -> Result<Response, ApiError> {
    api.run_blocking(move |api| {
        let github = &api.server;
        if let Some(session) = find_session_id(github, &headers) {
            crate::store::login_rows::remove_session(&github.database, &session)?;
        }
        let cookie = format_cookie(github, sign_in::COOKIE, "", 0);
        Ok(([(header::SET_COOKIE, cookie)], Redirect::to("/login")).into_response())
    })
    .await
}

#[derive(Deserialize)]
struct DriftRequest {
    repo: String,
    #[serde(default)]
    stacks: Vec<String>,
}

async fn post_drift(State(api): State<Arc<GithubApi>>, caller: Caller, body: Body) -> Result<Response, ApiError> {
    require_scope(caller.as_deref(), Scope::Plan, None)?;
    let request: DriftRequest = read_json(body, MAX_REQUEST).await?;
    api.run_blocking(move |api| {
        let github = &api.server;
        let (repo, _) = find_repo(github, caller, Scope::Plan, &request.repo)?;
        github.queue.add_job(repo.id, WorkScope::DefaultBranch, &QueueJob::Drift(request.stacks), clock::now())?;
        Ok(respond(StatusCode::ACCEPTED, PlainValue::from_iter([("queued", PlainValue::from(true))])))
    })
    .await
}

fn require_runner(runner: Runner) -> Result<RunnerCall, ApiError> {
    runner.map(|runner| runner.0).ok_or_else(|| ApiError::forbidden("only a job of GitHub Actions can do this"))
}

/// A job registers, or a program with a key begins an apply that it does itself.
async fn post_run(
    State(api): State<Arc<GithubApi>>,
    runner: Runner,
    caller: Caller,
    body: Body,
) -> Result<Response, ApiError> {
    if let Some(call) = runner {
        let request: RegisterRequest = read_json(body, MAX_REQUEST).await?;
        return runner_api::register(api, call.0, request).await.map(IntoResponse::into_response);
    }
    require_scope(caller.as_deref(), Scope::Apply, None)?;
    let request: ManualRunRequest = read_json(body, MAX_REQUEST).await?;
    api.run_blocking(move |api| {
        let github = &api.server;
        let (repo, who) = find_repo(github, caller, Scope::Apply, &request.repo)?;
        let run = begin_manual_run(github, &repo, &who, &request)?;
        let answer = PlainValue::from_iter([
            ("run_id", PlainValue::from(&run.id)),
            ("status", run.state.word().into()),
            ("existing", false.into()),
            ("run", run.to_plain_value(&Vec::new())),
        ]);
        Ok(respond(StatusCode::CREATED, answer))
    })
    .await
}

async fn post_graph(
    State(api): State<Arc<GithubApi>>,
    runner: Runner,
    PathParams(id): PathParams<String>,
    body: Body,
) -> ApiResult {
    let call = require_runner(runner)?;
    read_body(body, MAX_GRAPH).await?;
    api.run_blocking(move |api| runner_api::put_graph(api, call, id)).await
}

async fn post_heartbeat(
    State(api): State<Arc<GithubApi>>,
    runner: Runner,
    PathParams(names): PathParams<(String, String)>,
) -> ApiResult {
    let call = require_runner(runner)?;
    api.run_blocking(move |api| runner_api::put_heartbeat(api, call, names)).await
}

async fn post_result(
    State(api): State<Arc<GithubApi>>,
    runner: Runner,
    caller: Caller,
    PathParams(names): PathParams<(String, String)>,
    body: Body,
) -> ApiResult {
    if let Some(call) = runner {
        let result: JobResult = read_json(body, MAX_RESULT).await?;
        return api.run_blocking(move |api| runner_api::put_result(api, call.0, names, result)).await;
    }
    require_scope(caller.as_deref(), Scope::Apply, None)?;
    let result: JobResult = read_json(body, MAX_RESULT).await?;
    api.run_blocking(move |api| {
        let (github, (id, key)) = (&api.server, names);
        let lost = || ApiError::not_found(format!("run `{id}` does not exist"));
        let run = github.store.run(&id)?.ok_or_else(lost)?;
        require_scope(caller.as_deref(), Scope::Apply, Some(&run.repo)).map_err(|_| lost())?;
        let caller = caller.as_deref().ok_or_else(ApiError::unauthorized)?;
        let stack = put_manual_result(github, caller, &run, &key, &result)?;
        Ok(ApiResponse(PlainValue::from_serialize(&stack)))
    })
    .await
}

async fn post_check(
    State(api): State<Arc<GithubApi>>,
    runner: Runner,
    PathParams(names): PathParams<(String, String, String)>,
    body: Body,
) -> ApiResult {
    let call = require_runner(runner)?;
    let request: CheckRequest = read_json(body, MAX_REQUEST).await?;
    api.run_blocking(move |api| runner_api::put_check(api, call, names, request)).await
}
