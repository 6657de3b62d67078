//! Finds the text that a file has between keys and values. `find_separator` in `files/edit.sh` has the same rules.

use super::line_search::{find_differing_lines, find_lines_with};
use std::cell::RefCell;
use std::collections::HashMap;

/// The value of the attribute `separator` that lets suil choose.
pub const AUTOMATIC: &str = "auto";

/// A file without settings gets the first separator.
const SEPARATORS: [&str; 4] = [" = ", "=", ": ", " "];

/// Each setting of the file votes for its separator. The line that sets the key outweighs a commented default of the
/// key, which outweighs all other settings.
const OWN_LINE: usize = 1_000_000;
const COMMENTED_DEFAULT: usize = 1000;

/// True for a file that a shell reads. A shell would take `KEY = value` for a command.
pub fn is_read_by_shell(path: &str) -> bool {
    ["/etc/default/", "/etc/sysconfig/", "/etc/environment"].iter().any(|start| path.starts_with(start))
        || [".env", ".sh"].iter().any(|end| path.ends_with(end))
}

/// Returns the separator with the most votes. A file with `[sections]` never has a blank separator.
pub fn find_separator(content: &[u8], key: &str, comment: &str, has_sections: bool) -> &'static str {
    let candidates = SEPARATORS.into_iter().zip(count_votes(content, key, comment).0);
    let allowed = candidates.filter(|(separator, _)| !has_sections || *separator != " ");
    // `max_by_key` returns the last of equal items, so the reversal lets the earlier separator win a tie.
    allowed.rev().max_by_key(|(_, count)| *count).map_or(SEPARATORS[0], |(separator, _)| separator)
}

fn count_votes(content: &[u8], key: &str, comment: &str) -> Votes {
    /// A key with more lines, such as one that each section has, gets a running count of its own.
    const MOST_LINES: usize = 32;

    let own_lines = Vec::from_iter(find_lines_with(content, key.as_bytes()).take(MOST_LINES + 1));
    if own_lines.len() > MOST_LINES {
        return update_recent_votes(content, Some(key), comment);
    }

    // Only the lines with the key vote differently from one setting to the next.
    let mut votes = update_recent_votes(content, None, comment);
    for line in own_lines {
        votes.replace(
            Votes::count(&content[line.clone()], None, comment),
            Votes::count(&content[line], Some(key), comment),
        );
    }
    votes
}

/// For each of the [`SEPARATORS`].
#[derive(Clone, Copy, Default)]
struct Votes([usize; 4]);

impl Votes {
    fn count(lines: &[u8], key: Option<&str>, comment: &str) -> Votes {
        let weigh = |line: &str| {
            let text = line.trim_start_matches(comment).trim_start();
            let (name, separator) = split_setting(text, key.unwrap_or_default())?;
            let is_commented = text.len() < line.len();
            match (Some(name) == key, is_commented) {
                (true, false) => Some((separator, OWN_LINE)),
                // Without `=`, a comment that begins with the key may be a sentence.
                (true, true) if separator.contains('=') => Some((separator, COMMENTED_DEFAULT)),
                (_, true) => None,
                (false, false) => Some((separator, 1)),
            }
        };

        let mut votes = Votes::default();
        for (separator, weight) in String::from_utf8_lossy(lines).lines().map(str::trim).filter_map(weigh) {
            if let Some((count, _)) = votes.0.iter_mut().zip(SEPARATORS).find(|(_, own)| *own == separator) {
                *count += weight;
            }
        }
        votes
    }

    fn replace(&mut self, old: Votes, new: Votes) {
        for ((count, old), new) in self.0.iter_mut().zip(old.0).zip(new.0) {
            *count = *count + new - old;
        }
    }
}

struct CountedText {
    content: Vec<u8>,
    comment: String,
    votes: Votes,
}

/// The votes of all lines for `key`, or for a key that the file lacks. Each setting of a file finds almost the same text as the one
/// before it, so only the lines that differ from a recent text are counted.
fn update_recent_votes(content: &[u8], key: Option<&str>, comment: &str) -> Votes {
    /// A plan looks at a file before its edits, between them, and after them.
    const MOST_TEXTS: usize = 4;
    const MOST_DIFFERING_BYTES: usize = 512;
    const MOST_KEYS: usize = 16;
    thread_local!(static RECENT: RefCell<HashMap<Option<String>, Vec<CountedText>>> = RefCell::default());

    RECENT.with_borrow_mut(|recent_by_key| {
        if recent_by_key.len() > MOST_KEYS {
            recent_by_key.retain(|key, _| key.is_none());
        }
        let recent = recent_by_key.entry(key.map(str::to_owned)).or_default();

        let compare = |(position, known): (usize, &CountedText)| {
            let [old, new] = find_differing_lines(&known.content, content);
            (known.comment == comment && old.len() + new.len() <= MOST_DIFFERING_BYTES).then_some((position, old, new))
        };

        let votes = match recent.iter().enumerate().find_map(compare) {
            Some((position, old, new)) => {
                let CountedText { content: known, mut votes, .. } = recent.remove(position);
                votes.replace(Votes::count(&known[old], key, comment), Votes::count(&content[new], key, comment));
                votes
            }
            None => Votes::count(content, key, comment),
        };

        recent.insert(0, CountedText { content: content.to_vec(), comment: comment.to_owned(), votes });
        recent.truncate(MOST_TEXTS);
        votes
    })
}

/// Returns the name and the separator. Only `key` may have blanks in it.
fn split_setting<'a>(line: &'a str, key: &str) -> Option<(&'a str, &'static str)> {
    let key_length = if line.starts_with(key) { key.len() } else { 0 };
    let (name, rest) = line.split_at(key_length + line.get(key_length..)?.find([' ', '\t', '=', ':'])?);

    let separator = match rest.chars().next()? {
        '=' => "=",
        ':' => ": ",
        _ if rest.trim_start().starts_with('=') => " = ",
        _ => " ",
    };
    let is_header_or_comment = line.starts_with(['[', '#', ';', '/']) || line.ends_with('{');
    (!is_header_or_comment).then_some((name, separator))
}
