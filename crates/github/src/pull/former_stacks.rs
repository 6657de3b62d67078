//! Compares the stacks of a pull request with its base branch: the states that have moved, and the stacks that are removed.

use super::resolve_change::ChangeResolver;
use crate::api::work_error::WorkError;
use crate::store::resolved_change::{ResolvedChange, ResolvedStack};
use std::collections::BTreeSet;
use suil_base::core::OrderBy;
use suil_terraform::graph::{self, Graph, Stack, StackOrder};

impl ChangeResolver<'_> {
    /// Adds the former places of the states, and the removed stacks. `head` is the graph of the pull request.
    pub(super) fn add_former_stacks(&self, change: &mut ResolvedChange, head: &Graph) -> Result<(), WorkError> {
        let Some(base) = self.find_valid_graph(&change.merge_base)?.filter(|_| change.failure.is_none()) else {
            return Ok(());
        };
        let former_states = graph::FormerStates::new(&base, head);
        for stack in head.stacks.iter().filter(|stack| !stack.external) {
            if let Some(resolved) = change.stacks.iter_mut().find(|resolved| resolved.key == stack.key) {
                resolved.former_states = former_states.list(stack, "in the base branch");
            }
        }
        let kept: BTreeSet<&String> =
            head.stacks.iter().map(|stack| &stack.key).chain(change.stacks.iter().map(|stack| &stack.key)).collect();
        let is_removed = |stack: &&Stack| {
            let is_taken_over = |place: &String| graph::find_stack_of_state(head, place).is_some();
            !stack.external && !kept.contains(&stack.key) && !stack.state.as_ref().is_some_and(is_taken_over)
        };
        change.removed = order_backwards(&base, base.stacks.iter().filter(is_removed).collect());
        Ok(())
    }
}

/// Orders stacks for their destruction: each one needs the stacks that depended on it.
fn order_backwards(graph: &Graph, stacks: Vec<&Stack>) -> Vec<ResolvedStack> {
    if stacks.is_empty() {
        return Vec::new();
    }
    let keys: BTreeSet<String> = stacks.iter().map(|stack| stack.key.clone()).collect();
    let order = StackOrder::new(graph);
    let (waves, dependencies) = (order.waves(&keys).unwrap_or_default(), order.predecessors(&keys));
    let resolve = |stack: &Stack| ResolvedStack {
        wave: (0..).zip(waves.iter().rev()).find(|(_, wave)| wave.contains(&stack.key)).map_or(0, |(number, _)| number),
        needs: dependencies.iter().filter(|(_, own)| own.contains(&stack.key)).map(|(key, _)| key.clone()).collect(),
        reasons: vec!["removed".to_owned()],
        state: stack.state.clone(),
        allowed_teams: stack.config.allowed_teams.clone(),
        ..ResolvedStack::from(stack)
    };
    let mut resolved: Vec<ResolvedStack> = stacks.into_iter().map(resolve).collect();
    resolved.order_by_key(|stack| stack.wave);
    resolved
}
