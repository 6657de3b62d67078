//! Caches the nodes of the workspace with their last runs, and the mistakes in their data.

use super::background_value::BackgroundValue;
use super::host_run_cache::{CachedHostRun, HostRunCache};
use super::node_overview::NodeOverview;
use super::ttl_cache::TtlCache;
use crate::commands::workspace::validate_workspace::check_workspace;
use crate::project::CliContext;
use crate::project::workspace::loaded_workspace::LoadedWorkspace;
use crate::ui::output::problem_to_plain_value;
use parking_lot::Mutex;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{
    Mask, PlainValue, Problem, Problems, parallel_map::parallel_map_in_chunks, problem::ProblemKind,
};
use suil_hosts::catalogue::{NodeRow, Workspace};

/// How long the data is used.
const FRESH: Duration = Duration::from_secs(2);
/// The largest number of mistakes that are shown. One mistake in a role may come up for each of its nodes.
const MISTAKES: usize = 10;

pub struct HostSnapshot {
    /// By name. While the list of nodes cannot be read, these are the nodes of the last list that could.
    pub nodes: Vec<NodeOverview>,
    /// False if that list has never been readable. Then some nodes are missing.
    pub has_all_nodes: bool,
    /// Why the list cannot be read.
    pub problems: Problems,
    /// Changes with each edit of the data and of the modules.
    data_hash: u64,
    /// The newest first.
    pub runs: Vec<Arc<CachedHostRun>>,
}

pub struct HostCache {
    root: PathBuf,
    context: CliContext,
    snapshot: TtlCache<HostSnapshot>,
    last_good_nodes: Mutex<Option<Vec<NodeRow>>>,
    runs: HostRunCache,
    mistakes: BackgroundValue<PlainValue>,
}

impl HostCache {
    pub fn new(root: PathBuf, context: CliContext) -> HostCache {
        let (last_good_nodes, runs, mistakes) = Default::default();
        HostCache { root, context, snapshot: TtlCache::new(FRESH), last_good_nodes, runs, mistakes }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The nodes and their runs.
    ///
    /// # Errors
    /// The folder of the records cannot be read.
    pub fn snapshot(&self) -> Result<Arc<HostSnapshot>, Problems> {
        self.snapshot.get(|| self.read_snapshot())
    }

    /// The server never decrypts a secret.
    pub fn load_workspace(&self) -> Result<LoadedWorkspace, Problems> {
        self.context.load_workspace_without_keys()
    }

    /// The errors that `suil validate` finds. Null while a large workspace is still being checked.
    pub fn list_mistakes(&self, snapshot: &HostSnapshot) -> PlainValue {
        if !snapshot.problems.is_empty() {
            return describe_mistakes(&snapshot.problems, &Mask::new());
        }

        let context = self.context.clone();
        let validate = move || match context.load_workspace_without_keys() {
            Ok(loaded) => describe_mistakes(&check_workspace(&context, &loaded).0, &loaded.mask),
            Err(problems) => describe_mistakes(&problems, &Mask::new()),
        };
        self.mistakes.get(snapshot.data_hash, validate).map(Arc::unwrap_or_clone).into()
    }

    fn read_snapshot(&self) -> Result<HostSnapshot, Problems> {
        let data_hash = hash_data(&self.root);
        let runs = self.runs.read_runs(&self.root)?;
        let (valid_rows, problems) = match Workspace::open(&self.root) {
            Ok(workspace) => workspace.valid_nodes(),
            Err(problems) => (Vec::new(), problems),
        };

        let mut last_good = self.last_good_nodes.lock();
        if problems.is_empty() {
            *last_good = Some(valid_rows.clone());
        }
        let rows = last_good.as_ref().unwrap_or(&valid_rows);

        let nodes = parallel_map_in_chunks(rows, |row| NodeOverview::read(&self.root, row, &runs));
        Ok(HostSnapshot { nodes, has_all_nodes: last_good.is_some(), problems, data_hash, runs })
    }
}

/// Hashes the names, sizes and times of the files that people edit.
fn hash_data(root: &Path) -> u64 {
    let mut walk = ignore::WalkBuilder::new(root.join("data"));
    walk.add(root.join("modules")).add(root.join("lib")).standard_filters(false).hidden(true);

    let mut hasher = DefaultHasher::new();
    for entry in walk.build().flatten() {
        let stamp = entry.metadata().ok().map(|file| (file.len(), file.modified().ok()));
        (entry.path(), stamp).hash(&mut hasher);
    }
    hasher.finish()
}

fn describe_mistakes(problems: &[Problem], mask: &Mask) -> PlainValue {
    let mut errors: Vec<&Problem> = Vec::new();
    for problem in problems.iter().filter(|problem| problem.kind != ProblemKind::Warning) {
        let is_known = |known: &&Problem| *known == problem || known.place.is_some() && known.place == problem.place;
        if errors.len() < MISTAKES && !errors.iter().any(is_known) {
            errors.push(problem);
        }
    }
    errors.into_iter().map(|problem| problem_to_plain_value(problem, mask)).collect()
}
