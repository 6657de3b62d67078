//! Keyed digests: what represents a secret, or a file with a secret in it, on screens and in stored files.
//!
//! A plain sha256 gives a PIN away, because a program can try all of them. These digests are the HMAC-SHA256 of the
//! sha256, with a key that only the people of the workspace can read. The key and the digests are those of the process:
//! it works on one workspace. An environment with recipients of its own has another key for all that is stored about its nodes.

use super::digest;
use parking_lot::{Mutex, RwLock};
use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, OnceLock};
use zeroize::Zeroizing;

/// The text in place of a secret that has no digest.
pub const HIDDEN_SECRET: &str = "‹secret›";

/// The start of a keyed digest.
const KEYED: &str = "hmac-sha256";
const PLAIN: &str = "sha256";
/// The number of digits of a whole digest, and of one that people read.
const WHOLE: usize = 64;
const SHORT: usize = 12;

/// The key of digests.
#[derive(Clone)]
pub struct DigestKey {
    text: Zeroizing<String>,
    /// The key as an `!ENC[…]` marker, if anybody can open it later.
    sealed: Option<String>,
}

impl DigestKey {
    pub fn new(text: Zeroizing<String>, sealed: Option<String>) -> DigestKey {
        DigestKey { text, sealed }
    }

    /// Returns a new random key, known to this process alone.
    pub fn random() -> DigestKey {
        let mut bytes = Zeroizing::new([0; 32]);
        if getrandom::fill(&mut *bytes).is_err() {
            // The standard library has random numbers for its hash tables.
            bytes.chunks_mut(8).for_each(|part| part.copy_from_slice(&RandomState::new().hash_one(0).to_ne_bytes()));
        }
        DigestKey::new(Zeroizing::new(hex::encode(bytes.as_slice())), None)
    }

    /// The key as text: 64 hexadecimal digits, or what the user wrote in their place.
    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn sealed(&self) -> Option<&str> {
        self.sealed.as_deref()
    }

    /// Returns the 64 digits of the keyed digest of a text that has this `sha256`.
    pub fn digest(&self, sha256: &str) -> String {
        digest::hmac_sha256(self.text.as_bytes(), sha256.as_bytes())
    }
}

impl std::fmt::Debug for DigestKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DigestKey")
    }
}

/// The form in which digests of secrets are written.
#[derive(Clone, Default, Debug)]
pub enum DigestForm {
    /// With the key of this run.
    #[default]
    Keyed,
    /// With another key, such as that of a saved plan.
    WithKey(DigestKey),
    /// Without digests, because they could not be compared later.
    Hidden,
}

type KeySource = Box<dyn FnOnce() -> Option<DigestKey> + Send>;
type EnvironmentKeySource = Box<dyn Fn(&str) -> Option<DigestKey> + Send + Sync>;

static SOURCE: Mutex<Option<KeySource>> = Mutex::new(None);
static KEY: OnceLock<DigestKey> = OnceLock::new();
static ENVIRONMENT_SOURCE: OnceLock<EnvironmentKeySource> = OnceLock::new();
/// The digests to be covered, by the first digits of the plain and of the keyed one.
static SECRET: RwLock<Option<HashMap<[u8; SHORT], Arc<SecretDigest>>>> = RwLock::new(None);

/// The digest of a secret text.
struct SecretDigest {
    plain: String,
    keyed: String,
    /// The digest of the part without secrets. It is shown if the keyed digest could not be compared later.
    public: Option<String>,
}

/// Sets the function that finds the key. It is called once, when the first secret needs a digest. If it finds no key,
/// the process makes a random one. `source` must not decrypt secrets through a vault.
pub fn set_key_source(source: impl FnOnce() -> Option<DigestKey> + Send + 'static) {
    *SOURCE.lock() = Some(Box::new(source));
}

/// The key of this run.
pub fn key() -> &'static DigestKey {
    KEY.get_or_init(|| {
        let source = SOURCE.lock().take();
        source.and_then(|source| source()).unwrap_or_else(DigestKey::random)
    })
}

/// Sets the function that finds the key of an environment. It returns `None` if that is the key of this run.
pub fn set_environment_key_source(source: impl Fn(&str) -> Option<DigestKey> + Send + Sync + 'static) {
    ENVIRONMENT_SOURCE.get_or_init(|| Box::new(source));
}

