//! The functions of templates in the configuration.

use super::{GoTemplateValue, LONGEST};
use crate::graph::stack_key;
use std::cmp::Ordering;

/// The result of a function.
type GoTemplateResult = Result<GoTemplateValue, String>;

/// A function: its name, the number of its arguments (`None` if that varies), and its code, which also gets the name.
type GoTemplateFunction = (&'static str, Option<usize>, fn(&str, &[GoTemplateValue]) -> GoTemplateResult);

const FUNCTIONS: [GoTemplateFunction; 18] = [
    ("trimPrefix", Some(2), |name, given| trim(name, given, |text, part| text.strip_prefix(part))),
    ("trimSuffix", Some(2), |name, given| trim(name, given, |text, part| text.strip_suffix(part))),
    ("base", Some(1), |name, given| {
        change_text(name, given, |text| stack_key::file_name(text.trim_end_matches('/')).into())
    }),
    ("dir", Some(1), |name, given| change_text(name, given, get_folder)),
    ("replace", Some(3), replace),
    ("lower", Some(1), |name, given| change_text(name, given, str::to_lowercase)),
    ("upper", Some(1), |name, given| change_text(name, given, str::to_uppercase)),
    ("eq", None, equals_any),
    ("ne", Some(2), |_, given| Ok(GoTemplateValue::Bool(given.first() != given.get(1)))),
    ("lt", Some(2), |name, given| compare(name, given, Ordering::is_lt)),
    ("le", Some(2), |name, given| compare(name, given, Ordering::is_le)),
    ("gt", Some(2), |name, given| compare(name, given, Ordering::is_gt)),
    ("ge", Some(2), |name, given| compare(name, given, Ordering::is_ge)),
    ("and", None, |name, given| choose(name, given, false)),
    ("or", None, |name, given| choose(name, given, true)),
    ("not", Some(1), |_, given| Ok(GoTemplateValue::Bool(!given.iter().any(GoTemplateValue::is_true)))),
    ("print", None, |_, given| {
        Ok(GoTemplateValue::Text(given.iter().map(GoTemplateValue::to_text).collect::<Result<_, _>>()?))
    }),
    ("len", Some(1), |name, given| Ok(GoTemplateValue::Int(get_text(name, given, 0)?.len() as i64))),
];

/// Checks that a function exists.
///
/// # Errors
/// A message that suggests the most similar function.
pub(super) fn check_function(name: &str) -> Result<(), String> {
    let names = FUNCTIONS.map(|(name, ..)| name);
    if names.contains(&name) {
        return Ok(());
    }
    Err(match suil_base::core::nearest::find_nearest(name, names) {
        Some(near) => format!("unknown function `{name}`; did you mean `{near}`?"),
        None => format!("unknown function `{name}`; the functions are {}", names.join(", ")),
    })
}

/// Calls a function.
pub(super) fn call_function(name: &str, given: &[GoTemplateValue]) -> GoTemplateResult {
    let Some((_, count, function)) = FUNCTIONS.iter().find(|(own, ..)| *own == name) else {
        return Err(format!("unknown function `{name}`"));
    };
    if let Some(count) = count.filter(|count| *count != given.len()) {
        let ending = if count == 1 { "" } else { "s" };
        return Err(format!("`{name}` takes {count} argument{ending}, {} are given", given.len()));
    }
    function(name, given)
}

fn get_text<'a>(name: &str, given: &'a [GoTemplateValue], at: usize) -> Result<&'a str, String> {
    match given.get(at) {
        Some(GoTemplateValue::Text(text)) => Ok(text),
        Some(_) => Err(format!("`{name}` needs strings")),
        None => Err(format!("`{name}` needs more arguments")),
    }
}

fn trim<'a>(name: &str, given: &'a [GoTemplateValue], strip: fn(&'a str, &str) -> Option<&'a str>) -> GoTemplateResult {
    let (part, text) = (get_text(name, given, 0)?, get_text(name, given, 1)?);
    Ok(GoTemplateValue::Text(strip(text, part).unwrap_or(text).to_owned()))
}

fn change_text(name: &str, given: &[GoTemplateValue], change: fn(&str) -> String) -> GoTemplateResult {
    get_text(name, given, 0).map(|text| GoTemplateValue::Text(change(text)))
}

/// The folder of a path; `.` for the root.
fn get_folder(path: &str) -> String {
    let folder = stack_key::parent_folder(path);
    if folder.is_empty() { "." } else { folder }.to_owned()
}

fn replace(name: &str, given: &[GoTemplateValue]) -> GoTemplateResult {
    let (old, new, whole) = (get_text(name, given, 0)?, get_text(name, given, 1)?, get_text(name, given, 2)?);
    if old.is_empty() {
        return Err("`replace` needs a text to replace that is not empty".to_owned());
    }
    let grown = whole.matches(old).count().saturating_mul(new.len()).saturating_add(whole.len());
    if grown > 4 * LONGEST {
        return Err(format!("the result is longer than {LONGEST} bytes"));
    }
    Ok(GoTemplateValue::Text(whole.replace(old, new)))
}

/// The first value whose truth is `stop`, or else the last value: `and` stops at false, `or` at true.
fn choose(name: &str, given: &[GoTemplateValue], stop: bool) -> GoTemplateResult {
    let chosen = given.iter().find(|value| value.is_true() == stop).or(given.last());
    chosen.cloned().ok_or_else(|| format!("`{name}` needs arguments"))
}

/// True if the first argument equals one of the others.
fn equals_any(name: &str, given: &[GoTemplateValue]) -> GoTemplateResult {
    match given.split_first() {
        Some((first, rest)) if !rest.is_empty() => Ok(GoTemplateValue::Bool(rest.contains(first))),
        _ => Err(format!("`{name}` needs two arguments")),
    }
}

fn compare(name: &str, given: &[GoTemplateValue], is_wanted: fn(Ordering) -> bool) -> GoTemplateResult {
    let order = match given {
        [GoTemplateValue::Text(a), GoTemplateValue::Text(b)] => a.cmp(b),
        [GoTemplateValue::Int(a), GoTemplateValue::Int(b)] => a.cmp(b),
        _ => return Err(format!("`{name}` compares two strings or two numbers")),
    };
    Ok(GoTemplateValue::Bool(is_wanted(order)))
}
