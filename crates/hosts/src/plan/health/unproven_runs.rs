//! A node's record of the runs whose checks have not passed. `collector/undo/unproven.sh` stores it as one line of JSON beside the
//! journal, so that it also works with `undo: no`. Readers ignore keys that they do not know.

use super::{HealthReading, ServiceIntents};
use crate::plan::undo::JournalListing;
use crate::resource::Facts;
use crate::resource::node_memory::{MemoryUpdate, NodeMemory};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct UnprovenRuns {
    /// The id of the first of them.
    pub since: String,
    /// The ids of the runs whose journals may have the last working files, the oldest first.
    pub runs: Vec<String>,
    /// The checks and services that worked before them, and have not been seen to work since.
    pub baseline: HealthReading,
    /// The same on the nodes that depend on this one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub witnesses: BTreeMap<String, HealthReading>,
    pub intents: ServiceIntents,
    /// The declared checks that have yet to pass.
    pub open_checks: BTreeSet<String>,
    /// False if the last run ended before its services had had their time to start.
    pub has_waited: bool,
    /// True if the last run has succeeded nevertheless.
    pub is_tolerated: bool,
}

impl UnprovenRuns {
    /// True if the node may be broken. Otherwise, the runs have only left files that no service has read yet.
    pub fn needs_checks(&self) -> bool {
        !self.baseline.is_empty() || !self.witnesses.is_empty() || !self.open_checks.is_empty()
    }

    pub fn is_empty(&self) -> bool {
        !self.needs_checks() && self.runs.is_empty()
    }

    /// Returns `None` for a proven node. Runs that have left the journal are dropped.
    pub fn read(node: &str, facts: &Facts) -> Option<Result<UnprovenRuns, String>> {
        let mut stored = NodeMemory::read(facts).find_unproven_runs::<UnprovenRuns>(node)?;

        if let Ok(unproven) = &mut stored {
            let journal = JournalListing::read(node, facts).runs;
            unproven.runs.retain(|id| journal.iter().any(|run| run.id == *id));
        }
        Some(stored)
    }

    /// The update that replaces the node's record by this one.
    pub fn to_update(&self) -> MemoryUpdate {
        let mut update = MemoryUpdate::default();
        update.set_unproven_runs((!self.is_empty()).then_some(self));
        update
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_format_stays_readable() {
        let stored = r#"{"since":"r1","runs":["r1"],"later_key":1,"open_checks":["api"],"intents":{"restarted":["web"]},
            "baseline":{"answers":{"api":{"":"200"}},"services":{"units":{"web.service":{"addresses":["0.0.0.0:80"]}}}}}"#;
        let unproven: UnprovenRuns = serde_json::from_str(stored).expect("a record");

        assert_eq!(unproven.baseline.services.units["web.service"].addresses.len(), 1);
        assert!(!unproven.baseline.answers.is_empty() && unproven.intents.restarted.contains("web"));
        assert_eq!((unproven.runs.len(), unproven.open_checks.len()), (1, 1));
    }
}
