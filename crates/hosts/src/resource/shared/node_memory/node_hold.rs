//! `suil hold`: a note on the machine that keeps applies and updates away. It has a file of its own, so no undo takes it back.

use crate::resource::shared::{FactRequest, Facts, Fields};
use chrono::DateTime;
use serde::{Deserialize, Serialize};
use suil_base::core::{clock, shell};

/// Nodes store this as JSON, and the results of commands have the same keys.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeHold {
    /// `anna@desk`
    pub by: String,
    pub reason: String,
    pub since: String,
    pub until: Option<String>,
}

#[derive(Fields)]
struct HoldFact {
    /// JSON; empty without a hold.
    hold: String,
}

impl NodeHold {
    pub const LIFT_SCRIPT: &str = "hold_store ''\n";

    /// It names no node, so nodes that are the same machine share one hold.
    pub fn request() -> FactRequest {
        FactRequest::typed::<HoldFact>("hold", ["-"])
    }

    /// Returns `None` if the node has no hold, or if it has expired. A hold that cannot be read is still in force.
    pub fn read(facts: &Facts) -> Option<NodeHold> {
        let request = NodeHold::request();
        // A node that was not asked has no hold.
        facts.get(&request)?;
        let parsed = match facts.read(&request) {
            Ok(HoldFact { hold }) if hold.is_empty() => return None,
            Ok(HoldFact { hold }) => serde_json::from_str(&hold).map_err(|_| "its record is damaged".to_owned()),
            Err(reason) => Err(reason),
        };

        let hold = parsed.unwrap_or_else(|reason| NodeHold { by: "someone".to_owned(), reason, ..NodeHold::default() });
        Some(hold).filter(NodeHold::is_in_force)
    }

    /// False once the hold has expired.
    pub fn is_in_force(&self) -> bool {
        let end = self.until.as_deref().and_then(|until| DateTime::parse_from_rfc3339(until).ok());
        end.is_none_or(|end| end > clock::now())
    }

    pub fn to_script(&self) -> String {
        // This struct always serializes.
        format!("hold_store {}\n", shell::quote(&serde_json::to_string(self).unwrap_or_default()))
    }

    /// `by anna@desk since 2027-01-04T03:10:00Z: blocking /admin`
    pub fn describe(&self) -> String {
        let since = if self.since.is_empty() { String::new() } else { format!(" since {}", self.since) };
        let until = self.until.as_ref().map(|until| format!(", until {until}")).unwrap_or_default();
        format!("by {}{since}{until}: {}", self.by, self.reason)
    }
}
