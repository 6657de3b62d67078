//! Values of Ansible's files, with their lines.

use super::expression::is_template;
use std::rc::Rc;
use suil_base::core::PlainValue;

/// A value in an inventory or a file of variables.
#[derive(Clone, PartialEq, Debug)]
pub struct AnsibleValue {
    pub kind: AnsibleValueKind,
    /// From 1.
    pub line: usize,
    /// Set for a part that was merged in from another file than that of its variable.
    pub file: Option<Rc<str>>,
    /// How a mapping may differ from the one that Ansible reads.
    pub difference: Option<&'static str>,
}

#[derive(Clone, PartialEq, Debug)]
pub enum AnsibleValueKind {
    /// A text in it may be an expression.
    Scalar(PlainValue),
    List(Vec<AnsibleValue>),
    /// In the order of the file. No key is there twice.
    Map(Vec<(String, AnsibleValue)>),
    /// A text that Ansible does not evaluate: `!unsafe`.
    Literal(String),
    /// `!vault`, with its ciphertext.
    Vault(String),
    /// A value of a vault as `!ENC[…]`.
    Secret {
        marker: String,
        is_number: bool,
    },
    /// A value of a vault that cannot be a secret of suil, with the reason.
    Withheld(&'static str),
    /// A value that suil's data cannot have, with the reason.
    Unsupported(&'static str),
}

pub const TOO_LARGE: AnsibleValueKind =
    AnsibleValueKind::Unsupported("a number that suil's data cannot have: quote it");

const KEYS_ARE_TEXTS: &str = "its keys that are numbers or booleans are texts now, which are found and sorted as such";

/// Reads a boolean as Ansible's modules do.
pub fn parse_flag(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "yes" | "true" | "on" | "y" | "1" => Some(true),
        "no" | "false" | "off" | "n" | "0" => Some(false),
        _ => None,
    }
}

impl AnsibleValue {
    pub fn new(kind: AnsibleValueKind, line: usize) -> AnsibleValue {
        AnsibleValue { kind, line, file: None, difference: None }
    }

    /// A mapping as Python builds it: a key has the place of its first entry, and the value of its last one.
    pub fn from_entries(all: impl IntoIterator<Item = (String, AnsibleValue)>, line: usize) -> AnsibleValue {
        let mut entries: Vec<(String, AnsibleValue)> = Vec::new();
        for (key, value) in all {
            match entries.iter_mut().find(|(known, _)| *known == key) {
                Some((_, known)) => *known = value,
                None => entries.push((key, value)),
            }
        }
        AnsibleValue::new(AnsibleValueKind::Map(entries), line)
    }

    /// The difference that this key gives its mapping.
    pub fn compare_as_key(&self) -> Option<&'static str> {
        matches!(&self.kind, AnsibleValueKind::Scalar(key) if key.as_str().is_none()).then_some(KEYS_ARE_TEXTS)
    }

    /// A result of an expression. Ansible does not evaluate its texts again.
    pub fn from_result(value: PlainValue, line: usize) -> AnsibleValue {
        let convert = |part| AnsibleValue::from_result(part, line);
        // The result has lost the types of its keys.
        let has_other_key = value.as_map().is_some_and(|map| map.keys().any(|key| PlainValue::from_json(key).is_ok()));
        let kind = match value {
            PlainValue::Str(text) => AnsibleValueKind::Literal(text),
            PlainValue::List(items) => AnsibleValueKind::List(items.into_iter().map(convert).collect()),
            PlainValue::Map(map) => AnsibleValueKind::Map(map.into_iter().map(|(key, v)| (key, convert(v))).collect()),
            scalar => AnsibleValueKind::Scalar(scalar),
        };
        AnsibleValue { difference: has_other_key.then_some(KEYS_ARE_TEXTS), ..AnsibleValue::new(kind, line) }
    }

