//! The settings of the GitHub server. A flag has priority over the environment, that over the file, that over the
//! default.

use base64::Engine;
use chrono::TimeDelta;
use iri_string::types::IriStr;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::source_text::strip_byte_order_mark;
use suil_base::core::{Place, Problem, Problems, duration::parse_duration, file, problem::ProblemKind};
use suil_terraform::layer::settings_reader::{self, SettingsReader};
use suil_terraform::store::sql::SqlDatabase;
use suil_terraform::store::{self, DatabaseLocation, RetentionTimes, StoreServer};
use zeroize::Zeroizing;

/// The settings: the key in the file, and the variables. A name that begins with `SUIL_` may also begin with
/// `STACKORDER_`.
const SETTINGS: [(&str, &[&str]); 31] = [
    ("base_url", &["SUIL_BASE_URL"]),
    ("listen", &["SUIL_LISTEN"]),
    ("store", &["SUIL_STORE", "DATABASE_URL"]),
    ("cache", &["SUIL_CACHE"]),
    ("workers", &["SUIL_WORKERS"]),
    ("session_key", &["SUIL_SESSION_KEY"]),
    ("metrics_token", &["SUIL_METRICS_TOKEN"]),
    ("admin_key", &["SUIL_ADMIN_KEY"]),
    ("github.app_id", &["GITHUB_APP_ID"]),
    ("github.private_key", &["GITHUB_APP_PRIVATE_KEY"]),
    ("github.webhook_secret", &["GITHUB_WEBHOOK_SECRET"]),
    ("github.oauth_client_id", &["GITHUB_OAUTH_CLIENT_ID"]),
    ("github.oauth_client_secret", &["GITHUB_OAUTH_CLIENT_SECRET"]),
    ("github.api_url", &["GITHUB_API_URL"]),
    ("github.web_url", &["GITHUB_WEB_URL"]),
    ("github.oidc_issuer", &["GITHUB_OIDC_ISSUER"]),
    ("github.oidc_jwks_url", &["GITHUB_OIDC_JWKS_URL"]),
    ("github.oidc_audience", &["SUIL_OIDC_AUDIENCE"]),
    ("github.required_workflow_ref", &["SUIL_REQUIRED_WORKFLOW_REF"]),
    ("github.workflow", &["SUIL_WORKFLOW"]),
    ("github.checks", &["SUIL_CHECKS"]),
    ("keep.plan_text", &["SUIL_PLAN_TEXT_RETENTION"]),
    ("keep.events", &["SUIL_EVENT_RETENTION"]),
    ("keep.drift", &["SUIL_DRIFT_RETENTION"]),
    ("times.reconcile", &["SUIL_TIME_RECONCILE"]),
    ("times.lost_dispatch", &["SUIL_TIME_LOST_DISPATCH"]),
    ("times.lost_runner", &["SUIL_TIME_LOST_RUNNER"]),
    ("times.quiet", &["SUIL_TIME_QUIET"]),
    ("times.resend", &["SUIL_TIME_RESEND"]),
    ("times.redeliver", &["SUIL_TIME_REDELIVER"]),
    ("token", &["SUIL_TOKEN"]),
];

/// The settings that a GitHub App needs.
const APP_KEYS: [&str; 3] = ["github.app_id", "github.private_key", "github.webhook_secret"];

/// The environment variables by name.
pub type Environment = BTreeMap<String, Zeroizing<String>>;

pub struct ServerSettings {
    /// The public address, without a slash at its end.
    pub base_url: String,
    pub listen: SocketAddr,
    pub store: StorePlace,
    /// The folder of the clones.
    pub cache: PathBuf,
    pub workers: usize,
    pub session_key: Option<Zeroizing<String>>,
    pub metrics_token: Option<Zeroizing<String>>,
    pub admin_key: Option<Zeroizing<String>>,
    /// The token for reading.
    pub token: Option<Zeroizing<String>>,
    /// `None` before the App exists.
    pub app: Option<AppSettings>,
    pub oauth: Option<OauthSettings>,
    pub api_url: String,
    pub web_url: String,
    pub oidc_issuer: String,
    pub oidc_jwks_url: String,
    pub oidc_audience: String,
    /// The pattern that the workflow of every runner must match.
    pub required_workflow_ref: Option<String>,
    /// The name of the workflow file that the server starts.
    pub workflow: String,
    /// The first part of the names of checks.
    pub checks: String,
    pub keep: RetentionTimes,
    pub keep_events: Duration,
    pub times: ServerTimes,
}

