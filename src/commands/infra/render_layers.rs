//! Renders layers into their output folders.

use super::layer_selection;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::{layer_options, layer_run};
use crate::ui::{
    self, ExitKind, OutputFormat,
    progress::{ProgressOutcome, ProgressView},
};
use std::process::ExitStatus;
use std::sync::Arc;
use suil_base::core::plural::format_count;
use suil_base::core::{Cancellation, Mask, PlainValue, Problem, Problems, problem::ProblemKind};
use suil_terraform::driver::{self, TerraformTool, WorkingFolder, WorkspaceChoice};
use suil_terraform::layer::{self, LayerSettingsReader, RenderStage, RenderedLayer, StackLayer};

/// When `terraform init` runs after a render.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum TerraformInitPolicy {
    Auto,
    Always,
    Never,
}

impl TerraformInitPolicy {
    /// Returns true if `terraform init` must run for this layer.
    pub fn requires_init(self, layer: &StackLayer) -> bool {
        match self {
            TerraformInitPolicy::Auto => WorkingFolder::new(&layer.output).is_uninitialised(),
            TerraformInitPolicy::Always => true,
            TerraformInitPolicy::Never => false,
        }
    }
}

/// Render layers into their output folders
///
/// If a layer cannot be rendered, its output folder stays as it is. Several layers are rendered in parallel.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  suil infra render
  suil infra render --all
  suil infra render 'stacks/*/layers/prod*'")]
pub struct RenderLayersOptions {
    /// Render these layers: folders, or patterns of folders [default: the one in the current folder]
    #[arg(value_name = "LAYER")]
    layers: Vec<String>,
    /// Render every layer of the tree
    #[arg(long, conflicts_with = "layers")]
    all: bool,
    /// Run `terraform init` afterwards; `auto` runs it only if it has never run
    #[arg(long, value_enum, value_name = "WHEN", default_value = "auto")]
    init: TerraformInitPolicy,
    /// Let templates read files outside the tree
    #[arg(long)]
    allow_outside: bool,
}

/// Renders the named layers, or all, and then runs `terraform init` as `init` says. Templates may read
/// files outside the tree if `allow_outside` is set.
pub fn render_layers(options: &RenderLayersOptions, context: &CliContext) -> CliResult {
    let tree_options = layer_options::read(options.allow_outside)?;
    let here = layer_options::find_current_folder()?;
    let layers = layer_selection::select_layers(&options.layers, options.all, &here, &tree_options)?;
    let Some(root) = layers.first().map(|layer| layer.root.clone()) else { return Ok(ExitKind::Done) };
    let mask = Mask::for_output();
    let mut render_context = layer_run::begin_for_user(context, &root, tree_options, &mask)?;
    render_context.is_for_terraform = options.init != TerraformInitPolicy::Never;
    let render_context = Arc::new(render_context);
    let tool = TerraformTool::new(&render_context.options.terraform);
    let progress = (layers.len() > 1)
        .then(|| ProgressView::with_noun("rendering", layers.len(), "layer", &Cancellation::default()));
    let follow = |layer: &StackLayer, stage: RenderStage| {
        let Some(progress) = &progress else { return };
        match stage {
            RenderStage::Begun => progress.started(&layer.label()),
            RenderStage::Done => progress.finished(&layer.label(), ProgressOutcome::Done),
            RenderStage::Failed => progress.finished(&layer.label(), ProgressOutcome::Failed),
        }
    };
    let rendered = layer::render_layers(&render_context, &layers, &follow);
    drop(progress);
    let mut told: Vec<LayerRenderReport> =
        rendered.into_iter().zip(&layers).map(|(result, layer)| LayerRenderReport::new(layer, result)).collect();
    let exit = init_layers(options.init, &tool, &render_context.settings, context, &mut told);
    let warnings: Problems = told.iter().flat_map(|told| told.warnings.clone()).collect();
    let problems: Problems = told.iter().flat_map(|told| told.problems.clone()).collect();
    let text = || told.iter().filter_map(LayerRenderReport::line).collect::<String>();
    let value = || {
        PlainValue::from_iter([("layers", told.iter().map(|told| told.to_plain_value(&mask)).collect::<PlainValue>())])
    };
    ui::print_result(context.output, text, value)?;
    ui::print_warnings(&warnings, &mask);
    if problems.is_empty() {
        return Ok(exit);
    }
    let failed = ui::print_problems(&problems, &mask);
    // The exit code of Terraform counts only if every layer was rendered.
    Ok(if exit == ExitKind::Done || told.iter().any(|told| !told.rendered) { failed } else { exit })
}

