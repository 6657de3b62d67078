//! A trigger that the data has declared, such as `restart_on`. The node remembers it so that `target` still reacts when `cause`
//! is removed.

use super::JsonEntry;
use crate::resource::shared::{ResourceId, TriggerAction};
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct RememberedTrigger {
    pub cause: ResourceId,
    pub action: TriggerAction,
    pub target: ResourceId,
    /// Why the change must not be undone: the attribute `final` of the cause, or of a resource that it needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub final_reason: Option<String>,
}

impl JsonEntry for RememberedTrigger {
    const JSON_KIND: &str = "trigger";
}
