//! The store: runs, approvals, locks, checks, drift, known stacks with their last applies, and an audit log.
//!
//! Input: rows and queries. Output: rows, or a refusal that names the holders of locks. Every call is one transaction,
//! so it takes effect as a whole or not at all. Never decides what runs, never prints, and never shows a password.
//!
//! It uses SQLite in the tree (`.suil/infra.db`), or PostgreSQL for several machines. Both run the same statements.

mod database_store;
pub mod enums;
mod last_apply;
mod outcome_details;
mod postgres;
pub mod process_identity;
pub mod rows;
pub mod sql;
mod sqlite;
pub mod store_lock;
mod store_schema;
pub mod store_server;
mod tree_store;

pub use enums::{
    AuditAction, DriftState, StackCheckState, StackPhase, StackRunMode, StackRunState, StackRunTrigger, StackState,
};
pub use last_apply::{AppliedInputs, ApplyEnd, LastApplies, LastApply, PlannedRead, PlannedReads, StackApproval};
pub use outcome_details::{OutcomeDetails, PlanOptions, ShownAttribute, ShownValues, StatePlace, StateVersion};
pub use process_identity::{ProcessIdentity, ProcessLiveness};
pub use rows::{
    AuditEntry, ChangeCounts, ChangedAddresses, DriftRow, KnownStack, PrunedCounts, RetentionTimes, StackCheck,
    StackOutcome, StackRunFilter, StackRunRow, StackStateCounts, StackStatusRow,
};
pub use store_lock::{LostStoreLock, StoreLock, StoreLockAttempt};
pub use store_server::StoreServer;

use chrono::{DateTime, TimeDelta, Utc};
use database_store::DatabaseStore;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::Problem;
use tree_store::TreeStore;
use uuid::{ContextV7, NoContext, Timestamp, Uuid};

/// Stores runs and locks. Calls block and may come from any thread.
///
/// # Errors
/// Every call fails if the store cannot be reached or read. The problem names the store without its password. Other
/// errors are described at the methods.
pub trait Store: Send + Sync {
    /// The place of the store for messages: the path of the file, or `postgres://host/database`.
    fn place(&self) -> String;

    /// True if it is on a server, and so knows the applies of other machines.
    fn is_shared(&self) -> Result<bool, Problem>;

    /// Records a new run with its stacks, in one transaction. It supersedes runs with the same repository, change, mode and
    /// stacks that are planned, or whose process has ended before an apply. Expired rows are removed. Recording the
    /// same run again changes nothing.
    fn begin(&self, run: &StackRunRow, stacks: &[StackStatusRow]) -> Result<(), Problem>;

    /// Sets the state of a run, and its end if the state is final.
    ///
    /// # Errors
    /// The state is not possible, for example because the run was superseded (refused), or there is no such run.
    fn advance(&self, run: &str, state: StackRunState) -> Result<(), Problem>;

    /// Moves a run and its locks to the process `now`, with one audit entry per lock. An applied run then counts as
    /// failed. `was` is the process that the caller saw; if another process has taken over the run since, nothing
    /// changes and the result is false.
    fn adopt(&self, run: &str, was: &ProcessIdentity, now: &ProcessIdentity, who: &str) -> Result<bool, Problem>;

    /// The run with this id.
    fn run(&self, id: &str) -> Result<Option<StackRunRow>, Problem>;

    /// Runs, the newest first.
    fn runs(&self, filter: &StackRunFilter) -> Result<Vec<StackRunRow>, Problem>;

    /// The number of stacks in each state for these runs, in the order of the states. Runs without stacks are missing.
    fn counts(&self, runs: &[String]) -> Result<BTreeMap<String, StackStateCounts>, Problem>;

    /// The stacks of a run, by wave and key.
    fn stacks(&self, run: &str) -> Result<Vec<StackStatusRow>, Problem>;

    /// Writes the current rows of stacks, in one transaction.
    fn put_stacks(&self, stacks: &[StackStatusRow]) -> Result<(), Problem>;

    /// Writes the result of a phase and the state of the stack, in one transaction. Long texts are shortened.
    fn put_outcome(&self, stack: &StackStatusRow, outcome: &StackOutcome) -> Result<(), Problem>;

    /// The results of all phases of a run, without the texts of plans.
    fn outcomes(&self, run: &str) -> Result<Vec<StackOutcome>, Problem>;