/// The key for the stored digests of a node in this environment, if it may differ from the key of this run.
pub fn find_environment_key(environment: Option<&str>) -> Option<DigestKey> {
    ENVIRONMENT_SOURCE.get()?(environment?)
}

/// True if others, or a later run, can make the same digests.
pub fn has_lasting_key() -> bool {
    key().sealed.is_some()
}

/// Returns `hmac-sha256:<hex>` for a secret.
pub fn digest_secret(secret: &[u8]) -> String {
    format!("{KEYED}:{}", add(digest::sha256(secret), None).keyed)
}

/// Returns the first digits of the same digest.
pub fn short_digest_secret(secret: &[u8]) -> String {
    add(digest::sha256(secret), None).keyed.chars().take(SHORT).collect()
}

/// Marks the sha256 of a text as secret: [`restate`] replaces it from now on. An empty text has no secret.
pub fn cover_sha256(sha256: &str) {
    if sha256.len() == WHOLE && sha256 != digest::sha256(b"") {
        add(sha256.to_owned(), None);
    }
}

/// The same for a text that contains a public part, whose sha256 is `public`.
pub fn cover_partly_public(sha256: &str, public: String) {
    add(sha256.to_owned(), Some(public));
}

fn add(plain: String, public: Option<String>) -> Arc<SecretDigest> {
    if let Some(known) = find(&plain) {
        return known;
    }
    let digest = Arc::new(SecretDigest { keyed: key().digest(&plain), plain, public });
    let mut secret = SECRET.write();
    let all = secret.get_or_insert_default();
    for name in [&digest.plain, &digest.keyed].into_iter().filter_map(|digits| digits.as_bytes().first_chunk()) {
        all.insert(*name, digest.clone());
    }
    digest
}

/// The digest of a secret that these 12 or 64 digits belong to.
fn find(digits: &str) -> Option<Arc<SecretDigest>> {
    let secret = SECRET.read();
    let known = secret.as_ref()?.get(digits.as_bytes().first_chunk::<SHORT>()?)?;
    let whole = digits.len() == SHORT || digits == known.plain || digits == known.keyed;
    whole.then(|| known.clone())
}

/// Returns `text` with the digests of secrets in another form; `None` if it has none.
pub fn restate(text: &str, form: &DigestForm) -> Option<String> {
    if SECRET.read().is_none() {
        return None;
    }
    let mut out = String::new();
    let mut done = 0;
    for (start, end) in find_digit_runs(text.as_bytes()) {
        let Some(known) = text.get(start..end).and_then(find) else { continue };
        out.push_str(text.get(done..start).unwrap_or_default());
        push_digest(&mut out, &known, end - start, form);
        done = end;
    }
    if done == 0 {
        return None;
    }
    out.push_str(text.get(done..).unwrap_or_default());
    Some(out)
}

/// Appends a digest to `out`. If `out` ends with the name of the replaced digest, such as `sha256:`, the name changes too.
fn push_digest(out: &mut String, known: &SecretDigest, length: usize, form: &DigestForm) {
    let placeholder = out.ends_with("‹secret ");
    let named = [":", " "].into_iter().find(|gap| out.strip_suffix(gap).is_some_and(|out| out.ends_with(PLAIN)));
    if named.is_some() {
        out.truncate(out.len() - PLAIN.len() - 1);
        out.truncate(out.strip_suffix("hmac-").map_or(out.len(), str::len));
    }
    let (name, digits) = match (form, &known.public) {
        (DigestForm::Keyed, Some(public)) if !has_lasting_key() => (PLAIN, public.clone()),
        (DigestForm::Keyed, _) => (KEYED, known.keyed.clone()),
        (DigestForm::WithKey(key), _) => (KEYED, key.digest(&known.plain)),
        (DigestForm::Hidden, Some(public)) => (PLAIN, public.clone()),
        (DigestForm::Hidden, None) if placeholder => return out.truncate(out.len() - 1),
        (DigestForm::Hidden, None) => return out.push_str(HIDDEN_SECRET),
    };
    if !placeholder && (named.is_some() || name == KEYED) {
        out.push_str(name);
        out.push_str(named.unwrap_or(":"));
    }
    out.push_str(digits.get(..length).unwrap_or(&digits));
}

