//! `!VALUE`, `!TEXT`, `!FILE` and `!CODE`: the tags that read no other node. Their form is checked when the file is loaded.

use super::super::yaml_value::{LookupQuery, LookupSource};
use super::super::{TaggedValue, YamlValue};
use crate::core::{Place, Problem};

/// A part of a `!TEXT` as it is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TextPiece<'a> {
    Literal(&'a str),
    /// The dotted path between two braces.
    Path(&'a str),
}

/// Parses the text after a tag at `place`. `key` is the key of the value, for messages.
pub(super) fn parse_tag(
    source: LookupSource,
    node: &TaggedValue,
    place: Place,
    key: &str,
) -> Result<LookupQuery, Problem> {
    let text = node.plain().and_then(YamlValue::scalar).map(|scalar| &*scalar.text).unwrap_or_default();
    let text = if source == LookupSource::Text { text } else { text.trim() };
    let found = match text {
        "" if node.is_map() => "a mapping".to_owned(),
        "" if node.is_list() => "a list".to_owned(),
        "" => "nothing".to_owned(),
        text => format!("`{text}`"),
    };
    let refuse = |what: &str, expected: &str, found: &str| {
        Problem::new(format!("the `{}` at `{key}` {what}", source.tag()))
            .at(place)
            .expected(format!("expected {expected}, found {found}"))
    };
    match (source, split_text(text)) {
        (LookupSource::Text, _) if text.is_empty() => {
            Err(refuse("has no text", "a text in quotes, such as `\"{vars.root}/docs\"`", &found))
        }
        (LookupSource::Text, Err(wrong)) => {
            Err(refuse("is not valid", "a dotted path in braces, such as `{vars.root}`", &format!("`{wrong}`"))
                .help("write `{{` and `}}` for the braces themselves"))
        }
        (LookupSource::Code, _) if text.is_empty() => Err(refuse("has no expression", "a text", &found)
            .help("put the expression in single quotes, or write `!CODE |` and begin it on the next line")),
        (LookupSource::File, _) if !is_visible_path(text) => {
            Err(refuse("names no file of the workspace", "a path such as `keys/deploy.pub`", &found)
                .note("the path starts at the workspace, and no part of it begins with a dot"))
        }
        (LookupSource::OwnValue, _) if !is_dotted_path(text) => {
            Err(refuse("names no value", "a dotted path such as `ssh.port`", &found).help(
                "`!VALUE ssh.port` reads a value of the same node, `!LOOKUP {field: ssh.port}` those of all nodes",
            ))
        }
        _ => Ok(LookupQuery::of_own_node(source, text.to_owned())),
    }
}

pub(super) fn is_dotted_path(text: &str) -> bool {
    !text.contains([' ', '{']) && !text.split('.').any(str::is_empty)
}

/// True for a relative path without hidden parts. Those are private, such as `.env` with the key for the secrets.
pub fn is_visible_path(path: &str) -> bool {
    path.split('/').all(|part| !part.is_empty() && !part.starts_with('.'))
}

/// Splits the text of a `!TEXT`.
///
/// # Errors
/// The part with a brace that is neither doubled nor around a dotted path.
pub fn split_text(text: &str) -> Result<Vec<TextPiece<'_>>, &str> {
    let (mut pieces, mut rest) = (Vec::new(), text);
    while let Some(at) = rest.find(['{', '}']) {
        let (before, braces) = rest.split_at(at);
        pieces.push(TextPiece::Literal(before));
        let (piece, length) = match braces.find('}') {
            _ if braces.starts_with("{{") => (TextPiece::Literal("{"), 2),
            _ if braces.starts_with("}}") => (TextPiece::Literal("}"), 2),
            Some(end) => match braces.get(1..end).filter(|path| is_dotted_path(path) && !path.contains('|')) {
                Some(path) => (TextPiece::Path(path), end + 1),
                None => return Err(braces.split_at(end + 1).0),
            },
            None => return Err(braces),
        };
        pieces.push(piece);
        rest = braces.split_at(length).1;
    }
    pieces.push(TextPiece::Literal(rest));
    Ok(pieces)
}
