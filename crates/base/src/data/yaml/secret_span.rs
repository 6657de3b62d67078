//! The byte ranges of the secrets in a file, so that they can be replaced and everything else stays as it is.

use super::super::{Ciphertext, Plaintext};
use super::builder::YamlBuilder;
use super::builder::tags::ParsedTag;
use super::secret_marker;
use crate::core::{Place, Problem};
use granit_parser::{ScalarStyle, Span};
use std::ops::Range;

/// The tag of a secret in a view. Under another tag, the text starts with it and a space.
pub const OPEN: &str = "!SECRET";

/// The kind of file to read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum YamlReadMode {
    /// A data file.
    Data,
    /// The decrypted view of a data file, in which secrets may be in plain text.
    View,
}

/// A secret in a file, with its place.
#[derive(Debug)]
pub struct SecretSpan {
    /// The dotted path of its key; items of lists count from 0.
    pub key: String,
    pub place: Place,
    pub secret: SecretContent,
    pub style: SecretStyle,
    /// True if another tag is before it.
    pub tagged: bool,
    /// True between brackets or braces, where YAML allows no block.
    pub flow: bool,
    /// The bytes of the value, from its tag, quote or block header to its last character; other tags and anchors are
    /// outside.
    pub value: Range<usize>,
    /// The bytes between `!ENC[` and `]`, white space included; `None` if escapes hide them.
    pub inside: Option<Range<usize>>,
}

/// The content of a secret's place.
#[derive(Debug)]
pub enum SecretContent {
    Sealed(Ciphertext),
    Open(Plaintext),
}

/// The form in which a secret is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SecretStyle {
    /// A tag.
    Inline,
    Quoted,
    Block,
}

impl YamlBuilder<'_> {
    /// Records the place of a scalar that is a secret. Its mistakes are reported when its value is built.
    pub(super) fn record_secret(&mut self, text: &str, style: ScalarStyle, mark: Option<&ParsedTag>, span: &Span) {
        let (Some(reading), Some(scalar)) = (self.reading(), span.byte_range()) else { return };
        let tag = span.tag_span().and_then(|tag| tag.byte_range());
        let (secret, style, tagged, range) = match (mark, style) {
            (Some(ParsedTag::Secret(marker, _)), _) => {
                let (Ok(cipher), Some(tag)) = (secret_marker::parse_marker(marker), tag) else { return };
                (SecretContent::Sealed(cipher), SecretStyle::Inline, false, tag)
            }
            (Some(ParsedTag::Open(place)), style) => {
                let Some(tag) = tag else { return };
                if matches!(style, ScalarStyle::Plain { .. }) {
                    self.report_unquoted_secret(*place);
                    return;
                }
                (
                    SecretContent::Open(Plaintext::new(text.as_bytes().to_vec())),
                    to_secret_style(style),
                    false,
                    tag.start..scalar.end,
                )
            }
            (_, ScalarStyle::Plain { .. }) => return,
            (mark, style) => {
                let open = text.strip_prefix(OPEN).and_then(|rest| rest.strip_prefix(' '));
                let secret = match (secret_marker::is_marker(text), open) {
                    (true, _) => match secret_marker::parse_marker(text) {
                        Ok(cipher) => SecretContent::Sealed(cipher),
                        Err(_) => return,
                    },
                    (false, Some(open)) if reading == YamlReadMode::View => {
                        SecretContent::Open(Plaintext::new(open.as_bytes().to_vec()))
                    }
                    _ => return,
                };
                (secret, to_secret_style(style), mark.is_some(), scalar)
            }
        };
        let place = match (style, mark) {
            (SecretStyle::Inline, Some(ParsedTag::Secret(_, place))) => *place,
            _ => self.place(span),
        };
        let (source, before) = (self.source(), self.previous_end());
        let inside = find_base64_range(source, range.clone(), &secret);
        // Blank lines after a block belong to its span, but not to its value.
        let end = match (&inside, style) {
            (Some(inside), SecretStyle::Block) => inside.end + 1,
            _ => range.start + source.get(range.clone()).unwrap_or_default().trim_end().len(),
        };
        let start = match (style, mark) {
            (SecretStyle::Block, Some(ParsedTag::Open(_))) => range.start,
            (SecretStyle::Block, _) => find_block_header(source, before..range.start).unwrap_or(range.start),
            _ => range.start,
        };
        self.add_secret(SecretSpan {
            key: self.key(),
            place,
            secret,
            style,
            tagged,
            flow: self.in_flow(),
            value: start..end,
            inside,
        });
    }

    fn report_unquoted_secret(&mut self, place: Place) {
        self.problem(
            Problem::new(format!("a value after `{OPEN}` is not in quotes"))
                .at(place)
                .expected(format!("expected `{OPEN} \"…\"`, or a block: `{OPEN} |`"))
                .help("in quotes, spaces, `#` and `: ` stay part of the secret"),
        );
    }
}

fn to_secret_style(style: ScalarStyle) -> SecretStyle {
    match style {
        ScalarStyle::Literal { .. } | ScalarStyle::Folded { .. } => SecretStyle::Block,
        _ => SecretStyle::Quoted,
    }
}

/// The bytes between the brackets; `None` if escapes hide them.
fn find_base64_range(source: &str, range: Range<usize>, secret: &SecretContent) -> Option<Range<usize>> {
    let SecretContent::Sealed(cipher) = secret else { return None };
    let text = source.get(range.clone())?;
    let open = text.find("!ENC[")? + "!ENC[".len();
    let close = open + text.get(open..)?.find(']')?;
    let bare: String = text.get(open..close)?.chars().filter(|c| !c.is_whitespace()).collect();
    (bare == cipher.base64).then_some(range.start + open..range.start + close)
}

/// The start of a block's header (`|`, `>`). `gap` is the range from the end of the previous event to the first
/// character of the block.
fn find_block_header(source: &str, gap: Range<usize>) -> Option<usize> {
    let text = source.get(gap.clone())?.trim_end();
    let mut at = text.rfind('\n').map_or(0, |at| at + 1);
    // Only indicators, an anchor and a tag can be before the header on its line.
    loop {
        let word = text.get(at..)?;
        let blanks = word.len() - word.trim_start().len();
        at += blanks;
        let word = text.get(at..)?.split([' ', '\t']).next().filter(|word| !word.is_empty())?;
        if word.starts_with(['|', '>']) {
            return Some(gap.start + at);
        }
        at += word.len();
    }
}

#[cfg(test)]
mod tests;