/// Runs `terraform init` for one layer after the other, so that Terraform's output can be read. Returns the first
/// failure.
fn init_layers(
    init: TerraformInitPolicy,
    tool: &TerraformTool,
    settings: &LayerSettingsReader,
    context: &CliContext,
    told: &mut [LayerRenderReport],
) -> ExitKind {
    let mut exit = ExitKind::Done;
    for told in told.iter_mut().filter(|told| told.rendered) {
        let refused = std::mem::take(&mut told.refused);
        if !init.requires_init(&told.layer) {
            told.warnings.extend(refused.into_iter().map(|problem| problem.kind(ProblemKind::Warning)));
            continue;
        }
        let quiet = context.output != OutputFormat::Text;
        let (ended, problems) = match user_folder(settings, &told.layer, "init") {
            Ok(at) => init_layer(tool, &told.layer, refused, || tool.run_visibly(&at, &["init"], quiet)),
            Err(problems) => (ExitKind::Failed, problems),
        };
        told.problems.extend(problems);
        exit = if exit == ExitKind::Done { ended } else { exit };
        if ended == ExitKind::Interrupted {
            return ended;
        }
    }
    exit
}

/// The output folder of a layer for a command of the user, with the layer's settings. Unless those name a workspace, it is
/// the one that the user exported or selected.
pub fn user_folder(
    settings: &LayerSettingsReader,
    layer: &StackLayer,
    command: &str,
) -> Result<WorkingFolder, Problems> {
    let at = settings.working_folder(layer)?;
    // Terraform refuses both commands in a workspace that does not exist yet.
    let has_own = !settings.read(layer)?.workspace.is_empty() && !matches!(command, "init" | "workspace");
    Ok(if has_own { at } else { at.with_workspace(WorkspaceChoice::User) })
}

/// Initialises a layer with `start`, unless Terraform would refuse the layer anyway. Returns the exit code and the
/// problems.
pub fn init_layer(
    tool: &TerraformTool,
    layer: &StackLayer,
    refused: Problems,
    start: impl FnOnce() -> Result<ExitStatus, Problem>,
) -> (ExitKind, Problems) {
    if !refused.is_empty() {
        return (ExitKind::Failed, refused);
    }
    match start() {
        Ok(status) if status.success() => (ExitKind::Done, Problems::new()),
        Ok(status) => {
            let what = format!("`{} init` failed in `{}`", tool.program.display(), layer.display_path(&layer.output));
            (
                ExitKind::Other(driver::to_exit_code(status)),
                Problem::new(what).note(format!("it ended with {status}")).into(),
            )
        }
        Err(problem) => (ui::problem_view::to_exit_kind(std::slice::from_ref(&problem)), problem.into()),
    }
}

/// The result of one layer.
struct LayerRenderReport {
    layer: StackLayer,
    rendered: bool,
    files: usize,
    warnings: Problems,
    /// Problems for which Terraform will refuse the layer.
    refused: Problems,
    problems: Problems,
}

impl LayerRenderReport {
    fn new(layer: &StackLayer, result: Result<RenderedLayer, Problems>) -> LayerRenderReport {
        let layer = layer.clone();
        match result {
            Ok(RenderedLayer { files, warnings, refused, .. }) => {
                LayerRenderReport { layer, rendered: true, files, warnings, refused, problems: Problems::new() }
            }
            Err(found) => {
                let (warnings, problems) = found.into_iter().partition(|problem| problem.kind == ProblemKind::Warning);
                LayerRenderReport { layer, rendered: false, files: 0, warnings, refused: Problems::new(), problems }
            }
        }
    }

    /// Returns `rendered` or `failed`.
    fn outcome(&self) -> &'static str {
        if self.rendered && self.problems.is_empty() { "rendered" } else { "failed" }
    }

    fn line(&self) -> Option<String> {
        let label = self.layer.label();
        Some(match self.outcome() {
            "rendered" => format!("{label}: rendered, {}\n", format_count(self.files, "file")),
            _ => format!("{label}: failed, {}\n", format_count(self.problems.len(), "problem")),
        })
    }

    fn to_plain_value(&self, mask: &Mask) -> PlainValue {
        let problems = self.problems.iter().chain(&self.warnings);
        PlainValue::from_iter([
            ("layer", PlainValue::from(self.layer.label())),
            ("outcome", PlainValue::from(self.outcome())),
            ("problems", problems.map(|problem| ui::output::problem_to_plain_value(problem, mask)).collect()),
        ])
    }
}
