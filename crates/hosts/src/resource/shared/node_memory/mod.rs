//! What a node remembers for the next run, which may come from another clone or from a later release of suil.
//!
//! [`NodeMemory`] is the value, [`NodeMemory::read`] its only reader, and [`MemoryUpdate`] its only writer. No other code knows the
//! form of the three files, which lie in `/var/lib/suil`:
//!
//! | file | content | written by |
//! | --- | --- | --- |
//! | `managed` | lines of `KIND NAME ORIGIN NODE`: the resources that suil manages, and each [`MemoryEntry`] | `collector/common/managed-list.sh` |
//! | `owed` | lines of `MODULE RESOURCE REASON ACTION`: each [`PendingTrigger`] | `owe` in `collector/common/texts.sh` |
//! | `unproven-KEY` | one line of JSON: the runs whose checks have not passed | `collector/undo/unproven.sh` |
//!
//! Tabs separate the words of a line. ORIGIN is `made` if suil has created the resource, and `found` otherwise.
//! NODE is the machine's name in the data, because two workspaces may manage one machine.
//!
//! While a run changes the node, `unlisted-SESSION` has what a crash must not lose: see `collector/common/managed-notes.sh`.
//!
//! The [`NodeHold`] lies beside them in `hold`, and is read by itself.
//!
//! The record of installations is no part of it. `collector/packages/installations.sh` writes that, and only removals and takeovers read it.
//!
//! # Remembering something new
//!
//! Define a type that implements [`JsonEntry`], and give it a field in `memory.rs`. A run stores it with
//! [`MemoryUpdate::remember`], and an undo takes it back with the operation that has stored it.
//!
//! Later releases must read every entry that was ever stored, so a new key of an entry needs a default.

mod applied_note;
mod applied_run;
mod managed_list;
mod memory;
mod memory_entry;
mod memory_reader;
mod memory_update;
mod node_environment;
mod node_hold;
mod node_makeup;
mod pending_trigger;
mod public_lines;
mod remembered_edit;
mod remembered_trigger;
mod setup_command;
mod stored_words;
#[cfg(test)]
mod tests;
mod undone_change;

pub use applied_note::{
    AppliedNote, WantedContent, digest_attributes, digest_declaration, name_path_subject, name_secret_edit_subject,
    name_subject,
};
pub use applied_run::{AppliedRun, ApplyResult, UndoMark, WorkspaceIdentity};
pub use managed_list::{MEMBERSHIP, ManagedList, ManagedOrigin};
pub use memory::{ListState, NodeMemory, OtherNames};
pub use memory_entry::{JsonEntry, MemoryEntry, StoredEntry};
pub use memory_reader::{MemoryCache, request_managed_list, request_pending_triggers, request_unproven_runs};
pub use memory_update::MemoryUpdate;
pub use node_environment::NodeEnvironment;
pub use node_hold::NodeHold;
pub use node_makeup::NodeMakeup;
pub use pending_trigger::{PendingCause, PendingTrigger, TriggersByModule};
pub use public_lines::PublicLines;
pub use remembered_edit::{FileBeforeEdit, RememberedEdit};
pub use remembered_trigger::RememberedTrigger;
pub use setup_command::SetupCommand;
pub use stored_words::{build_node_key, escape_word, unescape_word};
pub use undone_change::{UndoAuthor, UndoneValues, UnfinishedUndo};
