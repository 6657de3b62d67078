//! The vault of a run: reveals each secret once and adds it to the mask.

use super::{DecryptFailure, Plaintext, SecretKeys, decrypt};
use crate::core::{Mask, Place, Problem};
use crate::data::Ciphertext;
use crate::data::yaml_value::{StoredSecret, TextPart};
use parking_lot::RwLock;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// Shown in the public config for a secret if there is no key.
pub const NO_KEY: &str = "secret (no key)";
const OTHER_ENVIRONMENT: &str = "select only your own environments with `--where`, or ask a recipient to list you in `environments` and run `suil rekey`";

/// The problem that no key is set to decrypt `subject`, such as "the secrets".
pub fn explain_missing_key(subject: &str) -> Problem {
    Problem::new(format!("cannot decrypt {subject}: no key is set"))
        .help("set SUIL_AGE_KEY or SUIL_AGE_KEY_FILE; `suil keygen` sets your default key")
}

/// The mask cannot find a very short secret inside a text.
pub fn is_maskable_in_text(secret: &str) -> bool {
    secret.trim().chars().count() > 3
}

/// Reads secrets from the stores outside the workspace.
pub trait SecretFetcher: Send + Sync {
    /// # Errors
    /// The store does not answer with a value.
    fn fetch(&self, secret: &StoredSecret) -> Result<Arc<Plaintext>, Problem>;

    /// Reads secrets that will be needed, several at once.
    fn fetch_ahead(&self, secrets: &BTreeSet<StoredSecret>);
}

/// The keys of a run and the secrets that they opened so far. Shared between threads.
#[derive(Default)]
pub struct Vault {
    keys: Option<SecretKeys>,
    /// True if the keys are not meant to open the secrets of all environments.
    is_partial: bool,
    fetcher: Option<Box<dyn SecretFetcher>>,
    mask: Mask,
    open: RwLock<HashMap<String, Arc<Plaintext>>>,
}

impl Vault {
    /// Every secret is added to `mask` before it is returned to a caller.
    pub fn new(keys: Option<SecretKeys>, mask: Mask) -> Vault {
        Vault { keys, is_partial: false, fetcher: None, mask, open: RwLock::default() }
    }

    /// The same vault, which treats a secret for other keys as if no key were set.
    #[must_use]
    pub fn with_partial_keys(self) -> Vault {
        Vault { is_partial: true, ..self }
    }

    /// The same vault, with access to the stores. Without it, a vault starts no program.
    #[must_use]
    pub fn with_fetcher(self, fetcher: impl SecretFetcher + 'static) -> Vault {
        Vault { fetcher: Some(Box::new(fetcher)), ..self }
    }

    /// A vault with the same keys that asks no store, and shares neither its secrets nor its mask with this vault.
    pub fn to_separate_vault(&self) -> Vault {
        Vault { is_partial: self.is_partial, ..Vault::new(self.keys.clone(), Mask::new()) }
    }

    /// False if this secret needs a key or a store, and the vault has none.
    pub fn can_reveal(&self, cipher: &Ciphertext) -> bool {
        match (&cipher.stored, cipher.parts.as_slice()) {
            _ if cipher.known.is_some() => true,
            (Some(_), _) => self.fetcher.is_some(),
            (None, []) => self.keys.as_ref().is_some_and(|keys| !self.is_for_others(cipher, keys)),
            (None, parts) => parts.iter().filter_map(TextPart::cipher).all(|one| self.can_reveal(one)),
        }
    }

    fn is_for_others(&self, cipher: &Ciphertext, keys: &SecretKeys) -> bool {
        self.is_partial
            && self.find_opened(cipher).is_none()
            && matches!(decrypt(cipher, keys), Err(DecryptFailure::NoMatchingKey))
    }

    pub fn fetch_ahead(&self, secrets: &BTreeSet<StoredSecret>) {
        if let Some(fetcher) = &self.fetcher {
            fetcher.fetch_ahead(secrets);
        }
    }

    pub fn has_keys(&self) -> bool {
        self.keys.is_some()
    }

    pub fn has_revealed(&self) -> bool {
        !self.open.read().is_empty()
    }

    pub fn mask(&self) -> &Mask {
        &self.mask
    }

