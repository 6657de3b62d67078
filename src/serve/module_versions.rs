//! Checks in the background whether remote modules have newer versions, at most once an hour for the same tree.

use super::graph_cache::IndexedGraph;
use crate::commands::infra::list_versions::OnlineVersionSource;
use chrono::{DateTime, Utc};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, clock};
use suil_terraform::versions::{TerraformModuleVersion, VersionSource, compare_module_versions};

/// How long the result is used while the tree does not change.
const FRESH: Duration = Duration::from_secs(3600);

/// The result of a check.
#[derive(Default)]
pub struct ModuleVersions {
    /// When the check ended.
    pub at: Option<DateTime<Utc>>,
    /// By module without version, and version.
    lags: HashMap<(String, String), TerraformModuleVersion>,
    /// Problems of repositories and registries.
    pub problems: Vec<Problem>,
}

impl ModuleVersions {
    /// Compares the modules of a graph with the versions in `source`.
    pub fn compare(indexed_graph: &IndexedGraph, source: &dyn VersionSource) -> ModuleVersions {
        let (lags, problems) = compare_module_versions(&indexed_graph.graph, source);
        let lags = lags.into_iter().map(|lag| ((lag.module.clone(), lag.pin.clone()), lag)).collect();
        ModuleVersions { at: Some(clock::now()), lags, problems }
    }

    pub fn get(&self, module: &str, pin: &str) -> Option<&TerraformModuleVersion> {
        self.lags.get(&(module.to_owned(), pin.to_owned()))
    }
}

#[derive(Default)]
struct VersionCheckState {
    found: Arc<ModuleVersions>,
    /// When the last check began, and for which tree.
    begun: Option<(Instant, String)>,
    busy: bool,
}

#[derive(Default)]
pub struct ModuleVersionCheck {
    /// True if no repository may be contacted.
    offline: bool,
    state: Mutex<VersionCheckState>,
}

impl ModuleVersionCheck {
    pub fn new(offline: bool) -> ModuleVersionCheck {
        ModuleVersionCheck { offline, state: Mutex::default() }
    }

    fn state(&self) -> parking_lot::MutexGuard<'_, VersionCheckState> {
        self.state.lock()
    }

    /// The latest result. The second value is true if it is time for the caller to call [`ModuleVersionCheck::update`].
    pub fn latest(&self, indexed_graph: &IndexedGraph) -> (Arc<ModuleVersions>, bool) {
        let mut state = self.state();
        let fresh = state
            .begun
            .as_ref()
            .is_some_and(|(at, tree)| at.elapsed() < FRESH && *tree == indexed_graph.graph.tree_hash);
        let due = !self.offline && !state.busy && !fresh;
        if due {
            state.busy = true;
            state.begun = Some((clock::instant(), indexed_graph.graph.tree_hash.clone()));
        }
        (state.found.clone(), due)
    }

    /// Checks all repositories, and stores the result.
    pub fn update(&self, root: &Path, indexed_graph: &IndexedGraph) {
        let found = ModuleVersions::compare(indexed_graph, &OnlineVersionSource::new(root, true));
        let mut state = self.state();
        state.found = Arc::new(found);
        state.busy = false;
    }
}
