//! Envelopes: encrypted values in variables, `ENC[key;tag;iv;ciphertext]`, with each field in base64.
//!
//! Input: key files and values. Output: decrypted values, and envelopes for a public key. The key has 32 bytes and is
//! encrypted with RSA-OAEP (SHA-256 for both hashes, no label). It decrypts AES-256-GCM (16-byte tag, 12-byte iv, no
//! additional data); the plaintext is UTF-8 with PKCS#7 padding. age markers, `!ENC[…]`, are decrypted as well if suil
//! has an age key. Messages never contain a decrypted value, a passphrase or a private key.

mod envelope_error;
mod envelope_file;
mod lenient_base64;
mod open_all;
mod pem;
mod private_keys;
mod rsa_key;
mod seal;

pub use envelope_error::{EnvelopeError, EnvelopeKind, dedup_problems};
pub use envelope_file::EnvelopeFile;
pub use private_keys::{EnvelopeKeys, PassphraseSource};
pub use rsa_key::{RsaKeyPair, RsaPrivateKey, RsaPublicKey, SIZES, generate_key_pair};
pub use seal::seal_envelope;

use lazy_regex::{Lazy, Regex, lazy_regex};

/// The envelopes and age markers in a text, as far as they have the right form.
pub fn list_ciphertexts(text: &str) -> impl Iterator<Item = &str> {
    static FORM: Lazy<Regex> =
        lazy_regex!(r"!ENC\[[A-Za-z0-9+/=\s]{40,}\]|ENC\[[A-Za-z0-9+/=]{40,}(;[A-Za-z0-9+/=]+){3}\]");

    // Most texts have no envelope, and then the pattern need not be compiled.
    let envelopes = text.contains("ENC[").then(|| FORM.find_iter(text));
    envelopes.into_iter().flatten().map(|found| found.as_str())
}

/// True if a text may contain a secret for suil, even a damaged one. sops and eyaml write `ENC[METHOD,…]`.
pub fn has_ciphertext(text: &str) -> bool {
    text.split("ENC[").skip(1).any(|rest| !rest.split(']').next().unwrap_or_default().contains(','))
}

/// True if the whole string is an RSA envelope. It may end with one line end, as in a heredoc.
pub fn is_envelope(text: &str) -> bool {
    let text = trim_line_end(text);
    text.starts_with("ENC[") && text.ends_with(']')
}

/// True if the whole string is an age marker, `!ENC[…]`. The same rule applies.
pub fn is_age_marker(text: &str) -> bool {
    let text = trim_line_end(text);
    text.starts_with("!ENC[") && text.ends_with(']')
}

/// The text without the line end of a heredoc.
fn trim_line_end(text: &str) -> &str {
    let text = text.strip_suffix('\n').unwrap_or(text);
    text.strip_suffix('\r').unwrap_or(text)
}

/// The four fields of an envelope, still in base64.
fn split_fields(envelope: &str) -> Result<[&str; 4], EnvelopeError> {
    let inner = trim_line_end(envelope).strip_prefix("ENC[").and_then(|rest| rest.strip_suffix(']'));
    let inner = inner.ok_or_else(|| EnvelopeError::Malformed("it does not have the form `ENC[…]`".to_owned()))?;
    let fields: Vec<&str> = inner.split(';').collect();
    <[&str; 4]>::try_from(fields).map_err(|fields| {
        let found = if inner.is_empty() { "nothing".to_owned() } else { format!("{}", fields.len()) };
        EnvelopeError::Malformed(format!("expected 4 fields between the brackets, found {found}"))
    })
}
