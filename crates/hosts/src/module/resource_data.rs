//! The form of resources that are written in the data, as `KIND NAME: {ATTRIBUTES}`.

use super::Module;
use crate::resource::AttributeDefault::{Behaviour, Required, Value};
use crate::resource::AttributeType::{Any, Code, Flag, Nested, Text};
use crate::resource::build_resource::{NEEDS, SHARED};
use crate::resource::{Attribute, Attributes, ContentSource, FilePermissions, KINDS, Ownership, find_kind};
use std::sync::Arc;
use suil_base::data::{YamlEntry, YamlKind, YamlValue};

pub(super) use super::interpreter::IMPORTED_MODULE as VARS_KEY;

const TREE: &[Attribute] = &[
    Attribute { default: Required, ..Attribute::new("source", Text, "the name of a folder in `files/`") },
    Ownership::TABLE[0],
    Ownership::TABLE[1],
    Attribute {
        meaning: "the permissions of the files in octal; folders and scripts also become executable",
        ..FilePermissions::TABLE[0]
    },
    Attribute { default: Value("no"), ..Attribute::new("only", Flag, "`yes` deletes everything else in the folder") },
    NEEDS,
];
const TEMPLATE_OPTIONS: &[Attribute] = &[
    Attribute::new(VARS_KEY, Any, "a mapping of variables for `template`, in addition to the top-level `vars`"),
    Attribute {
        choices: &["suil", "ansible"],
        default: Value("suil"),
        ..Attribute::new("dialect", Text, "`ansible` renders `template` as Ansible does, with its filters and facts")
    },
];
const PLAIN_PASSWORD: Attribute =
    Attribute::new("plain_password", Text, "the password itself, which suil hashes; write it as a secret");
pub(super) const NAME: Attribute = Attribute {
    default: Behaviour("the name in the key"),
    ..Attribute::new("name", Text, "replaces the name in the key, for example with a `!TEXT`")
};

/// The module `resources` turns it into further resources, so the kind `package` never sees it.
pub(super) const PIN: Attribute = Attribute {
    default: Value("no"),
    ..Attribute::new("pin", Flag, "`yes` makes apt or dnf keep `version` during upgrades between two runs")
};

pub(super) fn list_data_kinds() -> impl Iterator<Item = &'static str> {
    KINDS.iter().copied().chain(["tree"])
}

/// Splits a key into the kind and the rest.
pub(super) fn split_key(key: &str) -> (&str, &str) {
    key.split_once(' ').map_or((key, ""), |(kind, rest)| (kind, rest.trim_start()))
}

/// The attributes of a kind, with those that suil resolves before it builds the resource.
pub(super) fn list_attributes(kind_name: &str) -> Vec<Attribute> {
    let mut attributes = match find_kind(kind_name) {
        Some(kind) if kind.has_content() => {
            let content = ContentSource::TABLE.iter().chain(TEMPLATE_OPTIONS);
            let lacking = content.filter(|attribute| kind.attribute_names().all(|name| name != attribute.name));
            kind.attributes.iter().chain(lacking).chain(SHARED).copied().collect()
        }
        Some(kind) => [kind.attributes, SHARED].concat(),
        None => TREE.to_vec(),
    };
    attributes.extend((kind_name == "user").then_some(PLAIN_PASSWORD));
    attributes.extend((kind_name == "package").then_some(PIN));
    attributes.push(NAME);
    attributes
}

fn leads_to_code(attributes: &[Attribute], path: &[&str]) -> bool {
    let mut reached = attributes.iter().filter(|attribute| path.first().is_none_or(|name| *name == attribute.name));
    reached.any(|attribute| match attribute.kind {
        Nested(inner) => leads_to_code(inner, path.get(1..).unwrap_or_default()),
        kind => kind == Code,
    })
}

impl Module {
    /// True if the module's data is a mapping of resources.
    pub fn has_resource_data(&self) -> bool {
        self.inner.has_resource_data()
    }

    /// True if the value at this path of the data is code for a shell, or may contain some.
    pub fn may_be_code(&self, path: &[&str]) -> bool {
        // A workspace may have its own module `apps`.
        if matches!(path, ["items", _, "build" | "migrate"]) {
            return matches!(self.rule_place(path), Ok(Some(place)) if super::is_stock_place(place));
        }

        self.has_resource_data()
            && path.split_first().is_none_or(|(key, below)| leads_to_code(&list_attributes(split_key(key).0), below))
    }

    /// Chooses the module's data among the top-level keys of a node. Templates of resources also need the user's `vars`.
    pub fn select_data(&self, read_key: impl Fn(&str) -> Option<YamlValue>) -> Option<YamlValue> {
        let mut data = read_key(self.name())?;

        if self.has_resource_data()
            && let YamlKind::Map(resources) = &mut data.kind
            && resources.values().any(|entry| entry.value.get("template").is_some())
            && let Some(vars) = read_key(VARS_KEY)
        {
            Arc::make_mut(resources).entry(VARS_KEY.into()).or_insert(YamlEntry { key: vars.place, value: vars });
        }
        Some(data)
    }

    /// The dotted path by which the user knows a value of the config.
    pub fn format_key(&self, path: &[&str]) -> String {
        let is_shared = path.first().is_some_and(|key| *key == "suil" || *key == VARS_KEY && self.has_resource_data());
        if is_shared { path.join(".") } else { format!("{}.{}", self.name(), path.join(".")) }
    }
}
