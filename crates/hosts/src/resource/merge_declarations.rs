//! Merges the declarations of one resource by several modules. Attributes that a module does not set are no conflict.

use crate::resource::shared::declarations::build_resource::build_declared;
use crate::resource::shared::{FileContent, Resource, ResourceDeclaration};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem};

/// Attributes that each declaration keeps for itself: its triggers, and how it is checked.
const OWN: &[&str] = &[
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
///
/// # Errors
/// Both set an attribute to different values.
fn merge_attributes(first: &dyn Resource, second: &dyn Resource) -> Result<ResourceDeclaration, DeclarationConflict> {
    let (one, other) = (first.declaration(), second.declaration());
    let (wanted, other_wanted) = (first.wanted(), second.wanted());
    let mut attributes = PlainValue::map();
    let mut conflicts = Vec::new();
    let keys = |declaration: &ResourceDeclaration| -> Vec<String> {
        declaration.attributes.as_map().into_iter().flat_map(|map| map.keys().cloned()).collect()
    };
    for key in keys(one).into_iter().chain(keys(other)).filter(|key| !OWN.contains(&key.as_str())) {
        // True for two spellings of one value, such as the modes 644 and 0644.
        let same = || wanted.get(&key).is_some() && wanted.get(&key) == other_wanted.get(&key);
        let latest = |value: &PlainValue| key == "ensure" && value.as_str() == Some("latest");
        match (get_attribute(one, &key), get_attribute(other, &key)) {
            (Some(a), Some(b)) if a == b || same() => attributes.set(key, a),
            // `latest` includes `present`.
            (Some(a), Some(b)) if is_present(&a) && latest(&b) => attributes.set(key, b),
            (Some(a), Some(b)) if is_present(&b) && latest(&a) => attributes.set(key, a),
            (Some(_), Some(_)) => conflicts.push(key),
            // One of them wants exactly this package.
            (Some(_), None) | (None, Some(_)) if key == "instead" => {}
            (Some(value), None) | (None, Some(value)) => attributes.set(key, value),
            (None, None) => {}
        }
    }
    if wanted.get("name") != other_wanted.get("name") {
        conflicts.push("name".to_owned());
    }
    let digest = |declaration: &ResourceDeclaration| declaration.content.as_ref().map(FileContent::sha256);
    if digest(one).zip(digest(other)).is_some_and(|(a, b)| a != b) {
        conflicts.push("sha256".to_owned());
    }
    if !conflicts.is_empty() {
        return Err(DeclarationConflict::Attributes(conflicts));
    }
    let content = one.content.clone().or_else(|| other.content.clone());
    Ok(ResourceDeclaration {
        kind: one.kind,
        name: one.name.clone(),
        attributes,
        content,
        secrets: one.secrets.join(&other.secrets),
    })
}

/// A resource is present unless its declaration says otherwise.
fn get_attribute(declaration: &ResourceDeclaration, key: &str) -> Option<PlainValue> {
    let default = || (key == "ensure").then(|| PlainValue::from("present"));
    declaration.attributes.get(key).cloned().or_else(default)
}

fn is_present(ensure: &PlainValue) -> bool {
    ensure.as_str() == Some("present")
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
    // The guards of a command belong to its `run`.
    if first.kind() == "command" {
        return Err(DeclarationConflict::Attributes(Vec::new()));
    }
    let state = merge_attributes(&**first, &**second)?;
    let build = |resource: &Arc<dyn Resource>| {
        let own = resource.declaration();
        let mut attributes = state.attributes.clone();
        for key in OWN {
            if let Some(value) = own.attributes.get(key) {
                attributes.set(*key, value.clone());
            }
        }
        let declaration = ResourceDeclaration { kind: own.kind, name: own.name.clone(), attributes, ..state.clone() };
        let built = build_declared(&declaration, resource.place())
            .map_err(|problem| DeclarationConflict::Together(Box::new(problem)))?;
        // The attributes that identify the resource must not come from the other declaration.
        if built.id() == resource.id() { Ok(built) } else { Err(DeclarationConflict::Attributes(Vec::new())) }
    };
    Ok([build(first)?, build(second)?])
}

/// True if a declaration contains only triggers. Then another declaration decides when the resource is handled.
pub fn is_reaction_only(resource: &dyn Resource) -> bool {
    let given = resource.declaration().attributes.as_map();
    resource.kind() == "service" && given.is_none_or(|map| map.keys().all(|key| OWN.contains(&key.as_str())))
}
