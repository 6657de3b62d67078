//! The last mask before a text leaves the process: on the terminal, in a report or over HTTP.
//!
//! Code that formats a value masks it first, because a secret that is cut or escaped can no longer be found. This mask
//! covers messages that forget to do so. It also sees suil's own words, so it skips secrets that could be one of them.

use super::{Mask, PlainValue};
use parking_lot::RwLock;
use std::borrow::Cow;

static MASKS: RwLock<Vec<Mask>> = RwLock::new(Vec::new());

impl Mask {
    /// Returns an empty mask whose secrets are also hidden by [`mask_output`].
    ///
    /// The secrets are kept after their last use, since the problems of a command are printed last. A server forgets them
    /// when its next job begins.
    pub fn for_output() -> Mask {
        let (mask, mut masks) = (Mask::new(), MASKS.write());
        masks.retain(Mask::is_shared);
        masks.push(mask.clone());
        mask
    }
}

/// Returns `text` without the secrets of the running commands.
pub fn mask_output(text: &str) -> Cow<'_, str> {
    let masks = MASKS.read();
    masks.iter().fold(Cow::Borrowed(text), |text, mask| mask.cover_distinctive_words(&text).map_or(text, Cow::Owned))
}

/// The same for each text in a document.
pub fn mask_output_value(value: &mut PlainValue) {
    if MASKS.read().iter().all(Mask::is_empty) {
        return;
    }

    value.visit_texts(&mut |text| {
        if let Cow::Owned(masked) = mask_output(text) {
            *text = masked;
        }
    });
}

/// False for a text that may occur anywhere by chance: a short text, or a plain word.
pub fn is_distinctive(text: &str) -> bool {
    let is_word = text.len() < 16 && text.bytes().all(|byte| byte.is_ascii_alphabetic());
    text.len() >= 8 && !is_word
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_loses_secrets_but_no_plain_words() {
        let mask = Mask::for_output();
        ["tQ7-output-4711", "app", "password"].into_iter().for_each(|secret| mask.add(secret));
        let shown = mask_output("apply the password tQ7-output-4711 now");
        assert_eq!(shown, format!("apply the password {} now", mask.hide("tQ7-output-4711")));
        let mut document = PlainValue::from_iter([("help", PlainValue::from(vec!["tQ7-output-4711".into()]))]);
        mask_output_value(&mut document);
        assert!(!document.to_json().contains("4711"));
    }
}
