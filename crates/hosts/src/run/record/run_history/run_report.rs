//! The report of a recorded run: the plan, the result of each operation, and the result of each node.

use super::RunRecord;
use super::recorded_outcome::{RecordedOutcome, get_text, get_texts, to_number};
use super::run_summary::{HostRunState, RunSummary};
use crate::run::NodeHealth;
use crate::run::record::plan_details::DetailLines;
use serde::{Serialize, Serializer};
use std::collections::{HashMap, HashSet};
use suil_base::core::{OrderBy, PlainValue, Problem, clock};

/// The report of a run, for `suil runs show` and other outputs.
#[derive(Clone, PartialEq, Debug)]
pub struct RunReport {
    pub head: RunSummary,
    /// When it began: `2026-11-30T02:54:46Z`.
    pub started: String,
    /// The problems of `head` with all their lines.
    pub errors: Vec<RecordedProblem>,
    /// In the order of the catalogue.
    pub nodes: Vec<NodeReport>,
}

impl RunReport {
    /// Adds the report of the next round, which has the final results of the nodes. Operations of earlier rounds come
    /// first, but their ids are after those of the last round.
    #[must_use]
    pub fn merge_next(self, mut next: RunReport) -> RunReport {
        for mut before in self.nodes {
            match next.nodes.iter_mut().find(|node| node.node == before.node) {
                Some(node) => {
                    let own = node.steps.len();
                    before.steps.iter_mut().for_each(|step| step.id += own);
                    before.steps.append(&mut node.steps);
                    node.steps = before.steps;
                }
                None => next.nodes.push(before),
            }
        }
        next.nodes.order_by(|a, b| a.node.cmp(&b.node));
        next
    }
}

/// The report of one node.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct NodeReport {
    pub node: String,
    /// Empty if the node was not reached; so are the modules.
    /// Records of older versions have one role.
    pub roles: Vec<String>,
    pub modules: Vec<String>,
    pub end: RecordedOutcome,
    /// The time from the beginning of its turn to its result. Like the next two, older records lack it.
    pub seconds: Option<f64>,
    /// The health checks that its plan announced.
    pub checks: DetailLines,
    /// The problems of `end` with all their lines.
    pub errors: Vec<RecordedProblem>,
    pub steps: Vec<OperationReport>,
}

/// A problem as the terminal showed it.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct RecordedProblem {
    pub what: String,
    pub place: Option<String>,
    pub notes: Vec<String>,
    pub help: Option<String>,
}

impl RecordedProblem {
    fn from_event(event: &PlainValue) -> RecordedProblem {
        let find_text = |key: &str| event.get(key).and_then(PlainValue::as_str).map(str::to_owned);
        RecordedProblem {
            what: get_text(event, "problem"),
            place: find_text("place"),
            notes: get_texts(event, "notes"),
            help: find_text("help"),
        }
    }
}

/// The report of one operation.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct OperationReport {
    /// Counts from 1 within the node.
    pub id: usize,
    pub module: String,
    pub resource: String,
    pub verb: String,
    pub title: String,
    #[serde(rename = "status")]
    pub fate: OperationStatus,
    pub seconds: Option<f64>,
    /// The problem in one line.
    pub problem: Option<String>,
    /// The output of the node.
    pub output: String,
    /// `diff` of the plan: attributes before and after, with digests of contents.
    pub diff: PlainValue,
    /// The masked diff of its content, and its notes. `None` in an older record, and past the limit of size.
    pub details: Option<DetailLines>,
    pub triggered_by: Vec<String>,
    /// `file:line:column` of the declaration.
    pub place: Option<String>,
}

/// The result of an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum OperationStatus {
    Done,
    /// It succeeded, and was undone after another one failed.
    Undone,
    Failed,
    /// It began, and its result is unknown, or the node may have undone it.
    InDoubt,
    #[default]
    NotPerformed,
    /// From a dry run or a run that the user declined, or still to come.
    Planned,
    Running,
}

impl OperationStatus {
    pub fn as_str(self) -> &'static str {
        match self {
            OperationStatus::Done => "done",
            OperationStatus::Undone => "undone",
            OperationStatus::Failed => "failed",
            OperationStatus::InDoubt => "in doubt",
            OperationStatus::NotPerformed => "not performed",
            OperationStatus::Planned => "planned",
            OperationStatus::Running => "running",
        }
    }
}

