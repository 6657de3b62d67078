//! Changes the address of a resource in its state.

use super::layer_target::{LayerTarget, StateEditArgs, parse_addresses};
use super::state_edit_report::{EditedLayerState, StateEditReport, format_command};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::ExitKind;
use suil_base::core::{Problem, Problems, Result};
use suil_terraform::surgery::{TerraformAddress, TerraformState, transfer_instances};

/// Give a resource, an instance or a module another address in its state
///
/// The code is not changed, so rename the resource there too.
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra surgery rename aws_instance.a 'aws_instance.b[\"blue\"]'")]
pub struct RenameResourceOptions {
    /// The current address
    #[arg(value_name = "FROM")]
    from: String,
    /// The new address
    #[arg(value_name = "TO")]
    to: String,
    #[command(flatten)]
    change: StateEditArgs,
}

/// Changes the address of a resource, an instance or a module in the state of a layer. The code is not changed.
pub fn rename_resource(options: RenameResourceOptions, context: &CliContext) -> CliResult {
    let change = &options.change;
    let names = parse_addresses(&[options.from, options.to])?;
    let [from, to] = names.as_slice() else { return Err(Problem::new("two addresses are needed").into()) };
    let target = LayerTarget::new(&change.common, !change.dry_run, context)?;
    rename_in_state(&target, from, to, change.dry_run, context)
}

/// Changes an address in the state of the layer `target`.
pub fn rename_in_state(
    target: &LayerTarget,
    from: &TerraformAddress,
    to: &TerraformAddress,
    dry_run: bool,
    context: &CliContext,
) -> CliResult {
    let client = target.open(&target.owner)?;
    let before = client.pull()?;
    let state = target.state(&client, &before)?;
    let pairs = plan_rename(state, from, to)?;
    let (old, new) = (from.to_string(), to.to_string());
    let arguments = ["state", "mv", &old, &new];
    let resources = pairs.into_iter().map(|(from, to)| (Some(from), Some(to))).collect();
    let mut report = StateEditReport { dry_run, did: "renamed", resources, ..StateEditReport::default() };
    if dry_run {
        report.commands.push(format_command(&client, &arguments));
        report.layers.push(EditedLayerState::new(&client, Some(before.serial())));
    } else {
        let done = target.new_edit("rename", None).run_terraform(&client, &before, &arguments)?;
        report.layers.push(EditedLayerState::new(&client, done.serials.first().copied()));
        report.undo = done.id;
    }
    report.show(context)?;
    Ok(ExitKind::Done)
}

fn plan_rename(
    state: &TerraformState,
    from: &TerraformAddress,
    to: &TerraformAddress,
) -> Result<Vec<(TerraformAddress, TerraformAddress)>> {
    if from == to {
        return Err(Problem::usage(format!("`{from}` already has this address")).into());
    }
    let nowhere = TerraformState::empty(state.lineage(), state.terraform());
    let pairs = transfer_instances(state, &nowhere, std::slice::from_ref(from), Some(to))?.pairs;
    let known = state.addresses();
    let taken = pairs.iter().filter(|(_, to)| known.contains(to));
    let problems: Problems = taken
        .map(|(from, to)| {
            Problem::new(format!("`{to}` is already in the state"))
                .note(format!("it would be the new address of `{from}`"))
        })
        .collect();
    if problems.is_empty() { Ok(pairs) } else { Err(problems) }
}
