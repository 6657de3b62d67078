//! The attributes that a kind declares. The reference, `suil modules KIND` and the editor's schema are generated from them.
//!
//! Their types say how YAML is read, where `0644`, `1.10` and `no` have no quotes.

use AttributeType::{Code, Flag, Number, Text};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Attribute {
    pub name: &'static str,
    pub kind: AttributeType,
    /// For those who write YAML. It begins in lower case, and has no full stop.
    pub meaning: &'static str,
    /// The only valid values, or list items. Empty if there is no such list.
    pub choices: &'static [&'static str],
    pub default: AttributeDefault,
    /// True if it exists for stock modules and drafts of Ansible roles. Others may use it, but it is shown apart.
    pub is_for_stock_modules: bool,
    /// True if the id of a resource may end with `: VALUE`. If a kind has several such attributes, they are alternatives.
    pub is_in_id: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AttributeType {
    Text,
    Flag,
    Number,
    /// One text or several.
    Texts,
    /// Code for a shell. Some kinds also take a list of arguments.
    Code,
    /// The ids of other resources.
    Ids,
    /// Texts by name.
    Pairs,
    Nested(&'static [Attribute]),
    Any,
}

/// What applies if an attribute is omitted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AttributeDefault {
    Nothing,
    /// This value, as it is written in YAML.
    Value(&'static str),
    /// A behaviour that no value has, such as "unchanged".
    Behaviour(&'static str),
    /// It cannot be omitted from a resource that is present.
    Required,
    /// The same under a condition, such as "without `source`".
    RequiredWhen(&'static str),
}

impl Attribute {
    /// Describes an attribute that no kind reads, because suil resolves it before it builds the resource.
    pub const fn new(name: &'static str, kind: AttributeType, meaning: &'static str) -> Attribute {
        let default = AttributeDefault::Nothing;
        Attribute { name, kind, meaning, choices: &[], default, is_for_stock_modules: false, is_in_id: false }
    }

    pub const fn count(tables: &[&[Attribute]]) -> usize {
        match tables {
            [] => 0,
            [first, rest @ ..] => first.len() + Attribute::count(rest),
        }
    }

    /// Joins tables while compiling. `N` is their [`Attribute::count`].
    pub const fn join<const N: usize>(tables: &[&[Attribute]]) -> [Attribute; N] {
        // A `const fn` has no iterators. The array starts with copies of any attribute, and each table overwrites its part.
        let mut joined = [tables[0][0]; N];
        let (mut rest, mut start) = (tables, 0);
        while let [table, others @ ..] = rest {
            joined.split_at_mut(start).1.split_at_mut(table.len()).0.copy_from_slice(table);
            (rest, start) = (others, start + table.len());
        }
        joined
    }

    /// The accepted values in a few words, such as "`tcp` or `udp`".
    pub fn describe_type(&self) -> String {
        if let Some((last, others)) = self.choices.split_last() {
            let others = others.join("`, `");
            return match self.kind {
                AttributeType::Texts => format!("any of `{others}` and `{last}`"),
                _ => format!("`{others}` or `{last}`"),
            };
        }

        let words = match self.kind {
            Text => "text",
            Flag => "`yes` or `no`",
            Number => "number",
            Code => "command",
            AttributeType::Texts => "text or list",
            AttributeType::Ids => "list of resources",
            AttributeType::Pairs | AttributeType::Nested(_) => "mapping",
            AttributeType::Any => "any value",
        };
        words.to_owned()
    }
}

impl AttributeDefault {
    /// Returns a phrase such as "required" or "default: `no`".
    pub fn describe(self) -> Option<String> {
        match self {
            AttributeDefault::Nothing => None,
            AttributeDefault::Value(yaml) => Some(format!("default: `{yaml}`")),
            AttributeDefault::Behaviour(behaviour) => Some(format!("default: {behaviour}")),
            AttributeDefault::Required => Some("required".to_owned()),
            AttributeDefault::RequiredWhen(condition) => Some(format!("required {condition}")),
        }
    }
}
