//! The results of the rounds so far, and the nodes of the next round.

use super::{BlockedLayer, DeferredNode, LayerDependency, NodeLayerId, RolePrecedence};
use crate::catalogue::FactDependency;
use crate::run::NodeOutcome;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{Advice, CollectMap, NextCommand, Problem, Problems};

/// The largest number of further plans for a node whose facts change with each.
const MOST_REPEATS: usize = 3;

/// The state of a run between its rounds.
#[derive(Default)]
pub struct FinishedRounds {
    outcomes: BTreeMap<String, NodeOutcome>,
    /// The layers that no later round will apply.
    blocked: Vec<BlockedLayer>,
    /// How often the facts of each node have changed after its plan.
    repeats: BTreeMap<String, usize>,
}

/// A round whose plan was applied.
#[derive(Default)]
pub struct AppliedRound {
    pub outcomes: Vec<(String, NodeOutcome)>,
    pub waiting: Vec<DeferredNode>,
    pub precedence: RolePrecedence,
    /// The dependencies on facts, including those for which no node has waited.
    pub facts: Vec<FactDependency>,
    /// The dependencies of the layers that wait for other nodes.
    pub layers: Vec<LayerDependency>,
    /// All layers that were missing in the plans of the nodes on which the round has applied layers.
    pub unplanned_layers: Vec<NodeLayerId>,
    /// The nodes whose plans have used facts that the round has changed.
    pub outdated: Vec<String>,
    /// The nodes that look up facts of another node which has operations in the round.
    pub readers: BTreeSet<String>,
    pub has_operations: bool,
    /// True after Ctrl-C, or after too many failures in every environment.
    pub is_halted: bool,
    /// The nodes of the environments that have had too many failures.
    pub halted_nodes: BTreeSet<String>,
    /// True for a saved plan, which has only one round.
    pub is_last: bool,
}

/// The consequences of a round.
#[derive(Default)]
pub struct NextRound {
    /// The nodes of the next round. The run is over if there are none.
    pub nodes: Vec<String>,
    /// The outcomes of the round by name, including the nodes that will never be planned.
    pub outcomes: Vec<(String, NodeOutcome)>,
    pub warnings: Problems,
}

impl FinishedRounds {
    pub fn blocked_layers(&self) -> &[BlockedLayer] {
        &self.blocked
    }

    /// The outcome of each node over all rounds, by name.
    pub fn outcomes(&self) -> &BTreeMap<String, NodeOutcome> {
        &self.outcomes
    }

    pub fn add_outcomes(&mut self, outcomes: Vec<(String, NodeOutcome)>) {
        for (node, outcome) in outcomes {
            let outcome = self.outcomes.get(&node).into_iter().fold(outcome, NodeOutcome::with_earlier);
            self.outcomes.insert(node, outcome);
        }
    }

    /// Decides what follows a round.
    pub fn find_next_round(&mut self, round: AppliedRound) -> NextRound {
        let mut outcomes: BTreeMap<String, NodeOutcome> = round.outcomes.collect_map();
        // If nothing was applied, another round would have the same result: for example, without Terraform, outputs of
        // layers never exist.
        let is_stuck = round.is_halted || !round.has_operations;
        let waiting = self.block_dependents(round.waiting, &round.layers, &round.precedence, &mut outcomes, |node| {
            is_stuck || round.halted_nodes.contains(node)
        });
        let goes_on = |node: &String| !round.is_halted && !round.halted_nodes.contains(node);
        let mut nodes: BTreeSet<String> = waiting.into_iter().map(|one| one.node).collect();
        let has_succeeded = |node: &String| outcomes.get(node).is_some_and(|outcome| !outcome.is_failure());
        let layers = round.layers.iter().map(|need| &need.layer);
        let layers = layers.chain(round.unplanned_layers.iter().filter(|layer| goes_on(&layer.node)));
        nodes.extend(
            layers.filter(|layer| !self.is_blocked(layer)).map(|layer| layer.node.clone()).filter(has_succeeded),
        );
        let outdated = round.outdated.into_iter().filter(goes_on);
        if round.is_last {
            let (readers, others): (Vec<String>, Vec<String>) = outdated.partition(|node| round.readers.contains(node));
            for node in readers {
                add_problem(&mut outcomes, &node, explain_outdated_reader(&node));
            }

            let warnings =
                others.into_iter().map(warn_of_changed_facts).chain(nodes.into_iter().map(warn_of_unplanned_layers));
            return NextRound {
                nodes: Vec::new(),
                outcomes: outcomes.into_iter().collect(),
                warnings: warnings.collect(),
            };
        }
        for node in outdated {
            let repeats = self.repeats.entry(node.clone()).or_default();
            *repeats += 1;
            match *repeats > MOST_REPEATS {
                true => add_problem(&mut outcomes, &node, explain_endless_changes(&node, *repeats)),
                false => drop(nodes.insert(node)),
            }
        }
        add_readers(&mut nodes, &round.facts, |node| {
            goes_on(node) && outcomes.get(node).is_some_and(|end| !end.is_failure())
        });

        for BlockedLayer { layer, problem, .. } in self.blocked.iter().filter(|one| !nodes.contains(&one.layer.node)) {
            add_problem(&mut outcomes, &layer.node, problem.clone());
        }
        NextRound { nodes: nodes.into_iter().collect(), outcomes: outcomes.into_iter().collect(), warnings: Vec::new() }
    }

