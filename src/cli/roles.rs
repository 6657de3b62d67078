//! `suil roles`.

use crate::commands::workspace::list_roles;
use crate::commands::{CliContext, CliResult};

/// List the roles, their nodes and modules
#[derive(clap::Args, Debug)]
pub struct Args {}

pub fn run(_args: Args, context: &CliContext) -> CliResult {
    list_roles::list_roles(context)
}
