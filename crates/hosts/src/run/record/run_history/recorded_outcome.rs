//! The results of the nodes in a recorded run.

use crate::run::node_outcome::{NodeHealth, OUTCOME_NAMES};
use crate::run::observer::DOWNLOADING;
use std::collections::HashMap;
use suil_base::core::PlainValue;

/// `summary.yaml`.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct RunSummaryFile {
    /// `2026-11-30T02:54:46Z`.
    pub ended: String,
    /// The duration of the run; like `exit`, `None` in an older record.
    pub seconds: Option<f64>,
    pub exit: Option<i64>,
    /// In the order of the catalogue.
    pub nodes: Vec<(String, RecordedOutcome)>,
}

/// The result of one node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct RecordedOutcome {
    /// One of [`OUTCOME_NAMES`], or `running`.
    pub outcome: String,
    /// The number of performed operations.
    pub operations: usize,
    pub planned: usize,
    pub problems: Vec<String>,
    /// `None` if nothing has checked the node.
    pub health: Option<NodeHealth>,
    /// True if the run did not record the result, so the last problem was concluded from its events.
    pub(super) is_derived: bool,
}

impl RecordedOutcome {
    /// Says that the result is unknown because events are missing, unless it was recorded.
    pub(super) fn forget_missing_events(&mut self) {
        if self.is_derived {
            self.problems.pop();
            self.problems.push("how it ended could not be recorded".to_owned());
            self.outcome = "in doubt".to_owned();
        }
    }

    /// This result after an earlier round of the same run, whose operations count as well.
    pub(crate) fn with_earlier(mut self, earlier: &RecordedOutcome) -> RecordedOutcome {
        if self.outcome == "nothing to do" && earlier.outcome == "done" {
            self.outcome.clone_from(&earlier.outcome);
        }
        let (operations, planned) =
            (self.operations.saturating_add(earlier.operations), self.planned.saturating_add(earlier.planned));
        RecordedOutcome { operations, planned, ..self }
    }

    /// `{outcome, operations, planned, problems}`, and `health` if the node was checked.
    pub(crate) fn to_plain_value(&self) -> PlainValue {
        let mut outcome = PlainValue::from_iter([
            ("outcome", PlainValue::from(&self.outcome)),
            ("operations", PlainValue::from(self.operations)),
            ("planned", PlainValue::from(self.planned)),
            ("problems", self.problems.iter().map(PlainValue::from).collect()),
        ]);
        if let Some(health) = self.health {
            outcome.set("health", health.as_str());
        }
        outcome
    }

    /// True if the node is at work, or waits for its turn or for a later round.
    pub fn is_open(&self) -> bool {
        matches!(self.outcome.as_str(), "running" | "waiting")
    }

    /// True if the run did not reach its goal for the node.
    pub fn is_failure(&self) -> bool {
        matches!(self.outcome.as_str(), "failed" | "in doubt" | "not reached")
    }
}

impl RunSummaryFile {
    pub(super) fn from_plain(summary: &PlainValue) -> Option<RunSummaryFile> {
        let nodes = summary.get("nodes")?.as_map()?;
        Some(RunSummaryFile {
            ended: get_text(summary, "ended"),
            seconds: summary.get("seconds").and_then(to_number),
            exit: summary.get("exit").and_then(PlainValue::as_int),
            nodes: nodes.iter().map(|(node, end)| (node.clone(), parse_outcome(end))).collect(),
        })
    }
}

/// The number of nodes with each result, in the order of [`OUTCOME_NAMES`], without zeros.
pub fn count_outcomes(ends: &[(String, RecordedOutcome)]) -> Vec<(&str, usize)> {
    let of = |word: &&'static str| (*word, ends.iter().filter(|(_, end)| end.outcome == *word).count());
    OUTCOME_NAMES.iter().map(of).filter(|(_, n)| *n > 0).collect()
}

fn parse_outcome(end: &PlainValue) -> RecordedOutcome {
    let count =
        |key: &str| end.get(key).and_then(PlainValue::as_int).and_then(|n| usize::try_from(n).ok()).unwrap_or(0);
    RecordedOutcome {
        outcome: get_text(end, "outcome"),
        operations: count("operations"),
        planned: count("planned"),
        problems: get_texts(end, "problems"),
        health: NodeHealth::parse(&get_text(end, "health")),
        is_derived: false,
    }
}

pub(super) fn get_text(value: &PlainValue, key: &str) -> String {
    value.get(key).and_then(PlainValue::as_str).unwrap_or_default().to_owned()
}

