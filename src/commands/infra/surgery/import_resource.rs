//! Imports an existing resource into a state.

use super::layer_target::{LayerTarget, StateEditArgs, parse_addresses};
use super::state_edit_report::{EditedLayerState, StateEditReport, format_command};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::ExitKind;
use suil_base::core::Problem;
use suil_terraform::surgery::{PulledState, TerraformState};

/// Import an existing resource into a state
///
/// The resource must already be in the code.
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra surgery import aws_instance.a i-0a1b2c3d")]
pub struct ImportResourceOptions {
    /// The address of the resource in the code
    #[arg(value_name = "ADDRESS")]
    address: String,
    /// The id that the provider uses for the resource
    #[arg(value_name = "ID", allow_hyphen_values = true)]
    id: String,
    #[command(flatten)]
    change: StateEditArgs,
}

/// Imports the resource that its provider calls `id`. `address` is its address in the code of the layer.
pub fn import_resource(options: &ImportResourceOptions, context: &CliContext) -> CliResult {
    let change = &options.change;
    let names = parse_addresses(std::slice::from_ref(&options.address))?;
    let Some(address) = names.into_iter().next().filter(|address| address.resource.is_some()) else {
        let problem = Problem::usage(format!("`{}` is the address of a module", options.address));
        return Err(problem.expected("expected the address of a resource or of one of its instances").into());
    };
    let target = LayerTarget::new(&change.common, !change.dry_run, context)?;
    let client = target.open(&target.owner)?;
    let before = client.pull()?;
    let known = |pulled: &PulledState| pulled.state.as_ref().map(TerraformState::addresses).unwrap_or_default();
    if known(&before).contains(&address) {
        return Err(Problem::new(format!("`{address}` is already in the state"))
            .help("remove it from the state first, or import to another address")
            .into());
    }
    target.check_may_create(&target.owner, &before)?;
    let name = address.to_string();
    let arguments = ["import", "-input=false", "-no-color", &name, &options.id];
    let dry_run = change.dry_run;
    let resources = vec![(None, Some(address))];
    let mut report = StateEditReport { dry_run, did: "imported", resources, ..StateEditReport::default() };
    if dry_run {
        report.commands.push(format_command(&client, &arguments));
        report.layers.push(EditedLayerState::new(&client, before.state.as_ref().map(TerraformState::serial)));
    } else {
        let done = target.new_edit("import", None).run_terraform(&client, &before, &arguments)?;
        report.layers.push(EditedLayerState::new(&client, done.serials.first().copied()));
        report.undo = done.id;
    }
    report.show(context)?;
    Ok(ExitKind::Done)
}
