//! The routes of the server, authentication, and the headers of all responses.

use super::login_routes::{WRONG, find_login_path, get_app, get_login, has_session, log_in, log_out};
use super::server_state::ServerState;
use super::{metrics, module_routes, node_routes, node_run_routes, overview, repo_scope, run_routes, stack_routes};
use axum::extract::{FromRequestParts, Request, State};
use axum::http::{Method, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{MethodRouter, get};
use axum::{Extension, Router};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use suil_base::core::PlainValue;
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::http::headers::set_headers;
use suil_github::server::authentication::{ApiCaller, VisibleRepos};
use suil_github::server::{authentication, github_routes, served_graphs};

pub fn build_router(server: Arc<ServerState>) -> Router {
    let open = Router::new()
        .route("/healthz", get(get_health))
        .route("/readyz", get(metrics::check_ready))
        .route("/login", get(get_login).post(log_in))
        .route("/logout", axum::routing::post(log_out));
    let closed = Router::new()
        .route("/", get(get_app))
        .route("/metrics", get(metrics::get_metrics))
        .route("/v1/me", get(get_login_state))
        .route("/v1/overview", get_blocking(overview::get_overview))
        .route("/v1/repos", get_blocking(stack_routes::list_repos))
        .route("/v1/repos/{owner}/{name}", get_blocking(stack_routes::get_repo))
        .route("/v1/repos/{owner}/{name}/graph", get_blocking(stack_routes::get_graph))
        .route("/v1/repos/{owner}/{name}/stacks", get_blocking(stack_routes::list_stacks))
        .route("/v1/repos/{owner}/{name}/runs", get_blocking(run_routes::list_repo_runs))
        .route("/v1/runs", get_blocking(run_routes::list_runs))
        .route("/v1/runs/{id}", get(run_routes::get_run))
        .route("/v1/runs/{id}/stacks/{key}/plan", get_blocking(run_routes::get_plan_text))
        .route("/v1/stacks/{id}", get_blocking(stack_routes::get_stack))
        .route("/v1/stacks/{id}/runs", get_blocking(run_routes::list_runs_of_stack))
        .route("/v1/locks", get_blocking(stack_routes::list_locks))
        .route("/v1/drift", get_blocking(stack_routes::list_drift))
        .route("/v1/modules", get_blocking(module_routes::list_modules))
        .route("/v1/modules/{id}", get_blocking(module_routes::get_module))
        .route("/v1/audit", get_blocking(run_routes::list_audit))
        .route("/v1/nodes", get_blocking(node_routes::list_nodes))
        .route("/v1/nodes/{name}", get_blocking(node_routes::get_node))
        .route("/v1/nodes/{name}/modules", get_blocking(node_routes::list_node_modules))
        .route("/v1/nodes/{name}/values/{key}", get_blocking(node_routes::explain_node_value))
        .route("/v1/node-runs", get_blocking(node_run_routes::list_host_runs))
        .route("/v1/node-runs/{id}", get_blocking(node_run_routes::get_host_run))
        .route("/v1/node-runs/{id}/groups", get_blocking(node_run_routes::list_run_groups))
        .layer(from_fn_with_state(server.clone(), repo_scope::limit_to_repository));
    let [github_open, github_closed] = server.github_api.clone().map(github_routes::build_routes).unwrap_or_default();
    let (open, closed) = (open.merge(github_open), closed.merge(github_closed));
    let closed = closed.layer(from_fn_with_state(server.clone(), authenticate_request));
    let lost = async || ApiError::not_found("this address does not exist");
    open.merge(closed)
        .fallback(lost)
        .method_not_allowed_fallback(async || ApiError::read_only())
        .layer(from_fn_with_state(server.clone(), check_host_and_set_headers))
        .with_state(server)
}

/// A GET route whose handler reads files or the store, and therefore runs on a separate thread. `Parts` is what the
/// handler needs from the request: one extractor, such as `QueryParams`, or a tuple of them.
fn get_blocking<Parts, Answer>(
    handler: fn(&Arc<ServerState>, Parts) -> Result<Answer, ApiError>,
) -> MethodRouter<Arc<ServerState>>
where
    Parts: FromRequestParts<Arc<ServerState>> + Send + 'static,
    Answer: IntoResponse + Send + 'static,
{
    get(move |State(server): State<Arc<ServerState>>, parts: Parts| {
        server.run_blocking(move |server| handler(server, parts))
    })
}

/// Refuses unknown host names, and sets the headers of every response.
async fn check_host_and_set_headers(State(server): State<Arc<ServerState>>, request: Request, next: Next) -> Response {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    let response = match host.is_some_and(|host| is_own_host(host, &server.names)) {
        true => next.run(request).await,
        false => {
            ApiError::forbidden("this host name is not allowed; `suil serve --host NAME` allows it").into_response()
        }
    };
    server.count_response(response.status());
    set_headers(response).await
}

/// True for an address, for `localhost`, and for the configured names. Another website can point its own name at this
/// server, but not one of these.
fn is_own_host(host: &str, names: &[String]) -> bool {
    if host.parse::<SocketAddr>().is_ok() || host.parse::<IpAddr>().is_ok() {
        return true;
    }
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|b| b.is_ascii_digit()) => name,
        _ => host,
    };
    let name = name.strip_suffix('.').unwrap_or(name);
    let bare = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    bare.is_some_and(|address| address.parse::<IpAddr>().is_ok())
        || name.eq_ignore_ascii_case("localhost")
        || names.iter().any(|own| own.eq_ignore_ascii_case(name))
}

