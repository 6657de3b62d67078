//! `line`: one line in a file that others edit as well.

use super::edit_attributes::{EditOptions, InsertAt};
use super::file_edit::{
    ContentRewrite, FileEdit, build_line, declare_edit_kind, edit_methods, join_lines, split_lines, trim_line_end,
};
use crate::impl_declared;
use crate::resource::shared::*;
use regex::bytes::Regex;
use std::borrow::Cow;
use suil_base::core::shell;

pub const KIND: ResourceKind =
    declare_edit_kind("line", "Manages one line, and leaves the rest of the file alone.", LineAttributes::TABLE, build);

#[derive(Debug, Attributes)]
struct LineAttributes {
    /// The whole line, as it should be in the file.
    #[attribute(in_id, required_when = "without a label", read = GivenAttribute::line)]
    line: Option<String>,
    /// A regular expression; the first line that matches is replaced.
    #[attribute(name = "match", in_id)]
    pattern: Option<Regex>,
    /// `yes` replaces the last matching line instead of the first.
    last: bool,
    /// A regular expression; a missing line is added after the last line that matches.
    after: Option<Regex>,
    /// Where in the file a missing line is added.
    at: InsertAt,
    /// `absent` removes all matching lines.
    ensure: Ensure,
    #[attribute(flatten)]
    options: EditOptions,
}

/// The line replaces the first line that matches `pattern` (or is equal). Comments are skipped if the line itself
/// follows later. If no line matches, it is added after the last line that matches `after`, or at the start or the end.
/// With `ensure = "absent"`, all matching lines are removed.
#[derive(Debug)]
pub(super) struct LineResource {
    common: CommonAttributes,
    pub(super) edit: FileEdit,
    attributes: LineAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = LineAttributes::read(from)?;
    let edit = FileEdit::new(from, &attributes.options)?;

    // Two declarations for the same place in a file are the same resource, so that conflicts are found.
    let key = match (&attributes.line, &attributes.pattern) {
        (Some(line), None) => line.as_str(),
        (line, Some(pattern)) if line.is_some() || attributes.ensure.is_absent() => pattern.as_str(),
        _ => {
            return Err(from
                .attribute_problem("line", "is missing")
                .expected("expected the line as it should be in the file"));
        }
    };
    Ok(Arc::new(LineResource { common: from.common(format!("{}: {key}", edit.path))?, edit, attributes }))
}

impl_declared!(LineResource, KIND.name);

impl Resource for LineResource {
    edit_methods!();

    fn wanted(&self) -> PlainValue {
        let LineAttributes { pattern, last, ensure, .. } = &self.attributes;
        let mut wanted =
            PlainValue::from_texts([("path", &*self.edit.path), ("ensure", ensure.word()), ("line", self.line())]);
        pattern.as_ref().map(Regex::to_string).add_to(&mut wanted, "match");
        last.add_to(&mut wanted, "last");
        wanted
    }
}

impl LineResource {
    fn line(&self) -> &str {
        self.attributes.line.as_deref().unwrap_or_default()
    }

    fn is_same(&self, line: &[u8]) -> bool {
        trim_line_end(line) == self.line().as_bytes()
    }

    fn is_ours(&self, line: &[u8]) -> bool {
        let Some(pattern) = &self.attributes.pattern else { return self.is_same(line) };
        // An absent resource removes the line, or the lines that match. An absent empty line would remove all blank lines.
        pattern.is_match(trim_line_end(line)) || self.is_same(line) && (self.present() || !self.line().is_empty())
    }

    /// The position of the line to replace.
    fn find_own_line(&self, lines: &[Cow<'_, [u8]>]) -> Option<usize> {
        if self.attributes.last {
            return lines.iter().rposition(|line| self.is_ours(line));
        }

        let skips_comments = self.present() && lines.iter().any(|line| self.is_same(line));
        lines.iter().position(|line| self.is_ours(line) && (!skips_comments || self.is_same(line) || !is_comment(line)))
    }

    fn find_new_position(&self, lines: &[Cow<'_, [u8]>]) -> usize {
        let after = self.attributes.after.as_ref();
        match after.and_then(|after| lines.iter().rposition(|line| after.is_match(trim_line_end(line)))) {
            Some(position) => position + 1,
            None if self.attributes.at == InsertAt::Start => 0,
            None => lines.len(),
        }
    }
}

fn is_comment(line: &[u8]) -> bool {
    line.trim_ascii_start().starts_with(b"#") || line.trim_ascii_start().starts_with(b";")
}

impl ContentRewrite for LineResource {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        let (mut lines, end) = split_lines(before);
        let wanted = build_line(self.line().as_bytes(), end);
        match self.find_own_line(&lines) {
            _ if !self.present() => lines.retain(|line| !self.is_ours(line)),
            None => lines.insert(self.find_new_position(&lines), wanted),
            Some(position) if lines.get(position).is_some_and(|line| self.is_same(line)) => return Ok(before.to_vec()),
            Some(position) => {
                // The line may also exist further down, and must not be there twice.
                let below = lines.split_off(position).into_iter().skip(1).filter(|line| !self.is_same(line));
                lines.push(wanted);
                lines.extend(below);
            }
        }
        Ok(join_lines(&lines, end))
    }

    fn title(&self) -> String {
        let path = &self.edit.path;
        if self.present() { format!("set a line in {path}") } else { format!("remove a line from {path}") }
    }

    fn present(&self) -> bool {
        self.attributes.ensure.is_present()
    }

    fn describe_reversal(&self, earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        let absent = ("ensure", "absent".to_owned());
        Some(match earlier {
            Some(line) => vec![("match", format!("^{}$", regex::escape(self.line()))), ("line", line.to_owned())],
            None if self.attributes.pattern.is_some() => vec![("line", self.line().to_owned()), absent],
            None => vec![absent],
        })
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        let mut searches = Vec::new();
        if !self.present() && !self.line().is_empty() {
            searches.push(("removes", format!("`{}`", self.line())));
        }
        if let Some(pattern) = &self.attributes.pattern {
            let label = if self.present() { "replaces the line that matches" } else { "removes the lines that match" };
            searches.push((label, format!("`{pattern}`")));
        }
        if let Some(after) = &self.attributes.after {
            searches.push(("goes after the line that matches", format!("`{after}`")));
        }
        searches
    }

    fn deferred(&self) -> String {
        let LineAttributes { pattern, after, at, last, .. } = &self.attributes;
        let [pattern, after] = [pattern, after].map(|regex| regex.as_ref().map_or("", Regex::as_str));
        if !self.present() {
            return format!("without_line {{path}} {}", shell::join([self.line(), pattern]));
        }

        let arguments = shell::join([self.line(), pattern, after, at.word()]);
        format!("with_line {{path}} {arguments}{}", if *last { " last" } else { "" })
    }
}
