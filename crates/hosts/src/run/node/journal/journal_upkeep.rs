//! Ends the journal of a run, and keeps the journal of a node within its limits.

use crate::node::ScriptAnswer;
use crate::plan::node_memory::{MemoryUpdate, escape_word};
use crate::plan::node_tools::{LIST_TOOL, lacks_tool};
use crate::plan::undo::{JournalListing, explain_full_journal};
use crate::run::node::perform::managed_updates;
use crate::run::node::{NodeRun, lock};
use crate::run::read::planned_node::PlannedNode;
use suil_base::core::{Problem, clock, shell};

/// The script that removes the runs beyond the limits, if the journal has any.
pub(crate) fn build_trim_script(planned_node: &PlannedNode) -> Option<String> {
    let PlannedNode { node, session, facts, .. } = planned_node;
    let now = clock::now().timestamp();
    let limits = session.target().undo.map(|limits| (limits.runs, limits.find_oldest(now)));
    let (most, oldest) = limits.unwrap_or_default();

    let JournalListing { runs, other_runs, .. } = JournalListing::read(node, facts);
    let is_within = runs.len() <= most
        && runs.iter().all(|run| run.started >= oldest)
        && other_runs.iter().all(|run| run.started >= run.time_limit.map_or(oldest, |limit| now.saturating_sub(limit)));
    (!is_within).then(|| format!("journal_trim {} {most} {oldest} {now}\n", shell::quote(&escape_word(node))))
}

impl NodeRun<'_> {
    /// Records what the run has left, and waits until all changes are on the disks, so that a power cut does not take them back.
    /// `unproven_script` replaces the record of the unproven runs.
    pub(crate) async fn close_journal(&mut self, unproven_script: &str) -> Result<(), Problem> {
        let mut script = managed_updates::build_closing_script(self) + MemoryUpdate::FLUSH;
        script += "[ ! -s \"$suil_folder/managed\" ] || suil_answer unlisted\n";
        if !unproven_script.is_empty() {
            script += &format!("{{\n{unproven_script}}} || suil_answer forgotten\n");
        }
        if self.planned_node.session.has_journal() {
            let is_unchanged = self.state.ledger.list_in_force().is_empty();
            script += if is_unchanged { "journal_close unchanged\n" } else { "journal_close\n" };
        }
        script += "sync_disks\n";

        let output =
            self.planned_node.session.run("writing to the disks", &script, self.runner.options.operation_limit).await?;
        let node = &self.plan.node;
        if output.has_answer(&ScriptAnswer::JournalFull) {
            self.state.policy.has_journal = false;
            if !self.plan.lacks_journal {
                self.warn(explain_full_journal(node));
            }
        }
        if output.has_answer(&ScriptAnswer::ListNotStored) && !lacks_tool(&self.planned_node.facts, LIST_TOOL) {
            let what = format!("node `{node}` cannot record what this run has created, so a prune may not remove it");
            let help = "free some space in /var/lib/suil, and run `suil plan` before the node restarts";
            self.warn(Problem::warning(what).help(help));
        }
        if output.has_answer(&ScriptAnswer::ChecksNotStored) {
            let what = format!("node `{node}` cannot store the result of its checks, so the next run will not know it");
            self.warn(Problem::warning(what).note(output.stderr.trim()));
        }

        if self.journal_head.is_none() && self.plan.undo.is_none() {
            self.trim_journal().await;
        }
        Ok(())
    }

    /// Removes the runs that are beyond the limits, on a node that this run does not record. Only then is the node contacted.
    pub(crate) async fn trim_journal(&mut self) {
        let Some(script) = build_trim_script(self.planned_node) else { return };
        let session = &mut self.planned_node.session;
        // Otherwise the next run does it.
        if lock::lock_node(self.runner, session).await.is_ok() {
            let _ =
                session.run("removing old runs from the journal", &script, self.runner.options.operation_limit).await;
        }
    }
}
