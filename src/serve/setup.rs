//! The set-up page: GitHub creates the App from a manifest, and the server shows its settings once.

use super::page_response::respond_with_page;
use crate::ui::page;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use base64::Engine;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, file};
use suil_base::http::create_agent;
use suil_github::api::repository_api::escape_name;
use suil_github::api::server_settings::ServerSettings;
use suil_github::http::api_response::{ApiError, ApiResponse};
use suil_github::http::headers::set_headers;
use suil_github::http::pagination::QueryParams;

/// The permissions and events of the App.
const PERMISSIONS: [(&str, &str); 9] = [
    ("metadata", "read"),
    ("contents", "read"),
    ("pull_requests", "write"),
    ("checks", "write"),
    ("actions", "write"),
    ("issues", "write"),
    ("members", "read"),
    ("deployments", "write"),
    ("merge_queues", "read"),
];
const EVENTS: [&str; 12] = [
    "check_run",
    "check_suite",
    "deployment_protection_rule",
    "deployment_review",
    "issue_comment",
    "merge_group",
    "pull_request",
    "pull_request_review",
    "push",
    "repository",
    "workflow_job",
    "workflow_run",
];

/// A server without an App.
pub struct SetupServer {
    settings: ServerSettings,
    /// The token in the log. Without it the page is not shown.
    token: String,
    /// The file that gets the settings of the App instead of the page.
    write_app: Option<PathBuf>,
}

impl SetupServer {
    /// # Errors
    /// The system has no random bytes.
    pub fn new(settings: ServerSettings, write_app: Option<PathBuf>) -> Result<SetupServer, Problem> {
        let mut bytes = [0; 20];
        aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Problem::new("the system's random numbers failed"))?;
        Ok(SetupServer { settings, token: hex::encode(bytes), write_app })
    }

    /// The address of the page, for the log.
    pub fn address(&self) -> String {
        format!("{}/setup?token={}", self.settings.base_url, self.token)
    }

    fn is_own(&self, token: Option<&String>) -> bool {
        token.is_some_and(|token| verify_slices_are_equal(token.as_bytes(), self.token.as_bytes()).is_ok())
    }

    fn build_manifest(&self) -> Value {
        let base = &self.settings.base_url;
        let is_enterprise = self.settings.web_url != "https://github.com";
        // Enterprise Server does not publish webhooks of its merge queue.
        let is_known = |name: &str| !is_enterprise || !matches!(name, "merge_queues" | "merge_group");
        let permissions = PERMISSIONS.iter().filter(|(name, _)| is_known(name));
        json!({
            "name": "suil",
            "url": base,
            "hook_attributes": { "url": format!("{base}/webhooks/github"), "active": true },
            "redirect_url": format!("{base}/setup/callback"),
            "callback_urls": [format!("{base}/auth/callback")],
            "setup_url": format!("{base}/setup/installed"),
            "public": false,
            "default_permissions": permissions.map(|(name, level)| ((*name).to_owned(), json!(level))).collect::<serde_json::Map<_, _>>(),
            "default_events": EVENTS.iter().filter(|name| is_known(name)).collect::<Vec<_>>(),
        })
    }
}

/// The routes of the set-up. All other addresses say that the server is not ready.
pub fn build_setup_router(server: Arc<SetupServer>) -> Router {
    Router::new()
        .route("/setup", get(get_setup))
        .route("/setup/callback", get(get_callback))
        .route("/setup/installed", get(get_installed))
        .route("/healthz", get(async || ApiResponse(PlainValue::from_iter([("ok", PlainValue::from(true))]))))
        .route("/readyz", get(async || ApiResponse(PlainValue::from_iter([("ok", PlainValue::from(true))]))))
        .fallback(async || {
            ApiError::unavailable("the GitHub App is not set up yet: the log of the server has the address")
        })
        .layer(axum::middleware::map_response(set_headers))
        .with_state(server)
}

async fn get_setup(State(server): State<Arc<SetupServer>>, asked: QueryParams) -> Result<Response, ApiError> {
    if !server.is_own(asked.get("token")) {
        return Err(ApiError::forbidden("the address needs the token from the log of the server"));
    }
    let web = &server.settings.web_url;
    let folder = match asked.get("org").filter(|name| !name.is_empty()) {
        Some(name) => format!("{web}/organizations/{}", escape_name(name)),
        None => web.clone(),
    };
    let action = format!("{folder}/settings/apps/new?state={}", server.token);
    Ok(respond_with_page(&page::render_setup_page(&action, web, &server.build_manifest().to_string())))
}

async fn get_callback(State(server): State<Arc<SetupServer>>, asked: QueryParams) -> Result<Response, ApiError> {
    if !server.is_own(asked.get("state")) {
        return Err(ApiError::forbidden(
            "GitHub came back with another state: begin again with the address in the log",
        ));
    }
    let code = asked.get("code").cloned().unwrap_or_default();
    let app = tokio::task::spawn_blocking(move || {
        let app = convert_manifest(&server.settings, &code)?;
        let lines = format_app_settings(&app);
        let install = format!("{}/installations/new", app.get("html_url").and_then(Value::as_str).unwrap_or_default());
        if let Some(path) = &server.write_app {
            file::write(path, lines.as_bytes(), 0o600)?;
        }
        Ok::<_, Problem>(match &server.write_app {
            Some(path) => page::render_app_page_with_file(&path.display().to_string(), &install),
            None => page::render_app_settings_page(&lines, &install),
        })
    });
    let page = app.await.unwrap_or_else(|_| Err(Problem::new("the request failed unexpectedly")))?;
    Ok(respond_with_page(&page))
}

/// GitHub sends the user here after the installation.
async fn get_installed() -> Response {
    respond_with_page(&page::render_installed_page())
}

/// Exchanges the code of a manifest for the App. GitHub does it once.
fn convert_manifest(settings: &ServerSettings, code: &str) -> Result<Value, Problem> {
    let failed = |why: String| {
        Problem::new(format!("GitHub did not create the App: {why}")).help("begin again with the address in the log")
    };
    let agent = create_agent(settings.api_url.starts_with("http://"))?;
    let address = format!("{}/app-manifests/{}/conversions", settings.api_url, escape_name(code));
    let mut response = agent.post(address).send_empty().map_err(|e| failed(e.to_string()))?;
    let text = response.body_mut().read_to_string().map_err(|e| failed(e.to_string()))?;
    match response.status().as_u16() {
        201 => serde_json::from_str(&text).map_err(|e| failed(e.to_string())),
        status => Err(failed(format!("status {status}"))),
    }
}

/// The settings as lines for the environment. The private key is in base64, so that it is one line.
fn format_app_settings(app: &Value) -> String {
    let text = |name: &str| match app.get(name) {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Number(number)) => number.to_string(),
        _ => String::new(),
    };
    let key = base64::engine::general_purpose::STANDARD.encode(text("pem"));
    format!(
        "GITHUB_APP_ID={}\nGITHUB_APP_PRIVATE_KEY={key}\nGITHUB_WEBHOOK_SECRET={}\nGITHUB_OAUTH_CLIENT_ID={}\nGITHUB_OAUTH_CLIENT_SECRET={}\n",
        text("id"),
        text("webhook_secret"),
        text("client_id"),
        text("client_secret")
    )
}
