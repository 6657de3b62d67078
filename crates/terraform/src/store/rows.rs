//! The rows of the store: runs and the results of their stacks, checks, drift, known stacks, the audit log.

use super::enums::{
    AuditAction, DriftState, StackCheckState, StackPhase, StackRunMode, StackRunState, StackRunTrigger, StackState,
};
use super::outcome_details::OutcomeDetails;
use super::process_identity::ProcessIdentity;
use chrono::{DateTime, TimeDelta, Utc};
use serde::{Deserialize, Serialize, Serializer};
use std::collections::BTreeMap;
use suil_base::core::{PlainValue, clock::serialize_timestamp};

/// The longest error text in the store, in bytes.
pub const ERROR_CAP: usize = 64 * 1024;
/// The longest text of a plan in the store, in bytes.
pub const PLAN_CAP: usize = 256 * 1024;

/// One run over a set of stacks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StackRunRow {
    /// A UUID of version 7, so that ids sort by age: [`super::new_id`].
    pub id: String,
    /// `owner/name`, or empty if the tree has no name. It separates the locks of repositories that share a store.
    /// Letter case does not matter.
    pub repo: String,
    pub trigger: StackRunTrigger,
    pub mode: StackRunMode,
    pub state: StackRunState,
    /// The commit of the tree; `None` outside git.
    pub commit: Option<String>,
    /// The hash of all inputs of the graph.
    pub tree: Option<String>,
    /// `anna@desk`.
    pub who: String,
    /// The reason that the user gave.
    pub reason: String,
    /// The change that it belongs to, for example the number of a pull request. Locks pass from one run to the next of
    /// the same change.
    #[serde(skip)]
    pub change: Option<String>,
    /// The process of the run.
    pub process: ProcessIdentity,
    /// The run that superseded it, or that it continues.
    pub successor: Option<String>,
    #[serde(serialize_with = "serialize_timestamp")]
    pub started: DateTime<Utc>,
    #[serde(serialize_with = "serialize_timestamp")]
    pub ended: Option<DateTime<Utc>>,
}

/// The number of stacks of a run in each state.
pub type StackStateCounts = Vec<(StackState, u32)>;

impl StackRunRow {
    /// Returns how many seconds the run took, if it has ended.
    pub fn seconds(&self) -> Option<f64> {
        Some((self.ended? - self.started).num_milliseconds() as f64 / 1000.0)
    }

    /// The number of the pull request that it belongs to.
    pub fn pull_request(&self) -> Option<i64> {
        self.change.as_deref()?.parse().ok()
    }

    /// JSON form of the row, with `seconds`, with the pull request, and with the number of `stacks` in each state.
    pub fn to_plain_value(&self, counts: &StackStateCounts) -> PlainValue {
        let mut row = PlainValue::from_serialize(self);
        row.set("seconds", self.seconds());
        row.set("pr", self.pull_request());
        row.set("stacks", counts.iter().map(|(state, n)| (state.word(), (*n).into())).collect::<PlainValue>());
        row
    }
}

/// The status of one stack in a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StackStatusRow {
    #[serde(skip)]
    pub run: String,
    /// The key of the stack.
    pub stack: String,
    pub wave: u32,
    /// Why it is in the run: `changed`, `dependent`, …
    pub reasons: Vec<String>,
    /// The stacks or modules through which it was selected.
    pub via: Vec<String>,
    pub environment: Option<String>,
    pub state: StackState,
    /// The failed stack that it depends on.
    pub blocked_by: Option<String>,
    #[serde(serialize_with = "serialize_timestamp")]
    pub started: Option<DateTime<Utc>>,
    #[serde(serialize_with = "serialize_timestamp")]
    pub ended: Option<DateTime<Utc>>,
}

/// The number of affected resources by action. A replacement does not count as an addition or a destruction.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangeCounts {
    pub adds: u32,
    pub changes: u32,
    pub destroys: u32,
    pub replaces: u32,
    pub imports: u32,
    pub moves: u32,
    pub forgets: u32,
    pub invokes: u32,
    pub defers: u32,
    pub others: u32,
    pub output_changes: u32,
}

