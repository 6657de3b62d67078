//! The tags of a template and their tokens, for rewrites of its text.

use minijinja::syntax::SyntaxConfig;

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum JinjaTokenKind {
    Word,
    Text,
    Sign,
}

#[derive(Clone, Copy, Debug)]
pub struct JinjaToken<'a> {
    pub kind: JinjaTokenKind,
    pub at: usize,
    pub text: &'a str,
}

impl JinjaToken<'_> {
    pub fn is(&self, sign: &str) -> bool {
        self.kind == JinjaTokenKind::Sign && self.text == sign
    }

    pub fn is_word(&self, words: &[&str]) -> bool {
        self.kind == JinjaTokenKind::Word && words.contains(&self.text)
    }

    pub fn end(&self) -> usize {
        self.at + self.text.len()
    }
}

/// The last block that was opened and never closed, with its position.
pub fn find_unclosed_block(text: &str) -> Option<(String, usize)> {
    let mut open: Vec<(String, usize)> = Vec::new();
    visit_tags(text, &SyntaxConfig::default(), |tag| {
        let mut words = tag.tokens.iter().skip_while(|t| t.is("-") || t.is("+"));
        let word = words.next().filter(|_| tag.block).map_or("", |t| t.text);
        match word.strip_prefix("end") {
            Some(_) => {
                open.pop();
            }
            None if word == "set" && tag.tokens.iter().any(|t| t.is("=")) => {}
            None if BLOCKS.contains(&word) => open.push((word.to_owned(), tag.start)),
            None => {}
        }
    });
    open.pop()
}

/// The blocks that need an `end…`.
const BLOCKS: [&str; 9] = ["if", "for", "macro", "call", "filter", "set", "with", "block", "autoescape"];

/// `{{ … }}` or `{% … %}`.
pub struct JinjaTag<'a> {
    pub block: bool,
    pub start: usize,
    pub end: usize,
    pub tokens: Vec<JinjaToken<'a>>,
}

/// Calls `see` for every tag that is not a comment and not in a raw block.
pub fn visit_tags<'a>(text: &'a str, syntax: &SyntaxConfig, mut see: impl FnMut(JinjaTag<'a>)) {
    let kinds = [syntax.comment_delimiters(), syntax.block_delimiters(), syntax.variable_delimiters()];
    let firsts = kinds.map(|(open, _)| open.chars().next().unwrap_or('{'));
    let skip_to = |from: usize, mark: &str| {
        text.get(from..).and_then(|rest| rest.find(mark)).map_or(text.len(), |found| from + found + mark.len())
    };
    let mut at = 0;
    while let Some(found) = text.get(at..).and_then(|rest| rest.find(firsts)) {
        let start = at + found;
        let rest = text.get(start..).unwrap_or_default();
        let opened = kinds.into_iter().filter(|(open, _)| rest.starts_with(open));
        let Some(kind @ (open, close)) = opened.max_by_key(|(open, _)| open.len()) else {
            at = start + rest.chars().next().map_or(1, char::len_utf8);
            continue;
        };
        if kind == syntax.comment_delimiters() {
            at = skip_to(start + open.len(), close);
            continue;
        }
        let block = kind == syntax.block_delimiters();
        let (tokens, end) = read_tokens(text, start + open.len(), close);
        at = end;
        let raw = |t: &&JinjaToken| !t.is("-") && !t.is("+");
        if block && tokens.iter().find(raw).is_some_and(|t| t.text == "raw") {
            at = skip_to(skip_to(end, "endraw"), close);
        }
        see(JinjaTag { block, start, end, tokens });
    }
}

/// The tokens up to `close`, and the position after it.
fn read_tokens<'a>(text: &'a str, from: usize, close: &str) -> (Vec<JinjaToken<'a>>, usize) {
    let mut out = Vec::new();
    let mut depth = 0usize;
    let mut at = from;
    while let Some(rest) = text.get(at..).filter(|rest| !rest.is_empty()) {
        if depth == 0 && rest.starts_with(close) {
            return (out, at + close.len());
        }
        let Some(c) = rest.chars().next() else { break };
        if c.is_whitespace() {
            at += c.len_utf8();
            continue;
        }
        let (kind, length) = match c {
            '"' | '\'' => (JinjaTokenKind::Text, quoted_length(rest, c)),
            c if c.is_alphanumeric() || c == '_' => {
                (JinjaTokenKind::Word, rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len()))
            }
            _ if rest.starts_with("//") || rest.starts_with("**") => (JinjaTokenKind::Sign, 2),
            c => {
                match c {
                    '(' | '[' | '{' => depth += 1,
                    ')' | ']' | '}' => depth = depth.saturating_sub(1),
                    _ => {}
                }
                (JinjaTokenKind::Sign, c.len_utf8())
            }
        };
        out.push(JinjaToken { kind, at, text: rest.get(..length).unwrap_or(rest) });
        at += length.max(1);
    }
    (out, text.len())
}

/// The length of the text in quotes at the start of `rest`.
fn quoted_length(rest: &str, quote: char) -> usize {
    let mut escaped = false;
    for (at, c) in rest.char_indices().skip(1) {
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            c if c == quote => return at + 1,
            _ => {}
        }
    }
    rest.len()
}

/// Keywords that are followed by an expression.
pub const WORDS: [&str; 14] =
    ["if", "else", "elif", "in", "and", "or", "not", "is", "print", "set", "call", "filter", "for", "do"];

/// The position of the bracket that closes the one at `open`; `None` if `open` is not a bracket.
pub fn find_closing_bracket(tokens: &[JinjaToken], open: usize) -> Option<usize> {
    let mut depth = 0usize;
    for (at, token) in tokens.iter().enumerate().skip(open) {
        if token.is("(") || token.is("[") || token.is("{") {
            depth += 1;
        } else if token.is(")") || token.is("]") || token.is("}") {
            depth = depth.saturating_sub(1);
        }
        if depth == 0 {
            return (at > open).then_some(at);
        }
    }
    None
}
