//! Decrypts all envelopes in a value.

use super::{EnvelopeKeys, dedup_problems, has_ciphertext, is_age_marker, is_envelope};
use suil_base::core::{JsonValue, Mask, Problems, Result};

impl EnvelopeKeys {
    /// Decrypts every string in `value` that is an envelope or an age marker as a whole: items of lists and values of
    /// maps at any depth, but not keys of maps. Decrypted text is not searched again. With `tolerant`, envelopes
    /// without a key stay encrypted. All decrypted values are added to `mask`; `path` names `value` in messages.
    ///
    /// Returns the paths of the decrypted values: `database.passwords[0]`.
    ///
    /// # Errors
    /// All envelopes that cannot be decrypted; the others are.
    pub fn open_all(&self, value: &mut JsonValue, tolerant: bool, mask: &Mask, path: &str) -> Result<Vec<String>> {
        EnvelopeWalker { tolerant, ..EnvelopeWalker::new(self, mask) }.walk(value, path)
    }

    /// The same with every key needed, but the ciphertexts of other tools stay as they are.
    pub fn open_own(&self, value: &mut JsonValue, mask: &Mask, path: &str) -> Result<Vec<String>> {
        EnvelopeWalker { skips_foreign: true, ..EnvelopeWalker::new(self, mask) }.walk(value, path)
    }
}

struct EnvelopeWalker<'a> {
    keys: &'a EnvelopeKeys,
    tolerant: bool,
    skips_foreign: bool,
    mask: &'a Mask,
    opened: Vec<String>,
    problems: Problems,
}

impl<'a> EnvelopeWalker<'a> {
    fn new(keys: &'a EnvelopeKeys, mask: &'a Mask) -> EnvelopeWalker<'a> {
        EnvelopeWalker {
            keys,
            tolerant: false,
            skips_foreign: false,
            mask,
            opened: Vec::new(),
            problems: Problems::new(),
        }
    }

    fn walk(mut self, value: &mut JsonValue, path: &str) -> Result<Vec<String>> {
        self.value(value, path);
        dedup_problems(&mut self.problems);
        if self.problems.is_empty() { Ok(self.opened) } else { Err(self.problems) }
    }

    fn value(&mut self, value: &mut JsonValue, path: &str) {
        match value {
            JsonValue::Str(text) if self.skips_foreign && !has_ciphertext(text) => {}
            JsonValue::Str(text) if is_envelope(text) || is_age_marker(text) => match self.keys.open(text) {
                Ok(plain) => {
                    self.mask.add(&plain);
                    plain.as_str().clone_into(text);
                    self.opened.push(path.to_owned());
                }
                Err(refusal) if self.tolerant && refusal.is_missing_key() => {}
                Err(refusal) => self.problems.push(refusal.problem(&format!("the secret `{path}`"))),
            },
            JsonValue::List(items) => {
                for (at, item) in items.iter_mut().enumerate().filter(|(_, item)| may_contain_envelope(item)) {
                    self.value(item, &format!("{path}[{at}]"));
                }
            }
            JsonValue::Map(map) => {
                for (key, item) in map.iter_mut().filter(|(_, item)| may_contain_envelope(item)) {
                    self.value(item, &extend_path(path, key));
                }
            }
            _ => {}
        }
    }
}

/// False for values that need no path: most values are plain, and there are thousands of them.
fn may_contain_envelope(value: &JsonValue) -> bool {
    match value {
        JsonValue::Str(text) => is_envelope(text) || is_age_marker(text),
        JsonValue::List(_) | JsonValue::Map(_) => true,
        _ => false,
    }
}

fn extend_path(path: &str, key: &str) -> String {
    let plain = !key.is_empty() && key.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-');
    match plain {
        true if path.is_empty() => key.to_owned(),
        true => format!("{path}.{key}"),
        false => format!("{path}[{key:?}]"),
    }
}
