//! Methods of Python's types that templates use.

use minijinja::value::{Kwargs, Object, ObjectRepr, Tuple, Value, ValueKind, from_args};
use minijinja::{Error, ErrorKind, State};
use std::sync::Arc;

/// The longest result of `ljust` and similar methods.
const WIDEST: usize = 1 << 20;

/// The methods of a mapping, which Python finds before a key of that name.
pub const DICT: [&str; 11] =
    ["items", "keys", "values", "get", "copy", "pop", "update", "clear", "setdefault", "popitem", "fromkeys"];

/// Methods that would change a list or a mapping.
pub const CHANGES: [&str; 11] =
    ["append", "extend", "insert", "remove", "sort", "reverse", "pop", "popitem", "update", "clear", "setdefault"];

/// A method of `value` that is not called yet.
pub fn bind_method(value: Value, method: &str) -> Value {
    Value::from_object(BoundMethod { value, method: method.to_owned() })
}

struct BoundMethod {
    value: Value,
    method: String,
}

impl std::fmt::Debug for BoundMethod {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "<method {}>", self.method)
    }
}

impl Object for BoundMethod {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn call(self: &Arc<Self>, state: &mut State<'_, '_>, args: &[Value]) -> Result<Value, Error> {
        self.value.call_method(state, &self.method, args)
    }
}

/// Refuses to print a method: its name is a key that the author means.
///
/// # Errors
/// `value` is a method, or Ansible's `omit`.
pub fn check_printable(value: &Value) -> Result<(), Error> {
    if value.downcast_object_ref::<super::ansible::Omit>().is_some() {
        return Err(operation_error("`omit` has no text"));
    }
    match value.downcast_object_ref::<BoundMethod>() {
        Some(BoundMethod { method, .. }) => {
            let words = format!("`{method}` is a method of the mapping; the key is `[\"{method}\"]`");
            Err(Error::new(ErrorKind::InvalidOperation, words))
        }
        None => Ok(()),
    }
}

/// Called for a method that the engine does not have.
pub fn call_method(state: &mut State, value: &Value, method: &str, args: &[Value]) -> Result<Value, Error> {
    let found = match value.kind() {
        ValueKind::String => value.as_str().and_then(|text| call_string_method(text, method, args)),
        ValueKind::Seq => call_list_method(value, method, args),
        ValueKind::Map if method == "copy" => Some(check_no_arguments(args).map(|()| value.clone())),
        ValueKind::Number => call_number_method(value, method, args),
        _ => None,
    };
    if let Some(result) = found {
        return result;
    }
    if CHANGES.contains(&method) && matches!(value.kind(), ValueKind::Seq | ValueKind::Map) {
        let words = format!("a template cannot change a value: {} has no method named {method}", value.kind());
        return Err(Error::new(ErrorKind::UnknownMethod, words));
    }
    minijinja_contrib::pycompat::unknown_method_callback(state, value, method, args)
}

fn check_no_arguments(args: &[Value]) -> Result<(), Error> {
    from_args::<()>(args)
}

fn call_list_method(value: &Value, method: &str, args: &[Value]) -> Option<Result<Value, Error>> {
    Some(match method {
        "copy" => check_no_arguments(args).map(|()| value.clone()),
        "index" => from_args::<(Value,)>(args).and_then(|(item,)| {
            let at = value.try_iter()?.position(|other| other == item);
            at.map(Value::from).ok_or_else(|| operation_error("the list does not contain this item"))
        }),
        _ => return None,
    })
}

fn call_number_method(value: &Value, method: &str, args: &[Value]) -> Option<Result<Value, Error>> {
    Some(match method {
        "is_integer" => check_no_arguments(args).map(|()| {
            let x = super::jinja_number::to_float(value);
            Value::from(x.is_none_or(|x| x.is_finite() && x.fract() == 0.0))
        }),
        "bit_length" if value.is_integer() => check_no_arguments(args)
            .and_then(|()| i128::try_from(value.clone()))
            .map(|n| Value::from(128 - n.unsigned_abs().leading_zeros())),
        _ => return None,
    })
}

