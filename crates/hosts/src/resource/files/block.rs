//! `block`: several lines between two marker comments, in a file that others edit as well.

use super::edit_attributes::{CommentSign, EditOptions, InsertAt};
use super::file_edit::{
    ContentRewrite, build_edit, choose_line_end, declare_edit_kind, join_lines, split_lines, trim_line_end,
};
use crate::resource::shared::*;
use std::ops::Range;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = declare_edit_kind(
    "block",
    "Manages several lines between two marker comments in a file.",
    BlockAttributes::TABLE,
    build,
);

#[derive(Debug, Attributes)]
struct BlockAttributes {
    /// The block's name in the comments `# BEGIN MARKER` and `# END MARKER`.
    #[attribute(in_id, if_omitted = "the label, or `suil`", read = GivenAttribute::line)]
    marker: Option<String>,
    /// The lines of the block.
    #[attribute(required_when = "without `source` or `template`")]
    content: Option<String>,
    #[attribute(flatten)]
    comment: CommentSign,
    /// Where in the file a missing block is added.
    at: InsertAt,
    /// `absent` removes the block and its markers.
    ensure: Ensure,
    #[attribute(flatten)]
    options: EditOptions,
}

#[derive(Debug)]
struct BlockEdit {
    path: String,
    attributes: BlockAttributes,
    /// The two marker comments.
    begin: String,
    end: String,
    content: Vec<u8>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = BlockAttributes::read(from)?;
    let path = from.absolute_path("path", from.name)?;
    // `from.content` has the text of `source` or `template`. Only a short one is kept in memory, as bytes.
    let content = match (&from.content, &attributes.content) {
        (Some(FileContent::Bytes(bytes)), _) => bytes.to_vec(),
        (Some(_), _) => {
            return Err(from.problem("the content of a block is too long").expected("expected a short text"));
        }
        (None, Some(text)) => text.clone().into_bytes(),
        (None, None) if attributes.ensure.is_present() => {
            return Err(from.attribute_problem("content", "is missing").expected("expected the lines of the block"));
        }
        (None, None) => Vec::new(),
    };

    let (comment, marker) = (attributes.comment.as_str(), attributes.marker.as_deref().unwrap_or("suil"));
    let (begin, end) = (format!("{comment} BEGIN {marker}"), format!("{comment} END {marker}"));
    let lines = split_lines(&content);
    if !find_lines(&lines, &begin).is_empty() || !find_lines(&lines, &end).is_empty() {
        return Err(from.problem("its content contains its own marker").expected("expected another `marker`"));
    }

    let (common, options) = (from.common(format!("{path}: {marker}"))?, attributes.options.clone());
    build_edit(common, path.clone(), options, BlockEdit { path, attributes, begin, end, content })
}

/// The positions of the lines that are equal to `text`.
fn find_lines(lines: &[&[u8]], text: &str) -> Vec<usize> {
    (0..lines.len()).filter(|position| trim_line_end(lines[*position]) == text.as_bytes()).collect()
}

impl BlockEdit {
    /// The wanted lines between the markers, without their line ends.
    fn list_inner_lines(&self) -> impl Iterator<Item = &[u8]> {
        split_lines(&self.content).into_iter().map(trim_line_end)
    }

    /// The lines of the file that the block replaces, with their markers. For a new block, the range is empty.
    fn find_block_range(&self, lines: &[&[u8]]) -> Result<Range<usize>, String> {
        let BlockEdit { path, begin, end, .. } = self;
        let new_position = if self.attributes.at == InsertAt::Start { 0 } else { lines.len() };
        match (find_lines(lines, begin).as_slice(), find_lines(lines, end).as_slice()) {
            ([first], [last]) if first < last => Ok(*first..last + 1),
            ([], []) => Ok(self.find_ansible_block(lines).unwrap_or(new_position..new_position)),
            _ => Err(format!("`{path}` does not contain exactly one `{begin}` followed by one `{end}`")),
        }
    }

    /// Finds a block that Ansible has written for the same purpose: more than half of its lines are wanted, or its
    /// markers end with the name of this block.
    fn find_ansible_block(&self, lines: &[&[u8]]) -> Option<Range<usize>> {
        let lines = Vec::from_iter(lines.iter().map(|line| String::from_utf8_lossy(trim_line_end(line))));
        let content = String::from_utf8_lossy(&self.content);
        let marker = self.begin.split_once(" BEGIN ").map(|(_, marker)| format!(" {marker}"))?;

        let is_begin = |line: &str| line.contains("BEGIN") && line.to_ascii_lowercase().contains("ansible");
        lines.iter().enumerate().filter(|(_, line)| is_begin(line)).find_map(|(first, begin)| {
            let end = begin.replacen("BEGIN", "END", 1);
            let last = first + lines.iter().skip(first).position(|line| *line == end)?;
            let inside = lines.get(first + 1..last)?.iter().map(|line| line.trim()).filter(|line| !line.is_empty());
            let wanted_count =
                inside.clone().filter(|line| content.lines().any(|wanted| wanted.trim() == *line)).count();
            let is_mostly_wanted = 2 * wanted_count > inside.count();
            (is_mostly_wanted || begin.ends_with(&marker)).then_some(first..last + 1)
        })
    }
}

impl ContentRewrite for BlockEdit {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        let mut lines = split_lines(before);
        let (range, line_end) = (self.find_block_range(&lines)?, choose_line_end(&lines));

        let block = [self.begin.as_bytes()].into_iter().chain(self.list_inner_lines()).chain([self.end.as_bytes()]);
        let wanted = if self.present() { block.collect() } else { Vec::new() };
        if lines[range.clone()].iter().map(|line| trim_line_end(line)).eq(wanted.iter().copied()) {
            return Ok(before.to_vec());
        }

        let new_lines = Vec::from_iter(wanted.into_iter().map(|line| [line, line_end].concat()));
        lines.splice(range, new_lines.iter().map(Vec::as_slice));
        Ok(join_lines(lines, line_end))
    }

    fn title(&self, path: &str) -> String {
        if self.present() { format!("set a block in {path}") } else { format!("remove a block from {path}") }
    }

    fn add_wanted(&self, wanted: &mut PlainValue) {
        wanted.set("ensure", self.attributes.ensure.word());
        if self.present() {
            wanted.set("sha256", digest::sha256(&self.content));
        }
    }

    fn hashed_content(&self) -> Option<&[u8]> {
        Some(&self.content)
    }

    fn present(&self) -> bool {
        self.attributes.ensure.is_present()
    }

    /// The attributes that a user would declare to take the block back: `ensure: absent`, and its `comment` if it has one.
    /// `earlier` is the line that an edit has replaced. With one, this returns `None`: a removal would not bring it back.
    fn describe_reversal(&self, earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        let comment = self.attributes.comment.given.clone().map(|comment| ("comment", comment));
        earlier.is_none().then(|| comment.into_iter().chain([("ensure", "absent".to_owned())]).collect())
    }

    /// For a plan that cannot show a diff: a removal names the marker that it searches for. Other edits add no remark.
    fn describe_search(&self) -> Vec<(&'static str, String)> {
        (!self.present()).then(|| ("begins with", self.begin.clone())).into_iter().collect()
    }

    fn to_shell_command(&self, path: &str) -> String {
        let content: String = self.list_inner_lines().map(|line| String::from_utf8_lossy(line) + "\n").collect();
        let (ensure, at) = (self.attributes.ensure.word(), self.attributes.at.word());
        format!("with_block {path} {}", shell::join([self.begin.as_str(), &self.end, &content, ensure, at]))
    }
}
