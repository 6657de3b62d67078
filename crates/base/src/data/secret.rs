//! Secrets: age X25519 ciphertexts, opened only when someone needs the plaintext.
//!
//! Enters: keys as text, ciphertexts from data files. Leaves: plaintexts that are zeroed when dropped, and digests.
//! No message from here ever contains a plaintext or an identity.

mod recipient_record;
mod secret_keys;
mod vault;

pub use recipient_record::SecretReaders;
pub use secret_keys::{Recipients, SecretKeys, generate_identity};
pub use vault::{NO_KEY, SecretFetcher, Vault, explain_missing_key, is_maskable_in_text};

use super::Ciphertext;
use super::yaml_value::{StoredSecret, TextPart};
use crate::core::secret_digest::DigestKey;
use crate::core::{Problem, digest, secret_digest};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use recipient_record::RecipientRecord;
use std::io::{Read, Write};
use std::sync::LazyLock;
use zeroize::Zeroizing;

/// The bytes of a revealed secret. They are zeroed when dropped and never shown.
#[derive(PartialEq, Eq)]
pub struct Plaintext(Zeroizing<Vec<u8>>);

impl Plaintext {
    pub fn new(bytes: Vec<u8>) -> Plaintext {
        Plaintext(Zeroizing::new(bytes))
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The text, if the bytes are UTF-8.
    pub fn as_str(&self) -> Option<&str> {
        std::str::from_utf8(&self.0).ok()
    }

    /// The digest that is shown in place of the secret: `hmac-sha256:<hex>`, with the key of the workspace.
    pub fn digest(&self) -> String {
        secret_digest::digest_secret(&self.0)
    }
}

impl std::fmt::Debug for Plaintext {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Plaintext")
    }
}

impl Ciphertext {
    /// The marker as it is written in a data file.
    pub fn marker(&self) -> String {
        format!("!ENC[{}]", self.base64)
    }

    /// The secret that consists of these parts. Only a [`Vault`] can reveal it.
    pub fn join(parts: Vec<TextPart>) -> Ciphertext {
        let describe = |part: &TextPart| match part {
            TextPart::Plain(text) => format!("{text:?}"),
            TextPart::Secret(cipher) => cipher.marker(),
            TextPart::ShellWord { cipher, .. } => format!("'{}'", cipher.marker()),
        };
        Ciphertext {
            base64: digest::sha256(parts.iter().map(describe).collect::<String>().as_bytes()),
            parts,
            ..Ciphertext::default()
        }
    }

    pub fn from_stored(secret: StoredSecret) -> Ciphertext {
        let base64 = digest::sha256(format!("{secret:?}").as_bytes());
        Ciphertext { base64, stored: Some(secret), ..Ciphertext::default() }
    }

    /// A secret that needs no key, because the run already has its value.
    pub fn from_known(plaintext: Plaintext) -> Ciphertext {
        Ciphertext { base64: plaintext.digest(), known: Some(plaintext.into()), ..Ciphertext::default() }
    }

    pub fn from_clear_text(text: &str) -> Ciphertext {
        // The key of the workspace is itself in the data, so it cannot be used while the data is read.
        static KEY: LazyLock<DigestKey> = LazyLock::new(DigestKey::random);

        let known = Some(Plaintext::new(text.as_bytes().to_vec()).into());
        Ciphertext { base64: KEY.digest(text), known, is_written_in_clear: true, ..Ciphertext::default() }
    }

    /// The secrets of stores that this secret is made of.
    pub fn list_stored(&self) -> impl Iterator<Item = &StoredSecret> {
        let parts = self.parts.iter().filter_map(|part| part.cipher()?.stored.as_ref());
        self.stored.iter().chain(parts)
    }

    pub fn needs_store(&self) -> bool {
        self.list_stored().next().is_some()
    }

    /// The text that output has for this secret if it cannot be revealed.
    pub fn to_placeholder(&self) -> String {
        self.list_stored().next().map_or(NO_KEY.to_owned(), |secret| format!("secret ({secret})"))
    }

