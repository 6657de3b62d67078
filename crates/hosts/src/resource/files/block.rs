//! `block`: a marked block of lines in a file that others own too.

use super::edit_attributes::{CommentSign, EditOptions, InsertAt};
use super::file_edit::{
    ContentRewrite, FileEdit, build_line, declare_edit_kind, edit_methods, join_lines, split_lines, trim_line_end,
};
use crate::impl_declared;
use crate::resource::shared::*;
use std::borrow::Cow;
use suil_base::core::shell;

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
pub(super) struct BlockResource {
    common: CommonAttributes,
    pub(super) edit: FileEdit,
    attributes: BlockAttributes,
    /// The two marker comments.
    begin: String,
    end: String,
    content: Vec<u8>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = BlockAttributes::read(from)?;
    let edit = FileEdit::new(from, &attributes.options)?;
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
    let (lines, _) = split_lines(&content);
    if !find_lines(&lines, &begin).is_empty() || !find_lines(&lines, &end).is_empty() {
        return Err(from.problem("its content contains its own marker").expected("expected another `marker`"));
    }

    let common = from.common(format!("{}: {marker}", edit.path))?;
    Ok(Arc::new(BlockResource { common, edit, attributes, begin, end, content }))
}

/// The positions of the lines that are equal to `text`.
fn find_lines(lines: &[Cow<'_, [u8]>], text: &str) -> Vec<usize> {
    let matches = lines.iter().enumerate().filter(|(_, line)| trim_line_end(line) == text.as_bytes());
    matches.map(|(position, _)| position).collect()
}

impl_declared!(BlockResource, KIND.name);

impl Resource for BlockResource {
    edit_methods!();

    fn wanted(&self) -> PlainValue {
        let mut wanted =
            PlainValue::from_texts([("path", &*self.edit.path), ("ensure", self.attributes.ensure.word())]);
        if self.present() {
            wanted.set("sha256", suil_base::core::digest::sha256(&self.content));
        }
        wanted
    }

    fn texts(&self) -> Vec<(String, String)> {
        let text = super::file::decode_text(&self.content).filter(|_| self.present());
        text.map(|text| (self.name().to_owned(), text)).into_iter().collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        vec![&self.content]
    }
}

impl BlockResource {
    /// The lines of the block with its markers, without their ends. An absent block has none.
    fn list_lines(&self) -> Vec<&[u8]> {
        if !self.present() {
            return Vec::new();
        }
        let inside = self.content.split_inclusive(|byte| *byte == b'\n').map(trim_line_end);
        [self.begin.as_bytes()].into_iter().chain(inside).chain([self.end.as_bytes()]).collect()
    }

    /// The first and the last line of the block that Ansible has written for the same purpose: more than half of its lines are
    /// wanted, or its markers end with the marker of this block.
    fn find_ansible_twin(&self, lines: &[Cow<'_, [u8]>]) -> Option<(usize, usize)> {
        let lines: Vec<Cow<str>> = lines.iter().map(|line| String::from_utf8_lossy(trim_line_end(line))).collect();
        let content = String::from_utf8_lossy(&self.content);
        let marker = self.begin.split_once(" BEGIN ").map(|(_, marker)| format!(" {marker}"))?;

        let is_begin = |line: &str| line.contains("BEGIN") && line.to_ascii_lowercase().contains("ansible");
        lines.iter().enumerate().filter(|(_, line)| is_begin(line)).find_map(|(from, begin)| {
            let end = begin.replacen("BEGIN", "END", 1);
            let to = from + lines.iter().skip(from).position(|line| *line == end)?;
            let inside = lines.get(from + 1..to)?.iter().map(|line| line.trim()).filter(|line| !line.is_empty());
            let wanted = inside.clone().filter(|line| content.lines().any(|wanted| wanted.trim() == *line)).count();
            (2 * wanted > inside.count() || begin.ends_with(&marker)).then_some((from, to))
        })
    }
}

impl ContentRewrite for BlockResource {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        let (lines, line_end) = split_lines(before);
        let (mut begins, mut ends) = (find_lines(&lines, &self.begin), find_lines(&lines, &self.end));
        if begins.is_empty()
            && ends.is_empty()
            && let Some((from, to)) = self.find_ansible_twin(&lines)
        {
            (begins, ends) = (vec![from], vec![to]);
        }

        let wanted = self.list_lines();
        let (head, tail) = match (begins.as_slice(), ends.as_slice()) {
            ([from], [to]) if from < to => {
                let block = lines.get(*from..=*to).unwrap_or_default();
                if block.iter().map(|line| trim_line_end(line)).eq(wanted.iter().copied()) {
                    return Ok(before.to_vec());
                }
                (lines.get(..*from), lines.get(to + 1..))
            }
            ([], []) if !self.present() => return Ok(before.to_vec()),
            ([], []) if self.attributes.at == InsertAt::Start => (None, Some(lines.as_slice())),
            ([], []) => (Some(lines.as_slice()), None),
            _ => {
                let (path, begin, end) = (&self.edit.path, &self.begin, &self.end);
                return Err(format!("`{path}` does not contain exactly one `{begin}` followed by one `{end}`"));
            }
        };

        let wanted: Vec<_> = wanted.into_iter().map(|line| build_line(line, line_end)).collect();
        let [head, tail] = [head, tail].map(Option::unwrap_or_default);
        Ok(join_lines(head.iter().chain(&wanted).chain(tail), line_end))
    }

    fn title(&self) -> String {
        let path = &self.edit.path;
        if self.present() { format!("set a block in {path}") } else { format!("remove a block from {path}") }
    }

    fn present(&self) -> bool {
        self.attributes.ensure.is_present()
    }

    fn describe_reversal(&self, earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        let comment = self.attributes.comment.given.clone().map(|comment| ("comment", comment));
        earlier.is_none().then(|| comment.into_iter().chain([("ensure", "absent".to_owned())]).collect())
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        (!self.present()).then(|| ("begins with", self.begin.clone())).into_iter().collect()
    }

    fn deferred(&self) -> String {
        let inside: Vec<_> =
            split_lines(&self.content).0.iter().map(|line| build_line(trim_line_end(line), b"\n")).collect();
        let content = String::from_utf8_lossy(&join_lines(&inside, b"\n")).into_owned();
        let (ensure, at) = (self.attributes.ensure.word(), self.attributes.at.word());
        format!("with_block {{path}} {}", shell::join([self.begin.as_str(), &self.end, &content, ensure, at]))
    }
}
