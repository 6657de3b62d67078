//! `suil infra surgery` and its subcommands.

use crate::commands::CliResult;
use crate::commands::infra::surgery::{
    edit_layer_state, import_resource, list_resources, move_between_layers, remove_resources, rename_resource,
    undo_state_edit,
};
use crate::project::CliContext;

/// List, import, move, remove or edit the resources in a state
#[derive(clap::Args, Debug)]
#[command(disable_help_subcommand = true)]
pub struct Args {
    #[command(subcommand)]
    command: StateEditCommand,
}

#[derive(clap::Subcommand, Debug)]
enum StateEditCommand {
    List(list_resources::ListResourcesOptions),
    Import(import_resource::ImportResourceOptions),
    Remove(remove_resources::RemoveResourcesOptions),
    Rename(rename_resource::RenameResourceOptions),
    Move(move_between_layers::MoveBetweenLayersOptions),
    Edit(edit_layer_state::EditLayerStateOptions),
    Undo(undo_state_edit::UndoStateEditOptions),
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    match args.command {
        StateEditCommand::List(args) => list_resources::list_resources(&args, context),
        StateEditCommand::Import(args) => import_resource::import_resource(&args, context),
        StateEditCommand::Remove(args) => remove_resources::remove_resources(&args, context),
        StateEditCommand::Rename(args) => rename_resource::rename_resource(args, context),
        StateEditCommand::Move(args) => move_between_layers::move_between_layers(args, context),
        StateEditCommand::Edit(args) => edit_layer_state::edit_layer_state(&args, context),
        StateEditCommand::Undo(args) => undo_state_edit::undo_state_edit(&args, context),
    }
}
