//! Plain values: what facts, records, module configs and answers are made of. No places, no secrets, no tags.

use super::PlainList;
use indexmap::IndexMap;
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::ser::{SerializeMap, SerializeSeq};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A JSON value that keeps the order of mappings. Used instead of `serde_json::Value`, whose numbers change when
/// another serializer writes them.
#[derive(Clone, PartialEq, Debug, Default)]
pub enum PlainValue {
    #[default]
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Str(String),
    List(PlainList),
    Map(IndexMap<String, PlainValue>),
}

impl PlainValue {
    pub fn map() -> PlainValue {
        PlainValue::Map(IndexMap::new())
    }

    /// A map whose values are all text.
    pub fn from_texts<'a>(entries: impl IntoIterator<Item = (&'a str, &'a str)>) -> PlainValue {
        entries.into_iter().map(|(key, text)| (key, PlainValue::from(text))).collect()
    }

    /// Returns the JSON form of a type that derives it. What JSON cannot say becomes nothing.
    pub fn from_serialize(value: &impl Serialize) -> PlainValue {
        serde_json::to_value(value).map(PlainValue::from_json_value).unwrap_or_default()
    }

    /// Not generic, so that it is compiled once, in this crate, which is optimised for speed.
    fn from_json_value(value: serde_json::Value) -> PlainValue {
        PlainValue::deserialize(value).unwrap_or_default()
    }

    /// The value of `key`, if this is a mapping that has it.
    pub fn get(&self, key: &str) -> Option<&PlainValue> {
        match self {
            PlainValue::Map(map) => map.get(key),
            _ => None,
        }
    }

    /// The items of the list at `key`; none if there is no such list.
    pub fn get_list(&self, key: &str) -> &[PlainValue] {
        self.get(key).and_then(PlainValue::as_list).unwrap_or_default()
    }

    /// Walks a path of keys (and of list indexes written as numbers).
    pub fn get_path(&self, path: &[&str]) -> Option<&PlainValue> {
        path.iter().try_fold(self, |value, key| match value {
            PlainValue::Map(map) => map.get(*key),
            PlainValue::List(list) => key.parse::<usize>().ok().and_then(|i| list.get(i)),
            _ => None,
        })
    }

    /// Sets `key`. A value that is not a mapping becomes one first.
    pub fn set(&mut self, key: impl Into<String>, value: impl Into<PlainValue>) {
        if !matches!(self, PlainValue::Map(_)) {
            *self = PlainValue::map();
        }
        if let PlainValue::Map(map) = self {
            map.insert(key.into(), value.into());
        }
    }

    /// Calls `visit` with each text in the value, but not with the keys.
    pub fn visit_texts(&mut self, visit: &mut dyn FnMut(&mut String)) {
        match self {
            PlainValue::Str(text) => visit(text),
            PlainValue::List(items) => items.iter_mut().for_each(|item| item.visit_texts(visit)),
            PlainValue::Map(map) => map.values_mut().for_each(|item| item.visit_texts(visit)),
            _ => {}
        }
    }

    pub fn as_str(&self) -> Option<&str> {
        match self {
            PlainValue::Str(text) => Some(text),
            _ => None,
        }
    }

    pub fn as_bool(&self) -> Option<bool> {
        match self {
            PlainValue::Bool(b) => Some(*b),
            _ => None,
        }
    }

    pub fn as_int(&self) -> Option<i64> {
        match self {
            PlainValue::Int(n) => Some(*n),
            _ => None,
        }
    }

    pub fn as_list(&self) -> Option<&[PlainValue]> {
        match self {
            PlainValue::List(list) => Some(list),
            _ => None,
        }
    }

    pub fn as_map(&self) -> Option<&IndexMap<String, PlainValue>> {
        match self {
            PlainValue::Map(map) => Some(map),
            _ => None,
        }
    }

    pub fn is_null(&self) -> bool {
        matches!(self, PlainValue::Null)
    }

    /// The name of the type in messages.
    pub fn type_name(&self) -> &'static str {
        match self {
            PlainValue::Null => "nothing",
            PlainValue::Bool(_) => "a boolean",
            PlainValue::Int(_) => "a whole number",
            PlainValue::Float(_) => "a number",
            PlainValue::Str(_) => "a string",
            PlainValue::List(_) => "a list",
            PlainValue::Map(_) => "a mapping",
        }
    }

    /// Reads one YAML document as a program wrote it: `true` and `false` are its only booleans, so that a key `n` of
    /// facts stays one. Data files, which people write, are read by `crate::data`.
    ///
    /// # Errors
    /// The parser's message in one line, with line and column.
    pub fn from_yaml(text: &str) -> Result<PlainValue, String> {
        let options = serde_saphyr::options! { strict_booleans: true, with_snippet: false };
        serde_saphyr::from_str_with_options(text, options).map_err(|e| {
            let words = e.to_string();
            words.lines().next().unwrap_or_default().trim_start_matches("error: ").to_owned()
        })
    }

    /// Writes a YAML document that YAML 1.1 and 1.2 readers read alike.
    pub fn to_yaml(&self) -> String {
        super::plain_yaml::write_document(self)
    }

    /// Reads one JSON document.
    ///
    /// # Errors
    /// The parser's message, with line and column.
    pub fn from_json(text: &str) -> Result<PlainValue, String> {
        serde_json::from_str(text).map_err(|e| e.to_string())
    }

    /// Writes JSON with two blanks of indent and no newline at the end.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).unwrap_or_default()
    }

    /// Writes JSON on one line.
    pub fn to_json_line(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }
}

