//! The tree that data files become.

use super::merge::DeferredMerge;
use crate::core::{Place, PlainValue};
use indexmap::IndexMap;
use std::sync::Arc;

/// A value and its place. Cloning is cheap: the content is shared.
#[derive(Clone, Debug)]
pub struct YamlValue {
    pub kind: YamlKind,
    pub place: Place,
}

#[derive(Clone, Debug)]
pub enum YamlKind {
    Scalar(YamlScalar),
    List(Arc<Vec<YamlValue>>),
    Map(Arc<YamlMap>),
    /// `!ENC[…]` or `!SECRET_FROM`, not revealed.
    Secret(Arc<Ciphertext>),
    /// `!LOOKUP {…}`, `!VALUE`, `!TEXT`, `!FILE` or `!CODE`, not expanded.
    Lookup(Arc<LookupQuery>),
}

/// A mapping in the order of its first writing.
pub type YamlMap = IndexMap<Arc<str>, YamlEntry>;

/// A value of a mapping, with the place of its key.
#[derive(Clone, Debug)]
pub struct YamlEntry {
    pub key: Place,
    pub value: YamlValue,
}

/// A scalar: its value in YAML 1.1, and its text, which a schema may interpret differently.
#[derive(Clone, Debug)]
pub struct YamlScalar {
    /// The source text, without quotes and with escapes resolved.
    pub text: Arc<str>,
    /// False if the scalar is in quotes or a block: then it is always a string.
    pub plain: bool,
    pub resolved: ResolvedScalar,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum ResolvedScalar {
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Str,
}

/// A secret that is not revealed: its ciphertext, or its key in a store.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Ciphertext {
    /// The base64 between `!ENC[` and `]`, white space removed. For the other forms, a digest that identifies them.
    pub base64: String,
    /// Empty unless the secret is a `!TEXT` with a secret in it.
    pub parts: Vec<TextPart>,
    /// Set for `!SECRET_FROM`.
    pub stored: Option<StoredSecret>,
    /// Set for a sensitive output that this run has read from Terraform. It exists only in memory.
    pub known: Option<Arc<super::Plaintext>>,
    /// True for a password that the data has in plain text. Only its field is hidden, since it is often a common word.
    pub is_written_in_clear: bool,
}

/// The address of a secret in one of the workspace's `secret_stores`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct StoredSecret {
    pub store: String,
    pub key: String,
    pub field: Option<String>,
}

/// A part of a `!TEXT`, with its value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TextPart {
    Plain(String),
    Secret(Arc<Ciphertext>),
    /// A secret in a command. Unless it `can_be_quoted` at its place, it must have no special characters.
    ShellWord {
        cipher: Arc<Ciphertext>,
        can_be_quoted: bool,
    },
}

impl TextPart {
    pub fn cipher(&self) -> Option<&Ciphertext> {
        match self {
            TextPart::Plain(_) => None,
            TextPart::Secret(cipher) | TextPart::ShellWord { cipher, .. } => Some(cipher),
        }
    }
}

/// A parsed `!LOOKUP`, `!VALUE`, `!TEXT`, `!FILE` or `!CODE`.
#[derive(Clone, PartialEq, Debug)]
pub struct LookupQuery {
    /// The dotted path to read on each node, or the text after another tag. With `fields`, their paths for messages.
    pub field: String,
    /// The keys of each item, with their dotted paths. Empty for a lookup of one `field`.
    pub fields: Vec<(String, String)>,
    /// Dotted paths whose values a node must share with the reader.
    pub same: Vec<String>,
    /// A glob over node names.
    pub nodes: String,
    /// A node must have one of them. Empty: any node.
    pub roles: Vec<String>,
    /// A node must have one of them. Empty: any node.
    pub modules: Vec<String>,
    /// `where`: keys of node files such as `site`, each with the groups of which a node must be in one.
    pub groups: Vec<(String, Vec<String>)>,
    /// A node must be in one of them, unless one is `all`. Empty: the environment of the reader.
    pub environments: Vec<String>,
    pub ip: Option<IpFilter>,
    /// Checked when the file is loaded: `{value}`, `{node}`, `{role}`, `{{` and `}}` only.
    pub format: Option<String>,
    pub self_: SelfInclusion,
    pub from: LookupSource,
    /// If false, a lookup that finds nothing gives an empty list.
    pub required: bool,
    /// The result is the value itself instead of a list.
    pub one: bool,
    /// Set if the marker combines a `!CODE` with the value of another layer.
    pub merge: Option<Box<DeferredMerge>>,
}

