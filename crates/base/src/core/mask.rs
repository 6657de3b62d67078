//! The mask: replaces known secrets in everything that suil writes.

use super::output_mask::is_distinctive;
use super::secret_digest::{self, DigestForm};
use super::{PlainValue, SubstringSet, digest, secret_forms::list_secret_forms};
use parking_lot::RwLock;
use std::borrow::Cow;
use std::sync::Arc;
use zeroize::Zeroize;

/// The plaintexts that were revealed so far, shared by all code that passes text on.
///
/// Each is masked in all its forms, which [`list_secret_forms`] has; a plaintext of several lines is masked line by line
/// too, since a diff shows lines.
#[derive(Clone, Default)]
pub struct Mask {
    inner: Arc<RwLock<MaskedTexts>>,
    /// The form in which digests of secrets are written.
    form: Arc<DigestForm>,
}

#[derive(Default)]
struct MaskedTexts {
    /// Each form of a secret with its placeholder.
    words: Vec<(String, String)>,
    substrings: SubstringSet,
    /// Secrets that are too short to be masked.
    short: Vec<String>,
    /// True if there is more than the user's identities.
    has_secrets: bool,
}

impl Drop for MaskedTexts {
    fn drop(&mut self) {
        self.words.iter_mut().map(|(word, _)| word).chain(&mut self.short).for_each(Zeroize::zeroize);
    }
}

/// The text that replaces a secret: the first twelve digits of its keyed digest.
fn format_placeholder(plaintext: &str) -> String {
    format!("‹secret {}›", secret_digest::short_digest_secret(plaintext.as_bytes()))
}

impl Mask {
    pub fn new() -> Mask {
        Mask::default()
    }

    /// Adds a secret. Empty texts and lines of fewer than three characters are left out: they occur everywhere, so
    /// masking them would spoil every output.
    pub fn add(&self, plaintext: &str) {
        self.add_covered_by(plaintext, format_placeholder(plaintext));
        // A secret from a pipe ends with a line break, which resources drop before they make its digest.
        if plaintext.trim() != plaintext {
            secret_digest::cover_sha256(&digest::sha256(plaintext.trim().as_bytes()));
        }
        self.inner.write().has_secrets |= !plaintext.is_empty();
    }

    /// Adds a line of the user's age identities. It has no digest, because the key of digests is opened with it.
    pub fn add_identity(&self, line: &str) {
        self.add_covered_by(line, "‹age identity›".to_owned());
    }

    fn add_covered_by(&self, plaintext: &str, cover: String) {
        if self.knows(plaintext, &cover) {
            return;
        }
        let forms = list_secret_forms(plaintext);
        let mut inner = self.inner.write();
        let MaskedTexts { words, substrings, .. } = &mut *inner;
        for form in forms {
            if form.chars().count() >= 3 {
                super::log_mask::add_secret_form(&form);
                substrings.insert(words, (form, cover.clone()), |(word, _)| word);
            }
        }
        if (1..3).contains(&plaintext.chars().count()) && !inner.short.iter().any(|known| known == plaintext) {
            inner.short.push(plaintext.to_owned());
        }
    }

    /// True if the plaintext itself was added, and not only another one that has the same form.
    fn knows(&self, plaintext: &str, cover: &str) -> bool {
        let MaskedTexts { words, substrings, .. } = &*self.inner.read();
        let known = substrings.position(plaintext, words, |(word, _)| word).and_then(|at| words.get(at));
        known.is_some_and(|(_, known)| known == cover)
    }

    /// Returns the placeholder for a text that may contain a secret unknown to this run.
    pub fn hide(&self, text: &str) -> String {
        format_placeholder(text)
    }

    /// Returns `text` with every known secret masked, and with keyed digests of texts that contain secrets.
    pub fn apply(&self, text: &str) -> String {
        let covered = self.cover_words(text);
        secret_digest::restate(&covered, &self.form).unwrap_or(covered)
    }

    /// Returns a mask of the same secrets that writes their digests in another form.
    pub fn with_digests(&self, form: DigestForm) -> Mask {
        Mask { inner: self.inner.clone(), form: Arc::new(form) }
    }

    pub fn digest_form(&self) -> &DigestForm {
        &self.form
    }

    /// True if `text` contains a known secret, even one that is too short to be masked.
    pub fn is_in(&self, text: &[u8]) -> bool {
        let inner = self.inner.read();
        let search = || {
            let text = String::from_utf8_lossy(text);
            inner.substrings.matches_any(&text, &inner.words, |(word, _)| word)
                || inner.short.iter().any(|secret| text.contains(secret.as_str()))
        };
        let words = inner.words.iter().map(|(word, _)| word).chain(&inner.short);
        super::repeated_search::search_once(text, words, search)
    }

    fn cover_words(&self, text: &str) -> String {
        let inner = self.inner.read();
        let covered = inner.substrings.replace(text, &inner.words, |(word, _)| word, |(_, cover)| cover);
        covered.unwrap_or_else(|| text.to_owned())
    }

