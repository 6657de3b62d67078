//! Removes old plan texts and drift results from the store.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::stacks::tree_root;
use crate::ui::{self, ExitKind};
use suil_base::core::plural::format_count;
use suil_base::core::{PlainValue, clock};
use suil_terraform::store::PrunedCounts;

/// Remove plan texts older than 30 days, and drift checks older than 90 days
///
/// Runs, the results of their stacks, and the audit are kept. The latest drift check of each stack is kept, too.
#[derive(clap::Args, Debug)]
pub struct PruneStackRunsOptions {
    /// Show what would be removed
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Removes old plan texts and drift results and prints how many. With `dry_run`, suil only counts them.
pub fn prune_stack_runs(options: &PruneStackRunsOptions, context: &CliContext) -> CliResult {
    let pruned = match tree_root::open_existing_store(&options.tree, context)? {
        Some(view) => view.store.prune(clock::now(), options.dry_run)?,
        None => PrunedCounts::default(),
    };
    let text = || {
        let verb = if options.dry_run { "would remove" } else { "removed" };
        let (texts, drifts) = (pruned.plan_texts as usize, pruned.drifts as usize);
        match texts + drifts {
            0 => "nothing to remove\n".to_owned(),
            _ => format!(
                "{verb} {} of plans and {} for drift\n",
                format_count(texts, "text"),
                format_count(drifts, "look")
            ),
        }
    };
    let value = || {
        PlainValue::from_iter([
            ("dry_run", PlainValue::from(options.dry_run)),
            ("plan_texts", PlainValue::from(pruned.plan_texts)),
            ("drifts", PlainValue::from(pruned.drifts)),
        ])
    };
    ui::print_result(context.output, text, value)?;
    Ok(ExitKind::Done)
}
