//! `default` and `defined` in templates of modules: an unset field is missing, and so is a key below a missing one.
//!
//! The engine fails at `a.b.c` if `a.b` is missing, and an unset field is null for all other uses. So the expression
//! before such a filter or test is rewritten to a function that follows the keys itself.

use super::ansible;
use super::filter::select_by_attribute;
use super::jinja_tags::{JinjaToken, JinjaTokenKind, WORDS, find_closing_bracket, visit_tags};
use super::module_templates::TemplateDialect;
use super::render_context::RenderState;
use super::rewritten_template::TemplateEdit;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Rest, Value, ValueOrKwargs};
use minijinja::{Environment, Error, State, filters};

/// `__find(position, "a", a, "b", "c")` replaces `a.b.c`.
const FIND: &str = "__find";

pub fn collect_edits(text: &str, syntax: &SyntaxConfig) -> Vec<TemplateEdit> {
    let mut edits = Vec::new();
    visit_tags(text, syntax, |tag| {
        for at in (0..tag.tokens.len()).filter(|at| starts_expression(&tag.tokens, *at)) {
            edits.extend(rewrite_keys(&tag.tokens, at).into_iter().flatten());
        }
    });
    edits
}

/// True if the token is a variable.
pub fn starts_expression(tokens: &[JinjaToken], at: usize) -> bool {
    let is_name = |token: &JinjaToken| {
        token.kind == JinjaTokenKind::Word && !token.text.starts_with(char::is_numeric) && !token.is_word(&WORDS)
    };
    let is_bound = match tokens.get(..at).unwrap_or_default() {
        [.., is, not] if is.is_word(&["is"]) && not.is_word(&["not"]) => true,
        [.., last] => last.is(".") || last.is("|") || last.is_word(&["is", "set", "filter"]),
        [] => false,
    };
    tokens.get(at).is_some_and(is_name) && !is_bound
}

/// The edits for the variable at `at` with its keys, if it may be missing.
fn rewrite_keys(tokens: &[JinjaToken], at: usize) -> Option<Vec<TemplateEdit>> {
    let name = tokens.get(at)?;
    let mut edits = Vec::new();
    let mut last = at;
    loop {
        match tokens.get(last + 1..)? {
            [dot, key, ..] if dot.is(".") && key.kind == JinjaTokenKind::Word => {
                let quote = if key.text.starts_with(char::is_numeric) { "" } else { "\"" };
                let words = format!(",{quote}{}{quote}", key.text);
                edits.push(TemplateEdit { at: dot.at, away: key.end() - dot.at, words });
                last += 2;
            }
            [open, ..] if open.is("[") => {
                let close = find_closing_bracket(tokens, last + 1)?;
                if tokens.get(last + 1..close)?.iter().any(|token| token.is(":")) {
                    return None;
                }
                edits.push(TemplateEdit { at: open.at, away: 1, words: ",(".to_owned() });
                edits.push(TemplateEdit { at: tokens.get(close)?.at, away: 1, words: ")".to_owned() });
                last = close;
            }
            rest if accepts_missing(rest) => break,
            _ => return None,
        }
    }
    edits.insert(0, TemplateEdit::insert(name.at, format!("{FIND}({},\"{}\",", name.at, name.text)));
    edits.push(TemplateEdit::insert(tokens.get(last)?.end(), ")"));
    Some(edits)
}

/// True if the tokens start with a filter or test for values that may be missing.
fn accepts_missing(tokens: &[JinjaToken]) -> bool {
    let Some((first, rest)) = tokens.split_first() else { return false };
    let name = rest.iter().find(|token| !token.is(".") && !token.is_word(&["not", "ansible", "builtin"]));
    name.is_some_and(|name| {
        first.is("|") && name.is_word(&["default", "d", "mandatory"])
            || first.is_word(&["is"]) && name.is_word(&["defined", "undefined"])
    })
}

pub fn add_functions(environment: &mut Environment<'static>) {
    environment.add_function(FIND, find_value);
    for (name, wanted) in [("selectattr", true), ("rejectattr", false)] {
        environment.add_filter(name, move |state: &mut State, value: Value, args: Rest<ValueOrKwargs>| {
            select_items(state, value, args, wanted)
        });
    }
    environment.add_filter("map", map_items);
}

fn find_value(state: &State, at: usize, name: &str, value: Value, keys: Rest<Value>) -> Value {
    let Some(render) = RenderState::find(state) else { return value };
    let is_unset = value.is_none() && render.unset.contains(name);
    let found = if is_unset { Value::UNDEFINED } else { follow_keys(&render, value.clone(), &keys) };
    if render.dialect != TemplateDialect::Ansible || render.given.contains(name) {
        return found;
    }
    // Ansible does not have the name `config`.
    if name == "config" && keys.is_empty() && found.get_attr("suil").is_ok_and(|header| !header.is_undefined()) {
        return Value::UNDEFINED;
    }
    // A node without such an address has none in Ansible, too.
    let is_known = !value.is_undefined()
        && (!name.starts_with("ansible_") || keys.last().is_some_and(|key| key.as_str() == Some("address")));
    if found.is_undefined()
        && !is_known
        && render.is_probed
        && let Some(help) = ansible::explain_missing_name(name)
    {
        let what = format!("this value of `{name}` is missing here, but Ansible may have it");
        render.warn(state, at..at + name.len(), what, help);
    }
    found
}

/// The value below `value`; undefined if a key is missing or not set.
fn follow_keys(render: &RenderState, value: Value, keys: &[Value]) -> Value {
    keys.iter().fold(value, |value, key| {
        let item = value.get_item(key).unwrap_or_default();
        let is_unset = item.is_none() && key.as_str().is_some_and(|key| render.unset.contains(key));
        if is_unset { Value::UNDEFINED } else { item }
    })
}

/// The keys of `a.0.b`.
fn split_attribute(path: &Value) -> Vec<Value> {
    path.to_string().split('.').map(|key| key.parse::<usize>().map_or_else(|_| Value::from(key), Value::from)).collect()
}

/// `selectattr` and `rejectattr`.
fn select_items(state: &mut State, items: Value, args: Rest<ValueOrKwargs>, wanted: bool) -> Result<Vec<Value>, Error> {
    if let ([path, test], Some(render)) = (&args[..], RenderState::find(state))
        && let Some(test @ ("defined" | "undefined")) = test.as_str()
        && !items.is_undefined()
    {
        let (keys, keeps_missing) = (split_attribute(path), (test == "undefined") == wanted);
        let is_kept = |item: &Value| follow_keys(&render, item.clone(), &keys).is_undefined() == keeps_missing;
        return Ok(items.try_iter()?.filter(is_kept).collect());
    }
    select_by_attribute(state, items, args, if wanted { filters::selectattr } else { filters::rejectattr })
}

/// `map`, whose `default` replaces an unset attribute, too.
fn map_items(state: &mut State, items: Value, args: Rest<ValueOrKwargs>) -> Result<Vec<Value>, Error> {
    if let ([named], Some(render)) = (&args[..], RenderState::find(state))
        && named.is_kwargs()
        && !items.is_undefined()
    {
        let (path, default) = (named.get_attr("attribute")?, named.get_attr("default")?);
        if !path.is_undefined() && (!default.is_undefined() || render.dialect == TemplateDialect::Ansible) {
            let keys = split_attribute(&path);
            let find = |item| Some(follow_keys(&render, item, &keys)).filter(|found| !found.is_undefined());
            return Ok(items.try_iter()?.map(|item| find(item).unwrap_or_else(|| default.clone())).collect());
        }
    }
    filters::map(state, items, args)
}
