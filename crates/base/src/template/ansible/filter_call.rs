//! The arguments of one of Ansible's filters or tests, by the names of its parameters.

use crate::template::{filter::check_defined, python_text};
use minijinja::value::{Kwargs, Tuple, Value, ValueKind};
use minijinja::{Error, ErrorKind, State};
use std::borrow::Cow;

pub type FilterResult = Result<Value, Error>;

/// The names of a filter, its parameters after the input, and its code. Both lists are separated by blanks. The
/// parameter `*` takes the remaining positional arguments.
pub type FilterDefinition = (&'static str, &'static str, fn(&mut State, &FilterCall) -> FilterResult);

/// Filters that decide by themselves what an undefined value means.
const TAKE_UNDEFINED: [&str; 4] = ["default", "d", "mandatory", "ternary"];

/// One call of a filter or test.
pub struct FilterCall {
    pub name: &'static str,
    pub input: Value,
    /// The arguments for `*`.
    pub rest: Vec<Value>,
    arguments: Vec<(&'static str, Value)>,
}

impl FilterCall {
    pub fn bind(
        name: &'static str,
        parameters: &'static str,
        input: Value,
        positional: Vec<Value>,
        named: &Kwargs,
    ) -> Result<FilterCall, Error> {
        let mut call = FilterCall { name, input, rest: Vec::new(), arguments: Vec::new() };
        let mut positional = positional.into_iter();
        for parameter in parameters.split_whitespace() {
            if parameter == "*" {
                call.rest.extend(&mut positional);
            } else if let Some(value) = positional.next() {
                call.arguments.push((parameter, value));
            } else if named.has(parameter) {
                call.arguments.push((parameter, named.peek(parameter)?));
            }
        }
        if let Some(unknown) = named.args().find(|key| call.find(key).is_none()) {
            return Err(call.refuse(&format!("has no argument `{unknown}`")));
        }
        if positional.next().is_some() { Err(call.refuse("has too many arguments")) } else { Ok(call) }
    }

    pub fn find_undefined(&self) -> Option<&Value> {
        let mut all = [&self.input].into_iter().chain(&self.rest).chain(self.arguments.iter().map(|(_, value)| value));
        all.find(|value| value.is_undefined()).filter(|_| !TAKE_UNDEFINED.contains(&self.name))
    }

    /// The error that starts with the filter's name.
    pub fn refuse(&self, words: &str) -> Error {
        refuse(format!("`{}` {words}", self.name))
    }

    /// The argument, even if it is null.
    pub fn find(&self, parameter: &str) -> Option<&Value> {
        self.arguments.iter().find(|(name, _)| *name == parameter).map(|(_, value)| value)
    }

    /// The argument, unless it is null.
    pub fn get(&self, parameter: &str) -> Option<&Value> {
        self.find(parameter).filter(|value| !value.is_none())
    }

    pub fn require(&self, parameter: &str) -> Result<&Value, Error> {
        self.find(parameter).ok_or_else(|| self.refuse(&format!("needs the argument `{parameter}`")))
    }

    pub fn flag(&self, parameter: &str, default: bool) -> bool {
        self.find(parameter).map_or(default, Value::is_true)
    }

    pub fn text<'a>(&'a self, parameter: &str, default: &'a str) -> Result<&'a str, Error> {
        let text = self.get(parameter).map_or(Some(default), Value::as_str);
        text.ok_or_else(|| self.refuse(&format!("needs a string as `{parameter}`")))
    }

    pub fn count(&self, parameter: &str) -> Result<Option<usize>, Error> {
        let wrong = || self.refuse(&format!("needs a whole number from 0 as `{parameter}`"));
        self.get(parameter).map(|value| value.as_usize().ok_or_else(wrong)).transpose()
    }

    /// The input, which must be a string.
    pub fn input_string(&self) -> Result<&str, Error> {
        self.input.as_str().ok_or_else(|| self.refuse(&format!("needs a string, found {}", self.input.kind())))
    }

    /// The input as Python prints it.
    pub fn input_text(&self) -> Result<String, Error> {
        python_text::to_str(&self.input)
    }

    pub fn list_items(&self, value: &Value) -> Result<Vec<Value>, Error> {
        check_defined(value)?;
        let items = value.try_iter().ok().filter(|_| !value.is_none());
        let items: Vec<Value> =
            items.ok_or_else(|| self.refuse(&format!("needs a list, found {}", value.kind())))?.collect();
        items.iter().try_for_each(check_defined)?;
        Ok(items)
    }

    pub fn list_pairs(&self, value: &Value) -> Result<Vec<(Value, Value)>, Error> {
        if value.kind() != ValueKind::Map {
            return Err(self.refuse(&format!("needs a mapping, found {}", value.kind())));
        }
        value.try_iter()?.map(|key| value.get_item(&key).map(|item| (key, item))).collect()
    }
}

pub fn refuse(words: impl Into<Cow<'static, str>>) -> Error {
    Error::new(ErrorKind::InvalidOperation, words)
}

pub fn is_list(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable)
}

pub fn to_tuple(items: Vec<Value>) -> Value {
    Value::from(Tuple::from(items))
}
