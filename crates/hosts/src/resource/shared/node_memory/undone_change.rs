//! What a node remembers of a run that was undone, so that its change does not come back by itself.

use super::JsonEntry;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use suil_base::core::digest;

/// The values that a run has set. Its journal adds this entry when the whole run is taken back, also by an automatic undo.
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
    /// As in the identity of a workspace.
    pub clone: String,
}

/// `suil undo` writes this entry before its first operation. Its end removes the entry, and so does a complete apply.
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
    /// A digest keeps the entry short.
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
