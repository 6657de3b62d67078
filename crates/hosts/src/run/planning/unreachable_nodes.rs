//! Nodes that do not answer: each is tried once, and a few of them may be tolerated.

use super::planned_run::PlannedRun;
use crate::catalogue::Workspace;
use crate::node::{NodeFailure, NodeTarget};
use crate::plan::RolloutLimits;
use crate::run::{HostRunner, NodeOutcome};
use parking_lot::{Mutex, MutexGuard};
use std::collections::HashMap;
use suil_base::core::{Problem, problem::ProblemKind};

/// The failures of the nodes that did not answer in this round, by name and address.
#[derive(Default)]
pub struct UnreachableNodes(Mutex<HashMap<(String, String), NodeFailure>>);

impl UnreachableNodes {
    fn lock(&self) -> MutexGuard<'_, HashMap<(String, String), NodeFailure>> {
        self.0.lock()
    }

    pub(crate) fn find(&self, target: &NodeTarget) -> Option<NodeFailure> {
        self.lock().get(&(target.node.clone(), target.address())).cloned()
    }

    /// Remembers the failure if the node did not answer.
    pub(crate) fn add(&self, target: &NodeTarget, failure: &NodeFailure) {
        if failure.is_unreachable() {
            self.lock().insert((target.node.clone(), target.address()), failure.clone());
        }
    }
}

impl HostRunner {
    /// Waits for the reading of a node, but no longer than `--plan-timeout`.
    pub(crate) async fn limit_reading<T, E: From<NodeFailure>>(
        &self,
        target: &NodeTarget,
        reading: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let Some(limit) = self.options.plan_timeout else { return reading.await };
        tokio::time::timeout(limit, reading).await.unwrap_or_else(|_| Err(NodeFailure::late_plan(target, limit).into()))
    }
}

impl PlannedRun {
    /// Turns the problems of an environment's unreachable nodes into warnings if they are within the limit. Otherwise none of its
    /// batches will begin. `others` are the nodes of other rounds, each with true if it was unreachable.
    pub fn tolerate_unreachable(&mut self, workspace: &Workspace, limits: &RolloutLimits, others: &[(&str, bool)]) {
        let Some(limit) = limits.max_unreachable else { return };

        for environment in &mut self.plan.rollout.environments {
            let own_others =
                Vec::from_iter(others.iter().filter(|(node, _)| workspace.find_environment(node) == environment.name));
            let further = own_others.iter().filter(|(node, _)| !environment.nodes.contains(*node)).count();
            let total = limits.nodes_of_all_shards.unwrap_or(environment.nodes.len() + further);

            let unreachable = &self.unreachable & &environment.nodes;
            let count = unreachable.len() + own_others.iter().filter(|(_, was_unreachable)| *was_unreachable).count();
            let most = limit.allowed_unreachable(total);
            if count > most {
                let place = environment.format_place();
                let what = format!(
                    "too many nodes are unreachable{place}: {count} of {total}, and `--max-unreachable` allows {most}"
                );
                environment.excess_unreachable = Some(Problem::new(what).help("check these nodes, or raise the limit"));
                continue;
            }

            for (_, node) in self.nodes.iter_mut().filter(|(name, _)| unreachable.contains(name)) {
                if let Err(NodeOutcome::NotReached { problems }) = node {
                    problems.iter_mut().for_each(|problem| problem.kind = ProblemKind::Warning);
                }
            }
        }
    }
}
