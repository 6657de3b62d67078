//! Explains `owner: {{ name }}`, which is not valid YAML. The parser would advise quotes, and those do not help.

use super::expressions::{advise_line, guess_path};
use lazy_regex::{Lazy, Regex, lazy_regex};
use suil_base::core::{Place, Problem, Problems};

/// The start of a value, and then the value: words without quotes, with at least one expression.
static VALUE: Lazy<Regex> =
    lazy_regex!(r#"(?:(\w+: )|- |\[|, ) *((?:[^"'!{},\[\]:#]*\{\{ *[A-Za-z_][^{}]*\}\})+[^{},\]#]*)"#);

/// Replaces all problems of such a line by one.
pub fn explain_unquoted_jinja(problems: Problems) -> Problems {
    let explain = |problem: Problem| problem.place.and_then(explain_line).unwrap_or(problem);
    let mut explained: Problems = problems.into_iter().map(explain).collect();
    explained.dedup();
    explained
}

fn explain_line(place: Place) -> Option<Problem> {
    let line = place.source_line()?;
    let found = VALUE.captures(&line)?;
    let value = found.get(2)?;

    let before = line.get(..value.start())?;
    if before.matches(['"', '\'']).count() % 2 == 1 || before.contains(" #") {
        return None;
    }

    let text = value.as_str().trim_end();
    let place = Place { column: before.chars().count() as u32 + 1, width: text.chars().count() as u32, ..place };
    let lead = found.get(1).map_or("", |key| key.as_str());
    let help = advise_line(lead, text, place, &guess_path);
    Some(Problem::new("`{{ … }}` is not replaced in data, only in templates").at(place).help(help))
}
