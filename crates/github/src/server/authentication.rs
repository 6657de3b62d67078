//! Recognises the callers of a GitHub server: programs with a key, jobs of GitHub Actions, users in a browser.

use super::runner_api::RunnerCall;
use super::sign_in::{self, SessionUser};
use crate::http::api_response::ApiError;
use crate::http::headers::find_cookie;
use crate::store::github_server::GithubServer;
use crate::store::server_keys::{Scope, ServerKey, find_key};
use aws_lc_rs::constant_time::verify_slices_are_equal;
use axum::extract::{FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use suil_base::core::Problem;
use zeroize::Zeroizing;

/// The start of every key.
const KEY: &str = "sk_";

/// A program with a key, or a user who signed in.
#[derive(Clone)]
pub enum ApiCaller {
    Program(ServerKey),
    User(SessionUser),
}

impl ApiCaller {
    /// The name for the audit.
    pub fn name(&self) -> &str {
        match self {
            ApiCaller::Program(key) => &key.name,
            ApiCaller::User(user) => &user.login,
        }
    }

    pub fn is_user(&self) -> bool {
        matches!(self, ApiCaller::User(_))
    }

    fn visible_repos(&self) -> VisibleRepos {
        let names = match self {
            ApiCaller::Program(key) if key.repos.is_empty() => return VisibleRepos(None),
            ApiCaller::Program(key) => &key.repos,
            ApiCaller::User(user) => &user.repos,
        };
        VisibleRepos(Some(Arc::new(names.iter().map(|name| name.to_lowercase()).collect())))
    }
}

/// The repositories that a caller may see, in lower case; `None` for all.
#[derive(Clone, Debug, Default)]
pub struct VisibleRepos(Option<Arc<BTreeSet<String>>>);

impl VisibleRepos {
    pub fn only(name: &str) -> VisibleRepos {
        VisibleRepos(Some(Arc::new([name.to_lowercase()].into())))
    }

    pub fn contains(&self, name: &str) -> bool {
        self.0.as_ref().is_none_or(|names| names.contains(&name.to_lowercase()))
    }

    /// The names for a query of the store; `None` for all.
    pub fn names(&self) -> Option<Vec<String>> {
        self.0.as_ref().map(|names| names.iter().cloned().collect())
    }
}

impl<S: Send + Sync> FromRequestParts<S> for VisibleRepos {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<VisibleRepos, Infallible> {
        Ok(parts.extensions.get::<VisibleRepos>().cloned().unwrap_or_default())
    }
}

/// True for a JSON web token.
fn is_web_token(word: &str) -> bool {
    word.split('.').count() == 3 && word.starts_with("ey")
}

/// The session id in the cookie.
pub fn find_session_id(server: &GithubServer, headers: &HeaderMap) -> Option<String> {
    find_cookie(headers, &sign_in::name_cookie(server, sign_in::COOKIE)).map(str::to_owned)
}

/// Answers a request with credentials of a GitHub server, and tells the route who calls. Returns the request if it has
/// none.
#[allow(clippy::result_large_err, reason = "the caller goes on with the request")]
pub async fn authenticate_caller(
    github: &Arc<GithubServer>,
    bearer: Option<&str>,
    mut request: Request,
    next: Next,
) -> Result<Response, (Request, Next)> {
    let is_reading = matches!(*request.method(), Method::GET | Method::HEAD);
    let server = github.clone();
    let found = match bearer {
        Some(word) if is_web_token(word) && request.uri().path().starts_with("/v1/runs") => {
            // Only the routes of runners verify the token. The others show nothing.
            request.extensions_mut().insert(VisibleRepos(Some(Arc::default())));
            request.extensions_mut().insert(RunnerCall(word.into()));
            return Ok(next.run(request).await);
        }
        Some(word) if word.starts_with(KEY) => {
            let secret = Zeroizing::new(word.to_owned());
            run(move || {
                let admin = server.settings.admin_key.as_ref().map(|key| key.as_str());
                Ok(find_key(&server.database, &secret, admin)?.map(ApiCaller::Program))
            })
            .await
        }
        Some(word) => {
            let wanted = github.settings.metrics_token.as_ref().filter(|_| request.uri().path() == "/metrics");
            return match wanted.is_some_and(|token| verify_slices_are_equal(token.as_bytes(), word.as_bytes()).is_ok())
            {
                true => Ok(next.run(request).await),
                false => Err((request, next)),
            };
        }
        None => {
            let Some(session) = find_session_id(github, request.headers()) else { return Err((request, next)) };
            let origin = request.headers().get(header::ORIGIN).and_then(|origin| origin.to_str().ok());
            // Another page must not act in the name of the user.
            if !is_reading && origin != Some(github.settings.base_url.as_str()) {
                return Ok(ApiError::forbidden("the request comes from another page").into_response());
            }
            let found = run(move || Ok(sign_in::find_user(&server, &session)?.map(ApiCaller::User))).await;
            match found {
                Ok(None) => return Err((request, next)),
                found => found,
            }
        }
    };
    Ok(match found {
        Ok(Some(caller)) => {
            request.extensions_mut().insert(caller.visible_repos());
            request.extensions_mut().insert(caller);
            next.run(request).await
        }
        Ok(None) => ApiError::unauthorized().into_response(),
        Err(problem) => ApiError::from(problem).into_response(),
    })
}

async fn run<T: Send + 'static>(work: impl FnOnce() -> Result<T, Problem> + Send + 'static) -> Result<T, Problem> {
    tokio::task::spawn_blocking(work).await.unwrap_or_else(|_| Err(Problem::new("the request failed unexpectedly")))
}

