//! The content of an output folder, by the names in it.

use super::source_tree::SourceEntryKind;
use super::variable_levels::TemplateOrigin;
use super::{RenderContext, StackLayer};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use suil_base::core::{FileId, Problem, Problems, Result};

/// The entries of the output folder, by name.
pub type OutputEntries = BTreeMap<OsString, OutputEntry>;

/// One entry of the output folder.
#[derive(Debug)]
pub enum OutputEntry {
    /// A template that is not rendered yet.
    Template(FileId),
    /// A text to write. `source` is its template, if it had one.
    Text { text: String, mode: u32, source: Option<FileId> },
    /// A file to copy unchanged, with its mode.
    File(PathBuf),
    /// A folder to copy with its content, with symlinks followed.
    Folder(PathBuf),
}

/// Collects the parts of a layer: templates and code of all stacks, of the stack, its base and the layer.
pub fn collect_entries(context: &RenderContext, layer: &StackLayer) -> Result<OutputEntries> {
    let mut pieces = OutputEntries::new();
    let mut problems = Problems::new();
    let base = layer.stack.join(&context.options.base);
    if !context.sources.is_folder(&base) {
        let shown = layer.display_path(&base);
        let problem = Problem::new(format!("stack `{}` has no folder `{shown}`", layer.stack_name()));
        return Err(problem.help(format!("create `{shown}` for the Terraform code of all its layers")).into());
    }
    let template = |name: &str| name.ends_with(".tfvars.jinja");
    let code = |name: &str| name.ends_with(".tf");
    // In this order: a later entry replaces an earlier one with the same name.
    let groups = [
        collect_prefixed(context, &TemplateOrigin::Common.folder(context, layer), "common_", |name| {
            template(name) || code(name)
        }),
        collect_prefixed(context, &TemplateOrigin::Stack.folder(context, layer), "stack_", template),
        collect_base(context, layer, &base),
        collect_prefixed(context, &base, "base_", code),
        collect_prefixed(context, &TemplateOrigin::Layer.folder(context, layer), "layer_", template),
    ];
    for group in groups {
        match group {
            Ok(group) => pieces.extend(group),
            Err(found) => problems.extend(found),
        }
    }
    if problems.is_empty() { Ok(pieces) } else { Err(problems) }
}

/// The templates of a folder, with a prefix in their names.
fn collect_prefixed(
    context: &RenderContext,
    folder: &Path,
    prefix: &str,
    takes: impl Fn(&str) -> bool,
) -> Result<OutputEntries> {
    let mut pieces = OutputEntries::new();
    let mut problems = Problems::new();
    for item in
        context.sources.folder(folder)?.iter().filter(|item| item.kind == SourceEntryKind::File && takes(item.text()))
    {
        match context.sources.text(&folder.join(&item.name)) {
            Ok(file) => {
                pieces.insert(format!("{prefix}{}", item.text()).into(), OutputEntry::Template(file));
            }
            Err(found) => problems.extend(found),
        }
    }
    if problems.is_empty() { Ok(pieces) } else { Err(problems) }
}

/// The files of base that keep their names: everything except code.
fn collect_base(context: &RenderContext, layer: &StackLayer, base: &Path) -> Result<OutputEntries> {
    let mut pieces = OutputEntries::new();
    let mut problems = Problems::new();
    for item in context.sources.folder(base)?.iter() {
        let path = base.join(&item.name);
        let name = item.text();
        match item.kind {
            SourceEntryKind::Folder => {
                pieces.insert(item.name.clone(), OutputEntry::Folder(path));
            }
            SourceEntryKind::File if name.ends_with(".tf") => {}
            SourceEntryKind::File if name.ends_with(".tfvars.jinja") && !name.starts_with('.') => {
                match context.sources.text(&path) {
                    Ok(file) => {
                        pieces.insert(item.name.clone(), OutputEntry::Template(file));
                    }
                    Err(found) => problems.extend(found),
                }
            }
            SourceEntryKind::File => {
                pieces.insert(item.name.clone(), OutputEntry::File(path));
            }
            SourceEntryKind::Dangling => {
                problems.push(Problem::new(format!("`{}` is a broken link", layer.display_path(&path))));
            }
            SourceEntryKind::Other => {}
        }
    }
    if problems.is_empty() { Ok(pieces) } else { Err(problems) }
}
