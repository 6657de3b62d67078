//! The dialect `ansible`: the white space, variables, filters and tests of Ansible's `template`, as in ansible-core 2.19.
//!
//! A difference from Ansible is an error or a warning. Messages never contain a value, because it may be a secret.

mod collection_filters;
mod digest_filters;
mod filter_call;
mod json_query;
mod magic_variables;
mod mutable_values;
mod number_filters;
mod regex_filters;
mod serial_filters;
mod single_values;
mod source_edits;
mod template_scopes;
#[cfg(test)]
mod tests;
mod text_filters;
mod value_tests;
mod variable_template;
mod yaml_text;

pub use magic_variables::{Omit, explain_missing_name, find_variable, warn_of_differing_facts};
pub use number_filters::to_bool;
pub use single_values::{apply_operator, find_ansible_fact, is_ansible_fact, is_ansible_filter};
pub use source_edits::collect_edits;
pub use variable_template::{OnlyTemplate, VariableEvaluation, VariableTemplate};

use super::render_context::RenderState;
use super::template_header::find_header;
use super::{ModuleFiles, TemplateWhitespace, check_relative_path, rewrite_functions};
use filter_call::{FilterCall, FilterDefinition, refuse};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Kwargs, Rest, Value, ValueKind};
use minijinja::{Environment, Error, State};
use std::sync::Arc;

pub const SPACE: TemplateWhitespace =
    TemplateWhitespace { trim_blocks: true, lstrip_blocks: false, keep_trailing_newline: false };

const FILTERS: [&[FilterDefinition]; 6] = [
    collection_filters::FILTERS,
    digest_filters::FILTERS,
    number_filters::FILTERS,
    regex_filters::FILTERS,
    serial_filters::FILTERS,
    text_filters::FILTERS,
];

/// Filters and functions whose result does not depend on data and facts alone, by what they need.
const IMPURE: [(&str, &[&str]); 3] = [
    ("randomness", &["random", "shuffle", "vault"]),
    ("a clock", &["now"]),
    ("the machine that runs suil", &["expanduser", "expandvars", "fileglob", "realpath"]),
];

/// The deepest nesting that is followed in a value.
const DEEPEST: usize = 100;

const FULL_NAME: &str = "ansible.builtin.";

pub fn list_filters() -> Vec<&'static str> {
    FILTERS.into_iter().flatten().flat_map(|(names, ..)| names.split(' ')).collect()
}

pub fn list_tests() -> Vec<&'static str> {
    value_tests::TESTS.iter().flat_map(|(names, ..)| names.split(' ')).collect()
}

pub fn add_functions(environment: &mut Environment<'static>, files: &Arc<dyn ModuleFiles>) {
    rewrite_functions::add_rewrite_functions(environment);
    source_edits::add_functions(environment);
    template_scopes::add_functions(environment);
    let with_full_names = |names: &'static str| {
        names.split(' ').flat_map(|name| [(name, name.to_owned()), (name, format!("{FULL_NAME}{name}"))])
    };
    for (names, parameters, body) in FILTERS.into_iter().flatten() {
        for (name, key) in with_full_names(names) {
            environment.add_filter(key, move |state: &mut State, value: Value, args: Rest<Value>, named: Kwargs| {
                let call = FilterCall::bind(name, parameters, value, args.0, &named)?;
                match call.find_undefined() {
                    // As in Ansible, the result is undefined, so that a later `default` replaces it.
                    Some(undefined) if minijinja::filters::bool(state, undefined).is_err() => Ok(undefined.clone()),
                    _ => body(state, &call),
                }
            });
        }
    }
    for (names, parameters, body) in value_tests::TESTS {
        for (name, key) in with_full_names(names) {
            environment.add_test(key, move |state: &mut State, value: Value, args: Rest<Value>, named: Kwargs| {
                let call = FilterCall::bind(name, parameters, value, args.0, &named)?;
                call.find_undefined().map_or(Ok(()), super::filter::check_defined)?;
                body(state, &call).map(|result| result.is_true())
            });
        }
    }
    for (needed, names) in IMPURE {
        for (name, key) in names.iter().flat_map(|name| with_full_names(name)) {
            let fail = move |_: Rest<Value>, _: Kwargs| Err::<Value, _>(refuse_impure(&format!("`{name}`"), needed));
            if name == "now" { environment.add_function(key, fail) } else { environment.add_filter(key, fail) }
        }
    }
    for name in ["lookup", "query", "q"] {
        let files = Arc::clone(files);
        environment.add_function(name, move |state: &State, plugin: &str, terms: Rest<Value>, named: Kwargs| {
            let wants_list = name != "lookup" || named.get::<Option<bool>>("wantlist")?.unwrap_or(false);
            let found = terms.iter().map(|term| look_up(state, &*files, plugin, term, &named));
            let found = found.collect::<Result<Vec<Value>, Error>>()?;
            named.assert_all_used()?;
            Ok::<Value, Error>(match (wants_list, found.as_slice()) {
                (false, [one]) => one.clone(),
                (false, [_, ..]) if found.iter().all(|one| one.as_str().is_some()) => {
                    found.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(",").into()
                }
                _ => found.into(),
            })
        });
    }
}

