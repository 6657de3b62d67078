//! Requests to GitHub's API: tokens, rate limits, retries and redirects.

use super::rate_limit::{CreationPace, CreationPriority, RateLimit};
use super::server_settings::{AppSettings, ServerSettings};
use chrono::{DateTime, TimeDelta, Utc};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use parking_lot::Mutex;
use pkcs8::{PrivateKeyInfoRef, der::Decode};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::output_mask::mask_output;
use suil_base::core::{Cancellation, CollectMap, Problem, clock};
use suil_base::http::create_agent;
use ureq::Agent;
use ureq::http::{HeaderMap, Method, Request, header};
use zeroize::Zeroizing;

/// The delays before a request without a valid response is repeated.
const PAUSES: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(4), Duration::from_secs(15)];
/// The longest response that is read.
const MAX_BODY: u64 = 64 * 1024 * 1024;
const MAX_REDIRECTS: usize = 5;
/// A longer wait for a limit does not block a worker.
const LONG_WAIT: Duration = Duration::from_secs(1);
/// An installation token is replaced this long before it expires.
const MARGIN: TimeDelta = TimeDelta::minutes(5);
/// The version of the API.
const API_VERSION: &str = "2022-11-28";

/// The reason why a request to GitHub failed.
#[derive(Clone, PartialEq, Debug)]
pub enum GithubError {
    /// GitHub asks to wait. The request had no effect.
    Limited { until: DateTime<Utc> },
    /// GitHub refused it. `request` is the method and the path.
    Refused { status: u16, message: String, request: String },
    /// There was no valid response, so it is unknown whether the request had an effect.
    Unsure(String),
    /// The server ends.
    Stopped,
}

impl std::fmt::Display for GithubError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            GithubError::Limited { until } => {
                write!(f, "GitHub accepts no requests before {}", clock::format_timestamp(*until))
            }
            GithubError::Refused { status, message, request } => {
                write!(f, "GitHub refuses {request} with status {status}: {message}")
            }
            GithubError::Unsure(reason) => write!(f, "GitHub gives no valid answer: {reason}"),
            GithubError::Stopped => f.write_str("the server is shutting down"),
        }
    }
}

impl GithubError {
    /// True if GitHub does not know what was asked for, or does not show it to the App.
    pub fn is_missing(&self) -> bool {
        matches!(self, GithubError::Refused { status: 404 | 410, .. })
    }
}

/// A token, and when it expires.
type InstallationToken = (Arc<Zeroizing<String>>, DateTime<Utc>);

/// The token and the limits of an installation of the App.
#[derive(Default)]
struct InstallationAccess {
    token: Mutex<Option<InstallationToken>>,
    limit: Mutex<RateLimit>,
    /// Held during a write, since GitHub wants them one after another.
    pace: Mutex<CreationPace>,
}

/// How the client proves who it is.
enum GithubLogin {
    App {
        id: String,
        key: EncodingKey,
        /// The last token, and the second when it was signed.
        signed: Mutex<Option<(Zeroizing<String>, i64)>>,
    },
    /// The token of a job of GitHub Actions.
    Job(Arc<Zeroizing<String>>),
}

pub struct GithubClient {
    agent: Agent,
    api_url: String,
    login: GithubLogin,
    installations: Mutex<HashMap<i64, Arc<InstallationAccess>>>,
    cancellation: Cancellation,
    counts: Mutex<BTreeMap<(String, u16), u64>>,
}

struct RawResponse {
    /// The method and the path of the request.
    request: String,
    status: u16,
    headers: HeaderMap,
    text: String,
}

struct JsonResponse {
    value: Value,
    /// The address of the next page.
    next: Option<String>,
}

/// Reads the private key of an App, in PEM: PKCS#1, as GitHub offers it, or PKCS#8.
fn parse_app_key(text: &str) -> Option<EncodingKey> {
    let key = ureq::tls::PrivateKey::from_pem(text.as_bytes()).ok()?;
    let der = PrivateKeyInfoRef::from_der(key.der()).map_or(key.der(), |info| info.private_key.as_bytes());
    aws_lc_rs::rsa::KeyPair::from_der(der).ok()?;
    Some(EncodingKey::from_rsa_der(der))
}