/// Finds runs of 12 or 64 hexadecimal digits. Most bytes are skipped without a look.
fn find_digit_runs(bytes: &[u8]) -> impl Iterator<Item = (usize, usize)> {
    let is_digit = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let mut at = 0;
    std::iter::from_fn(move || {
        loop {
            let ahead = bytes.get(at..at + SHORT)?;
            if let Some(other) = ahead.iter().rposition(|byte| !is_digit(byte)) {
                at += other + 1;
                continue;
            }
            let start = at;
            at += bytes.get(at..).unwrap_or_default().iter().take_while(|byte| is_digit(byte)).count();
            if matches!(at - start, SHORT | WHOLE) {
                return Some((start, at));
            }
        }
    })
}

/// True if two stored values are the same: one may be a plain digest of an earlier version, the other a keyed one.
pub fn is_same_digest(one: &str, other: &str) -> bool {
    let keyed = |text: &str| text.strip_prefix(KEYED).and_then(|rest| rest.strip_prefix(':')).map(str::to_owned);
    let plain = |text: &str| {
        let digits = text.strip_prefix("sha256:").unwrap_or(text);
        let whole = digits.len() == WHOLE && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        whole.then(|| key().digest(digits))
    };
    one == other
        || match (keyed(one), keyed(other)) {
            (Some(one), None) => plain(other) == Some(one),
            (None, Some(other)) => plain(one) == Some(other),
            _ => false,
        }
}

/// Returns the digest of a text that may have secrets in it, in the form of a saved plan.
pub fn digest_in_form(text: &[u8], form: &DigestForm) -> String {
    let sha256 = digest::sha256(text);
    match form {
        DigestForm::Keyed => key().digest(&sha256),
        DigestForm::WithKey(key) => key.digest(&sha256),
        DigestForm::Hidden => sha256,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_digest_is_the_hmac_of_the_sha256() {
        let key = DigestKey::new(Zeroizing::new("k".repeat(64)), None);
        // printf %s "$(printf 4711 | sha256sum | cut -c-64)" | openssl dgst -sha256 -hmac kkkk…
        let digest = key.digest(&digest::sha256(b"4711"));
        assert_eq!(digest, "dd6d7b12c0dc2430e9454d94209e6f3d525e7e3a6e45cdfc806464d76cb4572d");
        assert_ne!(DigestKey::random().digest("x"), DigestKey::random().digest("x"));
    }

    #[test]
    fn a_known_digest_is_restated_wherever_it_stands() {
        let plain = digest::sha256(b"a text with a secret");
        let short = &plain[..SHORT];
        let text = format!("sha256:{plain} {plain} 5 bytes, sha256 {short}, {short}0 ‹secret {short}›");
        assert_eq!(restate(&text, &DigestForm::Keyed), None, "nothing is known of it");
        cover_sha256(&plain);
        let keyed = restate(&text, &DigestForm::Keyed).expect("digests");
        let digits = &digest_secret(b"a text with a secret")[KEYED.len() + 1..];
        let few = &digits[..SHORT];
        let want =
            format!("hmac-sha256:{digits} hmac-sha256:{digits} 5 bytes, hmac-sha256 {few}, {short}0 ‹secret {few}›");
        assert_eq!(keyed, want);
        assert_eq!(restate(&keyed, &DigestForm::Keyed), Some(want), "a second time changes nothing");
        let hidden = format!("‹secret› ‹secret› 5 bytes, ‹secret›, {short}0 ‹secret›");
        assert_eq!(restate(&keyed, &DigestForm::Hidden), Some(hidden));
    }

    #[test]
    fn a_plain_digest_of_an_earlier_version_is_recognised() {
        let (plain, keyed) = (format!("sha256:{}", digest::sha256(b"pin")), digest_secret(b"pin"));
        assert!(is_same_digest(&plain, &keyed) && is_same_digest(&keyed, &plain[7..]));
        assert!(!is_same_digest(&digest_secret(b"pen"), &plain) && !is_same_digest("x", &keyed));
    }
}
