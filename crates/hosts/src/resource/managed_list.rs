//! The list of resources that suil manages on a node, which the node stores beside its pending triggers. It records
//! whether suil created a resource or found it, so that suil can remove resources that are no longer in the data.
//!
//! One line each: kind, name, origin, and the node's name in the data, separated by tabs. Two workspaces may manage one
//! machine under different names. `collector/common/managed-list.sh` writes the lines.

use super::trigger_list::{escape_word, unescape_word};
use super::{FactRequest, Facts, ResourceId};
use std::collections::BTreeMap;
use suil_base::core::shell;

/// The kind of an entry for a user's membership in a group. Its name is `USER: GROUP`.
pub const MEMBERSHIP: &str = "membership";

/// The origin of a resource: suil created it, or it existed before.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ManagedOrigin {
    Made,
    Found,
}

impl ManagedOrigin {
    pub fn word(self) -> &'static str {
        match self {
            ManagedOrigin::Made => "made",
            ManagedOrigin::Found => "found",
        }
    }
}

/// The list of one node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ManagedList {
    /// False if only an older suil has changed the node. Then all its resources count as found.
    pub exists: bool,
    entries: BTreeMap<ResourceId, ManagedOrigin>,
    /// Invalid lines. Their resources count as found.
    pub broken: Vec<String>,
}

/// The kind of the request for the list.
pub const FACT: &str = "managed";

/// The request for the list of the machine that the data calls `node`.
pub fn request_managed_list(node: &str) -> FactRequest {
    FactRequest::new(FACT, [escape_word(node).as_str()])
}

impl ManagedList {
    /// Reads the answer to [`request_managed_list`]; `None` if the node cannot store a list.
    ///
    /// # Errors
    /// The list could not be read; the message is the node's.
    pub fn read(facts: &Facts) -> Result<Option<ManagedList>, String> {
        let request = facts.iter().map(|(request, _)| request).find(|request| request.kind == FACT);
        let fields = facts.known_fields(request.unwrap_or(&request_managed_list("")))?;
        match fields.text("state").as_deref() {
            Some("nowhere") => return Ok(None),
            Some("nothing") => return Ok(Some(ManagedList::default())),
            _ => {}
        }
        let mut list = ManagedList { exists: true, ..ManagedList::default() };
        for line in fields.text("managed").unwrap_or_default().lines() {
            let words: Vec<String> = line.split('\t').map(unescape_word).collect();
            let origins = [ManagedOrigin::Made, ManagedOrigin::Found];
            let entry = match words.as_slice() {
                [kind, name, word] => origins.into_iter().find(|origin| origin.word() == word).map(|o| (kind, name, o)),
                _ => None,
            };
            match entry {
                Some((kind, name, origin)) => drop(list.entries.insert(ResourceId::new(kind, name), origin)),
                None => list.broken.push(line.to_owned()),
            }
        }
        Ok(Some(list))
    }

    pub fn iter(&self) -> impl Iterator<Item = (&ResourceId, ManagedOrigin)> {
        self.entries.iter().map(|(id, origin)| (id, *origin))
    }

    pub fn contains(&self, id: &ResourceId) -> bool {
        self.entries.contains_key(id)
    }

    /// True if suil created the file at `path`.
    pub fn has_made_path(&self, path: &str) -> bool {
        let rules = path.strip_prefix("/etc/sudoers.d/").map(|name| ResourceId::new("sudoer", name));
        rules.into_iter().chain([ResourceId::new("file", path)]).any(|id| self.is_made(&id))
    }

    pub fn is_made(&self, id: &ResourceId) -> bool {
        self.entries.get(id) == Some(&ManagedOrigin::Made)
    }
}

/// A change of the list, which the node makes together with an operation.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct ManagedListUpdate {
    /// For each entry, the new origin (`None` removes the entry), and the path that must not exist before the
    /// operation.
    changes: BTreeMap<ResourceId, (Option<ManagedOrigin>, Option<String>)>,
    /// The files whose digests the node adds after the operation.
    contents: Vec<String>,
}

impl ManagedListUpdate {
    /// The script that writes the deferred changes.
    pub const FLUSH: &str = "managed_flush \"$suil_folder\"\n";

    /// Adds a resource that the operation creates. If `path` exists before, the resource counts as found.
    pub fn add_made(&mut self, id: ResourceId, path: Option<&str>) {
        self.changes.insert(id, (Some(ManagedOrigin::Made), path.map(str::to_owned)));
    }

