//! The mask of the log of `-v`. It knows the secrets of every [`super::Mask`] of the process.
//!
//! A script may quote a secret several times: for sed, for the shell of another user, and as an argument. So this mask
//! compares texts without the characters that quoting adds.

use super::secret_digest::{DigestForm, HIDDEN_SECRET, restate};
use super::{SubstringSet, mask::mask_url_passwords};
use lazy_regex::{Lazy, Regex, lazy_regex};
use parking_lot::RwLock;
use std::sync::OnceLock;

const QUOTING: [char; 5] = ['\\', '\'', '"', '%', '$'];
/// Shorter texts occur everywhere.
const SHORTEST: usize = 3;

/// Not set without `-v`, so that no plaintext outlives its own mask.
static SECRETS: OnceLock<RwLock<LogMask>> = OnceLock::new();

/// Collects all secrets that are revealed from now on.
pub fn collect_secrets() {
    SECRETS.get_or_init(RwLock::default);
}

pub(super) fn add_secret_form(form: &str) {
    if let Some(secrets) = SECRETS.get() {
        secrets.write().add(form);
    }
}

/// Returns `text` without secrets, their digests, and passwords and tokens in addresses.
pub fn mask_log_text(text: &str) -> String {
    let text = SECRETS.get_or_init(RwLock::default).read().apply(text);
    mask_url_tokens(&mask_url_passwords(&restate(&text, &DigestForm::Hidden).unwrap_or(text)))
}

/// Masks a user without a password in a web address, because git takes a token there.
fn mask_url_tokens(text: &str) -> String {
    static LOGIN: Lazy<Regex> = lazy_regex!(r#"(https?://)[^\s/?#"'<>\\:@]+@"#);
    LOGIN.replace_all(text, "$1***@").into_owned()
}

#[derive(Default)]
struct LogMask {
    /// The forms of the secrets without [`QUOTING`].
    unquoted: Vec<String>,
    substrings: SubstringSet,
    /// The forms of which too little would be left.
    literal: Vec<String>,
}

impl LogMask {
    fn add(&mut self, form: &str) {
        let unquoted = form.replace(QUOTING, "");
        if unquoted.chars().count() >= SHORTEST {
            self.substrings.insert(&mut self.unquoted, unquoted, String::as_str);
        } else if !self.literal.iter().any(|known| known == form) {
            self.literal.push(form.to_owned());
        }
    }

    fn apply(&self, text: &str) -> String {
        let unquoted = text.replace(QUOTING, "");
        let kept = text.bytes().enumerate().filter(|(_, byte)| !QUOTING.contains(&char::from(*byte)));
        let offsets: Vec<usize> = kept.map(|(at, _)| at).collect();
        let (mut out, mut done) = (String::new(), 0);
        for range in self.substrings.find_ranges(&unquoted, &self.unquoted, String::as_str) {
            let [start, end] = [range.start, range.end].map(|at| offsets.get(at).copied().unwrap_or(text.len()));
            // The quotes on both sides may be a part of the secret.
            out.push_str(text.get(done..start).unwrap_or_default().trim_end_matches(QUOTING));
            out.push_str(HIDDEN_SECRET);
            done = end;
        }
        out.push_str(text.get(done..).unwrap_or_default());
        self.literal.iter().fold(out, |out, form| out.replace(form, HIDDEN_SECRET))
    }
}

#[cfg(test)]
mod tests {
    use super::super::shell::quote;
    use super::*;

    #[test]
    fn a_secret_is_found_at_every_depth_of_quoting() {
        let secret = r#"$it's "é" \ 5%"#;
        let mut mask = LogMask::default();
        mask.add(secret);
        mask.add("$%x$");
        let mut word = secret.replace('\\', r"\\").replace('%', "%%");
        for _ in 0..6 {
            assert_eq!(mask.apply(&format!("é 'a' {word} x $%x$ {word}")), "é 'a' ‹secret› x ‹secret› ‹secret›");
            word = quote(&word);
        }
    }

    #[test]
    fn a_token_in_place_of_a_user_is_masked() {
        let text = "git 'https://ghp_abc@example.com/a@b' https://anna:***@example.com ssh://git@example.com";
        let want = "git 'https://***@example.com/a@b' https://anna:***@example.com ssh://git@example.com";
        assert_eq!(mask_url_tokens(text), want);
    }
}