    /// This value over one of `lower_file`, with `hash_behaviour = merge`.
    pub fn merge_over(&self, lower: &AnsibleValue, lower_file: &Rc<str>) -> AnsibleValue {
        let lower_file = lower.file.as_ref().unwrap_or(lower_file);
        let (Some(below), Some(above)) = (lower.map(), self.map()) else {
            return self.clone();
        };
        let merge = |(key, value): &(String, AnsibleValue)| match self.get(key) {
            Some(own) => (key.clone(), own.merge_over(value, lower_file)),
            None => {
                let file = value.file.clone().or_else(|| Some(lower_file.clone()));
                (key.clone(), AnsibleValue { file, ..value.clone() })
            }
        };
        let added = above.iter().filter(|(key, _)| lower.get(key).is_none()).cloned();
        let kind = AnsibleValueKind::Map(below.iter().map(merge).chain(added).collect());
        AnsibleValue {
            kind,
            line: self.line,
            file: self.file.clone(),
            difference: self.difference.or(lower.difference),
        }
    }

    pub fn map(&self) -> Option<&[(String, AnsibleValue)]> {
        match &self.kind {
            AnsibleValueKind::Map(entries) => Some(entries),
            _ => None,
        }
    }

    pub fn list(&self) -> Option<&[AnsibleValue]> {
        match &self.kind {
            AnsibleValueKind::List(items) => Some(items),
            _ => None,
        }
    }

    pub fn get(&self, key: &str) -> Option<&AnsibleValue> {
        self.map()?.iter().find(|(name, _)| name == key).map(|(_, value)| value)
    }

    /// The text of a string.
    pub fn text(&self) -> Option<&str> {
        match &self.kind {
            AnsibleValueKind::Scalar(PlainValue::Str(text)) => Some(text),
            _ => None,
        }
    }

    /// The text of any scalar but null, as Ansible would insert it.
    pub fn to_text(&self) -> Option<String> {
        match &self.kind {
            AnsibleValueKind::Scalar(PlainValue::Null) => None,
            AnsibleValueKind::Scalar(PlainValue::Str(text)) | AnsibleValueKind::Literal(text) => Some(text.clone()),
            AnsibleValueKind::Scalar(value) => Some(value.to_json_line()),
            _ => None,
        }
    }

    pub fn is_null(&self) -> bool {
        self.kind == AnsibleValueKind::Scalar(PlainValue::Null)
    }

    /// The items of a list, or else the value itself.
    pub fn as_items(&self) -> &[AnsibleValue] {
        self.list().unwrap_or(std::slice::from_ref(self))
    }

    pub fn to_flag(&self) -> Option<bool> {
        parse_flag(&self.to_text()?)
    }

    /// The value itself and all values in it.
    pub fn list_parts(&self) -> Vec<&AnsibleValue> {
        let inner =
            self.list().unwrap_or_default().iter().chain(self.map().unwrap_or_default().iter().map(|(_, entry)| entry));
        [self].into_iter().chain(inner.flat_map(AnsibleValue::list_parts)).collect()
    }

    pub fn list_texts(&self) -> Vec<&str> {
        self.list_parts().into_iter().filter_map(AnsibleValue::text).collect()
    }

    pub fn has_secret(&self) -> bool {
        self.list_parts().iter().any(|part| matches!(part.kind, AnsibleValueKind::Secret { .. }))
    }

    /// `None` if it has an expression or a secret.
    pub fn to_plain(&self) -> Option<PlainValue> {
        match &self.kind {
            AnsibleValueKind::Scalar(plain) => (!self.text().is_some_and(is_template)).then_some(plain.clone()),
            AnsibleValueKind::Literal(text) => Some(text.into()),
            AnsibleValueKind::List(items) => items.iter().map(AnsibleValue::to_plain).collect(),
            AnsibleValueKind::Map(entries) => {
                entries.iter().map(|(key, entry)| Some((key.as_str(), entry.to_plain()?))).collect()
            }
            _ => None,
        }
    }

    /// The value in one line, without its places; what is no plain data is named.
    pub fn describe(&self) -> String {
        let join = |parts: Vec<String>| parts.join(",");
        match &self.kind {
            AnsibleValueKind::Scalar(value) => value.to_json_line(),
            AnsibleValueKind::List(items) => format!("[{}]", join(items.iter().map(Self::describe).collect())),
            AnsibleValueKind::Map(entries) => {
                format!("{{{}}}", join(entries.iter().map(|(key, v)| format!("{key:?}:{}", v.describe())).collect()))
            }
            other => format!("{other:?}"),
        }
    }
}
