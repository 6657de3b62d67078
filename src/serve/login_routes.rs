//! The page of the app, and signing in to it with the token.

use super::access_token::AccessToken;
use super::page_response::respond_with_page;
use super::server_state::ServerState;
use crate::ui::page::{self, HtmlPage, LoginChoices};
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use suil_github::http::api_response::ApiError;
use suil_github::http::{headers::find_cookie, pagination::QueryParams};
use suil_github::server::sign_in::is_own_path;

/// The longest form that is accepted, in bytes.
const FORM: usize = 4096;
/// The delay before the response to a wrong token.
pub const WRONG: Duration = Duration::from_millis(400);

pub async fn get_app(State(server): State<Arc<ServerState>>) -> Response {
    static APP: OnceLock<HtmlPage> = OnceLock::new();
    respond_with_page(APP.get_or_init(|| page::render_app_page(find_login_path(&server))))
}

/// Where a caller without a session signs in.
pub fn find_login_path(server: &ServerState) -> &'static str {
    if has_github_login(server) { "/auth/login" } else { "/login" }
}

fn has_github_login(server: &ServerState) -> bool {
    server.github().is_some_and(|github| github.settings.oauth.is_some())
}

pub fn has_session(token: &AccessToken, headers: &HeaderMap) -> bool {
    find_cookie(headers, &token.cookie_name).is_some_and(|session| token.has_session(session))
}

/// The address that the user had opened before signing in.
fn find_next_path(asked: &QueryParams) -> &str {
    asked.get_non_empty("next").filter(|path| path.is_ascii() && is_own_path(path)).unwrap_or("/")
}

fn respond_with_login(server: &ServerState, next: &str, is_wrong: bool) -> Response {
    let has_github = has_github_login(server);
    let has_token = server.token.is_some() || !has_github;
    respond_with_page(&page::render_login_page(LoginChoices { has_github, has_token, is_wrong }, next))
}

pub async fn get_login(
    State(server): State<Arc<ServerState>>,
    headers: HeaderMap,
    asked: QueryParams,
) -> Result<Response, ApiError> {
    let next = find_next_path(&asked);
    match &server.token {
        Some(token) if asked.get("code").is_some_and(|code| token.use_login_code(code)) => {
            begin_session(token, &headers, next)
        }
        Some(token) if has_session(token, &headers) => Ok(Redirect::to(next).into_response()),
        _ => Ok(respond_with_login(&server, next, false)),
    }
}

/// Reads the token from the form.
pub async fn log_in(
    State(server): State<Arc<ServerState>>,
    asked: QueryParams,
    request: Request,
) -> Result<Response, ApiError> {
    let Some(token) = &server.token else {
        return Err(ApiError::forbidden("this server has no token for the browser; sign in at /auth/login"));
    };

    let ((head, body), next) = (request.into_parts(), find_next_path(&asked));
    if !token.matches(read_token_field(body).await?.trim()) {
        tokio::time::sleep(WRONG).await;
        return Ok((StatusCode::FORBIDDEN, respond_with_login(&server, next, true)).into_response());
    }
    begin_session(token, &head.headers, next)
}

/// Sets a cookie that browsers only send from this site.
fn begin_session(token: &AccessToken, headers: &HeaderMap, next: &str) -> Result<Response, ApiError> {
    let session = token.begin_session().ok_or_else(|| ApiError::internal("the system's random numbers failed"))?;
    let is_secure = headers.get("x-forwarded-proto").is_some_and(|proto| proto == "https");

    let secure = if is_secure { "; Secure" } else { "" };
    let cookie = format!("{}={session}; Path=/; HttpOnly; SameSite=Strict; Max-Age=43200{secure}", token.cookie_name);
    Ok(([(header::SET_COOKIE, cookie)], Redirect::to(next)).into_response())
}

pub async fn log_out(State(server): State<Arc<ServerState>>, headers: HeaderMap) -> Response {
    let Some(token) = &server.token else { return Redirect::to("/login").into_response() };
    if let Some(session) = find_cookie(&headers, &token.cookie_name) {
        token.end_session(session);
    }

    let cookie = format!("{}=; Path=/; HttpOnly; SameSite=Strict; Max-Age=0", token.cookie_name);
    ([(header::SET_COOKIE, cookie)], Redirect::to("/login")).into_response()
}

/// The field `token` of a form.
async fn read_token_field(body: Body) -> Result<zeroize::Zeroizing<String>, ApiError> {
    let bytes = to_bytes(body, FORM).await.map_err(|_| ApiError::too_large())?;
    let text = std::str::from_utf8(&bytes).map_err(|_| ApiError::invalid("the form is not text"))?;
    let field = text.split('&').find_map(|pair| pair.strip_prefix("token="));
    let field = field.ok_or_else(|| ApiError::invalid("the form has no field `token`"))?;
    Ok(zeroize::Zeroizing::new(decode_form_value(field)))
}

/// Decodes a value of a form.
fn decode_form_value(text: &str) -> String {
    percent_encoding::percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_is_read_as_browsers_write_it() {
        assert_eq!(decode_form_value("a%2Bb+c%25%zz%4"), "a+b c%%zz%4");
        assert_eq!(decode_form_value("%C3%A9"), "é");
    }

    #[test]
    fn the_session_is_found_among_other_cookies() {
        let [token, other] = [(); 2].map(|()| AccessToken::new("sixteen letters!", "a test").expect("a token"));
        let (name, session) = (&token.cookie_name, token.begin_session().expect("a session"));
        let has_session_in = |cookies: String| {
            has_session(&token, &HeaderMap::from_iter([(header::COOKIE, cookies.parse().expect("a header"))]))
        };

        assert!(has_session_in(format!("x{name}=1; {}=2; {name}={session}", other.cookie_name)));
        assert!(!has_session_in(format!("{}={session}", other.cookie_name)));
    }
}
