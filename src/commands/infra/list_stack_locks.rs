//! The list of locked stacks.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::stacks::tree_root;
use crate::ui::{self, ExitKind, Paint};
use suil_base::core::{PlainValue, clock};

/// List the stacks that are locked, and who holds them
#[derive(clap::Args, Debug)]
#[command(after_help = "\
A run locks all its stacks before it applies the first, and releases them when it finishes. If its process has died, \
continue the run with `suil infra resume`, or release the locks with `suil infra unlock`. suil cannot tell whether a \
process on another machine is still running.")]
pub struct ListStackLocksOptions {
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Prints the locked stacks and the holder of each lock.
pub fn list_stack_locks(options: &ListStackLocksOptions, context: &CliContext) -> CliResult {
    let mut locks = Vec::new();
    if let Some(view) = tree_root::open_existing_store(&options.tree, context)? {
        locks = view.store.locks()?;
        locks.retain(|lock| view.has_repo(&lock.repo));
    }
    let value = || PlainValue::from_iter([("locks", PlainValue::from_serialize(&locks))]);
    ui::print_result(context.output, || ui::stack_runs::render_locks(&locks, clock::now(), Paint::ON), value)?;
    Ok(ExitKind::Done)
}
