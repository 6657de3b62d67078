//! A secret in an expression. The code never gets the plaintext, so it cannot show a secret, and no secret can steer it.
//!
//! The code may pass a secret on, or put it into a text. Such a text has a placeholder, which becomes the secret again afterwards.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use super::super::limit::count_guard_call;
use super::super::starlark_error::to_starlark_error;
use allocative::Allocative;
use starlark::environment::GlobalsBuilder;
use starlark::values::list::ListRef;
use starlark::values::tuple::TupleRef;
use starlark::values::{
    Heap, NoSerialize, ProvidesStaticType, StarlarkPagablePanic, StarlarkValue, Value, ValueLike, starlark_value,
};
use starlark::{starlark_module, starlark_simple_value};
use std::sync::Arc;
use suil_base::core::Problem;
use suil_base::data::{Ciphertext, yaml_value::TextPart};

/// Two characters for private use, around a placeholder.
const START: char = '\u{F8F0}';
const END: char = '\u{F8F1}';

/// The interpreter compares a value with a constant without asking that value, so these operators become functions.
pub const COMPARISONS: &[(&str, &str)] =
    &[("==", "__suil_equals"), ("!=", "__suil_differs"), ("in", "__suil_is_in"), ("not in", "__suil_is_not_in")];

/// All methods of a string, except `format` and `join`. They would read the placeholder in place of the secret.
#[rustfmt::skip]
pub const READING_METHODS: &[&str] = &[
    "capitalize", "codepoints", "count", "elems", "endswith", "find", "index", "isalnum", "isalpha", "isdigit", "islower",
    "isspace", "istitle", "isupper", "lower", "lstrip", "partition", "removeprefix", "removesuffix", "replace", "rfind",
    "rindex", "rpartition", "rsplit", "rstrip", "split", "splitlines", "startswith", "strip", "title", "upper",
];

/// An expression with secrets runs twice, with placeholders of other lengths and characters.
#[derive(Clone, Copy)]
pub enum SecretTrial {
    First,
    Second,
}

impl SecretTrial {
    /// Quoting, splitting or a change of case damages this text, which shows afterwards.
    fn filler(self) -> &'static str {
        match self {
            SecretTrial::First => r#"aZ '"\%&<$/:@=,"#,
            SecretTrial::Second => "Qe.;#-_+!*",
        }
    }
}

/// The secrets of one evaluation. A placeholder has the number of its secret.
pub struct SecretTable {
    trial: SecretTrial,
    secrets: Vec<Arc<Ciphertext>>,
}

impl SecretTable {
    pub fn new(trial: SecretTrial) -> SecretTable {
        SecretTable { trial, secrets: Vec::new() }
    }

    pub fn add(&mut self, secret: &Arc<Ciphertext>) -> SecretValue {
        self.secrets.push(secret.clone());
        SecretValue { placeholder: format!("{START}{}{}{END}", self.trial.filler(), self.secrets.len() - 1) }
    }

    /// Returns the text as a secret, with its placeholders replaced, or `None` if the text has no placeholder.
    pub fn restore(&self, text: &str) -> Result<Option<Arc<Ciphertext>>, Problem> {
        if self.secrets.is_empty() || !text.contains([START, END]) {
            return Ok(None);
        }

        let mut parts = Vec::new();
        let mut rest = text;
        while let Some((before, inside)) = rest.split_once(START) {
            let (placeholder, after) = inside.split_once(END).ok_or_else(refuse_computing)?;
            let number = placeholder.strip_prefix(self.trial.filler()).and_then(|number| number.parse::<usize>().ok());
            let secret = number.and_then(|number| self.secrets.get(number)).ok_or_else(refuse_computing)?;
            if before.is_empty() && after.is_empty() && parts.is_empty() {
                return Ok(Some(secret.clone()));
            }

            parts.push(TextPart::Plain(before.to_owned()));
            match secret.parts.as_slice() {
                [] => parts.push(TextPart::Secret(secret.clone())),
                own_parts => parts.extend_from_slice(own_parts),
            }
            rest = after;
        }
        parts.push(TextPart::Plain(rest.to_owned()));

        if parts.iter().any(|part| matches!(part, TextPart::Plain(text) if text.contains(END))) {
            return Err(refuse_computing());
        }
        Ok(Some(Arc::new(Ciphertext::join(parts))))
    }
}

