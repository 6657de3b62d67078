//! Distinguishes stores that have states with the same names: by endpoint, cluster or table.
//!
//! Addresses are cut as text here. The results are the stored names of states, which must never change, also for values
//! that a parser of URIs refuses: an endpoint without a scheme, several hosts, a password with `/`.

use super::stack_key;
use crate::hcl::{BackendSettings, HclLiteral};
use suil_base::core::digest;

/// The store of a state, from the backend's settings besides the name of the state.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StateStore {
    /// `name=value`, joined by `&`; empty for the default store of the backend.
    pub text: String,
    /// True if it may be another store: a setting is computed, or the environment decides.
    pub is_open: bool,
}

/// The hosts of a backend's default store, including private endpoints and other protocols.
const DEFAULT_HOSTS: [(&str, &[&str]); 4] = [
    ("s3", &["amazonaws.com", "amazonaws.com.cn", "api.aws"]),
    ("gcs", &["googleapis.com"]),
    ("oss", &["aliyuncs.com"]),
    ("cos", &["myqcloud.com", "tencentcos.cn", "tencentcloudapi.com"]),
];

/// Values that mean the same as no value.
const DEFAULTS: [(&str, &str); 5] = [
    ("table_name", "states"),
    ("environment", "public"),
    ("universe_domain", "googleapis.com"),
    ("config_path", "~/.kube/config"),
    ("port", "5432"),
];

/// The settings of a backend that identify its store, with their names in a place. If several have the same name, the
/// first one counts.
fn list_store_settings(kind: &str) -> &'static [(&'static str, &'static str)] {
    match kind {
        "s3" => &[("endpoints.s3", "endpoint"), ("endpoint", "endpoint")],
        "gcs" => &[("storage_custom_endpoint", "endpoint"), ("universe_domain", "universe_domain")],
        "azurerm" => &[("environment", "environment"), ("metadata_host", "metadata_host"), ("endpoint", "endpoint")],
        "consul" => &[("datacenter", "datacenter")],
        "kubernetes" => &[
            ("host", "host"),
            ("config_path", "config_path"),
            ("config_paths", "config_path"),
            ("config_context", "config_context"),
            ("config_context_cluster", "config_context_cluster"),
        ],
        "oci" => &[("region", "region")],
        "oss" => &[("endpoint", "endpoint")],
        "cos" => &[("endpoint", "endpoint"), ("domain", "domain")],
        "pg" => &[("table_name", "table_name")],
        _ => &[],
    }
}

/// The store in the settings of a backend. Paths are relative to `folder`.
pub fn describe_store(kind: &str, settings: &BackendSettings, folder: &str) -> StateStore {
    let mut parts: Vec<(&str, String)> = Vec::new();
    let mut is_open = false;
    for (setting, name) in list_store_settings(kind) {
        match settings.get(*setting) {
            Some(HclLiteral::Text(text)) if !text.is_empty() && !parts.iter().any(|(known, _)| known == name) => {
                parts.push((name, describe_value(name, text, folder)));
            }
            None | Some(HclLiteral::Text(_)) => {}
            Some(_) => is_open = true,
        }
    }
    if kind == "pg" {
        let address = match settings.get("conn_str") {
            Some(HclLiteral::Text(text)) => text.as_str(),
            _ => "",
        };
        parts.extend(list_connection_parameters(address));
    }
    // Without a setting, the environment or the configuration of the tool decides.
    is_open |= parts.is_empty() && matches!(kind, "kubernetes" | "consul" | "oci" | "azurerm" | "gcs");
    let default_host = |value: &str| {
        let host = value.split(['/', ':']).next().unwrap_or_default();
        let (_, hosts) = DEFAULT_HOSTS.iter().find(|(own, _)| *own == kind).copied().unwrap_or_default();
        hosts.iter().any(|end| host.strip_suffix(end).is_some_and(|rest| rest.is_empty() || rest.ends_with('.')))
    };
    parts.retain(|(name, value)| !DEFAULTS.contains(&(name, value.as_str())) && !default_host(value));
    let parts: Vec<String> = parts.into_iter().map(|(name, value)| format!("{name}={value}")).collect();
    StateStore { text: parts.join("&"), is_open }
}

