//! Warnings about `"{{ name }}"` in data, which Ansible would replace and suil does not.

use crate::library::FOR_ANSIBLE_KEY;
use regex::Regex;
use std::sync::LazyLock;
use suil_base::core::{Problem, Problems};
use suil_base::data::{TaggedValue, YamlValue};

/// A first expression that begins with a name. `${{ … }}` belongs to GitHub, `{{ .Name }}` and `{{ range … }}` to Go.
static EXPRESSION: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"^(?:(?:[^{]|\{[^{])*[^${])?\{\{-? *[A-Za-z_][\w.]*(?:[(\[]| *[-|~+*}]| if )").ok());

/// Adds a warning for each text of one line with an expression. Longer texts are often templates of other programs.
pub(super) fn check_jinja(value: &TaggedValue, problems: &mut Problems) {
    let text = value.plain().and_then(YamlValue::as_str).filter(|text| text.contains("}}") && !text.contains('\n'));
    if text.is_some_and(|text| EXPRESSION.as_ref().is_some_and(|expression| expression.is_match(text))) {
        problems.push(
            Problem::warning("`{{ … }}` in data is not replaced: the node gets this text as it is")
                .at(value.place)
                .help("`!VALUE module.field` takes another value; `!TEXT \"{vars.name}\"` puts one into a text"),
        );
    }
    value.items().iter().for_each(|item| check_jinja(item, problems));
    // Templates do evaluate `ansible_managed`.
    let members =
        value.members().into_iter().filter(|(key, _)| !["ansible_managed", FOR_ANSIBLE_KEY].contains(&&**key));
    members.for_each(|(_, member)| check_jinja(&member.value, problems));
}
