//! The planned nodes of a run, by name.

use super::node_summary::NodeSummary;
use super::waiting_node::WaitingNode;
use crate::catalogue::{BrokenNode, ModuleFacts};
use crate::plan::saved_plan::SavedNode;
use crate::plan::{FactOutlook, NodePlan, Plan};
use crate::run::read::prepare::PreparedNode;
use crate::run::read::unplanned_node::UnplannedNode;
use crate::run::rounds::PlanResults;
use crate::run::{HostRunContext, NodeOutcome, layer_runner};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, Problems};

/// The planned nodes, in the order of the catalogue.
#[derive(Default)]
pub struct PlannedRun {
    /// Nodes with unknown host keys. They can be planned again after the user accepted the keys.
    pub unknown: Vec<PreparedNode>,
    /// The nodes. A node that could not be planned already has its result.
    pub nodes: Vec<(String, Result<WaitingNode, NodeOutcome>)>,
    pub plan: Plan,
    /// The nodes that did not answer.
    pub unreachable: BTreeSet<String>,
    /// The selected nodes that wait for a later round.
    pub deferred: BTreeSet<String>,
    /// True if the user confirmed the plan after the facts were read.
    pub was_confirmed: bool,
}

/// Fails a node before its first operation: its plan keeps only the problems, and its session is closed.
pub(crate) async fn fail_planned_node(
    found: &mut Result<WaitingNode, NodeOutcome>,
    plan: &mut NodePlan,
    planned: usize,
    problems: Problems,
) {
    *plan = NodePlan { node: std::mem::take(&mut plan.node), problems: problems.clone(), ..NodePlan::default() };
    if let Ok(planned_node) = std::mem::replace(found, Err(NodeOutcome::failed(0, planned, problems))) {
        planned_node.close().await;
    }
}

impl PlannedRun {
    /// Removes and returns the descriptions of the nodes for a saved plan.
    pub fn take_saved_nodes(&mut self) -> Vec<SavedNode> {
        self.nodes.iter_mut().filter_map(|(_, node)| node.as_mut().ok()?.summary.saved.take()).collect()
    }

    /// The nodes that could not be planned, and why.
    pub fn unplanned_nodes(&self) -> BTreeMap<String, String> {
        let missed = self.nodes.iter().filter_map(|(node, planned_node)| Some((node, planned_node.as_ref().err()?)));
        let why = |outcome: &crate::run::NodeOutcome| outcome.problems().first().map(|problem| problem.what.clone());
        missed.map(|(node, outcome)| (node.clone(), why(outcome).unwrap_or_default())).collect_map()
    }

    pub(crate) fn add(&mut self, node: String, found: Result<(WaitingNode, NodePlan), UnplannedNode>) {
        let (planned_node, plan) = match found {
            Ok((planned_node, plan)) => (Ok(planned_node), plan),
            Err(UnplannedNode { outcome, again, is_unreachable }) => {
                self.unreachable.extend(is_unreachable.then(|| node.clone()));
                self.unknown.extend(again.map(|prepared| *prepared));
                let problems = outcome.problems().into_iter().cloned().collect();
                (Err(*outcome), NodePlan { node: node.clone(), problems, ..NodePlan::default() })
            }
        };
        self.nodes.push((node, planned_node));
        self.plan.nodes.push(plan);
    }

    pub(crate) fn find_node(&self, node: &str) -> Option<(&Result<WaitingNode, NodeOutcome>, &NodePlan)> {
        let at = self.nodes.binary_search_by(|(name, _)| name.as_str().cmp(node)).ok()?;
        Some((&self.nodes.get(at)?.1, self.plan.nodes.get(at)?))
    }

    /// Adds nodes with invalid data, as failed.
    pub fn add_broken_nodes(&mut self, broken: Vec<BrokenNode>) {
        self.join_broken_nodes(broken, UnplannedNode::from);
    }

    /// Adds nodes with invalid connection settings, as not reached.
    pub fn add_unreached_nodes(&mut self, broken: Vec<BrokenNode>) {
        self.join_broken_nodes(broken, |problems| NodeOutcome::NotReached { problems }.into());
    }

    fn join_broken_nodes(&mut self, broken: Vec<BrokenNode>, explain: fn(Problems) -> UnplannedNode) {
        let mut more = PlannedRun::default();
        for BrokenNode { name, problems } in broken {
            more.add(name, Err(explain(problems)));
        }
        self.join(more);
    }

    /// Adds other nodes, or the results of a second attempt.
    pub fn join(&mut self, more: PlannedRun) {
        self.unreachable.extend(more.unreachable);
        let own = std::mem::take(&mut self.nodes).into_iter().zip(std::mem::take(&mut self.plan.nodes));
        let all = own.chain(more.nodes.into_iter().zip(more.plan.nodes));
        let by_name: BTreeMap<String, _> = all.map(|((name, node), plan)| (name, (node, plan))).collect_map();
        (self.nodes, self.plan.nodes) = by_name.into_iter().map(|(name, (node, plan))| ((name, node), plan)).unzip();
    }

    /// The nodes that were reached.
    pub fn summaries(&self) -> impl Iterator<Item = &NodeSummary> {
        self.nodes.iter().filter_map(|(_, node)| Some(&*node.as_ref().ok()?.summary))
    }
}

impl PlanResults for PlannedRun {
    fn is_fact_pending(&self, node: &str, field: &str) -> bool {
        match self.find_node(node) {
            Some((Ok(planned_node), plan)) => layer_runner::is_fact_pending(
                planned_node.find_data().map(|open| (&open.desired, &open.collected)),
                plan,
                field,
            ),
            _ => true,
        }
    }

    fn predict_fact(&self, node: &str, field: &str) -> FactOutlook {
        match self.find_node(node) {
            Some((Ok(planned_node), _)) => planned_node.summary.forecast.predict(field),
            _ => FactOutlook::Stays,
        }
    }

    fn has_operations(&self, node: &str) -> bool {
        self.find_node(node).is_some_and(|(_, plan)| !plan.operations.is_empty())
    }

    fn has_failed(&self, node: &str) -> bool {
        self.find_node(node).is_some_and(|(planned_node, _)| planned_node.is_err())
    }
}

impl HostRunContext {
    /// Makes the facts known that the plans so far have read for other nodes and layers.
    pub fn publish_planned_facts(&self, planned_run: &PlannedRun) {
        let store = self.workspace.facts();
        for summary in planned_run.summaries() {
            for (module, facts) in &summary.awaited {
                match facts {
                    Ok(facts) => {
                        let values = self.vault.mask().apply_to_plain_value(&facts.values);
                        store.add_facts(&summary.entry.name, module, ModuleFacts { values, ..facts.clone() });
                    }
                    Err(problem) => store.add_failure(&summary.entry.name, module, std::slice::from_ref(problem)),
                }
            }
        }
    }
}
