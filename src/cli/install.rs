//! `suil install`.

use crate::commands::CliResult;
use crate::commands::modules::install_modules;
use crate::project::CliContext;
use suil_hosts::install::LockPolicy;

/// Install modules from other repositories
///
/// Downloads the modules listed in modules.yaml, at the commits recorded in modules.lock. If you added a module or
/// changed its version, modules.lock is updated. Other commands use the installed copies and need no network for them.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Commit modules.yaml and modules.lock. The modules are installed into .suil/modules/, which git ignores, so run `suil \
install` after each clone and in CI.")]
pub struct Args {
    /// Fail if modules.lock would change, as a check in CI
    #[arg(long)]
    locked: bool,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { locked } = args;
    install_modules::install_modules(if locked { &LockPolicy::Keep } else { &LockPolicy::AddChanged }, context)
}
