//! Sign-in with GitHub. A user sees the repositories that GitHub shows them.

use crate::api::work_error::WorkError;
use crate::http::api_response::ApiError;
use crate::store::github_server::GithubServer;
use crate::store::login_rows::{self, SessionRow};
use crate::store::sealed_text::{open, random_bytes, seal};
use chrono::TimeDelta;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use suil_base::core::{Problem, clock};
use suil_base::http::create_agent;
use ureq::http::{Uri, header};

/// The cookie with the id of a session, and the one that binds a sign-in to a browser.
pub const COOKIE: &str = "suil_session";
pub const STATE_COOKIE: &str = "suil_sign_in";
/// How long a session lasts.
pub const SESSION: TimeDelta = TimeDelta::days(7);
/// How long the list of a user's repositories is used.
const FRESH: TimeDelta = TimeDelta::minutes(5);

/// A user who signed in.
#[derive(Clone, Debug)]
pub struct SessionUser {
    pub login: String,
    /// The repositories that GitHub shows them.
    pub repos: Vec<String>,
}

/// The content of a session. The store only has it encrypted.
#[derive(Serialize, Deserialize)]
struct SessionContent {
    token: String,
    refresh: Option<String>,
    /// When the token expires, and when the repositories were listed, in seconds.
    expires: i64,
    listed: i64,
    repos: Vec<String>,
}

/// Browsers do not keep cookies apart by port, so the name of a cookie has the port of the server.
pub fn name_cookie(server: &GithubServer, name: &str) -> String {
    let port = server.settings.base_url.parse::<Uri>().ok().and_then(|address| address.port_u16());
    port.map_or_else(|| name.to_owned(), |port| format!("{name}_{port}"))
}

/// True for a path of this server. Browsers read `\` as `/`, and leave out tabs and line ends.
pub fn is_own_path(path: &str) -> bool {
    path.starts_with('/') && !path.starts_with("//") && !path.contains(|c: char| c == '\\' || c.is_control())
}

/// The address at GitHub where a sign-in begins, and the value of the cookie that belongs to it.
///
/// # Errors
/// The server has no settings for signing in.
pub fn begin(server: &GithubServer, next: &str) -> Result<(String, String), ApiError> {
    let oauth = server.settings.oauth.as_ref();
    let oauth = oauth.ok_or_else(|| ApiError::not_found("this server has no sign-in with GitHub"))?;
    let browser = hex::encode(random_bytes::<16>()?);
    // Only a path of this server.
    let next = if is_own_path(next) { next } else { "/" };
    let state = seal(server, &format!("{browser} {next}"))?;
    let escape = crate::api::repository_api::escape_name;
    let address = format!(
        "{}/login/oauth/authorize?client_id={}&redirect_uri={}&state={state}",
        server.settings.web_url,
        escape(&oauth.client_id),
        escape(&format!("{}/auth/callback", server.settings.base_url))
    );
    Ok((address, browser))
}

/// Ends a sign-in: returns the id of the new session, and the path where the user wanted to go.
///
/// # Errors
/// The browser is not the one that began, GitHub refuses the code, or the user sees no repository of the App.
pub fn finish(server: &GithubServer, code: &str, state: &str, browser: &str) -> Result<(String, String), ApiError> {
    let refused = || ApiError::forbidden("the sign-in is not valid or too old: begin again at /auth/login");
    let opened = open(server, state)?.ok_or_else(refused)?;
    let (own, next) = opened.split_once(' ').ok_or_else(refused)?;
    if own != browser || browser.is_empty() {
        return Err(refused());
    }
    let mut content = request_token(server, "code", code)?.ok_or_else(refused)?;
    let failed = |error: WorkError| ApiError::unavailable(error.to_string());
    let user = server.github.call_as_user(&content.token, "/user").map_err(|error| failed(error.into()))?;
    let login = user.get("login").and_then(Value::as_str).unwrap_or_default().to_owned();
    content.repos = list_repos(server, &content.token).map_err(failed)?;
    content.listed = clock::now().timestamp();
    if content.repos.is_empty() {
        return Err(ApiError::forbidden("GitHub shows you no repository in which this App is installed"));
    }
    let id = hex::encode(random_bytes::<32>()?);
    let text = serde_json::to_string(&content).unwrap_or_default();
    login_rows::add_session(
        &server.database,
        &id,
        &SessionRow { login, document: seal(server, &text)?, ends: clock::now() + SESSION },
    )?;
    Ok((id, next.to_owned()))
}

