//! `suil secrets`, `suil secrets list`.

use crate::commands::CliResult;
use crate::commands::secrets::list_secrets::{ListSecretsOptions, list_secrets};
use crate::project::CliContext;
use clap::Subcommand;

/// List the secrets of the data files, and who can read them
///
/// Shows how many recipients each secret has, which of your own keys decrypt it, and whether it needs a rekey. The
/// secrets themselves are not shown.
#[derive(clap::Args, Debug)]
#[command(args_conflicts_with_subcommands = true)]
pub struct Args {
    #[command(subcommand)]
    command: Option<SecretsCommand>,
    #[command(flatten)]
    list: ListSecretsOptions,
}

#[derive(Subcommand, Debug)]
enum SecretsCommand {
    List(ListSecretsOptions),
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    match args.command {
        Some(SecretsCommand::List(options)) => list_secrets(&options, context),
        None => list_secrets(&args.list, context),
    }
}
