//! Stops a plan whose data may have a slip from revoking access, and one whose lookups find more than before from granting it.

use super::takeovers::ask_for_consent;
use crate::plan::node_memory::NodeMemory;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::{Problem, problem::ProblemKind};

pub(super) fn check_lost_layers(input: &ReviewInput<'_>) -> Vec<Concern> {
    let lost = input.node_evidence.lost_layers.iter();
    lost.map(|problem| Concern::new(Rule::LostLayer, input.name_node(problem.clone()))).collect()
}

pub(super) fn check_revocations(input: &ReviewInput<'_>) -> Vec<Concern> {
    let revoked = &input.node_evidence.unsure_revocations;
    if revoked.is_empty() {
        return Vec::new();
    }

    let problem = Problem::new("its data may have a slip, so this run revokes nothing, and does not change the node");

    // A refused node shows no other warnings of its own.
    let lost_layers = &input.node_evidence.lost_layers;
    let problem = lost_layers.iter().fold(problem, |problem, lost| problem.note(&lost.what));
    let help = lost_layers.first().and_then(|lost| lost.help.clone());
    let problem = revoked
        .iter()
        .fold(problem, |problem, right| problem.note(format!("still valid: {right}")))
        .kind(ProblemKind::Refused)
        .help(help.unwrap_or_else(|| "settle the warning about the data, and apply again".to_owned()));
    vec![Concern::new(Rule::UnsureRevocation, input.name_node(problem))]
}

/// Releases before 0.3.0 left out the nodes whose value is a default.
pub(super) fn check_grown_lookups(input: &ReviewInput<'_>) -> Vec<Concern> {
    if input.plan.operations.is_empty() || !NodeMemory::read(input.facts).is_of_older_release() {
        return Vec::new();
    }

    let ask = |(field, problem): &(String, Problem)| {
        ask_for_consent(Rule::GrownLookup, input.name_node(problem.clone()), field)
    };
    input.desired.grown_lookups.iter().map(ask).collect()
}
