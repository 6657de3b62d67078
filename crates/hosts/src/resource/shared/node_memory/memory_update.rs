//! Builds the scripts that change the memory of a node. They name only what changes, so the node keeps what this version does not know.
//!
//! The memory has three parts: the *list* of what suil manages, where the *origin* of each line says whether suil has
//! made or found it; the *pending triggers*, which have not run yet; and the *unproven* runs, whose health checks have
//! not passed.

use super::{
    ManagedOrigin, MemoryEntry, NodeMemory, PendingTrigger, RememberedEdit, StoredEntry, build_node_key, escape_word,
};
use crate::resource::shared::{Choice, ResourceId};
use indexmap::IndexMap;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::shell;

/// The word in place of the origin for a line that the list does not have, or must lose.
const GONE: &str = "gone";

/// A change of the memory, which the node makes together with an operation.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct MemoryUpdate {
    /// For each line of the list, the new origin (`None` removes the line), and the path that must not exist before the
    /// operation.
    changes: BTreeMap<ResourceId, (Option<ManagedOrigin>, Option<String>)>,
    /// The files whose digests the node adds after the operation.
    contents: Vec<String>,
    /// The files that the node copies before the operation, each as the name of the copy and the path of the file.
    copies: BTreeSet<[String; 2]>,
    /// By module and resource: the new pending trigger, or `None` to remove it.
    triggers: IndexMap<(String, String), Option<PendingTrigger>>,
    /// The new JSON of the unproven runs. An empty text removes their file.
    unproven_runs: Option<String>,
}

impl MemoryUpdate {
    /// The script that writes the deferred changes.
    pub const FLUSH: &str = "managed_flush \"$suil_folder\"\n";

    /// Adds a resource that the operation creates. If `path` exists before, the resource counts as found.
    pub fn add_made(&mut self, id: ResourceId, path: Option<&str>) {
        self.changes.insert(id, (Some(ManagedOrigin::Made), path.map(str::to_owned)));
    }

    /// Adds a parent folder that the operation creates. If it exists before, it gets no entry, since the data does not declare it.
    pub fn add_parent(&mut self, folder: ResourceId) {
        // The slash at the end asks the node for that behaviour.
        let path = format!("{}/", folder.name());
        self.add_made(folder, Some(&path));
    }

    /// Adds a resource that existed before. An existing entry is not changed.
    pub fn add_found(&mut self, id: ResourceId) {
        self.changes.entry(id).or_insert((Some(ManagedOrigin::Found), None));
    }

    /// Adds the content that the file at `path` has after the operation.
    pub fn add_content(&mut self, path: &str) {
        self.contents.push(path.to_owned());
    }

    /// Keeps the text that the file of an edit has before the operation.
    pub fn copy_before_edit(&mut self, edit: &RememberedEdit) {
        self.copies.insert(edit.name_copy());
    }

    /// Removes a resource.
    pub fn remove(&mut self, id: ResourceId) {
        self.changes.insert(id, (None, None));
    }

    pub fn remember(&mut self, entry: &impl MemoryEntry) {
        self.add_made(entry.to_line(), None);
    }

    pub fn forget<T>(&mut self, entry: &StoredEntry<T>) {
        self.remove(ResourceId::clone(&entry.line));
    }

    /// Adds or replaces the pending trigger of a resource, before the operation.
    pub fn add_trigger(&mut self, module: &str, id: &str, trigger: &PendingTrigger) {
        self.change_trigger(module, id, Some(trigger.clone()));
    }

    /// Removes a pending trigger, after the operation.
    pub fn complete_trigger(&mut self, module: &str, id: &str) {
        self.change_trigger(module, id, None);
    }

    pub fn has_trigger(&self, module: &str, id: &str) -> bool {
        self.triggers.get(&(module.to_owned(), id.to_owned())).is_some_and(Option::is_some)
    }

    fn change_trigger(&mut self, module: &str, id: &str, pending: Option<PendingTrigger>) {
        // Unlike `insert`, this moves a known key to the end.
        self.triggers.insert_before(self.triggers.len(), (module.to_owned(), id.to_owned()), pending);
    }

    /// Replaces the record of the unproven runs. `None` says that there are none.
    pub fn set_unproven_runs(&mut self, runs: Option<&impl serde::Serialize>) {
        // An empty text would mean that all checks have passed. So an error is stored instead, and the next run finds a
        // damaged record.
        let json = runs.map(|runs| serde_json::to_string(runs).unwrap_or_else(|error| error.to_string()));
        self.unproven_runs = Some(json.unwrap_or_default());
    }

