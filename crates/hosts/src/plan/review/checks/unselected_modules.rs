//! Reports what a run with `--module` may miss, because another module of the node cannot be evaluated.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_removals(input: &ReviewInput<'_>) -> Vec<Concern> {
    if !input.node_evidence.has_unjudged_parts {
        return Vec::new();
    }

    let problem = Problem::new("this run removes no SSH key that has left the data")
        .note("suil cannot tell whether a module that is not selected declares such a key")
        .help("to remove these keys, leave out `--module`");
    vec![Concern::new(Rule::UnknownModule, input.name_node(problem))]
}

pub(super) fn check_listeners(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for module in &input.plan_evidence.unknown_listeners {
        let problem = Problem::new(format!("module `{module}` has an error, so it will not react to these changes"))
            .note("a restart or a command that they should trigger there is not kept for a later run")
            .help(format!("`suil plan --node {} --module {module}` shows the error", input.plan.node));
        concerns.push(Concern::new(Rule::UnknownModule, input.name_node(problem)));
    }
    concerns
}
