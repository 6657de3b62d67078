//! Finds the checkouts that were edited on the node, and that the plan leaves alone. An operation names such edits itself.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_checkouts(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for edited in input.desired.list_edited_resources(input.facts) {
        if input.plan.changes(&edited.id) {
            continue;
        }

        let what = format!("{} `{}` was {}", edited.id.kind(), edited.id.name(), edited.description);
        let problem = edited
            .files
            .into_iter()
            .fold(Problem::new(what), Problem::note)
            .help("commit the change to the repository; the next revision replaces these files");
        concerns.push(Concern::new(Rule::EditedCheckout, input.name_node(problem)));
    }
    concerns
}