/// The place of the server's store.
pub enum StorePlace {
    File(PathBuf),
    Server(Box<StoreServer>),
}

/// Opens the database of the server.
pub fn open_store_database(place: &StorePlace) -> Result<Arc<dyn SqlDatabase>, Problem> {
    store::open_database(&match place {
        StorePlace::File(path) => DatabaseLocation::File(path),
        StorePlace::Server(server) => DatabaseLocation::Server(server),
    })
}

pub struct AppSettings {
    pub id: String,
    /// PEM.
    pub private_key: Zeroizing<String>,
    /// Two during a change of secrets.
    pub webhook_secrets: Vec<Zeroizing<String>>,
}

pub struct OauthSettings {
    pub client_id: String,
    pub client_secret: Zeroizing<String>,
}

pub struct ServerTimes {
    pub reconcile: Duration,
    pub lost_dispatch: Duration,
    pub lost_runner: Duration,
    pub quiet: Duration,
    pub resend: Duration,
    pub redeliver: Duration,
}

/// The value of a setting, and its source for messages.
struct RawSetting {
    text: Zeroizing<String>,
    name: String,
    place: Option<Place>,
}

/// Reads the settings and collects all problems.
struct SettingsTable {
    /// Relative paths in the file, and default paths, begin here.
    folder: PathBuf,
    values: BTreeMap<&'static str, RawSetting>,
    problems: Problems,
}

/// True if the environment has settings of a GitHub App.
pub fn has_app_settings(environment: &Environment) -> bool {
    APP_KEYS.iter().any(|key| find_in_environment(key, environment).is_some())
}

impl ServerSettings {
    /// The host of the public address.
    pub fn public_host(&self) -> Option<&str> {
        Some(IriStr::new(&self.base_url).ok()?.authority_components()?.host())
    }

    /// Reads the settings. `listen` comes from the command line.
    ///
    /// # Errors
    /// All problems: unknown keys, missing and invalid values.
    pub fn read(
        path: Option<&Path>,
        environment: &Environment,
        listen: Option<SocketAddr>,
    ) -> Result<ServerSettings, Problems> {
        let folder = path.and_then(Path::parent).map(Path::to_owned).unwrap_or_default();
        let mut table = SettingsTable { folder, values: BTreeMap::new(), problems: Problems::new() };
        if let Some(path) = path {
            table.read_file(path)?;
        }
        table.read_environment(environment);
        let settings = table.build(environment, listen);
        match table.problems.is_empty() {
            true => Ok(settings),
            false => Err(table.problems),
        }
    }
}

impl SettingsTable {
    fn read_file(&mut self, path: &Path) -> Result<(), Problems> {
        let bytes = file::read(path).map_err(|e| Problem::io("read the settings", path, &e))?;
        let shown = path.display().to_string();
        let start = settings_reader::to_file_start(path, &bytes);
        let missing =
            || Problem::new(format!("`{shown}` has no `version`")).at(start).expected("expected `version: 1`");
        let Some(value) = settings_reader::load_mapping(path, &bytes)? else { return Err(missing().into()) };

        let mut found = Vec::new();
        SettingsReader::read(&value, &shown, &mut self.problems, |reader| {
            read_section(reader, "", &mut found);
            reader.check_version(missing());
            for section in ["github", "keep", "times"] {
                reader.within(section, |reader| read_section(reader, &format!("{section}."), &mut found));
            }
        });
        for (key, text, place, is_file) in found {
            let raw = RawSetting { text, name: key.to_owned(), place: Some(place) };
            self.set(key, raw, is_file);
        }
        Ok(())
    }

    fn read_environment(&mut self, environment: &Environment) {
        for (key, _) in SETTINGS {
            if let Some((raw, is_file)) = find_in_environment(key, environment) {
                self.set(key, raw, is_file);
            }
        }
    }

    /// Stores a value; that of a file is its content.
    fn set(&mut self, key: &'static str, mut raw: RawSetting, is_file: bool) {
        if is_file {
            let path = PathBuf::from(raw.text.trim());
            let path = if raw.place.is_some() { self.folder.join(path) } else { path };
            match file::read_text_or_pipe(&path) {
                Ok(text) => raw.text = Zeroizing::new(text),
                Err(e) => {
                    let problem = Problem::io(&format!("read the file of `{}`", raw.name), &path, &e);
                    self.problems.push(match raw.place {
                        Some(place) => problem.at(place),
                        None => problem,
                    });
                    return;
                }
            }
        }
        raw.text = Zeroizing::new(strip_byte_order_mark(&raw.text).trim().to_owned());
        if !raw.text.is_empty() {
            self.values.insert(key, raw);
        }
    }

