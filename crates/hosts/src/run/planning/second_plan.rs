//! Finds the nodes that need another plan, because a run has changed the facts that their first plan used.

use super::planned_run::PlannedRun;
use crate::catalogue::{Catalogue, NodeSelection};
use crate::plan::{DesiredState, desired_state::DesiredSnapshot};
use crate::run::{HostRunContext, HostRunOptions, NodeOutcome};
use std::collections::BTreeMap;
use suil_base::core::CollectMap;
use suil_base::core::parallel_map::parallel_map;

/// The desired states that a plan was made from, by node.
pub struct PlannedStates(BTreeMap<String, DesiredSnapshot>);

impl PlannedStates {
    pub fn new(planned_run: &PlannedRun) -> PlannedStates {
        let states =
            planned_run.summaries().filter_map(|node| Some((node.entry.name.to_string(), node.snapshot.clone()?)));
        PlannedStates(states.collect_map())
    }

    /// The nodes that ended well, and whose desired state is another one with the facts after the run.
    pub fn find_outdated(
        &self,
        context: &HostRunContext,
        options: &HostRunOptions,
        outcomes: &[(String, NodeOutcome)],
    ) -> Vec<String> {
        let well =
            outcomes.iter().filter(|(_, outcome)| matches!(outcome, NodeOutcome::Done { .. } | NodeOutcome::Nothing));
        let names: Vec<&str> = well.map(|(node, _)| node.as_str()).filter(|node| self.0.contains_key(*node)).collect();
        if names.is_empty() || !context.workspace.facts().has_readings() {
            return Vec::new();
        }
        let built = Catalogue::build_valid(&context.workspace, &NodeSelection::names(names.iter().copied()));
        let entries = built.map(|(catalogue, _)| catalogue.entries).unwrap_or_default();
        // If the data is no longer valid, the next plan reports that.
        let is_current = |node: &&str| {
            let entry = entries.binary_search_by(|entry| (*entry.name).cmp(node)).ok().and_then(|at| entries.get(at));
            entry.zip(self.0.get(*node)).is_some_and(|(entry, before)| {
                let now =
                    DesiredState::evaluate(entry, &context.modules, &context.vault, &before.ssh_user, &options.modules);
                now.is_ok_and(|now| now.take_snapshot().to_digest() == before.to_digest())
            })
        };
        let current = parallel_map(&names, is_current);
        names.into_iter().zip(current).filter(|(_, is_current)| !is_current).map(|(node, _)| node.to_owned()).collect()
    }
}
