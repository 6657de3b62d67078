//! Error messages quote attributes in Starlark syntax. This rewrites them for a resource that is declared in YAML.

use crate::resource::kinds::TABLE;
use lazy_regex::{Captures, Lazy, Regex, lazy_regex};
use suil_base::core::Problem;

/// Its groups are the name, a simple string without its quotes, and any other value as it is written.
static ASSIGNMENT: Lazy<Regex> = lazy_regex!(r#"`(\w+) = (?:"([\w/…]+)"|(True|False|…|["\[{][^`]*))`"#);

/// Turns `create = True` into `create: yes`, and `ensure = "absent"` into `ensure: absent`.
pub fn spell_for_yaml(problem: &mut Problem) {
    for text in [&mut problem.what].into_iter().chain(&mut problem.expected).chain(&mut problem.help) {
        *text = ASSIGNMENT.replace_all(text, spell_assignment).into_owned();
    }
}

fn spell_assignment(captures: &Captures<'_>) -> String {
    let name = &captures[1];
    // `dialect` is an option of templates, so no kind lists it.
    if name != "dialect" && !TABLE.iter().any(|kind| kind.attribute_names().any(|known| known == name)) {
        return captures[0].to_owned();
    }

    let value = match captures.get(2).or(captures.get(3)).map_or("", |value| value.as_str()) {
        "True" => "yes",
        "False" => "no",
        other => other,
    };
    format!("`{name}: {value}`")
}
