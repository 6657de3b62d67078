//! Lines of the user's files that may contain a secret in plain text. Messages do not quote them.

use super::secret_names::{is_switch_or_empty, names_secrets, split_at_assignments};
use super::{FileId, Place, mask::mask_url_passwords};
use parking_lot::Mutex;
use std::collections::BTreeSet;

/// The lines in which a schema expects a secret. This is global like the table of files, since the problems of every
/// stage can point at them.
static MARKED: Mutex<BTreeSet<(FileId, u32)>> = Mutex::new(BTreeSet::new());

/// The starts of YAML values that are no plaintext. Every ciphertext of age begins alike.
const TAGS: &[&str] = &["!ENC[YWdl", "!LOOKUP ", "!VALUE ", "!FILE ", "!delete"];

impl Place {
    /// Notes that the line contains a secret in plain text.
    pub fn mark_secret(&self) {
        MARKED.lock().insert((self.file, self.line));
    }

    /// True if the line is marked, or looks like a secret. A file with a syntax error never reaches its schema.
    pub fn may_show_secret(&self) -> bool {
        if MARKED.lock().contains(&(self.file, self.line)) {
            return true;
        }
        let text = self.file.text();
        let lines: Vec<&str> = text.lines().take(self.line as usize).collect();
        let Some((line, above)) = lines.split_last() else { return false };
        let is_yaml = self.path().extension().is_some_and(|ending| ending == "yaml" || ending == "yml");
        let mut values = split_at_assignments(line).filter(|(name, _)| names_secrets(name)).map(|(_, value)| value);
        is_in_private_key(line, above)
            || mask_url_passwords(line) != *line
            || match is_yaml {
                true => values.any(is_plaintext) || lacks_colon(line) || is_below_secret_key(line, above),
                // In code, a value without quotes is an expression.
                false => {
                    values.any(|value| value.starts_with(['"', '\'']) && !value.contains("{{") && !value.contains("${"))
                }
            }
    }

    /// Returns a part of the line for a message, or `…` if it may be a secret.
    pub fn hide_if_secret<'a>(&self, text: &'a str) -> &'a str {
        if self.may_show_secret() { "…" } else { text }
    }
}

fn is_plaintext(value: &str) -> bool {
    !is_switch_or_empty(value.trim_end()) && !TAGS.iter().any(|tag| value.starts_with(tag))
}

/// `password hunter2`
fn lacks_colon(line: &str) -> bool {
    line.split(['{', ',']).filter_map(|entry| entry.trim().split_once(' ')).any(|(key, _)| names_secrets(key))
}

/// True for a line of YAML in the block or mapping of a key such as `secrets`.
fn is_below_secret_key(line: &str, above: &[&str]) -> bool {
    let measure_indent = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
    // A tab is a mistake, and could mean any depth.
    let mut depth = if line.trim_start_matches(' ').starts_with('\t') { usize::MAX } else { measure_indent(line) };
    for parent in above.iter().rev().filter(|line| !line.trim().is_empty() && !line.trim_start().starts_with('#')) {
        if measure_indent(parent) < depth {
            depth = measure_indent(parent);
            if split_at_assignments(parent).next().is_some_and(|(key, _)| names_secrets(key)) {
                return line.split_once(": ").is_none_or(|(_, value)| is_plaintext(value));
            }
        }
    }
    false
}

fn is_in_private_key(line: &str, above: &[&str]) -> bool {
    let is_border = |line: &str| line.contains("PRIVATE KEY-----");
    is_border(line) || above.iter().rfind(|line| is_border(line)).is_some_and(|line| !line.contains("-----END"))
}
