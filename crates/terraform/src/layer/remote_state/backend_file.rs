//! Extracts the `backend` or `cloud` block of a layer's code into a file of its own, with which Terraform can be
//! initialised. If it depends on variables, or the state is encrypted, as OpenTofu allows, other files contain the
//! declarations and values.

use super::StateReadError;
use crate::hcl::{self, BackendCode};
use crate::layer::{OutputEntries, OutputEntry, RenderContext, StackLayer};
use indexmap::IndexMap;
use std::path::{Path, PathBuf};
use suil_base::core::file::normalize_path;
use suil_base::core::{FileId, JsonValue};

/// The names and texts of these files.
///
/// # Errors
/// The code has no backend, or more than one.
pub fn build_backend_files(
    context: &RenderContext,
    layer: &StackLayer,
    entries: &OutputEntries,
) -> Result<Vec<(String, String)>, StateReadError> {
    let (name, text) = build_backend_file(context, layer, entries)?;
    let (mut files, mut is_encrypted) = (Vec::new(), false);
    for (name, piece) in entries {
        let Some(name) = name.to_str().filter(|name| !name.starts_with('.')) else { continue };
        let is_code = hcl::is_code(name);
        if !is_code && !hcl::is_auto_loaded(name) {
            continue;
        }
        let file = match piece {
            OutputEntry::Text { text, .. } => FileId::new(name, text.as_str()),
            // Terraform reports what is wrong with it.
            OutputEntry::File(path) => match context.sources.text(path) {
                Ok(file) => file,
                Err(_) => continue,
            },
            _ => continue,
        };
        if is_code {
            let blocks =
                if name.ends_with(".json") { hcl::read_early_json(file) } else { hcl::read_early_blocks(file) };
            is_encrypted |= blocks.is_encrypted;
            files.push((format!("early_{name}"), blocks.text));
        } else {
            files.push((name.to_owned(), file.text().to_string()));
        }
    }
    if !is_encrypted && !text.contains("var.") && !text.contains("local.") {
        files.clear();
    }
    files.push((name.to_owned(), text));
    Ok(files)
}

fn build_backend_file(
    context: &RenderContext,
    layer: &StackLayer,
    entries: &OutputEntries,
) -> Result<(&'static str, String), StateReadError> {
    let label = layer.label();
    let (mut own, mut over) = (Vec::new(), Vec::new());
    for (name, piece) in entries {
        let name = name.to_str().unwrap_or_default();
        let (stem, found) = match piece {
            OutputEntry::Text { text, source, .. } if name.ends_with(".tf") => {
                let path = source.map_or_else(|| name.into(), FileId::path);
                (name.strip_suffix(".tf"), hcl::find_backends(FileId::new(path, text.as_str())).items)
            }
            OutputEntry::File(path) if hcl::is_code(name) => match context.sources.text(path) {
                Ok(file) => {
                    let stem = hcl::CODE_ENDS.iter().find_map(|end| name.strip_suffix(end));
                    let is_json = name.ends_with(".json");
                    (stem, if is_json { hcl::find_backends_json(file) } else { hcl::find_backends(file) }.items)
                }
                Err(_) => continue,
            },
            _ => continue,
        };
        // In Terraform, override files take precedence over the others.
        let last = stem.is_some_and(|stem| stem == "override" || stem.ends_with("_override"));
        if last { over.extend(found) } else { own.extend(found) }
    }
    let blocks = if over.is_empty() { own } else { over };
    match blocks.as_slice() {
        [block] => Ok(to_backend_file(layer, block)),
        [] => Err(StateReadError::Message(
            format!("layer `{label}` has no backend, so other layers cannot read its state"),
            vec!["its code has no `backend` or `cloud` block in a `terraform` block".to_owned()],
        )),
        several => Err(StateReadError::Message(
            format!("layer `{label}` has {} backends", several.len()),
            several.iter().map(|block| format!("one is at {}", block.place)).collect(),
        )),
    }
}

fn to_backend_file(layer: &StackLayer, block: &BackendCode) -> (&'static str, String) {
    if block.keyword == "backend"
        && block.label.as_deref() == Some("local")
        && let (settings, true) = block.settings()
    {
        return ("main.tf.json", to_local_backend(layer, &settings));
    }
    match block.text.starts_with(['{', '[']) {
        true => {
            let text = match &block.label {
                Some(label) => format!("{{{}: {}}}", JsonValue::from(label.as_str()).to_json_line(), block.text),
                None => block.text.clone(),
            };
            ("main.tf.json", format!("{{\"terraform\": {{\"{}\": {text}}}}}\n", block.keyword))
        }
        false => ("main.tf", format!("terraform {{\n{}\n}}\n", block.text)),
    }
}

/// Resolves a path relative to `folder`, which need not exist: the system cannot resolve `..` after a missing folder.
fn resolve_path(folder: &Path, path: &Path) -> PathBuf {
    let whole = folder.join(path);
    if folder.is_dir() { whole } else { normalize_path(&whole) }
}

/// The local backend of a layer with absolute paths. In the code, they start at the layer's output folder.
fn to_local_backend(layer: &StackLayer, settings: &IndexMap<String, JsonValue>) -> String {
    let folder = std::path::absolute(&layer.output).unwrap_or_else(|_| layer.output.clone());
    let default = [("path", "terraform.tfstate"), ("workspace_dir", "terraform.tfstate.d")];
    let settings = default.into_iter().map(|(name, usual)| {
        let path = settings.get(name).and_then(JsonValue::as_str).filter(|path| !path.is_empty()).unwrap_or(usual);
        let path = resolve_path(&folder, Path::new(path)).display().to_string();
        (name.to_owned(), JsonValue::from(path.replace("${", "$${").replace("%{", "%%{")))
    });
    let nest = |name: &str, value: JsonValue| JsonValue::from_iter([(name.to_owned(), value)]);
    nest("terraform", nest("backend", nest("local", settings.collect()))).to_json()
}
