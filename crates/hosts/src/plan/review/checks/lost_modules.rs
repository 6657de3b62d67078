//! Keeps `prune: yes` from emptying a server after a bad merge.

use crate::plan::node_memory::NodeMemory;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::{Problem, problem::ProblemKind};

pub(super) fn check_makeup(input: &ReviewInput<'_>) -> Vec<Concern> {
    let leftovers = &input.desired.leftovers;
    if !leftovers.lacks_prune_flag || !leftovers.list_pruned().any(|id| input.plan.changes(&id)) {
        return Vec::new();
    }

    let losses = match NodeMemory::read(input.facts).find_makeup() {
        Some(earlier) => match earlier.list_losses(&input.desired.makeup).as_slice() {
            [] => return Vec::new(),
            losses => losses.join(", "),
        },
        None => "roles or modules that an older suil did not record".to_owned(),
    };

    let problem = Problem::new(format!("this plan would remove what is left of {losses}"))
        .kind(ProblemKind::Refused)
        .help("check `role` and `modules` in the data. If the removal is intended, add `--prune`");
    vec![Concern::new(Rule::LostModule, input.name_node(problem)).about(&losses)]
}
