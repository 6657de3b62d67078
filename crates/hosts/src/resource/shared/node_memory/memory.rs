//! What a node remembers of earlier runs, as one value with a field for each kind of entry. Most entries are lines of "the
//! list", the file in which the node also records the resources that suil manages.
//!
//! A run is *unproven* until the health checks after it have passed.

use super::memory_entry::EntryLines;
use super::{
    AppliedNote, AppliedRun, ApplyResult, ManagedList, ManagedOrigin, NodeEnvironment, NodeMakeup, PendingCause,
    PublicLines, RememberedEdit, RememberedTrigger, SetupCommand, StoredEntry, TriggersByModule, UndoAuthor, UndoMark,
    UndoneValues, UnfinishedUndo, WorkspaceIdentity, build_node_key, name_path_subject, name_secret_edit_subject,
};
use crate::resource::shared::ResourceId;
use std::collections::BTreeMap;
use suil_base::core::OrderBy;

#[derive(Debug)]
pub struct NodeMemory {
    /// Unless the list is readable, `managed` and all entries are empty.
    pub list_state: ListState,
    /// The resources that suil manages. Each is recorded as *made* by suil, or as *found*: it existed before.
    pub managed: ManagedList,
    /// The invalid lines of the list. Their resources count as found.
    pub broken_lines: Vec<String>,
    pub other_names: OtherNames,

    /// One, unless the node has had another name.
    pub workspaces: Vec<StoredEntry<WorkspaceIdentity>>,
    /// The oldest first.
    pub runs: Vec<StoredEntry<AppliedRun>>,
    /// The runs that `suil undo` has taken back.
    pub undone_runs: Vec<StoredEntry<UndoMark>>,
    /// The values that runs had set before they were taken back.
    pub undone_values: Vec<StoredEntry<UndoneValues>>,
    pub undo_authors: Vec<StoredEntry<UndoAuthor>>,
    /// Each `suil undo` that has begun its operations, but not ended them.
    pub unfinished_undos: Vec<StoredEntry<UnfinishedUndo>>,
    /// Which run has last changed each *subject*, such as `path /etc/motd`. The oldest note is first: an undo or a new
    /// name of the node may leave several.
    pub notes: BTreeMap<String, Vec<StoredEntry<AppliedNote>>>,
    /// The declared triggers, such as `restart_on`, by the resource whose change causes them.
    pub triggers: BTreeMap<ResourceId, Vec<StoredEntry<RememberedTrigger>>>,
    /// The changes that have triggered a command which has not run yet.
    pub pending_causes: Vec<StoredEntry<PendingCause>>,
    /// The edits of parts of files, such as a `line`, so that suil can revert them once they have left the data.
    pub edits: Vec<StoredEntry<RememberedEdit>>,
    /// For files with secrets: the digests of the lines that plans have shown, and so may show again.
    pub public_lines: Vec<StoredEntry<PublicLines>>,
    /// The commands that set something up, so that a plan can report them once they have left the data.
    pub setup_commands: Vec<StoredEntry<SetupCommand>>,
    /// The roles and modules of the node. An undo or a new name of the node may leave several entries.
    pub makeups: Vec<StoredEntry<NodeMakeup>>,
    /// An undo may leave several.
    pub environments: Vec<StoredEntry<NodeEnvironment>>,

    /// The restarts and commands that were triggered but have not run yet. `None` if the node cannot store them. Then, and after
    /// an error, a run uses their copy in the workspace's `facts/`.
    pub pending_triggers: Result<Option<TriggersByModule>, String>,
    /// The JSON of the unproven runs, or why it cannot be read, by the [`build_node_key`] of each name of the node that has any.
    pub(super) unproven_runs: BTreeMap<String, Result<String, String>>,
    /// The lines of the list from which the entries above were read.
    entry_lines: EntryLines,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ListState {
    /// A node that has no list yet counts as having an empty one.
    Readable,
    /// The user that suil runs as has no folder for it.
    Unstorable,
    /// With the node's message.
    Unreadable(String),
}

/// The other node names under which the same machine is managed, each with its workspace. Older versions of suil do not
/// record that.
pub type OtherNames = BTreeMap<String, Option<WorkspaceIdentity>>;

impl NodeMemory {
    /// Sorts the lines of the list into their fields. The lines that no field takes are `managed`.
    pub(super) fn from_lines(mut list: ManagedList) -> NodeMemory {
        let mut lines = EntryLines::default();

        // The type of each field decides which lines `take` moves out of the list.
        let mut memory = NodeMemory {
            workspaces: lines.take(&mut list),
            runs: lines.take(&mut list),
            undone_runs: lines.take(&mut list),
            undone_values: lines.take(&mut list),
            undo_authors: lines.take(&mut list),
            unfinished_undos: lines.take(&mut list),
            notes: group_entries(lines.take(&mut list), |note: &AppliedNote| note.subject.clone()),
            triggers: group_entries(lines.take(&mut list), |trigger: &RememberedTrigger| trigger.cause.clone()),
            pending_causes: lines.take(&mut list),
            edits: lines.take(&mut list),
            public_lines: lines.take(&mut list),
            setup_commands: lines.take(&mut list),
            makeups: lines.take(&mut list),
            environments: lines.take(&mut list),

            managed: list,
            entry_lines: lines,
            list_state: ListState::Readable,
            broken_lines: Vec::new(),
            other_names: OtherNames::new(),
            pending_triggers: Ok(None),
            unproven_runs: BTreeMap::new(),
        };

        memory.runs.order_by_key(|run| (run.number, run.started));
        for notes in memory.notes.values_mut() {
            notes.order_by_key(|note| memory.runs.iter().position(|run| run.key == note.run));
        }
        memory
    }