impl GithubClient {
    /// # Errors
    /// The private key of the App is invalid, or the system has no root certificates.
    pub fn new(
        settings: &ServerSettings,
        app: &AppSettings,
        cancellation: Cancellation,
    ) -> Result<GithubClient, Problem> {
        let key = parse_app_key(&app.private_key).ok_or_else(|| {
            Problem::new("the private key of the GitHub App is not a valid RSA key")
                .help("use the file that GitHub offered as `Private keys` on the page of the App")
        })?;
        GithubClient::with_login(
            settings,
            GithubLogin::App { id: app.id.clone(), key, signed: Mutex::default() },
            cancellation,
        )
    }

    /// A client for a job of GitHub Actions, with the job's token.
    ///
    /// # Errors
    /// The system has no root certificates.
    pub fn for_job(
        settings: &ServerSettings,
        token: Zeroizing<String>,
        cancellation: Cancellation,
    ) -> Result<GithubClient, Problem> {
        GithubClient::with_login(settings, GithubLogin::Job(Arc::new(token)), cancellation)
    }

    fn with_login(
        settings: &ServerSettings,
        login: GithubLogin,
        cancellation: Cancellation,
    ) -> Result<GithubClient, Problem> {
        Ok(GithubClient {
            agent: create_agent(settings.api_url.starts_with("http://"))?,
            api_url: settings.api_url.clone(),
            login,
            installations: Mutex::default(),
            cancellation,
            counts: Mutex::default(),
        })
    }

    /// The number of requests by method and status.
    pub fn request_counts(&self) -> BTreeMap<(String, u16), u64> {
        self.counts.lock().clone()
    }

    /// The number of requests that GitHub still allows in this hour, by installation.
    pub fn remaining_requests(&self) -> BTreeMap<i64, u64> {
        let installations = self.installations.lock().clone();
        installations.into_iter().filter_map(|(id, access)| Some((id, access.limit.lock().remaining?))).collect_map()
    }

    fn access(&self, installation: i64) -> Arc<InstallationAccess> {
        self.installations.lock().entry(installation).or_default().clone()
    }