pub fn refuse_computing() -> Problem {
    Problem::new("`!CODE` computes with the content of a secret")
        .help("pass the secret on as it is, or put it into a text with `+`, `%` or `format`")
}

/// Replaces the placeholders in a message.
pub fn hide_placeholders(text: &str) -> String {
    lazy_regex::regex!("\u{F8F0}[^\u{F8F1}]*\u{F8F1}").replace_all(text, "‹secret›").into_owned()
}

#[derive(Debug, ProvidesStaticType, NoSerialize, StarlarkPagablePanic, Allocative)]
pub struct SecretValue {
    pub placeholder: String,
}

starlark_simple_value!(SecretValue);

impl std::fmt::Display for SecretValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.placeholder)
    }
}

#[starlark_value(type = "secret")]
impl<'v> StarlarkValue<'v> for SecretValue {
    fn equals(&self, other: Value<'v>) -> starlark::Result<bool> {
        if other.is_none() { Ok(false) } else { Err(to_starlark_error(refuse_computing())) }
    }

    fn add(&self, right: Value<'v>, heap: Heap<'v>) -> Option<starlark::Result<Value<'v>>> {
        Some(Ok(heap.alloc(format!("{self}{}", unpack_text(right)?))))
    }

    fn radd(&self, left: Value<'v>, heap: Heap<'v>) -> Option<starlark::Result<Value<'v>>> {
        Some(Ok(heap.alloc(format!("{}{self}", unpack_text(left)?))))
    }
}

/// A string, or the placeholder of a secret.
pub fn unpack_text<'v>(value: Value<'v>) -> Option<&'v str> {
    value.unpack_str().or_else(|| Some(value.downcast_ref::<SecretValue>()?.placeholder.as_str()))
}

fn has_secret(value: Value<'_>) -> bool {
    unpack_text(value).is_some_and(|text| text.contains(START))
}

fn compare_values<'v>(left: Value<'v>, right: Value<'v>) -> starlark::Result<bool> {
    if (has_secret(left) || has_secret(right)) && !left.is_none() && !right.is_none() {
        return Err(to_starlark_error(refuse_computing()));
    }

    // Whether `12` in YAML is a number or a text is often an accident, as with `suil.release`.
    for (number, text) in [(left, right), (right, left)] {
        if let Some((number, text)) = number.unpack_i32().zip(text.unpack_str()) {
            return Ok(number.to_string() == text);
        }
    }
    left.equals(right)
}

/// `item in whole`. The items of a list are compared as with `==`.
fn find_item<'v>(item: Value<'v>, whole: Value<'v>) -> starlark::Result<bool> {
    if has_secret(item) || has_secret(whole) {
        return Err(to_starlark_error(refuse_computing()));
    }

    let of_list = ListRef::from_value(whole).map(|list| list.content());
    let Some(items) = of_list.or_else(|| Some(TupleRef::from_value(whole)?.content())) else {
        return whole.is_in(item);
    };
    for other in items {
        if compare_values(item, *other)? {
            return Ok(true);
        }
    }
    Ok(false)
}

#[starlark_module]
pub fn add_secret_guards(builder: &mut GlobalsBuilder) {
    fn __suil_equals<'v>(left: Value<'v>, right: Value<'v>) -> starlark::Result<bool> {
        count_guard_call();
        compare_values(left, right)
    }

    fn __suil_differs<'v>(left: Value<'v>, right: Value<'v>) -> starlark::Result<bool> {
        count_guard_call();
        Ok(!compare_values(left, right)?)
    }

    fn __suil_is_in<'v>(item: Value<'v>, whole: Value<'v>) -> starlark::Result<bool> {
        count_guard_call();
        find_item(item, whole)
    }

    fn __suil_is_not_in<'v>(item: Value<'v>, whole: Value<'v>) -> starlark::Result<bool> {
        count_guard_call();
        Ok(!find_item(item, whole)?)
    }

    fn __suil_readable<'v>(owner: Value<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        if has_secret(owner) { Err(to_starlark_error(refuse_computing())) } else { Ok(owner) }
    }
}
