//! Trial runs of module code with other secrets. A text that changes in a trial is derived from a secret.

use super::module_config::RevealedConfig;
use super::{Module, ModuleConfig};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue, Result, secret_digest::HIDDEN_SECRET};
use suil_base::data::secret::NO_KEY;
use zeroize::Zeroizing;

/// The largest number of words that a trial keeps. Each costs another run.
const MOST_KEPT: usize = 32;

/// Words that code needs to decode a secret, although it does not name them.
const JSON_WORDS: [&str; 3] = ["true", "false", "null"];

/// The results of the trials. A result is missing if the code rejects the other secrets.
pub(super) struct SecretTrials<T> {
    /// With every character replaced.
    pub blanked: Option<T>,
    /// With other letters and digits, and the same separators.
    pub shifted: Option<T>,
}

impl Module {
    pub(super) fn run_secret_trials<T>(
        &self,
        config: &ModuleConfig,
        call: impl Fn(&Arc<ModuleConfig>) -> Result<T>,
    ) -> SecretTrials<T> {
        let run = |replace: &dyn Fn(&str) -> String| {
            let mut changed = config.to_trial();
            visit_secrets(&mut changed.plain.0, &config.public, &mut |text, digest| {
                *text = match config.find_secret_pieces(digest) {
                    Some(pieces) => replace_pieces(text, &pieces, replace),
                    None => replace(text),
                }
            });
            call(&Arc::new(changed)).ok()
        };
        let shift_except = |kept: &BTreeSet<&str>| run(&|text| shift_words(text, kept));
        // The code may search for a word, such as `password` in a file. It keeps only those without which it fails.
        let keep_needed_words = || {
            let secrets = config.list_secrets();
            let mut kept: BTreeSet<&str> = secrets.iter().flat_map(|secret| split_words(secret)).collect();
            kept.retain(|word| JSON_WORDS.contains(word) || self.inner.sources.has_text(word));
            let mut result = (1..=MOST_KEPT).contains(&kept.len()).then(|| shift_except(&kept))??;
            for word in kept.clone() {
                kept.remove(word);
                match shift_except(&kept) {
                    Some(better) => result = better,
                    None => drop(kept.insert(word)),
                }
            }
            Some(result)
        };
        SecretTrials {
            blanked: run(&|text| text.chars().map(|c| if c == 'x' { 'y' } else { 'x' }).collect()),
            shifted: shift_except(&BTreeSet::new()).or_else(keep_needed_words),
        }
    }
}

impl ModuleConfig {
    /// The plaintexts of its secrets, without placeholders.
    pub(crate) fn list_secrets(&self) -> Vec<Zeroizing<String>> {
        let mut secrets = Vec::new();
        for (key, value) in self.plain.as_map().into_iter().flatten() {
            // Only values with secrets are copied: another one may list thousands of nodes.
            let public = self.public.get(key).unwrap_or(&PlainValue::Null);
            if value != public {
                visit_secrets(&mut RevealedConfig(value.clone()).0, public, &mut |text, digest| {
                    let pieces = self.find_secret_pieces(digest).unwrap_or_else(|| vec![text]);
                    secrets.extend(pieces.into_iter().map(|piece| piece.to_owned().into()));
                });
            }
        }
        secrets
    }

    /// `None` for a text that is secret as a whole.
    fn find_secret_pieces(&self, digest: &str) -> Option<Vec<&str>> {
        Some(self.secret_pieces.get(digest)?.as_list()?.iter().filter_map(PlainValue::as_str).collect())
    }
}

/// The longest piece comes first, because it may contain another one.
fn replace_pieces(text: &str, pieces: &[&str], replace: &dyn Fn(&str) -> String) -> String {
    let mut pieces = pieces.to_vec();
    pieces.order_by_key(|piece| std::cmp::Reverse(piece.len()));
    pieces.into_iter().fold(text.to_owned(), |text, piece| text.replace(piece, &replace(piece)))
}

/// `visit` gets each plaintext and its digest.
fn visit_secrets(plain: &mut PlainValue, public: &PlainValue, visit: &mut dyn FnMut(&mut String, &str)) {
    match (plain, public) {
        (PlainValue::Map(map), PlainValue::Map(public)) => {
            for (key, value) in map {
                visit_secrets(value, public.get(key).unwrap_or(&PlainValue::Null), visit);
            }
        }
        (PlainValue::List(list), PlainValue::List(public)) if !list.is_shared() => {
            list.iter_mut().zip(public).for_each(|(value, public)| visit_secrets(value, public, visit));
        }
        (PlainValue::Str(text), PlainValue::Str(public))
            if text != public && ![NO_KEY, HIDDEN_SECRET].contains(&text.as_str()) =>
        {
            visit(text, public);
        }
        _ => {}
    }
}

pub(super) fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty())
}

fn shift_words(text: &str, kept: &BTreeSet<&str>) -> String {
    let is_separator = |c: char| !c.is_alphanumeric();
    let shift = |piece: &str| match kept.contains(piece.trim_end_matches(is_separator)) {
        true => piece.to_owned(),
        false => piece.chars().map(shift_character).collect(),
    };
    text.split_inclusive(is_separator).map(shift).collect()
}

/// Keeps the form, in case the module checks it: digits stay digits, and separators do not change.
fn shift_character(c: char) -> char {
    match c {
        '9' => '1',
        '0'..='8' | 'a'..='y' | 'A'..='Y' => char::from_u32(c as u32 + 1).unwrap_or(c),
        'z' => 'a',
        'Z' => 'A',
        'é' => 'è',
        c if c.is_ascii() => c,
        _ => 'é',
    }
}
