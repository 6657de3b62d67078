//! Keeps the stacks of a graph in the store.

use super::Graph;
use crate::store::{KnownStack, Store};
use suil_base::core::{Problem, clock};

/// Records the stacks of the tree, so that one that is removed later can still be destroyed.
pub fn record_stacks(store: &dyn Store, graph: &Graph) -> Result<(), Problem> {
    let now = clock::now();
    let seen = graph.stacks.iter().filter(|stack| !stack.external).map(|stack| KnownStack {
        id: String::new(),
        repo: graph.repo.clone(),
        key: stack.key.clone(),
        backend: stack.backend.as_ref().map(|backend| backend.kind.clone()),
        state: stack.state.clone(),
        commit: graph.sha.clone(),
        first: now,
        last: now,
        removed: None,
    });
    store.put_known_stacks(&graph.repo, &seen.collect::<Vec<KnownStack>>(), true)
}
