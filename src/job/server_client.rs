//! The calls of a job to the suil server that started it.

use crate::project::settings::read_variable;
use serde_json::Value;
use std::time::Duration;
use suil_base::core::{Problem, clock, problem::ProblemKind};
use suil_base::http::create_agent;
use ureq::Agent;
use ureq::http::{Method, Request, header};

/// The delays before a call is repeated that got no answer.
const PAUSES: [Duration; 3] = [Duration::from_millis(200), Duration::from_millis(800), Duration::from_secs(2)];
/// The longest wait that the server may ask for.
const LONGEST: Duration = Duration::from_secs(60);

/// Why a call failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CallFailure {
    /// There was no answer.
    Unreachable(String),
    /// The server refused it.
    Refused(String),
}

impl CallFailure {
    /// The problem for users. The exit code is that of a refusal.
    pub fn to_problem(&self) -> Problem {
        let problem = match self {
            CallFailure::Unreachable(reason) => Problem::new(format!("the suil server does not answer: {reason}")),
            CallFailure::Refused(message) => Problem::new(format!("the suil server refuses: {message}")),
        };
        problem.kind(ProblemKind::Refused)
    }
}

/// The address of the server, and what the job needs to prove who it is.
pub struct ServerClient {
    agent: Agent,
    server: String,
    token_url: String,
    token_secret: String,
}

impl ServerClient {
    /// Reads the settings of the job from its environment.
    ///
    /// # Errors
    /// A setting is missing: the command only works in a job of GitHub Actions.
    pub fn from_environment() -> Result<ServerClient, Problem> {
        let get = |names: &[&str], help: &str| {
            let found = names.iter().find_map(|name| read_variable(name));
            found.ok_or_else(|| {
                Problem::usage(format!("`{}` is not set", names.first().unwrap_or(&""))).help(help.to_owned())
            })
        };
        let server = get(
            &["SUIL_SERVER_URL", "STACKORDER_SERVER_URL"],
            "set the Actions variable STACKORDER_SERVER_URL of the repository to the address of the suil server",
        )?;
        let permission = "the job needs `permissions: {id-token: write}`";
        let token_url = get(&["ACTIONS_ID_TOKEN_REQUEST_URL"], permission)?;
        let token_secret = get(&["ACTIONS_ID_TOKEN_REQUEST_TOKEN"], permission)?;
        let server = server.trim_end_matches('/').to_owned();
        Ok(ServerClient {
            agent: create_agent(server.starts_with("http://") && token_url.starts_with("http://"))?,
            server,
            token_url,
            token_secret,
        })
    }

    /// A new token of the job. Each is valid for one call.
    fn request_token(&self) -> Result<String, CallFailure> {
        let separator = if self.token_url.contains('?') { '&' } else { '?' };
        let audience = percent_encoding::utf8_percent_encode(&self.server, percent_encoding::NON_ALPHANUMERIC);
        let address = format!("{}{separator}audience={audience}", self.token_url);
        let (status, text, _) = self.send(&Method::GET, &address, None, &self.token_secret)?;
        let token =
            serde_json::from_str::<Value>(&text).ok().and_then(|value| value.get("value")?.as_str().map(str::to_owned));
        token.ok_or_else(|| CallFailure::Unreachable(format!("GitHub gives no token for the job (status {status})")))
    }

    fn send(
        &self,
        method: &Method,
        address: &str,
        body: Option<&Value>,
        token: &str,
    ) -> Result<(u16, String, Option<u64>), CallFailure> {
        let failed = |e: ureq::Error| CallFailure::Unreachable(e.to_string());
        let request =
            Request::builder().method(method).uri(address).header(header::AUTHORIZATION, format!("Bearer {token}"));
        let invalid = |_| CallFailure::Unreachable(format!("`{address}` is not a valid address"));
        let response = match body {
            Some(body) => {
                let request = request.header(header::CONTENT_TYPE, "application/json");
                self.agent.run(request.body(body.to_string()).map_err(invalid)?)
            }
            None => self.agent.run(request.body(()).map_err(invalid)?),
        };
        let mut response = response.map_err(failed)?;
        let wait = response.headers().get(header::RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        let text = response.body_mut().read_to_string().map_err(failed)?;
        Ok((response.status().as_u16(), text, wait))
    }

    /// Calls the server. A call without an answer is repeated a few times.
    pub fn call(&self, method: &Method, path: &str, body: Option<&Value>) -> Result<Value, CallFailure> {
        let mut pauses = PAUSES.iter();
        loop {
            let (failure, wait) = match self.call_once(method, path, body) {
                Ok(value) => return Ok(value),
                Err((refused @ CallFailure::Refused(_), _)) => return Err(refused),
                Err(failed) => failed,
            };
            let Some(pause) = pauses.next() else { return Err(failure) };
            std::thread::sleep(wait.map_or(*pause, |seconds| Duration::from_secs(seconds).min(LONGEST)));
        }
    }

    fn call_once(
        &self,
        method: &Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, (CallFailure, Option<u64>)> {
        let token = self.request_token().map_err(|failure| (failure, None))?;
        let address = format!("{}{path}", self.server);
        let (status, text, wait) = self.send(method, &address, body, &token).map_err(|failure| (failure, None))?;
        let value: Option<Value> = serde_json::from_str(&text).ok();
        match (status, value) {
            (200..=299, Some(value)) => Ok(value),
            (429 | 500.., _) | (_, None) => Err((CallFailure::Unreachable(format!("status {status}")), wait)),
            (_, Some(value)) => {
                let message = value.get("message").and_then(Value::as_str).unwrap_or("no reason given");
                Err((CallFailure::Refused(message.to_owned()), None))
            }
        }
    }

    /// Calls the server until it answers, or until `longest` has passed.
    pub fn call_patiently(
        &self,
        method: &Method,
        path: &str,
        body: &Value,
        longest: Duration,
    ) -> Result<Value, CallFailure> {
        let begun = clock::instant();
        loop {
            match self.call(method, path, Some(body)) {
                Err(CallFailure::Unreachable(_)) if begun.elapsed() < longest => {
                    std::thread::sleep(Duration::from_secs(5))
                }
                ended => return ended,
            }
        }
    }
}
