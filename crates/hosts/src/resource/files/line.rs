//! `line`: one line in a file that others edit as well.
//!
//! The line replaces the first line that is equal to it or matches `match`. If there is none, the line is added after
//! the last line that matches `after`, or else at the start or the end. `ensure = "absent"` removes all matching lines.

use super::edit_attributes::{EditOptions, InsertAt};
use super::file_edit::{ContentRewrite, build_edit, declare_edit_kind, trim_line_end};
use super::line_search::{
    LinePattern, LineRange, find_equal_lines, find_line_end, find_lines_by_pattern, replace_lines,
};
use crate::resource::shared::*;
use suil_base::core::{OrderBy, shell};

pub const KIND: ResourceKind =
    declare_edit_kind("line", "Manages one line, and leaves the rest of the file alone.", LineAttributes::TABLE, build);

#[derive(Debug, Attributes)]
struct LineAttributes {
    /// The whole line, as it should be in the file.
    #[attribute(in_id, required_when = "without a label", read = GivenAttribute::line)]
    line: Option<String>,
    /// A regular expression; the first line that matches is replaced.
    #[attribute(name = "match", in_id)]
    pattern: Option<LinePattern>,
    /// `yes` replaces the last matching line instead of the first.
    last: bool,
    /// A regular expression; a missing line is added after the last line that matches.
    after: Option<LinePattern>,
    /// Where in the file a missing line is added.
    at: InsertAt,
    /// `absent` removes all matching lines.
    ensure: Ensure,
    #[attribute(flatten)]
    options: EditOptions,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = LineAttributes::read(from)?;
    let path = from.absolute_path("path", from.name)?;

    // The id has the pattern, or else the line. So two declarations for the same line of a file are the same resource,
    // and their conflict is found.
    let key = match (&attributes.line, &attributes.pattern) {
        (Some(line), None) => line.as_str(),
        (line, Some(pattern)) if line.is_some() || attributes.ensure.is_absent() => pattern.as_str(),
        _ => {
            let expected = "expected the line as it should be in the file";
            return Err(from.attribute_problem("line", "is missing").expected(expected));
        }
    };
    build_edit(from.common(format!("{path}: {key}"))?, path, attributes.options.clone(), attributes)
}

impl LineAttributes {
    fn line(&self) -> &str {
        self.line.as_deref().unwrap_or_default()
    }

    fn is_equal(&self, line: &[u8]) -> bool {
        trim_line_end(line) == self.line().as_bytes()
    }

    /// The lines of the file that this resource may replace or remove, in their order.
    fn find_matches(&self, content: &[u8]) -> Vec<LineRange> {
        let mut lines = Vec::from_iter(self.pattern.iter().flat_map(|pattern| find_lines_by_pattern(content, pattern)));

        // A removal that has only `match` must not remove all blank lines.
        if self.pattern.is_none() || self.present() || !self.line().is_empty() {
            lines.extend(find_equal_lines(content, self.line().as_bytes()));
        }
        lines.order_by_key(|line| line.start);
        lines.dedup();
        lines
    }

    fn choose_line_to_replace<'a>(&self, content: &[u8], matches: &'a [LineRange]) -> Option<&'a LineRange> {
        if self.last {
            return matches.last();
        }

        // If the file has the wanted line already, a matching comment above it stays.
        let has_wanted_line = matches.iter().any(|line| self.is_equal(&content[line.clone()]));
        let is_skipped = |line: &[u8]| has_wanted_line && is_comment(line) && !self.is_equal(line);
        matches.iter().find(|line| !is_skipped(&content[line.start..line.end]))
    }

    fn find_new_position(&self, content: &[u8]) -> usize {
        match self.after.as_ref().and_then(|after| find_lines_by_pattern(content, after).pop()) {
            Some(line) => line.end,
            None if self.at == InsertAt::Start => 0,
            None => content.len(),
        }
    }
}

fn is_comment(line: &[u8]) -> bool {
    matches!(line.trim_ascii_start(), [b'#' | b';', ..])
}

impl ContentRewrite for LineAttributes {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        let matches = self.find_matches(before);
        let remove = |line: &LineRange| (line.clone(), b"".as_slice());
        if !self.present() {
            return Ok(replace_lines(before, matches.iter().map(remove)));
        }

        let wanted = [self.line().as_bytes(), find_line_end(before)].concat();
        let Some(replaced) = self.choose_line_to_replace(before, &matches) else {
            let position = self.find_new_position(before);
            return Ok(replace_lines(before, [(position..position, wanted.as_slice())]));
        };
        if self.is_equal(&before[replaced.clone()]) {
            return Ok(before.to_vec());
        }

        // The line may also exist further down, and must not be there twice.
        let below = matches.iter().filter(|line| line.start > replaced.start);
        let duplicates = below.filter(|line| self.is_equal(&before[line.start..line.end]));
        Ok(replace_lines(before, duplicates.map(remove).chain([(replaced.clone(), wanted.as_slice())])))
    }

    fn title(&self, path: &str) -> String {
        if self.present() { format!("set a line in {path}") } else { format!("remove a line from {path}") }
    }

    fn add_wanted(&self, wanted: &mut PlainValue) {
        wanted.set("ensure", self.ensure.word());
        wanted.set("line", self.line());
        self.pattern.as_ref().map(|pattern| pattern.as_str().to_owned()).add_to(wanted, "match");
        self.last.add_to(wanted, "last");
    }

    fn present(&self) -> bool {
        self.ensure.is_present()
    }

    /// The attributes that would take the edit back. `earlier` is the line that it has replaced.
    fn describe_reversal(&self, earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        let absent = ("ensure", "absent".to_owned());
        Some(match earlier {
            Some(line) => vec![("match", format!("^{}$", regex::escape(self.line()))), ("line", line.to_owned())],
            // The id has the pattern, so the line to remove must be named.
            None if self.pattern.is_some() => vec![("line", self.line().to_owned()), absent],
            None => vec![absent],
        })
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        let mut searches = Vec::new();
        if !self.present() && !self.line().is_empty() {
            searches.push(("removes", format!("`{}`", self.line())));
        }
        if let Some(pattern) = &self.pattern {
            let label = if self.present() { "replaces the line that matches" } else { "removes the lines that match" };
            searches.push((label, format!("`{}`", pattern.as_str())));
        }
        if let Some(after) = &self.after {
            searches.push(("goes after the line that matches", format!("`{}`", after.as_str())));
        }
        searches
    }

    fn find_first_word(&self) -> Option<&str> {
        if self.pattern.is_some() {
            return None;
        }
        self.line().split([' ', '\t', '=']).find(|word| !word.is_empty())
    }

    /// The same edit for the node, if the plan does not know the content of the file.
    fn to_shell_command(&self, path: &str) -> String {
        let [pattern, after] = [&self.pattern, &self.after].map(|regex| regex.as_ref().map_or("", LinePattern::as_str));
        if !self.present() {
            return format!("without_line {path} {}", shell::join([self.line(), pattern]));
        }

        let arguments = shell::join([self.line(), pattern, after, self.at.word()]);
        format!("with_line {path} {arguments}{}", if self.last { " last" } else { "" })
    }
}
