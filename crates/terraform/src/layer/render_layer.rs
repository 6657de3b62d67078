//! Renders one layer: collects its parts, renders the templates in two steps, generates declarations, and writes the
//! output folder.

use super::environment_reads::EnvironmentReads;
use super::layer_resolver::{LayerResolver, ResolverNotes};
use super::layer_variables::LayerVariables;
use super::output_entries::{self, OutputEntries, OutputEntry};
use super::remote_state::LayerChain;
use super::stack_layer::to_relative_path;
use super::variable_levels::{self, TemplateOrigin};
use super::{RenderContext, StackLayer, generated_files, linked_sources, output_files, output_folder, unread_files};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{FileId, JsonValue, Problem, Problems, Result, file, parallel_map::parallel_map};
use suil_base::template::layer_template::{JinjaEngine, JinjaResolver, JinjaVariables};

/// A layer with a new output folder.
#[derive(Debug)]
pub struct RenderedLayer {
    pub layer: StackLayer,
    /// The number of rendered and copied files, without those in folders of base.
    pub files: usize,
    /// Problems that do not prevent the rendering.
    pub warnings: Problems,
    /// Variables that Terraform will refuse. The folder is written anyway, as in the original.
    pub refused: Problems,
}

/// The new content of a layer's output folder.
#[derive(Debug)]
pub struct BuiltLayer {
    pub entries: OutputEntries,
    /// The variables of all levels, which the output folder sets.
    pub variables: LayerVariables,
    /// True if the folder gets a decrypted secret.
    pub has_secrets: bool,
    pub warnings: Problems,
    pub refused: Problems,
}

/// Renders the layer to its output folder. If that fails, the folder does not change.
///
/// # Errors
/// All problems of the failed step, at the files of the tree.
pub fn render_layer(context: &Arc<RenderContext>, layer: &StackLayer) -> Result<RenderedLayer> {
    render_layer_with_notes(context, layer, &Arc::default())
}

/// The same. `notes` records the lookups of its templates, also if the render fails.
pub fn render_layer_with_notes(
    context: &Arc<RenderContext>,
    layer: &StackLayer,
    notes: &Arc<ResolverNotes>,
) -> Result<RenderedLayer> {
    let built = build_layer_with_notes(context, layer, notes)?;
    let BuiltLayer { entries: pieces, mut warnings, refused, has_secrets, .. } = built;
    warnings.extend(unread_files::warn_unread_files(context, layer)?);
    linked_sources::check_links(&context.sources, &pieces)?;
    if has_secrets {
        context.refuse_tracked_secrets(layer, &pieces)?;
    }

    let files = pieces.len();
    output_folder::replace_output_folder(&layer.output, &layer.label(), pieces, context.is_for_terraform)?;
    // Terraform's state and plans have the secrets too, and it creates them for all users to read.
    if has_secrets {
        file::ensure_private_folder(&layer.output)?;
    }
    Ok(RenderedLayer { layer: layer.clone(), files, warnings, refused })
}

/// Renders a layer of a revision to the private folder `folder`. Terraform's files in it are kept, and so are symlinks,
/// unless a file has the same name. Returns the variables that Terraform will refuse.
pub fn render_layer_into(context: &Arc<RenderContext>, layer: &StackLayer, folder: &Path) -> Result<Problems> {
    let BuiltLayer { entries: pieces, refused, .. } = build_layer(context, layer)?;
    output_folder::fill_private_folder(folder, &output_files::collect_output_files(context, &pieces)?)?;
    Ok(refused)
}

/// Builds the content of the output folder without writing it.
pub fn build_layer(context: &Arc<RenderContext>, layer: &StackLayer) -> Result<BuiltLayer> {
    build_layer_with_notes(context, layer, &Arc::default())
}

pub fn build_layer_with_notes(
    context: &Arc<RenderContext>,
    layer: &StackLayer,
    notes: &Arc<ResolverNotes>,
) -> Result<BuiltLayer> {
    build_in_chain(context, layer, &LayerChain::new(layer), notes)
}

