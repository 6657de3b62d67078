//! Before suil first replaces or removes a file that it did not write, the node keeps a copy, the "original".
//!
//! A node keeps a list of what suil manages on it. It has an entry `original PATH` for each file that suil has written and
//! that no other entry covers.
//! `collector/files/originals.sh` makes the copies.

use crate::resource::shared::ResourceId;
use crate::resource::shared::node_memory::{ManagedList, ManagedOrigin};
use crate::resource::shared::path::{PathState, PathType};
use std::collections::BTreeSet;
use suil_base::core::shell;

const ENTRY: &str = "original";

/// The line of a plan about the copy of a file that suil has written and a person has then edited.
pub(crate) const EDITED_COPY: &str = "a copy of the edit, in /var/lib/suil/edits";

/// No larger file is kept. `collector/files/originals.sh` has the same limit.
pub(crate) const LARGEST: u64 = 10 << 20;

/// A path whose content a change replaces, edits or removes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplacedFile {
    pub path: String,
    pub found: FoundFile,
}

/// What the plan knows about the old content of a [`ReplacedFile`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FoundFile {
    /// No file yet, or one that only suil writes, such as `90-suil.conf`. An earlier operation may still bring one.
    Missing,
    /// An existing file of this many bytes.
    Size(u64),
    /// The node was not asked about the file.
    Unknown,
    /// A file of suil that was edited on the node.
    Edited,
    /// The data wants no copy.
    Unwanted,
    /// A folder that loses these paths, with everything in them.
    Folder(Vec<String>),
}

impl ReplacedFile {
    pub fn new(path: &str, found: FoundFile) -> ReplacedFile {
        ReplacedFile { path: path.to_owned(), found }
    }

    /// A file whose state is among the facts.
    pub fn with_state(path: &str, state: &PathState) -> ReplacedFile {
        let (followed_type, _) = state.follow_links();
        let exists = *followed_type == PathType::File;
        ReplacedFile::new(path, if exists { FoundFile::Size(state.size) } else { FoundFile::Missing })
    }

    /// A file that the facts do not show.
    pub fn unseen(path: &str) -> ReplacedFile {
        ReplacedFile::new(path, FoundFile::Unknown)
    }

    pub fn is_folder(&self) -> bool {
        matches!(self.found, FoundFile::Folder(_))
    }

    /// The text for the plan; `None` if there is nothing to keep yet.
    pub fn describe(&self) -> Option<String> {
        let path = &self.path;
        Some(match self.found {
            FoundFile::Missing | FoundFile::Unwanted => return None,
            FoundFile::Size(0..=LARGEST) => format!("the original of {path}"),
            FoundFile::Size(_) => format!("no original of {path}: it is larger than 10 MiB"),
            FoundFile::Edited => EDITED_COPY.to_owned(),
            FoundFile::Unknown => format!("the original of {path}, if it exists"),
            FoundFile::Folder(_) => format!("up to 100 originals from {path}, of 10 MiB in all"),
        })
    }

    /// The line of sh that makes the copies.
    pub fn to_script(&self) -> String {
        match &self.found {
            FoundFile::Folder(paths) => format!("keep_originals {}\n", shell::join(paths.iter().map(String::as_str))),
            FoundFile::Unwanted => String::new(),
            FoundFile::Edited => format!("keep_edits {}\n", shell::quote(&self.path)),
            _ => format!("keep_original {}\n", shell::quote(&self.path)),
        }
    }

    /// Its entry in the node's list. A folder has none, because it can gain other files. Neither has an edited file,
    /// whose copy is no original.
    pub fn list_entry(&self) -> Option<ResourceId> {
        (!self.is_folder() && self.found != FoundFile::Edited).then(|| ResourceId::new(ENTRY, &self.path))
    }
}

/// The files that suil has written, but did not create as resources.
pub fn list_replaced_files(list: &ManagedList) -> impl Iterator<Item = &str> {
    list.list_kind(ENTRY).map(ResourceId::name)
}

/// The files that suil has made or has written before.
pub fn list_written_files(list: &ManagedList) -> BTreeSet<String> {
    let paths = |id: &ResourceId| match id.rules() {
        // A `link` is left out: the file that it points to may belong to another person.
        Some(kind) if kind.name != "link" => id.footprint().paths,
        _ => (id.kind() == ENTRY).then(|| id.name().to_owned()).into_iter().collect(),
    };
    list.iter().filter(|(_, origin)| *origin == ManagedOrigin::Made).flat_map(|(id, _)| paths(id)).collect()
}
