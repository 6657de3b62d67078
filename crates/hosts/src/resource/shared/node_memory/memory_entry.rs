//! An entry of a node's memory, such as an earlier run, and its line in the node's list of managed resources.
//!
//! Each line of that list has a kind and a name, like a resource. For an entry, the name is the encoded value.

use super::{ManagedList, ManagedOrigin};
use crate::resource::shared::ResourceId;
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A value that the node stores as a line of its list, marked as made by suil.
pub trait MemoryEntry: Sized {
    const KIND: &str;

    fn encode(&self) -> String;

    fn decode(text: &str) -> Option<Self>;

    fn to_line(&self) -> ResourceId {
        ResourceId::new(Self::KIND, &self.encode())
    }
}

/// An entry that is stored as JSON. Readers ignore keys that they do not know.
pub trait JsonEntry: Serialize + DeserializeOwned {
    /// No kind of resource may have this name, or `--prune` would take the entry for a resource.
    const JSON_KIND: &str;
}

impl<T: JsonEntry> MemoryEntry for T {
    const KIND: &str = T::JSON_KIND;

    fn encode(&self) -> String {
        // Only a map whose keys are not texts can fail.
        serde_json::to_string(self).unwrap_or_default()
    }

    fn decode(text: &str) -> Option<T> {
        serde_json::from_str(text).ok()
    }
}

/// An entry with the exact line by which it is removed. Another version of suil may have written the same value differently.
#[derive(Clone, Debug)]
pub struct StoredEntry<T> {
    value: T,
    pub(super) line: Arc<ResourceId>,
}

impl<T: MemoryEntry> StoredEntry<T> {
    /// An entry that this run stores itself.
    pub fn new(value: T) -> StoredEntry<T> {
        StoredEntry { line: Arc::new(value.to_line()), value }
    }
}

impl<T> std::ops::Deref for StoredEntry<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// The lines of the list that were read as entries.
#[derive(Debug, Default)]
pub(super) struct EntryLines(BTreeMap<Arc<ResourceId>, ManagedOrigin>);

impl EntryLines {
    /// Moves the entries of one kind out of `list`. A line that this version cannot read stays there, and on the node.
    pub fn take<T: MemoryEntry>(&mut self, list: &mut ManagedList) -> Vec<StoredEntry<T>> {
        let decode =
            |line: &ResourceId| Some(StoredEntry { value: T::decode(line.name())?, line: Arc::new(line.clone()) });
        let entries =
            Vec::from_iter(list.iter().map(|(line, _)| line).filter(|line| line.kind() == T::KIND).filter_map(decode));

        for entry in &entries {
            if let Some(origin) = list.remove(&entry.line) {
                self.0.insert(Arc::clone(&entry.line), origin);
            }
        }
        entries
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn find_origin(&self, line: &ResourceId) -> Option<ManagedOrigin> {
        self.0.get(line).copied()
    }
}
