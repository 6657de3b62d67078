//! The answer of `facts_checkout` about a folder.

use crate::resource::shared::{Choice, FieldValue, Fields};

#[derive(Fields)]
pub struct CheckoutFact {
    pub state: FolderState,
    /// Empty if the folder is missing.
    pub owner: String,
    #[field(flatten)]
    pub git: Git,
    /// The lines of a [`GitClone`].
    pub said: Option<Vec<String>>,
    /// Has `history` for a shallow clone, and `submodules` if one is not checked out.
    pub lacks: Option<String>,
    /// A user who could make git run a program as root.
    pub writer: Option<String>,
}

/// What `fact_folder` finds at a path. An `archive` has the same states.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub enum FolderState {
    Absent,
    Empty,
    Full,
    /// Only for a checkout on a node with git: it is full, and has a `.git`.
    Clone,
    Other,
}

#[derive(PartialEq, Eq, Fields)]
pub enum Git {
    #[field(git = "missing")]
    Missing,
    Installed {
        refs: LocalRefs,
    },
}

/// The lines of `git ls-remote` for a repository on the node. A node must send them, but tests have no repository to ask.
#[derive(PartialEq, Eq)]
pub struct LocalRefs(pub Option<String>);

impl FieldValue for LocalRefs {
    fn blank() -> LocalRefs {
        LocalRefs(None)
    }

    fn from_bytes(bytes: &[u8]) -> Option<LocalRefs> {
        Some(LocalRefs(String::from_bytes(bytes)))
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        self.0.to_bytes()
    }
}

/// What git says about a clone. It has `none` for a value that is not set.
pub struct GitClone {
    pub head: String,
    pub url: String,
    /// True if `head` is neither from suil nor on a branch of the server.
    pub has_local_commit: bool,
    /// The first lines of `git status`.
    pub changes: Vec<String>,
}

impl CheckoutFact {
    pub fn find_local_refs(&self) -> Option<String> {
        if let Git::Installed { refs } = &self.git { refs.0.clone() } else { None }
    }

    pub fn read_clone(&self) -> GitClone {
        let mut lines = self.said.iter().flatten().map(|line| line.trim_end().to_owned());
        let [head, last, url, pushed] = std::array::from_fn(|_| lines.next().unwrap_or_default());
        let has_local_commit = head != "none" && last != head && pushed.trim() == "none";
        GitClone { head, url, has_local_commit, changes: lines.collect() }
    }
}
