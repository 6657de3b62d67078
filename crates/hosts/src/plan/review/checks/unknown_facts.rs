//! Reports the parts of a node that the plan does not cover, because their facts are not known.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::{PlainValue, Problem};

pub(super) fn check_collectors(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for part in &input.desired.parts {
        let Some(Err(reason)) = input.collected.get(&part.name) else { continue };

        // It is printed as an error, although the other modules go ahead.
        let problem = part.unknown_facts_problem(&input.plan.node, reason);
        concerns.push(Concern::new(Rule::FailedCollector, problem.clone()).with_warning(problem));
    }
    concerns
}

/// Finds the layers that cannot be planned before others are applied.
pub(super) fn check_layers(input: &ReviewInput<'_>) -> Vec<Concern> {
    let known_facts = input.collected.values().filter_map(|facts| facts.as_ref().ok());
    let layers = known_facts.filter_map(|facts| facts.get("layers")?.as_map()).flatten();

    let mut concerns = Vec::new();
    for (name, layer) in layers {
        let Some(reason) = layer.get("waits").and_then(PlainValue::as_str) else { continue };
        let problem =
            Problem::new(format!("layer `{name}` is not in this plan: it cannot be planned yet")).note(reason);
        concerns.push(Concern::new(Rule::WaitingLayer, input.name_node(problem)));
    }
    concerns
}
