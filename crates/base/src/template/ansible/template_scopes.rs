//! The variables that `include` and `import` share with another file. The engine shares all, in both directions.

use crate::template::jinja_tags::{JinjaTag, JinjaToken};
use crate::template::render_context::RenderState;
use crate::template::rewritten_template::TemplateEdit;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Value;
use minijinja::{Environment, State};
use std::collections::BTreeSet;

/// `__without_context(start, end, name)` replaces the name of a file that gets no variables in Ansible.
const WITHOUT_CONTEXT: &str = "__without_context";

pub fn add_functions(environment: &mut Environment<'static>) {
    environment.add_function(WITHOUT_CONTEXT, |state: &State, start: usize, end: usize, file: Value| {
        let Some(render) = RenderState::find(state) else { return file };
        for name in list_shared_names(state, &file) {
            let what = format!("the other file reads `{name}`, which Ansible does not give it without `with context`");
            render.warn(state, start..end, what, "add `with context`, or remove that variable from the other file");
        }
        file
    });
}

/// The variables that `file` reads, and that have a value here.
fn list_shared_names(state: &State, file: &Value) -> BTreeSet<String> {
    let template = file.as_str().and_then(|name| state.get_template(name).ok());
    let names = template.map(|template| template.undeclared_variables(false)).unwrap_or_default();
    let is_global = |name: &str| name == "omit" || state.env().globals().any(|(global, _)| global == name);
    let has_value = |name: &str| state.lookup(name).is_some_and(|value| !value.is_undefined() && !value.is_none());
    names.into_iter().filter(|name| !is_global(name) && has_value(name)).collect()
}

/// Gives an included file its own scope, and marks a file that is used without context.
pub fn collect_scope_edits(tag: &JinjaTag, syntax: &SyntaxConfig) -> Vec<TemplateEdit> {
    let tokens: Vec<&JinjaToken> = tag.tokens.iter().filter(|token| !token.is("-") && !token.is("+")).collect();
    let [first, .., last] = tokens.as_slice() else { return Vec::new() };
    if !tag.block || !first.is_word(&["include", "import", "from"]) {
        return Vec::new();
    }
    let has_marker = |word| matches!(tokens.as_slice(), [.., a, b] if a.is_word(&[word]) && b.is_word(&["context"]));
    let is_include = first.is_word(&["include"]);
    let lacks_context = if is_include { has_marker("without") } else { !has_marker("with") };
    let after_name = tokens.iter().skip(2).find(|token| token.is_word(&["as", "import", "ignore", "without"]));
    let mut edits = Vec::new();
    if let Some(after_name) = after_name.filter(|_| lacks_context) {
        edits.push(TemplateEdit::insert(first.end(), format!(" {WITHOUT_CONTEXT}({},{},", first.at, first.end())));
        edits.push(TemplateEdit::insert(after_name.at, ") "));
    }
    if is_include {
        let (open, close) = syntax.block_delimiters();
        edits.push(TemplateEdit::insert(first.at, format!("with {close}{open} ")));
        edits.push(TemplateEdit::insert(last.end(), format!(" {close}{open} endwith")));
    }
    edits
}
