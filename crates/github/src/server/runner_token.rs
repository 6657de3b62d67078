//! The OpenID tokens with which the jobs of GitHub Actions prove who they are.

use crate::http::api_response::ApiError;
use crate::store::github_server::GithubServer;
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use parking_lot::Mutex;
use serde::Deserialize;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, clock};
use suil_base::http::create_agent;
use suil_terraform::graph::PathGlob;

/// A token is refused this long after it was issued.
const OLDEST: i64 = 600;
/// How long the keys of the issuer are used.
const FRESH: Duration = Duration::from_secs(3600);
/// The shortest time between two requests for keys.
const PAUSE: Duration = Duration::from_secs(10);

/// The claims of a token about its job.
#[derive(Clone, Debug, Deserialize)]
pub struct RunnerClaims {
    jti: String,
    iat: i64,
    pub repository_id: String,
    #[serde(rename = "ref")]
    pub git_ref: String,
    pub event_name: String,
    /// The id of the workflow run.
    pub run_id: String,
    pub run_attempt: Option<String>,
    pub environment: Option<String>,
    pub job_workflow_ref: Option<String>,
    pub workflow_ref: Option<String>,
}

impl RunnerClaims {
    pub fn workflow_run(&self) -> i64 {
        self.run_id.parse().unwrap_or_default()
    }

    /// The number of the attempt; GitHub's button `Re-run` begins another one.
    pub fn attempt(&self) -> i64 {
        self.run_attempt.as_deref().and_then(|attempt| attempt.parse().ok()).unwrap_or(1)
    }

    /// The pull request of a token for the event `pull_request`.
    pub fn pull_request(&self) -> Option<i64> {
        let number = self.git_ref.strip_prefix("refs/pull/")?.strip_suffix("/merge")?.parse().ok()?;
        (self.event_name == "pull_request").then_some(number)
    }
}

#[derive(Clone, Deserialize)]
struct IssuerKey {
    kid: String,
    n: String,
    e: String,
}

/// The keys of the issuer.
#[derive(Default)]
pub struct IssuerKeys(Mutex<Option<(Instant, Vec<IssuerKey>)>>);

impl IssuerKeys {
    /// The key with this id. The issuer is asked again if it is unknown.
    fn find(&self, url: &str, id: &str) -> Result<Option<IssuerKey>, Problem> {
        let mut known = self.0.lock();
        if let Some((at, keys)) = &*known {
            let found = keys.iter().find(|key| key.kid == id).cloned();
            let age = at.elapsed();
            if found.is_some() && age < FRESH || age < PAUSE {
                return Ok(found);
            }
        }
        let keys = download_keys(url)?;
        let found = keys.iter().find(|key| key.kid == id).cloned();
        *known = Some((clock::instant(), keys));
        Ok(found)
    }
}

fn download_keys(url: &str) -> Result<Vec<IssuerKey>, Problem> {
    #[derive(Deserialize)]
    struct KeySet {
        keys: Vec<serde_json::Value>,
    }
    let failed = |e: String| Problem::new(format!("cannot read the keys of the token issuer: {e}"));
    let agent = create_agent(url.starts_with("http://"))?;
    let mut response = agent.get(url).call().map_err(|e| failed(e.to_string()))?;
    let text =
        response.body_mut().with_config().limit(1024 * 1024).read_to_string().map_err(|e| failed(e.to_string()))?;
    let set: KeySet = serde_json::from_str(&text).map_err(|e| failed(e.to_string()))?;
    // The set may have keys of other kinds.
    Ok(set.keys.into_iter().filter_map(|key| serde_json::from_value(key).ok()).collect())
}

/// Checks the token of a job. It is valid for one call.
///
/// # Errors
/// The token is invalid, too old, or was used before; or its workflow is not the required one.
pub fn verify_runner_token(server: &GithubServer, keys: &IssuerKeys, token: &str) -> Result<RunnerClaims, ApiError> {
    let settings = &server.settings;
    let refuse = |why: &str| ApiError::unauthorized_because(format!("the token of the job is not valid: {why}"));
    let header = jsonwebtoken::decode_header(token).map_err(|_| refuse("it is no JSON web token"))?;
    let key = keys.find(&settings.oidc_jwks_url, header.kid.as_deref().unwrap_or_default())?;
    let key = key.ok_or_else(|| refuse("its key is unknown"))?;
    let key = DecodingKey::from_rsa_components(&key.n, &key.e).map_err(|_| refuse("its key is unknown"))?;
    let mut validation = Validation::new(Algorithm::RS256);
    validation.set_audience(&[&settings.oidc_audience]);
    validation.set_issuer(&[&settings.oidc_issuer]);
    validation.set_required_spec_claims(&["exp", "iss", "aud"]);
    let claims = jsonwebtoken::decode::<RunnerClaims>(token, &key, &validation);
    let claims = claims.map_err(|e| refuse(&e.to_string()))?.claims;
    let now = clock::now();
    if now.timestamp() - claims.iat > OLDEST {
        return Err(refuse("it is older than ten minutes"));
    }
    if let Some(pattern) = &settings.required_workflow_ref {
        let workflow = claims.job_workflow_ref.as_ref().or(claims.workflow_ref.as_ref()).cloned().unwrap_or_default();
        if !PathGlob::new(pattern).is_ok_and(|glob| glob.matches(&workflow)) {
            return Err(ApiError::forbidden(format!("the workflow `{workflow}` is not the required one")));
        }
    }
    let ends = now + chrono::TimeDelta::seconds(2 * OLDEST);
    match crate::store::login_rows::use_token(&server.database, &claims.jti, ends)? {
        true => Ok(claims),
        false => Err(refuse("it was used before")),
    }
}
