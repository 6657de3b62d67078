//! The messages between a job and its server about one stack: the approved plan, and the result.

use super::unsaved_record::UnsavedState;
use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use suil_base::core::Problem;
use suil_terraform::driver::terraform_errors::extract_warnings;
use suil_terraform::stacks::drift::DriftCheck;
use suil_terraform::stacks::{ApprovedPlan, PlanHistory, PlanSummary, StackStatus, StateHistory};
use suil_terraform::store::{
    ChangeCounts, ChangedAddresses, DriftState, OutcomeDetails, PlanOptions, StackOutcome, StackPhase, StackState,
    rows::truncate_text,
};

/// The longest text of a plan that is kept for the comment, in bytes. The comment shows no more.
pub const LONGEST_PLAN: usize = 60_000;

/// The result of a job, as the runner reports it.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct JobResult {
    pub mode: String,
    /// `success`, `failure` or `error`.
    pub status: String,
    pub exit_code: i64,
    pub has_changes: bool,
    pub summary: ResultSummary,
    pub plan_text: Option<String>,
    pub plan_artifact: Option<String>,
    pub error_text: Option<String>,
    pub job_url: Option<String>,
    pub tool: Option<String>,
    pub tool_version: Option<String>,
    pub duration_ms: Option<i64>,
    pub truncated: bool,
    pub unconfirmed: bool,
    /// The merge commit has other files than the plan, so the job has planned the stack again.
    pub replanned: bool,
    /// Inputs that the plan waits for.
    pub unknown: Vec<String>,
    /// The apply did not begin, since its new plan goes beyond the approved one. `summary` and `plan_text` are the new plan.
    pub needs_approval: bool,
    pub details: OutcomeDetails,
    /// The log of an apply.
    pub log: Option<String>,
    /// Set if the apply could not save its state.
    pub unsaved: Option<UnsavedState>,
    /// True if the job has pushed the unsaved state of an earlier job.
    pub has_pushed_state: bool,
}

/// The facts about a stack that only the store of its pull request has.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct JobInstructions {
    /// The options of the comment.
    pub options: PlanOptions,
    pub history: StateHistory,
    pub unsaved: Option<UnsavedState>,
    /// The secret key for `unsaved`. Only a job that applies gets it.
    pub unsaved_key: Option<String>,
}

/// The number of changes, and their addresses.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ResultSummary {
    #[serde(flatten)]
    pub counts: ChangeCounts,
    /// The four lists that every runner sends.
    pub added: Vec<String>,
    pub changed: Vec<String>,
    pub destroyed: Vec<String>,
    pub replaced: Vec<String>,
    /// All other lists.
    pub more: ChangedAddresses,
}

impl ResultSummary {
    fn new(counts: ChangeCounts, mut more: ChangedAddresses) -> ResultSummary {
        let lists = [&mut more.adds, &mut more.changes, &mut more.destroys, &mut more.replaces];
        let [added, changed, destroyed, replaced] = lists.map(std::mem::take);
        ResultSummary { counts, added, changed, destroyed, replaced, more }
    }

    fn addresses(&self) -> ChangedAddresses {
        let ResultSummary { added, changed, destroyed, replaced, more, .. } = self.clone();
        ChangedAddresses { adds: added, changes: changed, destroys: destroyed, replaces: replaced, ..more }
    }
}

impl JobResult {
    /// The result of a plan or an apply.
    pub fn from_status(status: &StackStatus) -> JobResult {
        let (summary, text) = match &status.new_plan {
            Some(new) => (Some(&new.metadata.summary), Some(&new.text)),
            None => (status.summary.as_ref(), status.text.as_ref()),
        };
        let summary =
            summary.map(|summary: &PlanSummary| ResultSummary::new(summary.counts(), summary.addresses.clone()));
        let is_good = matches!(status.state(), StackState::Planned | StackState::Applied | StackState::Noop);
        let error =
            (!is_good).then(|| status.error.clone().unwrap_or_else(|| "the job failed; its log says why".to_owned()));

        let mut details = status.new_plan.as_ref().map_or(&status.details, |new| &new.metadata.details).clone();
        if status.is_planned_again {
            details.applied_plan = text.map(|text| truncate_text(text, LONGEST_PLAN));
        }
        if status.state() == StackState::Applied {
            details.values = None;
        }

        JobResult {
            plan_text: text.cloned(),
            unknown: if status.new_plan.is_some() { Vec::new() } else { status.unknown.clone() },
            needs_approval: status.new_plan.is_some(),
            details,
            log: status.log.clone(),
            ..JobResult::new(summary.unwrap_or_default(), error)
        }
    }

