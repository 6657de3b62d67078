//! Reports resources of several modules that need each other.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;

pub(super) fn check_cycle(input: &ReviewInput<'_>) -> Vec<Concern> {
    let Some(cycle) = &input.plan.needs_cycle else { return Vec::new() };
    vec![Concern::new(Rule::NeedsCycle, input.name_node((**cycle).clone()))]
}
