//! The stacks whose states a pull request has changed, under the keys that they have now.

use super::pull_view::{LoadedRun, list_applied};
use super::resolve_change::ChangeResolver;
use crate::api::work_error::WorkError;
use std::collections::BTreeSet;
use suil_terraform::graph::Graph;

impl ChangeResolver<'_> {
    /// The stacks that the applies among `runs` may have changed. One that the commit `head` has moved has its new key.
    pub fn list_applied_at(&self, head: &str, runs: &[LoadedRun]) -> Result<Vec<String>, WorkError> {
        let mut keys = BTreeSet::new();
        for run in runs {
            let applied = list_applied(std::slice::from_ref(run));
            match run.run.commit.as_deref().filter(|commit| *commit != head) {
                Some(commit) if !applied.is_empty() => keys.extend(self.follow_moves(applied, commit, head)?),
                _ => keys.extend(applied),
            }
        }
        Ok(keys.into_iter().collect())
    }

    /// The keys that the stacks `keys` of `commit` have in `head`. A stack that `head` lacks keeps its key.
    fn follow_moves(&self, keys: BTreeSet<String>, commit: &str, head: &str) -> Result<BTreeSet<String>, WorkError> {
        let Some(now) = self.find_valid_graph(head)? else { return Ok(keys) };
        let follow = |key: String| match now.stacks.iter().any(|stack| stack.key == key) {
            true => Ok(key),
            false => Ok(self.find_moved(&key, commit, &now)?.unwrap_or(key)),
        };
        keys.into_iter().map(follow).collect()
    }

    /// The key of the stack in `now` with the state that the stack `key` had in `commit`.
    fn find_moved(&self, key: &str, commit: &str, now: &Graph) -> Result<Option<String>, WorkError> {
        if !self.clone.has_commit(commit) && self.clone.fetch_commit(commit).is_err() {
            return Ok(None);
        }
        let Some(old) = self.find_valid_graph(commit)? else { return Ok(None) };
        let state = old.stacks.iter().find(|stack| stack.key == key).and_then(|stack| stack.state.as_ref());
        let moved = now.stacks.iter().find(|stack| !stack.external && state.is_some() && stack.state.as_ref() == state);
        Ok(moved.map(|stack| stack.key.clone()))
    }
}
