//! The queue of webhooks and jobs, in the store. Of one subject, such as a pull request, only one is handled at a time.

use super::queue_job::{QueueJob, WorkScope};
use super::server_database::{ServerDatabase, wait_for_turn};
use chrono::{DateTime, TimeDelta, Utc};
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::{Problem, clock};
use suil_terraform::store::new_id;
use suil_terraform::store::sql::{SqlRow, SqlValue};

/// The delays before a failed event is tried again. After the last one it is given up.
const PAUSES: [i64; 4] = [60, 300, 1800, 7200];
/// Without renewal, a claimed item is free again after this time, even if its process is alive: its result could not be stored.
const CLAIM: TimeDelta = TimeDelta::minutes(1);
/// A process without a sign of life for this long has ended, and its items are free again.
const LEASE: TimeDelta = TimeDelta::seconds(15);
/// The time between two signs of life.
pub const RENEWAL: Duration = Duration::from_secs(3);
/// An item whose process has ended. `$1` is the oldest valid claim, `$2` the current time.
const ABANDONED: &str = "state = 'running' AND (claimed < $1 OR NOT EXISTS (SELECT 1 FROM suil.server_values \
                         WHERE name = 'process ' || substr(worker, 1, 36) AND value > $2))";

/// No other item with the subject of `one` is being handled.
const FREE: &str = "NOT EXISTS (SELECT 1 FROM suil.server_work AS other WHERE other.subject = one.subject \
                    AND other.state = 'running')";
/// Lets a job wait again that was requested during the work. `$1` is its id, `$2` the claim.
const AGAIN: &str = "UPDATE suil.server_work SET state = 'waiting', worker = NULL, due = again, received = again, \
                     again = NULL, run = NULL, tries = 0 WHERE id = $1 AND worker = $2 AND again IS NOT NULL";

/// One webhook or job.
#[derive(Clone, Debug)]
pub struct WorkItem {
    pub id: String,
    pub kind: WorkKind,
    /// The name of the event or job.
    pub name: String,
    pub subject: String,
    pub payload: String,
    pub tries: i64,
    pub due: DateTime<Utc>,
    /// When it was requested. With the id, this tells one request from the next.
    pub received: DateTime<Utc>,
    /// The run that an earlier attempt has started.
    pub run: Option<String>,
    /// The id of the worker that has it.
    claim: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WorkKind {
    /// A webhook. It is kept for a while after it was handled.
    Event,
    /// A job of the server.
    Job,
}

impl WorkKind {
    fn word(self) -> &'static str {
        match self {
            WorkKind::Event => "event",
            WorkKind::Job => "job",
        }
    }
}

/// The result of the attempt to store a webhook.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stored {
    New,
    /// It was stored before, and is done or waits.
    Known,
}

/// The number of items that wait or are being handled, in all processes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct QueueCounts {
    pub events: i64,
    pub jobs: i64,
    pub running: i64,
}

pub struct WorkQueue {
    database: ServerDatabase,
    /// The id of this process.
    process: String,
    /// Counts additions, so that a worker does not miss one between its question and its sleep.
    added: Mutex<u64>,
    wake: Condvar,
    /// The ids of the items on which this process works.
    working: Mutex<BTreeSet<String>>,
}

const COLUMNS: &str = "id, kind, name, subject, payload, tries, due, received, run";

fn read_item(row: &SqlRow) -> Result<WorkItem, Problem> {
    Ok(WorkItem {
        id: row.text(0)?,
        kind: if row.text(1)? == "event" { WorkKind::Event } else { WorkKind::Job },
        name: row.text(2)?,
        subject: row.text(3)?,
        payload: row.text(4)?,
        tries: row.int(5)?,
        due: row.time(6)?,
        received: row.time(7)?,
        run: row.maybe_text(8)?,
        claim: String::new(),
    })
}

impl WorkQueue {
    pub fn new(database: ServerDatabase) -> WorkQueue {
        WorkQueue {
            database,
            process: new_id(),
            added: Mutex::default(),
            wake: Condvar::new(),
            working: Mutex::default(),
        }
    }

    /// Stores a webhook. One that was given up waits again.
    pub fn add_event(
        &self,
        id: &str,
        name: &str,
        subject: &str,
        payload: &str,
        is_ignored: bool,
    ) -> Result<Stored, Problem> {
        let now = clock::now();
        let state = if is_ignored { "ignored" } else { "waiting" };
        let fields = [id.into(), name.into(), subject.into(), payload.into(), state.into(), now.into()];
        // In one statement, so that a repetition after a lost connection does not take its own row for an older one.
        let sql = "INSERT INTO suil.server_work (id, kind, name, subject, payload, state, tries, due, received) \
                   VALUES ($1, 'event', $2, $3, $4, $5, 0, $6, $6) \
                   ON CONFLICT (id) DO UPDATE SET state = 'waiting', tries = 0, due = excluded.due \
                   WHERE server_work.state = 'dead'";
        let changed = self.database.execute(sql, &fields)?;
        self.notify();
        Ok(if changed == 0 { Stored::Known } else { Stored::New })
    }