pub(super) fn get_texts(value: &PlainValue, key: &str) -> Vec<String> {
    value.get_list(key).iter().filter_map(PlainValue::as_str).map(str::to_owned).collect()
}

pub(super) fn to_number(value: &PlainValue) -> Option<f64> {
    match value {
        PlainValue::Float(x) => Some(*x),
        PlainValue::Int(n) => Some(*n as f64),
        _ => None,
    }
}

/// The result of each planned node in a run that was killed.
pub(super) fn derive_outcomes(plan: &PlainValue, events: &[PlainValue]) -> Vec<(String, RecordedOutcome)> {
    judge_nodes(plan, events, derive_outcome)
}

/// The progress of each planned node in a run that is at work, or that has not begun to apply its plan.
pub(super) fn derive_progress(
    plan: &PlainValue,
    events: &[PlainValue],
    has_begun: bool,
) -> Vec<(String, RecordedOutcome)> {
    judge_nodes(plan, events, |node, events| {
        let mut end = derive_outcome(node, events);
        if !end.is_derived {
            return end;
        }

        // The last problem says that the run has ended.
        end.problems.pop();
        end.problems.extend(get_texts(node, "problems"));
        let has_work = end.planned > 0 || node.get("unproven_run").is_some();
        let has_turn = events.iter().any(|event| get_text(event, "phase") != DOWNLOADING);
        let word = if has_turn {
            "running"
        } else if !end.problems.is_empty() {
            "not reached"
        } else if !has_work {
            "nothing to do"
        } else if has_begun {
            "waiting"
        } else {
            "planned"
        };
        RecordedOutcome { outcome: word.to_owned(), ..end }
    })
}

/// Calls `judge` with the plan and the events of each node.
fn judge_nodes(
    plan: &PlainValue,
    events: &[PlainValue],
    judge: impl Fn(&PlainValue, &[&PlainValue]) -> RecordedOutcome,
) -> Vec<(String, RecordedOutcome)> {
    let name = |node: &PlainValue| node.get("node").and_then(PlainValue::as_str).map(str::to_owned);
    let mut by_node: HashMap<Option<String>, Vec<&PlainValue>> = HashMap::new();
    events.iter().for_each(|event| by_node.entry(name(event)).or_default().push(event));

    let planned = plan.get_list("nodes").iter().filter_map(|node| {
        let events = by_node.get(&name(node)).map_or(&[][..], Vec::as_slice);
        Some((name(node)?, judge(node, events)))
    });

    let waits = RecordedOutcome { outcome: "waiting".to_owned(), ..RecordedOutcome::default() };
    let waiting = plan.get_list("waiting").iter().filter_map(|node| Some((name(node)?, waits.clone())));
    planned.chain(waiting).collect()
}

fn derive_outcome(node: &PlainValue, events: &[&PlainValue]) -> RecordedOutcome {
    let mut end = RecordedOutcome { planned: node.get_list("operations").len(), ..RecordedOutcome::default() };
    // The operations that have begun, with their titles. Watched services end after later operations.
    let (mut begun, mut told) = (Vec::new(), None);
    let (mut sent, mut answered) = (0, 0);
    for event in events {
        let id = event.get("operation").and_then(PlainValue::as_int).unwrap_or(0);
        match event.get("event").and_then(PlainValue::as_str) {
            Some("starting") => begun.push((id, get_text(event, "title"))),
            Some("sent") => {
                sent = id;
                begun.retain(|(own, _)| *own <= id);
            }
            Some("ended") => {
                answered = answered.max(id);
                begun.retain(|(own, _)| *own != id);
                match event.get("problem").and_then(PlainValue::as_str) {
                    None => end.operations += 1,
                    Some(problem) => end.problems.push(problem.to_owned()),
                }
            }
            Some("finished") => told = event.get("outcome").and_then(PlainValue::as_str),
            _ => {}
        }
    }
    let planned = node.get_list("operations");
    let next = usize::try_from(answered).ok().and_then(|at| planned.get(at)).filter(|_| sent > answered);
    let open = begun.pop().map(|(_, title)| title).or_else(|| next.map(|operation| get_text(operation, "title")));
    end.outcome = match (told, &open) {
        (Some(word), _) => word,
        (None, Some(_)) => "in doubt",
        (None, None) if end.operations == 0 && end.problems.is_empty() => "not reached",
        (None, None) => "failed",
    }
    .to_owned();
    end.is_derived = told.is_none();
    if told.is_none() {
        end.problems.push(match open {
            Some(title) => format!("the run ended in the middle of `{title}`"),
            None => "the run ended before this node did".to_owned(),
        });
    }
    end
}
