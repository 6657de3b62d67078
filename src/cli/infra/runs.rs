//! `suil infra runs` and its subcommands.

use crate::commands::CliResult;
use crate::commands::infra::list_stack_runs::{self, ListStackRunsOptions};
use crate::commands::infra::{prune_stack_runs, show_stack_run};
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use suil_base::core::Problem;
use suil_terraform::store::{StackRunMode, StackRunState};

/// List the runs of stacks, and show their details
#[derive(clap::Args, Debug)]
#[command(disable_help_subcommand = true, after_help = "Example: suil infra runs --state failed --limit 5")]
pub struct Args {
    #[command(subcommand)]
    command: Option<StackRunsCommand>,
    /// List only runs that included this stack
    #[arg(long, value_name = "KEY")]
    stack: Option<String>,
    /// List only runs of this mode: plan, apply, destroy, drift
    #[arg(long, value_name = "MODE", value_parser = parse_mode)]
    mode: Option<StackRunMode>,
    /// List only runs in this state: pending, planning, planned, applying, applied, failed, superseded
    #[arg(long, value_name = "STATE", value_parser = parse_state)]
    state: Option<StackRunState>,
    /// List at most this many runs, the newest [default: 50]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,
    #[command(flatten)]
    tree: StackTreeArgs,
}

#[derive(clap::Subcommand, Debug)]
enum StackRunsCommand {
    Show(show_stack_run::ShowStackRunOptions),
    Prune(prune_stack_runs::PruneStackRunsOptions),
}

fn parse_mode(word: &str) -> Result<StackRunMode, String> {
    let all: Vec<&str> = StackRunMode::ALL.iter().map(|one| one.word()).collect();
    StackRunMode::of(word).ok_or_else(|| format!("one of {}", all.join(", ")))
}

fn parse_state(word: &str) -> Result<StackRunState, String> {
    let all: Vec<&str> = StackRunState::ALL.iter().map(|one| one.word()).collect();
    StackRunState::of(word).ok_or_else(|| format!("one of {}", all.join(", ")))
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { command, stack, mode, state, limit, tree } = args;
    let narrowed = [
        ("--stack", stack.is_some()),
        ("--mode", mode.is_some()),
        ("--state", state.is_some()),
        ("--limit", limit.is_some()),
        ("--repo-root", tree.repo_root.is_some()),
        ("--repo", tree.repo.is_some()),
    ];
    if let (Some(_), Some((name, _))) = (&command, narrowed.iter().find(|(_, set)| *set)) {
        let problem = Problem::usage(format!("`{name}` only applies to the list of runs, not to its subcommands"));
        return Err(problem.help("put it after the subcommand, or leave it out").into());
    }
    match command {
        None => list_stack_runs::list_stack_runs(ListStackRunsOptions { stack, mode, state, limit, tree }, context),
        Some(StackRunsCommand::Show(args)) => show_stack_run::show_stack_run(&args, context),
        Some(StackRunsCommand::Prune(args)) => prune_stack_runs::prune_stack_runs(&args, context),
    }
}