impl Serialize for OperationStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl RunRecord {
    /// Reads the whole record.
    pub fn report(&self) -> Result<RunReport, Problem> {
        let head = self.summary()?;
        let (plan, ends, events) = (self.plan()?, self.current_outcomes()?, self.events()?);
        let details = self.details()?;
        let told = OperationEvents::from_events(&events);
        let planned =
            plan.as_ref().and_then(|plan| plan.get("nodes")).and_then(PlainValue::as_list).unwrap_or_default();
        let mut by_node: HashMap<String, &PlainValue> =
            planned.iter().map(|node| (get_text(node, "node"), node)).collect();
        let mut nodes = Vec::new();
        for (node, end) in ends {
            let operations =
                by_node.remove(&node).and_then(|plan| plan.get("operations")).and_then(PlainValue::as_list);
            let mut steps: Vec<OperationReport> =
                operations.unwrap_or_default().iter().map(|op| told.to_report(&node, op, &end)).collect();
            told.doubt_unproven(&node, &mut steps);
            for (position, step) in steps.iter_mut().enumerate() {
                step.details = details.find_operation(&node, position);
            }

            let (seconds, errors) =
                (told.seconds.get(node.as_str()).copied(), told.list_problems(Some(&node), &end.problems));
            let checks = details.find_checks(&node).unwrap_or_default();
            nodes.push(NodeReport { node, end, seconds, checks, errors, steps, ..NodeReport::default() });
        }
        if head.state == HostRunState::Configs {
            nodes.extend(self.nodes()?.into_iter().map(|node| NodeReport { node, ..NodeReport::default() }));
        }
        for node in &mut nodes {
            let entry = self.entry(&node.node)?.unwrap_or_default();
            node.roles = match entry.get("roles") {
                Some(_) => get_texts(&entry, "roles"),
                None => Some(get_text(&entry, "role")).filter(|role| !role.is_empty()).into_iter().collect(),
            };
            node.modules = get_texts(&entry, "modules");
        }
        let errors = told.list_problems(None, &head.problems);
        Ok(RunReport { head, errors, started: clock::format_timestamp(self.started()), nodes })
    }
}