    /// Adds a resource that existed before. An existing entry is not changed.
    pub fn add_found(&mut self, id: ResourceId) {
        self.changes.entry(id).or_insert((Some(ManagedOrigin::Found), None));
    }

    /// Adds the content that the file at `path` has after the operation.
    pub fn add_content(&mut self, path: &str) {
        self.contents.push(path.to_owned());
    }

    /// Removes an entry.
    pub fn remove(&mut self, id: ResourceId) {
        self.changes.insert(id, (None, None));
    }

    /// The entries that it changes in `list`, each with the word for its origin there.
    pub fn list_earlier_entries<'a>(
        &'a self,
        list: &'a ManagedList,
    ) -> impl Iterator<Item = (&'a ResourceId, &'static str)> {
        self.changes.iter().filter_map(|(id, (origin, _))| {
            let earlier = list.entries.get(id).copied();
            let is_same = earlier == *origin || earlier.is_some() && *origin == Some(ManagedOrigin::Found);
            (!is_same).then(|| (id, earlier.map_or("gone", ManagedOrigin::word)))
        })
    }

    /// Adds the changes of a later operation.
    pub fn join(&mut self, later: ManagedListUpdate) {
        self.changes.extend(later.changes);
        self.contents.extend(later.contents);
    }

    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// The scripts for `node` before and after the operation; empty if nothing changes.
    pub fn scripts(&self, node: &str) -> [String; 2] {
        self.build_scripts(node, "managed_after\n")
    }

    /// The same, but the node writes its list only with a later change, or at [`ManagedListUpdate::FLUSH`].
    pub fn deferred_scripts(&self, node: &str) -> [String; 2] {
        self.build_scripts(node, "managed_later\n")
    }

    fn build_scripts(&self, node: &str, end: &str) -> [String; 2] {
        if self.is_empty() {
            return Default::default();
        }
        let line = |(id, (origin, path)): (&ResourceId, &(Option<ManagedOrigin>, Option<String>))| {
            let (kind, name) = (id.kind(), id.name());
            let origin = origin.map_or("gone", ManagedOrigin::word);
            // The script tests the path literally, so a path that needs escapes is left out.
            let path = path.as_deref().filter(|path| escape_word(path) == **path).unwrap_or_default();
            format!("{}\t{}\t{origin}\t{path}\n", escape_word(kind), escape_word(name))
        };
        let lines: String = self.changes.iter().map(line).collect();
        let words = [escape_word(node), lines].map(|word| shell::quote(&word));
        let content = |path: &String| format!("managed_content {}\n", shell::join([path.as_str(), &escape_word(path)]));
        let contents: String = self.contents.iter().map(content).collect();
        [format!("managed_before {}\n", words.join(" ")), contents + end]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::{FactAnswer, FactFields};

    fn facts(state: &str, list: &str) -> Facts {
        let mut facts = Facts::default();
        let fields = FactFields::from_pairs([("state", state), ("managed", list)]);
        facts.insert(request_managed_list("web"), FactAnswer::Known(fields));
        facts
    }

    #[test]
    fn a_list_that_cannot_be_read_is_not_taken_for_an_empty_one() {
        assert!(ManagedList::read(&Facts::default()).is_err());
        assert_eq!(ManagedList::read(&facts("nowhere", "")), Ok(None));
        assert_eq!(ManagedList::read(&facts("nothing", "")), Ok(Some(ManagedList::default())));
    }

    #[test]
    fn a_broken_line_hides_no_other() {
        for line in ["half a line", "file\t/a\tmine", "file\t/a\tmade\tmore", "pack"] {
            let list = ManagedList::read(&facts("something", &format!("user\tkim\tmade\n{line}\nfile\t/b\tfound\n")));
            let list = list.expect("known").expect("a place");
            assert!(list.is_made(&ResourceId::new("user", "kim")) && list.iter().count() == 2, "{line}");
            assert_eq!(list.broken, [line]);
        }
    }

    #[test]
    fn an_entry_says_who_made_the_resource() {
        let list = ManagedList::read(&facts("something", "file\t/a\\tb\tmade\nuser\tkim\tfound\n"));
        let list = list.expect("known").expect("a place");
        assert!(list.exists && list.is_made(&ResourceId::new("file", "/a\tb")));
        assert!(list.contains(&ResourceId::new("user", "kim")) && !list.is_made(&ResourceId::new("user", "kim")));
    }
}
