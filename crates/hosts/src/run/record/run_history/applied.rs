//! Finds the nodes that their newest runs did not finish, and the run that a plain undo means.

use super::recorded_outcome::{get_text, get_texts};
use super::{RecordedOutcome, RunHistory, RunRecord};
use crate::plan::undo::StoppedRun;
use crate::run::RunMode;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind};
use std::path::Path;
use suil_base::core::Problem;

/// The newest run that began to apply a plan with some node.
pub struct LastApply<'a> {
    pub run: &'a RunRecord,
    pub has_failed: bool,
}

const INTERRUPTED_EXIT: i64 = 130;

impl RunRecord {
    /// True for a `suil run` and a `suil undo`. Its record has no configs.
    pub fn is_command(&self) -> Result<bool, Problem> {
        let mode = self.metadata()?.map(|about| get_text(&about, "mode"));
        Ok([RunMode::Command, RunMode::Undo].iter().any(|own| mode.as_deref() == Some(own.as_str())))
    }

    /// The ids of the records that `suil runs merge` has joined into this one.
    pub fn list_merged_runs(&self) -> Result<Vec<String>, Problem> {
        Ok(get_texts(&self.metadata()?.unwrap_or_default(), "merged"))
    }

    /// The ids of the earlier rounds of its command that have changed nodes.
    pub fn list_earlier_rounds(&self) -> Result<Vec<String>, Problem> {
        Ok(get_texts(&self.metadata()?.unwrap_or_default(), "earlier_rounds"))
    }

    /// True if the run applied its plan. A dry run, a run that the user declined and a refused plan did not.
    pub fn was_applied(&self) -> Result<bool, Problem> {
        let fail = |error: &std::io::Error| Problem::io("read", Path::new(&self.display_path("events.jsonl")), error);
        let events = match File::open(self.path.join("events.jsonl")) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            opened => BufReader::new(opened.map_err(|error| fail(&error))?),
        };

        // The event is among the first of very many. Within a JSON string, the quotes would be escaped.
        for line in events.split(b'\n') {
            if String::from_utf8_lossy(&line.map_err(|error| fail(&error))?).contains(r#""event":"applying""#) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Each run that this undo has taken back, with the node.
    pub fn list_undone_runs(&self) -> Result<Vec<(String, String)>, Problem> {
        let done: BTreeSet<String> =
            self.outcomes()?.into_iter().filter(|(_, outcome)| outcome.is_done()).map(|(node, _)| node).collect();

        let plan = self.plan()?.unwrap_or_default();
        let nodes = plan.get_list("nodes").iter();
        let planned = nodes.filter_map(|node| Some((get_text(node.get("undo")?, "run"), get_text(node, "node"))));
        Ok(planned.filter(|(_, node)| done.contains(node)).collect())
    }
}

impl RunHistory {
    /// Returns the last apply that was to change nodes, if it was stopped, and nothing was undone since.
    pub fn find_stopped_run(&self) -> Result<Option<StoppedRun>, Problem> {
        for run in self.all() {
            let summary = run.summary()?;
            if summary.mode == RunMode::Undo.as_str() && !run.list_undone_runs()?.is_empty() {
                return Ok(None);
            }

            let was_killed = summary.state == super::HostRunState::Unfinished;
            if summary.mode != RunMode::Apply.as_str() || !was_killed && !run.was_applied()? {
                continue;
            }
            if !was_killed && summary.exit != Some(INTERRUPTED_EXIT) {
                return Ok(None);
            }

            let planned = run.outcomes()?.into_iter().filter(|(_, outcome)| outcome.planned > 0);
            let nodes: BTreeSet<String> = planned.map(|(node, _)| node).collect();
            if !nodes.is_empty() {
                return Ok(Some(StoppedRun { id: run.id.clone(), started: run.started().timestamp(), nodes }));
            }
        }
        Ok(None)
    }

    /// The newest apply that may have changed a node, and that no undo from this clone has taken back.
    pub fn find_newest_change(&self) -> Result<Option<&RunRecord>, Problem> {
        let mut undone = BTreeSet::new();
        for run in self.all() {
            if run.is_command()? {
                undone.extend(run.list_undone_runs()?);
            } else if run.was_applied()? {
                let outcomes = run.outcomes()?.into_iter();
                let mut changed = outcomes.filter(|(_, outcome)| outcome.may_have_changed() && outcome.planned > 0);
                if changed.any(|(node, _)| !undone.contains(&(run.id.clone(), node))) {
                    return Ok(Some(run));
                }
            }
        }
        Ok(None)
    }

    /// The id of each later undo of `run`, with the nodes on which it has taken that run back. Broken records are skipped.
    pub fn list_undos(&self, run: &RunRecord) -> Vec<(String, Vec<String>)> {
        let later = self.all().iter().take_while(|later| *later != run);
        let describe = |undo: &RunRecord| {
            let undone = undo.list_undone_runs().ok()?.into_iter().filter(|(id, _)| *id == run.id);
            let nodes = Vec::from_iter(undone.map(|(_, node)| node));
            (!nodes.is_empty()).then(|| (undo.id.clone(), nodes))
        };
        later.filter(|later| later.is_command().unwrap_or(false)).filter_map(describe).collect()
    }

    /// The newest run that applied its plan.
    pub fn last_applied(&self) -> Result<Option<&RunRecord>, Problem> {
        for run in self.all() {
            if run.was_applied()? {
                return Ok(Some(run));
            }
        }
        Ok(None)
    }

    /// The newest apply of each node, as far back as any has failed. Older records that cannot be read are skipped.
    pub fn list_last_applies(&self) -> Result<BTreeMap<String, LastApply<'_>>, Problem> {
        let (last, mut applies) = (self.last_applied()?, BTreeMap::new());
        let has_failures = |run: &RunRecord| run.summary().is_ok_and(|summary| summary.may_have_failures());
        let needed = self.all().iter().rposition(|run| Some(run) == last || has_failures(run)).map_or(0, |at| at + 1);
        for run in self.all().iter().take(needed).filter(|run| run.was_applied().unwrap_or(false)) {
            let outcomes = if Some(run) == last { run.outcomes()? } else { run.outcomes().unwrap_or_default() };
            let is_running = run.is_running();
            for (node, outcome) in outcomes {
                applies.entry(node).or_insert(LastApply { run, has_failed: !outcome.is_done() && !is_running });
            }
        }
        Ok(applies)
    }
}

impl RecordedOutcome {
    pub fn may_have_changed(&self) -> bool {
        !["nothing to do", "planned", "waiting", "not reached"].contains(&self.outcome.as_str())
    }

    /// True if the node has the desired state after the run.
    pub fn is_done(&self) -> bool {
        matches!(self.outcome.as_str(), "done" | "nothing to do")
    }
}
