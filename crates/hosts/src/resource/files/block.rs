//! `block`: several lines between two marker comments, in a file that others edit as well.

use super::edit_attributes::{CommentSign, EditOptions, InsertAt};
use super::file_edit::{ContentRewrite, build_edit, declare_edit_kind, split_lines, trim_line_end};
use super::line_search::{LineRange, find_equal_lines, find_line_end, find_lines_matching, replace_lines};
use crate::resource::shared::*;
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
    if !find_lines(&content, &begin).is_empty() || !find_lines(&content, &end).is_empty() {
        return Err(from.problem("its content contains its own marker").expected("expected another `marker`"));
    }

    let (common, options) = (from.common(format!("{path}: {marker}"))?, attributes.options.clone());
    build_edit(common, path.clone(), options, BlockEdit { path, attributes, begin, end, content })
}

/// The lines that are equal to `text`.
fn find_lines(content: &[u8], text: &str) -> Vec<LineRange> {
    find_equal_lines(content, text.as_bytes()).collect()
}

impl BlockEdit {
    /// The wanted lines between the markers, without their line ends.
    fn list_inner_lines(&self) -> impl Iterator<Item = &[u8]> {
        split_lines(&self.content).into_iter().map(trim_line_end)
    }

    /// The lines of the file that the block replaces, with their markers. For a new block, the range is empty.
    fn find_block_range(&self, file: &[u8]) -> Result<LineRange, String> {
        let BlockEdit { path, begin, end, .. } = self;
        let new_position = if self.attributes.at == InsertAt::Start { 0 } else { file.len() };
        match (find_lines(file, begin).as_slice(), find_lines(file, end).as_slice()) {
            ([first], [last]) if first.start < last.start => Ok(first.start..last.end),
            ([], []) => Ok(self.find_ansible_block(file).unwrap_or(new_position..new_position)),
            _ => Err(format!("`{path}` does not contain exactly one `{begin}` followed by one `{end}`")),
        }
    }

    /// Finds a block that Ansible has written for the same purpose: more than half of its lines are wanted, or its
    /// markers end with the name of this block.
    fn find_ansible_block(&self, file: &[u8]) -> Option<LineRange> {
        let content = String::from_utf8_lossy(&self.content);
        let marker = self.begin.split_once(" BEGIN ").map(|(_, marker)| format!(" {marker}"))?;

        find_lines_matching(file, lazy_regex::bytes_regex!("(?i-u)ansible")).find_map(|first| {
            let begin = String::from_utf8_lossy(trim_line_end(&file[first.clone()]));
            let end = begin.contains("BEGIN").then(|| begin.replacen("BEGIN", "END", 1))?;

            let below = &file[first.end..];
            let last = find_equal_lines(below, end.as_bytes()).next()?;
            let inner_text = String::from_utf8_lossy(&below[..last.start]);

            let inside = inner_text.lines().map(str::trim).filter(|line| !line.is_empty());
            let wanted_count =
                inside.clone().filter(|line| content.lines().any(|wanted| wanted.trim() == *line)).count();
            let is_mostly_wanted = 2 * wanted_count > inside.count();
            (is_mostly_wanted || begin.ends_with(&marker)).then_some(first.start..first.end + last.end)
        })
    }
}

impl ContentRewrite for BlockEdit {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        let (range, line_end) = (self.find_block_range(before)?, find_line_end(before));

        let block = [self.begin.as_bytes()].into_iter().chain(self.list_inner_lines()).chain([self.end.as_bytes()]);
        let wanted = if self.present() { block.collect() } else { Vec::new() };
        if split_lines(&before[range.clone()]).into_iter().map(trim_line_end).eq(wanted.iter().copied()) {
            return Ok(before.to_vec());
        }

        let new_lines = Vec::from_iter(wanted.into_iter().map(|line| [line, line_end].concat()));
        Ok(replace_lines(before, [(range, new_lines.concat().as_slice())]))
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
