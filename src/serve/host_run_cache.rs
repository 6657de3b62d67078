//! Caches what the lists need of the runs over nodes. The record of a run that has ended no longer changes, so it is read once.

use parking_lot::Mutex;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::Hash;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{OrderBy, Problem, parallel_map::parallel_map_in_chunks};
use suil_hosts::run::record::run_history::{HostRunState, RecordedOutcome, RunSummary};
use suil_hosts::run::{RunHistory, RunMode, RunRecord};

/// The number of newest runs that are shown.
const RUNS: usize = 1000;

pub struct CachedHostRun {
    pub run: RunRecord,
    pub head: Result<RunSummary, Problem>,
    /// True for an apply that has begun its work.
    pub is_apply: bool,
    /// The runs that this undo has taken back, each with a node.
    pub undone_runs: Vec<(String, String)>,
    /// By name. Names and equal results are shared, since there may be millions.
    outcomes: Vec<(Arc<str>, Arc<RecordedOutcome>)>,
    /// The size of its events when it was read.
    events_size: u64,
}

impl CachedHostRun {
    pub fn find_outcome(&self, node: &str) -> Option<&Arc<RecordedOutcome>> {
        let position = self.outcomes.binary_search_by(|(name, _)| (**name).cmp(node)).ok()?;
        self.outcomes.get(position).map(|(_, outcome)| outcome)
    }

    pub fn has_state(&self, state: HostRunState) -> bool {
        self.head.as_ref().is_ok_and(|head| head.state == state)
    }

    pub fn has_mode(&self, mode: RunMode) -> bool {
        self.head.as_ref().is_ok_and(|head| head.mode == mode.as_str())
    }

    /// The modules of `--module`; none for a run of all modules.
    pub fn list_selected_modules(&self) -> BTreeSet<String> {
        let selection = self.head.as_ref().ok().and_then(|head| head.about.get("selection"));
        let modules = selection.into_iter().flat_map(|selection| selection.get_list("modules"));
        modules.filter_map(|module| module.as_str()).map(str::to_owned).collect()
    }

    /// On a file system without locks, a run that is at work looks unfinished, but its events grow.
    fn is_current(&self) -> bool {
        self.has_state(HostRunState::Ended)
            || self.has_state(HostRunState::Unfinished) && measure_events(&self.run) == self.events_size
    }
}

fn measure_events(run: &RunRecord) -> u64 {
    run.path().join("events.jsonl").metadata().map_or(0, |found| found.len())
}

#[derive(Default)]
pub struct HostRunCache {
    by_id: Mutex<HashMap<String, Arc<CachedHostRun>>>,
    node_names: Mutex<HashSet<Arc<str>>>,
}

impl HostRunCache {
    /// Returns the runs of the workspace, the newest first.
    pub fn read_runs(&self, root: &Path) -> Result<Vec<Arc<CachedHostRun>>, Problem> {
        let history = RunHistory::open(root)?;

        // Frequent plans must not push a failed apply out of sight.
        let (newest, older) = history.all().split_at(RUNS.min(history.all().len()));
        let applies =
            if older.is_empty() { Default::default() } else { history.list_last_applies().unwrap_or_default() };
        let apply_ids: HashSet<&str> = applies.values().map(|apply| apply.run.id.as_str()).collect();
        let needed = Vec::from_iter(newest.iter().chain(older.iter().filter(|run| apply_ids.contains(&*run.id))));

        let mut by_id = self.by_id.lock();
        let runs = parallel_map_in_chunks(&needed, |run| match by_id.get(&run.id) {
            Some(cached) if cached.is_current() => cached.clone(),
            _ => Arc::new(self.read_run(run)),
        });
        *by_id = runs.iter().map(|cached| (cached.run.id.clone(), cached.clone())).collect();
        Ok(runs)
    }

    fn read_run(&self, run: &RunRecord) -> CachedHostRun {
        let (events_size, head) = (measure_events(run), run.summary());
        let is_undo = head.as_ref().is_ok_and(|head| head.mode == RunMode::Undo.as_str());
        let undone_runs = if is_undo { run.list_undone_runs().unwrap_or_default() } else { Vec::new() };

        // The page of the run says what is wrong with a broken record.
        let found = run.current_outcomes().unwrap_or_default();
        let (mut names, mut results) = (self.node_names.lock(), HashSet::new());
        let share_both =
            |(node, outcome): (String, _)| (share(&mut names, node.into()), share(&mut results, Arc::new(outcome)));
        let mut outcomes = Vec::from_iter(found.into_iter().map(share_both));
        drop(names);
        outcomes.order_by(|(one, _), (other, _)| one.cmp(other));

        let is_apply = run.was_applied().unwrap_or(false);
        CachedHostRun { run: run.clone(), head, is_apply, undone_runs, outcomes, events_size }
    }
}

/// Returns the equal value among `known`, which gets `value` if it has none.
fn share<T: Hash + Eq + ?Sized>(known: &mut HashSet<Arc<T>>, value: Arc<T>) -> Arc<T> {
    known.get(&value).cloned().unwrap_or_else(|| {
        known.insert(value.clone());
        value
    })
}
