//! An operation that several nodes have in common, shown once.
//!
//! The text of an operation is compared part by part. A part may differ between nodes only in the node's own name or
//! address, and the text then says so. Unchanged lines around a change are not compared: if they differ, they are left
//! out.

use super::unified_diff::DiffLineKind;
use super::{PlanLayout, brief_details};
use crate::ui::{
    Paint,
    own_names::{OwnNames, SharedText, describe_own_names},
    terminal_text::{self},
};
use suil_base::core::Mask;
use suil_base::core::plural::format_count;
use suil_hosts::plan::Operation;
use suil_hosts::resource::AttributeDiff;

/// The operation as the first of its nodes has it.
pub struct SharedOperation<'a> {
    operation: &'a Operation,
    attributes: Vec<AttributeDiff>,
    parts: Vec<OperationPart>,
    /// True if the unchanged lines are the same on all nodes.
    same_context: bool,
}

/// A part of an operation's text, without secrets.
struct OperationPart {
    kind: PartKind,
    text: SharedText,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum PartKind {
    Title,
    /// The module, and the kind of the resources.
    Origin,
    /// The position in the list of attributes.
    Attribute(usize),
    Diff(DiffLineKind),
    /// A labelled line such as `triggered by: …`.
    Note(&'static str),
}

impl PartKind {
    fn is_context(self) -> bool {
        matches!(self, PartKind::Diff(DiffLineKind::Hunk | DiffLineKind::Unchanged))
    }
}

impl<'a> SharedOperation<'a> {
    /// An operation that only one node has so far.
    pub fn new(operation: &'a Operation, names: &OwnNames<'_>, mask: &Mask) -> SharedOperation<'a> {
        let show = |text: &str| terminal_text::clean_line(&mask.apply(text));
        let attributes = operation.change.diff.redacted_attributes(mask);
        let (title, origin) = (show(&operation.change.title), brief_details::format_origin(operation));
        let mut texts = vec![(PartKind::Title, title), (PartKind::Origin, origin)];
        for (n, attribute) in attributes.iter().enumerate() {
            let value = |value: &Option<String>| value.as_deref().map_or("\n".to_owned(), show);
            let text = [show(&attribute.name), value(&attribute.before), value(&attribute.after)].join("\n");
            texts.push((PartKind::Attribute(n), text));
        }
        let brief_details::ContentDiff { old_file, lines: content } = brief_details::compare_content(operation, mask);
        texts.extend(old_file.map(|(label, text)| (PartKind::Note(label), format!("{text}; `--full` shows them"))));
        texts.extend(content.into_iter().map(|(kind, text)| (PartKind::Diff(kind), text)));
        let notes = brief_details::list_brief_notes(operation, mask);
        texts.extend(notes.into_iter().map(|(label, text)| (PartKind::Note(label), text)));
        let part = |(kind, text): (PartKind, String)| match kind.is_context() {
            true => OperationPart { kind, text: SharedText::without_names(text) },
            false => OperationPart { kind, text: SharedText::new(text, names) },
        };
        let parts = texts.into_iter().map(part).collect();
        SharedOperation { operation, attributes, parts, same_context: true }
    }

    /// Operations with different keys are never the same.
    pub fn key(&self) -> (&'a str, usize) {
        (&self.operation.module, self.compared().count())
    }

    fn compared(&self) -> impl Iterator<Item = &OperationPart> {
        self.parts.iter().filter(|part| !part.kind.is_context())
    }

    fn context(&self) -> impl Iterator<Item = (PartKind, &str)> {
        self.parts.iter().filter(|part| part.kind.is_context()).map(|part| (part.kind, part.text.as_str()))
    }

    /// Adds the operation of another node. Returns false if it is not the same.
    pub fn merge(&mut self, other: &SharedOperation<'_>) -> bool {
        let fits =
            |(mine, other): (&OperationPart, &OperationPart)| mine.kind == other.kind && mine.text.accepts(&other.text);
        if self.key() != other.key()
            || self.operation.change.verb != other.operation.change.verb
            || self.operation.change.guards_access != other.operation.change.guards_access
            || !self.compared().zip(other.compared()).all(fits)
        {
            return false;
        }
        self.same_context = self.same_context && self.context().eq(other.context());
        let mine = self.parts.iter_mut().filter(|part| !part.kind.is_context());
        mine.zip(other.compared()).for_each(|(mine, other)| mine.text.merge(&other.text));
        true
    }

    /// Renders the operation with at most `limit` lines of its content.
    pub fn render(&self, limit: usize, mask: &Mask, layout: PlanLayout) -> String {
        let paint = layout.paint;
        let head = |kind| self.parts.iter().filter(move |part| part.kind == kind).map(|part| &part.text);
        let join = |kind| head(kind).map(SharedText::as_str).collect::<String>();
        let (title, mut behind) = (join(PartKind::Title), join(PartKind::Origin));
        let own = describe_own_names(head(PartKind::Title).chain(head(PartKind::Origin)));
        behind.extend(own.map(|own| format!(" · {own}")));
        if self.operation.change.guards_access {
            behind.push_str(" · access");
        }
        let mut out = layout.render_head(self.operation.change.verb, &title, &behind);
        out.push_str(&self.render_attributes(mask, layout));
        out.extend(self.render_diff(limit, paint).iter().map(|line| layout.render_diff_line(line)));
        for part in &self.parts {
            if let PartKind::Note(label) = part.kind {
                let text = format!("{}{}", part.text.as_str(), remark_own_names(&part.text, paint));
                out.push_str(&layout.render_note(label, &text));
            }
        }
        out
    }

    fn render_attributes(&self, mask: &Mask, layout: PlanLayout) -> String {
        let is_shown = |attribute: &&AttributeDiff| brief_details::is_worth_showing(self.operation, attribute);
        let names = self.attributes.iter().filter(is_shown).map(|a| terminal_text::measure_width(&a.name));
        let names = names.max().unwrap_or(0);
        let mut out = String::new();
        for part in &self.parts {
            let PartKind::Attribute(n) = part.kind else { continue };
            let Some(attribute) = self.attributes.get(n).filter(is_shown) else { continue };
            let remark = remark_own_names(&part.text, layout.paint);
            out.push_str(&layout.render_attribute(attribute, names, mask, &remark));
        }
        out
    }

    fn render_diff(&self, limit: usize, paint: Paint) -> Vec<String> {
        let mut lines = Vec::new();
        // The lines in sequence that have the node's own names.
        let mut own: Vec<&SharedText> = Vec::new();
        let mut is_gap = false;
        for part in &self.parts {
            let PartKind::Diff(kind) = part.kind else { continue };
            if part.kind.is_context() && !self.same_context {
                is_gap = true;
                continue;
            }
            if part.text.is_same() || is_gap {
                lines.extend(remark_own_lines(&std::mem::take(&mut own), paint));
            }
            if std::mem::take(&mut is_gap) && !lines.is_empty() {
                lines.push(paint.quiet("…"));
            }
            lines.push(kind.render(part.text.as_str(), paint));
            if !part.text.is_same() {
                own.push(&part.text);
            }
        }
        lines.extend(remark_own_lines(&own, paint));
        let hidden = lines.len().saturating_sub(limit);
        if hidden > 1 {
            lines.truncate(limit);
            lines.push(paint.quiet(&format!("… {}; `--full` shows all", format_count(hidden, "more line"))));
        }
        lines
    }
}

/// ` · each node with its own name`, if the text is not the same on all nodes.
fn remark_own_names(text: &SharedText, paint: Paint) -> String {
    describe_own_names([text]).map(|own| paint.quiet(&format!("  · {own}"))).unwrap_or_default()
}

/// `\ each node with its own name in the line above`. In a diff, a line that begins with `\` is never content.
fn remark_own_lines(own: &[&SharedText], paint: Paint) -> Option<String> {
    let lines = if own.len() == 1 { "line".to_owned() } else { format!("{} lines", own.len()) };
    let remark = format!("{} in the {lines} above", describe_own_names(own.iter().copied())?);
    Some(DiffLineKind::Remark.render(&remark, paint))
}
