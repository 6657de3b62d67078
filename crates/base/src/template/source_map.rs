//! Maps ranges of a rendered text to the ranges of the template that made them.

use crate::core::{FileId, Place};
use std::ops::Range;

/// A stretch of rendered text, and the stretch of template source that made it.
#[derive(Clone, Debug)]
pub struct TemplateSpan {
    /// Bytes of the rendered text.
    pub range: Range<usize>,
    /// The template's file.
    pub file: FileId,
    /// Bytes of the template's source.
    pub source: Range<usize>,
    /// True for literal text of the template, false for the result of an expression.
    pub literal: bool,
}

impl TemplateSpan {
    /// The place in the template of what the span made, from byte `at` of the rendered text on.
    pub fn find_place(&self, at: usize) -> Option<Place> {
        let ahead = if self.literal { at.saturating_sub(self.range.start) } else { 0 };
        find_place(self.file, &self.file.text(), self.source.start + ahead..self.source.end)
    }
}

/// The place of these bytes of `text`, which is the text of `file`. It ends with its first line.
pub fn find_place(file: FileId, text: &str, bytes: Range<usize>) -> Option<Place> {
    let before = text.get(..bytes.start)?;
    let column = before.chars().rev().take_while(|c| *c != '\n').count() as u32 + 1;
    let width = text.get(bytes)?.lines().next().map_or(0, |line| line.chars().count()) as u32;
    Some(Place { file, line: before.matches('\n').count() as u32 + 1, column, width })
}
