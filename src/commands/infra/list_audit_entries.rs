//! Prints the audit log: changes of stack locks, and applied stacks.

use super::stack_run_lookup::{find_stack_run, to_store_key};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::stacks::tree_root;
use crate::ui::{self, ExitKind, Paint};
use suil_base::core::PlainValue;

/// Prints the newest `limit` entries of the audit log, for `stack` and `run` if these are given.
pub fn list_audit_entries(
    stack: Option<&str>,
    run: Option<&str>,
    limit: u32,
    tree: &StackTreeArgs,
    context: &CliContext,
) -> CliResult {
    let mut entries = Vec::new();
    if let Some(view) = tree_root::open_existing_store(tree, context)? {
        let run = run.map(|word| find_stack_run(&view, word)).transpose()?.map(|run| run.id);
        let stack = stack.map(to_store_key);
        entries = view.store.audit(stack.as_deref(), run.as_deref(), limit)?;
    }
    let value = || PlainValue::from_iter([("audit", PlainValue::from_serialize(&entries))]);
    ui::print_result(context.output, || ui::stack_runs::render_audit(&entries, Paint::ON), value)?;
    Ok(ExitKind::Done)
}