/// The addresses for a [`ChangeCounts`]. Reading a data source is not a change.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangedAddresses {
    pub adds: Vec<String>,
    pub changes: Vec<String>,
    pub destroys: Vec<String>,
    /// Destroyed and created again; not in `adds` or `destroys`.
    pub replaces: Vec<String>,
    /// Imported into the state. Those that also change are in `changes` as well.
    pub imports: Vec<String>,
    /// Renamed without other changes.
    pub moves: Vec<String>,
    /// Removed from the state, but not destroyed. If another object gets the address, that is also in `adds`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub forgets: Vec<String>,
    /// Provider actions that an apply runs, such as a restart.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub invokes: Vec<String>,
    /// Changes that Terraform cannot plan yet. They need a later plan.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub defers: Vec<String>,
    /// Changes with an unknown action.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub others: Vec<String>,
    /// Terraform's names for these actions, sorted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_actions: Vec<String>,
    /// For drift, the attributes that were changed, by address.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, Vec<String>>,
}

impl ChangedAddresses {
    /// JSON form for output. Unlike the stored form, it has the empty lists.
    pub fn to_plain_value(&self) -> PlainValue {
        let lists = self.lists().into_iter().chain([("other_actions", &self.other_actions)]);
        lists.map(|(name, list)| (name, list.iter().map(PlainValue::from).collect())).collect()
    }

    fn serialize_all<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.to_plain_value().serialize(serializer)
    }

    /// The lists of addresses, with their names.
    pub fn lists(&self) -> [(&'static str, &Vec<String>); 10] {
        [
            ("adds", &self.adds),
            ("changes", &self.changes),
            ("destroys", &self.destroys),
            ("replaces", &self.replaces),
            ("imports", &self.imports),
            ("moves", &self.moves),
            ("forgets", &self.forgets),
            ("invokes", &self.invokes),
            ("defers", &self.defers),
            ("others", &self.others),
        ]
    }

    /// Each address after the sign or the word for its action, and before its attributes if those are known.
    pub fn list_signed(&self) -> Vec<String> {
        let signs = ["+", "~", "-", "-/+", "import", "move", "forget", "invoke", "defer", "other"];
        let lists = self.lists().into_iter().zip(signs);
        let lines = lists.flat_map(|((_, list), sign)| list.iter().map(move |address| (sign, address)));
        let format = |(sign, address): (&str, &String)| match self.attributes.get(address) {
            Some(names) => format!("{sign} {address}: {}", names.join(", ")),
            None => format!("{sign} {address}"),
        };
        lines.map(format).collect()
    }

    /// The number of addresses in each list; `outputs` is the number of outputs.
    pub fn to_counts(&self, outputs: usize) -> ChangeCounts {
        let count = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
        let [adds, changes, destroys, replaces, imports, moves, forgets, invokes, defers, others] =
            self.lists().map(|(_, list)| count(list.len()));
        let output_changes = count(outputs);
        ChangeCounts {
            adds,
            changes,
            destroys,
            replaces,
            imports,
            moves,
            forgets,
            invokes,
            defers,
            others,
            output_changes,
        }
    }
}

/// The result of one phase for one stack. A new result replaces the one with the same run, stack and phase.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StackOutcome {
    #[serde(skip)]
    pub run: String,
    #[serde(skip)]
    pub stack: String,
    pub phase: StackPhase,
    pub summary: ChangeCounts,
    #[serde(serialize_with = "ChangedAddresses::serialize_all")]
    pub addresses: ChangedAddresses,
    /// The SHA-256 of the plan file.
    pub digest: Option<String>,
    /// The plan file, relative to the root.
    pub file: Option<String>,
    /// The text of a plan or the log of an apply, with secrets redacted, up to [`PLAN_CAP`]. It is kept for thirty days.
    /// [`super::Store::outcomes`] leaves it out.
    #[serde(skip)]
    pub text: Option<String>,
    /// The error text with secrets redacted, up to [`ERROR_CAP`].
    pub error: Option<String>,
    /// Inputs that are unknown until other stacks are applied. Such a plan cannot be applied.
    pub unknown: Vec<String>,
    #[serde(rename = "partial", serialize_with = "serialize_partial")]
    pub details: OutcomeDetails,
    #[serde(serialize_with = "serialize_timestamp")]
    pub started: DateTime<Utc>,
    #[serde(serialize_with = "serialize_timestamp")]
    pub ended: DateTime<Utc>,
}

fn serialize_partial<S: Serializer>(details: &OutcomeDetails, serializer: S) -> Result<S::Ok, S::Error> {
    details.partial.serialize(serializer)
}

