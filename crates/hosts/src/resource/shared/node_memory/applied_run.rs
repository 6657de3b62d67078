//! An apply as its node remembers it. Readers ignore JSON fields that they do not know.

use super::{JsonEntry, MemoryEntry};
use crate::resource::shared::ResourceId;
use chrono::DateTime;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use suil_base::core::clock;
use suil_base::git::CheckoutState;

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AppliedRun {
    /// Counts the applies of the node, because the clocks of two clones may differ.
    pub number: u64,
    /// A random word by which other entries refer to it.
    pub key: String,
    /// The name of its record in `.runs/`. Empty if the node needed no change, and was done before that record was begun.
    pub id: String,
    /// In seconds since 1970.
    pub started: i64,
    /// Who has run which command: `anna@desk: suil apply --role web`
    pub purpose: String,
    pub node: String,
    pub result: ApplyResult,
    /// The modules of `--module`.
    pub modules: Vec<String>,
    /// True if it has left resources for a later `--prune`.
    pub has_leftovers: bool,
    /// The SSH keys and sudo rules that left the data under a release before 0.3.0, and still wait for `--prune`.
    /// `None` in the runs of those releases, and until a run has compared the node's managed resources with all of the
    /// data.
    pub old_rights: Option<Vec<ResourceId>>,
    /// True if it was the first installation of a role on the node.
    pub installs_role: bool,
    /// The digests of the optional YAML files that were part of the node's data, by their paths. A file that has disappeared
    /// stays here for as long as plans must warn of its loss.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub layers: BTreeMap<String, String>,
    pub workspace: WorkspaceIdentity,
    pub git: Option<CheckoutState>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ApplyResult {
    Done,
    Failed,
    /// It was killed, or still runs.
    #[default]
    #[serde(other)]
    Unfinished,
}

/// The values by which two clones recognise that they are one workspace.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkspaceIdentity {
    /// The name of its folder.
    pub folder: String,
    /// A digest of the user, the machine and the path.
    pub clone: String,
    /// The last two parts of the address of `origin`, which are the same for ssh and https.
    pub remote: Option<String>,
    pub root_commit: Option<String>,
    /// Its path in the repository; `None` without git.
    pub path: Option<String>,
    /// A digest of its file `.workspace-id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mark: Option<String>,
}

/// The entry for a run that `suil undo` has taken back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UndoMark {
    /// The [`AppliedRun::key`] of that run.
    pub key: String,
}

impl JsonEntry for AppliedRun {
    const JSON_KIND: &str = "run";
}

impl JsonEntry for WorkspaceIdentity {
    const JSON_KIND: &str = "workspace";
}

impl MemoryEntry for UndoMark {
    const KIND: &str = "undone";

    fn encode(&self) -> String {
        self.key.clone()
    }

    fn decode(text: &str) -> Option<UndoMark> {
        Some(UndoMark { key: text.to_owned() })
    }
}

impl AppliedRun {
    /// `anna@desk`
    pub fn user(&self) -> &str {
        self.purpose.split_once(": ").map_or(&self.purpose, |(user, _)| user)
    }

    pub fn format_start(&self) -> String {
        clock::format_timestamp(DateTime::from_timestamp(self.started, 0).unwrap_or_default())
    }

    /// Its name in messages.
    pub fn name(&self) -> String {
        if self.id.is_empty() { format!("the apply of {}", self.format_start()) } else { format!("run {}", self.id) }
    }

    /// Returns `None` if it has succeeded.
    pub fn describe_failure(&self) -> Option<String> {
        match self.result {
            ApplyResult::Done => None,
            ApplyResult::Failed => Some(format!("{} failed", self.name())),
            ApplyResult::Unfinished => Some(format!("{} was interrupted, or is still running", self.name())),
        }
    }

    /// True if the node was exactly as its data said afterwards.
    pub fn is_complete(&self) -> bool {
        self.result == ApplyResult::Done && self.modules.is_empty()
    }
}

impl WorkspaceIdentity {
    /// True if both are one workspace; `None` if that cannot be decided.
    pub fn is_same(&self, other: &WorkspaceIdentity) -> Option<bool> {
        // `None` unless both have the value.
        let compare = |one: &Option<String>, two: &Option<String>| Some(one.as_ref()? == two.as_ref()?);

        if self.clone == other.clone {
            Some(true)
        } else if compare(&self.path, &other.path) == Some(false) {
            Some(false)
        } else if compare(&self.remote, &other.remote) == Some(true) {
            Some(true)
        } else if self.mark != other.mark {
            Some(false)
        } else {
            // Another history proves another workspace. The same history proves nothing, because a fork has it too.
            compare(&self.root_commit, &other.root_commit).filter(|is_same| !is_same)
        }
    }

    /// `acme/infra/hosts`, or else the name of its folder.
    pub fn name(&self) -> String {
        match (&self.remote, self.path.as_deref()) {
            (Some(remote), None | Some("")) => remote.clone(),
            (Some(remote), Some(path)) => format!("{remote}/{path}"),
            (None, _) => self.folder.clone(),
        }
    }
}
