//! The private keys of a run. They are read when the first envelope needs them.

use super::envelope_error::EnvelopeKind;
use super::{EnvelopeError, RsaPrivateKey, RsaPublicKey, is_age_marker, lenient_base64, seal, split_fields};
use parking_lot::RwLock;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use suil_base::core::{Problem, file};
use suil_base::data::{
    self, Ciphertext,
    secret::{self, DecryptFailure},
};
use zeroize::Zeroizing;

/// Returns the passphrase of a key file, or why there is no passphrase.
pub type PassphraseSource = dyn Fn(&str) -> Result<Zeroizing<String>, Problem> + Send + Sync;

/// Returns the available age keys, if there are any.
type AgeKeySource = dyn Fn() -> Result<Option<data::SecretKeys>, Problem> + Send + Sync;

/// The keys for envelopes, tried in order. Shared by threads.
pub struct EnvelopeKeys {
    files: Vec<PrivateKeyFile>,
    passphrase: Box<PassphraseSource>,
    age: Box<AgeKeySource>,
    age_keys: OnceLock<Result<Option<data::SecretKeys>, Problem>>,
    /// The decrypted values so far: RSA is slow, and the same envelope is needed several times.
    opened: RwLock<HashMap<String, Zeroizing<String>>>,
}

/// A key file of the list.
struct PrivateKeyFile {
    /// The path as the user wrote it.
    shown: String,
    path: PathBuf,
    key: OnceLock<Result<RsaPrivateKey, Problem>>,
}

impl EnvelopeKeys {
    /// Reads a comma-separated list of key files in the format of `STACKS_PRIVATE_KEY_PATH`. Relative paths start at
    /// `folder`; spaces belong to a path. A file is read only when an envelope needs it, and only if no earlier key
    /// fits.
    pub fn read(
        list: &str,
        folder: &Path,
        passphrase: impl Fn(&str) -> Result<Zeroizing<String>, Problem> + Send + Sync + 'static,
    ) -> EnvelopeKeys {
        let file =
            |shown: &str| PrivateKeyFile { shown: shown.to_owned(), path: folder.join(shown), key: OnceLock::new() };
        let files = if list.is_empty() { Vec::new() } else { list.split(',').map(file).collect() };
        EnvelopeKeys {
            files,
            passphrase: Box::new(passphrase),
            age: Box::new(|| Ok(None)),
            age_keys: OnceLock::new(),
            opened: RwLock::default(),
        }
    }

    /// Without keys.
    pub fn none() -> EnvelopeKeys {
        EnvelopeKeys::read("", Path::new(""), |_| Err(Problem::new("no passphrase is set")))
    }

    /// Also decrypts age markers, with the keys that `age` returns when the first one is found.
    pub fn with_age(
        self,
        age: impl Fn() -> Result<Option<data::SecretKeys>, Problem> + Send + Sync + 'static,
    ) -> EnvelopeKeys {
        EnvelopeKeys { age: Box::new(age), ..self }
    }

    /// Decrypts an envelope or an age marker.
    pub fn open(&self, envelope: &str) -> Result<Zeroizing<String>, EnvelopeError> {
        if let Some(known) = self.opened.read().get(envelope) {
            return Ok(known.clone());
        }
        let text = match is_age_marker(envelope) {
            true => self.open_age(envelope)?,
            false => self.open_rsa(envelope)?,
        };
        let mut opened = self.opened.write();
        opened.insert(envelope.to_owned(), text.clone());
        Ok(text)
    }

    /// True if one of the keys decrypts values that are encrypted for `public`.
    pub fn has_key_for(&self, public: &RsaPublicKey) -> Result<bool, Problem> {
        match self.open_rsa(&seal::seal_envelope(public, "")?) {
            Ok(_) => Ok(true),
            Err(EnvelopeError::Key(problem)) => Err(*problem),
            Err(_) => Ok(false),
        }
    }

    fn open_rsa(&self, envelope: &str) -> Result<Zeroizing<String>, EnvelopeError> {
        let [wrapped, tag, iv, ciphertext] = split_fields(envelope)?;
        if self.files.is_empty() {
            return Err(EnvelopeError::NoKey(EnvelopeKind::Rsa));
        }
        let wrapped = lenient_base64::decode(wrapped);
        let mut sizes = Vec::new();
        for file in &self.files {
            let key = file.key(&self.passphrase)?;
            if let Some(unwrapped) = wrapped.as_ref().ok().and_then(|wrapped| key.unwrap_key(wrapped)) {
                return seal::open_contents(&unwrapped, [tag, iv, ciphertext]);
            }
            sizes.push(key.size());
        }
        let hint = match wrapped {
            Err(why) => Some(format!("its wrapped key is not valid for any key: {why}")),
            Ok(bytes) if !sizes.contains(&bytes.len()) => {
                Some(format!("it is for a key of {} bits, or is truncated", bytes.len() * 8))
            }
            Ok(_) => None,
        };
        let tried = self.files.iter().map(|file| format!("`{}`", file.shown)).collect();
        Err(EnvelopeError::NoneFits { kind: EnvelopeKind::Rsa, tried, hint })
    }

    fn open_age(&self, marker: &str) -> Result<Zeroizing<String>, EnvelopeError> {
        let cipher = Ciphertext::parse(marker).map_err(|found| EnvelopeError::Malformed(format!("found {found}")))?;
        let keys = self.age_keys.get_or_init(|| (self.age)()).as_ref().map_err(Clone::clone)?;
        let keys = keys.as_ref().ok_or(EnvelopeError::NoKey(EnvelopeKind::Age))?;
        let plaintext = secret::decrypt(&cipher, keys).map_err(|failure| match failure {
            DecryptFailure::NoMatchingKey => {
                let tried = vec![format!("the identities of {}", keys.recipients().names().join(", "))];
                EnvelopeError::NoneFits { kind: EnvelopeKind::Age, tried, hint: None }
            }
            DecryptFailure::Damaged => EnvelopeError::Malformed("it was changed or is truncated".to_owned()),
        })?;
        let text = plaintext.as_str().ok_or_else(|| EnvelopeError::Malformed("its content is not UTF-8".to_owned()))?;
        Ok(Zeroizing::new(text.to_owned()))
    }
}

impl std::fmt::Debug for EnvelopeKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Keys")
    }
}

impl PrivateKeyFile {
    fn key(&self, passphrase: &PassphraseSource) -> Result<&RsaPrivateKey, Problem> {
        self.key.get_or_init(|| self.load(passphrase)).as_ref().map_err(Clone::clone)
    }

    fn load(&self, passphrase: &PassphraseSource) -> Result<RsaPrivateKey, Problem> {
        if self.shown.is_empty() {
            return Err(Problem::new("the list of private keys has an empty path")
                .expected("expected paths separated by single commas")
                .help("check STACKS_PRIVATE_KEY_PATH"));
        }
        let bytes = file::read_file_or_pipe(&self.path).map(Zeroizing::new);
        let bytes = bytes.map_err(|e| Problem::io("read the private key", Path::new(&self.shown), &e))?;
        let text = Zeroizing::new(String::from_utf8_lossy(&bytes).into_owned());
        RsaPrivateKey::read(&text, &self.shown, || passphrase(&self.shown))
    }
}
