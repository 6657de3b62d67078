//! The functions that a template can call.

use super::hcl_literal::format_literal;
use super::{
    JinjaAnswer, JinjaResolver, LayerReference, NodeLookup, UndefinedNames, deepformat, jinja_value, json_functions,
};
use crate::core::{JsonValue, Problem, ProblemSubject};
use crate::template::{filter, print_value, python_text, template_error};
use indexmap::IndexMap;
use minijinja::value::{Kwargs, Rest, Value};
use minijinja::{Environment, Error, ErrorKind, State};
use parking_lot::Mutex;
use sha2::Digest;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The names that are functions and no filters.
pub const NAMES: [&str; 13] = [
    "md5",
    "sha1",
    "sha256",
    "sha512",
    "deepformat",
    "jsonencode",
    "jsondecode",
    "file",
    "variable",
    "output",
    "resource",
    "lookup",
    "throw",
];

fn new_error(words: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidOperation, words.into())
}

pub fn add_functions(
    environment: &mut Environment<'static>,
    resolver: &Arc<dyn JinjaResolver>,
    undefined: &UndefinedNames,
) {
    add_digest(environment, "md5", |text| format!("{:x}", md5::compute(text)));
    add_digest(environment, "sha1", |text| hex::encode(sha1::Sha1::digest(text)));
    add_digest(environment, "sha256", |text| crate::core::digest::sha256(text.as_bytes()));
    add_digest(environment, "sha512", |text| hex::encode(sha2::Sha512::digest(text)));
    environment.add_function("jsonencode", |args: Rest<Value>, named: Kwargs| {
        let [data] = take_arguments("jsonencode", ["data"], args.0, &named)?;
        json_functions::encode_json(&data).map_err(|e| prefix_error("jsonencode", e))
    });
    environment.add_function("jsondecode", |args: Rest<Value>, named: Kwargs| {
        let [data] = take_arguments("jsondecode", ["data"], args.0, &named)?;
        let text = require_text("jsondecode", "data", &data)?;
        json_functions::decode_json(&text)
            .map(jinja_value::to_jinja_value)
            .map_err(|words| new_error(format!("`jsondecode`: {words}")))
    });
    environment.add_function("deepformat", |args: Rest<Value>, named: Kwargs| {
        let [value, params] = take_arguments("deepformat", ["value", "params"], args.0, &named)?;
        deepformat::format_value(&value, &params)
    });
    environment.add_function("throw", |args: Rest<Value>, named: Kwargs| {
        let [message] = take_arguments("throw", ["message"], args.0, &named)?;
        Err::<Value, Error>(new_error(python_text::to_str(&message)?))
    });
    let files = Arc::clone(resolver);
    environment.add_function("file", move |args: Rest<Value>, named: Kwargs| {
        let [path] = take_arguments("file", ["path"], args.0, &named)?;
        files.file(&require_text("file", "path", &path)?).map_err(|words| new_error(format!("`file`: {words}")))
    });
    let hosts = Arc::clone(resolver);
    let absent = Arc::clone(undefined);
    environment.add_function("lookup", move |state: &State, args: Rest<Value>, named: Kwargs| {
        if args.len() > 1 {
            return Err(new_error(
                "`lookup`: only the field can be given without a name; write `role=…` or `nodes=…` for the others",
            ));
        }
        let field = args.0.into_iter().next().map(Ok).unwrap_or_else(|| {
            let given = named.has("field").then(|| named.get::<Value>("field"));
            given.unwrap_or_else(|| Err(new_error("`lookup` needs `field`")))
        })?;
        let field = require_text("lookup", "field", &field)?;
        let mut keys = IndexMap::new();
        for name in named.args().filter(|name| *name != "field") {
            keys.insert(name.to_owned(), jinja_value::from_jinja_value(&named.peek::<Value>(name)?)?);
        }
        let found = hosts.lookup(&NodeLookup { field: field.clone(), keys });
        let found = found.map_err(|words| new_error(format!("`lookup`: {words}")))?;
        Ok::<Value, Error>(to_value_or_undefined(state, &absent, field, found))
    });
    environment
        .add_filter("tohcl", |value: &Value| jinja_value::from_jinja_value(value).map(|value| format_literal(&value)));

    let null_readers = NullReaders::default();
    let queries: [(&str, &str, LayerQuery); 3] = [
        ("variable", "name", |host, name, target| host.variable(name, target)),
        ("output", "name", |host, name, target| host.output(name, target)),
        ("resource", "address", |host, name, target| host.resource(name, target)),
    ];
    for query in queries {
        add_layer_query(environment, query, resolver, undefined, &null_readers);
    }
    refuse_printed_nulls(environment, null_readers);
}

