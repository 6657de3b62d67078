//! Shares the result of `resources()` or `facts()` between nodes. The configs of two nodes always differ, at least in their names, so a result
//! is found by the parts of the config that the code has read.

use super::ModuleConfig;
use super::interpreter::ConfigRead;
use parking_lot::RwLock;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

/// Enough for a few roles or systems, each with its two trials of secrets.
const MOST_RESULTS: usize = 16;

/// The latest results of one function, the newest first.
pub(super) struct SharedResults<T>(RwLock<VecDeque<SharedResult<T>>>);

impl<T> Default for SharedResults<T> {
    fn default() -> SharedResults<T> {
        SharedResults(RwLock::default())
    }
}

struct SharedResult<T> {
    config: Arc<ModuleConfig>,
    reads: BTreeSet<ConfigRead>,
    items: Vec<T>,
}

impl<T: Clone> SharedResults<T> {
    pub fn find(&self, module: &str, config: &ModuleConfig) -> Option<Vec<T>> {
        let results = self.0.read();
        let fits =
            |result: &&SharedResult<T>| result.reads.iter().all(|read| read.agrees(module, [&result.config, config]));
        Some(results.iter().find(fits).filter(|_| config.revealed && config.is_complete)?.items.clone())
    }

    pub fn add(&self, config: &Arc<ModuleConfig>, reads: BTreeSet<ConfigRead>, items: &[T]) {
        if reads.contains(&ConfigRead::Untracked) {
            return;
        }

        let mut results = self.0.write();
        results.push_front(SharedResult { config: config.clone(), reads, items: items.to_vec() });
        results.truncate(MOST_RESULTS);
    }
}

#[cfg(test)]
mod tests;
