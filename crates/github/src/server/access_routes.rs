//! The routes about who may do what: the rules of a repository, and keys for programs.

use super::authentication::{ApiCaller, VisibleRepos, require_scope};
use super::github_api::GithubApi;
use super::github_routes::{Caller, MAX_REQUEST, read_json, respond};
use super::served_graphs::{find_visible, read_graph};
use crate::http::api_response::{ApiError, ApiResponse, ApiResult};
use crate::http::pagination::PathParams;
use crate::store::github_server::GithubServer;
use crate::store::repositories::find_repository_by_name;
use crate::store::server_keys::{Scope, ServerKey, create_key, list_keys, revoke_key};
use axum::body::Body;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::PlainValue;
use suil_terraform::graph::StackRunPolicy;

/// The rules for the stacks of one environment.
#[derive(Default, Serialize)]
struct EnvironmentAccess {
    stacks: usize,
    /// The teams that may apply all or some of them; empty for everyone who may push.
    teams: BTreeSet<String>,
}

/// The rules of a repository, and the permission of the caller.
#[derive(Serialize)]
struct RepositoryAccess<'a> {
    repo: &'a str,
    rules: &'a StackRunPolicy,
    environments: BTreeMap<&'a str, EnvironmentAccess>,
    /// `admin`, `write`, `read` or `none` at GitHub; `null` for a program.
    permission: Option<String>,
}

pub async fn get_access(
    State(api): State<Arc<GithubApi>>,
    caller: Caller,
    visible: VisibleRepos,
    PathParams((owner, name)): PathParams<(String, String)>,
) -> ApiResult {
    api.run_blocking(move |api| {
        let github = &api.server;
        let name = (owner != "-").then(|| format!("{owner}/{name}"));
        let repo = find_visible(github, &visible, name.as_deref())?;
        let graph = read_graph(github, &repo, None)?;
        let mut environments: BTreeMap<&str, EnvironmentAccess> = BTreeMap::new();
        for stack in graph.stacks.iter().filter(|stack| !stack.external) {
            let access = environments.entry(&stack.environment).or_default();
            access.stacks += 1;
            access.teams.extend(stack.config.allowed_teams.iter().cloned());
        }
        let permission = match caller.as_deref() {
            Some(ApiCaller::User(user)) => Some(find_permission(github, &repo.name, &user.login)?),
            _ => None,
        };
        let access = RepositoryAccess { repo: &repo.name, rules: &graph.policy, environments, permission };
        Ok(ApiResponse(PlainValue::from_serialize(&access)))
    })
    .await
}

/// The permission of a user at GitHub.
fn find_permission(server: &GithubServer, repo: &str, login: &str) -> Result<String, ApiError> {
    let Some(repo) = find_repository_by_name(&server.database, repo)? else { return Ok("none".to_owned()) };
    server.api(&repo).permission(login).map_err(|error| ApiError::unavailable(error.to_string()))
}

/// Refuses a caller who may not manage a key for these repositories. People need the permission `admin` in each of them.
fn require_manager(server: &GithubServer, caller: &Caller, repos: &[String]) -> Result<(), ApiError> {
    let Some(ApiCaller::User(user)) = caller.as_deref() else {
        return require_scope(caller.as_deref(), Scope::Admin, None);
    };
    for repo in repos {
        let is_visible = user.repos.iter().any(|own| own.eq_ignore_ascii_case(repo));
        if !is_visible || find_permission(server, repo, &user.login)? != "admin" {
            return Err(ApiError::forbidden(format!("you do not administer `{repo}` at GitHub")));
        }
    }
    match repos {
        [] => Err(ApiError::forbidden("a key for all repositories is made with `suil serve keys create`")),
        _ => Ok(()),
    }
}

pub async fn get_keys(State(api): State<Arc<GithubApi>>, caller: Caller) -> ApiResult {
    if !caller.as_deref().is_some_and(ApiCaller::is_user) {
        require_scope(caller.as_deref(), Scope::Admin, None)?;
    }
    api.run_blocking(move |api| {
        let github = &api.server;
        let mut keys = list_keys(&github.database)?;
        keys.retain(|key| require_manager(github, &caller, &key.repos).is_ok());
        let keys: PlainValue = keys.iter().map(PlainValue::from_serialize).collect();
        Ok(ApiResponse(PlainValue::from_iter([("keys", keys)])))
    })
    .await
}

#[derive(Deserialize)]
struct NewKey {
    name: String,
    #[serde(default)]
    scopes: Vec<String>,
    #[serde(default)]
    repos: Vec<String>,
}

pub async fn post_key(State(api): State<Arc<GithubApi>>, caller: Caller, body: Body) -> Result<Response, ApiError> {
    let new: NewKey = read_json(body, MAX_REQUEST).await?;
    let scopes = new.scopes.iter().map(|word| {
        Scope::of(word).ok_or_else(|| ApiError::invalid("`scopes` are read, plan, apply, unlock and admin"))
    });
    let scopes = scopes.collect::<Result<Vec<_>, _>>()?;
    if new.name.trim().is_empty() {
        return Err(ApiError::invalid("`name` is empty"));
    }
    let created = api.run_blocking(move |api| {
        let github = &api.server;
        require_manager(github, &caller, &new.repos)?;
        Ok(create_key(&github.database, &new.name, &scopes, &new.repos)?)
    });
    let (key, secret) = created.await?;
    let mut value = PlainValue::from_serialize(&key);
    value.set("key", secret);
    Ok(respond(StatusCode::CREATED, value))
}

pub async fn delete_key(
    State(api): State<Arc<GithubApi>>,
    caller: Caller,
    PathParams(id): PathParams<String>,
) -> ApiResult {
    api.run_blocking(move |api| {
        let github = &api.server;
        let known = list_keys(&github.database)?.into_iter().find(|key| key.id == id);
        let repos = known.as_ref().map(|key: &ServerKey| key.repos.as_slice()).unwrap_or_default();
        require_manager(github, &caller, repos)?;
        match known.is_some() && revoke_key(&github.database, &id)? {
            true => Ok(ApiResponse(PlainValue::from_iter([("revoked", PlainValue::from(true))]))),
            false => Err(ApiError::not_found("this key does not exist")),
        }
    })
    .await
}