    fn text(&self, key: &str) -> Option<String> {
        self.values.get(key).map(|raw| raw.text.to_string())
    }

    fn path(&self, key: &str, default: &str) -> PathBuf {
        match self.values.get(key) {
            Some(raw) if raw.place.is_none() => PathBuf::from(raw.text.as_str()),
            raw => self.folder.join(raw.map_or(default, |raw| raw.text.as_str())),
        }
    }

    fn secret(&self, key: &str) -> Option<Zeroizing<String>> {
        self.values.get(key).map(|raw| raw.text.clone())
    }

    /// Adds a problem that names the setting but not its value, which may be a secret.
    fn reject(&mut self, key: &str, expected: &str) {
        let Some(raw) = self.values.get(key) else { return };
        let problem = Problem::new(format!("`{}` is not valid", raw.name)).expected(expected);
        self.problems.push(match raw.place {
            Some(place) => problem.at(place),
            None => problem.help(expected.to_owned()),
        });
    }

    fn parse<T>(&mut self, key: &str, default: T, expected: &str, read: impl FnOnce(&str) -> Option<T>) -> T {
        let Some(text) = self.text(key) else { return default };
        read(&text).unwrap_or_else(|| {
            self.reject(key, expected);
            default
        })
    }

    fn duration(&mut self, key: &str, default: &str) -> Duration {
        let usual = parse_duration(default).unwrap_or_default();
        self.parse(key, usual, "expected a time such as `50ms`, `30s`, `10m` or `720h`", parse_duration)
    }

    /// An address without a slash at its end.
    fn url(&mut self, key: &str, default: &str) -> String {
        self.parse(key, default.to_owned(), "expected an address such as `https://suil.example.com`", parse_base_url)
    }

    fn build(&mut self, environment: &Environment, listen: Option<SocketAddr>) -> ServerSettings {
        if !self.values.contains_key("base_url") {
            let problem = Problem::new("the public address of the server is not set");
            self.problems.push(
                problem.help("set `base_url` in the settings or SUIL_BASE_URL, such as `https://suil.example.com`"),
            );
        }
        let usual = SocketAddr::from(([127, 0, 0, 1], 8420));
        let configured =
            self.parse("listen", usual, "expected an address such as `127.0.0.1:8420`", |text| text.parse().ok());
        let base_url = self.url("base_url", "");
        let web_url = self.url("github.web_url", "https://github.com");
        let oidc_issuer = self.url("github.oidc_issuer", "https://token.actions.githubusercontent.com");
        ServerSettings {
            listen: listen.unwrap_or(configured),
            store: self.store(environment),
            cache: self.path("cache", ".suil/server"),
            workers: self.parse("workers", 4, "expected a number from 1 to 64", |text| {
                text.parse().ok().filter(|count| (1..=64).contains(count))
            }),
            session_key: self.session_key(),
            metrics_token: self.secret("metrics_token"),
            admin_key: self.secret("admin_key"),
            token: self.secret("token"),
            app: self.app(),
            oauth: self.oauth(),
            api_url: self.url("github.api_url", "https://api.github.com"),
            oidc_jwks_url: self.url("github.oidc_jwks_url", &format!("{oidc_issuer}/.well-known/jwks")),
            oidc_audience: self.text("github.oidc_audience").unwrap_or_else(|| base_url.clone()),
            required_workflow_ref: self.text("github.required_workflow_ref"),
            workflow: self.parse(
                "github.workflow",
                "stackorder-run.yml".to_owned(),
                "expected the name of a file in `.github/workflows`",
                |text| (!text.contains('/') && !text.contains(char::is_whitespace)).then(|| text.to_owned()),
            ),
            checks: self.text("github.checks").unwrap_or_else(|| "stackorder".to_owned()),
            keep: RetentionTimes {
                plan_texts: to_delta(self.duration("keep.plan_text", "720h")),
                drifts: to_delta(self.duration("keep.drift", "2160h")),
            },
            keep_events: self.duration("keep.events", "168h"),
            times: ServerTimes {
                reconcile: self.duration("times.reconcile", "1m"),
                lost_dispatch: self.duration("times.lost_dispatch", "30m"),
                lost_runner: self.duration("times.lost_runner", "5m"),
                quiet: self.duration("times.quiet", "5s"),
                resend: self.duration("times.resend", "60s"),
                redeliver: self.duration("times.redeliver", "5m"),
            },
            base_url,
            web_url,
            oidc_issuer,
        }
    }

