//! Merges the declarations of one resource by several modules. Attributes that a module does not set are no conflict.

use crate::resource::shared::declarations::build_resource::build_declared;
use crate::resource::shared::{Resource, ResourceDeclaration};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem};

/// Attributes that each declaration keeps for itself: its triggers, and how it is checked.
const UNMERGED: &[&str] = &[
    "restart_on",
    "reload_on",
    "triggered_by",
    "needs",
    "check",
    "settings",
    "given_settings",
    "settings_help",
    "public_settings",
];

/// Why two declarations cannot be merged.
#[derive(Debug)]
pub enum DeclarationConflict {
    /// The attributes that both set to different values. Empty if the kind cannot be merged.
    Attributes(Vec<String>),
    /// The combination of both is invalid.
    Together(Box<Problem>),
}

/// Returns all attributes that `first` or `second` sets, except those that each keeps for itself.
fn merge_attributes(first: &dyn Resource, second: &dyn Resource) -> Result<ResourceDeclaration, DeclarationConflict> {
    let (one, other) = (first.declaration(), second.declaration());
    let (wanted, other_wanted) = (first.wanted(), second.wanted());
    let keys =
        [one, other].into_iter().filter_map(|declaration| declaration.attributes.as_map()).flat_map(|map| map.keys());

    let mut attributes = PlainValue::map();
    let mut conflicts = Vec::new();
    for key in keys.filter(|key| !UNMERGED.contains(&key.as_str())) {
        // The wanted states are equal for two spellings of one value, such as the modes 644 and 0644.
        let means_the_same = wanted.get(key).is_some() && wanted.get(key) == other_wanted.get(key);
        match (get_attribute(one, key), get_attribute(other, key)) {
            (Some(a), Some(b)) if a == b || means_the_same || includes(key, &a, &b) => attributes.set(key, a),
            (Some(a), Some(b)) if includes(key, &b, &a) => attributes.set(key, b),
            (Some(_), Some(_)) => conflicts.push(key.clone()),
            // `instead` lists substitutes for a package. One declaration accepts none, so the merged one does not either.
            (Some(_), None) | (None, Some(_)) if key == "instead" => {}
            (Some(value), None) | (None, Some(value)) => attributes.set(key, value),
            (None, None) => {}
        }
    }

    if wanted.get("name") != other_wanted.get("name") {
        conflicts.push("name".to_owned());
    }
    if one.content.as_ref().zip(other.content.as_ref()).is_some_and(|(a, b)| a.sha256() != b.sha256()) {
        conflicts.push("sha256".to_owned());
    }
    if !conflicts.is_empty() {
        return Err(DeclarationConflict::Attributes(conflicts));
    }

    let content = one.content.clone().or_else(|| other.content.clone());
    Ok(ResourceDeclaration { attributes, content, secrets: one.secrets.join(&other.secrets), ..one.clone() })
}

/// Returns the value of an attribute. A missing `ensure` means `present`.
fn get_attribute(declaration: &ResourceDeclaration, key: &str) -> Option<PlainValue> {
    let default = || (key == "ensure").then(|| PlainValue::from("present"));
    declaration.attributes.get(key).cloned().or_else(default)
}

/// True if `value` also satisfies a declaration that asks for `other`: `ensure: latest` includes `ensure: present`.
fn includes(key: &str, value: &PlainValue, other: &PlainValue) -> bool {
    key == "ensure" && value.as_str() == Some("latest") && other.as_str() == Some("present")
}

/// Returns both declarations with the same desired state: all attributes that either of them sets. Each keeps its own
/// triggers.
///
/// # Errors
/// They set different values, or the combination is invalid.
pub fn merge_declarations(
    first: &Arc<dyn Resource>,
    second: &Arc<dyn Resource>,
) -> Result<[Arc<dyn Resource>; 2], DeclarationConflict> {
    // Commands are never merged: the `unless` or `creates` of one would decide about the `run` of the other.
    if first.kind() == "command" {
        return Err(DeclarationConflict::Attributes(Vec::new()));
    }
    let merged = merge_attributes(&**first, &**second)?;
    let build = |resource: &Arc<dyn Resource>| {
        let own = resource.declaration();
        let mut attributes = merged.attributes.clone();
        for key in UNMERGED {
            if let Some(value) = own.attributes.get(key) {
                attributes.set(*key, value.clone());
            }
        }
        let declaration = ResourceDeclaration { kind: own.kind, name: own.name.clone(), attributes, ..merged.clone() };
        let built = build_declared(&declaration, resource.place())
            .map_err(|problem| DeclarationConflict::Together(Box::new(problem)))?;
        // The attributes that identify the resource must not come from the other declaration.
        if built.id() == resource.id() { Ok(built) } else { Err(DeclarationConflict::Attributes(Vec::new())) }
    };
    Ok([build(first)?, build(second)?])
}

/// True for a `service` that has only `UNMERGED` attributes, such as `restart_on`. Then another declaration decides when
/// the service is handled.
pub fn is_reaction_only(resource: &dyn Resource) -> bool {
    let given = resource.declaration().attributes.as_map();
    resource.kind() == "service" && given.is_none_or(|map| map.keys().all(|key| UNMERGED.contains(&key.as_str())))
}
