//! Rewrites Jinja2 features that the engine lacks, before the engine reads the template: `%` after a text, and
//! `varargs` and `kwargs` of a macro. Line numbers do not change.

use super::jinja_tags::{JinjaTag, JinjaToken, JinjaTokenKind, WORDS, find_closing_bracket, visit_tags};
use super::source_map::find_place;
use crate::core::{FileId, OrderBy, Place};
use minijinja::syntax::SyntaxConfig;
use std::borrow::Cow;

/// The filter that replaces the operator `%`.
pub const PERCENT: &str = "__percent";
/// Marks a macro that takes any arguments.
pub const VARIED: &str = "__varied";

/// One change of the text: at a byte position, how many bytes are removed and what is inserted.
pub struct TemplateEdit {
    pub at: usize,
    pub away: usize,
    pub words: String,
}

impl TemplateEdit {
    pub fn insert(at: usize, words: impl Into<String>) -> TemplateEdit {
        TemplateEdit { at, away: 0, words: words.into() }
    }
}

/// A template as the engine reads it, and how to get back from there.
pub struct RewrittenTemplate<'a> {
    pub text: Cow<'a, str>,
    edits: Vec<TemplateEdit>,
}

impl<'a> RewrittenTemplate<'a> {
    /// `text` must have LF line ends.
    pub fn new(text: &'a str) -> RewrittenTemplate<'a> {
        if !text.contains('%') || !text.contains('{') {
            return RewrittenTemplate { text: Cow::Borrowed(text), edits: Vec::new() };
        }
        RewrittenTemplate::with_edits(text, collect_python_edits(text, &SyntaxConfig::default()))
    }

    /// The edits must not overlap.
    pub fn with_edits(text: &'a str, mut edits: Vec<TemplateEdit>) -> RewrittenTemplate<'a> {
        edits.order_by_key(|edit| (edit.at, edit.away));
        if edits.is_empty() {
            return RewrittenTemplate { text: Cow::Borrowed(text), edits };
        }
        let mut out = String::with_capacity(text.len() + 64);
        let mut done = 0;
        for edit in &edits {
            out.push_str(text.get(done..edit.at).unwrap_or_default());
            out.push_str(&edit.words);
            done = edit.at + edit.away;
        }
        out.push_str(text.get(done..).unwrap_or_default());
        RewrittenTemplate { text: Cow::Owned(out), edits }
    }

    pub fn into_owned(self) -> RewrittenTemplate<'static> {
        RewrittenTemplate { text: Cow::Owned(self.text.into_owned()), edits: self.edits }
    }

    /// The byte of the author's text for a byte of the engine's text.
    pub fn find_written_byte(&self, byte: usize) -> usize {
        let (mut added, mut removed) = (0, 0);
        for edit in &self.edits {
            let start = edit.at + added - removed;
            if byte < start {
                break;
            }
            if byte < start + edit.words.len() {
                return edit.at;
            }
            added += edit.words.len();
            removed += edit.away;
        }
        byte + removed - added
    }

    /// The place in `file`, whose text is `written`, for a place in the engine's text.
    pub fn find_written_place(&self, place: Place, file: FileId, written: &str) -> Place {
        let line: usize =
            self.text.split_inclusive('\n').take(place.line.saturating_sub(1) as usize).map(str::len).sum();
        let byte = |column: u32| {
            let chars = self.text.get(line..).unwrap_or_default().chars().take(column.saturating_sub(1) as usize);
            self.find_written_byte(line + chars.map(char::len_utf8).sum::<usize>())
        };
        find_place(file, written, byte(place.column)..byte(place.column + place.width)).unwrap_or(Place::start(file))
    }
}

/// A macro that has begun: its name, the end of its arguments, whether it has any, and whether it uses the rest.
struct OpenMacro<'a> {
    name: &'a str,
    close: usize,
    empty: bool,
    varied: bool,
}