    /// Returns the plaintext of the secret `key`, written at `place`.
    ///
    /// # Errors
    /// No key is set, none fits, or the ciphertext is damaged: with the field, its place and the keys that were tried.
    /// Or its store fails.
    pub fn reveal(&self, cipher: &Ciphertext, key: &str, place: Place) -> Result<Arc<Plaintext>, Problem> {
        if let Some(plaintext) = self.find_opened(cipher) {
            return Ok(plaintext);
        }
        let plaintext = match (&cipher.known, &cipher.stored, &self.keys) {
            // Everyone with the workspace can read it, so it needs neither a mask nor a key.
            (Some(known), ..) if cipher.is_written_in_clear => return Ok(known.clone()),
            (Some(known), ..) => known.clone(),
            (_, Some(secret), _) => self.fetch(secret, key).map_err(|problem| problem.at(place))?,
            _ if !cipher.parts.is_empty() => Arc::new(self.join_parts(&cipher.parts, key, place)?),
            (.., Some(keys)) => {
                let explain = |failure| match failure {
                    DecryptFailure::NoMatchingKey if self.is_partial => {
                        decrypt_problem(failure, keys, key, place).help(OTHER_ENVIRONMENT)
                    }
                    _ => decrypt_problem(failure, keys, key, place),
                };
                Arc::new(decrypt(cipher, keys).map_err(explain)?)
            }
            (.., None) => return Err(explain_missing_key(&format!("the secret `{key}`")).at(place)),
        };
        if !self.has_masked_parts(cipher) {
            self.mask.add(&String::from_utf8_lossy(plaintext.as_bytes()));
        }

        let mut open = self.open.write();
        Ok(open.entry(cipher.base64.clone()).or_insert(plaintext).clone())
    }

    /// The placeholder of a secret in the public config: its digest, or why it cannot be revealed.
    ///
    /// # Errors
    /// As for [`Vault::reveal`], if a key is set.
    pub fn digest_or_no_key(&self, cipher: &Ciphertext, key: &str, place: Place) -> Result<String, Problem> {
        if !self.can_reveal(cipher) {
            return Ok(cipher.to_placeholder());
        }
        self.reveal(cipher, key, place).map(|plaintext| plaintext.digest())
    }

    fn fetch(&self, secret: &StoredSecret, key: &str) -> Result<Arc<Plaintext>, Problem> {
        let unread = || {
            Problem::new(format!("the secret `{key}` is in the store `{}`", secret.store))
                .note("suil reads stores only for the modules and the logins of the nodes that it connects to")
        };
        self.fetcher.as_ref().ok_or_else(unread)?.fetch(secret)
    }

    fn join_parts(&self, parts: &[TextPart], key: &str, place: Place) -> Result<Plaintext, Problem> {
        let reveal = |part: &TextPart| match part {
            TextPart::Plain(text) => Ok(Arc::new(Plaintext::new(text.clone().into_bytes()))),
            TextPart::Secret(cipher) => self.reveal(cipher, key, place),
            TextPart::ShellWord { cipher, can_be_quoted } => {
                quote_secret(&*self.reveal(cipher, key, place)?, *can_be_quoted).map_err(|problem| problem.at(place))
            }
        };
        let texts = parts.iter().map(reveal).collect::<Result<Vec<_>, _>>()?;
        Ok(Plaintext::new(texts.iter().map(|text| text.as_bytes()).collect::<Vec<_>>().concat()))
    }

    /// True for a `!TEXT` whose own text may be shown, because the mask finds each secret in it.
    fn has_masked_parts(&self, cipher: &Ciphertext) -> bool {
        let is_masked = |secret: &Ciphertext| {
            self.find_opened(secret).is_some_and(|one| one.as_str().is_some_and(is_maskable_in_text))
        };
        !cipher.parts.is_empty() && cipher.parts.iter().filter_map(TextPart::cipher).all(is_masked)
    }

    fn find_opened(&self, cipher: &Ciphertext) -> Option<Arc<Plaintext>> {
        self.open.read().get(&cipher.base64).cloned()
    }
}

impl std::fmt::Debug for Vault {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Vault")
    }
}

fn decrypt_problem(failure: DecryptFailure, keys: &SecretKeys, key: &str, place: Place) -> Problem {
    match failure {
        DecryptFailure::NoMatchingKey => Problem::new(format!("the secret `{key}` is encrypted for another key"))
            .at(place)
            .expected(format!("expected one of the identities from `{}` to decrypt it", keys.origin()))
            .note(format!("tried the identities of {}", keys.recipients().names().join(", ")))
            .help("add your key with `suil keygen`, and ask a recipient to run `suil rekey`"),
        DecryptFailure::Damaged => Problem::new(format!("the secret `{key}` is a damaged ciphertext"))
            .at(place)
            .expected("expected a complete age file in base64: it is truncated or was changed")
            .help("encrypt it again with `suil encrypt`"),
    }
}

fn quote_secret(secret: &Plaintext, can_be_quoted: bool) -> Result<Arc<Plaintext>, Problem> {
    let text = secret.as_str().ok_or_else(|| Problem::new("a secret in this command is not text"))?;
    let text = crate::core::source_text::trim_single_line(text);
    let quoted = Plaintext::new(crate::core::shell::quote(text).into_bytes());

    if !can_be_quoted && quoted.as_str() != Some(text) {
        return Err(Problem::new(
            "a secret has special characters, and suil cannot quote it at its place in this command",
        )
        .help("leave out the quotes around it, as in `\"Bearer \"{vars.token}`, because suil adds its own"));
    }
    Ok(Arc::new(quoted))
}
