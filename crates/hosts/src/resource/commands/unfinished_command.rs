//! The node notes each start of a command with `creates`, because a command that fails halfway may have made that path already.

use crate::resource::shared::node_memory::build_node_key;
use crate::resource::shared::{FactRequest, Facts, Fields, OperationAttempts};
use suil_base::core::shell;

const FACT: &str = "unfinished";
const USUAL_MINUTES: u64 = 30;

#[derive(Fields)]
enum UnfinishedFact {
    #[field(state = "finished")]
    Finished,
    /// `note` is the file of the note, and `changed` is about the path that the command creates.
    #[field(state = "unfinished")]
    Unfinished { note: String, changed: bool },
}

/// The note is named after the path, so that it outlasts a corrected script.
#[derive(Debug)]
pub struct StartNote {
    key: String,
    request: FactRequest,
}

impl StartNote {
    pub fn new(creates: &str, attempts: OperationAttempts) -> StartNote {
        let key = build_node_key(creates);
        let minutes = attempts.timeout.map_or(USUAL_MINUTES, |timeout| timeout.as_secs().div_ceil(60));
        StartNote {
            request: FactRequest::typed::<UnfinishedFact>(FACT, [key.as_str(), creates, &minutes.to_string()])
                .outside_state(),
            key,
        }
    }

    pub fn request(&self) -> FactRequest {
        self.request.clone()
    }

    pub fn is_unfinished(&self, facts: &Facts) -> bool {
        matches!(facts.read(&self.request), Ok(UnfinishedFact::Unfinished { .. }))
    }

    /// The file of the note, if the path has changed since the command ended.
    pub fn find_if_outdated(&self, facts: &Facts) -> Option<String> {
        let UnfinishedFact::Unfinished { note, changed } = facts.read(&self.request).ok()? else { return None };
        changed.then_some(note)
    }

    pub fn build_test(&self) -> String {
        shell::join(["is_unfinished_command", &self.key])
    }

    pub fn surround(&self, script: &str) -> String {
        format!("(\nnote_command_start {}\n{script})\n", self.key)
    }
}