macro_rules! from {
    ($($type:ty => |$x:ident| $make:expr),* $(,)?) => {
        $(impl From<$type> for PlainValue {
            fn from($x: $type) -> PlainValue { $make }
        })*
    };
}

from! {
    bool => |x| PlainValue::Bool(x),
    i64 => |x| PlainValue::Int(x),
    i32 => |x| PlainValue::Int(x.into()),
    u32 => |x| PlainValue::Int(x.into()),
    usize => |x| PlainValue::Int(x as i64),
    u64 => |x| PlainValue::Int(x as i64),
    f64 => |x| PlainValue::Float(x),
    &str => |x| PlainValue::Str(x.to_owned()),
    &String => |x| PlainValue::Str(x.clone()),
    String => |x| PlainValue::Str(x),
    Vec<PlainValue> => |x| PlainValue::List(PlainList::Owned(x)),
    IndexMap<String, PlainValue> => |x| PlainValue::Map(x),
}

impl<T: Into<PlainValue>> From<Option<T>> for PlainValue {
    fn from(value: Option<T>) -> PlainValue {
        value.map_or(PlainValue::Null, Into::into)
    }
}

impl<K: Into<String>> FromIterator<(K, PlainValue)> for PlainValue {
    fn from_iter<I: IntoIterator<Item = (K, PlainValue)>>(pairs: I) -> PlainValue {
        PlainValue::Map(pairs.into_iter().map(|(k, v)| (k.into(), v)).collect())
    }
}

impl FromIterator<PlainValue> for PlainValue {
    fn from_iter<I: IntoIterator<Item = PlainValue>>(items: I) -> PlainValue {
        PlainValue::List(items.into_iter().collect())
    }
}

impl Serialize for PlainValue {
    fn serialize<S: Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        match self {
            PlainValue::Null => s.serialize_unit(),
            PlainValue::Bool(b) => s.serialize_bool(*b),
            PlainValue::Int(n) => s.serialize_i64(*n),
            PlainValue::Float(x) => s.serialize_f64(*x),
            PlainValue::Str(text) => s.serialize_str(text),
            PlainValue::List(list) => {
                let mut seq = s.serialize_seq(Some(list.len()))?;
                for item in list {
                    seq.serialize_element(item)?;
                }
                seq.end()
            }
            PlainValue::Map(map) => {
                let mut out = s.serialize_map(Some(map.len()))?;
                for (key, value) in map {
                    out.serialize_entry(key, value)?;
                }
                out.end()
            }
        }
    }
}

impl<'de> Deserialize<'de> for PlainValue {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<PlainValue, D::Error> {
        struct PlainVisitor;
        impl<'de> Visitor<'de> for PlainVisitor {
            type Value = PlainValue;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a value")
            }

            fn visit_unit<E>(self) -> Result<PlainValue, E> {
                Ok(PlainValue::Null)
            }

            fn visit_none<E>(self) -> Result<PlainValue, E> {
                Ok(PlainValue::Null)
            }

            fn visit_some<D: Deserializer<'de>>(self, d: D) -> Result<PlainValue, D::Error> {
                PlainValue::deserialize(d)
            }

            fn visit_bool<E>(self, b: bool) -> Result<PlainValue, E> {
                Ok(PlainValue::Bool(b))
            }

            fn visit_i64<E>(self, n: i64) -> Result<PlainValue, E> {
                Ok(PlainValue::Int(n))
            }

            fn visit_u64<E>(self, n: u64) -> Result<PlainValue, E> {
                Ok(i64::try_from(n).map_or(PlainValue::Float(n as f64), PlainValue::Int))
            }

