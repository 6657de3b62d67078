//! `suil update`.

use crate::commands::CliResult;
use crate::commands::modules::install_modules;
use crate::project::CliContext;
use suil_hosts::install::LockPolicy;

/// Update modules to the latest commit of their branch or tag
///
/// The new commits are recorded in modules.lock. To use another branch or tag, change modules.yaml and run `suil
/// install`.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Example:
  suil update && suil diff HEAD  see what the new commits change on each node")]
pub struct Args {
    /// Only these modules
    #[arg(value_name = "MODULE")]
    modules: Vec<String>,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { modules } = args;
    install_modules::install_modules(&LockPolicy::Renew(modules), context)
}