    /// Adds a job, or makes the waiting one due earlier. If the same job is being done, it is done again afterwards.
    pub fn add_job(&self, repo: i64, scope: WorkScope, job: &QueueJob, due: DateTime<Utc>) -> Result<(), Problem> {
        let ((name, payload), subject) = (job.to_row(), scope.to_subject(repo));
        let id = format!("{name}:{subject}:{payload}");
        let fields = [
            SqlValue::from(&id),
            name.into(),
            SqlValue::from(&subject),
            SqlValue::from(&payload),
            due.into(),
            clock::now().into(),
        ];
        let sql = "INSERT INTO suil.server_work (id, kind, name, subject, payload, state, tries, due, received) \
                   VALUES ($1, 'job', $2, $3, $4, 'waiting', 0, $5, $6) ON CONFLICT (id) DO UPDATE SET \
                   again = CASE WHEN server_work.state <> 'running' THEN NULL WHEN server_work.again < excluded.due \
                   THEN server_work.again ELSE excluded.due END, \
                   tries = 0, \
                   due = CASE WHEN server_work.state = 'waiting' AND server_work.due < excluded.due THEN server_work.due \
                   WHEN server_work.state = 'running' THEN server_work.due ELSE excluded.due END, \
                   state = CASE server_work.state WHEN 'running' THEN 'running' ELSE 'waiting' END";
        self.database.execute(sql, &fields)?;
        self.notify();
        Ok(())
    }

    fn notify(&self) {
        *self.added.lock() += 1;
        self.wake.notify_all();
    }

    /// Wakes all waiting workers, for example because the server ends.
    pub fn wake_all(&self) {
        self.notify();
    }

    /// The number of additions so far, for [`WorkQueue::wait`].
    pub fn count_additions(&self) -> u64 {
        *self.added.lock()
    }

    /// Waits until there was an addition since `seen`, or until the time is over.
    pub fn wait(&self, seen: u64, longest: Duration) {
        self.wake.wait_while_for(&mut self.added.lock(), |added| *added == seen, longest);
    }

    /// Shows other processes that this one is alive, and renews its claims.
    pub fn renew_lease(&self) -> Result<(), Problem> {
        let until = (clock::now() + LEASE).timestamp_millis();
        self.database.set_value(&format!("process {}", self.process), &until.to_string())?;
        let working = self.working.lock().clone();
        let sql = "UPDATE suil.server_work SET claimed = $1 WHERE id = $2 AND state = 'running'";
        working.iter().try_for_each(|id| self.database.execute(sql, &[clock::now().into(), id.into()]).map(drop))
    }

    /// Frees the items of this process.
    pub fn end_lease(&self) -> Result<(), Problem> {
        let name = format!("process {}", self.process);
        self.database.execute("DELETE FROM suil.server_values WHERE name = $1", &[SqlValue::from(&name)]).map(drop)
    }

    /// Claims the next item that is due and whose subject is free.
    pub fn claim(&self) -> Result<Option<WorkItem>, Problem> {
        let now = clock::now();
        let claim = format!("{} {}", self.process, new_id());
        let limits = [(now - CLAIM).into(), SqlValue::from(&now.timestamp_millis().to_string())];
        if !self.has_due_work(now)? {
            return Ok(None);
        }
        let found = self.database.write(|session| {
            wait_for_turn(session)?;
            let own = format!("SELECT {COLUMNS} FROM suil.server_work WHERE worker = $1 AND state = 'running'");
            // After a lost connection, the first attempt may have claimed one.
            if let Some(row) = session.query(&own, &[SqlValue::from(&claim)])?.first() {
                return Ok(Some(read_item(row)?));
            }
            let free = format!("UPDATE suil.server_work SET state = 'waiting', worker = NULL WHERE {ABANDONED}");
            session.execute(&free, &limits)?;
            let next = format!(
                "SELECT {COLUMNS} FROM suil.server_work AS one WHERE state = 'waiting' AND due <= $1 AND {FREE} ORDER BY due, received, id LIMIT 1"
            );
            let Some(item) = session.query(&next, &[now.into()])?.first().map(read_item).transpose()? else {
                return Ok(None);
            };
            session.execute(
                "UPDATE suil.server_work SET state = 'running', worker = $1, claimed = $2, again = NULL WHERE id = $3",
                &[SqlValue::from(&claim), now.into(), SqlValue::from(&item.id)],
            )?;
            Ok(Some(item))
        })?;
        Ok(found.map(|item| {
            self.working.lock().insert(item.id.clone());
            WorkItem { claim, ..item }
        }))
    }

    /// Ends the renewal of a claim, since the work is over.
    pub fn release(&self, item: &WorkItem) {
        self.working.lock().remove(&item.id);
    }

    /// Stores which run an item starts, so that another attempt does not start a second one.
    pub fn remember_run(&self, item: &WorkItem, run: &str) -> Result<(), Problem> {
        let sql = "UPDATE suil.server_work SET run = $1 WHERE id = $2";
        self.database.execute(sql, &[run.into(), SqlValue::from(&item.id)]).map(drop)
    }

