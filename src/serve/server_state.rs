//! The state that all requests share: the tree, the store, the hosts and the token.

use super::access_token::AccessToken;
use super::graph_cache::{GraphSource, IndexedGraph};
use super::host_cache::HostCache;
use super::module_versions::{ModuleVersionCheck, ModuleVersions};
use super::node_run_routes::LastReport;
use axum::http::StatusCode;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::Problem;
use suil_github::api::server_settings::remove_scheme;
use suil_github::http::api_response::ApiError;
use suil_github::http::blocking_pool::BlockingPool;
use suil_github::server::authentication::VisibleRepos;
use suil_github::server::github_api::GithubApi;
use suil_github::server::served_graphs;
use suil_github::store::github_server::GithubServer;
use suil_github::work::module_tags::StoredTags;
use suil_terraform::store::{self, DriftRow, Store, StoreLock, StoreServer};

pub struct ServerState {
    pub tree: GraphSource,
    /// `None` if a workspace on the disk is served.
    pub github_api: Option<Arc<GithubApi>>,
    /// `None` without a workspace: then only stacks are shown.
    pub hosts: Option<HostCache>,
    pub last_report: LastReport,
    pub lag: ModuleVersionCheck,
    pub token: Option<AccessToken>,
    /// Accepted host names, besides addresses.
    pub names: Vec<String>,
    /// The database server of the store; `None` for the store in the tree.
    server: Option<StoreServer>,
    store: Mutex<Option<Arc<dyn Store>>>,
    pool: BlockingPool,
    answers: Mutex<BTreeMap<u16, u64>>,
}

impl ServerState {
    pub fn new(
        tree: GraphSource,
        hosts: Option<HostCache>,
        server: Option<StoreServer>,
        token: Option<AccessToken>,
        names: Vec<String>,
        offline: bool,
    ) -> ServerState {
        let pool = BlockingPool::default();
        let github_api = match &tree {
            GraphSource::Tree(_) => None,
            GraphSource::Github(github) => Some(Arc::new(GithubApi::new(github.clone(), pool.clone()))),
        };
        ServerState {
            tree,
            github_api,
            hosts,
            last_report: LastReport::default(),
            lag: ModuleVersionCheck::new(offline),
            token,
            names,
            server,
            store: Mutex::default(),
            pool,
            answers: Mutex::default(),
        }
    }

    /// Opens the store if there is one, so that a wrong address is reported at the start.
    pub fn check_store(&self) -> Result<(), Problem> {
        self.store().map(|_| ())
    }

    /// The store; `None` before the first run of the tree has created it.
    pub fn store(&self) -> Result<Option<Arc<dyn Store>>, Problem> {
        if let Some(github) = self.github() {
            return Ok(Some(github.store.clone()));
        }
        let mut store = self.store.lock();
        if store.is_none() {
            *store = match store::open_existing(self.server.as_ref(), self.tree.root())? {
                store::StoreLookup::None => None,
                store::StoreLookup::Open(found) => Some(found),
                store::StoreLookup::Unreadable(problem) => return Err(problem),
            };
        }
        Ok(store.clone())
    }

    /// The GitHub server; `None` if a workspace on the disk is served.
    pub fn github(&self) -> Option<&Arc<GithubServer>> {
        self.github_api.as_ref().map(|api| &api.server)
    }

    /// The names of the repositories whose rows a caller may see; `None` for all rows.
    pub fn repo_names(&self, visible: &VisibleRepos) -> Result<Option<Vec<String>>, ApiError> {
        match self.github() {
            Some(_) => Ok(visible.names()),
            None => {
                Ok(self.repo_filter(&self.find_last_good_graph()?.graph.repo).map(|repo| vec![repo.to_lowercase()]))
            }
        }
    }

    /// The latest drift results that a caller may see.
    pub fn drift(&self, store: &dyn Store, visible: &VisibleRepos) -> Result<Vec<DriftRow>, ApiError> {
        let Some(github) = self.github() else { return Ok(store.drift(&self.find_last_good_graph()?.graph.repo)?) };
        let repos = served_graphs::list_visible(github, visible)?;
        Ok(repos.iter().map(|repo| store.drift(&repo.name)).collect::<Result<Vec<_>, _>>()?.concat())
    }

    /// The locks that a caller may see.
    pub fn visible_locks(&self, store: &dyn Store, visible: &VisibleRepos) -> Result<Vec<StoreLock>, ApiError> {
        let names = self.repo_names(visible)?;
        let mut locks = store.locks()?;
        locks.retain(|lock| names.as_ref().is_none_or(|names| names.contains(&lock.repo.to_lowercase())));
        Ok(locks)
    }

    /// The repository whose rows are shown; `None` for all rows, if the store belongs to this tree alone, whose name
    /// may have changed.
    pub fn repo_filter(&self, repo: &str) -> Option<String> {
        if self.github().is_some() {
            return Some(repo.to_owned());
        }
        self.server.as_ref().map(|_| repo.to_owned())
    }

    /// The locks of the tree.
    pub fn locks(&self, store: &dyn Store, repo: &str) -> Result<Vec<StoreLock>, Problem> {
        let own = self.repo_filter(repo);
        let mut locks = store.locks()?;
        locks.retain(|lock| own.as_ref().is_none_or(|own| own.eq_ignore_ascii_case(&lock.repo)));
        Ok(locks)
    }

    /// The name of the workspace for users: that of its folder, or of the root of the tree if there is no workspace.
    pub fn name(&self) -> String {
        if let Some(github) = self.github() {
            return remove_scheme(&github.settings.base_url);
        }
        let folder = self.hosts.as_ref().map_or(self.tree.root(), HostCache::root);
        let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
        folder.file_name().map_or_else(|| "/".to_owned(), |name| name.to_string_lossy().into_owned())
    }

    /// The current graph.
    pub fn current_graph(&self) -> Result<Arc<IndexedGraph>, ApiError> {
        self.tree.graph(&VisibleRepos::default(), None)
    }

    /// The same, or the last good graph while the tree has a mistake. The rows of the store are true either way.
    pub fn find_last_good_graph(&self) -> Result<Arc<IndexedGraph>, ApiError> {
        self.current_graph().or_else(|error| self.tree.find_last_good().ok_or(error))
    }

    /// The known versions of modules. If they are out of date, they are checked in the background for later requests.
    pub fn module_versions(self: &Arc<ServerState>, indexed_graph: &Arc<IndexedGraph>) -> Arc<ModuleVersions> {
        if let Some(github) = self.github() {
            return Arc::new(ModuleVersions::compare(indexed_graph, &StoredTags(github)));
        }
        let (found, due) = self.lag.latest(indexed_graph);
        if due {
            let (server, indexed_graph) = (self.clone(), indexed_graph.clone());
            tokio::task::spawn_blocking(move || server.lag.update(server.tree.root(), &indexed_graph));
        }
        found
    }

    /// Runs blocking work on a separate thread.
    pub async fn run_blocking<T: Send + 'static>(
        self: Arc<ServerState>,
        work: impl FnOnce(&Arc<ServerState>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        self.pool.clone().run(move || work(&self)).await
    }

    pub fn count_response(&self, status: StatusCode) {
        let mut answers = self.answers.lock();
        *answers.entry(status.as_u16()).or_default() += 1;
    }

    /// The number of responses with each status.
    pub fn response_counts(&self) -> BTreeMap<u16, u64> {
        self.answers.lock().clone()
    }
}
