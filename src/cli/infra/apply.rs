//! `suil infra apply`.

use crate::commands::{
    CliContext, CliResult,
    infra::{
        apply_stacks::{self, ApplyStacksOptions},
        stack_context::{ConcurrencyArgs, StackSelection},
    },
};

/// Apply the plans of stacks, each as soon as those it depends on are done
#[derive(clap::Args, Debug)]
#[command(
    after_help = "A stack whose dependency changes in the same run is planned again after it, and is applied only if \
                  the new plan does no more than the one that was shown.\n\nExample: suil infra apply --base main"
)]
pub struct Args {
    #[command(flatten)]
    selection: StackSelection,
    #[command(flatten)]
    concurrency: ConcurrencyArgs,
    /// Apply without asking
    #[arg(long, visible_alias = "yes")]
    confirm: bool,
    /// Make a new plan, show it and apply it, even if a saved plan exists
    #[arg(long, visible_alias = "local")]
    fresh: bool,
    /// Print the text of every plan before asking
    #[arg(long)]
    text: bool,
    /// Record this reason in the run, in its locks and in the audit
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { selection, concurrency, confirm, fresh, text, reason } = args;
    let options =
        ApplyStacksOptions { selection, concurrency, confirm, fresh, histories: Default::default(), text, reason };
    apply_stacks::apply_stacks(&options, context).map(|result| result.exit)
}