/// Exchanges a code, or the token for the next one, for a token.
fn request_token(server: &GithubServer, kind: &str, value: &str) -> Result<Option<SessionContent>, Problem> {
    let Some(oauth) = &server.settings.oauth else { return Ok(None) };
    let mut body = json!({ "client_id": oauth.client_id, "client_secret": oauth.client_secret.as_str(), kind: value });
    if kind == "refresh_token" {
        body["grant_type"] = json!("refresh_token");
    }
    let failed = |e: ureq::Error| Problem::new(format!("GitHub does not answer: {e}"));
    let agent = create_agent(server.settings.web_url.starts_with("http://"))?;
    let request = agent.post(format!("{}/login/oauth/access_token", server.settings.web_url));
    let request = request.header(header::ACCEPT, "application/json").header(header::CONTENT_TYPE, "application/json");
    let text = request.send(body.to_string()).map_err(failed)?.body_mut().read_to_string().map_err(failed)?;
    let answer: Value = serde_json::from_str(&text).unwrap_or_default();
    let field = |name: &str| answer.get(name).and_then(Value::as_str).map(str::to_owned);
    let expires = answer.get("expires_in").and_then(Value::as_i64).unwrap_or(28_800);
    Ok(field("access_token").map(|token| SessionContent {
        token,
        refresh: field("refresh_token"),
        expires: clock::now().timestamp() + expires,
        listed: 0,
        repos: Vec::new(),
    }))
}

/// The repositories of the App's installations that GitHub shows to a user.
fn list_repos(server: &GithubServer, token: &str) -> Result<Vec<String>, WorkError> {
    let installations = server.github.call_as_user(token, "/user/installations?per_page=100")?;
    let installations = installations.get("installations").and_then(Value::as_array).cloned().unwrap_or_default();
    let mut names = Vec::new();
    for id in installations.iter().filter_map(|one| one.get("id")?.as_i64()) {
        for page in 1..=50 {
            let path = format!("/user/installations/{id}/repositories?per_page=100&page={page}");
            let found = server.github.call_as_user(token, &path)?;
            let found = found.get("repositories").and_then(Value::as_array).cloned().unwrap_or_default();
            names.extend(found.iter().filter_map(|repo| repo.get("full_name")?.as_str().map(str::to_owned)));
            if found.len() < 100 {
                break;
            }
        }
    }
    Ok(names)
}

/// The user of a session. Their repositories are listed again after a few minutes.
pub fn find_user(server: &GithubServer, id: &str) -> Result<Option<SessionUser>, Problem> {
    let found = login_rows::find_session(&server.database, id)?;
    let now = clock::now();
    let Some(SessionRow { login, document, .. }) = found.filter(|row| row.ends > now) else { return Ok(None) };
    let content = open(server, &document)?.and_then(|text| serde_json::from_str::<SessionContent>(&text).ok());
    let Some(mut content) = content else { return Ok(None) };
    if now.timestamp() - content.listed < FRESH.num_seconds() {
        return Ok(Some(SessionUser { login, repos: content.repos }));
    }
    if content.expires - 60 < now.timestamp() {
        let next = content
            .refresh
            .as_deref()
            .map(|refresh| request_token(server, "refresh_token", refresh))
            .transpose()?
            .flatten();
        let Some(next) = next else { return Ok(None) };
        content = next;
    }
    // Someone who lost access at GitHub loses it here.
    let Ok(repos) = list_repos(server, &content.token) else { return Ok(None) };
    content.repos = repos;
    content.listed = now.timestamp();
    let text = serde_json::to_string(&content).unwrap_or_default();
    login_rows::set_session_document(&server.database, id, &seal(server, &text)?)?;
    Ok(Some(SessionUser { login, repos: content.repos }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sign_in_leads_only_to_this_server() {
        assert!(is_own_path("/") && is_own_path("/#/runs/1") && is_own_path("/v1/me?a=b"));
        for other in ["", "x", "//x", "https://x", "/\\x", "/\t/x", "/\n/x"] {
            assert!(!is_own_path(other), "{other:?}");
        }
    }
}
