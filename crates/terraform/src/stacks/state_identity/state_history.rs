//! Finds the earlier places of a stack's state: in the store, in git, and in the facts that a server gives its job.

use super::PossibleHeirs;
use crate::graph::{self, FormerState, Graph, ROOT_FILE, Stack, stack_key};
use crate::stacks::managed_resources::ManagedResources;
use crate::stacks::{StackEnvironment, TerraformSession, TerraformStack};
use crate::store::{StackOutcome, StackPhase, StackRunFilter, StackRunMode, Store};
use chrono::DateTime;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use suil_base::core::{CollectMap, OrderBy, Problem, file_tree::FileTree};
use suil_base::git::GitRepository;

/// The number of changes of a stack that are searched in git.
const RECENT_CHANGES: usize = 16;

/// The number of runs of a stack that are searched for a successful apply.
const RUNS: u32 = 50;

/// The history of a stack's state.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct StateHistory {
    /// True if an apply has created something, and the stack was not destroyed since.
    pub was_applied: bool,
    /// The most likely place first.
    pub former: Vec<FormerState>,
}

/// The graphs of the commits that a run has scanned; `None` for a commit that cannot be scanned.
#[derive(Clone, Default)]
pub struct RevisionGraphs {
    graphs: Arc<Mutex<BTreeMap<String, Option<Arc<Graph>>>>>,
    /// The commit at which HEAD has left the base revision.
    base: Arc<OnceLock<Option<String>>>,
    /// The states that were read while looking for renamed stacks, by their URIs.
    pub(super) states: Arc<Mutex<BTreeMap<String, Arc<ManagedResources>>>>,
}

impl StateHistory {
    /// Reads the applies of a stack from a store.
    pub fn read(store: &dyn Store, repo: &str, key: &str) -> Result<StateHistory, Problem> {
        let Some(last) = store.last_outcome(repo, key, StackPhase::Apply)? else { return Ok(StateHistory::default()) };
        let destroyed = store.last_outcome(repo, key, StackPhase::Destroy)?;
        if last.details.options.destroy || destroyed.is_some_and(|destroyed| destroyed.ended > last.ended) {
            return Ok(StateHistory::default());
        }
        let has_succeeded = last.error.is_none() || has_succeeded_before(store, repo, &last)?;
        let was_applied = has_succeeded && store.has_changed_since(repo, key, DateTime::UNIX_EPOCH)?;
        let origin = "at its last apply".to_owned();
        let former = last.details.place.map(|place| FormerState {
            key: key.to_owned(),
            place,
            origin,
            was_in_use: was_applied,
            heir: None,
        });
        Ok(StateHistory { was_applied, former: former.into_iter().collect() })
    }
}

fn has_succeeded_before(store: &dyn Store, repo: &str, failed: &StackOutcome) -> Result<bool, Problem> {
    let (repo, stack) = (Some(repo.to_owned()), Some(failed.stack.clone()));
    let filter =
        StackRunFilter { repo, stack, mode: Some(StackRunMode::Apply), limit: Some(RUNS), ..StackRunFilter::default() };
    for run in store.runs(&filter)? {
        let is_success =
            |one: &StackOutcome| one.stack == failed.stack && one.phase == StackPhase::Apply && one.error.is_none();
        if store.outcomes(&run.id)?.iter().any(is_success) {
            return Ok(true);
        }
    }
    Ok(false)
}

