//! Shows the last apply of each selected node.

use super::host_terminal::{build_run_options, drive_run};
use super::login_args::LoginArgs;
use super::plan_args::DEFAULT_PARALLEL;
use crate::commands::CliResult;
use crate::project::{CliContext, SelectionArgs};
use crate::ui::{self, ExitKind, Paint, status_table};
use suil_base::core::Problems;
use suil_hosts::run::RunMode;

/// Show who last applied each node, and from which commit
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Each node remembers its last apply, so this works from any clone of the workspace. Without a selection, all nodes are shown.

Examples:
  suil status             all nodes
  suil status --role web  the nodes of one role")]
#[command(mut_args(SelectionArgs::hide_modules))]
pub struct StatusOptions {
    #[command(flatten)]
    selection: SelectionArgs,
    #[command(flatten)]
    login: LoginArgs,
    /// Work on this many nodes at once
    #[arg(long, value_name = "N", default_value_t = DEFAULT_PARALLEL, value_parser = clap::value_parser!(u16).range(1..))]
    parallel: u16,
}

pub fn show_status(options: &StatusOptions, context: &CliContext) -> CliResult {
    options.selection.refuse_modules()?;
    let context = &options.login.clone().to_context(context);
    let loaded = context.load_workspace()?.with_fresh_nodes(None)?;
    let selected = options.selection.select_nodes(&loaded)?;

    let run_options = build_run_options(context, RunMode::Command, options.parallel);
    drive_run(loaded.with_fresh_addresses(&selected)?, &options.selection, run_options, |driver| {
        let statuses = driver.read_statuses(driver.select_targets(&selected)?)?;
        ui::print_result(
            context.output,
            || status_table::render(&statuses, driver.mask(), Paint::ON),
            || driver.mask().apply_to_plain_value(&status_table::to_plain_value(&statuses)),
        )?;

        let problems: Problems =
            statuses.into_iter().filter_map(|status| Some(*status.answer.err()?.problem)).collect();
        if problems.is_empty() { Ok(ExitKind::Done) } else { Err(problems) }
    })
}
