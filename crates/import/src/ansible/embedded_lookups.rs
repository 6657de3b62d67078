//! Gives each lookup of a secret inside a longer text a variable of its own, because `!TEXT` reads only variables.

use super::ansible_inventory::{AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::secret_lookups::SecretLookup;
use super::workspace_layers::is_data;
use std::collections::BTreeMap;
use std::rc::Rc;
use suil_base::core::{PlainValue, digest};

pub fn extract_embedded_lookups(variables: &mut AnsibleVariables) {
    let mut extracted = Vec::new();
    for variable in variables.iter_mut().filter(|variable| is_data(&variable.name)) {
        let mut lookups = BTreeMap::new();
        replace_lookups(Rc::make_mut(&mut variable.value), &mut lookups);
        extracted.extend(lookups.into_iter().map(|(name, lookup)| AnsibleVariable::new(&name, lookup, &variable.file)));
    }
    extracted.into_iter().for_each(|variable| variables.set(variable));
}

fn replace_lookups(value: &mut AnsibleValue, lookups: &mut BTreeMap<String, AnsibleValue>) {
    let is_lookup = |text: &str| SecretLookup::from_template(text, &mut |_| Some(String::new())).is_some();

    match &mut value.kind {
        AnsibleValueKind::List(items) => items.iter_mut().for_each(|item| replace_lookups(item, lookups)),
        AnsibleValueKind::Map(entries) => entries.iter_mut().for_each(|(_, entry)| replace_lookups(entry, lookups)),
        // Inside a statement or a comment, Ansible may never read the secret.
        AnsibleValueKind::Scalar(PlainValue::Str(text))
            if !is_lookup(text) && !text.contains("{%") && !text.contains("{#") =>
        {
            let original = text.clone();
            let tags = original.split_inclusive("}}").filter_map(|piece| piece.get(piece.find("{{")?..));

            for tag in tags.filter(|tag| is_lookup(tag)) {
                // The name follows from the lookup, so that no other layer overrides it with another secret.
                let name = format!("stored_secret_{:.8}", digest::sha256(tag.as_bytes()));
                *text = text.replace(tag, &format!("{{{{ {name} }}}}"));
                lookups.insert(name, AnsibleValue::new(AnsibleValueKind::Scalar(tag.into()), value.line));
            }
        }
        _ => {}
    }
}