/// The same for the last layer of `chain`, whose state another one reads. `notes` records the lookups of its templates.
pub(super) fn build_in_chain(
    context: &Arc<RenderContext>,
    layer: &StackLayer,
    chain: &LayerChain,
    notes: &Arc<ResolverNotes>,
) -> Result<BuiltLayer> {
    let asked = LayerResolver {
        context: Arc::clone(context),
        layer: layer.clone(),
        chain: chain.clone(),
        notes: Arc::clone(notes),
    };
    build_with_resolver(context, layer, Arc::new(asked), notes)
}

/// The same with the lookups of the templates answered by `resolver`.
pub(super) fn build_with_resolver(
    context: &RenderContext,
    layer: &StackLayer,
    resolver: Arc<dyn JinjaResolver>,
    notes: &ResolverNotes,
) -> Result<BuiltLayer> {
    let mut pieces = output_entries::collect_entries(context, layer)?;
    let mut reads = EnvironmentReads::for_environment(&layer.name.environment);
    reads.add_code(&context.sources, &pieces)?;
    let (environments, opened) = context.open_environments(&reads)?;

    let predefined = list_predefined(context, layer, &environments)?;
    let sensitive = context.sources.settings()?.sensitive;
    let templates = LayerTemplates { jinja: JinjaEngine::new(resolver), notes };
    let private = render_variable_templates(context, layer, &templates, &predefined, &mut pieces)? || opened;
    let (mut variables, more) = open_all_variables(context, layer, &predefined, &pieces)?;
    render_code_templates(&templates, &variables, private || more, &mut pieces)?;

    // A template may have written code that reads more.
    let (environments, opened) = match reads.add_code(&context.sources, &pieces)? {
        true => context.open_environments(&reads)?,
        false => (environments, opened),
    };
    variables.set("stacks_environments", environments);
    variables.0.entry("stacks_environments".to_owned()).and_modify(|all| all.secret = opened);

    let is_private_code = |(name, piece): (&OsString, &OutputEntry)| {
        Path::new(name).extension().is_some_and(|ending| ending == "tf")
            && matches!(piece, OutputEntry::Text { mode: 0o600, .. })
    };
    let has_secrets = private || more || opened || pieces.iter().any(is_private_code);

    let declared = generated_files::generate_files(context, &variables, &pieces, sensitive)?;
    pieces.extend(declared.files);
    Ok(BuiltLayer { entries: pieces, variables, has_secrets, warnings: declared.warnings, refused: declared.refused })
}

/// The templates of a layer, and their lookups.
struct LayerTemplates<'a> {
    jinja: JinjaEngine,
    notes: &'a ResolverNotes,
}

/// Renders `*.tfvars.jinja` with the plain files of all levels. Returns whether a value was a secret.
fn render_variable_templates(
    context: &RenderContext,
    layer: &StackLayer,
    templates: &LayerTemplates,
    predefined: &[(&str, JsonValue)],
    entries: &mut OutputEntries,
) -> Result<bool> {
    let mut variables = variable_levels::merge_plain_files(context, layer)?;
    let opened = context.secrets.open(&mut variables, false)?;
    let takes = |name: &str| name.ends_with(".tfvars.jinja") && !name.starts_with('.');
    // Without templates, their variables are not needed.
    if !entries
        .iter()
        .any(|(name, piece)| name.to_str().is_some_and(takes) && matches!(piece, OutputEntry::Template(_)))
    {
        return Ok(opened);
    }
    set_predefined(&mut variables, predefined);
    let mut asked = false;
    let mode = |_, secret| {
        asked |= secret;
        0o600
    };
    templates.render_matching(&JinjaVariables::new(&variables.value()), entries, takes, mode)?;
    Ok(opened || asked)
}

/// Renders `*.tf` with all levels. If there are secrets, only the owner can read the result.
fn render_code_templates(
    templates: &LayerTemplates,
    variables: &LayerVariables,
    private: bool,
    entries: &mut OutputEntries,
) -> Result<()> {
    let var = JinjaVariables::new(&variables.value());
    let mode = move |changed: bool, secret: bool| if changed && (private || secret) { 0o600 } else { 0o644 };
    templates.render_matching(&var, entries, |name| name.ends_with(".tf"), mode)
}