impl LookupQuery {
    /// The query of a tag that reads no other node.
    pub fn of_own_node(from: LookupSource, field: String) -> LookupQuery {
        LookupQuery {
            field,
            fields: Vec::new(),
            same: Vec::new(),
            nodes: "*".to_owned(),
            roles: Vec::new(),
            modules: Vec::new(),
            groups: Vec::new(),
            environments: Vec::new(),
            ip: None,
            format: None,
            self_: SelfInclusion::Only,
            from,
            required: true,
            one: true,
            merge: None,
        }
    }

    /// The tag and the field, for output: `!LOOKUP nginx.port`.
    pub fn to_marker(&self) -> String {
        match self.from {
            LookupSource::Code => format!("!CODE {}", Vec::from_iter(self.field.lines().map(str::trim)).join(" ")),
            _ => format!("{} {}", self.from.tag(), self.field),
        }
    }

    /// The two values of [`LookupQuery::merge`]; empty for any other marker.
    pub fn list_merged_parts(&self) -> &[YamlValue] {
        self.merge.as_ref().map_or(&[], |merge| &merge.parts)
    }

    /// True for `!LOOKUP`.
    pub fn reads_other_nodes(&self) -> bool {
        matches!(self.from, LookupSource::Data | LookupSource::Facts)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IpFilter {
    V4,
    V6,
    Any,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SelfInclusion {
    Include,
    Exclude,
    Only,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LookupSource {
    Data,
    Facts,
    /// `!VALUE`: the final data of the same node, with the defaults of its modules.
    OwnValue,
    /// `!TEXT`: a text with such values in it.
    Text,
    /// `!FILE`: a file of the workspace.
    File,
    /// `!CODE`: a Starlark expression over the values that `!VALUE` can read.
    Code,
}

impl LookupSource {
    pub fn tag(self) -> &'static str {
        match self {
            LookupSource::Data | LookupSource::Facts => "!LOOKUP",
            LookupSource::OwnValue => "!VALUE",
            LookupSource::Text => "!TEXT",
            LookupSource::File => "!FILE",
            LookupSource::Code => "!CODE",
        }
    }
}

impl YamlValue {
    pub fn map(&self) -> Option<&YamlMap> {
        match &self.kind {
            YamlKind::Map(map) => Some(map),
            _ => None,
        }
    }

    pub fn list(&self) -> Option<&[YamlValue]> {
        match &self.kind {
            YamlKind::List(list) => Some(list),
            _ => None,
        }
    }

    pub fn scalar(&self) -> Option<&YamlScalar> {
        match &self.kind {
            YamlKind::Scalar(scalar) => Some(scalar),
            _ => None,
        }
    }

    /// The value of `key`, if this is a mapping that has it.
    pub fn get(&self, key: &str) -> Option<&YamlValue> {
        self.map()?.get(key).map(|entry| &entry.value)
    }

    /// The text of a scalar that is neither null nor of another type than string.
    pub fn as_str(&self) -> Option<&str> {
        self.scalar().filter(|s| s.resolved == ResolvedScalar::Str).map(|s| &*s.text)
    }

    /// True if `test` holds for the value or for one inside it.
    pub fn any(&self, test: &dyn Fn(&YamlKind) -> bool) -> bool {
        test(&self.kind)
            || match &self.kind {
                YamlKind::List(list) => list.iter().any(|item| item.any(test)),
                YamlKind::Map(map) => map.values().any(|entry| entry.value.any(test)),
                YamlKind::Lookup(marker) => marker.list_merged_parts().iter().any(|part| part.any(test)),
                _ => false,
            }
    }

    /// True if the value is a secret, or contains one.
    pub fn has_secret(&self) -> bool {
        self.any(&|kind| matches!(kind, YamlKind::Secret(_)))
    }

    /// The value itself, or for a `!CODE` that waits to be merged the values of all its layers.
    pub fn list_layer_values(&self) -> Vec<&YamlValue> {
        match self.as_code().and_then(|code| code.merge.as_ref()) {
            Some(merge) => merge.parts.iter().flat_map(YamlValue::list_layer_values).collect(),
            None => vec![self],
        }
    }

    /// The marker, if the value is a `!CODE`.
    pub fn as_code(&self) -> Option<&Arc<LookupQuery>> {
        match &self.kind {
            YamlKind::Lookup(marker) if marker.from == LookupSource::Code => Some(marker),
            _ => None,
        }
    }

    /// The name of the type in messages.
    pub fn type_name(&self) -> &'static str {
        match &self.kind {
            YamlKind::Scalar(s) => match s.resolved {
                ResolvedScalar::Null => "nothing",
                ResolvedScalar::Bool(_) => "a boolean",
                ResolvedScalar::Int(_) => "a whole number",
                ResolvedScalar::Float(_) => "a number",
                ResolvedScalar::Str => "a string",
            },
            YamlKind::List(_) => "a list",
            YamlKind::Map(_) => "a mapping",
            YamlKind::Secret(_) => "a secret",
            YamlKind::Lookup(_) => "a lookup",
        }
    }

    /// A value without places of its own, such as a fact or a default, at `place`.
    pub fn from_plain_value(value: &PlainValue, place: Place) -> YamlValue {
        let scalar =
            |text: String, resolved| YamlKind::Scalar(YamlScalar { text: text.into(), plain: false, resolved });
        let kind = match value {
            PlainValue::Null => scalar(String::new(), ResolvedScalar::Null),
            PlainValue::Bool(b) => scalar(b.to_string(), ResolvedScalar::Bool(*b)),
            PlainValue::Int(n) => scalar(n.to_string(), ResolvedScalar::Int(*n)),
            PlainValue::Float(x) => scalar(x.to_string(), ResolvedScalar::Float(*x)),
            PlainValue::Str(text) => scalar(text.clone(), ResolvedScalar::Str),
            PlainValue::List(list) => {
                YamlKind::List(Arc::new(list.iter().map(|item| YamlValue::from_plain_value(item, place)).collect()))
            }
            PlainValue::Map(map) => {
                let entry = |(key, item): (&String, &PlainValue)| {
                    let value = YamlValue::from_plain_value(item, place);
                    (Arc::from(key.as_str()), YamlEntry { key: place, value })
                };
                YamlKind::Map(Arc::new(map.iter().map(entry).collect()))
            }
        };
        YamlValue { kind, place }
    }

    /// Returns the tree without places. `secret` returns the placeholder of a secret. A lookup that is not resolved yet
    /// becomes the text `!LOOKUP <field>` or `!VALUE <field>`.
    pub fn to_plain_value(&self, secret: &mut dyn FnMut(&Ciphertext, Place) -> PlainValue) -> PlainValue {
        match &self.kind {
            YamlKind::Scalar(s) => s.to_plain_value(),
            YamlKind::List(list) => list.iter().map(|item| item.to_plain_value(secret)).collect(),
            YamlKind::Map(map) => map.iter().map(|(k, e)| (k.to_string(), e.value.to_plain_value(secret))).collect(),
            YamlKind::Secret(cipher) => secret(cipher, self.place),
            YamlKind::Lookup(lookup) => PlainValue::Str(lookup.to_marker()),
        }
    }
}

impl YamlEntry {
    /// Adds the entry to a mapping. If `key` is taken, it gets a number, as in `file /a #2`.
    pub fn add_with_free_key(self, key: &str, map: &mut YamlMap) {
        let mut free_key = key.to_owned();
        while map.contains_key(free_key.as_str()) {
            free_key = format!("{free_key} #{}", map.len() + 1);
        }
        map.insert(free_key.into(), self);
    }
}

impl YamlScalar {
    /// True for a number that would be printed differently than it is written, such as `0644` or `1.10`.
    pub fn is_unusual_number(&self) -> bool {
        match self.resolved {
            ResolvedScalar::Int(number) => number.to_string() != *self.text,
            // A fact has no text of its own.
            ResolvedScalar::Float(number) => self.plain && format!("{number:?}") != *self.text,
            _ => false,
        }
    }

    pub fn to_plain_value(&self) -> PlainValue {
        match self.resolved {
            ResolvedScalar::Null => PlainValue::Null,
            ResolvedScalar::Bool(b) => PlainValue::Bool(b),
            ResolvedScalar::Int(n) => PlainValue::Int(n),
            ResolvedScalar::Float(x) => PlainValue::Float(x),
            ResolvedScalar::Str => PlainValue::Str(self.text.to_string()),
        }
    }
}