    fn store(&self, environment: &Environment) -> StorePlace {
        match self.secret("store") {
            Some(url) if url.contains("://") => {
                let server = StoreServer::with_environment(&url, |name| environment.get(name).cloned());
                StorePlace::Server(Box::new(server))
            }
            _ => StorePlace::File(self.path("store", ".suil/server.db")),
        }
    }

    fn session_key(&mut self) -> Option<Zeroizing<String>> {
        let key = self.secret("session_key")?;
        if key.len() != 64 || !key.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            self.reject("session_key", "expected 64 hex digits, as `openssl rand -hex 32` prints them");
        }
        Some(key)
    }

    /// Adds a problem if only some of the settings are there. Returns true if all are.
    fn all_or_none(&mut self, keys: &[&str], what: &str) -> bool {
        let missing: Vec<&str> = keys.iter().filter(|key| !self.values.contains_key(**key)).copied().collect();
        if !missing.is_empty() && missing.len() < keys.len() {
            let describe = |key: &&str| format!("`{key}` ({})", list_variables(key).first().unwrap_or(&""));
            let names: Vec<String> = missing.iter().map(describe).collect();
            self.problems.push(Problem::new(format!("{what} is not complete: {} is missing", names.join(", "))));
        }
        missing.is_empty()
    }

    fn app(&mut self) -> Option<AppSettings> {
        if !self.all_or_none(&APP_KEYS, "the GitHub App") {
            return None;
        }
        let [id, key, secrets] = APP_KEYS.map(|key| self.secret(key).unwrap_or_default());
        let private_key = parse_private_key(&key);
        if private_key.is_none() {
            self.reject("github.private_key", "expected the private key of the App: PEM, or base64 of it");
        }
        let secrets = secrets.split(',').map(str::trim).filter(|secret| !secret.is_empty());
        let webhook_secrets = secrets.map(|secret| Zeroizing::new(secret.to_owned())).collect();
        Some(AppSettings { id: id.to_string(), private_key: private_key.unwrap_or_default(), webhook_secrets })
    }

    fn oauth(&mut self) -> Option<OauthSettings> {
        let keys = ["github.oauth_client_id", "github.oauth_client_secret"];
        let [client_id, client_secret] = self
            .all_or_none(&keys, "the sign-in with GitHub")
            .then(|| keys.map(|key| self.secret(key).unwrap_or_default()))?;
        Some(OauthSettings { client_id: client_id.to_string(), client_secret })
    }
}

fn list_variables(key: &str) -> &'static [&'static str] {
    SETTINGS.iter().find(|(name, _)| *name == key).map_or(&[], |(_, variables)| variables)
}

/// The first variable of this setting that is set, and whether it names a file with the value.
fn find_in_environment(key: &str, environment: &Environment) -> Option<(RawSetting, bool)> {
    list_variables(key).iter().flat_map(|name| list_variable_names(name)).find_map(|(name, is_file)| {
        let text = environment.get(&name).filter(|text| !text.trim().is_empty())?;
        Some((RawSetting { text: text.clone(), name, place: None }, is_file))
    })
}

/// The names of the variables for a setting, and whether each names a file with the value.
fn list_variable_names(name: &str) -> Vec<(String, bool)> {
    let other = name.strip_prefix("SUIL_").map(|rest| format!("STACKORDER_{rest}"));
    let names = std::iter::once(name.to_owned()).chain(other);
    names.flat_map(|name| [(name.clone(), false), (format!("{name}_FILE"), true)]).collect()
}