impl TerraformSession<'_> {
    /// The history of the state according to the store, and to the server of a job.
    pub(super) fn read_recorded_history(&self, store: &dyn Store) -> Result<StateHistory, Problem> {
        let (environment, key) = (self.environment, self.stack.key());
        let mut history = StateHistory::read(store, &environment.repo, key)?;
        if let Some(known) = environment.job.as_ref().and_then(|job| job.histories.get(key)) {
            history.was_applied |= known.was_applied;
            history.former.extend(known.former.iter().cloned());
        }
        Ok(history)
    }

    /// The history of the state from all sources. Each place occurs once, and the present place does not occur.
    pub(super) fn read_state_history(&self, store: &dyn Store) -> Result<StateHistory, Problem> {
        let (environment, stack) = (self.environment, &self.stack.stack);
        let mut history = self.read_recorded_history(store)?;
        let resolve = |uri: &str| graph::resolve_state_uri(&environment.root, uri);
        let here = self.state_place().map(|place| resolve(&place.uri));
        // If the last apply used this place, the other places only have outdated copies.
        if history.was_applied && history.former.iter().any(|former| Some(resolve(&former.place.uri)) == here) {
            return Ok(StateHistory { former: Vec::new(), ..history });
        }
        // The key of a stack changes when it gets a workspace or instances.
        for known in store.known_stacks(&environment.repo)? {
            if known.removed.is_some() && stack_key::split_key(&known.key).0 == stack.path {
                let former = StateHistory::read(store, &environment.repo, &known.key)?.former.into_iter();
                history
                    .former
                    .extend(former.filter(|one| graph::find_stack_of_state(self.graph, &one.place.uri).is_none()));
            }
        }
        if environment.job.is_none() && environment.sha.is_some() {
            GitRepository::containing(&environment.root).complete_history();
        }
        history.former.extend(self.list_places_in_git());

        // The store knows no heirs.
        let pairs = history.former.iter().rev().filter_map(|former| Some((former.key.clone(), former.heir.clone()?)));
        let heirs: BTreeMap<String, String> = pairs.collect_map();
        history.former.iter_mut().for_each(|former| former.heir = heirs.get(&former.key).cloned());

        let mut seen: BTreeSet<String> = here.into_iter().collect();
        history.former.retain(|former| seen.insert(resolve(&former.place.uri)));
        history.former.order_by_key(|former| (former.key != stack.key, !former.belongs_to(&stack.key)));
        Ok(history)
    }

    /// The newer stacks to which this removed stack may have been renamed.
    pub(in crate::stacks) fn list_possible_heirs(&self) -> PossibleHeirs {
        // The graph of the run also has the other removed stacks.
        let mut graph = self.graph.clone();
        let is_present =
            |other: &Stack| self.environment.root.join(other.layer.as_ref().unwrap_or(&other.path)).exists();
        graph.stacks.retain(|other| other.key != self.stack.key() && is_present(other));

        let mut heirs = PossibleHeirs::default();
        for stack in
            graph.stacks.iter().filter_map(|other| TerraformStack::for_reading(self.environment, &graph, other).ok())
        {
            let places = TerraformSession { graph: &graph, stack: &stack, ..*self }.list_places_in_git();
            places
                .iter()
                .filter(|former| former.key == self.stack.key())
                .for_each(|former| heirs.add(former, stack.key()));
        }
        heirs
    }

    /// The commit at which HEAD has left the base revision.
    pub(in crate::stacks) fn find_base_commit(&self, git: &GitRepository) -> Option<String> {
        let find = || {
            let base = self.environment.base.clone().or_else(|| git.refs().ok()??.main)?;
            Some(git.revision(&format!("{base}...HEAD")).ok()?.commit().to_owned())
        };
        self.environment.revisions.base.get_or_init(find).clone()
    }

    /// The other places of the state in the base revision, and in earlier commits that have the folder of the stack.
    pub(in crate::stacks) fn list_places_in_git(&self) -> Vec<FormerState> {
        let (environment, stack) = (self.environment, &self.stack.stack);
        let Some((head, git)) = environment.sha.as_ref().zip(GitRepository::find(&environment.root).ok()) else {
            return Vec::new();
        };
        let base = self.find_base_commit(&git);

        let mut earlier = self.list_earlier_commits(&git, head, RECENT_CHANGES).into_iter();
        let (mut found, mut has_folder) = (Vec::new(), true);
        while let Some(commit) = earlier.next().filter(|_| has_folder) {
            let Some(old) = scan_commit(self.environment, &git, &commit) else { continue };
            has_folder = old.stacks.iter().any(|one| one.path == stack.path);
            found.extend(self.list_places_in(&old, &commit).into_iter().map(|former| {
                let was_in_use = base.as_ref().is_some_and(|base| git.contains_commit(base, &commit).unwrap_or(false));
                FormerState { was_in_use, ..former }
            }));
        }
        let in_base =
            base.and_then(|base| Some(self.list_places_in(&*scan_commit(self.environment, &git, &base)?, &base)));
        in_base.into_iter().flatten().chain(found).collect()
    }

    /// `head`, and the commits before the latest `count` changes of the stack's files.
    pub(in crate::stacks) fn list_earlier_commits(&self, git: &GitRepository, head: &str, count: usize) -> Vec<String> {
        let stack = &self.stack.stack;
        let backend_files = stack.config.backend_config.iter().filter(|entry| !entry.contains('=')).cloned();
        let variable_files =
            stack.config.var_files.iter().filter_map(|file| stack_key::resolve_path(&stack.path, file));
        // git refuses all paths if one is outside the repository.
        let shared_files = variable_files.chain(stack.watch_paths.clone()).filter(|path| !path.starts_with("../"));
        let paths = Vec::from_iter(
            [stack.path.clone(), ROOT_FILE.to_owned()].into_iter().chain(backend_files).chain(shared_files),
        );

        std::iter::once(head.to_owned()).chain(git.before_changes(head, &paths, count).unwrap_or_default()).collect()
    }

    fn list_places_in(&self, old: &Graph, commit: &str) -> Vec<FormerState> {
        let origin = format!("in commit {}", commit.get(..12).unwrap_or(commit));
        graph::FormerStates::new(old, self.graph).list(&self.stack.stack, &origin)
    }
}

/// The graph of the tree in a commit; `None` if it cannot be scanned.
pub(in crate::stacks) fn scan_commit(
    environment: &StackEnvironment,
    git: &GitRepository,
    commit: &str,
) -> Option<Arc<Graph>> {
    let scan = || {
        let tree: Arc<dyn FileTree> = Arc::new(git.revision(commit).ok()?);
        let (options, outer) = (&environment.layers.options, &environment.backend_config);
        graph::scan_revision(&tree, &environment.repo, &environment.root, options, outer).ok().map(Arc::new)
    };
    let mut graphs = environment.revisions.graphs.lock();
    graphs.entry(commit.to_owned()).or_insert_with(scan).clone()
}
