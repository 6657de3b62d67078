//! Encrypts all secrets of a file for other recipients.

use super::super::secret::{self, Plaintext, Recipients, SecretKeys, Vault};
use super::super::yaml::find_secrets;
use super::super::yaml::secret_span::{SecretContent, SecretSpan};
use super::ciphertext_layout::format_like_old;
use crate::core::source_text::decode_lossily;
use crate::core::{Mask, Problem, Problems, Result};
use std::path::Path;
use std::sync::Arc;

/// A file with its secrets decrypted.
#[derive(Debug)]
pub struct DecryptedFile {
    text: String,
    secrets: Vec<(SecretSpan, Arc<Plaintext>)>,
}

impl DecryptedFile {
    /// Finds and opens every secret of the data file `bytes`, shown to people as `path`.
    ///
    /// # Errors
    /// The file is invalid, or the keys do not decrypt a secret: one problem for each.
    pub fn read(path: &Path, bytes: &[u8], keys: &SecretKeys) -> Result<DecryptedFile> {
        let vault = Vault::new(Some(keys.clone()), Mask::new());
        let mut secrets = Vec::new();
        let mut problems = Problems::new();
        for span in find_secrets(path, bytes)? {
            let SecretContent::Sealed(cipher) = &span.secret else { continue };
            match vault.reveal(cipher, &span.key, span.place) {
                Ok(plaintext) => secrets.push((span, plaintext)),
                Err(problem) => problems.push(problem),
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        // The finder took it for text, so it is.
        Ok(DecryptedFile { text: decode_lossily(bytes).into_owned(), secrets })
    }

    /// The number of secrets in the file.
    pub fn count(&self) -> usize {
        self.secrets.len()
    }

    pub fn list_spans(&self) -> impl Iterator<Item = &SecretSpan> {
        self.secrets.iter().map(|(span, _)| span)
    }

    /// The file with every secret encrypted for `recipients`.
    pub fn encrypt_for(&self, path: &Path, recipients: &Recipients) -> Result<Vec<u8>, Problem> {
        let mut out = String::with_capacity(self.text.len());
        let mut done = 0;
        let mut sealed = Vec::with_capacity(self.secrets.len());
        for (span, plaintext) in &self.secrets {
            let cipher = secret::encrypt(plaintext.as_bytes(), recipients).map_err(|p| p.at(span.place))?;
            let (range, text) = match &span.inside {
                Some(inside) => {
                    let old = self.text.get(inside.clone()).unwrap_or_default();
                    (inside, format_like_old(old, &cipher.base64))
                }
                // Escapes hide the marker, so it is written again without them.
                None => (&span.value, format!("\"{}\"", cipher.marker())),
            };
            out.push_str(self.text.get(done..range.start).unwrap_or_default());
            out.push_str(&text);
            done = range.end;
            sealed.push(cipher);
        }
        out.push_str(self.text.get(done..).unwrap_or_default());
        // The result is parsed again before it is used.
        let found = find_secrets(path, out.as_bytes()).unwrap_or_default();
        let same = found.len() == sealed.len()
            && found.iter().zip(&sealed).zip(&self.secrets).all(|((found, sealed), (old, _))| {
                found.key == old.key && matches!(&found.secret, SecretContent::Sealed(cipher) if cipher == sealed)
            });
        match same {
            true => Ok(out.into_bytes()),
            false => Err(Problem::new(format!("cannot write the secrets of `{}` in place", path.display()))
                .note("this is a bug in suil, not in your data; nothing was changed")),
        }
    }
}