/// The names of the templates that have read a null from a state. Other templates print a null as `None`, as the original does.
type NullReaders = Arc<Mutex<BTreeSet<String>>>;

fn refuse_printed_nulls(environment: &mut Environment<'static>, null_readers: NullReaders) {
    environment.set_formatter(move |out, state, value| {
        if value.is_none() && null_readers.lock().contains(state.name()) {
            return Err(new_error(
                "this value is null, and would become the text `None`; write `{{ … | tohcl }}` without quotes",
            ));
        }
        print_value(out, state, value)
    });
}

fn has_null(value: &JsonValue) -> bool {
    match value {
        JsonValue::List(items) => items.iter().any(has_null),
        JsonValue::Map(map) => map.values().any(has_null),
        other => *other == JsonValue::Null,
    }
}

fn add_digest(environment: &mut Environment<'static>, name: &'static str, of: fn(&str) -> String) {
    environment.add_function(name, move |args: Rest<Value>, named: Kwargs| {
        let [data] = take_arguments(name, ["string"], args.0, &named)?;
        Ok::<String, Error>(of(&require_text(name, "string", &data)?))
    });
}

type LayerQuery = fn(&dyn JinjaResolver, &str, &LayerReference) -> Result<JinjaAnswer, String>;

/// Adds a function that reads another layer.
fn add_layer_query(
    environment: &mut Environment<'static>,
    (function, what, ask): (&'static str, &'static str, LayerQuery),
    resolver: &Arc<dyn JinjaResolver>,
    undefined: &UndefinedNames,
    null_readers: &NullReaders,
) {
    let (resolver, missed, null_readers) = (Arc::clone(resolver), Arc::clone(undefined), Arc::clone(null_readers));
    environment.add_function(function, move |state: &State, args: Rest<Value>, named: Kwargs| {
        let part = |name: &str| match named.get::<Option<Value>>(name)?.filter(|v| !v.is_none()) {
            Some(given) => require_text(function, name, &given).map(Some),
            None => Ok::<Option<String>, Error>(None),
        };
        let target = LayerReference {
            stack: part("stack")?,
            environment: part("environment")?,
            subenvironment: part("subenvironment")?,
            instance: part("instance")?,
        };
        if args.len() > 1 {
            return Err(new_error(format!(
                "`{function}`: only the {what} can be given without a name; write `stack=…`, `environment=…`, \
                 `subenvironment=…` or `instance=…` for the others"
            )));
        }
        let [name] = take_arguments(function, [what], args.0, &named)?;
        if target == LayerReference::default() {
            return Err(new_error(format!(
                "`{function}` needs one of `stack=`, `environment=`, `subenvironment=`, `instance=` to select a layer"
            )));
        }
        let name = require_text(function, what, &name)?;
        let found = ask(&*resolver, &name, &target).map_err(|words| new_error(format!("`{function}`: {words}")))?;
        if function != "variable" && matches!(&found, JinjaAnswer::Value(value) if has_null(value)) {
            null_readers.lock().insert(state.name().to_owned());
        }
        Ok(to_value_or_undefined(state, &missed, name, found))
    });
}

