//! Selects the settings of backends that may be shown.

use super::state_store::{describe_query, remove_credentials};
use crate::hcl::{BackendSettings, HclLiteral};
use std::collections::BTreeMap;
use suil_base::core::CollectMap;
use suil_base::core::mask::mask_url_passwords;

/// The settings that determine the place of a state and are not secret.
const SHOWN: [&str; 30] = [
    "bucket",
    "key",
    "region",
    "dynamodb_table",
    "use_lockfile",
    "workspace_key_prefix",
    "prefix",
    "storage_account_name",
    "container_name",
    "resource_group_name",
    "path",
    "workspace_dir",
    "schema_name",
    "secret_suffix",
    "namespace",
    "hostname",
    "organization",
    "workspaces.name",
    "workspaces.prefix",
    "address",
    "workspaces.project",
    "endpoint",
    "endpoints.s3",
    "storage_custom_endpoint",
    "environment",
    "datacenter",
    "host",
    "config_path",
    "config_context",
    "table_name",
];

/// True for the name of such a setting. A setting in a map has a name like `endpoints.s3`.
pub fn is_visible_setting(name: &str) -> bool {
    SHOWN.contains(&name)
}

/// The settings that may be shown.
pub fn select_visible_settings(kind: &str, settings: &BackendSettings) -> BTreeMap<String, String> {
    let known = settings.iter().filter(|(name, _)| is_visible_setting(name));
    known
        .filter_map(|(name, value)| match value {
            HclLiteral::Text(text) if name == "address" && kind == "http" => {
                let query = describe_query(text);
                let query = if query.is_empty() { query } else { format!("?{query}") };
                Some((name.clone(), format!("{}{query}", remove_credentials(text))))
            }
            HclLiteral::Text(text) if text.contains("://") && name != "address" => {
                Some((name.clone(), remove_credentials(text)))
            }
            HclLiteral::Text(text) => Some((name.clone(), mask_url_passwords(text).into_owned())),
            HclLiteral::Template(_) | HclLiteral::Computed => None,
        })
        .collect_map()
}
