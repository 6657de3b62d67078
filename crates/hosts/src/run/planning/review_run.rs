//! Reviews the plans of a run together, and stops the nodes that their reviews do not let go ahead.

use super::planned_run::{PlannedRun, fail_planned_node};
use crate::node::NodeTarget;
use crate::plan::review::evidence::{PlanPurpose, RunReviewInput, SharedMachine};
use crate::plan::review::{Decision, check_run};
use crate::run::history::machine_names::describe_address;
use std::collections::HashMap;

impl PlannedRun {
    /// Adds the concerns about several nodes to their reviews. Call it after every planning pass.
    pub async fn review(&mut self, purpose: PlanPurpose) {
        let shared_machines = self.list_shared_machines();
        let input = RunReviewInput { plans: &self.plan.nodes, shared_machines: &shared_machines, purpose };

        for (position, concern) in check_run(&input) {
            if let Some(plan) = self.plan.nodes.get_mut(position) {
                plan.review.add(concern);
            }
        }
        self.stop_nodes(Decision::Refuse).await;
    }

    /// Fails each node with this decision, before any hook or operation. For [`Decision::Ask`], the questions must be over.
    pub async fn stop_nodes(&mut self, decision: Decision) {
        for ((_, node), plan) in self.nodes.iter_mut().zip(&mut self.plan.nodes) {
            if plan.review.decision() == decision {
                // The operations of a refused plan were never shown.
                let shown_operations = if decision == Decision::Ask { plan.operations.len() } else { 0 };
                let problems = plan.review.list_refusals(decision);
                fail_planned_node(node, plan, shown_operations, problems).await;
            }
        }
    }

    /// Pairs each node that has arrived at the machine of an earlier node with that node.
    fn list_shared_machines(&self) -> Vec<SharedMachine> {
        let mut first_nodes: HashMap<&str, (usize, &NodeTarget)> = HashMap::new();
        let mut shared = Vec::new();

        for (position, (_, node)) in self.nodes.iter().enumerate() {
            let Ok(summary) = node.as_ref().map(|node| &node.summary) else { continue };
            let Some(machine) = summary.machine.as_ref().filter(|_| !summary.target.shares_machine) else { continue };

            let (first_position, first) = *first_nodes.entry(machine).or_insert((position, &summary.target));
            if first_position != position {
                shared.push(SharedMachine {
                    positions: [first_position, position],
                    addresses: [first, &summary.target].map(describe_address),
                    has_one_address: first.has_same_address(&summary.target),
                });
            }
        }
        shared
    }
}
