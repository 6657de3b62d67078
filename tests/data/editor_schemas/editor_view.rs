//! Reads a data file as the YAML language server does: YAML 1.2, with tags ignored.

use std::path::Path;
use suil_base::core::PlainValue;
use suil_base::data::{
    ResolvedScalar, TaggedValue, YamlKind, YamlScalar, YamlValue, load_data_file, tagged_value::TaggedContent,
};

/// # Panics
/// suil itself must refuse the text.
pub fn seen(text: &str) -> PlainValue {
    let file = load_data_file(Path::new("file.yaml"), text.as_bytes())
        .unwrap_or_else(|problems| panic!("{problems:?}\n{text}"));
    file.map_or_else(PlainValue::map, |file| tagged(&file))
}

fn tagged(value: &TaggedValue) -> PlainValue {
    match &value.content {
        // A tagged scalar is text.
        TaggedContent::Plain(YamlValue { kind: YamlKind::Scalar(scalar), .. }) if value.tag.is_some() => {
            PlainValue::from(&*scalar.text)
        }
        TaggedContent::Plain(value) => plain(value),
        TaggedContent::List(list) => list.iter().map(tagged).collect(),
        TaggedContent::Map(map) => map.iter().map(|(key, member)| (&**key, tagged(&member.value))).collect(),
        TaggedContent::Nothing => PlainValue::from(""),
    }
}

fn plain(value: &YamlValue) -> PlainValue {
    match &value.kind {
        YamlKind::Scalar(scalar) => of(scalar),
        YamlKind::List(list) => list.iter().map(plain).collect(),
        YamlKind::Map(map) => map.iter().map(|(key, entry)| (&**key, plain(&entry.value))).collect(),
        YamlKind::Secret(cipher) => PlainValue::from(vec![PlainValue::from(&cipher.base64)]),
        YamlKind::Lookup(lookup) => PlainValue::from_iter([("field", PlainValue::from(&lookup.field))]),
    }
}

fn of(scalar: &YamlScalar) -> PlainValue {
    match scalar.resolved {
        ResolvedScalar::Null => PlainValue::Null,
        ResolvedScalar::Bool(flag) if matches!(&*scalar.text.to_lowercase(), "true" | "false") => {
            PlainValue::from(flag)
        }
        ResolvedScalar::Int(number) => PlainValue::from(number),
        ResolvedScalar::Float(number) => PlainValue::from(number),
        ResolvedScalar::Bool(_) | ResolvedScalar::Str => PlainValue::from(&*scalar.text),
    }
}