fn describe_value(name: &str, text: &str, folder: &str) -> String {
    match name {
        "endpoint" | "host" | "metadata_host" | "domain" => describe_host(text),
        // `~` is not a folder of the tree.
        "config_path" if !text.starts_with('~') => {
            stack_key::resolve_path(folder, text).unwrap_or_else(|| text.to_owned())
        }
        _ => text.to_owned(),
    }
}

/// The host and path of an address, without user, password and query.
fn describe_host(address: &str) -> String {
    let plain = remove_credentials(address);
    let rest = plain.split_once("://").map_or(plain.as_str(), |(_, rest)| rest);
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let path = path.trim_end_matches('/');
    let host = host.rsplit_once('@').map_or(host, |(_, host)| host).to_ascii_lowercase();
    if path.is_empty() { host } else { format!("{host}/{path}") }
}

/// The parts of a connection string that identify the server or database, besides those in every place.
fn list_connection_parameters(address: &str) -> Vec<(&'static str, String)> {
    let pairs: Vec<(&str, &str)> = match address.split_once("://") {
        Some((_, rest)) => {
            let query = rest.split_once('?').map_or("", |(_, query)| query);
            query.split('&').filter_map(|pair| pair.split_once('=')).collect()
        }
        None => address.split_whitespace().filter_map(|pair| pair.split_once('=')).collect(),
    };
    let names: &[&'static str] =
        if address.contains("://") { &["host", "hostaddr", "port", "dbname"] } else { &["hostaddr", "port"] };
    let find = |name: &'static str| {
        let (_, value) = pairs.iter().find(|(own, value)| *own == name && !value.is_empty())?;
        Some((name, value.trim_matches('\'').to_owned()))
    };
    names.iter().filter_map(|name| find(name)).collect()
}

/// An address without user, password, query and fragment.
pub fn remove_credentials(address: &str) -> String {
    let address = address.split(['?', '#']).next().unwrap_or_default();
    match address.split_once("://") {
        Some((scheme, rest)) => {
            let (host, path) = rest.split_once('/').map_or((rest, None), |(host, path)| (host, Some(path)));
            let host = host.rsplit_once('@').map_or(host, |(_, host)| host);
            // If the text after a colon is not a port, it may be the start of a password that contains `/` or `?`.
            let is_port = |port: &str| port.ends_with(']') || port.chars().all(|c| c.is_ascii_digit());
            if let Some((name, _)) = host.rsplit_once(':').filter(|(_, port)| !is_port(port)) {
                return format!("{scheme}://{}", rest.rsplit_once('@').map_or(name, |(_, rest)| rest));
            }
            path.map_or_else(|| format!("{scheme}://{host}"), |path| format!("{scheme}://{host}/{path}"))
        }
        None => address.to_owned(),
    }
}

/// Parameters of an `http` address that identify a state and are not secret.
const STATE_PARAMETERS: [&str; 23] = [
    "state",
    "id",
    "name",
    "type",
    "repository",
    "repo",
    "ref",
    "branch",
    "path",
    "file",
    "folder",
    "dir",
    "project",
    "project_id",
    "group",
    "org",
    "organization",
    "team",
    "env",
    "environment",
    "workspace",
    "stack",
    "region",
];

/// The query of an `http` address for a place: parameters that identify the state are unchanged, and a short digest of
/// the query replaces the others. Empty for an address without a query.
pub fn describe_query(address: &str) -> String {
    let address = address.split('#').next().unwrap_or_default();
    let Some((_, query)) = address.split_once('?').filter(|(_, query)| !query.is_empty()) else {
        return String::new();
    };
    let is_shown = |pair: &&str| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        let value = value.replace("%2F", "/").replace("%2f", "/");
        // A value with other characters may be an address with a password.
        STATE_PARAMETERS.contains(&name) && value.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:~+".contains(c))
    };
    let mut shown: Vec<&str> = query.split('&').filter(is_shown).collect();
    let digest = digest::sha256(query.as_bytes());
    let hidden = format!("digest={}", digest.get(..8).unwrap_or_default());
    if shown.len() < query.split('&').count() {
        shown.push(&hidden);
    }
    shown.join("&")
}
