//! The lines of a file with secrets that plans have shown as public. A later diff may show them again as old lines.
//!
//! The node stores only digests of them, made with a key that it never gets. Each line is *masked* first, which
//! replaces its secrets by placeholders such as `‹secret 0123›`.

use super::{JsonEntry, applied_note::find_lasting_key};
use crate::resource::shared::Facts;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use suil_base::core::{Mask, secret_digest::DigestKey};

const DIGITS: usize = 10;
const MOST_LINES: usize = 1000;

/// The lines of the earlier text stay too, because the run that replaces it may fail.
const MOST_EARLIER_LINES: usize = 100;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PublicLines {
    pub path: String,
    /// The keyed digests of the lines, the newest first. A secret counts as its placeholder, so a replaced secret never matches.
    digests: Vec<String>,
}

impl JsonEntry for PublicLines {
    const JSON_KIND: &str = "public-lines";
}

impl PublicLines {
    /// The entry for a file that gets `lines`. `None` if `earlier` has them all, or if the workspace has no digest key.
    pub fn update(
        earlier: Option<&PublicLines>,
        path: &str,
        lines: &BTreeSet<String>,
        mask: &Mask,
        facts: &Facts,
    ) -> Option<PublicLines> {
        let key = find_lasting_key(facts)?;
        let earlier = earlier.map_or(&[][..], |earlier| &earlier.digests);

        let mut digests = BTreeSet::new();
        let mut now_secret = BTreeSet::new();
        for line in lines.iter().take(MOST_LINES) {
            let masked = mask.apply(line);
            digests.insert(digest_line(&masked, &key));
            if masked != *line {
                // The line may have been public before its value was declared as a secret. That digest must go.
                now_secret.insert(digest_line(line, &key));
            }
        }

        let kept = Vec::from_iter(earlier.iter().filter(|digest| !now_secret.contains(*digest)));
        let is_unchanged = kept.len() == earlier.len() && digests.iter().all(|digest| earlier.contains(digest));
        if is_unchanged {
            return None;
        }

        let older = kept.into_iter().filter(|digest| !digests.contains(*digest)).take(MOST_EARLIER_LINES);
        Some(PublicLines { path: path.to_owned(), digests: digests.iter().chain(older).cloned().collect() })
    }

    pub fn contains(&self, masked_line: &str, facts: &Facts) -> bool {
        find_lasting_key(facts).is_some_and(|key| self.digests.contains(&digest_line(masked_line, &key)))
    }
}

/// Leaves out what may differ between two runs: the digits of a placeholder, which depend on the nodes that a run selects, and
/// spaces, which the kind `setting` takes from the file.
fn digest_line(masked_line: &str, key: &DigestKey) -> String {
    let without_digits =
        Mask::placeholder_digests(masked_line).fold(masked_line.to_owned(), |line, digits| line.replace(digits, ""));
    key.digest(&without_digits.replace(char::is_whitespace, "")).chars().take(DIGITS).collect()
}
