//! Refuses what the node has shown to be bound to fail, or to have no effect.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::plan::{DesiredState, NodePlan};
use crate::resource::{Facts, Obstacle, ResourceId, find_debconf_obstacle};
use crate::rules::Rule;
use std::collections::BTreeSet;
use suil_base::core::{Place, Problem};

fn list_obstacles(
    desired: &DesiredState,
    facts: &Facts,
    plan: &NodePlan,
) -> Vec<(Obstacle, ResourceId, Option<Place>)> {
    let mut obstacles = Vec::new();
    for operation in &plan.operations {
        let Some(id) = operation.resources.first() else { continue };
        obstacles
            .extend(operation.change.obstacles.iter().map(|obstacle| (obstacle.clone(), id.clone(), operation.place)));
    }

    for resource in desired.resources() {
        obstacles.extend(
            find_debconf_obstacle(&**resource, facts).map(|obstacle| (obstacle, resource.id(), resource.place())),
        );
    }
    obstacles
}

pub fn list_obstacle_scripts(desired: &DesiredState, facts: &Facts, plan: &NodePlan) -> BTreeSet<String> {
    list_obstacles(desired, facts, plan).into_iter().map(|(obstacle, ..)| obstacle.script).collect()
}

/// One missing owner may stop a thousand files, so each answer is reported once.
pub(super) fn check_obstacles(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut answers = input.plan_evidence.obstacles.clone();
    if answers.is_empty() {
        return Vec::new();
    }

    let mut concerns = Vec::new();
    for (Obstacle { script, what, help }, id, place) in list_obstacles(input.desired, input.facts, input.plan) {
        let Some(lines) = answers.remove(&script) else { continue };
        let problem = Problem::new(format!("{} `{}`: {what}", id.kind(), id.name())).help(help);
        let problem = lines.into_iter().fold(Problem { place, ..problem }, Problem::note);
        concerns.push(Concern::new(Rule::Obstacle, input.name_node(problem)));
    }
    concerns
}
