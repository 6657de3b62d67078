//! What a node remembers of a run that was undone, so that its change does not come back by itself.

use super::JsonEntry;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use suil_base::core::digest;

/// The values that a run has set. The node adds this entry when the whole run is taken back, also by an automatic undo.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct UndoneValues {
    /// The id of the run.
    pub run: String,
    /// The digests of each changed declaration, by [`UndoneValues::name_subject`].
    pub values: BTreeMap<String, String>,
}

/// Only `suil undo` writes this entry.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct UndoAuthor {
    /// The id of the run that was undone.
    pub run: String,
    /// The id of the undo.
    pub undo: String,
    /// `anna@desk`
    pub user: String,
    /// A digest of the user, the machine and the path of the workspace from which the undo was run.
    pub clone: String,
}

/// `suil undo` writes this entry before its first operation, and removes it after the last. A complete apply removes it too.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct UnfinishedUndo {
    /// The id of the run that is being undone.
    pub run: String,
}

impl JsonEntry for UnfinishedUndo {
    const JSON_KIND: &str = "unfinished-undo";
}

impl UndoneValues {
    /// The key in `values` for a subject such as `path /etc/motd`. It is a digest, to keep the entry short.
    pub fn name_subject(subject: &str) -> String {
        digest::sha256(subject.as_bytes()).chars().take(10).collect()
    }
}

impl JsonEntry for UndoneValues {
    const JSON_KIND: &str = "undone-values";
}

impl JsonEntry for UndoAuthor {
    const JSON_KIND: &str = "undo-author";
}