    /// Reads a marker: `!ENC[<base64>]`, white space of no account.
    ///
    /// # Errors
    /// The marker is invalid. The text says what was found, and follows the word "found".
    pub fn parse(marker: &str) -> Result<Ciphertext, String> {
        super::yaml::parse_marker(marker)
    }
}

impl StoredSecret {
    const OUTPUTS: &str = "the outputs of Terraform";

    /// Stands for a sensitive output that only a run reads.
    pub fn for_output(field: &str) -> StoredSecret {
        StoredSecret { store: StoredSecret::OUTPUTS.to_owned(), key: field.to_owned(), field: None }
    }

    pub fn is_output(&self) -> bool {
        self.store == StoredSecret::OUTPUTS
    }
}

impl std::fmt::Display for StoredSecret {
    /// `password of app/db in vault`
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.field.iter().try_for_each(|field| write!(f, "{field} of "))?;
        write!(f, "{} in {}", self.key, self.store)
    }
}

/// Why a ciphertext cannot be decrypted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DecryptFailure {
    /// The ciphertext is for none of the identities.
    NoMatchingKey,
    /// It was cut short or changed.
    Damaged,
}

/// Encrypts `plaintext` for every recipient.
pub fn encrypt(plaintext: &[u8], recipients: &Recipients) -> Result<Ciphertext, Problem> {
    if plaintext.is_empty() {
        return Err(Problem::new("nothing to encrypt: the secret is empty"));
    }
    let failed = |error: String| Problem::new(format!("cannot encrypt: {error}"));
    let record = RecipientRecord(recipients);
    let stanzas = recipients.iter().chain((!recipients.is_empty()).then_some(&record as &dyn age::Recipient));
    let encryptor = age::Encryptor::with_recipients(stanzas).map_err(|e| failed(e.to_string()))?;
    let mut sealed = Vec::new();
    let write = |sealed: &mut Vec<u8>| -> std::io::Result<()> {
        let mut writer = encryptor.wrap_output(sealed)?;
        writer.write_all(plaintext)?;
        writer.finish().map(drop)
    };
    write(&mut sealed).map_err(|e| failed(e.to_string()))?;
    Ok(Ciphertext { base64: STANDARD.encode(sealed), ..Ciphertext::default() })
}

/// Opens a ciphertext with the first identity that fits.
pub fn decrypt(cipher: &Ciphertext, keys: &SecretKeys) -> Result<Plaintext, DecryptFailure> {
    let sealed = STANDARD.decode(&cipher.base64).map_err(|_| DecryptFailure::Damaged)?;
    let decryptor = age::Decryptor::new(&*sealed).map_err(|_| DecryptFailure::Damaged)?;
    let mut reader = decryptor.decrypt(keys.iter()).map_err(|error| match error {
        age::DecryptError::NoMatchingKeys => DecryptFailure::NoMatchingKey,
        _ => DecryptFailure::Damaged,
    })?;
    // A plaintext is shorter than its ciphertext: the buffer never moves, so no copy of it stays behind.
    let mut plaintext = Zeroizing::new(Vec::with_capacity(sealed.len()));
    reader.read_to_end(&mut plaintext).map_err(|_| DecryptFailure::Damaged)?;
    Ok(Plaintext(plaintext))
}

/// The public halves of those keys that open a ciphertext.
pub fn list_matching_keys(cipher: &Ciphertext, keys: &SecretKeys) -> Result<Vec<String>, DecryptFailure> {
    let mut readers = Vec::new();
    for (name, key) in keys.single_keys() {
        match decrypt(cipher, &key) {
            Ok(_) => readers.push(name),
            Err(DecryptFailure::NoMatchingKey) => {}
            Err(DecryptFailure::Damaged) => return Err(DecryptFailure::Damaged),
        }
    }
    readers.dedup();
    Ok(readers)
}

/// The number of recipients of a ciphertext; `None` if it has no header.
pub fn count_recipients(cipher: &Ciphertext) -> Option<usize> {
    Some(SecretReaders::read(cipher)?.count)
}

#[cfg(test)]
mod tests;