/// The value, or something undefined with a note for the report.
fn to_value_or_undefined(state: &State, undefined: &UndefinedNames, name: String, found: JinjaAnswer) -> Value {
    match found {
        JinjaAnswer::Value(found) => jinja_value::to_jinja_value(found),
        JinjaAnswer::Unknown => super::unknown_value::new_unknown_value(),
        JinjaAnswer::Absent(words) => {
            let mut missed = undefined.lock();
            missed.entry(state.name().to_owned()).or_default().push((name, words));
            Value::UNDEFINED
        }
    }
}

/// The arguments of `function` by position or by name.
///
/// # Errors
/// One is missing, too many, or of an unknown name.
fn take_arguments<const N: usize>(
    function: &str,
    names: [&str; N],
    args: Vec<Value>,
    named: &Kwargs,
) -> Result<[Value; N], Error> {
    if args.len() > N {
        return Err(new_error(format!(
            "`{function}` takes {N} argument{}, {} are given",
            if N == 1 { "" } else { "s" },
            args.len()
        )));
    }
    let mut args = args.into_iter();
    let mut out = [const { Value::UNDEFINED }; N];
    for (place, name) in out.iter_mut().zip(names) {
        let given = named.get::<Option<Value>>(name)?.filter(|_| named.has(name));
        *place = match (args.next(), given) {
            (Some(_), Some(_)) => return Err(new_error(format!("`{function}`: `{name}` is given twice"))),
            (Some(value), None) | (None, Some(value)) => value,
            (None, None) if named.has(name) => Value::from(()),
            (None, None) => return Err(new_error(format!("`{function}` needs `{name}`"))),
        };
        if place.is_undefined() {
            return Err(filter::undefined_error(place));
        }
    }
    // The original `file` accepts any arguments besides the path.
    match named.args().find(|name| !names.contains(name) && !is_layer_argument(function, name) && function != "file") {
        Some(name) => Err(new_error(format!("`{function}` has no argument `{name}`"))),
        None => Ok(out),
    }
}

fn is_layer_argument(function: &str, name: &str) -> bool {
    ["variable", "output", "resource"].contains(&function)
        && ["stack", "environment", "subenvironment", "instance"].contains(&name)
}

fn require_text(function: &str, name: &str, value: &Value) -> Result<String, Error> {
    if value.is_undefined() {
        return Err(filter::undefined_error(value));
    }
    match value.as_str() {
        Some(text) => Ok(text.to_owned()),
        None => Err(new_error(format!("`{function}`: `{name}` is a {}, expected a string", value.kind()))),
    }
}

fn prefix_error(function: &str, error: Error) -> Error {
    match error.detail() {
        Some(detail) => Error::new(error.kind(), format!("`{function}`: {detail}")),
        None => error,
    }
}

/// Adds to the problem where a name was searched for, and whether it is a function.
pub fn explain_problem(problem: Problem, error: &Error, missed: &[(String, String)], context: &Value) -> Problem {
    if let Some((ErrorKind::UnknownFilter, name)) = template_error::find_unknown_name(error)
        && NAMES.contains(&name)
    {
        let help = format!("`{name}` is a function: write `{name}(…)`");
        return problem.help(help);
    }
    if template_error::is_mutation(error) {
        return problem.help("make a new value with `+`, `dict(…)` or `{% set … %}`");
    }

    let Some(ProblemSubject::Name(undefined)) = problem.subjects.first() else { return problem };

    // Names of other layers and of host data are not among the variables.
    if !undefined.starts_with("var.") && !undefined.starts_with("var[") {
        let named = missed.iter().rev().find(|(name, _)| undefined.contains(name.as_str()));
        if let Some((_, words)) = named.or(missed.last()) {
            return Problem { expected: None, help: None, ..problem }.note(words);
        }
    }

    let variable = context.get_attr("var").and_then(|var| var.get_item(&Value::from(undefined.as_str())));
    if variable.is_ok_and(|variable| !variable.is_undefined()) {
        let help = format!("did you mean `var.{undefined}`?");
        return problem.help(help);
    }
    problem
}
