//! YAML 1.1 as PyYAML writes and reads it. Both use libyaml, which decides quotes and line breaks.

use super::DEEPEST;
use super::filter_call::{FilterResult, is_list, refuse};
use crate::template::{jinja_number, python_text};
use lazy_regex::{Lazy, Regex, lazy_regex};
use libyaml_safer::{Emitter, Encoding, Event, EventData, MappingStyle, Parser, ScalarStyle, SequenceStyle};
use minijinja::Error;
use minijinja::value::{Value, ValueKind};

/// The plain scalars that are not strings, by the types of yaml.org/type.
static TYPED_SCALAR: Lazy<Regex> = lazy_regex!(
    r"(?x)\A(?:
    (?<null> | ~ | null | Null | NULL )
  | (?<true> yes | Yes | YES | true | True | TRUE | on | On | ON )
  | (?<false> no | No | NO | false | False | FALSE | off | Off | OFF )
  | (?<int> [-+]? (?: 0 | [1-9][0-9_]* ) )
  | (?<float> (?: [-+]? [0-9][0-9_]* \. [0-9_]* | \. [0-9][0-9_]* ) (?: [eE][-+][0-9]+ )? )
  | [-+]? (?: 0b[01_]+ | 0[0-7_]+ | 0x[0-9a-fA-F_]+ | [1-9][0-9_]* (?: :[0-5]?[0-9] )+ )
  | [-+]? [0-9][0-9_]* (?: :[0-5]?[0-9] )+ \. [0-9_]* | [-+]? \. (?: inf | Inf | INF ) | \. (?: nan | NaN | NAN )
  | [0-9]{4}-[0-9]{2}-[0-9]{2}
  | [0-9]{4}-[0-9]{1,2}-[0-9]{1,2} (?: [Tt] | [\x20\t]+ ) [0-9]{1,2}:[0-9]{2}:[0-9]{2} (?: \.[0-9]* )?
    (?: [\x20\t]* (?: Z | [-+][0-9]{1,2} (?: :[0-9]{2} )? ) )?
  | << | =
)\z"
);

/// The options of `yaml.dump`.
pub struct YamlStyle {
    pub indent: i32,
    pub width: i32,
    /// With `None`, only lists and mappings of scalars are written in brackets.
    pub is_flow: Option<bool>,
    pub sorts_keys: bool,
    pub marks_start: bool,
    pub marks_end: bool,
}

impl YamlStyle {
    pub fn write(&self, value: &Value) -> Result<String, Error> {
        let mut events = vec![Event::stream_start(Encoding::Utf8), Event::document_start(None, &[], !self.marks_start)];
        self.add_events(&mut events, value, 0)?;
        events.extend([Event::document_end(!self.marks_end), Event::stream_end()]);
        let mut out = Vec::new();
        let mut emitter = Emitter::new();
        emitter.set_output_string(&mut out);
        emitter.set_unicode(true);
        emitter.set_indent(self.indent);
        emitter.set_width(self.width);
        let written = events.into_iter().try_for_each(|event| emitter.emit(event));
        drop(emitter);
        written
            .ok()
            .and_then(|()| String::from_utf8(out).ok())
            .ok_or_else(|| refuse("the value cannot be written as YAML"))
    }

