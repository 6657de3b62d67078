//! The vault of a run: decrypts each ciphertext once and adds the secret to the mask.

use super::{DecryptFailure, Plaintext, SecretKeys, decrypt};
use crate::core::{Mask, Place, Problem};
use crate::data::{Ciphertext, yaml_value::TextPart};
use std::collections::HashMap;
use std::sync::{Arc, RwLock};

/// Shown in the public config for a secret if there is no key.
pub const NO_KEY: &str = "secret (no key)";

/// The problem that no key is set to decrypt `subject`, such as "the secrets".
pub fn explain_missing_key(subject: &str) -> Problem {
    Problem::new(format!("cannot decrypt {subject}: no key is set"))
        .help("set SUIL_AGE_KEY or SUIL_AGE_KEY_FILE; `suil keygen` sets your default key")
}

/// The keys of a run and the secrets that they opened so far. Shared between threads.
#[derive(Default)]
pub struct Vault {
    keys: Option<SecretKeys>,
    mask: Mask,
    open: RwLock<HashMap<String, Arc<Plaintext>>>,
}

impl Vault {
    /// Every secret is added to `mask` before it is returned to a caller.
    pub fn new(keys: Option<SecretKeys>, mask: Mask) -> Vault {
        Vault { keys, mask, open: RwLock::default() }
    }

    pub fn has_keys(&self) -> bool {
        self.keys.is_some()
    }

    pub fn mask(&self) -> &Mask {
        &self.mask
    }

    /// Returns the plaintext of the secret `key`, written at `place`.
    ///
    /// # Errors
    /// No key is set, none fits, or the ciphertext is damaged: with the field, its place and the keys that were tried.
    pub fn reveal(&self, cipher: &Ciphertext, key: &str, place: Place) -> Result<Arc<Plaintext>, Problem> {
        if let Some(plaintext) = self.find_opened(cipher) {
            return Ok(plaintext);
        }
        let Some(keys) = &self.keys else {
            return Err(explain_missing_key(&format!("the secret `{key}`")).at(place));
        };
        let plaintext = Arc::new(match cipher.parts.is_empty() {
            true => decrypt(cipher, keys).map_err(|failure| decrypt_problem(failure, keys, key, place))?,
            false => self.join_parts(&cipher.parts, key, place)?,
        });
        self.mask.add(&String::from_utf8_lossy(plaintext.as_bytes()));
        let mut open = self.open.write().unwrap_or_else(|e| e.into_inner());
        Ok(open.entry(cipher.base64.clone()).or_insert(plaintext).clone())
    }

    /// The placeholder of a secret in the public config: its digest, or [`NO_KEY`] if no key is set.
    ///
    /// # Errors
    /// As for [`Vault::reveal`], if a key is set.
    pub fn digest_or_no_key(&self, cipher: &Ciphertext, key: &str, place: Place) -> Result<String, Problem> {
        if self.keys.is_none() {
            return Ok(NO_KEY.to_owned());
        }
        self.reveal(cipher, key, place).map(|plaintext| plaintext.digest())
    }

    fn join_parts(&self, parts: &[TextPart], key: &str, place: Place) -> Result<Plaintext, Problem> {
        let reveal = |part: &TextPart| match part {
            TextPart::Plain(text) => Ok(Arc::new(Plaintext::new(text.clone().into_bytes()))),
            TextPart::Secret(cipher) => self.reveal(cipher, key, place),
        };
        let texts = parts.iter().map(reveal).collect::<Result<Vec<_>, _>>()?;
        Ok(Plaintext::new(texts.iter().map(|text| text.as_bytes()).collect::<Vec<_>>().concat()))
    }

    fn find_opened(&self, cipher: &Ciphertext) -> Option<Arc<Plaintext>> {
        self.open.read().unwrap_or_else(|e| e.into_inner()).get(&cipher.base64).cloned()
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
