//! Reports the texts of the data that would reach the node with `{{ name }}` in them.

use crate::catalogue::UnreplacedVariable;
use crate::plan::review::evidence::PlanPurpose;
use crate::plan::review::{Concern, evidence::ReviewInput};

pub(super) fn check_texts(input: &ReviewInput<'_>) -> Vec<Concern> {
    if input.purpose == PlanPurpose::Command {
        return Vec::new();
    }

    let to_concern = |text: &UnreplacedVariable| Concern::new(text.rule, text.problem.clone());
    input.desired.unreplaced_variables.iter().map(to_concern).collect()
}
