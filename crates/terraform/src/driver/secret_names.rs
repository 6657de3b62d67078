//! Secrets in the settings of Terraform's backends.

use lazy_regex::{Lazy, Regex, lazy_regex};
use std::borrow::Cow;
use suil_base::core::secret_names::names_secrets;

/// The replacement for a secret.
pub const COVER: &str = "***";

/// A password in an address: `postgres://user:password@host`.
pub static ADDRESS: Lazy<Regex> = lazy_regex!(r#"(\b[a-zA-Z][a-zA-Z0-9+.-]*://[^\s/:@"']*:)[^\s/@"']+@"#);

/// Settings of backends that are secrets although their names do not show it.
const SETTINGS: [&str; 7] = [
    "conn_str",
    "http_auth",
    "encryption_key",
    "sse_customer_key",
    "client_key",
    "client_private_key_pem",
    "secret_id",
];

/// True for a setting of a backend whose value is a secret, or is a map with a secret: `a = { token = "x" }`.
pub fn is_sensitive_setting(name: &str, value: &str) -> bool {
    let name = name.trim();
    let last = name.rsplit('.').next().unwrap_or(name);
    let opens = || ADDRESS.is_match(value);
    let within = || {
        let words = value.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_' || c == '-'));
        value.contains(['{', '[']) && words.filter(|word| !word.is_empty()).any(names_secrets)
    };
    names_secrets(last) || SETTINGS.contains(&last) || opens() || within()
}

/// `name=value` with secrets masked. The name of a file is not changed.
pub fn mask_setting(entry: &str) -> Cow<'_, str> {
    match entry.split_once('=') {
        Some((name, value)) if is_sensitive_setting(name, value) && !value.trim().is_empty() => {
            Cow::Owned(format!("{name}={COVER}"))
        }
        _ => Cow::Borrowed(entry),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_of_a_backend_is_shown_without_its_secret() {
        for (entry, want) in [
            ("secret_key=hunter2", "secret_key=***"),
            ("access_key = hunter2", "access_key =***"),
            ("password=a=b", "password=***"),
            ("sas_token=?sv=1&sig=x", "sas_token=***"),
            ("conn_str=postgres://u:p@h/d", "conn_str=***"),
            ("conn_str=host=h password=p", "conn_str=***"),
            ("address=https://u:p@h/state", "address=***"),
            ("assume_role={ role_arn = \"a\", token = \"x\" }", "assume_role=***"),
            ("http_auth=u:p", "http_auth=***"),
            ("encryption_key=x", "encryption_key=***"),
            ("token=", "token="),
            ("key=network/token.tfstate", "key=network/token.tfstate"),
            ("address=https://h:8443/state", "address=https://h:8443/state"),
            ("bucket=secret", "bucket=secret"),
            ("backend/common.tfbackend", "backend/common.tfbackend"),
        ] {
            assert_eq!(mask_setting(entry), want);
        }
    }
}