    /// The last result of a phase of a stack in any run, without the text of the plan.
    fn last_outcome(&self, repo: &str, stack: &str, phase: StackPhase) -> Result<Option<StackOutcome>, Problem>;

    /// True if an apply or a destroy of a stack that ended after `since` has changed something, or may have.
    fn has_changed_since(&self, repo: &str, stack: &str, since: DateTime<Utc>) -> Result<bool, Problem>;

    /// The results of the latest applies and destroys of a stack, the newest first.
    fn recent_applies(&self, repo: &str, stack: &str, limit: u32) -> Result<Vec<StackOutcome>, Problem>;

    /// The last apply or destroy of each stack. [`Store::begin_stack`] and [`Store::put_outcome`] keep them up to date.
    fn last_applies(&self, repo: &str) -> Result<LastApplies, Problem>;

    /// Records that the user has approved the plans of these stacks. An existing approval does not change.
    fn approve(&self, run: &str, approvals: &[StackApproval]) -> Result<(), Problem>;

    /// The approvals that a run has not used yet, by stack.
    fn approvals(&self, run: &str) -> Result<Vec<StackApproval>, Problem>;

    /// Replaces the reads that the last plan of a stack has shown.
    fn put_planned_reads(&self, repo: &str, stack: &str, reads: &[PlannedRead]) -> Result<(), Problem>;

    fn planned_reads(&self, repo: &str) -> Result<PlannedReads, Problem>;

    /// The text of a plan, if it still exists.
    fn plan_text(&self, run: &str, stack: &str, phase: StackPhase) -> Result<Option<String>, Problem>;

    /// Writes a check. Only the latest one is kept for each run, stack and name.
    fn put_check(&self, check: &StackCheck) -> Result<(), Problem>;

    /// The checks of a run, by stack and name.
    fn checks(&self, run: &str) -> Result<Vec<StackCheck>, Problem>;

    /// Locks all these stacks for the run, or none. Locks that the run already has do not change.
    fn take_locks(&self, run: &StackRunRow, stacks: &[String], reason: &str) -> Result<StoreLockAttempt, Problem>;

    /// Releases the run's locks for these stacks, or all. Returns the stacks whose locks it held.
    fn release(&self, run: &str, stacks: Option<&[String]>, who: &str, reason: &str) -> Result<Vec<String>, Problem>;

    /// The locks of these stacks that the run's process does not hold, by stack.
    fn lost_locks(&self, run: &StackRunRow, stacks: &[String]) -> Result<Vec<LostStoreLock>, Problem>;

    /// Records that work on a stack begins, with an audit entry, if the run's process holds the locks of all `held`.
    /// Otherwise nothing is written, and the missing locks are returned. `planned` is the result if the work succeeds.
    fn begin_stack(
        &self,
        run: &StackRunRow,
        held: &[String],
        stack: &StackStatusRow,
        planned: &StackOutcome,
        line: &AuditEntry,
    ) -> Result<Vec<LostStoreLock>, Problem>;

    /// Removes locks, unless they have changed since they were read. Returns the removed ones.
    fn unlock(&self, locks: &[StoreLock], who: &str, reason: &str) -> Result<Vec<StoreLock>, Problem>;

    /// All locks, by repository and stack.
    fn locks(&self) -> Result<Vec<StoreLock>, Problem>;

    /// Writes the results of drift checks. [`DriftRow::since`] is set from the previous result.
    fn put_drift(&self, drifts: &[DriftRow]) -> Result<(), Problem>;

    /// The latest drift result of every stack in a repository.
    fn drift(&self, repo: &str) -> Result<Vec<DriftRow>, Problem>;

    /// The drift results of one stack, the newest first.
    fn drift_history(&self, repo: &str, stack: &str, limit: u32) -> Result<Vec<DriftRow>, Problem>;

    /// Records the stacks that a scan found. After a complete scan, the others are marked as removed.
    fn put_known_stacks(&self, repo: &str, stacks: &[KnownStack], complete: bool) -> Result<(), Problem>;

    /// All known stacks, by key.
    fn known_stacks(&self, repo: &str) -> Result<Vec<KnownStack>, Problem>;

    /// Adds entries to the audit log. Entries with an existing id are ignored.
    fn add_audit_entries(&self, entries: &[AuditEntry]) -> Result<(), Problem>;

