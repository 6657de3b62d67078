//! The values of a stack's variables, as far as they are known before Terraform runs.

use super::instances::ResolvedStack;
use super::scanned_tree::ScannedTree;
use super::terraform_folder::TerraformFolder;
use super::{EnvVarValues, layer_scan};
use crate::hcl::{self, HclLiteral, HclTextPart, VariableValues, escape_key, first_name, merge_defaults};
use crate::layer::LayerVariables;
use crate::layer::envelope::{is_age_marker, is_envelope};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{CollectMap, FileId, JsonNumber, JsonValue};

/// The help for a state that is unknown because of a variable. Trees with such variables often have partial backends,
/// too.
pub const UNSET_VARIABLE_HELP: &str = "in stackorder.yaml, name the files that set variables in `var_files`, and the \
                                       missing settings of backends in `backend_config`; for one file per environment, give \
                                       the stack `instances` in its .stackorder.yaml";

/// The reason why a setting is unknown, to follow its name in a message.
pub fn describe_unset_variable(variable: &str) -> String {
    format!("needs the variable `{variable}`, which has no value")
}

/// The values from the configuration and the variable files of a stack, or else the defaults in its code. Variables
/// with neither are marked as unset.
pub fn set_variables(tree: &ScannedTree, stack: &ResolvedStack, code: &TerraformFolder) -> VariableValues {
    let unset = |name: &String| (name.clone(), Some(HclLiteral::Template(vec![HclTextPart::Unset(name.clone())])));
    let values = merge_defaults(read_variables(tree, stack), &code.defaults);
    merge_defaults(values, &code.required.iter().map(unset).collect_map())
}

/// The values from the configuration and the variable files of a stack. The last one wins, as in Terraform.
pub fn read_variables(tree: &ScannedTree, stack: &ResolvedStack) -> VariableValues {
    let mut values = VariableValues::new();
    for (name, value) in &stack.config.env {
        if let Some(name) = name.strip_prefix("TF_VAR_") {
            values.insert(name.to_owned(), Some(read_environment_value(value)));
        }
    }
    // The files of a layer's base are copied to its output folder.
    let folder = resolve_var_file(tree, stack, ".").unwrap_or_default();
    let loaded = tree.listing.folder(&folder).into_iter().flat_map(|folder| &folder.files);
    let mut loaded: Vec<&str> =
        loaded.map(|entry| entry.name.as_str()).filter(|name| hcl::is_auto_loaded(name)).collect();
    hcl::sort_auto_loaded(&mut loaded);
    loaded.into_iter().for_each(|name| read_file(tree, stack, name, &mut values));
    if let Some(layer) = &stack.layer {
        let names: BTreeSet<&str> = layer.variables.keys().map(|name| first_name(name)).collect();
        values.retain(|name, _| !names.contains(first_name(name)));
        values.extend(layer.variables.clone());
    }
    stack.config.var_files.iter().for_each(|file| read_file(tree, stack, file, &mut values));
    values
}

/// Adds the variables in a file, which replace earlier ones with the same names.
fn read_file(tree: &ScannedTree, stack: &ResolvedStack, file: &str, values: &mut VariableValues) {
    let Some(path) = resolve_var_file(tree, stack, file) else { return };
    let Ok(bytes) = tree.cache.read(&tree.files, tree.listing, &path) else { return };
    let file = FileId::new(tree.files.display_path(&path), Arc::<str>::from(String::from_utf8_lossy(&bytes)));
    let read = if path.ends_with(".json") { hcl::read_variables_json(file) } else { hcl::read_variables(file) };
    for variable in read.unwrap_or_default() {
        values.retain(|name, _| first_name(name) != variable.name);
        add_value(&variable.name, &variable.value, values);
    }
}

/// The path of a variable file, which is relative to the folder in which Terraform runs.
pub fn resolve_var_file(tree: &ScannedTree, stack: &ResolvedStack, file: &str) -> Option<String> {
    let Some(layer) = &stack.layer else { return tree.repository.resolve(&stack.path, file) };
    let path = tree.repository.resolve(&layer.output, file)?;
    // The files in an output folder are copies of those in the base.
    let base = layer_scan::find_base_folder(tree.options, &format!("{path}/"));
    Some(base.map_or(path, |base| base.trim_end_matches('/').to_owned()))
}

/// The variables that a layer's output folder sets. Secrets are computed.
pub fn read_layer_variables(variables: &LayerVariables) -> VariableValues {
    let mut values = VariableValues::new();
    for (name, variable) in &variables.0 {
        // The data of all environments is large, and says nothing about one layer.
        if variable.secret || name == "stacks_environments" {
            values.insert(name.clone(), Some(HclLiteral::Computed));
        } else {
            add_value(name, &variable.value, &mut values);
        }
    }
    values
}

/// A text that is the same in each mode. A list or an object would need the type of the variable.
fn read_environment_value(value: &EnvVarValues) -> HclLiteral {
    match &value.plan {
        Some(text) if value.apply == value.plan && value.drift == value.plan && !text.starts_with(['[', '{']) => {
            HclLiteral::Text(text.clone())
        }
        _ => HclLiteral::Computed,
    }
}

/// Adds a value in the form that [`VariableValues`] has for the defaults in code.
fn add_value(name: &str, value: &JsonValue, values: &mut VariableValues) {
    let literal = match value {
        JsonValue::Null => None,
        JsonValue::Bool(flag) => Some(HclLiteral::Text(flag.to_string())),
        JsonValue::Number(JsonNumber::Int(number)) => Some(HclLiteral::Text(number.to_string())),
        JsonValue::Number(JsonNumber::Float(number)) => Some(HclLiteral::Text(number.to_string())),
        JsonValue::Str(text) if is_envelope(text) || is_age_marker(text) => Some(HclLiteral::Computed),
        JsonValue::Str(text) => Some(HclLiteral::Text(text.clone())),
        JsonValue::Map(map) if map.is_empty() => return drop(values.insert(format!("{name}."), None)),
        JsonValue::Map(map) => {
            return map
                .iter()
                .for_each(|(key, value)| add_value(&format!("{name}.{}", escape_key(key)), value, values));
        }
        JsonValue::List(items) => {
            if items.is_empty() {
                values.insert(format!("{name}."), None);
            }
            let texts = items.iter().map(|item| match item {
                JsonValue::Str(text) => Some((format!("{name}.{}", escape_key(text)), text)),
                _ => None,
            });
            let texts: Option<Vec<(String, &String)>> = texts.collect();
            let texts = texts.into_iter().flatten();
            values.extend(texts.map(|(key, text)| (key, Some(HclLiteral::Text(text.clone())))));
            Some(HclLiteral::Computed)
        }
    };
    values.insert(name.to_owned(), literal);
}