fn refuse_impure(what: &str, needed: &str) -> Error {
    refuse(format!("{what} needs {needed}, but a plan depends only on data and facts"))
}

/// One result of `lookup('file', …)` or `lookup('vars', …)`.
fn look_up(state: &State, files: &dyn ModuleFiles, plugin: &str, term: &Value, named: &Kwargs) -> Result<Value, Error> {
    super::filter::check_defined(term)?;
    let term = term.as_str().ok_or_else(|| refuse("`lookup` needs a string"))?;
    match plugin.strip_prefix(FULL_NAME).unwrap_or(plugin) {
        "file" => {
            let path = format!("files/{}", term.strip_prefix("files/").unwrap_or(term));
            let bytes = check_relative_path(&path).and_then(|()| files.read(&path).ok()?);
            let text = bytes.as_deref().and_then(|bytes| std::str::from_utf8(bytes).ok());
            let text =
                text.ok_or_else(|| refuse("`lookup('file', …)` finds no such text file in `files/` of the module"))?;
            Ok(if named.get::<Option<bool>>("rstrip")?.unwrap_or(true) { text.trim_end() } else { text }.into())
        }
        "vars" => {
            let default = named.get::<Option<Value>>("default")?;
            let is_unset = RenderState::find(state).is_some_and(|render| render.unset.contains(term));
            let found = state.lookup(term).filter(|value| !(is_unset && value.is_none())).or(default);
            found.ok_or_else(|| refuse("`lookup('vars', …)` finds no such variable"))
        }
        other => Err(refuse(format!("`lookup('{other}', …)` is not available: only `file` and `vars` are"))),
    }
}

/// The value with lists in place of tuples, as Ansible prints it.
pub fn replace_tuples(value: &Value, depth: usize) -> Value {
    let inner = |item: &Value| replace_tuples(item, depth + 1);
    let Some(items) = value.as_object().filter(|_| depth < DEEPEST).and_then(|_| value.try_iter().ok()) else {
        return value.clone();
    };
    match value.kind() {
        ValueKind::Map => {
            Value::from_pairs(items.map(|key| (key.clone(), inner(&value.get_item(&key).unwrap_or_default()))))
        }
        _ => items.map(|item| inner(&item)).collect::<Vec<_>>().into(),
    }
}

/// Returns what Ansible writes for the result `text` of the template whose file contains `source`.
pub fn finish_text(mut text: String, source: &[u8], syntax: &SyntaxConfig, state: &RenderState) -> String {
    let source = String::from_utf8_lossy(source);
    let starts = [syntax.block_delimiters().0, syntax.variable_delimiters().0, syntax.comment_delimiters().0];
    if find_header(&source).is_none() && !starts.iter().any(|start| source.contains(start)) {
        return source.into_owned();
    }
    if source.starts_with('\u{feff}') {
        text.insert(0, '\u{feff}');
    }
    // A string ends in at least as many line ends as its template.
    if !state.is_no_string(&text) {
        text.push_str(&"\n".repeat(count_line_ends(&source).saturating_sub(count_line_ends(&text))));
    }
    text
}

fn count_line_ends(text: &str) -> usize {
    text.len() - text.trim_end_matches('\n').len()
}
