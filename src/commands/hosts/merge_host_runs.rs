//! Joins the records of the shards of a run.

use super::report_file::{self, ReportFile};
use super::show_host_run::show_host_run;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::ExitKind;
use std::path::PathBuf;
use suil_hosts::run::record::merge_shards::merge_shards;

/// Join the records of all shards of a run into one, with one report and one exit code
#[derive(clap::Args, Debug)]
pub struct MergeHostRunsOptions {
    /// The folder `.runs/` of a shard, or a copy of it
    #[arg(value_name = "FOLDER", required = true)]
    folders: Vec<PathBuf>,
    /// Write a report of the run as well: `junit=FILE` or `markdown=FILE`; may be given several times
    #[arg(long = "report", value_name = "FORM=FILE", value_parser = report_file::parse)]
    reports: Vec<ReportFile>,
}

/// Writes the merged record and its reports, and prints it. Exits with the most serious code of the shards.
pub fn merge_host_runs(options: &MergeHostRunsOptions, context: &CliContext) -> CliResult {
    report_file::check(&options.reports)?;
    let run = merge_shards(&context.open_workspace()?, &options.folders)?;
    show_host_run(&run.id, &[], &options.reports, context)?;
    let exit = run.summary()?.exit;
    let kinds = [ExitKind::Done, ExitKind::Differences, ExitKind::Refused, ExitKind::Interrupted];
    Ok(kinds.into_iter().find(|kind| Some(kind.code().into()) == exit).unwrap_or(ExitKind::Failed))
}
