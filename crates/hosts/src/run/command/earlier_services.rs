//! The last step of `suil undo`: starts the services that have failed for lack of what another node has only now got back.

use crate::node::{NodeFailure, NodeSession};
use crate::plan::Plan;
use crate::plan::undo::UndoSummary;
use crate::run::for_each_node::NodeResult;
use crate::run::node::failed_services::{ServiceRestart, warn_of_unread_services};
use crate::run::{HostRunner, NodeOutcome};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::Problem;

/// What the journals of the nodes say about the services before the undone run.
#[derive(Default)]
pub struct EarlierServices(Vec<(String, UndoSummary)>);

pub(crate) type UnitsByNode = BTreeMap<String, BTreeSet<String>>;

impl EarlierServices {
    pub fn add_round(&mut self, plan: &Plan) {
        self.0.extend(plan.nodes.iter().filter_map(|plan| Some((plan.node.clone(), plan.undo.clone()?))));
    }

    /// Keeps the nodes whose undo has succeeded.
    pub fn drop_failed_nodes(&mut self, outcomes: &[(String, NodeOutcome)]) {
        let failed = BTreeSet::from_iter(outcomes.iter().filter(|(_, end)| end.is_failure()).map(|(node, _)| node));
        self.0.retain(|(node, _)| !failed.contains(node));
    }

    pub(crate) fn has_undone(&self, node: &str) -> bool {
        self.0.iter().any(|(undone, _)| undone == node)
    }

    /// The services of the witnesses, and of the undone nodes if they may have depended on each other.
    pub(crate) fn list_by_node(&self) -> UnitsByNode {
        let has_several_nodes = self.0.windows(2).any(|pair| matches!(pair, [(a, _), (b, _)] if a != b));
        let mut by_node = UnitsByNode::new();

        for (node, undo) in &self.0 {
            let own = has_several_nodes.then_some((node, &undo.earlier_services));
            for (node, units) in undo.earlier_witness_services.iter().chain(own).filter(|(_, units)| !units.is_empty())
            {
                by_node.entry(node.clone()).or_default().extend(units.iter().cloned());
            }
        }
        by_node
    }
}

/// Starts the failed services of one node, and closes the session.
pub(crate) async fn start_earlier_services(
    runner: HostRunner,
    mut session: NodeSession,
    by_node: Arc<UnitsByNode>,
) -> Result<Option<Problem>, NodeFailure> {
    let units = by_node.get(session.node()).cloned().unwrap_or_default();
    let restart = ServiceRestart { session: &mut session, options: &runner.options, units: &units };

    let started = restart.lock_and_start_failed().await;
    session.close().await;
    started
}

pub(crate) fn describe_start(result: NodeResult<Option<Problem>>) -> Option<Problem> {
    result.answer.unwrap_or_else(|failure| Some(warn_of_unread_services(&result.node, &failure.problem)))
}