/// Accepts requests with the token or a session.
async fn authenticate_request(State(server): State<Arc<ServerState>>, request: Request, next: Next) -> Response {
    let bearer = request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let bearer = bearer.map(|bearer| bearer.split_once(' ').unwrap_or_default());
    let bearer =
        bearer.map(|(scheme, word)| if scheme.eq_ignore_ascii_case("bearer") { word.trim() } else { "" }.to_owned());
    let (request, next) = match server.github() {
        Some(github) => match authentication::authenticate_caller(github, bearer.as_deref(), request, next).await {
            Ok(response) => return response,
            Err(rest) => rest,
        },
        None => (request, next),
    };
    if let Some(word) = bearer {
        if server.token.as_ref().is_some_and(|token| token.matches(&word)) && is_reading(request.method()) {
            return next.run(request).await;
        }
        tokio::time::sleep(WRONG).await;
        return ApiError::unauthorized().into_response();
    }
    if server.token.as_ref().is_some_and(|token| has_session(token, request.headers())) && is_reading(request.method())
    {
        return next.run(request).await;
    }

    // The page has no data, so a browser gets it without a session. Only its script can take the address behind `#` along
    // to the login. Its requests also have the cookie that a link from another site lacks.
    let accepted = request.headers().get(header::ACCEPT).and_then(|types| types.to_str().ok());
    match request.uri().path() {
        "/" if accepted.is_some_and(|types| types.contains("text/html")) => next.run(request).await,
        "/" => Redirect::to(find_login_path(&server)).into_response(),
        _ => ApiError::unauthorized().into_response(),
    }
}

/// Succeeds while the server runs. A GitHub server answers in JSON, as Stackorder does.
async fn get_health(State(server): State<Arc<ServerState>>) -> Response {
    match server.github() {
        Some(_) => ApiResponse(PlainValue::from_iter([("ok", PlainValue::from(true))])).into_response(),
        None => "ok\n".into_response(),
    }
}

/// The token and its sessions are only for reading.
fn is_reading(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD)
}

/// Tells whether the server requires a token, who signed in, and which repositories the caller may see.
async fn get_login_state(
    State(server): State<Arc<ServerState>>,
    visible: VisibleRepos,
    caller: Option<Extension<ApiCaller>>,
) -> ApiResult {
    let list = move |server: &Arc<ServerState>| {
        Ok(server.github().map(|github| served_graphs::list_visible(github, &visible)).transpose()?)
    };
    let repos = server.clone().run_blocking(list).await?;
    let repos = repos.map(|repos| repos.into_iter().map(|repo| PlainValue::from(repo.name)).collect::<PlainValue>());
    let user = caller.filter(|caller| caller.is_user()).map(|caller| caller.name().to_owned());
    Ok(ApiResponse(PlainValue::from_iter([
        ("token", PlainValue::from(server.token.is_some() || server.github().is_some())),
        ("login", PlainValue::from(user)),
        ("github", PlainValue::from(server.github().map(|github| github.settings.web_url.clone()))),
        ("repos", PlainValue::from(repos)),
    ])))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_localhost_and_the_given_names_are_own_and_no_other_is() {
        let names = ["suil.example.com".to_owned()];
        for own in [
            "127.0.0.1:8420",
            "127.0.0.1",
            "[::1]:8420",
            "[::1]",
            "localhost",
            "LOCALHOST:1",
            "localhost.",
            "192.0.2.7:80",
            "suil.example.com",
            "Suil.Example.com:443",
        ] {
            assert!(is_own_host(own, &names), "{own}");
        }
        for strange in [
            "",
            "evil.example",
            "localhost.evil.example",
            "127.0.0.1.evil.example:8420",
            "suil.example.com.evil",
            "a:b",
            "[x]",
        ] {
            assert!(!is_own_host(strange, &names), "{strange}");
        }
    }
}