/// A named check of a stack in a run. Only the latest one is kept for each run, stack and name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StackCheck {
    #[serde(skip)]
    pub run: String,
    #[serde(skip)]
    pub stack: String,
    pub name: String,
    pub state: StackCheckState,
    pub summary: String,
    pub details: String,
    pub url: Option<String>,
    pub who: String,
    #[serde(serialize_with = "serialize_timestamp")]
    pub at: DateTime<Utc>,
}

/// The result of one drift check of a stack.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct DriftRow {
    #[serde(skip)]
    pub id: String,
    pub repo: String,
    pub stack: String,
    pub state: DriftState,
    pub summary: ChangeCounts,
    #[serde(serialize_with = "ChangedAddresses::serialize_all")]
    pub addresses: ChangedAddresses,
    pub error: Option<String>,
    pub commit: Option<String>,
    pub run: Option<String>,
    #[serde(serialize_with = "serialize_timestamp")]
    pub at: DateTime<Utc>,
    /// When the current state was first found, in an unbroken series of checks. The store sets it.
    #[serde(serialize_with = "serialize_timestamp")]
    pub since: DateTime<Utc>,
}

/// A stack as a scan last found it. With this data, a stack without a folder can still be found and destroyed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct KnownStack {
    /// It never changes for a repository and key. The store creates it.
    pub id: String,
    pub repo: String,
    pub key: String,
    /// The kind of the backend, if there is one.
    pub backend: Option<String>,
    /// The place of the state: `s3://bucket/object`.
    pub state: Option<String>,
    /// The last commit that contained it.
    pub commit: Option<String>,
    #[serde(rename = "first_seen", serialize_with = "serialize_timestamp")]
    pub first: DateTime<Utc>,
    #[serde(rename = "last_seen", serialize_with = "serialize_timestamp")]
    pub last: DateTime<Utc>,
    /// When a complete scan no longer found it.
    #[serde(rename = "removed_at", serialize_with = "serialize_timestamp")]
    pub removed: Option<DateTime<Utc>>,
}

/// One entry of the audit log.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct AuditEntry {
    pub id: String,
    #[serde(serialize_with = "serialize_timestamp")]
    pub at: DateTime<Utc>,
    pub action: AuditAction,
    pub who: String,
    pub repo: String,
    pub stack: String,
    pub run: Option<String>,
    pub reason: String,
}

impl AuditEntry {
    /// What has just happened to a stack in this run.
    pub fn about_stack(run: &StackRunRow, stack: &str, action: AuditAction, reason: &str) -> AuditEntry {
        AuditEntry {
            id: super::new_id(),
            at: suil_base::core::clock::now(),
            action,
            who: run.who.clone(),
            repo: run.repo.clone(),
            stack: stack.to_owned(),
            run: Some(run.id.clone()),
            reason: reason.to_owned(),
        }
    }
}

/// Selects runs. Each field that is set restricts the selection.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StackRunFilter {
    pub repo: Option<String>,
    pub mode: Option<StackRunMode>,
    pub state: Option<StackRunState>,
    /// Runs that contain this stack.
    pub stack: Option<String>,
    /// Runs of these repositories, in lower case.
    pub repos: Option<Vec<String>>,
    /// Runs of this change, such as the number of a pull request.
    pub change: Option<String>,
    /// Runs whose id begins with this text.
    pub prefix: Option<String>,
    /// Runs older than this one, for paging.
    pub before: Option<String>,
    pub limit: Option<u32>,
}

/// How long some rows are kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RetentionTimes {
    pub plan_texts: TimeDelta,
    /// Of drift results, except the latest one of each stack.
    pub drifts: TimeDelta,
}

impl Default for RetentionTimes {
    fn default() -> RetentionTimes {
        RetentionTimes { plan_texts: TimeDelta::days(30), drifts: TimeDelta::days(90) }
    }
}

/// The number of expired rows that were removed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PrunedCounts {
    pub plan_texts: u64,
    pub drifts: u64,
}

/// Shortens a text to `cap` bytes, at the end of a character, and marks it as shortened.
pub fn truncate_text(text: &str, cap: usize) -> String {
    const MARK: &str = "\n… cut here\n";
    if text.len() <= cap {
        return text.to_owned();
    }
    let end = (0..=cap.saturating_sub(MARK.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
    format!("{}{MARK}", text.get(..end).unwrap_or_default())
}