    /// When the oldest webhook arrived that nobody has begun to handle.
    pub fn oldest_event(&self) -> Result<Option<DateTime<Utc>>, Problem> {
        let sql = "SELECT MIN(received) FROM suil.server_work WHERE kind = 'event' AND state = 'waiting' AND tries = 0";
        self.database
            .read(|session| Ok(session.query(sql, &[])?.first().map(|row| row.maybe_time(0)).transpose()?.flatten()))
    }

    /// When the next waiting item is due.
    pub fn next_due(&self) -> Result<Option<DateTime<Utc>>, Problem> {
        let sql = format!("SELECT MIN(due) FROM suil.server_work AS one WHERE state = 'waiting' AND {FREE}");
        self.database
            .read(|session| Ok(session.query(&sql, &[])?.first().map(|row| row.maybe_time(0)).transpose()?.flatten()))
    }

    /// A cheap question, so that idle workers do not write to the store.
    fn has_due_work(&self, now: DateTime<Utc>) -> Result<bool, Problem> {
        let sql = format!(
            "SELECT 1 FROM suil.server_work AS one WHERE (state = 'waiting' AND due <= $3 AND {FREE}) OR ({ABANDONED}) LIMIT 1"
        );
        let fields = [(now - CLAIM).into(), SqlValue::from(&now.timestamp_millis().to_string()), now.into()];
        self.database.read(|session| Ok(!session.query(&sql, &fields)?.is_empty()))
    }

    /// Ends an item. A job that was requested again in the meantime waits again.
    pub fn finish(&self, item: &WorkItem) -> Result<(), Problem> {
        let own = [SqlValue::from(&item.id), SqlValue::from(&item.claim)];
        self.database.write(|session| {
            if item.kind == WorkKind::Event {
                let sql = "UPDATE suil.server_work SET state = 'done', worker = NULL, error = NULL WHERE id = $1 AND worker = $2";
                return session.execute(sql, &own);
            }
            session.execute("DELETE FROM suil.server_work WHERE id = $1 AND worker = $2 AND again IS NULL", &own)?;
            session.execute(AGAIN, &own)
        })?;
        self.notify();
        Ok(())
    }

    /// Puts an item back without counting an attempt, for example because GitHub asked to wait.
    pub fn postpone(&self, item: &WorkItem, until: DateTime<Utc>) -> Result<(), Problem> {
        let sql =
            "UPDATE suil.server_work SET state = 'waiting', worker = NULL, due = $1 WHERE id = $2 AND worker = $3";
        self.database.execute(sql, &[until.into(), SqlValue::from(&item.id), SqlValue::from(&item.claim)])?;
        self.notify();
        Ok(())
    }

    /// Records a failed attempt. Returns when the next one is due, or `None` if the item was given up.
    pub fn fail(&self, item: &WorkItem, error: &str) -> Result<Option<DateTime<Utc>>, Problem> {
        let pause = usize::try_from(item.tries).ok().and_then(|tries| PAUSES.get(tries));
        let next = pause.map(|seconds| clock::now() + TimeDelta::seconds(*seconds));
        let state = if next.is_some() { "waiting" } else { "dead" };
        let fields = [
            state.into(),
            (item.tries + 1).into(),
            next.unwrap_or(item.due).into(),
            error.into(),
            SqlValue::from(&item.id),
            SqlValue::from(&item.claim),
        ];
        let sql = "UPDATE suil.server_work SET state = $1, worker = NULL, tries = $2, due = $3, error = $4 \
                   WHERE id = $5 AND worker = $6";
        self.database.write(|session| {
            // A request during the work counts as a new one.
            session.execute(AGAIN, &[SqlValue::from(&item.id), SqlValue::from(&item.claim)])?;
            session.execute(sql, &fields)
        })?;
        self.notify();
        Ok(next)
    }

    pub fn count(&self) -> Result<QueueCounts, Problem> {
        let sql = "SELECT kind, state, COUNT(*) FROM suil.server_work WHERE state IN ('waiting', 'running') GROUP BY kind, state";
        self.database.read(|session| {
            let mut counts = QueueCounts::default();
            for row in session.query(sql, &[])? {
                let count = row.int(2)?;
                match (row.text(0)?.as_str(), row.text(1)?.as_str()) {
                    (_, "running") => counts.running += count,
                    (kind, _) if kind == WorkKind::Event.word() => counts.events += count,
                    _ => counts.jobs += count,
                }
            }
            Ok(counts)
        })
    }

    /// The number of items that were given up.
    pub fn count_dead(&self) -> Result<i64, Problem> {
        let sql = "SELECT COUNT(*) FROM suil.server_work WHERE state = 'dead'";
        self.database.read(|session| Ok(session.query(sql, &[])?.first().map_or(Ok(0), |row| row.int(0))?))
    }

    /// Removes events that were handled before `before`.
    pub fn prune(&self, before: DateTime<Utc>) -> Result<u64, Problem> {
        let sql = "DELETE FROM suil.server_work WHERE state IN ('done', 'ignored', 'dead') AND received < $1";
        self.database.execute(sql, &[before.into()])
    }
}
