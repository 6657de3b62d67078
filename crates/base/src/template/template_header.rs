//! The line `#jinja2: name: value, …`, with which a template sets its own syntax.

use super::source_map::find_place;
use crate::core::{FileId, Place, Problem, nearest::find_nearest};
use minijinja::syntax::SyntaxConfig;

const START: &str = "#jinja2:";

const OPTIONS: [&str; 12] = [
    "trim_blocks",
    "lstrip_blocks",
    "keep_trailing_newline",
    "newline_sequence",
    "block_start_string",
    "block_end_string",
    "variable_start_string",
    "variable_end_string",
    "comment_start_string",
    "comment_end_string",
    "line_statement_prefix",
    "line_comment_prefix",
];

/// The header with its line end, if `text` starts with one.
pub fn find_header(text: &str) -> Option<&str> {
    text.split_inclusive('\n').next().filter(|line| line.starts_with(START))
}

/// Returns `usual` with the options of the header of `file`.
pub fn read_header(file: FileId, usual: &SyntaxConfig) -> Result<SyntaxConfig, Problem> {
    let text = file.text();
    let header = find_header(&text).unwrap_or(START).trim_end();
    let mut builder = usual.to_builder();
    let (mut block, mut variable) = (usual.block_delimiters(), usual.variable_delimiters());
    let mut comment = usual.comment_delimiters();
    let mut at = START.len();
    for option in header.get(at..).unwrap_or_default().split(',') {
        let start = at + option.len() - option.trim_start().len();
        at += option.len() + 1;
        let place = find_place(file, &text, start..at - 1).unwrap_or(Place::start(file));
        let wrong = |what: String| Problem::new(format!("`{START}` {what}")).at(place);
        let (name, value) = option.split_once(':').map_or((option.trim(), ""), |(n, v)| (n.trim(), v.trim()));
        let invalid = |expected: &str| wrong(format!("has an invalid value for `{name}`")).expected(expected);
        let flag = || match value {
            // Ansible before 2.19 took any text in quotes as true, also "False".
            "True" | "\"True\"" | "'True'" => Ok(true),
            "False" => Ok(false),
            _ => Err(invalid("expected `True` or `False`")),
        };
        let quoted = || {
            let inside = ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
            let inside = inside.filter(|text| !text.is_empty() && !text.contains('\\'));
            inside.ok_or_else(|| invalid("expected a text in quotes, without a backslash"))
        };
        match name {
            "trim_blocks" => _ = builder.trim_blocks(flag()?),
            "lstrip_blocks" => _ = builder.lstrip_blocks(flag()?),
            "keep_trailing_newline" => _ = builder.keep_trailing_newline(flag()?),
            "newline_sequence" if value.trim_matches(['"', '\'']) == "\\n" => {}
            "newline_sequence" => return Err(invalid("expected `'\\n'`: suil writes no other line ends")),
            "block_start_string" => block.0 = quoted()?,
            "block_end_string" => block.1 = quoted()?,
            "variable_start_string" => variable.0 = quoted()?,
            "variable_end_string" => variable.1 = quoted()?,
            "comment_start_string" => comment.0 = quoted()?,
            "comment_end_string" => comment.1 = quoted()?,
            "line_statement_prefix" => _ = builder.line_statement_prefix(quoted()?.to_owned()),
            "line_comment_prefix" => _ = builder.line_comment_prefix(quoted()?.to_owned()),
            _ => {
                let problem = wrong(format!("has the unknown option `{name}`"));
                return Err(match find_nearest(name, OPTIONS) {
                    Some(near) => problem.help(format!("did you mean `{near}`?")),
                    None => problem.expected(format!("expected one of `{}`", OPTIONS.join("`, `"))),
                });
            }
        }
    }
    builder.block_delimiters(block.0.to_owned(), block.1.to_owned());
    builder.variable_delimiters(variable.0.to_owned(), variable.1.to_owned());
    builder.comment_delimiters(comment.0.to_owned(), comment.1.to_owned());
    builder.build().map_err(|_| {
        Problem::new(format!("`{START}` sets delimiters that cannot be distinguished")).at(Place::start(file))
    })
}
