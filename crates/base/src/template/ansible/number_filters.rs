//! Ansible's filters for numbers, truth values and missing values.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult, is_list, refuse};
use crate::template::filter::check_defined;
use crate::template::jinja_number::to_float;
use minijinja::value::{Value, ValueKind};
use minijinja::{Error, State};

pub const FILTERS: &[FilterDefinition] = &[
    ("bool", "", |_, call| Ok(to_bool(&call.input).into())),
    ("default d", "default_value boolean", |state, call| {
        // The result of an `if` without `else` is not missing in Ansible. It is the only undefined value that is false.
        let is_missing = minijinja::filters::bool(state, &call.input).is_err()
            || call.flag("boolean", false) && !call.input.is_true();
        Ok(if is_missing { call.find("default_value").cloned().unwrap_or(Value::from("")) } else { call.input.clone() })
    }),
    ("ternary", "true_val false_val none_val", |_, call| match call.get("none_val") {
        _ if call.input.is_undefined() => Ok(call.input.clone()),
        Some(value) if call.input.is_none() => Ok(value.clone()),
        _ => call.require(if call.input.is_true() { "true_val" } else { "false_val" }).cloned(),
    }),
    ("mandatory", "msg", |_, call| match call.get("msg") {
        _ if !call.input.is_undefined() => Ok(call.input.clone()),
        Some(message) => Err(refuse(message.to_string())),
        None => Err(refuse("a mandatory value is not set")),
    }),
    ("type_debug", "", |_, call| {
        name_type(&call.input).map(Value::from).ok_or_else(|| call.refuse("does not know this type"))
    }),
    ("round", "precision method", round),
    ("pow", "y", |_, call| {
        check_finite(call, read_number(call, &call.input)?.powf(read_number(call, call.require("y")?)?))
    }),
    ("log", "base", |_, call| {
        let (x, base) = (read_number(call, &call.input)?, read_base(call, std::f64::consts::E)?);
        check_finite(call, if base == 10.0 { x.log10() } else { x.ln() / base.ln() })
    }),
    ("root", "base", |_, call| {
        let (x, base) = (read_number(call, &call.input)?, read_base(call, 2.0)?);
        check_finite(call, if base == 2.0 { x.sqrt() } else { x.powf(1.0 / base) })
    }),
    ("human_to_bytes", "default_unit isbits", parse_size),
    ("human_readable", "isbits unit", format_size),
];

/// The first letters of the units, each 1,024 times the one before.
const UNITS: &str = "BKMGTPEZY";

/// True for `yes`, `on`, `true` and 1; false for every other value.
pub fn to_bool(value: &Value) -> bool {
    match value.as_str() {
        Some(text) => ["yes", "on", "true", "1"].contains(&text.to_lowercase().as_str()),
        None => *value == Value::from(true) || *value == Value::from(1),
    }
}

fn name_type(value: &Value) -> Option<&'static str> {
    Some(match value.kind() {
        ValueKind::None => "NoneType",
        ValueKind::Bool => "bool",
        ValueKind::Number if value.is_integer() => "int",
        ValueKind::Number => "float",
        ValueKind::String => "str",
        ValueKind::Map => "dict",
        _ if value.is_tuple() => "tuple",
        _ => is_list(value).then_some("list")?,
    })
}

fn read_number(call: &FilterCall, value: &Value) -> Result<f64, Error> {
    check_defined(value)?;
    f64::try_from(value.clone()).map_err(|_| call.refuse(&format!("needs a number, found {}", value.kind())))
}

fn read_base(call: &FilterCall, default: f64) -> Result<f64, Error> {
    call.get("base").map_or(Ok(default), |base| read_number(call, base))
}

fn check_finite(call: &FilterCall, x: f64) -> FilterResult {
    x.is_finite().then(|| x.into()).ok_or_else(|| call.refuse("has no result for this number"))
}

/// Python rounds the exact value, and a half to the even digit.
fn round(_: &mut State, call: &FilterCall) -> FilterResult {
    let (x, digits) = (read_number(call, &call.input)?, call.count("precision")?.unwrap_or(0).min(300));
    let scale = 10f64.powi(digits as i32);
    match call.text("method", "common")? {
        "common" if to_float(&call.input).is_none() => Ok(call.input.clone()),
        "common" => check_finite(call, format!("{x:.digits$}").parse().unwrap_or(x)),
        // Adding zero turns -0.0 into 0.0.
        "ceil" => check_finite(call, (x * scale).ceil() / scale + 0.0),
        "floor" => check_finite(call, (x * scale).floor() / scale + 0.0),
        _ => Err(call.refuse("has only the methods `common`, `ceil` and `floor`")),
    }
}

fn find_power(call: &FilterCall, unit: &str) -> Result<i32, Error> {
    let power = unit.chars().next().and_then(|first| UNITS.find(first.to_ascii_uppercase()));
    power.map(|power| power as i32).ok_or_else(|| call.refuse("does not know the unit"))
}

fn parse_size(_: &mut State, call: &FilterCall) -> FilterResult {
    let text = call.input_text()?;
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    let number: f64 = number.parse().map_err(|_| call.refuse("needs a size such as `10 MB`"))?;
    let unit = if unit.trim().is_empty() { call.text("default_unit", "B")? } else { unit.trim() };
    let (letter, word) = if call.flag("isbits", false) { ("b", "bit") } else { ("B", "byte") };
    if unit.len() > 1 && unit.get(1..) != Some(letter) && !unit.to_lowercase().ends_with(word) {
        return Err(call.refuse("does not know the unit"));
    }
    Ok(((number * 1024f64.powi(find_power(call, unit)?)).round_ties_even() as i128).into())
}

fn format_size(_: &mut State, call: &FilterCall) -> FilterResult {
    let size = read_number(call, &call.input)?;
    let power = match call.text("unit", "")? {
        "" => (0..UNITS.len() as i32).rfind(|power| size >= 1024f64.powi(*power)).unwrap_or(0),
        unit if unit.len() == 1 => find_power(call, unit)?,
        _ => return Err(call.refuse("needs one letter as `unit`")),
    };
    let (letter, word) = if call.flag("isbits", false) { ('b', "bits") } else { ('B', "Bytes") };
    let prefix = UNITS.chars().nth(power as usize).filter(|_| power > 0);
    let unit = prefix.map_or(word.to_owned(), |prefix| format!("{prefix}{letter}"));
    Ok(format!("{:.2} {unit}", size / 1024f64.powi(power)).into())
}
