//! Finds the text that a file has between keys and values. `find_separator` in `files/edit.sh` has the same rules.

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
pub fn find_separator(content: &str, key: &str, comment: &str, has_sections: bool) -> &'static str {
    let weigh = |line: &str| {
        let text = line.trim_start_matches(comment).trim_start();
        let (name, separator) = split_setting(text, key)?;
        let is_commented = text.len() < line.len();
        match (name == key, is_commented) {
            (true, false) => Some((separator, OWN_LINE)),
            // Without `=`, a comment that begins with the key may be a sentence.
            (true, true) if separator.contains('=') => Some((separator, COMMENTED_DEFAULT)),
            (_, true) => None,
            (false, false) => Some((separator, 1)),
        }
    };
    let votes: Vec<(&str, usize)> = content.lines().map(str::trim).filter_map(weigh).collect();
    let count = |separator: &&str| votes.iter().filter(|vote| vote.0 == *separator).map(|vote| vote.1).sum::<usize>();

    let allowed = SEPARATORS.into_iter().filter(|separator| !has_sections || *separator != " ");
    // `max_by_key` returns the last of equal items, so the reversal lets the earlier separator win a tie.
    allowed.rev().max_by_key(count).unwrap_or(SEPARATORS[0])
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
