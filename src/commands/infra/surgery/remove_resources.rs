//! Removes resources from a state.

use super::layer_target::{LayerTarget, StateEditArgs, parse_addresses};
use super::state_edit_report::{EditedLayerState, StateEditReport, format_command};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::ExitKind;
use suil_base::core::Problems;
use suil_terraform::surgery::{TerraformAddress, unknown_address_problem};

/// Remove resources, instances or modules from a state, without destroying them
///
/// Terraform no longer manages them. If they are still in the code, the next apply creates them again.
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra surgery remove aws_instance.a 'module.shop[\"eu\"]'")]
pub struct RemoveResourcesOptions {
    /// Addresses to remove; a module or a resource without a key means all its instances
    #[arg(value_name = "ADDRESS", required = true)]
    addresses: Vec<String>,
    #[command(flatten)]
    change: StateEditArgs,
}

/// Removes resources, instances or modules from the state of a layer. Nothing is destroyed.
pub fn remove_resources(options: &RemoveResourcesOptions, context: &CliContext) -> CliResult {
    let change = &options.change;
    let addresses = parse_addresses(&options.addresses)?;
    let target = LayerTarget::new(&change.common, !change.dry_run, context)?;
    let client = target.open(&target.owner)?;
    let before = client.pull()?;
    let state = target.state(&client, &before)?;
    let problems: Problems = addresses
        .iter()
        .filter(|pick| state.covered(pick).is_empty())
        .map(|pick| unknown_address_problem(state, pick))
        .collect();
    if !problems.is_empty() {
        return Err(problems);
    }
    let gone = state.addresses().into_iter().filter(|at| addresses.iter().any(|pick| pick.covers(at)));
    let resources = gone.map(|address| (Some(address), None)).collect();
    let names: Vec<String> = addresses.iter().map(TerraformAddress::to_string).collect();
    let arguments: Vec<&str> = ["state", "rm"].into_iter().chain(names.iter().map(String::as_str)).collect();
    let dry_run = change.dry_run;
    let mut report = StateEditReport { dry_run, did: "removed", resources, ..StateEditReport::default() };
    if dry_run {
        report.commands.push(format_command(&client, &arguments));
        report.layers.push(EditedLayerState::new(&client, Some(before.serial())));
    } else {
        let done = target.new_edit("remove", None).run_terraform(&client, &before, &arguments)?;
        report.layers.push(EditedLayerState::new(&client, done.serials.first().copied()));
        report.undo = done.id;
    }
    report.show(context)?;
    Ok(ExitKind::Done)
}
