//! The removal of old records of runs over hosts.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind};
use suil_base::core::plural::format_count;
use suil_base::core::{PlainValue, clock};
use suil_hosts::catalogue::RunRetention;
use suil_hosts::run::record::prune_records::prune_records;

/// Remove old records
///
/// A record is kept if either option keeps it. Without options, the setting `runs` in data/common.yaml is used, as
/// after every apply.
#[derive(clap::Args, Debug)]
pub struct PruneHostRunsOptions {
    /// Keep this many of the newest records
    #[arg(long, value_name = "N")]
    keep: Option<usize>,
    /// Keep the records of this many days
    #[arg(long, value_name = "N")]
    days: Option<u32>,
    /// Show what would be removed
    #[arg(long)]
    dry_run: bool,
}

/// Removes old records. The newest `keep` and those of the last `days` are kept; without either, the rules of the
/// workspace apply. If `dry_run` is set, only prints what would be removed.
pub fn prune_host_runs(options: &PruneHostRunsOptions, context: &CliContext) -> CliResult {
    let (root, retention) = match (options.keep, options.days) {
        (None, None) => {
            let workspace = context.open_workspace()?;
            (workspace.root().to_owned(), workspace.run_retention())
        }
        (count, days) => (context.find_workspace_root()?, RunRetention { count, days }),
    };
    let workspace = context.open_workspace().ok();
    let has_node = |node: &str| workspace.as_ref().is_some_and(|workspace| workspace.has_node(node));
    let pruned = prune_records(&root, retention, clock::now(), options.dry_run, &has_node)?;
    let text = || {
        let verb = if options.dry_run { "would remove" } else { "removed" };
        let which = match (pruned.removed.as_slice(), options.dry_run) {
            ([], _) => "nothing to remove".to_owned(),
            ([one], _) => format!("{verb} 1 run, `{one}`"),
            ([newest, .., oldest], _) => {
                format!("{verb} {} from `{oldest}` to `{newest}`", format_count(pruned.removed.len(), "run"))
            }
        };
        format!("{which}; {} kept\n", pruned.kept)
    };
    let value = || {
        PlainValue::from_iter([
            ("dry_run", PlainValue::from(options.dry_run)),
            ("removed", pruned.removed.iter().map(PlainValue::from).collect()),
            ("kept", PlainValue::from(pruned.kept)),
        ])
    };
    ui::print_result(context.output, text, value)?;
    Ok(ExitKind::Done)
}
