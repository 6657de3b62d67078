//! Shares the result of `resources()` between nodes. The configs of two nodes always differ, at least in their names, so a result
//! is found by the parts of the config that the code has read.

use super::ModuleConfig;
use super::interpreter::ConfigRead;
use crate::resource::Resource;
use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, PoisonError, RwLock};

/// Enough for a few roles or systems, each with its two trials of secrets.
const MOST_RESULTS: usize = 16;

/// The latest results of one module, the newest first.
#[derive(Default)]
pub(super) struct SharedResources(RwLock<VecDeque<SharedResult>>);

struct SharedResult {
    config: Arc<ModuleConfig>,
    reads: BTreeSet<ConfigRead>,
    resources: Vec<Arc<dyn Resource>>,
}

impl SharedResources {
    pub fn find(&self, module: &str, config: &ModuleConfig) -> Option<Vec<Arc<dyn Resource>>> {
        let results = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let fits =
            |result: &&SharedResult| result.reads.iter().all(|read| read.agrees(module, [&result.config, config]));
        Some(results.iter().find(fits).filter(|_| config.revealed && config.is_complete)?.resources.clone())
    }

    pub fn add(&self, config: &Arc<ModuleConfig>, reads: BTreeSet<ConfigRead>, resources: &[Arc<dyn Resource>]) {
        if reads.contains(&ConfigRead::Untracked) {
            return;
        }

        let mut results = self.0.write().unwrap_or_else(PoisonError::into_inner);
        results.push_front(SharedResult { config: config.clone(), reads, resources: resources.to_vec() });
        results.truncate(MOST_RESULTS);
    }
}

#[cfg(test)]
mod tests;
