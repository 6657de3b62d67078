//! The checkout from which suil runs. Git is asked only when needed, and once for all nodes.

use crate::catalogue::{NodeEntry, Workspace, is_digest_key_file};
use crate::plan::node_memory::{AppliedRun, WorkspaceIdentity};
use crate::run::record::git_commit::read_commit;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use suil_base::core::digest;
use suil_base::git::{CheckoutState, GitRepository, WorkPresence, is_workspace_path};

pub struct WorkspaceCheckout {
    root: PathBuf,
    /// `anna@desk`
    user: String,
    git: OnceLock<Option<(GitRepository, CheckoutState)>>,
    identity: OnceLock<WorkspaceIdentity>,
    /// By the clone of a run, and the state of its checkout.
    presences: Mutex<HashMap<String, WorkPresence>>,
    distances: Mutex<HashMap<String, Option<(usize, usize)>>>,
    /// The paths without symlinks of the files that nodes have read, if these are outside the usual folders.
    further_files: Mutex<HashMap<String, Option<String>>>,
    /// The state of the checkout for each list of such files.
    further_states: Mutex<HashMap<Vec<String>, CheckoutState>>,
}

impl WorkspaceCheckout {
    pub fn new(root: &Path, user: String) -> WorkspaceCheckout {
        WorkspaceCheckout {
            root: root.canonicalize().unwrap_or_else(|_| root.to_owned()),
            user,
            git: OnceLock::new(),
            identity: OnceLock::new(),
            presences: Mutex::default(),
            distances: Mutex::default(),
            further_files: Mutex::default(),
            further_states: Mutex::default(),
        }
    }

    fn git(&self) -> Option<&(GitRepository, CheckoutState)> {
        let read = || {
            read_commit(&self.root)?;
            let repository = GitRepository::find(&self.root).ok()?;
            let state = repository.read_checkout_state()?;
            Some((repository, state))
        };
        self.git.get_or_init(read).as_ref()
    }

    /// `anna@desk`
    pub fn user(&self) -> &str {
        &self.user
    }

    pub(super) fn has_git(&self) -> bool {
        self.git().is_some()
    }

    pub fn identity(&self) -> &WorkspaceIdentity {
        self.identity.get_or_init(|| {
            let repository = self.git().map(|(repository, _)| repository);
            let location = format!("{}:{}", self.user, self.root.display());
            let mark = std::fs::read_to_string(self.root.join(crate::catalogue::Workspace::MARK_FILE)).ok();
            let shorten = |text: &str| digest::sha256(text.as_bytes()).chars().take(10).collect();

            WorkspaceIdentity {
                folder: self.root.file_name().unwrap_or_default().to_string_lossy().into_owned(),
                clone: shorten(&location),
                mark: mark.map(|text| shorten(text.trim())),
                remote: repository.and_then(GitRepository::remote_url).map(|url| name_remote(&url)),
                root_commit: repository.and_then(GitRepository::read_root_commit),
                path: repository.map(|repository| repository.path_from_top().to_owned()),
            }
        })
    }

    /// As [`WorkspaceIdentity::is_same`], but the workspace may have moved to another folder of its repository.
    pub fn is_same_workspace(&self, other: &WorkspaceIdentity) -> Option<bool> {
        let own = self.identity();
        let top = own.path.as_ref().and_then(|path| self.root.ancestors().nth(Path::new(path).components().count()));
        let has_moved = top.zip(other.path.as_ref()).is_some_and(|(top, path)| !top.join(path).join("data").is_dir());

        if own.path != other.path && has_moved {
            // This checkout may also be older than a second workspace.
            own.is_same(&WorkspaceIdentity { path: None, ..other.clone() }).filter(|is_same| !is_same)
        } else {
            own.is_same(other)
        }
    }

    /// The state for the memory of a node, without the uncommitted files of other nodes, roles, environments and modules.
    pub(crate) fn describe_for(&self, entry: &NodeEntry, workspace: &Workspace) -> Option<CheckoutState> {
        let concerns_node = |path: &str| match path.trim_end_matches(".yaml").split('/').collect::<Vec<_>>()[..] {
            ["data", "nodes", node] => *node == *entry.name || !workspace.has_node(node),
            ["data", "roles", role] => entry.roles.iter().any(|own| own == role),
            ["modules", _, "README.md" | "tests", ..] => false,
            ["modules", module, _, ..] => module == "lib" || entry.modules.iter().any(|own| own == module),
            ["data", ..] => {
                let file = path.trim_start_matches("data/");
                let environment = workspace.find_file_environment(file, "").ok().flatten();
                !is_digest_key_file(file) && environment.is_none_or(|name| entry.environment.as_deref() == Some(&name))
            }
            _ => true,
        };

        let (repository, usual_state) = self.git()?;
        let files = self.list_further_files(entry, workspace);

        let mut states = self.further_states.lock();
        let build_state = |files: &Vec<String>| {
            let mut state = usual_state.clone();
            repository.add_read_files(&mut state, files);
            state
        };
        let mut state = states.entry(files).or_insert_with_key(build_state).clone();
        state.narrow_uncommitted(concerns_node);
        Some(state)
    }

