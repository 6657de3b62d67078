//! What a node says about the folder of a `checkout`. The shell function `facts_checkout` writes the answer.

use crate::resource::shared::{Choice, FieldValue, Fields};

#[derive(Fields)]
pub struct CheckoutFact {
    pub state: FolderState,
    /// Empty if the folder is missing.
    pub owner: String,
    #[field(flatten)]
    pub git: Git,
    /// For a clone, one line each for: its commit, the commit that suil checked out last, the URL, and a branch of the
    /// server that contains the commit. The lines of `git status` follow.
    #[field(name = "said")]
    pub git_output: Option<Vec<String>>,
    /// Contains the word `history` for a shallow clone, and `submodules` if a submodule is not checked out.
    pub lacks: Option<String>,
    /// A sentence that names another user who can change the folder, and so could make git run a program as root.
    pub writer: Option<String>,
}

/// What the node has at the path of a checkout or an archive.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub enum FolderState {
    Absent,
    Empty,
    /// A folder with entries.
    Full,
    /// The folder has a `.git`. Reported only for a checkout, on a node that has git.
    Clone,
    /// Not a folder.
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

/// The lines of `git ls-remote` for a repository on the node. Unlike an `Option<String>`, this field is required in the
/// answer of a node. It is `None` only in simulated facts, since tests have no repository to ask.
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

/// What git says about a clone. A value that is not set is the word `none`.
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
        let mut lines = self.git_output.iter().flatten().map(|line| line.trim_end().to_owned());
        let [head, set_by_suil, url, remote_branch] = std::array::from_fn(|_| lines.next().unwrap_or_default());
        let is_on_server = remote_branch.trim() != "none";
        let has_local_commit = head != "none" && set_by_suil != head && !is_on_server;
        GitClone { head, url, has_local_commit, changes: lines.collect() }
    }
}
