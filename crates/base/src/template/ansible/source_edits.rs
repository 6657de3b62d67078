//! Rewrites of a template of Ansible for what the engine does differently.

use super::mutable_values::make_mutable;
use super::template_scopes::collect_scope_edits;
use crate::template::jinja_tags::{JinjaTag, JinjaToken, JinjaTokenKind, find_closing_bracket, visit_tags};
use crate::template::python_methods::CHANGES;
use crate::template::render_context::RenderState;
use crate::template::rewritten_template::{TemplateEdit, collect_python_edits};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Value, ValueKind};
use minijinja::{Environment, State};

const MUTABLE: &str = "__mutable";
const UNORDERED: &str = "__unordered";

/// Filters whose result has the order of a set of Python.
const SET_FILTERS: [&str; 4] = ["union", "intersect", "difference", "symmetric_difference"];

/// Filters whose result does not depend on the order of the items.
const ORDERING_FILTERS: [&str; 6] = ["sort", "length", "count", "min", "max", "sum"];

pub fn add_functions(environment: &mut Environment<'static>) {
    environment.add_function(MUTABLE, make_mutable);
    environment.add_filter(UNORDERED, |state: &State, items: Value, at: usize, name: &str| {
        // Ansible keeps the order of items that cannot be in a set.
        let fit_a_set = items
            .try_iter()
            .is_ok_and(|mut all| all.all(|one| ![ValueKind::Map, ValueKind::Seq].contains(&one.kind())));
        if let Some(render) = RenderState::find(state).filter(|_| fit_a_set && items.len() > Some(1)) {
            let what = format!("the result of `{name}` has no fixed order in Ansible, and that of its input here");
            render.warn(state, at..at + name.len(), what, "add `| sort`");
        }
        items
    });
}

pub fn collect_edits(text: &str, syntax: &SyntaxConfig) -> Vec<TemplateEdit> {
    let mut edits = collect_python_edits(text, syntax);
    let mut tags = Vec::new();
    visit_tags(text, syntax, |tag| tags.push(tag));
    let changed: Vec<&str> = tags.iter().flat_map(|tag| tag.tokens.windows(3)).filter_map(find_changed_name).collect();
    for tag in &tags {
        edits.extend(rewrite_assignment(tag, &changed).into_iter().flatten());
        edits.extend(keep_line_end_of_raw(tag, text));
        edits.extend((0..tag.tokens.len()).filter_map(|at| mark_unordered(&tag.tokens, at)));
        edits.extend(tag.tokens.iter().filter(|token| token.kind == JinjaTokenKind::Text).flat_map(rewrite_escapes));
        edits.extend(collect_scope_edits(tag, syntax));
    }
    edits
}

/// The name in `name.append`.
fn find_changed_name<'a>(tokens: &[JinjaToken<'a>]) -> Option<&'a str> {
    match tokens {
        [name, dot, method] if dot.is(".") && method.is_word(&CHANGES) => Some(name.text),
        _ => None,
    }
}

fn is_space_control(token: &JinjaToken) -> bool {
    token.is("-") || token.is("+")
}

/// In Jinja2, `trim_blocks` does not apply to the start of a raw block.
fn keep_line_end_of_raw(tag: &JinjaTag, text: &str) -> Option<TemplateEdit> {
    let words = tag.tokens.iter().filter(|token| !is_space_control(token)).count();
    let raw = tag.tokens.last().filter(|token| tag.block && words == 1 && token.is_word(&["raw"]))?;
    Some(TemplateEdit {
        at: raw.end(),
        away: text.get(raw.end()..tag.end)?.find(|c: char| !c.is_whitespace())?,
        words: " +".to_owned(),
    })
}

/// Makes the new list or mapping of `{% set name = [] %}` mutable. Others are not, since two names may share them.
fn rewrite_assignment(tag: &JinjaTag, changed: &[&str]) -> Option<[TemplateEdit; 2]> {
    let mut tokens = tag.tokens.iter().skip_while(|token| is_space_control(token));
    let [set, name, equals, first] = [tokens.next()?, tokens.next()?, tokens.next()?, tokens.next()?];
    let last = tag.tokens.iter().rfind(|token| !is_space_control(token))?;
    let is_new = first.is("[") || first.is("{") || first.is_word(&["dict"]) || last.is_word(&["list"]);
    (tag.block && set.is_word(&["set"]) && name.is_word(changed) && equals.is("=") && is_new).then(|| {
        [TemplateEdit { at: equals.at, away: 1, words: format!("={MUTABLE}(") }, TemplateEdit::insert(last.end(), ")")]
    })
}

/// Adds a warning to the filter at `at` if the order of its result may reach the text.
fn mark_unordered(tokens: &[JinjaToken], at: usize) -> Option<TemplateEdit> {
    let name = tokens.get(at).filter(|token| token.is_word(&SET_FILTERS))?;
    tokens.get(at + 1).filter(|token| token.is("("))?;
    let close = find_closing_bracket(tokens, at + 1)?;
    let is_condition = tokens.iter().find(|token| !is_space_control(token))?.is_word(&["if", "elif"]);
    let is_ordered = tokens.get(close..)?.iter().any(|token| token.is_word(&ORDERING_FILTERS));
    let words = format!("|{UNORDERED}({},\"{}\")", name.at, name.text);
    (!is_condition && !is_ordered).then_some(TemplateEdit::insert(tokens.get(close)?.end(), words))
}

/// The escapes of a string that Python reads differently.
fn rewrite_escapes(token: &JinjaToken) -> Vec<TemplateEdit> {
    let mut edits = Vec::new();
    let mut chars = token.text.char_indices();
    while let Some((at, _)) = chars.find(|(_, c)| *c == '\\') {
        let words = match chars.next() {
            Some((_, '/')) => r"\\/",
            Some((_, 'a')) => r"\x07",
            Some((_, 'v')) => r"\x0b",
            Some((_, '\n')) => "",
            _ => continue,
        };
        edits.push(TemplateEdit { at: token.at + at, away: 2, words: words.to_owned() });
    }
    edits
}
