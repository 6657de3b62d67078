//! A node's record of the runs whose checks have not passed. `collector/undo/unproven.sh` stores it as one line of JSON beside the
//! journal, so that it also works with `undo: no`. Readers ignore keys that they do not know.

use super::{HealthReading, ServiceIntents};
use crate::plan::undo::JournalListing;
use crate::plan::undo::build_node_key;
use crate::resource::{FactRequest, Facts};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use suil_base::core::shell;

#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct UnprovenRuns {
    /// The id of the first of them.
    pub since: String,
    /// The ids of the runs whose journals may have the last working files, the oldest first.
    pub runs: Vec<String>,
    /// The checks and services that worked before them, and have not been seen to work since.
    pub baseline: HealthReading,
    pub intents: ServiceIntents,
    /// The declared checks that have yet to pass.
    pub open_checks: BTreeSet<String>,
    /// False if the last run ended before its services had had their time to start.
    pub has_waited: bool,
    /// True if the last run has succeeded, because its edition only warns of the damage.
    pub is_tolerated: bool,
}

/// The name of a node may be too long for a file.
impl UnprovenRuns {
    /// True if the node may be broken. Otherwise, the runs have only left files that no service has read yet.
    pub fn needs_checks(&self) -> bool {
        !self.baseline.is_empty() || !self.open_checks.is_empty()
    }

    pub fn is_empty(&self) -> bool {
        !self.needs_checks() && self.runs.is_empty()
    }

    pub fn request(node: &str) -> FactRequest {
        FactRequest::new("unproven", [build_node_key(node).as_str()])
    }

    /// Returns `None` for a proven node. Runs that have left the journal are dropped.
    pub fn read(node: &str, facts: &Facts) -> Option<Result<UnprovenRuns, serde_json::Error>> {
        let text = facts.known_fields(&UnprovenRuns::request(node)).ok()?.text("runs")?;
        if text.is_empty() {
            return None;
        }

        let journal = JournalListing::read(node, facts).runs;
        Some(serde_json::from_str(&text).map(|mut unproven: UnprovenRuns| {
            unproven.runs.retain(|id| journal.iter().any(|run| run.id == *id));
            unproven
        }))
    }

    /// The script that replaces the node's record by this one.
    pub fn to_script(&self, node: &str) -> String {
        let json = if self.is_empty() { String::new() } else { serde_json::to_string(self).unwrap_or_default() };
        format!("unproven_store {} {}", build_node_key(node), shell::quote(&json))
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