    /// The lines of the list that this update changes, each with the origin that it has in `memory` (`gone` if it is not
    /// there).
    pub fn list_earlier_lines<'a>(
        &'a self,
        memory: &'a NodeMemory,
    ) -> impl Iterator<Item = (&'a ResourceId, &'static str)> {
        self.changes.iter().filter_map(|(id, (origin, _))| {
            let earlier = memory.find_origin(id);
            // `Found` never overwrites an existing line.
            let is_same = earlier == *origin || (earlier.is_some() && *origin == Some(ManagedOrigin::Found));
            (!is_same).then(|| (id, earlier.map_or(GONE, ManagedOrigin::word)))
        })
    }

    /// Adds the changes of a later operation.
    pub fn join(&mut self, later: MemoryUpdate) {
        self.changes.extend(later.changes);
        self.contents.extend(later.contents);
        self.copies.extend(later.copies);
        later.triggers.into_iter().for_each(|((module, id), pending)| self.change_trigger(&module, &id, pending));
        self.unproven_runs = later.unproven_runs.or(self.unproven_runs.take());
    }

    pub fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.triggers.is_empty() && self.unproven_runs.is_none()
    }

    /// The scripts for `node` before and after the operation; empty if nothing changes.
    pub fn scripts(&self, node: &str) -> [String; 2] {
        self.build_scripts(node, "managed_after\n")
    }

    /// Like [`MemoryUpdate::scripts`], but the node writes its list only with a later change, or at [`MemoryUpdate::FLUSH`].
    pub fn deferred_scripts(&self, node: &str) -> [String; 2] {
        self.build_scripts(node, "managed_later\n")
    }

    /// The script that makes all changes at once.
    pub fn to_script(&self, node: &str) -> String {
        self.scripts(node).concat()
    }

    /// For paths that are known to be missing: the lines for the list, and the *claims*. If the operation is killed, the shell
    /// function `managed_recover` lists each claimed path that exists by then as made.
    pub fn format_new_entries(&self) -> [String; 2] {
        let (mut entries, mut claims) = (String::new(), String::new());
        for (key, origin, path) in self.list_changes() {
            entries.extend([&key, "\t", origin, "\n"]);
            if !path.is_empty() {
                claims.extend([&key, "\t", path, "\n"]);
            }
        }
        [entries, claims]
    }

    /// The script that notes on the disk which resources the coming operations create, in case the node crashes before it writes
    /// its list. Empty if there are none.
    pub fn to_intent_script(&self) -> String {
        let made = self.list_changes().filter(|(_, origin, _)| *origin == ManagedOrigin::Made.word());
        let lines: String = made.map(|(key, _, path)| format!("{key}\t{path}\n")).collect();
        if lines.is_empty() { lines } else { format!("managed_intend {}\n", shell::quote(&lines)) }
    }

    /// Each change as the node reads it: kind and name, the origin, and the path or nothing.
    fn list_changes(&self) -> impl Iterator<Item = (String, &'static str, &str)> {
        self.changes.iter().map(|(id, (origin, path))| {
            // The node tests the path literally, so a path that needs escapes is left out.
            let path = path.as_deref().filter(|path| escape_word(path) == **path).unwrap_or_default();
            let key = format!("{}\t{}", escape_word(id.kind()), escape_word(id.name()));
            (key, origin.map_or(GONE, ManagedOrigin::word), path)
        })
    }

    fn build_scripts(&self, node: &str, write_list: &str) -> [String; 2] {
        let [mut before, mut after] = self.build_trigger_scripts();

        for [name, path] in &self.copies {
            before += &format!("keep_before_edit {name} {}\n", shell::quote(path));
        }

        if !self.changes.is_empty() {
            let lines: String =
                self.list_changes().map(|(key, origin, path)| format!("{key}\t{origin}\t{path}\n")).collect();
            before += &format!("managed_before {} {}\n", shell::quote(&escape_word(node)), shell::quote(&lines));

            for path in &self.contents {
                after += &format!("managed_content {}\n", shell::join([path.as_str(), &escape_word(path)]));
            }
            after += write_list;
        }

        if let Some(json) = &self.unproven_runs {
            after += &format!("unproven_store {} {}\n", build_node_key(node), shell::quote(json));
        }
        [before, after]
    }

    /// The scripts that add and that remove pending triggers. Both call the shell function `owe`, where a line without a reason
    /// removes the trigger.
    fn build_trigger_scripts(&self) -> [String; 2] {
        let (mut added, mut completed) = (String::new(), String::new());
        for ((module, id), pending) in &self.triggers {
            let key = format!("{}\t{}", escape_word(module), escape_word(id));
            match pending {
                Some(trigger) => added += &format!("{key}\t{}\t{}\n", escape_word(&trigger.why), trigger.action_name()),
                None => completed += &format!("{key}\t\n"),
            }
        }

        [added, completed].map(|lines| if lines.is_empty() { lines } else { format!("owe {}\n", shell::quote(&lines)) })
    }
}
