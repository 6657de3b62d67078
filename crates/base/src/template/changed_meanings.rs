//! Warns where a template in suil's dialect gave another result in version 0.1: `bool` took every value that is not
//! empty as true, and a `None` from the module's code was `defined`.

use super::ansible::to_bool;
use super::jinja_tags::{JinjaToken, find_closing_bracket, visit_tags};
use super::module_templates::TemplateDialect;
use super::render_context::RenderState;
use super::rewritten_template::TemplateEdit;
use minijinja::syntax::SyntaxConfig;
use minijinja::{Environment, Error, State, Value};

const BOOL: &str = "bool";

/// Texts whose authors meant false in any version.
const FALSE_WORDS: [&str; 4] = ["no", "off", "false", "0"];

/// Passes its own position to each `| bool`, since a filter cannot find it.
pub fn collect_edits(text: &str, syntax: &SyntaxConfig) -> Vec<TemplateEdit> {
    let mut edits = Vec::new();
    visit_tags(text, syntax, |tag| {
        for at in 0..tag.tokens.len() {
            if let Some([bar, name, rest @ ..]) = tag.tokens.get(at..)
                && bar.is("|")
                && name.is_word(&[BOOL])
                && !rest.first().is_some_and(|next| next.is("("))
            {
                edits.push(TemplateEdit::insert(name.end(), format!("({})", name.at)));
            }
        }
    });
    edits
}

/// Adds `bool`, which is Ansible's in both dialects.
pub fn add_bool_filter(environment: &mut Environment<'static>) {
    environment.add_filter(BOOL, |state: &State, value: Value, at: Option<usize>| -> Result<bool, Error> {
        let (before, now) = (minijinja::filters::bool(state, &value)?, to_bool(&value));
        let is_false_word = value.as_str().is_some_and(|text| FALSE_WORDS.contains(&text.to_lowercase().as_str()));
        if let Some(render) = find_own_dialect(state).filter(|_| before && !now && !is_false_word) {
            let what = format!("`bool` is false for this {}, but was true in earlier versions", value.kind());
            let help =
                "only true, 1, \"yes\" and \"on\" are true. To test that a value is not empty, leave `| bool` out";
            render.warn(state, at.map_or(0..0, |at| at..at + BOOL.len()), what, help);
        }
        Ok(now)
    });
}

/// True if the filter or test at the start of `tokens` gives the same result for `None` as for a missing `name`:
/// `| default(x, true)`, `is defined and name`.
pub fn treats_none_as_missing(name: &str, tokens: &[JinjaToken]) -> bool {
    match tokens {
        [_, _, open, ..] if open.is("(") => {
            let last =
                find_closing_bracket(tokens, 2).filter(|close| *close > 4).and_then(|close| tokens.get(close - 1));
            last.is_some_and(|last| last.is_word(&["true", "True"]))
        }
        _ => {
            let mut words = tokens.iter().filter(|token| !token.is_word(&["not"])).skip(2);
            words.next().is_some_and(|next| next.is_word(&["and", "or"]))
                && words.next().is_some_and(|next| next.text == name)
        }
    }
}

/// Warns if the key `name`, which is at these bytes and has the value `None`, comes from the module's code.
pub fn warn_of_passed_none(state: &State, name: &str, bytes: std::ops::Range<usize>) {
    if let Some(render) = find_own_dialect(state).filter(|render| render.passed_none.contains(name)) {
        let what = format!("`{name}` is `None`, which is no longer `defined` and now takes its `default`");
        render.warn(state, bytes, what, "write `is not none` or `default(…, true)`, or leave the key out in the code");
    }
}

fn find_own_dialect(state: &State) -> Option<std::sync::Arc<RenderState>> {
    RenderState::find(state).filter(|render| render.dialect == TemplateDialect::Suil)
}
