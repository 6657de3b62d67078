//! The schema as JSON Schema, so that editors complete and check the data files.

use super::{IpVersion, Schema, SchemaField, SchemaFields, SchemaRange, SchemaType};
use suil_base::core::PlainValue;
use suil_base::data::editor_schema;

impl Schema {
    /// Returns the schema of the module's data (JSON Schema 2020-12).
    pub fn to_json_schema(&self) -> PlainValue {
        self.match_keys_by_kind(to_json_object(&self.fields))
    }
}

fn to_json_object(fields: &SchemaFields) -> PlainValue {
    let mut out = PlainValue::from_iter([("type", PlainValue::from("object"))]);
    out.set(
        "properties",
        fields.iter().map(|(name, field)| (name.as_str(), to_json_property(field))).collect::<PlainValue>(),
    );
    let required: Vec<PlainValue> =
        fields.iter().filter(|(_, f)| is_required(f)).map(|(name, _)| PlainValue::from(name)).collect();
    if !required.is_empty() {
        out.set("required", required);
    }
    out.set("additionalProperties", false);
    out
}

/// True if the data must have the field.
pub(super) fn is_required(field: &SchemaField) -> bool {
    let complete =
        matches!(&field.kind, SchemaType::Object(fields) if !fields.values().any(|field| is_required(field)));
    !field.optional && field.default.is_none() && !complete
}

fn to_json_property(field: &SchemaField) -> PlainValue {
    let mut out = to_json_type(&field.kind);
    // A layer may leave a key to higher layers, so an optional field may be null.
    if field.optional && !matches!(field.kind, SchemaType::Any { .. }) {
        out = PlainValue::from_iter([("anyOf", PlainValue::from(vec![out, build_type_schema("null")]))]);
    }
    add_description(out, field)
}

/// Adds the description and default of a field to the schema of its values.
pub(super) fn add_description(mut out: PlainValue, field: &SchemaField) -> PlainValue {
    if let Some(doc) = &field.doc {
        out.set("description", doc.as_str());
    }
    if let Some(default) = &field.default {
        out.set("default", default.clone());
    }
    out
}

fn to_json_type(kind: &SchemaType) -> PlainValue {
    match kind {
        SchemaType::Any { .. } | SchemaType::Variables => PlainValue::map(),
        SchemaType::Text => {
            to_json_type(&SchemaType::String { pattern: None, length: SchemaRange { min: None, max: None } })
        }
        SchemaType::OneOrList { item, list } => editor_schema::any_of([to_json_property(item), to_json_property(list)]),
        SchemaType::Network => build_pattern_schema("^[0-9a-fA-F:.]+(/[0-9]{1,3})?$"),
        SchemaType::Bool => build_type_schema("boolean"),
        SchemaType::Int(range) => add_range(build_type_schema("integer"), range, "minimum", "maximum"),
        SchemaType::Float(range) => add_range(build_type_schema("number"), range, "minimum", "maximum"),
        SchemaType::Port => add_range(
            build_type_schema("integer"),
            &SchemaRange { min: Some(1), max: Some(65535) },
            "minimum",
            "maximum",
        ),
        // A string field keeps the source text, so an unquoted `1.10` or `no` is valid.
        SchemaType::String { pattern, length } => {
            let types = ["string", "number", "boolean"].into_iter().map(PlainValue::from).collect::<PlainValue>();
            let mut out = add_range(PlainValue::from_iter([("type", types)]), length, "minLength", "maxLength");
            if let Some(pattern) = pattern {
                out.set("pattern", pattern.as_str());
            }
            out
        }
        SchemaType::Enum(choices) => PlainValue::from_iter([("enum", PlainValue::from(choices.clone()))]),
        SchemaType::List { item, length, unique } => {
            let mut out = add_range(build_type_schema("array"), length, "minItems", "maxItems");
            out.set("items", to_json_property(item));
            if *unique {
                out.set("uniqueItems", true);
            }
            out
        }
        SchemaType::Map { key, value } => {
            let mut out = build_type_schema("object");
            out.set("additionalProperties", to_json_property(value));
            if let Some(key) = key {
                out.set("propertyNames", to_json_property(key));
            }
            out
        }
        SchemaType::Object(fields) => to_json_object(fields),
        SchemaType::Secret => {
            let mut out = build_type_schema("string");
            out.set("description", "a secret, `!ENC[…]`");
            out
        }
        SchemaType::Path => build_pattern_schema("^/"),
        SchemaType::Hostname => build_format_schema("hostname"),
        SchemaType::Host => build_any_format_schema(&["hostname", "ipv4", "ipv6"]),
        SchemaType::Mode => {
            let mut out =
                PlainValue::from_iter([("type", ["string", "integer"].into_iter().map(PlainValue::from).collect())]);
            out.set("pattern", "^(0o)?[0-7]{1,5}$");
            out
        }
        SchemaType::Ip(IpVersion::V4) => build_format_schema("ipv4"),
        SchemaType::Ip(IpVersion::V6) => build_format_schema("ipv6"),
        SchemaType::Ip(IpVersion::Any) => build_any_format_schema(&["ipv4", "ipv6"]),
        SchemaType::Cidr(_) => build_pattern_schema("^[0-9a-fA-F:.]+/[0-9]{1,3}$"),
    }
}

fn build_type_schema(name: &str) -> PlainValue {
    PlainValue::from_iter([("type", PlainValue::from(name))])
}

fn build_format_schema(name: &str) -> PlainValue {
    PlainValue::from_iter([("type", PlainValue::from("string")), ("format", PlainValue::from(name))])
}

fn build_any_format_schema(names: &[&str]) -> PlainValue {
    PlainValue::from_iter([("anyOf", PlainValue::List(names.iter().map(|name| build_format_schema(name)).collect()))])
}

fn build_pattern_schema(pattern: &str) -> PlainValue {
    PlainValue::from_iter([("type", PlainValue::from("string")), ("pattern", PlainValue::from(pattern))])
}

fn add_range<T: Copy + Into<PlainValue>>(
    mut out: PlainValue,
    range: &SchemaRange<T>,
    min: &str,
    max: &str,
) -> PlainValue {
    if let Some(value) = range.min {
        out.set(min, value);
    }
    if let Some(value) = range.max {
        out.set(max, value);
    }
    out
}
