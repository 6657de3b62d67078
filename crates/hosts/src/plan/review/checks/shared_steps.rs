//! Finds the steps that must run on one node at a time, in a run that cannot wait for the nodes of other shards.

use crate::plan::review::evidence::PlanPurpose;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_shards(input: &ReviewInput<'_>) -> Vec<Concern> {
    if input.purpose != PlanPurpose::ApplyShard {
        return Vec::new();
    }
    let Some(step) = input.plan.operations.iter().find_map(|operation| operation.change.traits.one_node_at_a_time)
    else {
        return Vec::new();
    };

    let problem = Problem::new(format!("another shard could run its {step} at the same time"))
        .help("apply this change without `--shard`");
    vec![Concern::new(Rule::SharedStepInShard, input.name_node(problem))]
}
