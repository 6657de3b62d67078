//! Finds and replaces lines by their byte ranges. A file may have thousands of edits, so an edit must not visit each line: it
//! searches the whole text at once, and only looks at the lines that the search finds.

use super::file_edit::{join_lines, trim_line_end};
use memchr::memmem::Finder;
use regex::bytes::Regex;
use std::ops::Range;
use suil_base::core::OrderBy;

/// The bytes of whole lines in a text, with their line ends.
pub type LineRange = Range<usize>;

/// The line that has the byte at `position`.
pub fn find_line_at(content: &[u8], position: usize) -> LineRange {
    let (above, below) = content.split_at(position);
    let start = memchr::memrchr(b'\n', above).map_or(0, |end| end + 1);
    start..memchr::memchr(b'\n', below).map_or(content.len(), |end| position + end + 1)
}

/// The lines that the results of `search` touch. `search` gets the start of a line, and returns the next result from there on.
fn find_touched_lines(
    content: &[u8],
    search: impl Fn(usize) -> Option<Range<usize>>,
) -> impl Iterator<Item = LineRange> {
    let (mut position, mut result_end) = (0, 0);

    std::iter::from_fn(move || {
        if position >= content.len() {
            return None;
        }
        if position >= result_end {
            let result = search(position)?;
            (position, result_end) = (result.start, result.end);
        }

        let line = find_line_at(content, position);
        position = line.end;
        (!line.is_empty()).then_some(line)
    })
}

/// The lines in which `text` begins. An empty text is in every line.
pub fn find_lines_with<'a>(content: &'a [u8], text: &'a [u8]) -> impl Iterator<Item = LineRange> + 'a {
    let finder = Finder::new(text);
    find_touched_lines(content, move |from| {
        let start = from + finder.find(content.get(from..)?)?;
        Some(start..start)
    })
}

/// The lines that have a part of a match. `pattern` sees the whole text.
pub fn find_lines_matching<'a>(content: &'a [u8], pattern: &'a Regex) -> impl Iterator<Item = LineRange> + 'a {
    find_touched_lines(content, move |from| Some(pattern.find_at(content, from)?.range()))
}

/// The places at which whole lines are equal to `text`, which has no line end after its last line.
pub fn find_equal_lines<'a>(content: &'a [u8], text: &'a [u8]) -> impl Iterator<Item = LineRange> + 'a {
    find_lines_with(content, text).filter_map(move |first| {
        let lines = first.start..find_line_at(content, first.start + text.len()).end;
        (trim_line_end(&content[lines.clone()]) == text).then_some(lines)
    })
}

/// The lines that match `pattern`, which sees each line by itself and without its line end.
pub fn find_lines_by_pattern(content: &[u8], pattern: &LinePattern) -> Vec<LineRange> {
    let is_match = |line: &LineRange| pattern.regex.is_match(trim_line_end(&content[line.clone()]));
    match pattern.for_whole_text(content) {
        Some(regex) => find_lines_matching(content, regex).filter(is_match).collect(),
        None => find_lines_with(content, b"").filter(is_match).collect(),
    }
}

/// A regular expression for single lines.
#[derive(Debug)]
pub struct LinePattern {
    regex: Regex,
    /// The same expression, in which `^` and `$` match at each line.
    multi_line: std::sync::OnceLock<Option<Regex>>,
}

impl LinePattern {
    /// A shorter text is not worth a second expression.
    const SHORTEST_TEXT: usize = 1024;

    pub fn new(regex: Regex) -> LinePattern {
        LinePattern { regex, multi_line: std::sync::OnceLock::new() }
    }

    pub fn as_str(&self) -> &str {
        self.regex.as_str()
    }

    /// An expression that finds at least the same lines in one search of `content`; `None` if that is not certain.
    fn for_whole_text(&self, content: &[u8]) -> Option<&Regex> {
        if content.len() < Self::SHORTEST_TEXT || memchr::memchr(b'\r', content).is_some() {
            return None;
        }

        let build = || {
            let source = self.regex.as_str();
            let may_mean_text_ends = lazy_regex::regex_is_match!(r"\\[Az]|\(\?[a-zA-Z]*-", source);
            let regex = regex::bytes::RegexBuilder::new(source).multi_line(true).build().ok();
            regex.filter(|_| !may_mean_text_ends)
        };
        self.multi_line.get_or_init(build).as_ref()
    }
}

