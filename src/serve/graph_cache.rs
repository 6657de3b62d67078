//! Caches the graph of the tree for a few seconds, and those of some revisions.

use super::background_value::BackgroundValue;
use super::ttl_cache::TtlCache;
use crate::project::CliContext;
use crate::project::stacks::host_workspace::HostWorkspace;
use crate::project::stacks::{layer_options, stack_settings::read_stack_environment, stack_tree};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use suil_base::core::{Cancellation, CollectMap, Mask, Problem, Problems, file_tree::note_revision};
use suil_base::data;
use suil_base::git::GitRepository;
use suil_github::api::repository::Repository;
use suil_github::http::api_response::ApiError;
use suil_github::server::authentication::VisibleRepos;
use suil_github::server::served_graphs;
use suil_github::store::github_server::GithubServer;
use suil_terraform::graph::{self, Edge, Graph, Stack, StackOrder, Vertex, VertexKind};
use suil_terraform::stacks::{LeftBehindStack, list_unapplied_stacks, list_undestroyed_stacks};
use suil_terraform::store::Store;

/// How long a graph of the tree is used.
const FRESH: Duration = Duration::from_secs(3);
/// The number of cached graphs of revisions.
const REVISIONS: usize = 4;
/// The number of requests that may wait for the scan of a revision. More are refused, so that they do not block others.
const WAITING: usize = 2;
/// The longest name of a revision.
const NAME: usize = 200;

/// The source of graphs: a tree on the disk, or the repositories of a GitHub server.
pub enum GraphSource {
    Tree(Box<StackGraphCache>),
    Github(Arc<GithubServer>),
}

/// The graph of the default branch of a repository, or of a revision.
pub fn read_served_graph(
    github: &GithubServer,
    repo: &Repository,
    revision: Option<&str>,
) -> Result<Arc<IndexedGraph>, Problems> {
    Ok(Arc::new(IndexedGraph::new((*served_graphs::read_graph(github, repo, revision)?).clone())))
}

impl GraphSource {
    /// The root of the tree. Without one, the folder of the clones.
    pub fn root(&self) -> &Path {
        match self {
            GraphSource::Tree(tree) => tree.root(),
            GraphSource::Github(github) => &github.settings.cache,
        }
    }

    /// The graph of the tree, or of the first repository that the caller may see and whose configuration is valid.
    ///
    /// # Errors
    /// The configuration is invalid, or there is no repository.
    pub fn first_graph(&self, visible: &VisibleRepos) -> Result<Arc<IndexedGraph>, Problems> {
        match self {
            GraphSource::Tree(tree) => tree.current_graph(),
            GraphSource::Github(github) => {
                let repos = served_graphs::list_visible(github, visible)?;
                let mut graphs = repos.iter().map(|repo| read_served_graph(github, repo, None));
                let first = graphs.next().ok_or_else(|| Problem::new("no repository has sent a webhook yet"))?;
                first.or_else(|problems| graphs.find_map(Result::ok).ok_or(problems))
            }
        }
    }

    /// The graph of the tree, or of a repository: that with this name, or the first one.
    ///
    /// # Errors
    /// The configuration is invalid, or the caller may see no such repository.
    pub fn graph(&self, visible: &VisibleRepos, repo: Option<&str>) -> Result<Arc<IndexedGraph>, ApiError> {
        match self {
            GraphSource::Tree(tree) => Ok(tree.current_graph()?),
            GraphSource::Github(github) => {
                let found = served_graphs::find_visible(github, visible, repo)?;
                Ok(if repo.is_some() { read_served_graph(github, &found, None) } else { self.first_graph(visible) }?)
            }
        }
    }

    /// The last graph of the tree on the disk that could be read.
    pub fn find_last_good(&self) -> Option<Arc<IndexedGraph>> {
        let GraphSource::Tree(tree) = self else { return None };
        tree.last_good.lock().clone()
    }

    /// As [`StackGraphCache::graph_of_revision`].
    pub fn graph_of_revision(&self, name: &str, repo: &str) -> Result<Arc<IndexedGraph>, ApiError> {
        let github = match self {
            GraphSource::Tree(tree) => return tree.graph_of_revision(name, repo),
            GraphSource::Github(github) => github,
        };
        if !is_revision_name(name) {
            return Err(ApiError::not_found(format!("revision `{name}` does not exist")));
        }
        let repo = served_graphs::find_visible(github, &VisibleRepos::default(), Some(repo))?;
        Ok(read_served_graph(github, &repo, Some(name))?)
    }
}

/// A graph with the indexes that many responses need.
pub struct IndexedGraph {
    pub graph: Graph,
    /// The index of a stack, by key.
    numbers: HashMap<String, usize>,
    /// The wave of a stack if all stacks run, by key; empty if there is a cycle.
    pub waves: BTreeMap<String, usize>,
    pub cycles: Vec<Vec<String>>,
}

