//! The parts of a declaration that have a secret. A kind keeps them where other users of the node cannot read them.

use crate::resource::shared::{FileContent, ResourceDeclaration};
use std::collections::BTreeSet;
use suil_base::core::{PlainValue, secret_shapes::find_private_keys};

const CONTENT: &str = "content";

/// The attributes of files and edits that do not become a part of the file's text.
const UNWRITTEN: &[&str] =
    &["owner", "group", "mode", "validate", "unchanged_if", "needs", "final", "match", "after", "before", "keep_lines"];

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct SecretParts {
    /// Each attribute, with the key or index of the item if it is a mapping or a list.
    values: BTreeSet<(String, Option<String>)>,
    /// True if the content has a private key, even one that the workspace has in plain text.
    has_private_key: bool,
    /// True if another resource writes a secret into the same file.
    shares_file_with_secret: bool,
    /// True if a `file` declares the owner, the group or the mode of that file.
    pub has_declared_access: bool,
}

/// A secret that a resource cannot hide from the other users of the node.
pub struct PublicSecret {
    /// The words after "has a secret": ``in `options`, which all users can read``.
    pub whereabouts: String,
    /// The way that works.
    pub remedy: String,
}

impl SecretParts {
    pub fn for_content() -> SecretParts {
        SecretParts { values: [(CONTENT.to_owned(), None)].into(), ..SecretParts::default() }
    }

    pub fn for_private_key() -> SecretParts {
        SecretParts { has_private_key: true, ..SecretParts::default() }
    }

    pub fn for_shared_file(has_declared_access: bool) -> SecretParts {
        SecretParts { shares_file_with_secret: true, has_declared_access, ..SecretParts::default() }
    }

    /// `other` is the same declaration, computed with other values in place of the secrets. So each part that differs is made
    /// from a secret.
    pub fn from_difference(declaration: &ResourceDeclaration, other: &ResourceDeclaration) -> SecretParts {
        let differs = |attribute: &str, item: Option<&str>, value: &PlainValue| {
            other.attributes.get(attribute).and_then(|whole| find_item(whole, item)) != Some(value)
        };
        SecretParts::collect(declaration, declaration.content != other.content, differs)
    }

    /// The parts whose text `is_secret` accepts.
    pub fn from_texts(declaration: &ResourceDeclaration, is_secret: impl Fn(&[u8]) -> bool) -> SecretParts {
        let is_in_content = matches!(&declaration.content, Some(FileContent::Bytes(bytes)) if is_secret(bytes));
        SecretParts::collect(declaration, is_in_content, |_, _, value| {
            value.as_str().is_some_and(|text| is_secret(text.as_bytes()))
        })
    }

    fn collect(
        declaration: &ResourceDeclaration,
        is_in_content: bool,
        is_secret: impl Fn(&str, Option<&str>, &PlainValue) -> bool,
    ) -> SecretParts {
        let mut parts = if is_in_content { SecretParts::for_content() } else { SecretParts::default() };

        for (attribute, whole) in declaration.attributes.as_map().into_iter().flatten() {
            let secret_items =
                list_items(whole).into_iter().filter(|(item, value)| is_secret(attribute, item.as_deref(), value));
            parts.values.extend(secret_items.map(|(item, _)| (attribute.clone(), item)));
        }
        parts
    }

    pub fn join(&self, other: &SecretParts) -> SecretParts {
        SecretParts {
            values: self.values.union(&other.values).cloned().collect(),
            has_private_key: self.has_private_key || other.has_private_key,
            shares_file_with_secret: self.shares_file_with_secret || other.shares_file_with_secret,
            has_declared_access: self.has_declared_access || other.has_declared_access,
        }
    }

    /// True if the declaration itself has no secret, whatever other resources write into its file.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty() && !self.has_private_key
    }

    /// True for a secret from the data. A private key in plain text is not one.
    pub fn has_secret_of_data(&self) -> bool {
        !self.values.is_empty()
    }

    pub fn has(&self, attribute: &str) -> bool {
        self.values.iter().any(|(known, _)| known == attribute)
    }

    /// `item` is a key of a mapping, or an index of a list. A single text counts as a list of one.
    pub fn has_item(&self, attribute: &str, item: &str) -> bool {
        self.values.iter().any(|(known, secret_item)| {
            known == attribute && secret_item.as_deref().is_none_or(|secret_item| secret_item == item)
        })
    }

    /// For a file or an edit: true if a secret becomes a part of the file's text.
    pub fn is_written(&self) -> bool {
        self.has_private_key || self.values.iter().any(|(attribute, _)| !UNWRITTEN.contains(&attribute.as_str()))
    }

    /// The mode of a new file that has none in the data.
    pub fn choose_file_mode(&self, has_group: bool) -> u32 {
        let has_secret = self.is_written() || self.shares_file_with_secret;
        match (has_secret, has_group) {
            (false, _) => 0o644,
            (true, true) => 0o640,
            (true, false) => 0o600,
        }
    }
}

/// The private keys in the content of a declaration. They are secrets even if the workspace has them in plain text.
pub fn list_private_keys(declaration: &ResourceDeclaration) -> Vec<&str> {
    let content = match &declaration.content {
        Some(FileContent::Bytes(bytes)) => std::str::from_utf8(bytes).ok(),
        _ => None,
    };
    content.map(find_private_keys).unwrap_or_default()
}

fn list_items(value: &PlainValue) -> Vec<(Option<String>, &PlainValue)> {
    match value {
        PlainValue::Map(map) => map.iter().map(|(key, item)| (Some(key.clone()), item)).collect(),
        PlainValue::List(items) => items.iter().enumerate().map(|(at, item)| (Some(at.to_string()), item)).collect(),
        single => vec![(None, single)],
    }
}

fn find_item<'a>(whole: &'a PlainValue, item: Option<&str>) -> Option<&'a PlainValue> {
    let Some(item) = item else { return Some(whole) };
    whole.get(item).or_else(|| whole.as_list()?.get(item.parse::<usize>().ok()?))
}
