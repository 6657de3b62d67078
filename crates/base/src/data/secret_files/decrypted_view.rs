//! A data file for an editor: secrets in plain text, everything else unchanged.

use super::super::secret::{self, DecryptFailure, Plaintext, SecretKeys};
use super::super::yaml::secret_span::{OPEN, SecretContent, SecretSpan, SecretStyle};
use super::super::yaml::{find_secrets, find_view_secrets};
use super::{find_key_column, plaintext_format, replace_ranges};
use crate::core::source_text::decode_lossily;
use crate::core::{Problem, Problems, Result, problem::ProblemKind};
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// A file and its view.
#[derive(Debug)]
pub struct DecryptedView {
    pub(super) path: PathBuf,
    pub(super) source: String,
    /// The secrets that the view shows.
    pub(super) open: Vec<(SecretSpan, Plaintext)>,
    text: Zeroizing<String>,
    closed: Problems,
}

impl DecryptedView {
    /// Creates the view of the data file `bytes`, which messages call `path`. A secret that cannot be decrypted stays as
    /// it is in the file.
    ///
    /// # Errors
    /// The file is invalid, or it has secrets and none of them can be decrypted.
    pub fn decrypt(path: &Path, bytes: &[u8], keys: Option<&SecretKeys>) -> Result<DecryptedView> {
        let found = find_secrets(path, bytes)?;
        let source = decode_lossily(bytes).into_owned();
        let (mut open, mut closed) = (Vec::new(), Problems::new());
        for span in found {
            match decrypt_secret(&source, &span, keys) {
                Ok(plaintext) => open.push((span, plaintext)),
                Err(problem) => closed.push(problem.at(span.place)),
            }
        }
        if open.is_empty() && closed.iter().any(|problem| problem.kind != ProblemKind::Warning) {
            return Err(closed);
        }
        let line_end = if source.contains("\r\n") { "\r\n" } else { "\n" };
        let shown = |(span, plaintext): &(SecretSpan, Plaintext)| {
            let text = plaintext.as_str().unwrap_or_default();
            // Without a following line end, a block would lose its own.
            let block = !span.flow && source.get(span.value.end..).is_some_and(|rest| rest.contains('\n'));
            let indent = block.then(|| find_key_column(&source, span) + 2);
            let value = if span.tagged {
                plaintext_format::format_quoted(text)
            } else {
                plaintext_format::format_tagged(text, indent, line_end)
            };
            (span.value.clone(), value)
        };
        let text = Zeroizing::new(replace_ranges(&source, open.iter().map(shown)));
        let view = DecryptedView { path: path.to_owned(), text, open, closed, source };
        view.check()?;
        Ok(view)
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    /// Why some secrets in the view are still encrypted.
    pub fn decrypt_problems(&self) -> &[Problem] {
        &self.closed
    }

    /// The plaintexts that the view shows.
    pub fn plaintexts(&self) -> impl Iterator<Item = &str> {
        self.open.iter().filter_map(|(_, plaintext)| plaintext.as_str())
    }

    /// The view is read as it will be when it comes back: with the same secrets, and with the same text in them.
    fn check(&self) -> Result<(), Problem> {
        let found = find_view_secrets(&self.path, &self.text).unwrap_or_default();
        let shown: Vec<(&str, &[u8])> = found
            .iter()
            .filter_map(|span| match &span.secret {
                SecretContent::Open(plaintext) => Some((&*span.key, plaintext.as_bytes())),
                SecretContent::Sealed(_) => None,
            })
            .collect();
        let same = found.len() == self.open.len() + self.closed.len()
            && shown.len() == self.open.len()
            && shown
                .iter()
                .zip(&self.open)
                .all(|(shown, (span, plaintext))| *shown == (&span.key, plaintext.as_bytes()));
        match same {
            true => Ok(()),
            false => Err(Problem::new(format!("cannot show the secrets of `{}` in plain text", self.path.display()))
                .note(format!(
                    "a text in it starts with `{OPEN}`, or a secret is written in a form that the view cannot show"
                ))
                .help("use `suil decrypt` and `suil encrypt` for single values")),
        }
    }
}

/// The plaintext of a secret that the view can show.
fn decrypt_secret(source: &str, span: &SecretSpan, keys: Option<&SecretKeys>) -> Result<Plaintext, Problem> {
    let SecretContent::Sealed(cipher) = &span.secret else { return Err(Problem::new("no secret")) };
    let key = &span.key;
    let Some(keys) = keys else {
        return Err(secret::explain_missing_key(&format!("the secret `{key}`")));
    };
    let plaintext = secret::decrypt(cipher, keys).map_err(|failure| match failure {
        DecryptFailure::NoMatchingKey => Problem::new(format!("the secret `{key}` is encrypted for another key"))
            .expected(format!("expected one of the identities from `{}` to decrypt it", keys.origin())),
        DecryptFailure::Damaged => Problem::new(format!("the secret `{key}` is a damaged ciphertext"))
            .expected("expected a complete age file in base64: it is truncated or was changed"),
    })?;
    // An anchor behind the marker would end up behind the plaintext.
    let behind = source.get(span.value.end..).unwrap_or_default().trim_start_matches([' ', '\t']);
    if plaintext.as_str().is_none() || span.style == SecretStyle::Inline && behind.starts_with('&') {
        let why = if plaintext.as_str().is_none() { "is not text" } else { "is followed by an anchor" };
        return Err(Problem::warning(format!("the secret `{key}` {why}")));
    }
    Ok(plaintext)
}
