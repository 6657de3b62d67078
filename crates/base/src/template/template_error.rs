//! Errors of a template become problems at the template's line. The values it was given never show.

use super::source_map::find_place;
use crate::core::hidden_characters::name_invisible_character;
use crate::core::{FileId, Place, Problem, ProblemSubject, nearest::find_nearest};
use minijinja::value::{Value, ValueKind};
use minijinja::{Error, ErrorKind};

/// The text of a template, by its name.
pub type TemplateSourceLookup<'a> = &'a dyn Fn(&str) -> Option<FileId>;

/// The largest number of names in a list.
const NAMES: usize = 40;

/// Converts an error of a template. `before` is the text before the template's name, `vars` has the variables of the
/// template. An undefined expression becomes the subject of the problem.
pub fn to_problem(
    error: &Error,
    before: impl Fn(&str) -> String,
    sources: TemplateSourceLookup,
    vars: &Value,
) -> Problem {
    let chain = list_causes(error);
    // The innermost error with a line is the one that the author can correct.
    let inner = chain.iter().rev().find(|e| e.line().is_some()).copied().unwrap_or(error);
    let name = find_undefined_name(inner).or_else(|| chain.iter().find_map(|e| find_undefined_name(e)));
    // If the engine does not name it, the message quotes the template.
    let name = match name {
        Some(name) if !name.contains("(...)") => Some(name),
        name => find_undefined_expression(sources, inner)
            .filter(|text| name.is_none() || !text.starts_with(['.', '[']))
            .or(name),
    };
    let words = match &name {
        Some(name) => format!("`{name}` is undefined"),
        None => describe_error(chain.last().copied().unwrap_or(error)),
    };
    let mut problem = Problem::new(format!("{}{words}", before(inner.name().unwrap_or("?"))));
    problem.place = find_error_place(sources, inner, name.as_deref());
    if let Some(name) = &name {
        problem = add_known_names(problem, name, vars).about([ProblemSubject::Name(name.clone())]);
    } else if let Some(remedy) = chain.iter().find_map(|e| find_remedy(e)) {
        problem = problem.help(remedy);
    }
    if inner.kind() == ErrorKind::SyntaxError && inner.detail() == Some("unexpected character") {
        problem = blame_invisible_character(problem);
    }
    for outer in chain.iter().take_while(|e| !std::ptr::eq(**e, inner)) {
        if let Some(at) = find_error_place(sources, outer, None) {
            problem = problem.note_at("included at", at);
        }
    }
    problem
}

/// The engine does not say which character of a tag it has not expected.
fn blame_invisible_character(problem: Problem) -> Problem {
    let Some((place, line)) = problem.place.and_then(|place| Some((place, place.source_line()?))) else {
        return problem;
    };
    let find = |(index, c): (usize, char)| Some((index, name_invisible_character(c.encode_utf8(&mut [0; 4]))?));
    let mut in_tags = line.chars().enumerate().skip_while(|(_, c)| *c != '{');

    match in_tags.find_map(find) {
        Some((index, name)) => Problem { what: format!("{}: {name}", problem.what), ..problem }
            .at(Place { column: index as u32 + 1, width: 1, ..place })
            .help("replace it with an ordinary space"),
        None => problem,
    }
}

/// A problem with the text of a template, as the cause of an error of the engine.
#[derive(Debug)]
struct WrappedProblem(Problem);

impl std::fmt::Display for WrappedProblem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0.what)
    }
}

impl std::error::Error for WrappedProblem {}

/// Returns the error with which a loader reports `problem`.
pub fn wrap_problem(problem: Problem) -> Error {
    Error::new(ErrorKind::InvalidOperation, problem.what.clone()).with_source(WrappedProblem(problem))
}

/// Returns the problem of [`wrap_problem`], if it caused `error`.
pub fn find_wrapped_problem(error: &Error) -> Option<Problem> {
    let wrapped = |e: &Error| std::error::Error::source(e)?.downcast_ref::<WrappedProblem>().map(|w| w.0.clone());
    list_causes(error).into_iter().find_map(wrapped)
}

