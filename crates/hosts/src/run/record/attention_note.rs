//! `facts/<node>/attention` has what this clone last saw on a node that needs attention, such as its hold. `suil serve`
//! connects to no node, so it reads these notes.
//!
//! No run depends on a note, so a read-only workspace or a damaged note is no error.

use super::facts_folder::FactsFolder;
use crate::plan::node_memory::{AppliedRun, NodeHold};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use suil_base::core::{Mask, clock, file};

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AttentionNote {
    pub hold: Option<NodeHold>,
    /// The id of a run whose checks have not passed.
    pub unproven_run: Option<String>,
    /// Its last apply, unless that has succeeded and this clone has its record.
    pub last_apply: Option<NotedApply>,
    /// The id of its last apply, if that was undone.
    pub undone_run: Option<String>,
    /// Why `suil status` has called it failing, and why it could not ask it.
    pub failing: Option<NotedFault>,
    pub unreachable: Option<NotedFault>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NotedFault {
    pub reason: String,
    /// `2026-11-30T02:54:46Z`
    pub seen: String,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NotedApply {
    pub id: String,
    /// In seconds since 1970.
    pub started: i64,
    /// True if it has succeeded, with all modules.
    pub is_complete: bool,
    /// What has become of it, if it has not succeeded.
    pub failure: Option<String>,
}

impl NotedApply {
    pub fn new(run: &AppliedRun, mask: &Mask) -> NotedApply {
        let failure = run.describe_failure().map(|failure| mask.apply(&format!("{failure} ({})", run.purpose)));
        NotedApply { id: run.id.clone(), started: run.started, is_complete: run.is_complete(), failure }
    }
}

impl NotedFault {
    pub fn new(reason: &str, mask: &Mask) -> NotedFault {
        NotedFault { reason: mask.apply(reason), seen: clock::format_timestamp(clock::now()) }
    }
}

fn find_path(root: &Path, node: &str) -> PathBuf {
    root.join("facts").join(node).join("attention")
}

impl AttentionNote {
    /// A node without a note gets an empty one. A hold that has expired is left out.
    pub fn read(root: &Path, node: &str) -> AttentionNote {
        let text = file::read_text(&find_path(root, node)).ok();
        let note: AttentionNote = text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default();
        AttentionNote { hold: note.hold.filter(NodeHold::is_in_force), ..note }
    }

    /// Changes the note of a node. An empty note has no file.
    pub fn update(root: &Path, node: &str, mask: &Mask, change: impl FnOnce(&mut AttentionNote)) {
        let stored = AttentionNote::read(root, node);
        let mut note = stored.clone();
        change(&mut note);
        if let Some(hold) = &mut note.hold {
            hold.reason = mask.apply(&hold.reason);
        }
        if note == stored {
            return;
        }

        let path = find_path(root, node);
        if note == AttentionNote::default() {
            let _ = std::fs::remove_file(path);
        } else if let Ok(text) = serde_json::to_string(&note)
            && FactsFolder::new(root, node).create().is_ok()
        {
            let _ = file::write_unsynced(&path, text.as_bytes(), 0o600);
        }
    }
}