/// Returns the text with other lines in these places, which must not overlap. A last line without an end gets one if another line
/// follows.
pub fn replace_lines<'a>(content: &'a [u8], replacements: impl IntoIterator<Item = (LineRange, &'a [u8])>) -> Vec<u8> {
    let mut replacements = Vec::from_iter(replacements);
    replacements.order_by_key(|(lines, _)| lines.start);

    let (mut pieces, mut position) = (Vec::new(), 0);
    for (lines, new_lines) in replacements {
        pieces.extend([&content[position..lines.start], new_lines]);
        position = lines.end;
    }
    pieces.push(&content[position..]);

    join_lines(pieces.into_iter().filter(|piece| !piece.is_empty()), find_line_end(content))
}

/// The line end for new lines: CRLF if the first line has it, and otherwise LF.
pub fn find_line_end(content: &[u8]) -> &'static [u8] {
    if content[find_line_at(content, 0)].ends_with(b"\r\n") { b"\r\n" } else { b"\n" }
}

/// The lines of each text that lie between the lines with which both texts begin and end.
pub fn find_differing_lines(old: &[u8], new: &[u8]) -> [LineRange; 2] {
    let shorter = old.len().min(new.len());
    let common_start = count_equal_bytes(shorter, |part| old[part.clone()] == new[part]);
    let start = find_line_at(&old[..common_start], common_start).start;

    let from_end = |text: &[u8], part: &Range<usize>| text.len() - part.end..text.len() - part.start;
    let common_end = count_equal_bytes(shorter - start, |part| old[from_end(old, &part)] == new[from_end(new, &part)]);

    let begins_line =
        |text: &[u8]| text.len() - common_end == start || text[..text.len() - common_end].ends_with(b"\n");
    let kept = if begins_line(old) && begins_line(new) {
        common_end
    } else {
        old.len() - find_line_at(old, old.len() - common_end).end
    };
    [start..old.len() - kept, start..new.len() - kept]
}

/// Counts up to `most`. Large parts come first, since they are compared much faster than their single bytes.
fn count_equal_bytes(most: usize, is_equal: impl Fn(Range<usize>) -> bool) -> usize {
    let mut count = 0;
    for size in [1 << 16, 1 << 12, 1 << 8, 1 << 4, 1] {
        while count + size <= most && is_equal(count..count + size) {
            count += size;
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::files::file_edit::split_lines;

    fn select(content: &[u8], lines: impl IntoIterator<Item = LineRange>) -> Vec<&[u8]> {
        lines.into_iter().map(|line| &content[line]).collect()
    }

    proptest::proptest! {
        #[test]
        fn a_search_finds_the_lines_that_a_visit_of_each_line_finds(content in "[ab\r\n\n]{0,30}", text in "[ab]{0,2}") {
            let (content, text) = (content.as_bytes(), text.as_bytes());
            let equal = Vec::from_iter(split_lines(content).into_iter().filter(|line| trim_line_end(line) == text));
            assert_eq!(select(content, find_equal_lines(content, text)), equal);
        }

        #[test]
        fn a_pattern_sees_each_line_by_itself(
            end in "[ab \n\n]{0,30}\r?\n?",
            source in r"(\^|\\A|\(\?-m\)\^|\(\?s\)|\\b|\\B)?(a|b|\\s|\[\^a\]|\.|a\*|\\s\*){0,3}(\$|\\z|\\b|\\b\$|\\B|\\>)?",
        ) {
            let content = "c".repeat(LinePattern::SHORTEST_TEXT) + "\n" + &end;
            let (content, pattern) = (content.as_bytes(), LinePattern::new(Regex::new(&source).expect("a pattern")));

            let matching = split_lines(content).into_iter().filter(|line| pattern.regex.is_match(trim_line_end(line)));
            assert_eq!(select(content, find_lines_by_pattern(content, &pattern)), Vec::from_iter(matching));
        }

        #[test]
        fn the_differing_lines_turn_one_text_into_the_other(old in "[ab\n\n]{0,40}", new in "[ab\n\n]{0,8}", at in 0..40usize) {
            let (above, below) = old.split_at(at.min(old.len()));
            for new in [&new, &format!("{above}{new}{below}"), &old] {
                let [removed, added] = find_differing_lines(old.as_bytes(), new.as_bytes());
                let (old_text, new_text) = (old.as_bytes(), new.as_bytes());

                let parts = [&old_text[..removed.start], &new_text[added.clone()], &old_text[removed.end..]];
                assert_eq!(Vec::from_iter(parts.into_iter().flat_map(split_lines)), split_lines(new_text));
                assert!(old != *new || removed.is_empty() && added.is_empty());
            }
        }
    }
}
