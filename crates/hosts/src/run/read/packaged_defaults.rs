//! Asks a node which of the files that a plan rewrites are still as their package has installed them.

use crate::node::{NodeFailure, NodeSession, ScriptAnswer};
use crate::plan::{NodePlan, Operation};
use std::collections::HashSet;
use std::time::Duration;
use suil_base::core::shell;

const LIMIT: Duration = Duration::from_secs(120);
/// A diff that removes no more lines than this is worth reading.
const FEW_LINES: usize = 10;
/// Each file takes one search of the package database.
const MOST_FILES: usize = 50;

/// Sets `replaces_packaged_default` of the operations.
pub(crate) async fn mark_packaged_defaults(session: &mut NodeSession, plan: &mut NodePlan) -> Result<(), NodeFailure> {
    let ask = |operation: &Operation| {
        let path = shell::quote(find_rewritten_file(operation)?);
        Some(format!("! is_packaged_file {path} || suil_answer packaged_file operation={}\n", operation.id))
    };
    let script: String = plan.operations.iter().filter_map(ask).take(MOST_FILES).collect();
    if script.is_empty() {
        return Ok(());
    }

    let output = session.run("looking for default files of packages", &script, LIMIT).await?;
    for operation in &mut plan.operations {
        operation.replaces_packaged_default =
            output.has_answer(&ScriptAnswer::PackagedFile { operation: operation.id as u64 });
    }
    Ok(())
}

/// The path of a file that suil has not written, if the operation drops most of its lines. An edited copy keeps its diff.
fn find_rewritten_file(operation: &Operation) -> Option<&str> {
    let [original] = operation.originals.as_slice() else { return None };
    let diff = operation.change.diff.text.as_ref().filter(|diff| !diff.shared)?;

    let new_lines: HashSet<&str> = diff.after.lines().collect();
    let old_lines = diff.before.lines().filter(|line| !line.trim().is_empty());
    let (kept, dropped): (Vec<&str>, Vec<&str>) = old_lines.partition(|line| new_lines.contains(line));
    (dropped.len() > FEW_LINES.max(kept.len())).then_some(&original.path)
}
