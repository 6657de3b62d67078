//! Finds files that look like input but are never read.

use super::source_tree::SourceEntryKind;
use super::variable_levels::{TemplateOrigin, is_variables_file};
use super::{RenderContext, StackLayer};
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, Problems, Result};

/// Warns of all files around a layer that look like its input but are not read.
pub fn warn_unread_files(context: &RenderContext, layer: &StackLayer) -> Result<Problems> {
    let warning = |(path, help): (PathBuf, String)| {
        Problem::warning(format!("`{}` is never read", layer.display_path(&path))).help(help)
    };
    Ok(find_unread_files(context, layer)?.into_iter().map(warning).collect())
}

/// Refuses the variable files in the layer's own folder that are never read. No other layer can share them.
pub(crate) fn check_own_variable_files(context: &RenderContext, layer: &StackLayer) -> Result<()> {
    let folder = TemplateOrigin::Layer.folder(context, layer);
    let entries = context.sources.folder(&folder)?;
    let unread = entries.iter().filter(|item| item.kind == SourceEntryKind::File && is_similar_name(item.text()));

    let problems = Vec::from_iter(unread.map(|item| {
        let path = context.sources.display_path(&folder.join(&item.name));
        Problem::new(format!("`{}` is never read, so its values would not be applied", path.display()))
            .help("write them in a file named `<name>.tfvars`, or move this file out of the layer's folder")
            .kind(suil_base::core::problem::ProblemKind::Refused)
    }));
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

/// The files around a layer that look like its input but are not read, each with a hint at what is read.
pub fn find_unread_files(context: &RenderContext, layer: &StackLayer) -> Result<Vec<(PathBuf, String)>> {
    let mut found = Vec::new();
    let mut look = |folder: &Path, help: &str, odd: &dyn Fn(&str) -> bool| -> Result<()> {
        for item in
            context.sources.folder(folder)?.iter().filter(|item| item.kind == SourceEntryKind::File && odd(item.text()))
        {
            found.push((folder.join(&item.name), help.to_owned()));
        }
        Ok(())
    };
    let template = |name: &str| name.ends_with(".tfvars.jinja");
    look(
        &layer.environment(&context.options),
        "in the folder of an environment, only `env.tfvars` is read",
        &|name| name != "env.tfvars" && (is_variables_file(name) || is_similar_name(name) || template(name)),
    )?;
    let variables = "variable files must be named `<name>.tfvars`";
    if let Some(folder) = layer.subenvironment(&context.options) {
        look(&folder, variables, &|name| is_similar_name(name) || template(name))?;
    }
    for origin in TemplateOrigin::ALL {
        look(&origin.folder(context, layer), variables, &is_similar_name)?;
    }
    let base = layer.display_path(&layer.stack.join(&context.options.base));
    for origin in [TemplateOrigin::Stack, TemplateOrigin::Layer] {
        look(&origin.folder(context, layer), &format!("put the code of a stack into `{base}`"), &|name| {
            name.ends_with(".tf") || name.ends_with(".tf.json")
        })?;
    }
    Ok(found)
}

/// True for a name that is similar to that of a variable file.
fn is_similar_name(name: &str) -> bool {
    let lower = name.to_lowercase();
    let variables = lower.ends_with(".tfvars") && !is_variables_file(name);
    variables || lower.ends_with(".tfvars.json") || lower.ends_with(".tfvars.jinja") && !name.ends_with(".tfvars.jinja")
}