pub struct StackGraphCache {
    root: PathBuf,
    /// The name for the repository from the command line; `None` to find it.
    name: Option<String>,
    context: CliContext,
    last: TtlCache<IndexedGraph>,
    last_good: Mutex<Option<Arc<IndexedGraph>>>,
    left_behind: BackgroundValue<Result<Vec<LeftBehindStack>, Problems>>,
    revisions: RevisionGraphs,
}

/// The graphs of recent revisions, the newest at the end. A commit never changes.
#[derive(Default)]
struct RevisionGraphs {
    known: Mutex<VecDeque<Arc<IndexedGraph>>>,
    /// Only one is scanned at a time.
    scanning: Mutex<()>,
    waiting: AtomicUsize,
}

impl RevisionGraphs {
    fn get(&self, commit: &str) -> Option<Arc<IndexedGraph>> {
        let indexed_graph = self.known.lock();
        indexed_graph.iter().find(|known| known.graph.sha.as_deref() == Some(commit)).cloned()
    }

    fn keep(&self, new: &Arc<IndexedGraph>) {
        let mut known = self.known.lock();
        known.push_back(Arc::clone(new));
        while known.len() > REVISIONS {
            known.pop_front();
        }
    }
}

impl StackGraphCache {
    pub fn new(root: PathBuf, name: Option<String>, context: CliContext) -> StackGraphCache {
        let (last_good, left_behind, revisions) = Default::default();
        StackGraphCache { root, name, context, last: TtlCache::new(FRESH), last_good, left_behind, revisions }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The current graph. Requests during a scan wait for its result.
    pub fn current_graph(&self) -> Result<Arc<IndexedGraph>, Problems> {
        let graph = self.last.get(|| self.scan().map(IndexedGraph::new))?;
        *self.last_good.lock() = Some(graph.clone());
        Ok(graph)
    }

    /// The stacks that are not as the tree says. `None` while a large tree is still being compared.
    pub fn list_left_behind(
        &self,
        known: Arc<IndexedGraph>,
        store: Arc<dyn Store>,
    ) -> Result<Option<Vec<LeftBehindStack>>, Problems> {
        let mut inputs = DefaultHasher::new();
        (&known.graph.tree_hash, &known.graph.sha).hash(&mut inputs);
        store.last_applies(&known.graph.repo)?.values().for_each(|last| (last.at, last.end.word()).hash(&mut inputs));
        store.locks()?.iter().for_each(|lock| lock.run.hash(&mut inputs));

        let (root, context) = (self.root.clone(), self.context.clone());
        let compare = move || {
            let root = root.canonicalize().map_err(|error| Problem::io("find", &root, &error))?;
            let environment =
                read_stack_environment(&root, &known.graph, &Mask::new(), Cancellation::default(), &context)?;

            let mut left = list_unapplied_stacks(&environment, &known.graph, &*store, |_| true)?;
            left.extend(list_undestroyed_stacks(&environment, &*store)?);
            Ok(left)
        };
        self.left_behind.get(inputs.finish(), compare).map(Arc::unwrap_or_clone).transpose()
    }

    /// The graph of a revision: a commit, a branch or a tag. The graph contains no nodes. `repo` is the name of the
    /// repository.
    ///
    /// # Errors
    /// The revision does not exist, its configuration is invalid, or there are too many requests.
    pub fn graph_of_revision(&self, name: &str, repo: &str) -> Result<Arc<IndexedGraph>, ApiError> {
        let missing = || ApiError::not_found(format!("revision `{name}` does not exist"));
        if !is_revision_name(name) {
            return Err(missing());
        }
        let git = GitRepository::find(&self.root).map_err(|_| missing())?;
        let commit = git.commit(name).map_err(|_| missing())?;
        if let Some(indexed_graph) = self.revisions.get(&commit) {
            return Ok(indexed_graph);
        }
        let waiting = self.revisions.waiting.fetch_add(1, Ordering::SeqCst);
        let indexed_graph = match waiting > WAITING {
            true => Err(ApiError::unavailable("the server is reading other revisions: try again in a moment")),
            false => self.scan_commit(&git, &commit, repo),
        };
        self.revisions.waiting.fetch_sub(1, Ordering::SeqCst);
        indexed_graph
    }

    /// Scans a commit, unless another request has done so in the meantime.
    fn scan_commit(&self, git: &GitRepository, commit: &str, repo: &str) -> Result<Arc<IndexedGraph>, ApiError> {
        let _one = self.revisions.scanning.lock();
        if let Some(indexed_graph) = self.revisions.get(commit) {
            return Ok(indexed_graph);
        }
        let revision = git.revision(commit).map_err(|problem| ApiError::not_found(problem.what))?;
        let tree: Arc<dyn data::FileTree> = Arc::new(UnlabelledRevision(revision));
        let graph = graph::scan_revision(&tree, repo, &self.root, &layer_options::read(false)?, &[]);
        let short = commit.get(..12).unwrap_or(commit);
        let mut graph = graph.map_err(|problems| note_revision(problems, short))?;
        graph.sha = Some(commit.to_owned());
        let indexed_graph = Arc::new(IndexedGraph::new(graph));
        self.revisions.keep(&indexed_graph);
        Ok(indexed_graph)
    }

    fn scan(&self) -> Result<Graph, Problems> {
        let place = stack_tree::StackTreeArgs { repo_root: Some(self.root.clone()), repo: self.name.clone() };
        let (tree, _) = stack_tree::open(&place, None, &self.context)?;
        // Problems of the workspace are reported with its nodes.
        let host_workspace = HostWorkspace::open(&tree, &self.context);
        let drawn = host_workspace.and_then(|around| around.add_nodes(tree.graph.clone()).ok());
        Ok(drawn.unwrap_or(tree.graph))
    }
}

/// True for the name of a commit, a branch or a tag, but not for ranges and searches in the history.
fn is_revision_name(name: &str) -> bool {
    let fits = |c: char| c.is_ascii_alphanumeric() || "._/+@~^-".contains(c);
    !name.is_empty() && name.len() <= NAME && !name.contains("..") && !name.starts_with('-') && name.chars().all(fits)
}

/// A revision whose files have the same paths as in the tree, so that a text in many commits is stored once.
#[derive(Debug)]
struct UnlabelledRevision<T>(T);

impl<T: data::FileTree> data::FileTree for UnlabelledRevision<T> {
    fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        self.0.read(path)
    }

