//! Finds the parts of variable files that the original's parser, python-hcl2 7.2.1, interpreted differently.
//!
//! Only files that Terraform can read are compared, since the others cannot be rendered. The result of the original is
//! included if it is certain.

use super::eval::{ComputedValue, HclEvaluator};
use super::hcl_source::HclSource;
use super::lexer::{HclTokenKind, read_tokens};
use super::syntax_tree::{HclBody, HclExpression, HclExpressionKind, HclTemplatePart};
use super::{HclVariable, parser};
use suil_base::core::{FileId, JsonNumber, JsonValue, Place, TextSpan};

/// A part of a file that the original interpreted differently.
#[derive(Clone, PartialEq, Debug)]
pub struct HclDifference {
    /// The variable; `None` if the whole file is affected.
    pub variable: Option<String>,
    pub cause: HclDifferenceCause,
    pub place: Place,
    /// The value in Terraform and suil; `None` if the part is not a value.
    pub value: Option<JsonValue>,
    /// The value in the original, if it is known.
    pub original: Option<JsonValue>,
}

/// Why the original had another result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum HclDifferenceCause {
    ByteOrderMark,
    Name,
    Comment,
    Backslash,
    UnicodeEscape,
    DoubledSign,
    Template,
    Expression,
    Exponent,
    Infinity,
    HereDocument,
}

impl HclDifferenceCause {
    /// True if the original could not read the file at all, so it had no result.
    pub(super) fn is_unreadable(self) -> bool {
        matches!(self, HclDifferenceCause::ByteOrderMark | HclDifferenceCause::Name | HclDifferenceCause::Comment)
    }

    /// Describes in a few words what the original did.
    pub fn text(self) -> &'static str {
        match self {
            HclDifferenceCause::ByteOrderMark => {
                "cisco-open/stacks could not read a file that starts with a byte-order mark"
            }
            HclDifferenceCause::Name => "cisco-open/stacks could not read a name with letters outside ASCII",
            HclDifferenceCause::Comment => "cisco-open/stacks could not read a comment next to a `=`",
            HclDifferenceCause::Backslash => {
                "cisco-open/stacks read `\\\\t`, `\\\\n` or `\\\\r` as a tab or line break, and kept the backslash"
            }
            HclDifferenceCause::UnicodeEscape => "cisco-open/stacks did not replace `\\u` and `\\U`",
            HclDifferenceCause::DoubledSign => "cisco-open/stacks did not replace `$${` and `%%{`",
            HclDifferenceCause::Template => {
                "cisco-open/stacks read a template sequence in a string as text, or could not read it"
            }
            HclDifferenceCause::Expression => "cisco-open/stacks read an expression as text",
            HclDifferenceCause::Exponent => "cisco-open/stacks read a number with `e` as text, or as another key",
            HclDifferenceCause::Infinity => "cisco-open/stacks read a number beyond 64 bits as infinity",
            HclDifferenceCause::HereDocument => {
                "cisco-open/stacks dropped the end of a heredoc and replaced escapes in it"
            }
        }
    }
}

/// Lists the parts of a variable file that the original interpreted differently, in the order of the file.
pub fn find_differences(file: FileId) -> Vec<HclDifference> {
    let source = HclSource::new(file);
    let (body, _) = parser::parse(&source);
    find_spanned_differences(&source, &body).into_iter().map(|(_, difference)| difference).collect()
}

/// The same for a parsed file, with the spans.
pub(super) fn find_spanned_differences(source: &HclSource, body: &HclBody) -> Vec<(TextSpan, HclDifference)> {
    let mut reader =
        HclDifferenceFinder { source, evaluator: HclEvaluator::new(source), variable: None, found: vec![] };
    if source.text.starts_with('\u{feff}') {
        reader.add(HclDifferenceCause::ByteOrderMark, TextSpan::default(), None);
    }
    let comments = find_comments(source);
    for setting in &body.attributes {
        reader.variable = Some(source.slice(setting.name).to_owned());
        reader.name(setting.name);
        let within = setting.name.to(setting.expression.span);
        for comment in comments.iter().filter(|at| (within.start..within.end).contains(&at.start)) {
            reader.add(HclDifferenceCause::Comment, *comment, None);
        }
        reader.value(&setting.expression);
    }
    reader.found
}

impl HclVariable {
    /// Why the original interpreted this variable differently, from the results of [`find_differences`] for its file.
    pub fn find_difference<'a>(&self, found: &'a [HclDifference]) -> Option<&'a HclDifference> {
        found.iter().find(|one| one.variable.as_deref().is_none_or(|name| name == self.name))
    }
}

/// The comments next to a `=`.
fn find_comments(source: &HclSource) -> Vec<TextSpan> {
    if !source.text.contains("/*") {
        return vec![];
    }
    let tokens = read_tokens(&source.text);
    let pairs = tokens.iter().zip(tokens.iter().skip(1));
    let gaps = pairs.filter(|(token, next)| {
        [token.kind, next.kind].iter().any(|kind| matches!(kind, HclTokenKind::Equal | HclTokenKind::Colon))
    });
    let gaps = gaps.map(|(token, next)| TextSpan { start: token.span.end, end: next.span.start });
    gaps.filter(|gap| source.slice(*gap).contains("/*")).collect()
}

struct HclDifferenceFinder<'a> {
    source: &'a HclSource,
    evaluator: HclEvaluator<'a>,
    variable: Option<String>,
    found: Vec<(TextSpan, HclDifference)>,
}