/// A value of the file: its setting, its text, its place, and whether the text is the path of a file.
type FileValue = (&'static str, Zeroizing<String>, Place, bool);

fn read_section(reader: &mut SettingsReader, above: &str, found: &mut Vec<FileValue>) {
    for (key, _) in SETTINGS {
        let Some(name) = key.strip_prefix(above).filter(|rest| !rest.contains('.')) else { continue };
        for (name, is_file) in [(name.to_owned(), false), (format!("{name}_file"), true)] {
            let Some(value) = reader.value(&name) else { continue };
            match value.scalar() {
                Some(scalar) => found.push((key, Zeroizing::new(scalar.text.to_string()), value.place, is_file)),
                None => reader.reject_value(&name, value, "expected a text"),
            }
        }
    }
}

fn parse_base_url(text: &str) -> Option<String> {
    let text = text.trim_end_matches('/');
    let address = IriStr::new(text).ok()?;
    let server = address.authority_components()?;

    let is_web = matches!(address.scheme_str(), "http" | "https") && !server.host().is_empty();
    let is_plain = server.userinfo().is_none() && address.query().is_none() && address.fragment().is_none();
    (is_web && is_plain).then(|| text.to_owned())
}

/// Returns the host, port and path of an address of the settings.
pub fn remove_scheme(url: &str) -> String {
    let Ok(address) = IriStr::new(url) else { return url.to_owned() };
    format!("{}{}", address.authority_str().unwrap_or_default(), address.path_str())
}

/// Reads PEM, PEM with `\n` as two characters, or base64 of PEM.
fn parse_private_key(text: &str) -> Option<Zeroizing<String>> {
    let is_pem = |text: &str| text.contains("-----BEGIN") && text.contains("PRIVATE KEY-----");
    if is_pem(text) {
        return Some(Zeroizing::new(text.replace("\\n", "\n")));
    }
    let plain: Zeroizing<String> = Zeroizing::new(text.split_whitespace().collect());
    let decoded = base64::engine::general_purpose::STANDARD.decode(plain.as_bytes()).ok()?;
    String::from_utf8(decoded).ok().filter(|text| is_pem(text)).map(Zeroizing::new)
}

/// The refusal to speak plain HTTP with other machines.
pub fn check_transport(settings: &ServerSettings) -> Result<(), Problem> {
    if settings.base_url.starts_with("https://") || settings.listen.ip().is_loopback() {
        return Ok(());
    }
    Err(Problem::new(format!(
        "`{}` can be reached from other machines, and `base_url` has no `https`",
        settings.listen
    ))
    .note("webhooks, keys and sessions would be sent in plain text")
    .help("put a proxy with TLS in front, set `base_url` to its address, and listen on `127.0.0.1:8420`")
    .kind(ProblemKind::Failed))
}

/// A duration as a difference of times.
pub fn to_delta(time: Duration) -> TimeDelta {
    TimeDelta::from_std(time).unwrap_or(TimeDelta::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn environment(pairs: &[(&str, &str)]) -> Environment {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), Zeroizing::new((*value).to_owned()))).collect()
    }

    #[test]
    fn the_environment_has_priority_over_the_file_and_a_flag_over_both() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("server.yaml");
        let text = "\u{feff}version: 1\r\nbase_url: https://a.example/\r\nworkers: 2\r\ntimes: {quiet: 50ms}\r\n";
        std::fs::write(&path, text).expect("a file");
        let variables = environment(&[("STACKORDER_WORKERS", "3"), ("SUIL_LISTEN", "127.0.0.1:1"), ("SUIL_CACHE", "")]);
        let listen = "127.0.0.1:2".parse().ok();
        let read = ServerSettings::read(Some(&path), &variables, listen).expect("settings");
        assert_eq!((read.base_url.as_str(), read.workers, read.listen.port()), ("https://a.example", 3, 2));
        assert_eq!((read.times.quiet, read.times.resend), (Duration::from_millis(50), Duration::from_secs(60)));
        assert_eq!(read.cache, folder.path().join(".suil/server"));
    }

    #[test]
    fn all_mistakes_are_reported_at_once_without_the_values() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("server.yaml");
        std::fs::write(&path, "version: 1\ngithub: {app_idd: 7}\ntimes: {quiet: soon}\n").expect("a file");
        let variables = environment(&[
            ("GITHUB_APP_ID", "7"),
            ("SUIL_SESSION_KEY", "hunter2"),
            ("GITHUB_APP_PRIVATE_KEY_FILE", "/does/not/exist"),
        ]);
        let problems = ServerSettings::read(Some(&path), &variables, None).err().expect("problems");
        let text: Vec<String> = problems.iter().map(|problem| problem.what.clone()).collect();
        let text = text.join("\n");
        for part in [
            "`github.app_idd`",
            "`times.quiet`",
            "SUIL_SESSION_KEY",
            "GITHUB_APP_PRIVATE_KEY_FILE",
            "public address",
            "GITHUB_WEBHOOK_SECRET",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(!text.contains("hunter2"), "{text}");
    }

    #[test]
    fn a_private_key_is_read_in_three_forms() {
        let pem = format!("-----BEGIN RSA {0} KEY-----\nMIIE\n-----END RSA {0} KEY-----\n", "PRIVATE");
        let encoded = base64::engine::general_purpose::STANDARD.encode(&pem);
        for text in
            [pem.clone(), pem.replace('\n', "\\n"), encoded.clone(), format!("{}\n{}", &encoded[..20], &encoded[20..])]
        {
            assert_eq!(parse_private_key(&text).expect("a key").as_str(), pem);
        }
        assert!(parse_private_key("MIIE").is_none());
    }
}
