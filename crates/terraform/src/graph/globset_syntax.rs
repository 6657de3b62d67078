//! The differences between suil's path patterns and those of `globset`.
//!
//! `globset` matches bytes, so its `?` does not match `é`. It also refuses `[z-a]` and a single `}`, and knows
//! `[[:alpha:]]`. So a parsed pattern is written in a form that both read alike, and matched by characters.

use globset::GlobBuilder;
use regex::{Regex, RegexBuilder};
use suil_base::core::glob_matcher::GlobStep;

/// Writes the pattern of one name for `globset`.
pub fn format_steps(steps: &[GlobStep]) -> String {
    let format_step = |step: &GlobStep| match step {
        GlobStep::Any => "*".to_owned(),
        GlobStep::One => "?".to_owned(),
        GlobStep::Char(c) => format!("\\{c}"),
        GlobStep::Class { negated, ranges } => format_class(*negated, ranges),
    };
    steps.iter().map(format_step).collect()
}

/// A class has no escapes: `]` must be first, and `-` last. `/` is in no name, and keeps `!` and `^` from the start.
fn format_class(negated: bool, ranges: &[(char, char)]) -> String {
    let keep = |c: char| ranges.iter().any(|(low, high)| (*low..=*high).contains(&c)).then_some(c);
    let mut text = String::from(if negated { "[!" } else { "[" });
    text.extend(keep(']').into_iter().chain(['/']));
    for (from, to) in [('\0', ','), ('.', '\\'), ('^', char::MAX)] {
        let parts = ranges.iter().map(|(low, high)| (from.max(*low), to.min(*high)));
        text.extend(parts.filter(|(low, high)| low <= high).flat_map(|(low, high)| [low, '-', high]));
    }
    text.extend(keep('-').into_iter().chain([']']));
    text
}

/// An expression that matches if one of `globs` does; `None` if it would be too large.
pub fn compile_globs(globs: &[String]) -> Option<Regex> {
    let compile = |glob: &String| {
        let glob = GlobBuilder::new(glob).literal_separator(true).backslash_escape(true).build().ok()?;
        decode_bytes(glob.regex().trim_start_matches("(?-u)"))
    };
    let expressions: Vec<String> = globs.iter().map(compile).collect::<Option<_>>()?;
    RegexBuilder::new(&expressions.join("|")).dot_matches_new_line(true).build().ok()
}

/// Turns `\xc3\xa9` in an expression back into `é`.
fn decode_bytes(mut rest: &str) -> Option<String> {
    let mut bytes = Vec::new();
    while let Some((plain, escaped)) = rest.split_once('\\') {
        bytes.extend(plain.bytes());
        let (escape, after) = escaped.split_at_checked(if escaped.starts_with('x') { 3 } else { 1 })?;
        match escape.strip_prefix('x') {
            Some(digits) => bytes.push(u8::from_str_radix(digits, 16).ok()?),
            None => bytes.extend(std::iter::once(b'\\').chain(escape.bytes())),
        }
        rest = after;
    }
    bytes.extend(rest.bytes());
    String::from_utf8(bytes).ok()
}
