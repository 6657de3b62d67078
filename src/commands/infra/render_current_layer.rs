//! Renders the layer of the current folder.

use super::layer_selection;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::{layer_options, layer_run};
use crate::ui::{self, ExitKind};
use std::sync::Arc;
use suil_base::core::{Mask, Problem, ProblemSubject, Problems, problem::ProblemKind};
use suil_terraform::driver::TerraformTool;
use suil_terraform::layer::{self, LayerSettingsReader, RenderedLayer};

/// Render the layer in the current folder, without `terraform init`
#[derive(clap::Args, Debug)]
pub struct RenderWithoutInitOptions {}

/// Renders the layer of the current folder and does not run `terraform init`.
pub fn render_without_init(context: &CliContext) -> CliResult {
    match render_current_layer(false, false, context)? {
        Ok(CurrentLayer { rendered, mask, .. }) => {
            let refused: Problems =
                rendered.refused.into_iter().map(|problem| problem.kind(ProblemKind::Warning)).collect();
            ui::print_warnings(&refused, &mask);
            Ok(ExitKind::Done)
        }
        Err(exit) => Ok(exit),
    }
}

/// A rendered layer, with what Terraform needs for it.
pub struct CurrentLayer {
    pub rendered: RenderedLayer,
    pub tool: TerraformTool,
    pub settings: LayerSettingsReader,
    pub mask: Mask,
}

/// Renders the layer of the current folder. Returns the exit code if it cannot be rendered.
pub fn render_current_layer(
    allow_outside: bool,
    is_for_terraform: bool,
    context: &CliContext,
) -> Result<Result<CurrentLayer, ExitKind>, Problems> {
    let options = layer_options::read(allow_outside)?;
    let layers = layer_selection::select_layers(&[], false, &layer_options::find_current_folder()?, &options).map_err(
        |problems| {
            let stand = |problem: Problem| match problem.subjects.contains(&ProblemSubject::CurrentFolder) {
                true => problem.help("change to the folder of a layer"),
                false => problem,
            };
            problems.into_iter().map(stand).collect::<Problems>()
        },
    )?;
    let Some(layer) = layers.first() else { return Ok(Err(ExitKind::Done)) };
    let mask = Mask::for_output();
    // Files that the run created for other layers are removed when it is dropped: suil cannot remove them after it was
    // replaced by Terraform.
    let mut render_context = layer_run::begin_for_user(context, &layer.root, options, &mask)?;
    render_context.is_for_terraform = is_for_terraform;
    let render_context = Arc::new(render_context);
    let tool = TerraformTool::new(&render_context.options.terraform);
    match layer::render_layer(&render_context, layer) {
        Ok(rendered) => {
            ui::print_warnings(&rendered.warnings, &mask);
            Ok(Ok(CurrentLayer { rendered, tool, settings: render_context.settings.clone(), mask }))
        }
        Err(problems) => Ok(Err(ui::print_problems(&problems, &mask))),
    }
}