    /// Masks only the secrets that cannot occur by chance; `None` if `text` has none.
    pub(super) fn cover_distinctive_words(&self, text: &str) -> Option<String> {
        let inner = self.inner.read();
        let ranges = inner.substrings.find_ranges(text, &inner.words, |(word, _)| word);
        let (mut out, mut done) = (String::new(), 0);
        for range in ranges {
            let Some(word) = text.get(range.clone()).filter(|word| is_distinctive(word)) else { continue };
            out.push_str(text.get(done..range.start)?);
            out.push_str(&inner.substrings.replace(word, &inner.words, |(word, _)| word, |(_, cover)| cover)?);
            done = range.end;
        }
        (done > 0).then(|| out + text.get(done..).unwrap_or_default())
    }

    /// True if a clone of the mask exists.
    pub(super) fn is_shared(&self) -> bool {
        Arc::strong_count(&self.inner) > 1
    }

    /// Returns `value` with every known secret masked, in keys as well. Mask a document before it is written: in its
    /// text, a secret may be escaped or broken into lines.
    pub fn apply_to_plain_value(&self, value: &PlainValue) -> PlainValue {
        match value {
            PlainValue::Str(text) => PlainValue::Str(self.apply(text)),
            PlainValue::List(items) => items.iter().map(|item| self.apply_to_plain_value(item)).collect(),
            PlainValue::Map(map) => {
                map.iter().map(|(key, value)| (self.apply(key), self.apply_to_plain_value(value))).collect()
            }
            other => other.clone(),
        }
    }

    /// The placeholders of the secrets in a masked text, in order.
    pub fn placeholder_digests(text: &str) -> impl Iterator<Item = &str> {
        text.split("‹secret ").skip(1).filter_map(|rest| rest.split_once('›')).map(|(digest, _)| digest)
    }

    /// True if a secret is known, besides the user's identities.
    pub fn has_secrets(&self) -> bool {
        self.inner.read().has_secrets
    }

    /// True if no secret is known.
    pub fn is_empty(&self) -> bool {
        let inner = self.inner.read();
        inner.words.is_empty() && inner.short.is_empty()
    }
}

impl std::fmt::Debug for Mask {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Mask")
    }
}

/// The text with `***` for every password in an address: `https://anna:***@example.com`.
pub fn mask_url_passwords(text: &str) -> Cow<'_, str> {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, behind)) = rest.split_once("://") {
        let end =
            behind.find(|c: char| c.is_whitespace() || matches!(c, '/' | '?' | '#' | '"' | '\'' | '<' | '>' | '\\'));
        let authority = behind.get(..end.unwrap_or(behind.len())).unwrap_or(behind);
        let login = authority.rsplit_once('@').map(|(login, _)| login);
        if let Some((user, password)) = login.and_then(|login| login.split_once(':'))
            && !password.is_empty()
        {
            out.push_str(&format!("{before}://{user}:***"));
            rest = behind.get(user.len() + 1 + password.len()..).unwrap_or_default();
        } else {
            out.push_str(&format!("{before}://"));
            rest = behind;
        }
    }
    if out.is_empty() {
        return Cow::Borrowed(text);
    }
    out.push_str(rest);
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `secret_forms.rs` has the table of forms.
    #[test]
    fn every_form_of_a_secret_is_covered() {
        let mask = Mask::new();
        mask.add("s3cr'et pass");
        for text in [
            "a s3cr'et pass b",
            r"'s3cr'\''et pass'",
            "s3cr%27et%20pass",
            "czNjcidldCBwYXNz",
            "cm9vdDpzM2Ny\nJ2V0IHBhc3M=",
        ] {
            let covered = mask.apply(text);
            assert!(covered.contains("‹secret ") && covered.len() < 40, "{text}: {covered}");
        }
        assert_eq!(mask.apply("nothing here"), "nothing here");
        let value = PlainValue::from_json(r#"{"s3cr'et pass": ["1 s3cr'et pass", 2]}"#).expect("json");
        assert!(!mask.apply_to_plain_value(&value).to_json().contains("s3cr"));
    }

    #[test]
    fn the_digest_of_a_secret_without_its_line_break_is_keyed() {
        let mask = Mask::new();
        mask.add("$6$salt$CANARY\n");
        let plain = digest::sha256(b"$6$salt$CANARY");
        let shown = mask.apply(&format!("sha256 {}", &plain[..12]));
        assert!(shown.starts_with("hmac-sha256 ") && !shown.contains(&plain[..12]), "{shown}");
    }

    #[test]
    fn a_secret_that_is_a_form_of_another_has_its_own_forms() {
        let mask = Mask::new();
        mask.add("CANARY-1");
        mask.add("canary-1");
        assert!(mask.apply("Y2FuYXJ5LTE=").starts_with("‹secret "));
    }

    #[test]
    fn an_address_is_shown_without_its_password() {
        for (text, shown) in [
            ("plain", "plain"),
            (
                "\"git::https://anna:p4ss@h/x?ref=1\" and pg://u:p@h",
                "\"git::https://anna:***@h/x?ref=1\" and pg://u:***@h",
            ),
            ("https://h:8420/a@b:c", "https://h:8420/a@b:c"),
            ("https://anna@h/ s3://bucket/key", "https://anna@h/ s3://bucket/key"),
            ("https://a:b@c:d@h", "https://a:***@h"),
            ("://", "://"),
        ] {
            assert_eq!(mask_url_passwords(text), shown);
        }
    }
}
