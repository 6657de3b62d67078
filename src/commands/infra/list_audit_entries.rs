//! Prints the audit log: changes of stack locks, and applied stacks.

use super::stack_run_lookup::{find_stack_run, to_store_key};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::stacks::tree_root;
use crate::ui::{self, ExitKind, Paint};
use suil_base::core::PlainValue;

/// List who locked, unlocked and applied stacks, when and why
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra audit --stack stacks/prod/vpc --limit 10")]
pub struct ListAuditEntriesOptions {
    /// Show only entries about this stack
    #[arg(long, value_name = "KEY")]
    stack: Option<String>,
    /// Show only entries about this run
    #[arg(long, value_name = "RUN", allow_negative_numbers = true)]
    run: Option<String>,
    /// List at most this many entries, the newest
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Prints the newest `limit` entries of the audit log, for `stack` and `run` if these are given.
pub fn list_audit_entries(options: &ListAuditEntriesOptions, context: &CliContext) -> CliResult {
    let mut entries = Vec::new();
    if let Some(view) = tree_root::open_existing_store(&options.tree, context)? {
        let run = options.run.as_deref().map(|word| find_stack_run(&view, word)).transpose()?.map(|run| run.id);
        let stack = options.stack.as_deref().map(to_store_key);
        entries = view.store.audit(stack.as_deref(), run.as_deref(), options.limit)?;
    }
    let value = || PlainValue::from_iter([("audit", PlainValue::from_serialize(&entries))]);
    ui::print_result(context.output, || ui::stack_runs::render_audit(&entries, Paint::ON), value)?;
    Ok(ExitKind::Done)
}
