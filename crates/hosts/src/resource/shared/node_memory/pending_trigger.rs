//! The restarts, reloads and commands that a change has triggered, and that have not run yet. The node itself stores them, so
//! that the next run finds them wherever it is started.

use super::JsonEntry;
use crate::resource::shared::{Choice, ResourceChange, ResourceId, TriggerAction};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use suil_base::core::Mask;

/// For each module, the pending triggers by the id of their resource.
pub type TriggersByModule = BTreeMap<String, BTreeMap<String, PendingTrigger>>;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PendingTrigger {
    pub action: TriggerAction,
    /// The reason that plans and messages show.
    pub why: String,
}

impl PendingTrigger {
    /// Reads an entry of the node's file, or of its copy in the workspace's `facts/`.
    pub fn from_stored(why: String, action: Option<&str>) -> PendingTrigger {
        let action = match action {
            Some(word) => TriggerAction::from_word(word).unwrap_or(TriggerAction::Restart),
            // In an entry of an older version, only the reason tells a reload from a restart.
            None if why.contains("` was begun and `reload ") => TriggerAction::Reload,
            None => TriggerAction::Restart,
        };
        PendingTrigger { action, why }
    }

    /// The trigger for `reaction`, which must run after `cause`.
    pub fn between(cause: &ResourceChange, reaction: &ResourceChange) -> PendingTrigger {
        let action = match &reaction.service {
            Some(service) if service.is_reload => TriggerAction::Reload,
            Some(_) => TriggerAction::Restart,
            None => TriggerAction::Run,
        };
        let why = format!("an earlier run ended between `{}` and `{}`", cause.title, reaction.title);
        PendingTrigger { action, why }
    }

    /// The trigger for a command whose cause has been taken back.
    pub fn after_undo(cause_title: &str) -> PendingTrigger {
        PendingTrigger { action: TriggerAction::Run, why: format!("`{cause_title}` was undone after it had run") }
    }

    /// The action as it is stored.
    pub fn action_name(&self) -> &'static str {
        self.action.word()
    }

    /// True if it makes another trigger of the same resource needless. A restart includes a reload.
    pub fn includes(&self, other: &PendingTrigger) -> bool {
        self.action != TriggerAction::Reload || other.action == TriggerAction::Reload
    }

    pub fn masked(&self, mask: &Mask) -> PendingTrigger {
        PendingTrigger { action: self.action, why: mask.apply(&self.why) }
    }
}

/// A change whose command has not run yet. It ties a pending command to the resource that has asked for it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PendingCause {
    pub cause: ResourceId,
    pub command: ResourceId,
    /// As in its [`PendingTrigger`].
    pub why: String,
}

impl JsonEntry for PendingCause {
    const JSON_KIND: &str = "pending";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_entry_without_an_action_is_judged_by_its_reason() {
        let read = |why: &str, action| PendingTrigger::from_stored(why.to_owned(), action).action;
        let why = "`write /a` was begun and `reload app` was not performed after it";
        assert_eq!(read(why, None), TriggerAction::Reload);
        assert_eq!(read(why, Some("restart")), TriggerAction::Restart);
        assert_eq!(read("another reason", None), TriggerAction::Restart);
    }

    #[test]
    fn a_title_does_not_choose_the_action() {
        let command = ResourceChange { title: "reload app".to_owned(), ..ResourceChange::default() };
        assert_eq!(PendingTrigger::between(&command, &command).action, TriggerAction::Run);
    }
}
