//! Begins a run for a layered tree, with everything that its templates may read.

use super::{envelope_keys, layer_options, stack_settings, workspace_lookup};
use crate::project::{CliContext, settings};
use std::path::Path;
use suil_base::core::{Mask, OrderBy, Problems};
use suil_terraform::driver::{CommandInputs, check_cli_arguments, secret_names};
use suil_terraform::graph;
use suil_terraform::layer::{LayerSettings, LayerSettingsReader, RenderContext, TreeOptions};

/// A run for the tree at `root`, with its program, the private keys, and the host data around it.
pub fn begin(context: &CliContext, root: &Path, options: TreeOptions, mask: &Mask) -> Result<RenderContext, Problems> {
    let options = layer_options::choose_tool(options, root)?;
    let mut render_context =
        RenderContext::new(root, options, envelope_keys::read_private_keys(context, None)?, mask.clone());
    let outer = stack_settings::read_backend_config();
    let secrets = mask.clone();
    render_context.settings = LayerSettingsReader::new(move |layer| {
        let settings = graph::read_layer_settings(layer, &outer)?;
        mask_secret_inputs(&settings.inputs, &secrets);
        Ok(settings)
    });
    render_context.is_for_terraform = true;
    render_context.hosts = workspace_lookup::find_workspace_lookup(root, context, mask);
    Ok(render_context)
}

/// Adds the secrets in the settings of a layer to `mask`, since Terraform's errors may quote them.
fn mask_secret_inputs(inputs: &CommandInputs, mask: &Mask) {
    let variables =
        inputs.environment.iter().filter(|(name, _)| suil_base::core::secret_names::is_secret_variable(name));
    variables.flat_map(|(_, values)| values.iter().flatten()).for_each(|value| mask.add(value));
    let settings = inputs.backend.iter().filter_map(|entry| entry.split_once('='));
    let secrets = settings.filter(|(name, value)| secret_names::is_sensitive_setting(name, value));
    secrets.for_each(|(_, value)| mask.add(value.trim()));
}

/// The same for commands after which the user runs Terraform in the folder: the states are those of the workspace that
/// the user exported.
pub fn begin_for_user(
    context: &CliContext,
    root: &Path,
    options: TreeOptions,
    mask: &Mask,
) -> Result<RenderContext, Problems> {
    let mut render_context = begin(context, root, options, mask)?;
    if let Some(name) = settings::read_variable("TF_WORKSPACE") {
        let configured = render_context.settings.clone();
        render_context.settings = LayerSettingsReader::new(move |layer| {
            Ok(LayerSettings { workspace: name.clone(), ..configured.read(layer)? })
        });
    }
    Ok(render_context)
}

/// Refuses arguments in `TF_CLI_ARGS` and similar variables that would change where suil's own Terraform commands work.
///
/// # Errors
/// All refused arguments.
pub fn check_terraform_variables() -> Result<(), Problems> {
    let mut variables = settings::read_environment();
    variables.order_by(|a, b| a.0.cmp(&b.0));
    let problems: Problems =
        variables.iter().filter_map(|(name, value)| check_cli_arguments(name, value).err()).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}