    /// Blocks the nodes and layers that depend on a failure, directly or through each other. Returns the other nodes.
    fn block_dependents(
        &mut self,
        mut waiting: Vec<DeferredNode>,
        layers: &[LayerDependency],
        precedence: &RolePrecedence,
        outcomes: &mut BTreeMap<String, NodeOutcome>,
        is_stuck: impl Fn(&str) -> bool,
    ) -> Vec<DeferredNode> {
        loop {
            let counts = (waiting.len(), self.blocked.len());
            let failed = precedence.choose_examples(|node| describe_failure(outcomes, node).is_some());
            waiting.retain(|one| {
                let is_lost = |need: &FactDependency| {
                    has_failed(outcomes, &need.provider) || self.blocked.iter().any(|layer| layer.has_output(need))
                };
                let earlier_failure =
                    precedence.find_earlier_node(&one.node, &failed).and_then(|node| describe_failure(outcomes, node));
                let outcome = one.blocked_outcome(is_lost, is_stuck(&one.node));
                let Some(outcome) = outcome.or_else(|| Some(one.to_skipped_outcome(&earlier_failure?))) else {
                    return true;
                };
                outcomes.insert(one.node.clone(), outcome);
                false
            });
            for need in layers {
                if !self.is_blocked(&need.layer)
                    && (is_stuck(&need.layer.node) || need.fails(|node| has_failed(outcomes, node), &self.blocked))
                {
                    self.blocked.push(need.to_blocked());
                }
            }
            if counts == (waiting.len(), self.blocked.len()) {
                return waiting;
            }
        }
    }

    fn is_blocked(&self, layer: &NodeLayerId) -> bool {
        self.blocked.iter().any(|one| one.layer == *layer)
    }
}

fn has_failed(outcomes: &BTreeMap<String, NodeOutcome>, node: &str) -> bool {
    outcomes.get(node).is_some_and(NodeOutcome::is_failure)
}

fn describe_failure(outcomes: &BTreeMap<String, NodeOutcome>, node: &str) -> Option<String> {
    outcomes.get(node)?.describe_failure(node)
}

/// The next plan of a node may change a fact after all, so its readers are planned again with it.
fn add_readers(nodes: &mut BTreeSet<String>, facts: &[FactDependency], may_join: impl Fn(&String) -> bool) {
    loop {
        let open = facts.iter().filter(|need| nodes.contains(&need.provider) && !nodes.contains(&need.reader));
        let readers: BTreeSet<String> = open.map(|need| &need.reader).filter(|node| may_join(node)).cloned().collect();
        if readers.is_empty() {
            return;
        }
        nodes.extend(readers);
    }
}

fn add_problem(outcomes: &mut BTreeMap<String, NodeOutcome>, node: &str, problem: Problem) {
    if let Some((node, outcome)) = outcomes.remove_entry(node) {
        outcomes.insert(node, outcome.with_problem(problem));
    }
}

fn explain_endless_changes(node: &str, plans: usize) -> Problem {
    Problem::new(format!("node `{node}`: its facts still change after {plans} plans"))
        .help("no resource may depend on a fact that changes by itself, or that the same resource changes")
}

fn explain_outdated_reader(node: &str) -> Problem {
    Problem::new(format!("node `{node}` has outdated values: this run has changed facts that its plan has used"))
        .advise(Advice::for_node(node).command(NextCommand::Repeat).text(" plans it with the new facts"))
}

fn warn_of_changed_facts(node: String) -> Problem {
    Problem::warning(format!("node `{node}`: this run has changed facts that its plan has used"))
        .advise(Advice::for_node(&node).command(NextCommand::Repeat).text(" plans it with the new facts"))
}

/// A saved plan cannot have layers whose inputs did not exist when it was made.
fn warn_of_unplanned_layers(node: String) -> Problem {
    Problem::warning(format!("node `{node}`: a layer that waited for others can be planned now"))
        .note("the applied plan does not contain this layer")
        .advise(Advice::for_node(&node).command(NextCommand::Repeat).text(" plans it"))
}