/// Text, then where to begin and where to end, in characters, as Python counts them.
fn read_search_range<'a>(text: &'a str, args: &[Value]) -> Result<(String, &'a str, usize), Error> {
    let (what, start, end): (String, Option<i64>, Option<i64>) = from_args(args)?;
    let count = text.chars().count();
    let clamp = |at: i64| {
        let at = if at < 0 { at.saturating_add(count as i64).max(0) } else { at };
        usize::try_from(at).unwrap_or(0).min(count)
    };
    let (start, end) = (clamp(start.unwrap_or(0)), clamp(end.unwrap_or(count as i64)));
    let byte = |at: usize| text.char_indices().nth(at).map_or(text.len(), |(byte, _)| byte);
    Ok((what, text.get(byte(start)..byte(end.max(start))).unwrap_or_default(), start))
}

/// The position of a text in another.
fn find_position(text: &str, args: &[Value], last: bool) -> Result<Option<usize>, Error> {
    let (what, here, start) = read_search_range(text, args)?;
    let at = if last { here.rfind(&what) } else { here.find(&what) };
    Ok(at.and_then(|at| here.get(..at)).map(|before| start + before.chars().count()))
}

fn is_title_case(text: &str) -> bool {
    let mut any = false;
    let mut inside = false;
    for c in text.chars() {
        if c.is_uppercase() == inside && (c.is_uppercase() || c.is_lowercase()) {
            return false;
        }
        inside = c.is_uppercase() || c.is_lowercase();
        any |= inside;
    }
    any
}

fn call_string_method(text: &str, method: &str, args: &[Value]) -> Option<Result<Value, Error>> {
    let number = |at: Option<usize>| Value::from(at.map_or(-1, |at| at as i64));
    let there =
        |at: Option<usize>| at.map(Value::from).ok_or_else(|| operation_error("the text does not contain this part"));
    let many = |prefix: &Value| prefix.kind() == ValueKind::String && args.len() > 1;
    let result = match method {
        "find" => find_position(text, args, false).map(number),
        "rfind" => find_position(text, args, true).map(number),
        "index" => find_position(text, args, false).and_then(there),
        "rindex" => find_position(text, args, true).and_then(there),
        "count" => {
            read_search_range(text, args).map(|(what, here, _)| Value::from(here.matches(what.as_str()).count()))
        }
        "startswith" if args.first().is_some_and(many) => {
            read_search_range(text, args).map(|(what, here, _)| Value::from(here.starts_with(&what)))
        }
        "endswith" if args.first().is_some_and(many) => {
            read_search_range(text, args).map(|(what, here, _)| Value::from(here.ends_with(&what)))
        }
        "isdecimal" => {
            check_no_arguments(args).map(|()| Value::from(!text.is_empty() && text.chars().all(|c| c.is_ascii_digit())))
        }
        "isidentifier" => check_no_arguments(args).map(|()| {
            let first = text.starts_with(|c: char| c.is_alphabetic() || c == '_');
            Value::from(first && text.chars().all(|c| c.is_alphanumeric() || c == '_'))
        }),
        "istitle" => check_no_arguments(args).map(|()| Value::from(is_title_case(text))),
        "casefold" => check_no_arguments(args).map(|()| Value::from(text.to_lowercase().replace('ß', "ss"))),
        "title" => check_no_arguments(args).map(|()| Value::from(to_title_case(text))),
        "expandtabs" => expandtabs(text, args),
        "join" => from_args::<(Value,)>(args).and_then(|(items,)| join_texts(text, &items)),
        "split" => split(text, args),
        "ljust" => pad_value(text, args, PaddingSide::Right),
        "rjust" => pad_value(text, args, PaddingSide::Left),
        "center" => pad_value(text, args, PaddingSide::Both),
        "zfill" => zfill(text, args),
        "swapcase" => Ok(text.chars().flat_map(swap_case).collect::<String>().into()),
        "removeprefix" => read_text_argument(args).map(|w| text.strip_prefix(&w).unwrap_or(text).into()),
        "removesuffix" => read_text_argument(args).map(|w| text.strip_suffix(&w).unwrap_or(text).into()),
        "partition" => read_text_argument(args).map(|w| match text.split_once(&w) {
            Some((before, after)) => to_tuple_value(before, &w, after),
            None => to_tuple_value(text, "", ""),
        }),
        "rpartition" => read_text_argument(args).map(|w| match text.rsplit_once(&w) {
            Some((before, after)) => to_tuple_value(before, &w, after),
            None => to_tuple_value("", "", text),
        }),
        "rsplit" => rsplit(text, args),
        _ => return None,
    };
    Some(result)
}