/// The kind and the name of the unknown filter or test that caused `error`.
pub fn find_unknown_name(error: &Error) -> Option<(ErrorKind, &str)> {
    let cause = list_causes(error).pop()?;
    let name = cause.detail()?.split(' ').nth(1)?;
    matches!(cause.kind(), ErrorKind::UnknownFilter | ErrorKind::UnknownTest).then_some((cause.kind(), name))
}

/// The error and the template errors that caused it, outermost first.
fn list_causes(error: &Error) -> Vec<&Error> {
    let mut chain = vec![error];
    let mut next = std::error::Error::source(error);
    while let Some(cause) = next {
        chain.extend(cause.downcast_ref::<Error>());
        next = cause.source();
    }
    chain
}

/// The expression that is undefined.
fn find_undefined_name(error: &Error) -> Option<String> {
    let detail = error.detail()?;
    let end = detail.find("` is undefined")?;
    let start = detail.get(..end)?.rfind('`')?;
    detail.get(start + 1..end).map(str::to_owned)
}

/// The undefined expression, from the source, if a filter got it: the text before the filter.
fn find_undefined_expression(sources: TemplateSourceLookup, error: &Error) -> Option<String> {
    if error.kind() != ErrorKind::UndefinedError || error.detail().is_some_and(|d| !d.contains("(...)")) {
        return None;
    }
    let text = sources(error.name()?)?.text();
    let source = text.get(error.range()?)?;
    // The range of a filter begins behind the bar. Its input is before that.
    let ahead = text.get(..error.range()?.start)?.trim_end();
    let source = match ahead.strip_suffix('|') {
        Some(ahead) => ahead.rsplit(['{', '%', '|']).next()?.trim_start_matches('-'),
        None => source,
    };
    let before = source.split('|').next()?.trim();
    (!before.is_empty() && !before.contains('\n')).then(|| before.to_owned())
}

fn describe_error(error: &Error) -> String {
    let detail = error.detail().unwrap_or_default();
    match (error.kind(), detail) {
        (ErrorKind::OutOfFuel, _) => "the template needs more than ten million steps".to_owned(),
        (ErrorKind::WriteFailure, _) => "the result is larger than 64 MiB".to_owned(),
        (_, "range has too many elements") => "`range` has more than 100,000 items".to_owned(),
        (kind, "") => kind.to_string(),
        (ErrorKind::UnknownFilter, detail) => match detail.strip_prefix("filter ").and_then(|d| d.split_once(" is ")) {
            Some((name, _)) => format!("unknown filter `{name}`"),
            None => detail.to_owned(),
        },
        (ErrorKind::UnknownFunction, detail) => match detail.split_once(" is unknown") {
            Some((name, _)) => format!("unknown function `{name}`"),
            None => detail.to_owned(),
        },
        // The engine's message would contain the numbers.
        (_, detail) if detail.starts_with("unable to calculate") => "the result is out of range".to_owned(),
        (ErrorKind::UnknownTest, detail) => match detail.strip_prefix("test ").and_then(|d| d.split_once(" is ")) {
            Some((name, _)) => format!("unknown test `{name}`"),
            None => detail.to_owned(),
        },
        (_, detail) => match detail.strip_prefix("cannot convert ").and_then(|rest| rest.split_once(" to ")) {
            Some((found, "i64" | "u64" | "usize" | "u32" | "i32" | "i128" | "u128")) => {
                format!("expected a whole number, found a {found}")
            }
            Some((found, "f64")) => format!("expected a number, found a {found}"),
            _ => detail.to_owned(),
        },
    }
}

/// True if the template ends inside a block or an expression.
pub fn is_unexpected_end(error: &Error) -> bool {
    let detail = list_causes(error).pop().and_then(Error::detail);
    detail.is_some_and(|detail| detail.starts_with("unexpected end of input"))
}

/// True if the template calls a method that changes a list or a mapping.
pub fn is_mutation(error: &Error) -> bool {
    let methods = [" append", " extend", " update", " insert", " pop", " remove"];
    let unknown = list_causes(error).into_iter().filter(|cause| cause.kind() == ErrorKind::UnknownMethod);
    unknown.filter_map(Error::detail).any(|detail| methods.iter().any(|method| detail.ends_with(method)))
}

