//! Drives `suil status`.

use super::fact_reader::FactReader;
use super::{HostDriver, SelectedTargets};
use crate::catalogue::{Catalogue, FactSource, NodeEntry, NodeSelection};
use crate::plan::node_memory::AppliedRun;
use crate::run::for_each_node::NodeResult;
use crate::run::history::node_status::NodeStatus;
use crate::run::record::attention_note::{AttentionNote, NotedApply, NotedFault};
use crate::run::rounds::RoundSchedule;
use crate::run::status_reader::{needs_lookups, read_status};
use std::collections::{BTreeSet, HashSet};
use suil_base::core::Result;

impl HostDriver {
    /// Reads what the nodes remember of their last applies, and whether they work.
    pub fn read_statuses(&self, selected: SelectedTargets) -> Result<Vec<NodeResult<NodeStatus>>> {
        let looked_up = self.read_facts_of_lookups(selected.targets.iter().map(|target| target.node.clone()).collect());
        self.runtime.block_on(self.context.idle_sessions.close());
        looked_up?;

        let statuses = self.visit_selected(selected, "connecting", read_status)?;
        statuses.iter().for_each(|status| self.note_status(status));
        Ok(statuses)
    }

    fn note_status(&self, NodeResult { node, answer, .. }: &NodeResult<NodeStatus>) {
        let mask = self.mask();
        match answer {
            Ok(status) => {
                let failures = Vec::from_iter(status.health.failures.iter().map(|failure| failure.text.as_str()));
                let records = self.context.workspace.root().join(".runs");
                let is_news = |run: &&AppliedRun| {
                    run.describe_failure().is_some() || run.id.is_empty() || !records.join(&run.id).is_dir()
                };

                let seen = AttentionNote {
                    last_apply: status.last_apply.as_ref().filter(is_news).map(|run| NotedApply::new(run, mask)),
                    hold: status.hold.clone(),
                    unproven_run: status.unproven_run.clone(),
                    undone_run: status.undone_run.clone(),
                    failing: (!failures.is_empty()).then(|| NotedFault::new(&failures.join("; "), mask)),
                    unreachable: None,
                };
                self.update_note(node, |note| *note = seen);
            }
            Err(_) if self.cancellation.is_requested() => {}
            Err(failure) => {
                self.update_note(node, |note| note.unreachable = Some(NotedFault::new(&failure.problem.what, mask)))
            }
        }
    }

    /// A health check may contain a looked-up address, so it gets the same facts as in a run. Each node reports the problems of
    /// its data later.
    fn read_facts_of_lookups(&self, nodes: BTreeSet<String>) -> Result<()> {
        let workspace = &self.context.workspace;
        let selection = NodeSelection::names(nodes.iter().map(String::as_str));
        let mut reader =
            FactReader { driver: self, selected: nodes, failed_sources: BTreeSet::new(), own_facts: BTreeSet::new() };
        workspace.facts().begin_run();

        // A fact may decide which other facts are needed.
        while let Ok((catalogue, _)) = Catalogue::build_valid(workspace, &selection) {
            let used = self.list_facts_of_checks(&catalogue.entries);
            let mut needed = FactSource::list_needed_probes(workspace, &catalogue.entries);
            needed.extend(used.iter().copied().cloned());

            if self.cancellation.is_requested() || !reader.read_awaited(needed, &RoundSchedule::default())? {
                reader.warn_of_failed_sources(used.into_iter());
                break;
            }
        }
        Ok(())
    }

    /// The nodes' own facts, and the facts that their health checks may look up.
    fn list_facts_of_checks<'a>(&self, entries: &'a [NodeEntry]) -> Vec<&'a FactSource> {
        let modules = &self.context.modules;
        let mut facts = Vec::from_iter(FactSource::list_own(entries));
        let mut seen = HashSet::new();

        for entry in entries.iter().filter(|entry| entry.list_looked_up_facts().flatten().next().is_some()) {
            let applied = entry.modules.iter().filter(|module| !modules.stays_with_ansible(module));
            let checking = applied.filter(|module| needs_lookups(modules, entry, module));
            let keys = Vec::from_iter(checking.flat_map(|module| modules.list_data_keys(entry, module)));

            let lookups = entry.find_used_lookups(&keys);
            facts.extend(lookups.list_facts().filter(|shared| seen.insert(shared.as_ptr())).flatten());
        }
        facts
    }
}