/// Starts every word with a capital; every character that is not a letter ends a word.
fn to_title_case(text: &str) -> String {
    let mut out = String::new();
    let mut inside = false;
    for c in text.chars() {
        match inside {
            true => out.extend(c.to_lowercase()),
            false => out.extend(c.to_uppercase()),
        }
        inside = c.is_alphabetic();
    }
    out
}

fn expandtabs(text: &str, args: &[Value]) -> Result<Value, Error> {
    let (size,): (Option<usize>,) = from_args(args)?;
    let size = size.unwrap_or(8);
    if size > 1000 {
        return Err(operation_error("the width is too large"));
    }
    let mut out = String::new();
    let mut column = 0;
    for c in text.chars() {
        match c {
            '\t' => {
                let count = if size == 0 { 0 } else { size - column % size };
                out.extend(std::iter::repeat_n(' ', count));
                column += count;
            }
            c => {
                out.push(c);
                column = if c == '\n' || c == '\r' { 0 } else { column + 1 };
            }
        }
    }
    Ok(out.into())
}

/// `separator.join(items)`: texts only.
fn join_texts(separator: &str, items: &Value) -> Result<Value, Error> {
    let mut out = String::new();
    for (at, item) in items.try_iter()?.enumerate() {
        if at > 0 {
            out.push_str(separator);
        }
        super::filter::check_defined(&item)?;
        let word = item.as_str().ok_or_else(|| {
            operation_error("the method `join` only accepts strings; the filter `join` accepts any value")
        })?;
        out.push_str(word);
    }
    Ok(out.into())
}

/// The separator and the number of splits, by place or by name.
fn read_split_arguments(args: &[Value]) -> Result<(Option<String>, Option<usize>), Error> {
    let (separator, limit, named): (Option<Value>, Option<i64>, Kwargs) = from_args(args)?;
    let separator = named.get::<Option<Value>>("sep")?.or(separator).filter(|value| !value.is_none());
    let limit = named.get::<Option<i64>>("maxsplit")?.or(limit);
    named.assert_all_used()?;
    let separator = separator.map(|value| read_text_argument(&[value])).transpose()?;
    Ok((separator, limit.and_then(|n| usize::try_from(n).ok())))
}

fn split(text: &str, args: &[Value]) -> Result<Value, Error> {
    Ok(match read_split_arguments(args)? {
        (Some(separator), Some(limit)) => to_list_value(text.splitn(limit.saturating_add(1), separator.as_str())),
        (Some(separator), None) => to_list_value(text.split(separator.as_str())),
        (None, None) => to_list_value(text.split_whitespace()),
        (None, Some(limit)) => {
            let mut parts = Vec::new();
            let mut rest = text.trim_start();
            while parts.len() < limit
                && let Some((before, after)) = rest.split_once(char::is_whitespace)
            {
                parts.push(before);
                rest = after.trim_start();
            }
            if !rest.is_empty() {
                parts.push(rest);
            }
            to_list_value(parts)
        }
    })
}