/// The replacement for something that Jinja2 has and this engine does not.
fn find_remedy(error: &Error) -> Option<&'static str> {
    let detail = error.detail()?;
    match error.kind() {
        ErrorKind::UnknownMethod if is_mutation(error) => {
            Some("a template cannot change a list or mapping: build it in `resources()`, or add lists with `+`")
        }
        _ if detail.contains("use % operator on unsupported types string") => Some("write `'…' | format(…)`"),
        _ => None,
    }
}

fn find_error_place(sources: TemplateSourceLookup, error: &Error, name: Option<&str>) -> Option<Place> {
    let file = sources(error.name()?)?;
    let text = file.text();
    let Some(range) = error.range().filter(|range| text.get(range.clone()).is_some()) else {
        return Some(Place { file, line: error.line()? as u32, column: 1, width: 0 });
    };
    let expression = text.get(range.clone()).unwrap_or_default();
    // The range may cover a filter's arguments too; the caret belongs under the name.
    let (start, end) = match name.and_then(|name| Some((expression.find(name)?, name.len()))) {
        Some((at, length)) => (range.start + at, range.start + at + length),
        None => (range.start, range.end),
    };
    find_place(file, &text, start..end)
}

/// Adds the existing keys of the mapping that lacks a key.
fn add_known_names(problem: Problem, name: &str, vars: &Value) -> Problem {
    let has = |map: &Value, key: &str| map.get_item(&Value::from(key)).is_ok_and(|item| !item.is_undefined());
    let whole = if has(vars, "config") { None } else { name.strip_prefix("config.") };
    let steps = split_name(whole.unwrap_or(name));
    // A name of the template itself, or what no keys lead to.
    let own = steps.len() > 1 && steps.first().is_some_and(|first| !has(vars, first));
    if own || name.contains(['(', '{']) || name.contains("...") || name.starts_with(['[', '\'', '"', '.']) {
        return problem;
    }
    let mut here = vars.clone();
    for step in &steps {
        match (here.kind(), step.parse::<usize>()) {
            (ValueKind::Map, _) if has(&here, step) => {
                here = here.get_item(&Value::from(*step)).unwrap_or_default();
                continue;
            }
            (ValueKind::Map, _) => {}
            (ValueKind::Seq, Ok(at)) => {
                let length = here.len().unwrap_or(0);
                if at < length {
                    here = here.get_item(&Value::from(at)).unwrap_or_default();
                    continue;
                }
                return problem.expected(match length {
                    0 => "expected no index: the list is empty".to_owned(),
                    length => format!("expected an index below {length}"),
                });
            }
            _ => return problem,
        }
        let keys: Vec<String> = here.try_iter().into_iter().flatten().map(|key| key.to_string()).collect();
        let problem = match keys.as_slice() {
            [] => problem.expected("expected no name: the mapping is empty"),
            [one] => problem.expected(format!("expected `{one}`")),
            many if many.len() > NAMES => problem,
            many => problem.expected(format!("expected one of `{}`", many.join("`, `"))),
        };
        return match find_nearest(step, keys.iter().map(String::as_str)) {
            Some(near) => problem.help(format!("did you mean `{near}`?")),
            None => {
                let default = format!("if it can be missing, give a default: `{{{{ {name} | default(…) }}}}`");
                // Other tools write such texts, too.
                let raw = format!("; or write `{{% raw %}}{{{{ {name} }}}}{{% endraw %}}` for the text itself");
                problem.help(if steps.len() == 1 { default + &raw } else { default })
            }
        };
    }
    problem
}

/// `a.b['c'][0]` as the keys a, b, c, 0.
fn split_name(name: &str) -> Vec<&str> {
    name.split(['.', '[']).map(|step| step.trim_end_matches(']').trim_matches(['\'', '"'])).collect()
}

/// The template in which the error happened.
pub fn find_template_name(error: &Error) -> Option<&str> {
    list_causes(error).into_iter().rev().find_map(Error::name)
}

/// The first name of the undefined expression that caused `error`.
pub fn find_undefined_root(error: &Error) -> Option<String> {
    let name = list_causes(error).into_iter().rev().find_map(find_undefined_name)?;
    split_name(&name).first().map(|root| (*root).to_owned())
}
