//! A command that the data has declared to set something up, and not as a reaction to another change.

use super::JsonEntry;
use serde::{Deserialize, Serialize};

/// The node remembers it so that a plan can report the command once it has left the data.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct SetupCommand {
    /// `command NAME`. Under the same text, the node records which run has last performed it.
    pub subject: String,
}

impl JsonEntry for SetupCommand {
    const JSON_KIND: &str = "setup";
}
