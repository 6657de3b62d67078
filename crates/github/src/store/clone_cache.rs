//! Bare clones of the repositories, and the graphs of recent commits. No code of a repository runs.

use super::github_server::GithubServer;
use crate::api::api_client::GithubClient;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use base64::Engine;
use parking_lot::Mutex;
use std::collections::{HashMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::file_tree::FileTree;
use suil_base::core::{clock, digest, file};
use suil_base::git::{BareClone, GitRevision};
use suil_terraform::graph::{self, Graph, ROOT_FILE, is_graph_file};
use suil_terraform::layer::TreeOptions;

/// How long a worker waits for another one that fetches from the same repository.
const PATIENCE: Duration = Duration::from_millis(500);
/// The number of cached graphs.
const GRAPHS: usize = 32;
/// The endings of data files that layers read, besides those that affect every graph.
const DATA: [&str; 4] = [".yaml", ".yml", ".jinja", ".json"];

pub struct CloneCache {
    folder: PathBuf,
    web_url: String,
    /// By repository, commit and configuration; the newest at the end.
    graphs: Mutex<VecDeque<(String, Arc<Graph>)>>,
    /// By repository.
    locks: Mutex<HashMap<i64, Arc<CloneLocks>>>,
}

/// Git cannot configure a clone, or fetch the same refs, twice at a time.
#[derive(Default)]
struct CloneLocks {
    /// The clone as it was last opened, which starts git at least twice.
    opening: Mutex<Option<BareClone>>,
    fetching: Mutex<()>,
}

/// The name of a branch in the clone. It is one file name, so that `a/b` can follow a deleted `a`.
pub fn branch_ref(branch: &str) -> String {
    format!("refs/suil/branches/{}", branch.replace('%', "%25").replace('/', "%2F"))
}

/// The name of the head of a pull request in the clone.
pub fn pull_ref(number: i64) -> String {
    format!("refs/suil/pulls/{number}")
}

impl CloneCache {
    pub fn new(folder: PathBuf, web_url: String) -> CloneCache {
        CloneCache { folder, web_url, graphs: Mutex::default(), locks: Mutex::default() }
    }

    /// Opens the clone of a repository, with a valid login. It may be empty or out of date.
    ///
    /// # Errors
    /// GitHub provides no token, or the folder cannot be written.
    pub fn open(&self, github: &GithubClient, repo: &Repository) -> Result<BareClone, WorkError> {
        let token = github.installation_token(repo.installation)?;
        let login = base64::engine::general_purpose::STANDARD.encode(format!("x-access-token:{}", token.as_str()));
        let address = format!("{}/{}.git", self.web_url, repo.name);
        let locks = self.locks(repo);
        let mut opened = locks.opening.lock();
        let authorization = format!("Basic {login}");
        let clone = match opened.take().filter(|clone| clone.is_open_for(&address, &authorization)) {
            Some(clone) => clone,
            None => BareClone::open(&self.folder.join(format!("{}.git", repo.id)), &address, Some(&authorization))?,
        };
        Ok(opened.insert(clone).clone())
    }

    fn locks(&self, repo: &Repository) -> Arc<CloneLocks> {
        self.locks.lock().entry(repo.id).or_default().clone()
    }

    /// Fetches branches, and the heads of pull requests of this repository.
    ///
    /// # Errors
    /// A ref does not exist, GitHub cannot be reached, or another worker fetches for a long time.
    fn fetch(
        &self,
        clone: &BareClone,
        repo: &Repository,
        branches: &[&str],
        pull: Option<i64>,
    ) -> Result<(), WorkError> {
        let locks = self.locks(repo);
        // Workers are few, and other repositories need them, too.
        let Some(_fetching) = locks.fetching.try_lock_for(PATIENCE) else {
            return Err(WorkError::Early { until: clock::now() + PATIENCE });
        };

        let branches = branches.iter().map(|branch| (format!("refs/heads/{branch}"), branch_ref(branch)));
        let pull = pull.map(|number| (format!("refs/pull/{number}/head"), pull_ref(number)));
        let refs: Vec<(String, String)> = branches.chain(pull).collect();
        let refs: Vec<(&str, &str)> = refs.iter().map(|(from, to)| (from.as_str(), to.as_str())).collect();
        Ok(clone.fetch(&refs)?)
    }

    /// The graph of a commit. `config` replaces its `stackorder.yaml`.
    pub fn graph(
        &self,
        clone: &BareClone,
        repo: &Repository,
        commit: &str,
        config: Option<&RootConfigFile>,
    ) -> Result<Arc<Graph>, WorkError> {
        let config_id = config.map(|config| digest::sha256(config.0.as_deref().unwrap_or(b"\0"))).unwrap_or_default();
        let id = format!("{} {commit} {config_id}", repo.id);
        if let Some((_, known)) = self.graphs.lock().iter().find(|(known, _)| *known == id) {
            return Ok(known.clone());
        }
        let is_needed = |path: &str| {
            is_graph_file(path.rsplit('/').next().unwrap_or(path)) || DATA.iter().any(|end| path.ends_with(end))
        };
        let revision = clone.revision(commit, is_needed)?;
        let tree: Arc<dyn FileTree> = Arc::new(ConfiguredRevision { revision, config: config.cloned() });
        // No file of this folder is read: the tree comes from the commit.
        let root = self.folder.join("empty");
        file::ensure_private_folder(&root)?;
        let mut graph = graph::scan_revision(&tree, &repo.name, &root, &TreeOptions::default(), &[])?;
        graph.sha = Some(commit.to_owned());
        let graph = Arc::new(graph);
        let mut graphs = self.graphs.lock();
        graphs.push_back((id, graph.clone()));
        while graphs.len() > GRAPHS {
            graphs.pop_front();
        }
        Ok(graph)
    }
}

impl GithubServer {
    /// The clone of a repository, after a fetch of its default branch, of `branch`, and of the head of `pull`.
    ///
    /// # Errors
    /// A ref does not exist, GitHub cannot be reached, or another worker fetches for a long time.
    pub fn fetch_clone(
        &self,
        repo: &Repository,
        branch: Option<&str>,
        pull: Option<i64>,
    ) -> Result<BareClone, WorkError> {
        let clone = self.clones.open(&self.github, repo)?;
        let branches = [Some(repo.branch.as_str()), branch.filter(|branch| *branch != repo.branch)];
        self.clones.fetch(&clone, repo, &branches.into_iter().flatten().collect::<Vec<_>>(), pull)?;
        self.database.set_value(&format_head_name(repo), &clone.commit(&branch_ref(&repo.branch))?)?;
        Ok(clone)
    }

    /// The clone of a repository, with the default branch as any process has fetched it last. Each process has its own
    /// clones, and they may be deleted at any time.
    pub fn open_clone(&self, repo: &Repository) -> Result<BareClone, WorkError> {
        let clone = self.clones.open(&self.github, repo)?;
        let head = self.database.value(&format_head_name(repo))?;
        match head.is_some() && head == clone.commit(&branch_ref(&repo.branch)).ok() {
            true => Ok(clone),
            false => self.fetch_clone(repo, None, None),
        }
    }
}

/// The name under which the store has the commit of the default branch.
fn format_head_name(repo: &Repository) -> String {
    format!("head {}", repo.id)
}

/// The content of `stackorder.yaml`; `None` if there is no such file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RootConfigFile(pub Option<Vec<u8>>);

/// A commit with another `stackorder.yaml`.
#[derive(Debug)]
struct ConfiguredRevision {
    revision: GitRevision,
    config: Option<RootConfigFile>,
}

impl ConfiguredRevision {
    /// The replacement for `path`; `None` for all other files.
    fn replacement(&self, path: &str) -> Option<&RootConfigFile> {
        self.config.as_ref().filter(|_| path == ROOT_FILE)
    }
}

impl FileTree for ConfiguredRevision {
    fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        match self.replacement(path) {
            Some(config) => config.0.clone().ok_or_else(|| io::ErrorKind::NotFound.into()),
            None => self.revision.read(path),
        }
    }

    fn entries(&self, path: &str) -> io::Result<Vec<(String, bool)>> {
        let mut entries = self.revision.entries(path)?;
        if let Some(config) = self.config.as_ref().filter(|_| path.is_empty()) {
            entries.retain(|(name, _)| name != ROOT_FILE);
            if config.0.is_some() {
                entries.push((ROOT_FILE.to_owned(), false));
                entries.sort();
            }
        }
        Ok(entries)
    }

    fn is_file(&self, path: &str) -> bool {
        self.replacement(path).map_or_else(|| self.revision.is_file(path), |config| config.0.is_some())
    }

    fn is_executable(&self, path: &str) -> bool {
        self.revision.is_executable(path)
    }

    fn resolve_links(&self, path: &str) -> io::Result<String> {
        match self.replacement(path) {
            Some(RootConfigFile(Some(_))) => Ok(path.to_owned()),
            _ => self.revision.resolve_links(path),
        }
    }

    fn display_path(&self, path: &str) -> PathBuf {
        PathBuf::from(path)
    }

    fn real_path(&self, _: &str) -> Option<PathBuf> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn branches_have_names_of_their_own_in_the_clone() {
        let names = ["a", "a/b", "a%2Fb", "a%b"].map(branch_ref);
        assert_eq!(names[1], "refs/suil/branches/a%2Fb");
        assert!((1..names.len()).all(|at| !names[..at].contains(&names[at])), "{names:?}");
    }
}
