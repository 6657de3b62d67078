//! Caches the nodes of the workspace, and the runs over them.

use super::ttl_cache::TtlCache;
use crate::commands::workspace::describe_node;
use crate::project::CliContext;
use chrono::{DateTime, Utc};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{PlainValue, Problem, Problems};
use suil_hosts::catalogue::{NodeRow, Workspace};
use suil_hosts::run::record::facts_folder::find_last_read;
use suil_hosts::run::record::run_history::{HostRunState, RecordedOutcome, RunSummary};
use suil_hosts::run::{RunHistory, RunMode, RunRecord};

/// How long the data is used.
const FRESH: Duration = Duration::from_secs(5);
/// The number of newest runs in which the last run of a node is searched for.
const RUNS: usize = 500;

/// A run as it was last read. The record of a run that has ended no longer changes, so it is read only once.
#[derive(Clone)]
pub struct CachedHostRun {
    pub run: RunRecord,
    pub head: Result<RunSummary, Problem>,
    pub ends: Vec<(String, RecordedOutcome)>,
    /// True for an apply or an undo that has begun its work. A plan or a `suil run` repairs no failed apply.
    decides_state: bool,
}

/// A node with its facts' age and its last run.
pub struct NodeOverview {
    pub row: NodeRow,
    /// When its facts were last read.
    pub facts: Option<DateTime<Utc>>,
    /// The newest run with this node: its index in [`HostSnapshot::runs`], and the node's result.
    pub last: Option<(usize, RecordedOutcome)>,
    /// The same for its last apply if that has failed, or else for its newest run if that has failed.
    pub failure: Option<(usize, RecordedOutcome)>,
}

/// The cached data.
pub struct HostSnapshot {
    /// By name.
    pub nodes: Vec<NodeOverview>,
    /// The newest first.
    pub runs: Vec<Arc<CachedHostRun>>,
}

pub struct HostCache {
    root: PathBuf,
    context: CliContext,
    last: TtlCache<HostSnapshot>,
    ended: Mutex<HashMap<String, Arc<CachedHostRun>>>,
}

impl HostCache {
    pub fn new(root: PathBuf, context: CliContext) -> HostCache {
        HostCache { root, context, last: TtlCache::new(FRESH), ended: Mutex::default() }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The nodes and their runs.
    pub fn snapshot(&self) -> Result<Arc<HostSnapshot>, Problems> {
        self.last.get(|| self.read_snapshot())
    }

    /// The modules of a node, with their data and resources. They are not cached.
    pub fn describe_modules(&self, node: &str) -> Result<PlainValue, Problems> {
        describe_node::describe_modules(&self.context.load_workspace_without_keys()?, node)
    }

    fn read_snapshot(&self) -> Result<HostSnapshot, Problems> {
        let rows = Workspace::open(&self.root)?.nodes()?;
        let history = RunHistory::open(&self.root)?;

        // Frequent plans must not push a failed apply out of sight.
        let older = if history.all().len() > RUNS {
            history.list_last_applies().unwrap_or_default()
        } else {
            Default::default()
        };
        let is_needed = |(at, run): &(usize, &RunRecord)| *at < RUNS || older.values().any(|apply| apply.run == *run);
        let runs: Vec<_> =
            history.all().iter().enumerate().filter(is_needed).map(|(_, run)| self.read_run(run)).collect();

        let (mut newest, mut applied) = (HashMap::new(), HashMap::new());
        for (number, past) in runs.iter().enumerate() {
            for (node, end) in &past.ends {
                newest.entry(node).or_insert((number, end));
                if past.decides_state {
                    applied.entry(node).or_insert((number, end));
                }
            }
        }

        let line = |row: NodeRow| {
            let [apply, last] =
                [&applied, &newest].map(|runs| runs.get(&row.name).map(|(number, end)| (*number, (*end).clone())));
            let failure =
                apply.filter(|(_, end)| !end.is_done()).or_else(|| last.clone().filter(|(_, end)| end.is_failure()));
            NodeOverview { facts: find_last_read(&self.root, &row.name), last, failure, row }
        };
        let nodes = rows.into_iter().map(line).collect();
        let known: std::collections::HashSet<&str> = runs.iter().map(|past| past.run.id.as_str()).collect();
        self.ended.lock().retain(|id, _| known.contains(id.as_str()));
        Ok(HostSnapshot { nodes, runs })
    }

    fn read_run(&self, run: &RunRecord) -> Arc<CachedHostRun> {
        let mut ended = self.ended.lock();
        if let Some(past) = ended.get(&run.id) {
            return past.clone();
        }

        let head = run.summary();
        let decides_state =
            head.as_ref().is_ok_and(|head| head.mode != RunMode::Command.as_str() && head.state != HostRunState::Going)
                && run.was_applied().unwrap_or(false);
        let past =
            Arc::new(CachedHostRun { run: run.clone(), head, ends: run.outcomes().unwrap_or_default(), decides_state });
        if past.head.as_ref().is_ok_and(|head| head.state == HostRunState::Ended) {
            ended.insert(run.id.clone(), past.clone());
        }
        past
    }
}