/// Refuses a caller without this permission, and hides repositories that it may not see. Whether a user may push to the
/// repository is checked with the command.
///
/// # Errors
/// The caller is unknown, lacks the scope, or may not see the repository.
pub fn require_scope(caller: Option<&ApiCaller>, scope: Scope, repo: Option<&str>) -> Result<(), ApiError> {
    let Some(caller) = caller else { return Err(ApiError::unauthorized()) };
    let is_allowed = match caller {
        // Keys are for all repositories, so a key for some of them cannot make one.
        ApiCaller::Program(key) => key.allows(scope) && (scope != Scope::Admin || key.repos.is_empty()),
        ApiCaller::User(_) => scope != Scope::Admin,
    };
    if !is_allowed {
        return Err(ApiError::forbidden(format!("this needs the scope `{}`", scope.word())));
    }
    match repo.is_none_or(|repo| caller.visible_repos().contains(repo)) {
        true => Ok(()),
        false => Err(ApiError::not_found("this repository does not exist")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repository_that_a_caller_may_not_see_does_not_exist() {
        let key =
            ServerKey { repos: vec!["Acme/Infra".to_owned()], scopes: vec!["plan".to_owned()], ..ServerKey::admin() };
        let caller = ApiCaller::Program(key);
        require_scope(Some(&caller), Scope::Plan, Some("acme/infra")).expect("allowed");
        for (scope, repo) in [(Scope::Plan, "acme/other"), (Scope::Apply, "acme/infra"), (Scope::Admin, "acme/infra")] {
            require_scope(Some(&caller), scope, Some(repo)).expect_err("refused");
        }
        let some = ApiCaller::Program(ServerKey { repos: vec!["acme/infra".to_owned()], ..ServerKey::admin() });
        require_scope(Some(&some), Scope::Unlock, Some("acme/infra")).expect("allowed");
        require_scope(Some(&some), Scope::Admin, None).expect_err("refused");
        let user = ApiCaller::User(SessionUser { login: "anna".to_owned(), repos: vec!["acme/infra".to_owned()] });
        require_scope(Some(&user), Scope::Apply, Some("acme/infra")).expect("allowed");
        require_scope(Some(&user), Scope::Admin, None).expect_err("refused");
        require_scope(None, Scope::Read, None).expect_err("refused");
    }
}
