//! Drives `suil status`.

use super::fact_reader::FactReader;
use super::{HostDriver, SelectedTargets};
use crate::catalogue::{Catalogue, FactSource, NodeSelection};
use crate::run::for_each_node::NodeResult;
use crate::run::history::node_status::NodeStatus;
use crate::run::rounds::RoundSchedule;
use crate::run::status_reader::read_status;
use std::collections::BTreeSet;
use suil_base::core::Result;

impl HostDriver {
    /// Reads what the nodes remember of their last applies, and whether they work.
    pub fn read_statuses(&self, selected: SelectedTargets) -> Result<Vec<NodeResult<NodeStatus>>> {
        let looked_up = self.read_facts_of_lookups(selected.targets.iter().map(|target| target.node.clone()).collect());
        self.runtime.block_on(self.context.idle_sessions.close());
        looked_up?;

        self.visit_selected(selected, "connecting", read_status)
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
            let mut needed = FactSource::list_needed_probes(workspace, &catalogue.entries);
            needed.extend(FactSource::list_needed(&catalogue.entries).cloned());

            if self.cancellation.is_requested() || !reader.read_awaited(needed, &RoundSchedule::default())? {
                reader.warn_of_failed_sources(FactSource::list_needed(&catalogue.entries));
                break;
            }
        }
        Ok(())
    }
}
