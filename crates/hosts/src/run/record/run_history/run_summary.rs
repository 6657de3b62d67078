//! The summary of a run in a list: the user, the command and the results. It is fast even for ten thousand nodes.

use super::RunRecord;
use super::recorded_outcome::{self, get_text, get_texts, to_number};
use crate::run::RunMode;
use suil_base::core::{PlainValue, Problem, clock};

/// The state of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HostRunState {
    Ended,
    /// The run is still going.
    Going,
    /// It was killed, or the machine went down.
    Unfinished,
    /// A record with only configs, from an old suil.
    Configs,
}

impl HostRunState {
    pub fn as_str(self) -> &'static str {
        match self {
            HostRunState::Ended => "ended",
            HostRunState::Going => "going",
            HostRunState::Unfinished => "unfinished",
            HostRunState::Configs => "configs only",
        }
    }
}

/// One run in a list.
#[derive(Clone, PartialEq, Debug)]
pub struct RunSummary {
    pub id: String,
    pub state: HostRunState,
    /// `apply` or `dry run`. Like the next two, it is empty if the record does not contain it.
    pub mode: String,
    pub by: String,
    pub command: String,
    /// The reason that the user gave, or empty.
    pub reason: String,
    /// The whole content of `run.yaml`.
    pub about: PlainValue,
    pub ended: Option<String>,
    pub seconds: Option<f64>,
    pub exit: Option<i64>,
    /// Problems that do not belong to a node, in one line each.
    pub problems: Vec<String>,
    /// The number of nodes with each result, the worst first, without zeros.
    pub counts: OutcomeCounts,
}

/// The number of nodes by result.
type OutcomeCounts = Vec<(String, usize)>;

impl RunRecord {
    /// Reads the summary.
    pub fn summary(&self) -> Result<RunSummary, Problem> {
        let about = self.metadata()?;
        // This is asked first. Otherwise a run that ends right now would look killed.
        let is_running = !self.path.join("summary.yaml").exists() && self.is_running();
        let (figures, counts) = self.read_totals()?;
        let state = match (&figures, &about) {
            (Some(_), _) => HostRunState::Ended,
            (None, _) if is_running => HostRunState::Going,
            (None, None) if !self.path.join("plan.json").exists() => HostRunState::Configs,
            (None, _) => HostRunState::Unfinished,
        };
        let about = about.unwrap_or_else(PlainValue::map);
        let figures = figures.unwrap_or_default();
        Ok(RunSummary {
            id: self.id.clone(),
            state,
            mode: get_text(&about, "mode"),
            by: get_text(&about, "by"),
            command: get_text(&about, "command"),
            reason: get_text(&about, "reason"),
            ended: figures.get("ended").and_then(PlainValue::as_str).map(str::to_owned),
            seconds: figures.get("seconds").and_then(to_number),
            exit: figures.get("exit").and_then(PlainValue::as_int),
            problems: get_texts(&figures, "problems"),
            about,
            counts,
        })
    }

    /// The summary file without its nodes, which come last, and the counts. For an older file, all of it must be read
    /// to count.
    fn read_totals(&self) -> Result<(Option<PlainValue>, OutcomeCounts), Problem> {
        let Some(text) = self.text("summary.yaml")? else { return Ok((None, Vec::new())) };
        if let Some((head, _)) = text.split_once("\nnodes:")
            && let Ok(head) = PlainValue::from_yaml(head)
            && let Some(counts) = head.get("counts").and_then(PlainValue::as_map)
        {
            let counts = counts.iter().filter_map(|(word, n)| Some((word.clone(), usize::try_from(n.as_int()?).ok()?)));
            let counts = counts.filter(|(_, n)| *n > 0).collect();
            return Ok((Some(self.check_version("summary.yaml", head)?), counts));
        }
        let summary = self.summary_file()?.unwrap_or_default();
        let counts = recorded_outcome::count_outcomes(&summary.nodes)
            .into_iter()
            .map(|(word, n)| (word.to_owned(), n))
            .collect();
        Ok((Some(PlainValue::from_iter([("ended", PlainValue::from(summary.ended))])), counts))
    }

    /// True if `is` returns true for a node of the run.
    pub fn has_node(&self, is: impl Fn(&str) -> bool) -> Result<bool, Problem> {
        Ok(self.nodes()?.iter().any(|node| is(node)) || self.outcomes()?.iter().any(|(node, _)| is(node)))
    }
}

impl RunSummary {
    /// False if the run only planned, or if it is known to have finished all of its nodes.
    pub fn may_have_failures(&self) -> bool {
        let is_unfinished =
            |(word, _): &(String, usize)| ["failed", "in doubt", "not reached", "waiting"].contains(&word.as_str());
        self.mode != RunMode::DryRun.as_str()
            && (self.state == HostRunState::Unfinished || self.counts.iter().any(is_unfinished))
    }

    /// The run in one word: the worst result of a node, unless the run as a whole has fared worse.
    pub fn judge(&self) -> &str {
        match (self.state, self.exit) {
            (HostRunState::Going, _) => "running",
            (HostRunState::Unfinished | HostRunState::Configs, _) => self.state.as_str(),
            (HostRunState::Ended, None | Some(0 | 2)) => self.counts.first().map_or("no nodes", |(word, _)| word),
            (HostRunState::Ended, Some(3)) => "refused",
            (HostRunState::Ended, Some(130)) => "stopped",
            (HostRunState::Ended, Some(_)) => "failed",
        }
    }

    /// `{id, state, result, started, mode, by, command, reason, selection, commit, suil, ended, seconds, exit, problems,
    /// counts}`.
    pub fn to_plain_value(&self, run: &RunRecord) -> PlainValue {
        let known = |key: &str| self.about.get(key).cloned().unwrap_or_default();
        let counts: PlainValue = self.counts.iter().map(|(word, n)| (word.clone(), PlainValue::from(*n))).collect();
        PlainValue::from_iter([
            ("id", PlainValue::from(&self.id)),
            ("state", PlainValue::from(self.state.as_str())),
            ("result", PlainValue::from(self.judge())),
            ("started", PlainValue::from(clock::format_timestamp(run.started()))),
            ("mode", known("mode")),
            ("by", known("by")),
            ("command", known("command")),
            ("reason", known("reason")),
            ("selection", known("selection")),
            ("commit", known("commit")),
            ("suil", known("suil")),
            ("ended", PlainValue::from(self.ended.clone())),
            ("seconds", PlainValue::from(self.seconds)),
            ("exit", PlainValue::from(self.exit)),
            ("problems", self.problems.iter().map(PlainValue::from).collect()),
            ("counts", counts),
        ])
    }
}