            fn visit_f64<E>(self, x: f64) -> Result<PlainValue, E> {
                Ok(PlainValue::Float(x))
            }

            fn visit_str<E>(self, text: &str) -> Result<PlainValue, E> {
                Ok(PlainValue::Str(text.to_owned()))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<PlainValue, A::Error> {
                let mut list = Vec::new();
                while let Some(item) = seq.next_element()? {
                    list.push(item);
                }
                Ok(PlainValue::from(list))
            }

            fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<PlainValue, A::Error> {
                let mut map = IndexMap::new();
                while let Some((key, value)) = access.next_entry::<PlainKey, PlainValue>()? {
                    // serde_json writes a float of arbitrary precision as a mapping of this one key.
                    if key.0 == "$serde_json::private::Number"
                        && let PlainValue::Str(digits) = &value
                    {
                        return Ok(digits.parse().map_or(PlainValue::Null, PlainValue::Float));
                    }
                    map.insert(key.0, value);
                }
                Ok(PlainValue::Map(map))
            }
        }
        d.deserialize_any(PlainVisitor)
    }
}

/// A key of a mapping, as text, whatever its type was.
struct PlainKey(String);

impl<'de> Deserialize<'de> for PlainKey {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<PlainKey, D::Error> {
        let text = match PlainValue::deserialize(d)? {
            PlainValue::Str(text) => text,
            PlainValue::Int(n) => n.to_string(),
            PlainValue::Bool(b) => b.to_string(),
            PlainValue::Float(x) => x.to_string(),
            _ => return Err(serde::de::Error::custom("expected a plain key")),
        };
        Ok(PlainKey(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_survive_every_serializer() {
        {
            let text = "[1,1.5,\"x\",null,true,{\"a\":-3}]";
            let value = PlainValue::from_json(text).expect("json");
            assert_eq!(value.to_json_line(), text);
            assert_eq!(PlainValue::from_yaml(&value.to_yaml()).expect("yaml"), value);
        }
    }

    #[test]
    fn derived_json_keeps_the_order_of_fields_and_the_kinds_of_numbers() {
        #[derive(Serialize)]
        struct Row {
            z: i64,
            a: f64,
            list: Vec<Option<&'static str>>,
            inner: PlainValue,
        }
        let inner = PlainValue::from_iter([("n", PlainValue::Float(2.0)), ("b", PlainValue::Int(-1))]);
        let row = PlainValue::from_serialize(&Row { z: 1, a: 1.0, list: vec![Some("x"), None], inner });
        assert_eq!(row.to_json_line(), r#"{"z":1,"a":1.0,"list":["x",null],"inner":{"n":2.0,"b":-1}}"#);
    }

    /// Output of commands on a node is stored this way.
    #[test]
    fn every_text_survives_yaml() {
        let odd = [
            "\u{7f}",
            "\u{85}",
            "a\u{2028}b",
            "\u{feff}x",
            "\u{0}",
            "\u{1b}[31m",
            "\u{fffe}",
            "\r",
            "a\r\nb\n",
            " \n x\n\n",
            "\t",
            "x\t\n",
        ];
        for text in
            odd.iter().map(|text| (*text).to_owned()).chain((0..0x110).filter_map(char::from_u32).map(String::from))
        {
            for text in [
                text.clone(),
                format!("{text}\nend"),
                format!("begin\n{text}"),
                format!("{text}\n"),
                format!("a {text}"),
            ] {
                let value = PlainValue::from_iter([
                    ("k", PlainValue::from(vec![PlainValue::from(&text)])),
                    (&*text, PlainValue::Null),
                ]);
                let yaml = value.to_yaml();
                assert_eq!(PlainValue::from_yaml(&yaml).as_ref(), Ok(&value), "{text:?}\n{yaml}");
            }
        }
    }

    #[test]
    fn strings_that_yaml_1_1_would_read_as_something_else_are_quoted() {
        for word in [
            "yes",
            "no",
            "on",
            "off",
            "y",
            "n",
            "~",
            "null",
            "0644",
            "1e3",
            "2001-12-14",
            "1:30",
            "",
            "1_000",
            "0x1f",
            "0b1",
            "=",
            "<<",
            "1.5",
            ".inf",
            "2026-11-30T02:54:46Z",
        ] {
            let yaml = PlainValue::from_iter([("k", PlainValue::from(word))]).to_yaml();
            assert!(yaml.contains(['\'', '"']), "{word} is written as {yaml}");
        }
    }
}
