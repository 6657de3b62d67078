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

impl AttributeType {
    /// # Panics
    /// The meaning is empty. In a constant, that is a compile error.
    pub const fn named(self, name: &'static str, meaning: &'static str) -> Attribute {
        assert!(!meaning.is_empty(), "an attribute needs a meaning");
        Attribute {
            name,
            kind: self,
            meaning,
            choices: &[],
            default: AttributeDefault::Nothing,
            is_for_stock_modules: false,
            is_in_id: false,
        }
    }
}

/// The attributes that several kinds have.
impl Attribute {
    pub const CONTENT: Attribute = Text.named("content", "the file's text");
    pub const SOURCE: Attribute = Text.named("source", "the name of a file in `files/` to use as the content");
    pub const TEMPLATE: Attribute =
        Text.named("template", "the name of a Jinja template in `templates/` to render as the content");
    pub const OWNER: Attribute =
        Text.named("owner", "the owning user, as a name or number").if_omitted("unchanged, or `root` if new");
    pub const GROUP: Attribute =
        Text.named("group", "the owning group, as a name or number").if_omitted("unchanged, or `root` if new");
    pub const FILE_MODE: Attribute =
        Text.named("mode", "the permissions in octal, such as `0640`").if_omitted("unchanged, or `0644` if new");
    pub const VALIDATE: Attribute =
        Code.named("validate", "a command that checks the new file before it is installed, with `%s` for its path");
    pub const CREATE: Attribute = Flag.named("create", "`yes` creates the file if it is missing").defaults_to("no");
    pub const COMMENT_SIGN: Attribute =
        Text.named("comment", "the sign that begins a comment in the file").defaults_to("\"#\"");
    pub const PROBED_PORT: Attribute = Number.named("port", "a TCP port that a program must listen on");
    pub const PROBED_PATH: Attribute = Text.named("path", "a path that must exist");

    pub const fn ensure(meaning: &'static str) -> Attribute {
        Text.named("ensure", meaning).one_of(&["present", "absent"])
    }
}

impl Attribute {
    pub const fn count(tables: &[&[Attribute]]) -> usize {
        match tables {
            [] => 0,
            [first, rest @ ..] => first.len() + Attribute::count(rest),
        }
    }

    /// Joins tables while compiling. `N` is their [`Attribute::count`].
    pub const fn join<const N: usize>(tables: &[&[Attribute]]) -> [Attribute; N] {
        let mut joined = [tables[0][0]; N];
        let (mut rest, mut start) = (tables, 0);
        while let [table, others @ ..] = rest {
            joined.split_at_mut(start).1.split_at_mut(table.len()).0.copy_from_slice(table);
            (rest, start) = (others, start + table.len());
        }
        joined
    }

    #[must_use]
    pub const fn in_id(self) -> Attribute {
        Attribute { is_in_id: true, ..self }
    }

    /// The first choice is the default.
    #[must_use]
    pub const fn one_of(self, choices: &'static [&'static str]) -> Attribute {
        Attribute { choices, default: AttributeDefault::Value(choices[0]), ..self }
    }

    /// Sets the choices for the items of a list.
    #[must_use]
    pub const fn some_of(self, choices: &'static [&'static str]) -> Attribute {
        Attribute { choices, ..self }
    }

    #[must_use]
    pub const fn defaults_to(self, yaml: &'static str) -> Attribute {
        Attribute { default: AttributeDefault::Value(yaml), ..self }
    }

    #[must_use]
    pub const fn if_omitted(self, behaviour: &'static str) -> Attribute {
        Attribute { default: AttributeDefault::Behaviour(behaviour), ..self }
    }

    #[must_use]
    pub const fn required(self) -> Attribute {
        Attribute { default: AttributeDefault::Required, ..self }
    }

    #[must_use]
    pub const fn required_when(self, condition: &'static str) -> Attribute {
        Attribute { default: AttributeDefault::RequiredWhen(condition), ..self }
    }

    #[must_use]
    pub const fn for_stock_modules(self) -> Attribute {
        Attribute { is_for_stock_modules: true, ..self }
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
