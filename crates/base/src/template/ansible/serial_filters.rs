//! Ansible's filters that write, read and query JSON and YAML.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult};
use super::json_query::query_value;
use super::yaml_text::{YamlStyle, read_yaml};
use crate::core::PlainValue;
use crate::template::to_template_value;
use crate::template::tojson_filter::JsonStyle;
use minijinja::State;

pub const FILTERS: &[FilterDefinition] = &[
    ("to_json to_nice_json", "indent sort_keys ensure_ascii separators", write_json),
    ("to_yaml to_nice_yaml", "indent default_flow_style width sort_keys explicit_start explicit_end", write_yaml),
    ("from_json", "", |_, call| {
        Ok(to_template_value(
            &PlainValue::from_json(call.input_string()?).map_err(|_| call.refuse("needs valid JSON"))?,
        ))
    }),
    ("from_yaml", "", |_, call| call.input.as_str().map_or_else(|| Ok(call.input.clone()), read_yaml)),
    ("json_query community.general.json_query", "expr", |_, call| query_value(call)),
];

/// The widest indent.
const WIDEST: usize = 64;

fn write_json(_: &mut State, call: &FilterCall) -> FilterResult {
    let is_nice = call.name == "to_nice_json";
    let separators = match call.get("separators").map(|pair| call.list_items(pair)).transpose()?.as_deref() {
        _ if is_nice => Some((",".to_owned(), ": ".to_owned())),
        Some([after_item, after_key]) => Some((after_item.to_string(), after_key.to_string())),
        Some(_) => return Err(call.refuse("needs two `separators`")),
        None => None,
    };
    let indent = call.count("indent")?.or((is_nice && call.find("indent").is_none()).then_some(4));
    if indent > Some(WIDEST) {
        return Err(call.refuse("has too large an `indent`"));
    }
    let (sorts_keys, is_ascii) = (call.flag("sort_keys", is_nice), call.flag("ensure_ascii", true));
    Ok(JsonStyle { indent, sorts_keys, is_ascii, escaped: "", separators }.write(&call.input)?.into())
}

fn write_yaml(_: &mut State, call: &FilterCall) -> FilterResult {
    let is_nice = call.name == "to_nice_yaml";
    let number = |name: &str| call.count(name).map(|count| count.map(|count| i32::try_from(count).unwrap_or(i32::MAX)));
    let style = YamlStyle {
        indent: number("indent")?.unwrap_or(if is_nice { 4 } else { 2 }),
        width: number("width")?.unwrap_or(80),
        is_flow: match call.find("default_flow_style") {
            Some(style) => (!style.is_none()).then(|| style.is_true()),
            None => is_nice.then_some(false),
        },
        sorts_keys: call.flag("sort_keys", true),
        marks_start: call.flag("explicit_start", false),
        marks_end: call.flag("explicit_end", false),
    };
    Ok(style.write(&call.input)?.into())
}