    fn add_events(&self, events: &mut Vec<Event>, value: &Value, depth: usize) -> Result<(), Error> {
        let is_collection = |value: &Value| value.kind() == ValueKind::Map || is_list(value);
        if !is_collection(value) {
            let is_plain = value.as_str().is_none_or(|text| TYPED_SCALAR.captures(text).is_none());
            events.push(Event::scalar(None, None, &format_scalar(value)?, is_plain, true, ScalarStyle::Plain));
            return Ok(());
        }
        if depth > DEEPEST {
            return Err(refuse("the value is nested too deeply"));
        }
        let mut parts: Vec<Value> = value.try_iter()?.collect();
        if !is_list(value) {
            if self.sorts_keys {
                parts.sort();
            }
            parts = parts.into_iter().flat_map(|key| [key.clone(), value.get_item(&key).unwrap_or_default()]).collect();
        }
        let is_flow = self.is_flow.unwrap_or_else(|| !parts.iter().any(is_collection));
        let (start, end) = if is_list(value) {
            let style = if is_flow { SequenceStyle::Flow } else { SequenceStyle::Block };
            (Event::sequence_start(None, None, true, style), Event::sequence_end())
        } else {
            let style = if is_flow { MappingStyle::Flow } else { MappingStyle::Block };
            (Event::mapping_start(None, None, true, style), Event::mapping_end())
        };
        events.push(start);
        parts.iter().try_for_each(|part| self.add_events(events, part, depth + 1))?;
        events.push(end);
        Ok(())
    }
}

fn format_scalar(value: &Value) -> Result<String, Error> {
    let text = python_text::to_str(value)?;
    Ok(match (value.kind(), jinja_number::to_float(value)) {
        (ValueKind::None, _) => "null".to_owned(),
        (ValueKind::Bool, _) => text.to_lowercase(),
        (_, Some(x)) if !x.is_finite() => text.replace("inf", ".inf").replace("nan", ".nan"),
        (_, Some(_)) if !text.contains('.') => text.replace('e', ".0e"),
        _ => text,
    })
}

/// Reads one document without tags and aliases.
pub fn read_yaml(text: &str) -> FilterResult {
    let (mut parser, mut bytes) = (Parser::new(), text.as_bytes());
    parser.set_input_string(&mut bytes);
    // The items of each open list or mapping, below those of the stream.
    let mut open: Vec<Vec<Value>> = vec![Vec::new()];
    loop {
        let value = match parser.parse().map_err(|_| refuse("`from_yaml` needs valid YAML"))?.data {
            EventData::StreamEnd => break,
            EventData::StreamStart { .. } | EventData::DocumentStart { .. } | EventData::DocumentEnd { .. } => continue,
            EventData::SequenceStart { tag: None, .. } | EventData::MappingStart { tag: None, .. }
                if open.len() < DEEPEST =>
            {
                open.push(Vec::new());
                continue;
            }
            EventData::SequenceEnd => open.pop().unwrap_or_default().into(),
            EventData::MappingEnd => {
                let parts = open.pop().unwrap_or_default();
                Value::from_pairs(parts.as_chunks::<2>().0.iter().map(|[key, item]| (key.clone(), item.clone())))
            }
            EventData::Scalar { tag: None, value, style: ScalarStyle::Plain, .. } => read_plain_scalar(&value)?,
            EventData::Scalar { tag: None, value, .. } => value.into(),
            _ => return Err(refuse("`from_yaml` reads no tags, aliases or deeply nested values")),
        };
        open.last_mut().into_iter().for_each(|items| items.push(value.clone()));
    }
    match open.concat().as_slice() {
        [] => Ok(Value::from(())),
        [one] => Ok(one.clone()),
        _ => Err(refuse("`from_yaml` needs one document")),
    }
}

fn read_plain_scalar(text: &str) -> FilterResult {
    let Some(typed) = TYPED_SCALAR.captures(text) else { return Ok(text.into()) };
    let (is, digits) = (|name: &str| typed.name(name).is_some(), text.replace('_', ""));
    let value = match () {
        () if is("null") => Some(Value::from(())),
        () if is("true") || is("false") => Some(is("true").into()),
        () if is("int") => digits.parse::<i64>().ok().map(Value::from),
        () if is("float") => digits.parse::<f64>().ok().map(Value::from),
        () => digits.strip_prefix('0').and_then(|octal| i64::from_str_radix(octal, 8).ok()).map(Value::from),
    };
    value.ok_or_else(|| refuse("`from_yaml` reads no dates, times or unusual numbers"))
}
