//! The record of a state that an apply could not save.

use serde::{Deserialize, Serialize};
use suil_terraform::stacks::describe_discarding;

/// The record that a stack has an unsaved state.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct UnsavedState {
    /// The run whose key has encrypted it.
    pub run: String,
    pub workflow_run: i64,
    /// `None` if the job had no key, so the state is lost.
    pub artifact: Option<String>,
}

impl UnsavedState {
    /// The explanation for the pull request, after the errors of the apply.
    pub fn describe(&self, stack: &str) -> String {
        match &self.artifact {
            Some(name) => format!(
                "The state could not be saved, so it is kept in the encrypted artifact `{name}`.\n\
                 help: when the backend works again, comment `suil resume`, which pushes the state first"
            ),
            None => format!(
                "The state could not be saved, and it is lost because the secret SUIL_STATE_KEY is not set.\n\
                 help: import or delete the new resources, then {}",
                describe_discarding(stack)
            ),
        }
    }
}
