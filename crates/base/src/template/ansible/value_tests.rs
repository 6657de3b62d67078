//! Ansible's tests.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult};
use super::regex_filters::{compile_pattern, list_matches};
use crate::template::{jinja_number, python_text};
use minijinja::value::Value;
use minijinja::{Error, State};

pub const TESTS: &[FilterDefinition] = &[
    ("match search regex", "pattern ignorecase multiline match_type", match_text),
    ("version version_compare", "version operator strict version_type", compare_versions),
    ("subset issubset", "b", |_, call| is_subset(call, &call.input, call.require("b")?)),
    ("superset issuperset", "b", |_, call| is_subset(call, call.require("b")?, &call.input)),
    ("contains", "value", |state, call| {
        state.perform_test("in", &[call.require("value")?.clone(), call.input.clone()]).map(Value::from)
    }),
    ("any", "", |_, call| Ok(call.list_items(&call.input)?.iter().any(Value::is_true).into())),
    ("all", "", |_, call| Ok(call.list_items(&call.input)?.iter().all(Value::is_true).into())),
    ("truthy falsy", "convert_bool", |_, call| {
        let text =
            call.input.as_str().filter(|_| call.flag("convert_bool", false)).map(|text| text.trim().to_lowercase());
        let says_no = text.is_some_and(|text| ["n", "no", "off", "0", "false", "f"].contains(&text.as_str()));
        Ok(((call.input.is_true() && !says_no) == (call.name == "truthy")).into())
    }),
    ("nan isnan", "", |_, call| Ok(jinja_number::to_float(&call.input).is_some_and(f64::is_nan).into())),
    ("abs is_abs", "", |_, call| Ok(call.input_string()?.starts_with('/').into())),
];

fn match_text(_: &mut State, call: &FilterCall) -> FilterResult {
    let anchors = match call.text("match_type", call.name)? {
        "match" => [r"\A", ""],
        "fullmatch" => [r"\A", r"\z"],
        _ => ["", ""],
    };
    let (regex, text) = (compile_pattern(call, "pattern", anchors)?, call.input_text()?);
    Ok((!list_matches(call, &regex, &text, 1)?.is_empty()).into())
}

fn is_subset(call: &FilterCall, part: &Value, whole: &Value) -> FilterResult {
    let whole = call.list_items(whole)?;
    Ok(call.list_items(part)?.iter().all(|item| whole.contains(item)).into())
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum VersionPart {
    Number(u128),
    Text(String),
}

/// The runs of digits, of small letters and of other characters, without the dots.
fn split_version(call: &FilterCall, version: &Value) -> Result<Vec<VersionPart>, Error> {
    let chars: Vec<char> = python_text::to_str(version)?.chars().collect();
    let class = |c: &char| (c.is_ascii_digit(), c.is_ascii_lowercase(), *c == '.');
    let runs = chars.chunk_by(|a, b| class(a) == class(b)).filter(|run| !run.contains(&'.')).map(String::from_iter);
    let mut parts: Vec<_> = runs.map(|run| run.parse().map_or(VersionPart::Text(run), VersionPart::Number)).collect();
    if parts.is_empty() {
        return Err(call.refuse("needs a version that is not empty"));
    }
    if call.flag("strict", false) || call.text("version_type", "loose")? != "loose" {
        if parts.iter().any(|part| matches!(part, VersionPart::Text(_))) {
            return Err(call.refuse("compares versions with letters only as `loose`"));
        }
        while parts.pop_if(|part| *part == VersionPart::Number(0)).is_some() {}
    }
    Ok(parts)
}

fn compare_versions(_: &mut State, call: &FilterCall) -> FilterResult {
    let order = split_version(call, &call.input)?.cmp(&split_version(call, call.require("version")?)?);
    Ok(Value::from(match call.text("operator", "eq")? {
        "==" | "=" | "eq" => order.is_eq(),
        "!=" | "<>" | "ne" => order.is_ne(),
        "<" | "lt" => order.is_lt(),
        "<=" | "le" => order.is_le(),
        ">" | "gt" => order.is_gt(),
        ">=" | "ge" => order.is_ge(),
        _ => return Err(call.refuse("has an unknown operator")),
    }))
}
