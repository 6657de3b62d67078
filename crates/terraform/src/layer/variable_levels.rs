//! The levels of variables, from the lowest to the highest priority.

use super::layer_variables::LayerVariables;
use super::source_tree::SourceEntryKind;
use super::{RenderContext, StackLayer};
use crate::hcl::{self, HclVariable};
use std::path::PathBuf;
use std::sync::Arc;
use suil_base::core::{FileId, Problems, Result};

/// The origin of a level's templates, which is the prefix of their names in the output folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TemplateOrigin {
    Common,
    Stack,
    Layer,
}

impl TemplateOrigin {
    pub const ALL: [TemplateOrigin; 3] = [TemplateOrigin::Common, TemplateOrigin::Stack, TemplateOrigin::Layer];

    pub fn prefix(self) -> &'static str {
        match self {
            TemplateOrigin::Common => "common_",
            TemplateOrigin::Stack => "stack_",
            TemplateOrigin::Layer => "layer_",
        }
    }

    /// The folder with its files.
    pub fn folder(self, context: &RenderContext, layer: &StackLayer) -> PathBuf {
        match self {
            TemplateOrigin::Common => layer.root.join(&context.options.stacks),
            TemplateOrigin::Stack => layer.stack.clone(),
            TemplateOrigin::Layer => layer.path.clone(),
        }
    }
}

/// The variables in the plain files of all levels, merged but not decrypted.
pub fn merge_plain_files(context: &RenderContext, layer: &StackLayer) -> Result<LayerVariables> {
    merge_levels(context, layer, |_| Vec::new())
}

/// The variables of all levels: for each origin, first the plain files, then the rendered templates.
pub fn merge_levels(
    context: &RenderContext,
    layer: &StackLayer,
    templates: impl Fn(TemplateOrigin) -> Vec<FileId>,
) -> Result<LayerVariables> {
    let settings = context.sources.settings()?;
    let mut variables = LayerVariables::new(settings.markers);
    let mut problems = Problems::new();
    let mut meet = |found: Result<Arc<Vec<HclVariable>>>| match found {
        Ok(attributes) => variables.merge_file(&attributes),
        Err(more) => problems.extend(more),
    };
    for (files, origin) in list_levels(context, layer) {
        match files {
            Ok(files) => files.iter().for_each(|path| meet(context.sources.variables(path))),
            Err(more) => meet(Err(more)),
        }
        for file in origin.map(&templates).unwrap_or_default() {
            meet(hcl::read_variables_as(file, settings.dialect).map(Arc::new).map_err(note_rendered_line));
        }
    }
    if problems.is_empty() { Ok(variables) } else { Err(problems) }
}

/// The plain files of a level, and the origin of its templates.
type VariableLevel = (Result<Vec<PathBuf>>, Option<TemplateOrigin>);

/// The plain files of every level, from the lowest to the highest priority.
pub fn list_levels(context: &RenderContext, layer: &StackLayer) -> Vec<VariableLevel> {
    let environment = layer.environment(&context.options).join("env.tfvars");
    let first = if context.sources.is_file(&environment) { vec![environment] } else { Vec::new() };
    let below = layer.subenvironment(&context.options).map(|folder| (folder, None));
    let folders = TemplateOrigin::ALL.map(|origin| (origin.folder(context, layer), Some(origin)));
    let named = |(folder, origin): (PathBuf, Option<TemplateOrigin>)| {
        let files = context.sources.folder(&folder).map(|items| {
            let plain =
                items.iter().filter(|item| item.kind == SourceEntryKind::File && is_variables_file(item.text()));
            plain.map(|item| folder.join(&item.name)).collect()
        });
        (files, origin)
    };
    std::iter::once((Ok(first), None)).chain(below.into_iter().chain(folders).map(named)).collect()
}

/// Adds a note that the line number refers to the rendered template.
fn note_rendered_line(problems: Problems) -> Problems {
    problems.into_iter().map(|problem| problem.note("the line number refers to the rendered template")).collect()
}

/// True for the name of a variable file: `*.tfvars`, not hidden.
pub fn is_variables_file(name: &str) -> bool {
    name.ends_with(".tfvars") && !name.starts_with('.')
}
