//! The words that may be shown of a text which a program has put together from several files.

use super::list_words;
use crate::resource::shared::TextDiff;
use std::collections::BTreeSet;
use suil_base::core::{Mask, secret_names::is_switch_or_empty};

/// In lower case, as many programs print the names of their settings.
#[derive(Clone, Debug, Default)]
pub struct PublicWords(BTreeSet<String>);

impl PublicWords {
    /// Adds a text that every user of the node can read.
    pub fn add_text(&mut self, text: &str) {
        self.0.extend(list_words(text).map(str::to_lowercase));
    }

    /// Adds the parts of a file that its diff may show.
    pub fn add_diff(&mut self, diff: &TextDiff, mask: &Mask) {
        let (before, after) = diff.redacted(mask);
        self.add_text(&before);
        self.add_text(&after);
    }

    /// True if the text may be shown: each of its words is public, or a switch such as `no`.
    pub fn covers(&self, text: &str) -> bool {
        list_words(text).all(|word| is_switch_or_empty(word) || self.0.contains(&word.to_lowercase()))
    }
}