/// The edits for `%`, `varargs` and `kwargs`.
pub fn collect_python_edits(text: &str, syntax: &SyntaxConfig) -> Vec<TemplateEdit> {
    let (begin, finish) = syntax.block_delimiters();
    let mut edits = Vec::new();
    let mut macros: Vec<OpenMacro> = Vec::new();
    visit_tags(text, syntax, |JinjaTag { block, end, tokens, .. }| {
        rewrite_percents(&tokens, &mut edits);
        if let Some(open) = macros.last_mut() {
            open.varied |=
                tokens.iter().any(|t| t.kind == JinjaTokenKind::Word && ["varargs", "kwargs"].contains(&t.text));
        }
        let mut tokens = tokens.iter().skip_while(|t| t.is("-") || t.is("+"));
        match tokens.next().filter(|t| block && t.kind == JinjaTokenKind::Word).map(|t| t.text) {
            Some("macro") => {
                let name = tokens.next().map_or("", |t| t.text);
                let rest: Vec<&JinjaToken> = tokens.collect();
                let close = rest.iter().rev().find(|t| t.is(")")).map_or(0, |t| t.at);
                macros.push(OpenMacro { name, close, empty: rest.get(1).is_some_and(|t| t.is(")")), varied: false });
            }
            Some("endmacro") => {
                if let Some(open) = macros.pop().filter(|open| open.varied && open.close > 0) {
                    let comma = if open.empty { "" } else { ", " };
                    edits.push(TemplateEdit {
                        at: open.close,
                        away: 0,
                        words: format!("{comma}varargs=(), kwargs={{}}"),
                    });
                    let tight = text.get(..end).is_some_and(|text| text.ends_with(&format!("-{finish}")));
                    let (name, tight) = (open.name, if tight { "-" } else { "" });
                    let words = format!("{begin} set {name} = {VARIED}({name}) {tight}{finish}");
                    edits.push(TemplateEdit { at: end, away: 0, words });
                }
            }
            _ => {}
        }
    });
    edits
}

/// `"…" % operand` and `(…) % operand` become a filter.
fn rewrite_percents(tokens: &[JinjaToken], edits: &mut Vec<TemplateEdit>) {
    for (at, token) in tokens.iter().enumerate().filter(|(_, token)| token.is("%")) {
        let Some(left) = at.checked_sub(1).and_then(|at| tokens.get(at)) else { continue };
        let first = match left.kind {
            JinjaTokenKind::Text => Some(at - 1),
            _ if left.is(")") => find_group_start(tokens, at - 1),
            _ => None,
        };
        let Some(first) = first else { continue };
        let before = first.checked_sub(1).and_then(|at| tokens.get(at));
        let bound = before.is_some_and(|t| match t.kind {
            // A call, or a name before a text, which is not an expression at all.
            JinjaTokenKind::Word => !WORDS.contains(&t.text),
            JinjaTokenKind::Text => true,
            JinjaTokenKind::Sign => {
                ["*", "/", "//", "%", "**", "-", "+", ")", "]"].contains(&t.text) && !is_plus_or_minus(t)
            }
        });
        if bound {
            continue;
        }
        if let Some(last) = find_operand_end(tokens, at + 1) {
            edits.push(TemplateEdit { at: token.at, away: 1, words: format!("|{PERCENT}(") });
            edits.push(TemplateEdit { at: last, away: 0, words: ")".to_owned() });
        }
    }
}

/// `+` binds weaker than `%`, and so leaves the left side alone.
fn is_plus_or_minus(token: &JinjaToken) -> bool {
    token.is("+") || token.is("-")
}

/// The start of the group that ends at `close`; `None` if it is a call.
fn find_group_start(tokens: &[JinjaToken], close: usize) -> Option<usize> {
    let mut depth = 0usize;
    for at in (0..=close).rev() {
        let token = tokens.get(at)?;
        if token.is(")") || token.is("]") || token.is("}") {
            depth += 1;
        } else if token.is("(") || token.is("[") || token.is("{") {
            depth = depth.saturating_sub(1);
            if depth == 0 {
                return Some(at);
            }
        }
    }
    None
}

/// The end of the operand that starts with token `at`: a name, a literal or a group, with what follows it, filters
/// included.
fn find_operand_end(tokens: &[JinjaToken], at: usize) -> Option<usize> {
    let mut at = at;
    while tokens.get(at).is_some_and(is_plus_or_minus) {
        at += 1;
    }
    let first = tokens.get(at)?;
    let mut last = match first.kind {
        JinjaTokenKind::Sign => find_closing_bracket(tokens, at)?,
        _ => at,
    };
    while let Some(next) = tokens.get(last + 1) {
        last = match () {
            () if next.is(".") || next.is("|") => tokens.get(last + 2).map(|_| last + 2)?,
            () if next.is("(") || next.is("[") => find_closing_bracket(tokens, last + 1)?,
            () => break,
        };
    }
    tokens.get(last).map(JinjaToken::end)
}
