//! JSON as Python writes it, for `tojson` of Jinja2 and `to_json` of Ansible.

use super::jinja_number;
use crate::core::{OrderBy, PlainValue, python_json};
use minijinja::value::{Value, ValueKind};
use minijinja::{Error, ErrorKind};

/// The options of Python's `json.dumps`.
pub struct JsonStyle {
    /// The blanks of a level; `None` writes one line.
    pub indent: Option<usize>,
    pub sorts_keys: bool,
    pub is_ascii: bool,
    /// Escaped in addition to what JSON escapes.
    pub escaped: &'static str,
    /// After an item and after a key.
    pub separators: Option<(String, String)>,
}

impl JsonStyle {
    pub fn write(&self, value: &Value) -> Result<String, Error> {
        let mut out = String::new();
        write_value(&mut out, value, self, 0)?;
        Ok(out)
    }

    fn write_string(&self, out: &mut String, text: &str) {
        if self.is_ascii {
            return python_json::write_string(out, text, self.escaped);
        }
        out.push_str(&PlainValue::from(text).to_json_line());
    }
}

/// `tojson`: keys sorted, ASCII only, safe inside HTML.
pub fn to_json(value: &Value, indent: Option<usize>) -> Result<String, Error> {
    JsonStyle { indent, sorts_keys: true, is_ascii: true, escaped: "<>&'", separators: None }.write(value)
}

fn write_value(out: &mut String, value: &Value, style: &JsonStyle, depth: usize) -> Result<(), Error> {
    if depth > 100 {
        return Err(Error::new(ErrorKind::BadSerialization, "the value is nested too deeply"));
    }
    match value.kind() {
        ValueKind::None => out.push_str("null"),
        ValueKind::Bool => out.push_str(if value.is_true() { "true" } else { "false" }),
        ValueKind::Number => match f64::try_from(value.clone()) {
            Ok(x) if !value.is_integer() => match () {
                () if x.is_nan() => out.push_str("NaN"),
                () if x.is_infinite() => out.push_str(if x < 0.0 { "-Infinity" } else { "Infinity" }),
                () => out.push_str(&jinja_number::format_float(x)),
            },
            _ => out.push_str(&value.to_string()),
        },
        ValueKind::String => style.write_string(out, &value.to_string()),
        ValueKind::Map => {
            let mut pairs: Vec<(String, Value)> = Vec::new();
            for key in value.try_iter()? {
                pairs.push((key.to_string(), value.get_item(&key)?));
            }
            if style.sorts_keys {
                pairs.order_by(|a, b| a.0.cmp(&b.0));
            }
            write_items(out, ['{', '}'], pairs.len(), style, depth, |out, at| {
                let Some((key, item)) = pairs.get(at) else { return Ok(()) };
                style.write_string(out, key);
                out.push_str(style.separators.as_ref().map_or(": ", |(_, after_key)| after_key));
                write_value(out, item, style, depth + 1)
            })?;
        }
        ValueKind::Seq | ValueKind::Iterable => {
            let items: Vec<Value> = value.try_iter()?.collect();
            write_items(out, ['[', ']'], items.len(), style, depth, |out, at| match items.get(at) {
                Some(item) => write_value(out, item, style, depth + 1),
                None => Ok(()),
            })?;
        }
        ValueKind::Undefined => return Err(super::filter::undefined_error(value)),
        other => match value.downcast_object_ref::<jinja_number::BigInteger>() {
            Some(jinja_number::BigInteger(n)) => out.push_str(&n.to_string()),
            None => {
                super::python_methods::check_printable(value)?;
                return Err(Error::new(ErrorKind::BadSerialization, format!("a {other} cannot be written as JSON")));
            }
        },
    }
    Ok(())
}

fn write_items(
    out: &mut String,
    [open, close]: [char; 2],
    count: usize,
    style: &JsonStyle,
    depth: usize,
    mut item: impl FnMut(&mut String, usize) -> Result<(), Error>,
) -> Result<(), Error> {
    let line = |out: &mut String, depth: usize| {
        if let Some(indent) = style.indent {
            out.push('\n');
            out.extend(std::iter::repeat_n(' ', indent * depth));
        }
    };
    out.push(open);
    for at in 0..count {
        if at > 0 {
            let usual = if style.indent.is_some() { "," } else { ", " };
            out.push_str(style.separators.as_ref().map_or(usual, |(after_item, _)| after_item));
        }
        line(out, depth + 1);
        item(out, at)?;
    }
    if count > 0 {
        line(out, depth);
    }
    out.push(close);
    Ok(())
}
