//! Rules for the files of the whole tree.

use super::{LintFinding, LintRule};
use crate::layer::{
    RenderContext, SourceEntryKind,
    envelope::{is_age_marker, is_envelope},
};
use suil_base::core::{JsonValue, Result};

/// Finds the secrets of environments, which a layer may read through `stacks_environments`.
pub fn lint_shared_secrets(context: &RenderContext) -> Result<Vec<LintFinding>> {
    let folder = context.sources.root().join(&context.options.environments);
    let items = context.sources.folder(&folder)?;
    let files: Vec<_> = items
        .iter()
        .filter(|item| item.kind == SourceEntryKind::Folder)
        .map(|item| folder.join(&item.name).join("env.tfvars"))
        .filter(|path| context.sources.is_file(path))
        .collect();
    let mut found = Vec::new();
    if files.len() < 2 {
        return Ok(found);
    }
    for path in files {
        // Every layer reports an unreadable file.
        let Ok(attributes) = context.sources.variables(&path) else { continue };
        for attribute in attributes.iter().filter(|attribute| has_envelope(&attribute.value)) {
            let what = format!(
                "the secret `{}` is decrypted for each layer whose code reads it or the whole of `stacks_environments`",
                attribute.name
            );
            let help = "set it in a sub-environment, a stack or a layer, or give each environment its own key";
            found.push(LintFinding::at(LintRule::SharedSecret, what, attribute.place).help(help));
        }
    }
    Ok(found)
}

fn has_envelope(value: &JsonValue) -> bool {
    match value {
        JsonValue::Str(text) => is_envelope(text) || is_age_marker(text),
        JsonValue::List(items) => items.iter().any(has_envelope),
        JsonValue::Map(map) => map.values().any(has_envelope),
        _ => false,
    }
}
