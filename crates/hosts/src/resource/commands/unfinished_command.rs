//! Detects a command that failed halfway, after it had already created the path in its `creates`.
//!
//! The node writes a small file, the "note", when such a command starts, and deletes it when the command succeeds.

use crate::resource::shared::node_memory::build_node_key;
use crate::resource::shared::{FactRequest, Facts, Fields, OperationAttempts};
use suil_base::core::shell;

const DEFAULT_TIMEOUT_MINUTES: u64 = 30;

#[derive(Fields)]
enum UnfinishedFact {
    #[field(state = "finished")]
    Finished,
    /// `note` is the path of the note. `changed` is true if the path in `creates` has changed since the command ended.
    #[field(state = "unfinished")]
    Unfinished { note: String, changed: bool },
}

/// The note is named after the path in `creates`, so that it still applies after the script has been corrected.
#[derive(Debug)]
pub struct StartNote {
    key: String,
    pub request: FactRequest,
}

impl StartNote {
    pub fn new(creates: &str, attempts: OperationAttempts) -> StartNote {
        let key = build_node_key(creates);
        // After a loss of power, the note has no end time. The node then assumes that the command ran until its
        // timeout.
        let minutes = attempts.timeout.map_or(DEFAULT_TIMEOUT_MINUTES, |timeout| timeout.as_secs().div_ceil(60));
        let request = FactRequest::typed::<UnfinishedFact>("unfinished", [key.as_str(), creates, &minutes.to_string()]);
        // `outside_state`: the answer describes a failed run, so it is not stored with the facts of the node.
        StartNote { key, request: request.outside_state() }
    }

    pub fn is_unfinished(&self, facts: &Facts) -> bool {
        matches!(facts.read(&self.request), Ok(UnfinishedFact::Unfinished { .. }))
    }

    /// Returns the note's path if someone has changed the path in `creates` since the command failed.
    pub fn find_if_outdated(&self, facts: &Facts) -> Option<String> {
        let UnfinishedFact::Unfinished { note, changed } = facts.read(&self.request).ok()? else { return None };
        changed.then_some(note)
    }

    /// Returns a shell command that succeeds if the note exists.
    pub fn build_test(&self) -> String {
        shell::join(["is_unfinished_command", &self.key])
    }

    /// Wraps `script` so that the node writes the note before it, and deletes the note if it succeeds.
    pub fn surround(&self, script: &str) -> String {
        format!("(\nnote_command_start {}\n{script})\n", self.key)
    }
}