impl HclDifferenceFinder<'_> {
    fn add(&mut self, cause: HclDifferenceCause, span: TextSpan, original: Option<JsonValue>) {
        let place = self.source.place(span);
        let variable = self.variable.clone();
        self.found.push((span, HclDifference { variable, cause, place, value: None, original }));
    }

    /// The same for a span that is a value.
    fn add_value(&mut self, cause: HclDifferenceCause, expression: &HclExpression, original: Option<JsonValue>) {
        let value = self.evaluator.value(expression).map(ComputedValue::into_value);
        let (variable, place) = (self.variable.clone(), self.source.place(expression.span));
        self.found.push((expression.span, HclDifference { variable, cause, place, value, original }));
    }

    fn name(&mut self, span: TextSpan) {
        if !self.source.slice(span).is_ascii() {
            self.add(HclDifferenceCause::Name, span, None);
        }
    }

    fn value(&mut self, expression: &HclExpression) {
        let span = expression.span;
        match &expression.node {
            HclExpressionKind::Null
            | HclExpressionKind::Bool(_)
            | HclExpressionKind::Name
            | HclExpressionKind::Call(..) => {}
            HclExpressionKind::Number => self.number(expression),
            HclExpressionKind::Text(text) => self.string(text, expression),
            HclExpressionKind::Template(parts) => match parts.as_slice() {
                [] => self.string("", expression),
                [HclTemplatePart::Text(text)] => self.string(text, expression),
                _ => self.add_value(HclDifferenceCause::Template, expression, None),
            },
            HclExpressionKind::SingleInterpolation(_) => self.add_value(HclDifferenceCause::Template, expression, None),
            HclExpressionKind::List(items) => items.iter().for_each(|item| self.value(item)),
            HclExpressionKind::Map(items) => {
                for (key, item) in items {
                    match &key.node {
                        HclExpressionKind::Name => self.name(key.span),
                        HclExpressionKind::Number if self.source.slice(key.span).contains(['e', 'E']) => {
                            self.add(HclDifferenceCause::Exponent, key.span, None);
                        }
                        _ => self.value(key),
                    }
                    self.value(item);
                }
            }
            // A minus directly before a number belongs to the number.
            HclExpressionKind::Negate(inner)
                if matches!(inner.node, HclExpressionKind::Number) && inner.span.start == span.start + 1 =>
            {
                self.number(expression);
            }
            HclExpressionKind::Negate(_)
            | HclExpressionKind::Not(_)
            | HclExpressionKind::For(_)
            | HclExpressionKind::If(_)
            | HclExpressionKind::Chain(..)
            | HclExpressionKind::Traversal(..)
            | HclExpressionKind::Parentheses(_) => self.add_value(HclDifferenceCause::Expression, expression, None),
        }
    }

    fn number(&mut self, expression: &HclExpression) {
        let text = self.source.slice(expression.span);
        if text.contains('e') {
            let original = JsonValue::Str(format!("${{{text}}}"));
            self.add_value(HclDifferenceCause::Exponent, expression, Some(original));
        } else if text.contains(['E', '.']) && text.parse::<f64>().is_ok_and(f64::is_infinite) {
            let original = JsonValue::Number(JsonNumber::Float(f64::INFINITY));
            self.add_value(HclDifferenceCause::Infinity, expression, Some(original));
        }
    }

    fn string(&mut self, plain: &str, expression: &HclExpression) {
        let span = expression.span;
        let written = self.source.slice(span);
        if written.starts_with("<<") {
            if !plain.is_empty() || self.is_swallowed(span) {
                let known = is_predictable_heredoc(written) && !plain.is_empty();
                let original =
                    known.then(|| JsonValue::Str(replace_escapes(plain.trim_end_matches(['\n', '\t', ' ']))));
                self.add_value(HclDifferenceCause::HereDocument, expression, original);
            }
            return;
        }
        let inner = written.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(written);
        let original = replace_escapes(inner);
        if original == plain {
            return;
        }
        let cause = if ["\\\\n", "\\\\r", "\\\\t"].iter().any(|pair| inner.contains(pair)) {
            HclDifferenceCause::Backslash
        } else if inner.contains("$${") || inner.contains("%%{") {
            HclDifferenceCause::DoubledSign
        } else {
            HclDifferenceCause::UnicodeEscape
        };
        self.add_value(cause, expression, Some(JsonValue::Str(original)));
    }

    /// True if the original would have read an empty heredoc up to the next line with the same marker.
    fn is_swallowed(&self, span: TextSpan) -> bool {
        let marker = self.source.slice(span).trim_start_matches(['<', '-']).lines().next().unwrap_or("").trim();
        let after = self.source.text.get(span.end..).unwrap_or("");
        after.lines().skip(1).any(|line| line.trim() == marker)
    }
}

/// True for a heredoc for which the original's result is certain: one that keeps its indentation, with a marker that
/// the original accepted.
fn is_predictable_heredoc(written: &str) -> bool {
    let marker = written.trim_start_matches('<').lines().next().unwrap_or_default().trim();
    let inside = written.get(written.find('\n').unwrap_or_default()..).unwrap_or_default();
    // It read the text up to the last line that begins with the marker, and CRLF as LF.
    marker.len() > 1
        && !marker.starts_with('-')
        && inside.matches(marker).count() == 1
        && !written.contains(['\r', '$', '%'])
}

/// Replaces escapes as the original did: one kind after the other, so that an escaped backslash can still begin an
/// escape.
fn replace_escapes(text: &str) -> String {
    let text = text.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t");
    text.replace("\\\"", "\"").replace("\\\\", "\\")
}