    /// A check without a clear result counts as failed, so that the stack is never called clean.
    pub fn from_drift(DriftCheck { drift: row, partial, .. }: &DriftCheck) -> JobResult {
        let is_clear = matches!(row.state, DriftState::Clean | DriftState::Drifted);
        let error = (!is_clear).then(|| row.error.clone().unwrap_or_else(|| "the stack has no state".to_owned()));
        let partial = if row.state == DriftState::Partial { partial.clone() } else { Vec::new() };
        let details =
            OutcomeDetails { partial, no_state: row.state == DriftState::NoState, ..OutcomeDetails::default() };
        JobResult { details, ..JobResult::new(ResultSummary::new(row.summary, row.addresses.clone()), error) }
    }

    /// The result of a job that did not get to its stack.
    pub fn from_problems(problems: &[Problem]) -> JobResult {
        let describe = |problem: &Problem| {
            problem.notes.iter().fold(problem.what.clone(), |text, note| format!("{text}\n  {}", note.text))
        };
        JobResult::new(ResultSummary::default(), Some(problems.iter().map(describe).collect::<Vec<_>>().join("\n")))
    }

    fn new(summary: ResultSummary, error_text: Option<String>) -> JobResult {
        let has_changes = summary.counts != ChangeCounts::default();
        let (status, exit_code) = match error_text {
            Some(_) => ("failure", 1),
            None => ("success", if has_changes { 2 } else { 0 }),
        };
        JobResult { status: status.to_owned(), exit_code, has_changes, summary, error_text, ..JobResult::default() }
    }

    pub fn is_success(&self) -> bool {
        self.status == "success"
    }

    /// The row for the store. A new plan that needs approval is recorded as a plan, whatever `phase` is.
    pub fn to_outcome(&self, run: &str, stack: &str, phase: StackPhase, times: [DateTime<Utc>; 2]) -> StackOutcome {
        let [started, ended] = times;
        let phase = if self.needs_approval { StackPhase::Plan } else { phase };
        let warnings = extract_warnings(self.plan_text.as_deref().unwrap_or_default(), 0).len();
        let warnings = (phase == StackPhase::Plan && warnings > 0).then_some(warnings);
        StackOutcome {
            run: run.to_owned(),
            stack: stack.to_owned(),
            phase,
            summary: self.summary.counts,
            addresses: self.summary.addresses(),
            digest: None,
            file: self.plan_artifact.clone().filter(|_| !self.needs_approval && !self.details.options.destroy),
            text: if phase == StackPhase::Plan { self.plan_text.clone() } else { self.log.clone() },
            details: OutcomeDetails { warnings, ..self.details.clone() },
            error: self.error_text.clone().filter(|_| !self.is_success()),
            unknown: self.unknown.clone(),
            started,
            ended,
        }
    }
}

/// The history of a stack's approved plan, from the store of a pull request.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ApprovedSource {
    /// True if an earlier apply of the plan was started.
    pub attempted: bool,
    /// True if a stack that it depends on has changed since the plan.
    pub outdated: bool,
    /// The plan itself, if it has no plan file.
    pub shown: Option<ShownPlan>,
    /// The plan itself, for an apply that does not need the plan file and cannot get it.
    pub fallback: Option<ShownPlan>,
}

/// A plan without its file. An apply makes a new one, and compares the two.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ShownPlan {
    /// `None` if the stack could not be planned yet.
    pub summary: Option<PlanSummary>,
    pub unknown: Vec<String>,
    pub details: OutcomeDetails,
}

impl ApprovedSource {
    /// `accepts_edits` is true for a merge, whose commit may have other files than the plan.
    pub fn into_histories(self, stack: &str, accepts_edits: bool) -> BTreeMap<String, PlanHistory> {
        let shown = self.shown.map(|ShownPlan { summary, unknown, details }| ApprovedPlan {
            summary,
            unknown,
            details,
            ..ApprovedPlan::default()
        });
        let history = PlanHistory { shown, is_outdated: self.outdated, was_attempted: self.attempted, accepts_edits };
        [(stack.to_owned(), history)].into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_count_and_address_of_a_plan_reaches_the_server() {
        let list = |name: &str| vec![name.to_owned()];
        let addresses =
            ChangedAddresses { adds: list("a"), forgets: list("f"), invokes: list("i"), ..ChangedAddresses::default() };
        let sent = JobResult::new(ResultSummary::new(addresses.to_counts(1), addresses.clone()), None);
        let text = serde_json::to_string(&sent).expect("JSON");
        assert!(text.contains(r#""adds":1"#) && text.contains(r#""added":["a"]"#), "{text}");
        let received: JobResult = serde_json::from_str(&text).expect("a result");
        assert_eq!((received.summary.counts, received.summary.addresses()), (addresses.to_counts(1), addresses));
    }
}
