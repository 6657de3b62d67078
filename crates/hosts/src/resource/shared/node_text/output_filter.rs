//! Keeps the private text of files out of the output of the programs that have read them.

use super::list_words;
use super::named_secrets::cover_named_secrets;
use super::redact::HIDDEN;
use crate::resource::shared::TextDiff;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use suil_base::core::Mask;
use suil_base::core::secret_names::{is_switch_or_empty, may_name_a_secret};

const WITHHELD: &str =
    "‹output not shown: it may hold a secret of a restored file. Read the program's log on the node›";

/// A shorter word is a part of too many other texts, unless its line suggests a secret.
const SHORTEST_WORD: usize = 6;
const SHORTEST_SECRET: usize = 4;

/// A longer line is cut.
const LONGEST_LINE: usize = 2000;

#[derive(Clone, Debug, Default)]
pub struct OutputFilter {
    /// The longest ones first, since one word may contain another.
    private_words: BTreeSet<(Reverse<usize>, String)>,
    public_words: BTreeSet<String>,
    withholds_all: bool,
}

impl OutputFilter {
    /// Never hides the words of a text that the plan shows, such as the name of a service.
    pub fn add_public_text(&mut self, text: &str) {
        self.public_words.extend(list_words(text).map(str::to_owned));
    }

    /// Hides the values of the old file that its diff does not show.
    pub fn add_diff(&mut self, diff: &TextDiff, mask: &Mask) {
        let (shown, _) = diff.redacted(mask);
        if shown != diff.before {
            // The new text comes from the data, unless others edit the file too. Then it may still have their private lines.
            let known = if diff.shared { shown } else { format!("{shown}\n{}", diff.after) };
            self.add_replaced_text(&diff.before, &known);
        }
    }

    /// Hides the values of `old` that `known` lacks.
    pub fn add_replaced_text(&mut self, old: &str, known: &str) {
        let known: BTreeSet<&str> = list_words(known).collect();

        for line in old.lines().filter(|line| !line.trim_start().starts_with('#')) {
            let shortest = if may_name_a_secret(line) { SHORTEST_SECRET } else { SHORTEST_WORD };
            let is_private = |word: &&str| word.len() >= shortest && !known.contains(word) && !is_switch_or_empty(word);
            let words = list_words(remove_variable_name(line)).filter(is_private);
            self.private_words.extend(words.map(|word| (Reverse(word.len()), word.to_owned())));
        }
    }

    /// Hides the value of a private line that begins with its name.
    pub fn add_setting(&mut self, line: &str) {
        let name = list_words(line).next().unwrap_or_default();
        self.add_replaced_text(line, name);
    }

    /// For private text that suil has not seen, such as a file that an undo restores.
    pub fn withhold_all(&mut self) {
        self.withholds_all = true;
    }

    /// Filters the output of a service, a check or a command. After [`OutputFilter::withhold_all`], none of it is shown.
    pub fn filter_program_output(&self, output: &str) -> String {
        if self.withholds_all && !output.trim().is_empty() { WITHHELD.to_owned() } else { self.filter_message(output) }
    }

    /// Hides the private words in any text. It ignores [`OutputFilter::withhold_all`].
    pub fn filter_message(&self, text: &str) -> String {
        // Private words first become NUL. With the real placeholder, a later word could match a part of it.
        let mut filtered = text.replace('\0', "");
        for (_, word) in
            self.private_words.iter().filter(|(_, word)| text.contains(word) && !self.public_words.contains(word))
        {
            filtered = filtered.replace(word, "\0");
        }

        let filtered = filtered.replace('\0', HIDDEN);
        // A value with `‹` has a placeholder already.
        let cover = |value: &str| if value.contains('‹') { value.to_owned() } else { HIDDEN.to_owned() };
        cover_named_secrets(&filtered, &cover).split_inclusive('\n').map(cut_line).collect()
    }
}

/// Returns the value of `NAME=value`. The name is no secret, and a program that misses the variable prints it. A line with only
/// further `=` after the first is Base64 or Base32, and is returned whole.
fn remove_variable_name(line: &str) -> &str {
    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_uppercase() || c == '_');
    match line.split_once('=') {
        Some((name, value)) if is_name(name) && value.contains(char::is_alphanumeric) => value,
        _ => line,
    }
}

fn cut_line(line: &str) -> String {
    match line.char_indices().nth(LONGEST_LINE) {
        Some((end, _)) => format!("{} …\n", line.split_at(end).0),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_words_that_a_file_loses_are_hidden() {
        let mut filter = OutputFilter::default();
        filter.add_replaced_text(
            "# cannot connect\ndsn app:Old-Canary@tcp(database)\npin 4711\n",
            "dsn app:new@tcp(database)",
        );

        let shown = filter.filter_program_output("cannot connect to database with [Old-Canary] and 4711\n");
        assert_eq!(shown, format!("cannot connect to database with [{HIDDEN}] and {HIDDEN}\n"));
    }

    #[test]
    fn the_name_of_a_lost_variable_is_shown() {
        let mut filter = OutputFilter::default();
        filter.add_replaced_text("QUEUE_URL=\"Old-Canary\"\nJBSWYDPE==\n", "");

        let shown = filter.filter_program_output("KeyError: 'QUEUE_URL' (Old-Canary, JBSWYDPE)");
        assert_eq!(shown, format!("KeyError: 'QUEUE_URL' ({HIDDEN}, {HIDDEN})"));
    }
}
