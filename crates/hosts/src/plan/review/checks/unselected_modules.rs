//! Reports what a run with `--module` may miss, because another module of the node cannot be evaluated.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_removals(input: &ReviewInput<'_>) -> Vec<Concern> {
    let keys = &input.node_evidence.unjudged_keys;
    if keys.is_empty() {
        return Vec::new();
    }

    let problem = Problem::new("this run cannot revoke the SSH keys that have left the data");
    let problem = keys
        .iter()
        .fold(problem, |problem, key| problem.note(key.name()))
        .note("another module may declare them, and it has an error or lacks its facts")
        .help(format!("`suil plan --node {}` shows that error; fix it, or leave out `--module`", input.plan.node));
    vec![Concern::new(Rule::UnjudgedKey, input.name_node(problem))]
}

pub(super) fn check_listeners(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for module in &input.plan_evidence.unknown_listeners {
        let problem =
            Problem::new(format!("module `{module}` cannot be evaluated, so it will not react to these changes"))
                .note("a later run may catch up on a restart, but not on a command that they should trigger")
                .help(format!("`suil plan --node {} --module {module}` shows the reason", input.plan.node));
        concerns.push(Concern::new(Rule::UnknownModule, input.name_node(problem)));
    }
    concerns
}
