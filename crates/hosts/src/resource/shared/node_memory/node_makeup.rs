//! The roles and stock modules whose resources a node has.

use super::JsonEntry;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A role or module that has left the data remains here until `--prune` has removed its resources.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct NodeMakeup {
    pub roles: BTreeSet<String>,
    pub modules: BTreeSet<String>,
}

impl JsonEntry for NodeMakeup {
    const JSON_KIND: &str = "makeup";
}

impl NodeMakeup {
    #[must_use]
    pub fn join(&self, other: &NodeMakeup) -> NodeMakeup {
        NodeMakeup { roles: &self.roles | &other.roles, modules: &self.modules | &other.modules }
    }

    /// Names the roles and modules that `now` lacks.
    pub fn list_losses(&self, now: &NodeMakeup) -> Vec<String> {
        let roles = self.roles.difference(&now.roles).map(|role| format!("role `{role}`"));
        roles.chain(self.modules.difference(&now.modules).map(|module| format!("module `{module}`"))).collect()
    }
}
