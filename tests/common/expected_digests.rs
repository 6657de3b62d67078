//! Converts between plain and keyed digests, because expected answers contain the plain sha256 of secrets.

use suil_base::core::{Mask, PlainValue, secret_digest::DigestKey};
use suil_base::data::SecretKeys;

/// Returns the `hmac-sha256:…` for a `sha256:…`, as suil makes it with this identity in a workspace without a key of
/// its own.
pub fn add_key(digest: &str, identity: &str) -> String {
    let Some(sha256) = digest.strip_prefix("sha256:") else { return digest.to_owned() };
    let keys = SecretKeys::parse(identity, "the test identity").expect("keys");
    format!("hmac-sha256:{}", DigestKey::new(keys.derive_digest_key(), None).digest(sha256))
}

/// Adds the key to every digest in `value`.
pub fn add_keys(value: &PlainValue, identity: &str) -> PlainValue {
    match value {
        PlainValue::Str(text) => PlainValue::Str(add_key(text, identity)),
        PlainValue::List(items) => items.iter().map(|item| add_keys(item, identity)).collect(),
        PlainValue::Map(map) => map.iter().map(|(key, value)| (key.clone(), add_keys(value, identity))).collect(),
        other => other.clone(),
    }
}

/// Returns `value` with the digests that this process has made of its secrets, in place of the plain ones.
pub fn add_own_keys(value: &PlainValue) -> PlainValue {
    Mask::new().apply_to_plain_value(value)
}