/// The events of operations, by node and id.
#[derive(Default)]
struct OperationEvents<'a> {
    ended: HashMap<(&'a str, i64), &'a PlainValue>,
    /// For each node, the last operation that it may have started.
    begun: HashMap<&'a str, i64>,
    started: HashSet<(&'a str, i64)>,
    undone: HashSet<(&'a str, i64)>,
    seconds: HashMap<&'a str, f64>,
    /// By node; `None` for the whole run.
    problems: HashMap<Option<&'a str>, Vec<&'a PlainValue>>,
    /// The events that name the operations which a node may undo by itself.
    unproven: HashMap<&'a str, Vec<&'a PlainValue>>,
}

impl<'a> OperationEvents<'a> {
    fn from_events(events: &'a [PlainValue]) -> OperationEvents<'a> {
        let mut told = OperationEvents::default();
        for event in events {
            let word = |key: &str| event.get(key).and_then(PlainValue::as_str);
            if word("event") == Some("problem") {
                told.problems.entry(word("node")).or_default().push(event);
            }

            let Some(node) = word("node") else { continue };
            match word("event") {
                Some("undone") => {
                    let ids = event.get_list("operations");
                    told.undone.extend(ids.iter().filter_map(PlainValue::as_int).map(|id| (node, id)));
                }
                Some("finished") => {
                    told.seconds.extend(event.get("seconds").and_then(to_number).map(|took| (node, took)))
                }
                _ => {}
            }

            let Some(id) = event.get("operation").and_then(PlainValue::as_int) else { continue };
            match word("event") {
                Some("starting") => {
                    told.started.insert((node, id));
                    told.begun.entry(node).and_modify(|last| *last = id.max(*last)).or_insert(id);
                }
                Some("sent") => drop(told.begun.insert(node, id)),
                Some("ended") => drop(told.ended.insert((node, id), event)),
                Some("unproven") => told.unproven.entry(node).or_default().push(event),
                _ => {}
            }
        }
        told
    }

    /// A problem without an event has only its first line.
    fn list_problems(&self, node: Option<&str>, first_lines: &[String]) -> Vec<RecordedProblem> {
        let complete = |what: &String| {
            let mut events = self.problems.get(&node).into_iter().flatten();
            match events.rfind(|event| get_text(event, "problem") == *what) {
                Some(event) => RecordedProblem::from_event(event),
                None => RecordedProblem { what: what.clone(), ..RecordedProblem::default() },
            }
        };
        first_lines.iter().map(complete).collect()
    }

    /// An operation that is done is still in doubt if the node may have undone it after it lost suil.
    fn doubt_unproven(&self, node: &str, steps: &mut [OperationReport]) {
        let read_id = |id: &PlainValue| usize::try_from(id.as_int()?).ok();
        let open: HashSet<usize> =
            steps.iter().filter(|step| step.fate == OperationStatus::InDoubt).map(|step| step.id).collect();
        let events = self.unproven.get(node).into_iter().flatten();
        let events =
            events.filter(|event| event.get("operation").and_then(read_id).is_some_and(|id| open.contains(&id)));
        let unproven: HashSet<usize> =
            events.filter_map(|event| event.get("operations")?.as_list()).flatten().filter_map(read_id).collect();
        for step in steps.iter_mut().filter(|step| step.fate == OperationStatus::Done && unproven.contains(&step.id)) {
            step.fate = OperationStatus::InDoubt;
        }
    }

    fn to_report(&self, node: &str, operation: &PlainValue, end: &RecordedOutcome) -> OperationReport {
        let id = operation.get("id").and_then(PlainValue::as_int).unwrap_or(0);
        let ended = self.ended.get(&(node, id)).copied();
        let problem = ended.and_then(|event| event.get("problem")).and_then(PlainValue::as_str);
        let may_have_begun = self.begun.get(node).is_some_and(|last| id <= *last);
        let fate = match (ended, problem) {
            (Some(_), None) if self.undone.contains(&(node, id)) => OperationStatus::Undone,
            (Some(_), None) => OperationStatus::Done,
            (Some(_), Some(_)) if end.outcome == "in doubt" => OperationStatus::InDoubt,
            (Some(_), Some(_)) => OperationStatus::Failed,
            (None, _) if end.is_open() && self.started.contains(&(node, id)) => OperationStatus::Running,
            (None, _) if end.is_open() => OperationStatus::Planned,
            (None, _) if may_have_begun && end.outcome == "in doubt" => OperationStatus::InDoubt,
            // Its event could not be written.
            (None, _) if usize::try_from(id).is_ok_and(|id| id <= end.operations) => OperationStatus::Done,
            (None, _) if may_have_begun => OperationStatus::InDoubt,
            (None, _) if end.outcome == "planned" => OperationStatus::Planned,
            (None, _) => OperationStatus::NotPerformed,
        };
        OperationReport {
            id: usize::try_from(id).unwrap_or(0),
            module: get_text(operation, "module"),
            resource: get_text(operation, "resource"),
            verb: get_text(operation, "verb"),
            title: get_text(operation, "title"),
            fate,
            seconds: ended.and_then(|event| event.get("seconds")).and_then(to_number),
            problem: problem.map(str::to_owned),
            output: ended.map(|event| get_text(event, "output")).unwrap_or_default(),
            diff: operation.get("diff").cloned().unwrap_or_default(),
            details: None,
            triggered_by: get_texts(operation, "triggered_by"),
            place: operation.get("place").and_then(PlainValue::as_str).map(str::to_owned),
        }
    }
}

impl NodeReport {
    /// The problems that do not belong to an operation: of the connection, of the check.
    pub fn other_problems(&self) -> impl Iterator<Item = &str> {
        let known = |problem: &&String| !self.steps.iter().any(|step| step.problem.as_ref() == Some(*problem));
        self.end.problems.iter().filter(known).map(String::as_str)
    }

    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("node", PlainValue::from(&self.node)),
            ("role", PlainValue::from(self.roles.first().map(String::as_str))),
            ("roles", self.roles.iter().map(PlainValue::from).collect()),
            ("modules", self.modules.iter().map(PlainValue::from).collect()),
            ("outcome", PlainValue::from(Some(self.end.outcome.as_str()).filter(|outcome| !outcome.is_empty()))),
            ("performed", PlainValue::from(self.end.operations)),
            ("planned", PlainValue::from(self.end.planned)),
            ("problems", self.end.problems.iter().map(PlainValue::from).collect()),
            ("errors", PlainValue::from_serialize(&self.errors)),
            ("health", PlainValue::from(self.end.health.map(NodeHealth::as_str))),
            ("checks", self.checks.iter().map(|line| PlainValue::from(&line.text)).collect()),
            ("seconds", PlainValue::from(self.seconds)),
            ("operations", PlainValue::from_serialize(&self.steps)),
        ])
    }
}

impl RunReport {
    /// Keeps the nodes for which `is` returns true.
    pub fn retain_nodes(&mut self, is: impl Fn(&str) -> bool) {
        self.nodes.retain(|node| is(&node.node));
    }

    /// `{run: {…}, nodes: [{node, outcome, operations, …}]}`.
    pub fn to_plain_value(&self, run: &RunRecord) -> PlainValue {
        PlainValue::from_iter([
            ("run", self.head.to_plain_value(run)),
            ("errors", PlainValue::from_serialize(&self.errors)),
            ("nodes", self.nodes.iter().map(NodeReport::to_plain_value).collect()),
        ])
    }
}
