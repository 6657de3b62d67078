//! `suil inventory`.

use crate::commands::CliResult;
use crate::commands::workspace::print_inventory::print_inventory;
use crate::project::CliContext;

/// Print the nodes as an inventory for Ansible
///
/// Prints the JSON of an inventory script: the roles as groups, the connection settings, `vars` and `for_ansible`.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
No node is contacted. Without `--reveal-secrets`, a task that reads a secret fails.
SUIL_REVEAL_GROUPS=dev,test limits the secrets to these groups.

Example:
  suil inventory --host web-01")]
pub struct Args {
    /// Print all groups and nodes; this is the default
    #[arg(long, conflicts_with = "host")]
    list: bool,
    /// Print only the variables of this node
    #[arg(long, value_name = "NODE")]
    host: Option<String>,
    /// Print the secrets in plain text; refused if the output is a terminal
    #[arg(long)]
    reveal_secrets: bool,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { list: _, host, reveal_secrets } = args;
    print_inventory(host.as_deref(), reveal_secrets, context)
}
