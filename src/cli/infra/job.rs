//! `suil infra job`.

use crate::commands::CliResult;
use crate::job::actions_job::run_actions_job;
use crate::job::run_job::{self, JobMode, JobOptions};
use crate::project::CliContext;
use suil_base::core::Problem;
use suil_github::actions::job_backend::JobPart;

/// Plan, apply or check stacks in a job of GitHub Actions
///
/// A suil server starts the job and gets its result; SUIL_SERVER_URL is its address. `here`, `command` and `accepted` need no server.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Example: suil infra job plan --run \"$RUN\" --stack \"$STACK\"
The exit code is 0 if the work is done, 1 if it failed, 2 if resources have drifted, 3 if the server refuses it.")]
pub struct Args {
    #[command(flatten)]
    options: JobOptions,
}

pub fn run(Args { options }: Args, context: &CliContext) -> CliResult {
    let part = match options.mode {
        JobMode::Here => Some(JobPart::Whole),
        JobMode::Command => Some(JobPart::Command),
        JobMode::Accepted => Some(JobPart::AcceptedApply),
        JobMode::Plan | JobMode::Apply | JobMode::Drift | JobMode::Resolve => None,
    };
    if let Some(part) = part {
        return run_actions_job(part, &options.tree, context);
    }
    if options.mode != JobMode::Resolve && (options.run.is_empty() || options.stack.is_empty()) {
        return Err(Problem::usage("`--run ID` and `--stack KEY` are missing")
            .help("the dispatch of the server names both")
            .into());
    }
    run_job::run_job(&options, context)
}