impl LayerTemplates<'_> {
    /// Renders the templates with these names in order. `mode` is called with two values: whether rendering changed the
    /// text, and whether the template read a secret.
    fn render_matching(
        &self,
        var: &JinjaVariables,
        entries: &mut OutputEntries,
        takes: impl Fn(&str) -> bool,
        mut mode: impl FnMut(bool, bool) -> u32,
    ) -> Result<()> {
        let mut problems = Problems::new();
        for (name, piece) in entries.iter_mut() {
            let OutputEntry::Template(file) = *piece else { continue };
            if !name.to_str().is_some_and(&takes) {
                continue;
            }
            let rendered = self.jinja.render(file, var);
            let asked = self.notes.take();
            match rendered {
                Ok(text) => {
                    let source = file.text();
                    let changed = source.strip_suffix('\n').unwrap_or(&source) != text;
                    *piece = OutputEntry::Text { text, mode: mode(changed, asked.secret), source: Some(file) };
                }
                Err(problem) => problems.push(asked.notes.into_iter().fold(problem, Problem::note)),
            }
        }
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }
}

/// The decrypted variables of all levels, and whether there was a secret.
fn open_all_variables(
    context: &RenderContext,
    layer: &StackLayer,
    predefined: &[(&str, JsonValue)],
    entries: &OutputEntries,
) -> Result<(LayerVariables, bool)> {
    let rendered = |origin: TemplateOrigin| {
        let named = |(name, piece): (&OsString, &OutputEntry)| {
            let name = name.to_str().filter(|n| n.starts_with(origin.prefix()) && n.ends_with(".tfvars.jinja"))?;
            let OutputEntry::Text { text, source, .. } = piece else { return None };
            let path = source.map_or_else(|| PathBuf::from(name), FileId::path);
            Some(FileId::new(path, text.as_str()))
        };
        entries.iter().filter_map(named).collect::<Vec<FileId>>()
    };
    let mut variables = variable_levels::merge_levels(context, layer, rendered)?;
    let opened = context.secrets.open(&mut variables, false)?;
    set_predefined(&mut variables, predefined);
    Ok((variables, opened))
}

fn set_predefined(variables: &mut LayerVariables, predefined: &[(&str, JsonValue)]) {
    for (name, value) in predefined {
        variables.set(name, value.clone());
    }
}

/// The predefined variables of every layer.
fn list_predefined(
    context: &RenderContext,
    layer: &StackLayer,
    environments: &JsonValue,
) -> Result<Vec<(&'static str, JsonValue)>> {
    let (stack, name) = (layer.stack_name(), layer.layer_name());
    // The folder names of the original, whatever the real ones are, since they are used in the keys of states.
    let path = match context.sources.settings()?.real_path {
        true => to_relative_path(&layer.root, &layer.path).display().to_string(),
        false => format!("stacks/{stack}/layer/{name}"),
    };
    let optional = |part: &Option<String>| JsonValue::from(part.clone().unwrap_or_default());
    Ok(vec![
        ("stacks_path", JsonValue::from(path)),
        ("stacks_root", JsonValue::from(layer.path_to_root())),
        ("stacks_stack", JsonValue::from(stack)),
        ("stacks_layer", JsonValue::from(name)),
        ("stacks_environment", JsonValue::from(layer.name.environment.as_str())),
        ("stacks_subenvironment", optional(&layer.name.subenvironment)),
        ("stacks_instance", optional(&layer.name.instance)),
        ("stacks_environments", environments.clone()),
    ])
}

/// The progress of a layer's rendering.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RenderStage {
    Begun,
    Done,
    Failed,
}

/// Renders several layers on all cores. The results are in the order of `layers`. `follow` is called with the progress,
/// from any thread.
pub fn render_layers(
    context: &Arc<RenderContext>,
    layers: &[StackLayer],
    follow: &(dyn Fn(&StackLayer, RenderStage) + Sync),
) -> Vec<Result<RenderedLayer>> {
    parallel_map(layers, |layer| {
        follow(layer, RenderStage::Begun);
        let result = render_layer(context, layer);
        follow(layer, if result.is_ok() { RenderStage::Done } else { RenderStage::Failed });
        result
    })
}
