//! Plans every prepared node before anything is changed: read, plan, collect evidence, review.

use super::collect_evidence::collect_evidence;
use super::node_summary::AwaitedModules;
use super::planned_run::{PlannedRun, fail_planned_node};
use super::read_node::{add_deferred_layers, give_up, read_node};
use super::waiting_node::WaitingNode;
use crate::plan::implied_triggers::ImpliedTriggers;
use crate::plan::review::{Decision, evidence::PlanEvidence};
use crate::plan::{NodePlan, node_memory::NodeHold, secret_content};
use crate::run::node::perform::pending_triggers;
use crate::run::node_outcome::NodeOutcome;
use crate::run::observer::HostRunEvent;
use crate::run::read::find_implied_triggers::find_implied_triggers;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::prepare::PreparedNode;
use crate::run::read::unplanned_node::UnplannedNode;
use crate::run::record::facts_folder::FactsFolder;
use crate::run::{HostRunner, layer_runner};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Problem, Problems, problem::ProblemKind};

impl HostRunner {
    /// Plans all nodes in parallel. A node that fails has its result and an empty plan; the others continue.
    pub async fn plan_nodes(&self, prepared: Vec<PreparedNode>, awaited: &Arc<AwaitedModules>) -> PlannedRun {
        let prepared =
            prepared.into_iter().map(|prepared| (prepared.target.node.clone(), (prepared, awaited.clone()))).collect();
        let work = |runner: HostRunner, (prepared, awaited): (PreparedNode, Arc<AwaitedModules>), _| async move {
            let node = prepared.entry.name.to_string();
            let gathered = tokio::select! {
                biased;
                () = runner.cancellation.wait_for_request() => {
                    Err(NodeOutcome::NotReached { problems: vec![explain_early_stop(&node)] }.into())
                }
                gathered = Box::pin(plan_node(&runner, PlanningPass::First(Box::new(prepared)))) => gathered,
            };
            runner.observer.event(&HostRunEvent::Planned { node: &node, well: gathered.is_ok() });

            let (planned_node, plan) = gathered.map_err(|mut unplanned: UnplannedNode| {
                unplanned.outcome.complete_advice(&runner.options.original);
                unplanned
            })?;
            Ok((WaitingNode::new(&runner, planned_node, &plan, &awaited).await, plan))
        };
        let mut planned_run = PlannedRun::default();
        for (node, gathered) in self.run_tasks(prepared, work).await {
            let failed = |problem| Err(NodeOutcome::NotReached { problems: vec![problem] }.into());
            planned_run.add(node, gathered.unwrap_or_else(failed));
        }
        planned_run
    }

    /// Reads the deferred layers of these nodes, and plans the nodes again.
    pub async fn plan_deferred_layers(
        &self,
        planned_run: &mut PlannedRun,
        nodes: &BTreeSet<String>,
        awaited: &AwaitedModules,
    ) {
        for ((node, found), plan) in planned_run.nodes.iter_mut().zip(&mut planned_run.plan.nodes) {
            let Some(waiting) = found.as_mut().ok().filter(|_| nodes.contains(node)) else { continue };
            let Some(resumed) = waiting.take_for_planning(self, plan).await else { continue };

            let planned = match resumed {
                Ok(planned_node) => {
                    Box::pin(plan_node(self, PlanningPass::DeferredLayers(Box::new(planned_node)))).await
                }
                Err(problems) => Err(problems.into()),
            };
            match planned {
                Ok((planned_node, new_plan)) => {
                    *plan = new_plan;
                    *waiting = WaitingNode::new(self, planned_node, plan, awaited).await;
                }
                Err(unplanned) => fail_planned_node(found, plan, 0, unplanned.into()).await,
            }
        }
    }
}

pub(super) fn explain_early_stop(node: &str) -> Problem {
    Problem::new(format!("node `{node}`: stopped before anything was changed")).kind(ProblemKind::Interrupted)
}

/// The node of a planning pass.
enum PlanningPass {
    First(Box<PreparedNode>),
    /// The node has a plan already, which lacks its deferred layers.
    DeferredLayers(Box<PlannedNode>),
}

/// Every pass takes all four steps, so a later plan lacks nothing that the first one had.
async fn plan_node(runner: &HostRunner, pass: PlanningPass) -> Result<(PlannedNode, NodePlan), UnplannedNode> {
    let mut planned_node = match pass {
        PlanningPass::First(prepared) => read_node(runner, *prepared).await?,
        PlanningPass::DeferredLayers(planned_node) => add_deferred_layers(runner, *planned_node).await?,
    };

    planned_node.desired.implied_triggers = ImpliedTriggers::default();
    let mut plan = plan_from_facts(runner, &mut planned_node);
    if !runner.options.only_reads_facts {
        planned_node.desired.implied_triggers = find_implied_triggers(runner, &mut planned_node, &plan).await?;
    }
    if planned_node.desired.implied_triggers.changes_plan() {
        plan = plan_from_facts(runner, &mut planned_node);
    }
    let unwritten_facts = record_facts(runner, &planned_node);

    let evidence = PlanEvidence { unwritten_facts, ..collect_evidence(runner, &mut planned_node, &mut plan).await? };

    plan.review = planned_node.review(&plan, &evidence, &runner.options);

    // A refusal comes first, since it may be the cause of the problems: the todo of a draft, for example.
    if plan.review.decision() == Decision::Refuse {
        return Err(give_up(planned_node, plan.review.list_refusals(Decision::Refuse)).await);
    }
    if !plan.problems.is_empty() {
        return Err(give_up(planned_node, plan.problems).await);
    }
    Ok((planned_node, plan))
}

fn plan_from_facts(runner: &HostRunner, planned_node: &mut PlannedNode) -> NodePlan {
    pending_triggers::update_from_node(&planned_node.facts, &mut planned_node.recorded);
    secret_content::cover_found(&planned_node.facts);

    let mut plan = planned_node.plan(&runner.options);
    plan.environment.clone_from(&planned_node.entry.environment);
    plan.hold = NodeHold::read(&planned_node.facts).filter(|_| !runner.options.only_reads_facts).map(Box::new);
    plan.cover_digests(runner.context.vault.mask());
    plan
}

/// Writes `facts/`, and returns each failure once.
fn record_facts(runner: &HostRunner, planned_node: &PlannedNode) -> Problems {
    let PlannedNode { node, desired, facts, collected, recorded, .. } = planned_node;
    let folder = FactsFolder::for_writing(&runner.context.workspace, node);

    let mut failures = Problems::new();
    for (part, report) in desired.reports(facts, collected) {
        if layer_runner::has_undecided_layers(collected, &part.name) {
            continue;
        }

        let record = recorded.get(&part.name).cloned().unwrap_or_default();
        if let Err(failure) = folder.write_module(part, report, &record, runner.context.vault.mask())
            && !failures.contains(&failure)
        {
            failures.push(failure);
        }
    }
    failures
}