    /// Entries of the audit log, the newest first: for one stack, one run, or all.
    fn audit(&self, stack: Option<&str>, run: Option<&str>, limit: u32) -> Result<Vec<AuditEntry>, Problem>;

    /// Removes texts of plans after thirty days and drift results after ninety, except the latest result of a stack.
    /// With `dry`, only counts them.
    fn prune(&self, now: DateTime<Utc>, dry: bool) -> Result<PrunedCounts, Problem>;
}

/// A new id: a UUID of version 7 with the current time. The ids of one process are in the order of their creation.
pub fn new_id() -> String {
    static ORDER: Mutex<ContextV7> = Mutex::new(ContextV7::new());
    let now = suil_base::core::clock::now();
    let seconds = u64::try_from(now.timestamp()).unwrap_or(0);
    let order = ORDER.lock();
    Uuid::new_v7(Timestamp::from_unix(&*order, seconds, now.timestamp_subsec_nanos())).to_string()
}

/// The id for a new run: higher than those of all runs in the store, even if the clock was set back.
pub fn new_run_id(store: &dyn Store) -> String {
    let id = new_id();
    let newest = store.runs(&StackRunFilter { limit: Some(1), ..StackRunFilter::default() }).unwrap_or_default();
    let later = newest.first().filter(|newest| newest.id >= id).and_then(|newest| {
        let (seconds, nanos) = Uuid::parse_str(&newest.id).ok()?.get_timestamp()?.to_unix();
        let next = DateTime::from_timestamp(i64::try_from(seconds).ok()?, nanos)? + TimeDelta::milliseconds(1);
        let seconds = u64::try_from(next.timestamp()).ok()?;
        Some(Uuid::new_v7(Timestamp::from_unix(NoContext, seconds, next.timestamp_subsec_nanos())).to_string())
    });
    later.unwrap_or(id)
}

/// Opens the store on a server, or in the tree at `root`. It is created if it does not exist.
///
/// # Errors
/// It cannot be reached, created or read; it is damaged; or a newer suil has written to it (refused).
pub fn open(server: Option<&StoreServer>, root: &Path) -> Result<Arc<dyn Store>, Problem> {
    match server {
        None => Ok(Arc::new(DatabaseStore::new(sqlite::SqliteDatabase::open(root)?))),
        Some(server) => {
            let store = Arc::new(DatabaseStore::new(postgres::PostgresDatabase::open(server)?));
            Ok(match tree_store::find_tree_folder(root) {
                folder if folder.is_empty() => store,
                folder => Arc::new(TreeStore { store, folder }),
            })
        }
    }
}

/// The place of a database.
pub enum DatabaseLocation<'a> {
    /// A file of SQLite.
    File(&'a Path),
    /// A server of PostgreSQL.
    Server(&'a StoreServer),
}

/// Opens a database with the tables of the store, for callers that also have tables of their own. It is created if it
/// does not exist.
pub fn open_database(location: &DatabaseLocation<'_>) -> Result<Arc<dyn sql::SqlDatabase>, Problem> {
    Ok(match location {
        DatabaseLocation::File(path) => Arc::new(sqlite::SqliteDatabase::open_file(path)?),
        DatabaseLocation::Server(server) => Arc::new(postgres::PostgresDatabase::open(server)?),
    })
}

/// The store in a database of [`open_database`].
pub fn store_in_database(database: Arc<dyn sql::SqlDatabase>, keep: RetentionTimes) -> Arc<dyn Store> {
    Arc::new(DatabaseStore { database, keep })
}

/// The result of searching for a store.
pub enum StoreLookup {
    /// No run has created it yet.
    None,
    Open(Arc<dyn Store>),
    /// It exists, and this user cannot read it.
    Unreadable(Problem),
}

/// Opens the store if it exists. Commands that only show runs or locks do not create one. If the user can only read it,
/// it is opened read-only.
pub fn open_existing(server: Option<&StoreServer>, root: &Path) -> Result<StoreLookup, Problem> {
    match server {
        None => sqlite::open_if_exists(root),
        Some(_) => open(server, root).map(StoreLookup::Open),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn ids_sort_as_they_were_made() {
        let ids: Vec<String> = (0..5000).map(|_| super::new_id()).collect();
        assert!(ids.is_sorted_by(|a, b| a < b));
        assert_eq!(ids[0].len(), 36);
    }
}