    /// The token with which the App proves its identity. It is used for a minute, since signing is slow.
    fn create_app_token(&self) -> Result<String, GithubError> {
        #[derive(Serialize)]
        struct Claims<'a> {
            iat: i64,
            exp: i64,
            iss: &'a str,
        }
        let GithubLogin::App { id, key, signed } = &self.login else {
            return Err(GithubError::Unsure("a job has no token of an App".to_owned()));
        };
        let now = clock::now().timestamp();
        if let Some((token, _)) = signed.lock().as_ref().filter(|(_, at)| (0..60).contains(&(now - at))) {
            return Ok(token.to_string());
        }
        // The clocks of both sides may differ.
        let claims = Claims { iat: now - 60, exp: now + 540, iss: id };
        let token = jsonwebtoken::encode(&Header::new(Algorithm::RS256), &claims, key)
            .map_err(|_| GithubError::Unsure("the token of the App cannot be signed".to_owned()))?;
        *signed.lock() = Some((Zeroizing::new(token.clone()), now));
        Ok(token)
    }

    /// The token of an installation, from the cache or a new one.
    ///
    /// # Errors
    /// GitHub does not provide it, for example because the installation is suspended.
    pub fn installation_token(&self, installation: i64) -> Result<Arc<Zeroizing<String>>, GithubError> {
        if let GithubLogin::Job(token) = &self.login {
            return Ok(token.clone());
        }
        let access = self.access(installation);
        let mut known = access.token.lock();
        if let Some((token, expires)) = &*known
            && *expires - MARGIN > clock::now()
        {
            return Ok(token.clone());
        }
        let path = format!("/app/installations/{installation}/access_tokens");
        let answer = self.call_as_app(Method::POST, &path, Some(&json!({})))?;
        let token = answer.get("token").and_then(Value::as_str).unwrap_or_default();
        let expires =
            answer.get("expires_at").and_then(Value::as_str).and_then(|at| DateTime::parse_from_rfc3339(at).ok());
        let token = Arc::new(Zeroizing::new(token.to_owned()));
        let expires = expires.map_or_else(|| clock::now() + TimeDelta::hours(1), |at| at.with_timezone(&Utc));
        *known = Some((token.clone(), expires));
        Ok(token)
    }

    /// A call in the name of the App itself.
    pub fn call_as_app(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Value, GithubError> {
        let send = || self.send(&method, path, body, Some(&self.create_app_token()?));
        self.call_repeatedly(&method, send).map(|read| read.value)
    }

    /// One page of a list for the App, and the path of the next one.
    pub fn list_as_app(&self, path: &str) -> Result<(Vec<Value>, Option<String>), GithubError> {
        let send = || self.send(&Method::GET, path, None, Some(&self.create_app_token()?));
        let JsonResponse { value, next } = self.call_repeatedly(&Method::GET, send)?;
        let next = self.find_next_page(next)?;
        match value {
            Value::Array(list) => Ok((list, next)),
            _ => Err(GithubError::Unsure("a list has an unknown form".to_owned())),
        }
    }

    /// A call in the name of a user.
    pub fn call_as_user(&self, token: &str, path: &str) -> Result<Value, GithubError> {
        let send = || self.send(&Method::GET, path, None, Some(token));
        self.call_repeatedly(&Method::GET, send).map(|read| read.value)
    }

    /// A call in the name of an installation.
    pub fn call(
        &self,
        installation: i64,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, GithubError> {
        self.call_for_page(installation, &method, path, body).map(|read| read.value)
    }

    /// All pages of a list. `key` is the key of the list in the response; empty if the response is the list.
    pub fn list(&self, installation: i64, path: &str, key: &str) -> Result<Vec<Value>, GithubError> {
        let separator = if path.contains('?') { '&' } else { '?' };
        self.list_pages(installation, format!("{path}{separator}per_page=100"), key)
    }

    /// The same for a list whose pages have no size to choose.
    pub fn list_pages(&self, installation: i64, mut path: String, key: &str) -> Result<Vec<Value>, GithubError> {
        let mut items = Vec::new();
        loop {
            let JsonResponse { mut value, next } = self.call_for_page(installation, &Method::GET, &path, None)?;
            let list = if key.is_empty() { Some(&mut value) } else { value.get_mut(key) };
            match list.and_then(Value::as_array_mut) {
                Some(list) => items.append(list),
                None => return Err(GithubError::Unsure("a list has an unknown form".to_owned())),
            }
            match self.find_next_page(next)? {
                Some(next) => path = next,
                None => return Ok(items),
            }
        }
    }

    /// The path of the next page of a list. The token is never sent to another address, and an incomplete list is an error.
    fn find_next_page(&self, link: Option<String>) -> Result<Option<String>, GithubError> {
        let Some(link) = link else { return Ok(None) };
        let foreign =
            || GithubError::Unsure(format!("the next page of a list is not below `api_url`, {}", self.api_url));
        link.strip_prefix(&self.api_url).map(|path| Some(path.to_owned())).ok_or_else(foreign)
    }

    fn call_for_page(
        &self,
        installation: i64,
        method: &Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<JsonResponse, GithubError> {
        let access = self.access(installation);
        // Held during a write.
        let mut pace = (*method != Method::GET).then(|| access.pace.lock());
        if *method == Method::POST
            && let Some(until) =
                pace.as_mut().and_then(|pace| pace.reserve(CreationPriority::of_request(path, body), clock::now()))
        {
            return Err(GithubError::Limited { until });
        }
        self.call_repeatedly(method, || self.send_for_installation(installation, &access, method, path, body))
    }

    /// Sends a request with the token of the installation, again after a limit, and once again with a new token.
    fn send_for_installation(
        &self,
        installation: i64,
        access: &InstallationAccess,
        method: &Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<RawResponse, GithubError> {
        let mut is_renewed = false;
        loop {
            self.wait_for_limit(access)?;
            let token = self.installation_token(installation)?;
            let response = self.send(method, path, body, Some(&token))?;
            if response.status == 401 && !is_renewed {
                is_renewed = true;
                *access.token.lock() = None;
                continue;
            }
            let limit = access.limit.lock().learn(response.status, &response.headers, &response.text, clock::now());
            if !limit {
                return Ok(response);
            }
        }
    }

    /// Waits if GitHub asked for it. A long wait is left to the caller.
    fn wait_for_limit(&self, access: &InstallationAccess) -> Result<(), GithubError> {
        loop {
            let now = clock::now();
            let Some(until) = access.limit.lock().until(now) else { return Ok(()) };
            let left = (until - now).to_std().unwrap_or_default();
            if left > LONG_WAIT {
                return Err(GithubError::Limited { until });
            }
            self.pause(left)?;
        }
    }

    /// Sleeps, unless the server ends.
    fn pause(&self, time: Duration) -> Result<(), GithubError> {
        let begun = clock::instant();
        while begun.elapsed() < time {
            if self.cancellation.is_requested() {
                return Err(GithubError::Stopped);
            }
            std::thread::sleep(Duration::from_millis(50).min(time));
        }
        Ok(())
    }

    /// Repeats a request without a valid response. A POST is not repeated, since it may have had an effect.
    fn call_repeatedly(
        &self,
        method: &Method,
        mut send: impl FnMut() -> Result<RawResponse, GithubError>,
    ) -> Result<JsonResponse, GithubError> {
        let pauses = if *method == Method::POST { &[] } else { PAUSES.as_slice() };
        let mut pauses = pauses.iter();
        loop {
            match send().and_then(RawResponse::read) {
                Err(GithubError::Unsure(reason)) => match pauses.next() {
                    Some(pause) => self.pause(*pause)?,
                    None => return Err(GithubError::Unsure(reason)),
                },
                ended => return ended,
            }
        }
    }

    /// Sends a request and follows redirects on the same host, with the same method.
    fn send(
        &self,
        method: &Method,
        path: &str,
        body: Option<&Value>,
        token: Option<&str>,
    ) -> Result<RawResponse, GithubError> {
        let mut address = format!("{}{path}", self.api_url);
        for _ in 0..=MAX_REDIRECTS {
            let response = self.send_once(method, &address, body, token)?;
            let status = response.status;
            *self.counts.lock().entry((method.to_string(), status)).or_default() += 1;
            let target = response.headers.get(header::LOCATION).and_then(|target| target.to_str().ok());
            match target.filter(|_| matches!(status, 301 | 302 | 307 | 308)) {
                None => return Ok(response),
                Some(target) if target.starts_with('/') => address = format!("{}{target}", self.api_url),
                Some(target) if target.strip_prefix(&self.api_url).is_some_and(|rest| rest.starts_with('/')) => {
                    address = target.to_owned();
                }
                Some(_) => {
                    let message = "it redirects to another host".to_owned();
                    return Err(GithubError::Refused { status, message, request: response.request });
                }
            }
        }
        Err(GithubError::Unsure("it redirects too often".to_owned()))
    }

    fn send_once(
        &self,
        method: &Method,
        address: &str,
        body: Option<&Value>,
        token: Option<&str>,
    ) -> Result<RawResponse, GithubError> {
        let mut request = Request::builder()
            .method(method)
            .uri(address)
            .header(header::ACCEPT, "application/vnd.github+json")
            .header("X-GitHub-Api-Version", API_VERSION);
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }
        let invalid = |_| GithubError::Unsure("the request is not valid".to_owned());
        let response = match body {
            Some(body) => {
                let request = request.header(header::CONTENT_TYPE, "application/json");
                self.agent.run(request.body(mask_output(&body.to_string()).into_owned()).map_err(invalid)?)
            }
            None => self.agent.run(request.body(()).map_err(invalid)?),
        };
        let failed = |e: ureq::Error| GithubError::Unsure(e.to_string());
        let (parts, mut body) = response.map_err(failed)?.into_parts();
        let bytes = body.with_config().limit(MAX_BODY).read_to_vec().map_err(failed)?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let request = format!("{method} {}", address.strip_prefix(&self.api_url).unwrap_or(address));
        Ok(RawResponse { request, status: parts.status.as_u16(), headers: parts.headers, text })
    }
}

impl RawResponse {
    fn read(self) -> Result<JsonResponse, GithubError> {
        let value = match self.text.trim() {
            "" if self.status != 200 => Some(Value::Null),
            text => serde_json::from_str(text).ok(),
        };
        match (self.status, value) {
            (200..=299, Some(value)) => Ok(JsonResponse { value, next: find_next_page(&self.headers) }),
            (200..=299, None) | (500.., _) => Err(GithubError::Unsure(format!("status {} without JSON", self.status))),
            (status, value) => {
                let message = read_reasons(&value.unwrap_or_default());
                Err(GithubError::Refused { status, message, request: self.request })
            }
        }
    }
}

/// The `message` of a refusal with its `errors`, which are texts or objects.
fn read_reasons(body: &Value) -> String {
    let message = body.get("message").and_then(Value::as_str).unwrap_or("no reason given");
    let describe = |error: &Value| {
        let parts = ["resource", "field", "code", "message"].into_iter().filter_map(|key| error.get(key)?.as_str());
        parts.chain(error.as_str()).collect::<Vec<_>>().join(", ")
    };
    let errors = body.get("errors").and_then(Value::as_array).into_iter().flatten();
    errors.fold(message.to_owned(), |text, error| format!("{text} ({})", describe(error)))
}

/// The address with `rel="next"` in the header `Link`.
fn find_next_page(headers: &HeaderMap) -> Option<String> {
    let links = headers.get(header::LINK)?.to_str().ok()?;
    let next = links.split(',').find(|link| link.contains("rel=\"next\""))?;
    Some(next.split_once('<')?.1.split_once('>')?.0.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_page_is_found_among_other_links() {
        let mut headers = HeaderMap::new();
        assert_eq!(find_next_page(&headers), None);
        let links = "<https://a/x?page=1>; rel=\"prev\", <https://a/x?page=3>; rel=\"next\", <https://a/x?page=9>; rel=\"last\"";
        headers.insert(header::LINK, links.parse().expect("a header"));
        assert_eq!(find_next_page(&headers).as_deref(), Some("https://a/x?page=3"));
    }

    #[test]
    fn the_key_of_an_app_is_an_rsa_key_in_either_form() {
        use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der};
        use base64::{Engine, engine::general_purpose::STANDARD};
        let write = |label: &str, der: &[u8]| {
            format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", STANDARD.encode(der))
        };
        let key = aws_lc_rs::rsa::KeyPair::generate(aws_lc_rs::rsa::KeySize::Rsa2048).expect("a key");
        let wrapped: Pkcs8V1Der<'_> = key.as_der().expect("PKCS#8");
        let inner = PrivateKeyInfoRef::from_der(wrapped.as_ref()).expect("PKCS#8").private_key.as_bytes();
        for text in [write("PRIVATE KEY", wrapped.as_ref()), write("RSA PRIVATE KEY", inner)] {
            let key = parse_app_key(&text).expect("a key");
            jsonwebtoken::encode(&Header::new(Algorithm::RS256), &json!({}), &key).expect("a token");
        }
        for text in ["", "-----BEGIN RSA PRIVATE KEY-----", &write("RSA PRIVATE KEY", b"no key")] {
            assert!(parse_app_key(text).is_none(), "{text}");
        }
    }

    #[test]
    fn only_json_is_an_answer() {
        let read = |status, text: &str| {
            let request = "GET /app".to_owned();
            RawResponse { request, status, headers: HeaderMap::new(), text: text.to_owned() }
                .read()
                .map(|read| read.value)
        };
        assert_eq!(read(204, ""), Ok(Value::Null));
        assert_eq!(read(200, "[1]"), Ok(json!([1])));
        for (status, text) in [(200, ""), (200, "<html>"), (502, "<html>"), (500, "{}")] {
            assert!(matches!(read(status, text), Err(GithubError::Unsure(_))), "{status} {text}");
        }
        for (text, reason) in [
            (r#"{"message": "Not Found"}"#, "Not Found"),
            (r#"{"message": "No", "errors": [{"field": "a", "code": "invalid"}, "b"]}"#, "No (a, invalid) (b)"),
        ] {
            let error = read(404, text).expect_err("refused");
            assert_eq!(error.to_string(), format!("GitHub refuses GET /app with status 404: {reason}"));
        }
    }
}