/// A list of texts.
fn to_list_value<'a>(parts: impl IntoIterator<Item = &'a str>) -> Value {
    Value::from(parts.into_iter().map(Value::from).collect::<Vec<Value>>())
}

/// A tuple of three texts.
fn to_tuple_value(a: &str, b: &str, c: &str) -> Value {
    Value::from(Tuple::from([a, b, c].map(Value::from)))
}

fn operation_error(text: &'static str) -> Error {
    Error::new(ErrorKind::InvalidOperation, text)
}

fn swap_case(c: char) -> Vec<char> {
    if c.is_uppercase() { c.to_lowercase().collect() } else { c.to_uppercase().collect() }
}

fn read_text_argument(args: &[Value]) -> Result<String, Error> {
    match args.first().and_then(Value::as_str) {
        Some(text) if !text.is_empty() => Ok(text.to_owned()),
        _ => Err(operation_error("expected a string that is not empty")),
    }
}

fn read_width(args: &[Value]) -> Result<usize, Error> {
    let width =
        args.first().and_then(|v| i64::try_from(v.clone()).ok()).ok_or_else(|| operation_error("expected a width"))?;
    match usize::try_from(width.max(0)) {
        Ok(width) if width <= WIDEST => Ok(width),
        _ => Err(operation_error("the width is too large")),
    }
}

#[derive(Clone, Copy)]
pub enum PaddingSide {
    Left,
    Right,
    Both,
}

fn pad_value(text: &str, args: &[Value], side: PaddingSide) -> Result<Value, Error> {
    let fill = match args.get(1) {
        None => ' ',
        Some(value) => {
            let mut chars = value.as_str().unwrap_or_default().chars();
            chars
                .next()
                .filter(|_| chars.next().is_none())
                .ok_or_else(|| operation_error("expected one character to fill with"))?
        }
    };
    Ok(pad_text(text, read_width(args)?, fill, side).into())
}

/// Pads `text` to `width`. If the padding is uneven, the extra character is on the side where Python puts it.
pub fn pad_text(text: &str, width: usize, fill: char, side: PaddingSide) -> String {
    let missing = width.saturating_sub(text.chars().count());
    let left = match side {
        PaddingSide::Left => missing,
        PaddingSide::Right => 0,
        PaddingSide::Both => missing / 2 + (missing & width & 1),
    };
    let fill = |count: usize| std::iter::repeat_n(fill, count);
    fill(left).chain(text.chars()).chain(fill(missing - left)).collect()
}

fn zfill(text: &str, args: &[Value]) -> Result<Value, Error> {
    let width = read_width(args)?;
    let (sign, digits) = match text.chars().next() {
        Some(sign @ ('+' | '-')) => (Some(sign), text.get(1..).unwrap_or_default()),
        _ => (None, text),
    };
    let digits = pad_text(digits, width.saturating_sub(usize::from(sign.is_some())), '0', PaddingSide::Left);
    Ok(sign.into_iter().chain(digits.chars()).collect::<String>().into())
}

fn rsplit(text: &str, args: &[Value]) -> Result<Value, Error> {
    let (separator, limit) = read_split_arguments(args)?;
    let mut parts: Vec<&str> = match (&separator, limit) {
        (Some(separator), Some(limit)) => text.rsplitn(limit.saturating_add(1), separator.as_str()).collect(),
        (Some(separator), None) => text.rsplit(separator.as_str()).collect(),
        (None, None) => text.split_whitespace().rev().collect(),
        (None, Some(limit)) => {
            let mut parts = Vec::new();
            let mut rest = text.trim_end();
            while parts.len() < limit
                && let Some((before, after)) = rest.rsplit_once(char::is_whitespace)
            {
                parts.push(after);
                rest = before.trim_end();
            }
            if !rest.trim_start().is_empty() {
                parts.push(rest.trim_start());
            }
            parts
        }
    };
    parts.reverse();
    Ok(to_list_value(parts))
}