    fn entries(&self, path: &str) -> io::Result<Vec<(String, bool)>> {
        self.0.entries(path)
    }

    fn is_file(&self, path: &str) -> bool {
        self.0.is_file(path)
    }

    fn is_executable(&self, path: &str) -> bool {
        self.0.is_executable(path)
    }

    fn resolve_links(&self, path: &str) -> io::Result<String> {
        self.0.resolve_links(path)
    }

    fn display_path(&self, path: &str) -> PathBuf {
        PathBuf::from(path)
    }

    fn real_path(&self, path: &str) -> Option<PathBuf> {
        self.0.real_path(path)
    }
}

impl IndexedGraph {
    pub fn new(graph: Graph) -> IndexedGraph {
        let keys: BTreeSet<String> =
            graph.stacks.iter().filter(|stack| !stack.external).map(|stack| stack.key.clone()).collect();
        let (waves, cycles) = match StackOrder::new(&graph).waves(&keys) {
            Ok(waves) => (waves, Vec::new()),
            Err(cycles) => (Vec::new(), cycles),
        };
        let waves = waves.into_iter().enumerate().flat_map(|(n, keys)| keys.into_iter().map(move |key| (key, n)));
        let waves = waves.collect_map();
        let numbers = graph.stacks.iter().enumerate().map(|(n, stack)| (stack.key.clone(), n)).collect();
        IndexedGraph { numbers, waves, cycles, graph }
    }

    pub fn stack(&self, key: &str) -> Option<&Stack> {
        self.graph.stacks.get(*self.numbers.get(key)?)
    }

    /// The stacks of this tree.
    pub fn own_stacks(&self) -> impl Iterator<Item = &Stack> {
        self.graph.stacks.iter().filter(|stack| !stack.external)
    }

    /// The edges from and to a stack or module.
    pub fn edges<'a>(&'a self, kind: VertexKind, key: &'a str) -> (Vec<&'a Edge>, Vec<&'a Edge>) {
        let is = |node: &Vertex| node.kind == kind && node.key == key;
        let from = self.graph.edges.iter().filter(|edge| is(&edge.from)).collect();
        let to = self.graph.edges.iter().filter(|edge| is(&edge.to)).collect();
        (from, to)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_graphs_of_a_few_commits_are_kept_the_oldest_go() {
        let revisions = RevisionGraphs::default();
        for n in 0..7 {
            let graph = Graph { sha: Some(n.to_string()), ..Graph::default() };
            revisions.keep(&Arc::new(IndexedGraph::new(graph)));
        }
        let kept: Vec<usize> = (0..7).filter(|n| revisions.get(&n.to_string()).is_some()).collect();
        assert_eq!(kept, [3, 4, 5, 6]);
    }

    #[test]
    fn names_of_commits_are_told_from_ranges_searches_and_options() {
        for name in ["main", "HEAD~3^2", "more/layers", "v1.2.0", "@", "0123abc", "a+b"] {
            assert!(is_revision_name(name), "{name}");
        }
        let long = "a".repeat(201);
        for name in
            ["", "-x", "--all", "a..b", "a...b", ":/words", "HEAD^{/words}", "HEAD:file", "a b", "é", "a\n", &long]
        {
            assert!(!is_revision_name(name), "{name}");
        }
    }
}