    fn list_further_files(&self, entry: &NodeEntry, workspace: &Workspace) -> Vec<String> {
        let mut known = self.further_files.lock();
        let resolve = |path: &String| workspace.resolve_links(path).filter(|real| !is_workspace_path(real));

        let read_files = workspace.list_read_files(entry).into_iter();
        read_files.filter_map(|path| known.entry(path).or_insert_with_key(resolve).clone()).collect()
    }

    /// True if the work of a run, which has this `presence` here, was not on the main branch, and is not known to be there now.
    pub(super) fn is_unmerged(&self, run: &AppliedRun, presence: WorkPresence) -> bool {
        let (Some(applied), Some((repository, _))) = (&run.git, self.git()) else { return false };
        match presence {
            WorkPresence::Present | WorkPresence::OfOtherWorkspace => false,
            WorkPresence::LacksUncommittedChanges => true,
            WorkPresence::Unknown(_) | WorkPresence::BeyondHistory if !applied.uncommitted.is_empty() => true,
            _ => applied.is_unmerged() && !repository.is_in_main_branch(applied),
        }
    }

    /// Looks in this checkout for the work that a run has applied. `None` if that run had no commit.
    pub fn find_work_of(&self, run: &AppliedRun) -> Option<WorkPresence> {
        let can_ask_git = run.git.is_some() && self.has_git();
        if !can_ask_git && self.is_same_workspace(&run.workspace) == Some(false) {
            return Some(WorkPresence::OfOtherWorkspace);
        }

        let applied = run.git.as_ref()?;
        let key = format!("{} {applied:?}", run.workspace.clone);

        let mut presences = self.presences.lock();
        Some(*presences.entry(key).or_insert_with(|| self.ask_git_for(applied, &run.workspace)))
    }

    fn ask_git_for(&self, applied: &CheckoutState, workspace: &WorkspaceIdentity) -> WorkPresence {
        let Some((repository, own)) = self.git() else {
            return WorkPresence::Unknown("git cannot read this workspace");
        };

        let presence = repository.find_work_of(applied, own, workspace.clone != self.identity().clone);

        // Amending the first commit gives a workspace another root.
        let is_rewritten = || {
            workspace.path == self.identity().path && repository.find_commit_of(applied, own) == WorkPresence::Present
        };
        if self.is_same_workspace(workspace) == Some(false) && !is_rewritten() {
            return WorkPresence::OfOtherWorkspace;
        }
        presence
    }

    /// The numbers of commits by which this checkout is ahead of a run, and behind it.
    pub fn count_distance(&self, run: &AppliedRun) -> Option<(usize, usize)> {
        let commit = &run.git.as_ref()?.commit;
        let (repository, _) = self.git()?;

        let mut distances = self.distances.lock();
        *distances.entry(commit.clone()).or_insert_with(|| repository.count_distance(commit))
    }

    /// True if this checkout lacks `commit`, and has never had the file at `path`.
    pub(crate) fn precedes_file(&self, path: &str, commit: &str) -> bool {
        self.git().is_some_and(|(repository, _)| {
            repository.count_distance(commit).is_some_and(|(_, behind)| behind > 0) && !repository.had_path(path)
        })
    }

    /// True if the facts or the history show that the workspace once had a node of this name.
    pub(crate) fn had_node(&self, workspace: &Workspace, node: &str) -> bool {
        let Ok(path) = workspace.node_file_path(node) else { return false };
        self.root.join("facts").join(node).is_dir()
            || self.git().is_some_and(|(repository, _)| repository.had_path(&path))
    }
}

/// The last two parts of an address. A login in it may be a token.
fn name_remote(url: &str) -> String {
    let location = url.split('?').next().and_then(|url| url.rsplit('@').next()).unwrap_or_default();
    let location = location.trim_end_matches('/').trim_end_matches(".git");

    let mut parts: Vec<&str> = location.rsplit(['/', ':']).filter(|part| !part.is_empty()).take(2).collect();
    parts.reverse();
    parts.join("/").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remote_has_one_name_without_its_login() {
        for url in ["git@example.com:Acme/infra.git", "https://ci:token@example.com/acme/infra/", "work:acme/infra"] {
            assert_eq!(name_remote(url), "acme/infra");
        }
        assert_eq!(name_remote("https://ci:token@example.com/infra?key=token"), "example.com/infra");
    }
}
