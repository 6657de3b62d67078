//! `suil infra plan`.

use crate::commands::{
    CliContext, CliResult,
    infra::{
        plan_stacks::{self, PlanStacksOptions},
        stack_context::{ConcurrencyArgs, StackSelection},
    },
};

/// Plan stacks in dependency order, and save the plan files
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra plan --base main")]
pub struct Args {
    #[command(flatten)]
    selection: StackSelection,
    #[command(flatten)]
    concurrency: ConcurrencyArgs,
    /// Print the text of every plan
    #[arg(long)]
    text: bool,
    /// Exit 2 if something would change
    #[arg(long)]
    detailed_exitcode: bool,
    /// Run `init -upgrade` first, for newer modules and providers
    #[arg(long)]
    upgrade: bool,
    /// Record this reason in the run
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { selection, concurrency, text, detailed_exitcode, upgrade, reason } = args;
    let options =
        PlanStacksOptions { selection, concurrency, text, detailed_exitcode, upgrade, needs_json: false, reason };
    plan_stacks::plan_stacks(&options, context).map(|result| result.exit)
}