    pub fn has_readable_list(&self) -> bool {
        self.list_state == ListState::Readable
    }

    /// True if the list has neither resources nor entries.
    pub fn has_empty_list(&self) -> bool {
        self.managed.iter().next().is_none() && !self.has_entries()
    }

    /// True if only releases before 0.3.0 have applied the node.
    pub fn is_of_older_release(&self) -> bool {
        // Those releases do not write `old_rights`.
        !self.has_empty_list() && self.list_runs().all(|run| run.old_rights.is_none())
    }

    pub fn has_entries(&self) -> bool {
        !self.entry_lines.is_empty()
    }

    /// Whether a line of the list is recorded as made or as found by suil. It may be a resource or an entry.
    pub fn find_origin(&self, line: &ResourceId) -> Option<ManagedOrigin> {
        self.managed.find_origin(line).or_else(|| self.entry_lines.find_origin(line))
    }

    /// True if the node has runs whose checks have not passed.
    pub fn has_unproven_runs(&self) -> bool {
        self.unproven_runs.values().any(Result::is_ok)
    }

    /// The runs that were not undone, the newest first.
    pub fn list_lasting_runs(&self) -> impl Iterator<Item = &AppliedRun> {
        self.list_runs().filter(|run| !self.is_undone(run))
    }

    /// The newest first.
    pub fn list_runs(&self) -> impl Iterator<Item = &AppliedRun> {
        self.runs.iter().rev().map(|run| &**run)
    }

    pub fn find_run(&self, key: &str) -> Option<&AppliedRun> {
        self.list_runs().find(|run| run.key == key)
    }

    pub fn is_undone(&self, run: &AppliedRun) -> bool {
        self.undone_runs.iter().any(|undone| undone.key == run.key)
    }

    /// The roles and modules that the node has. `None` if only older versions of suil have applied all of its data.
    pub fn find_makeup(&self) -> Option<NodeMakeup> {
        self.makeups.iter().map(|stored| NodeMakeup::clone(stored)).reduce(|all, other| all.join(&other))
    }

    /// True if one of the `wanted` roles is new on the node.
    pub fn lacks_role(&self, wanted: &NodeMakeup) -> bool {
        let is_new_node = self.has_readable_list() && self.has_empty_list();
        is_new_node || self.find_makeup().is_some_and(|known| !wanted.roles.is_subset(&known.roles))
    }

    /// True if the first installation of a role has failed, or was undone.
    pub fn has_unfinished_installation(&self) -> bool {
        self.list_runs()
            .next()
            .is_some_and(|run| run.installs_role && (run.result != ApplyResult::Done || self.is_undone(run)))
    }

    pub fn list_notes(&self) -> impl Iterator<Item = &AppliedNote> {
        self.notes.values().flatten().map(|note| &**note)
    }

    pub fn find_note(&self, subject: &str) -> Option<&AppliedNote> {
        self.notes.get(subject)?.last().map(|note| &**note)
    }

    /// True if the file may still have a secret that suil has put there.
    pub fn has_secret_in(&self, path: &str) -> bool {
        self.find_note(&name_path_subject(path)).is_some_and(AppliedNote::has_secret)
            || self.find_note(&name_secret_edit_subject(path)).is_some()
    }

    /// True if any file has a note about an edit with a secret.
    pub fn has_secret_edits(&self) -> bool {
        // The subjects are sorted, so if any has this prefix, the first one at or after the prefix has it.
        let prefix = name_secret_edit_subject("");
        self.notes.range(prefix.clone()..).next().is_some_and(|(subject, _)| subject.starts_with(&prefix))
    }

    pub fn find_public_lines(&self, path: &str) -> Option<&PublicLines> {
        self.public_lines.iter().map(|stored| &**stored).find(|lines| lines.path == path)
    }

    pub fn list_triggers_of(&self, cause: &ResourceId) -> impl Iterator<Item = &RememberedTrigger> + use<'_> {
        self.triggers.get(cause).into_iter().flatten().map(|trigger| &**trigger)
    }

    /// The runs whose health checks have not passed; `None` if there are none. The caller names the type, because it belongs to
    /// `plan`.
    pub fn find_unproven_runs<T: serde::de::DeserializeOwned>(&self, node: &str) -> Option<Result<T, String>> {
        match self.unproven_runs.get(&build_node_key(node))? {
            Ok(json) => Some(serde_json::from_str(json).map_err(|error| error.to_string())),
            Err(reason) => Some(Err(reason.clone())),
        }
    }
}

fn group_entries<Key: Ord, Entry>(
    entries: Vec<StoredEntry<Entry>>,
    find_key: impl Fn(&Entry) -> Key,
) -> BTreeMap<Key, Vec<StoredEntry<Entry>>> {
    let mut groups: BTreeMap<Key, Vec<StoredEntry<Entry>>> = BTreeMap::new();
    for entry in entries {
        groups.entry(find_key(&entry)).or_default().push(entry);
    }
    groups
}
