//! The server's own tables, beside those of the store: events, repositories, pull requests, dispatches, checks, keys.
//!
//! They have a version of their own, so that other commands can use the same store without knowing them.

use chrono::{DateTime, TimeDelta, Utc};
use std::sync::Arc;
use suil_base::core::{Problem, problem::ProblemKind};
use suil_terraform::store::sql::{SqlDatabase, SqlError, SqlTransaction, SqlValue, WriteMode, read_from, write_to};

/// One migration per version. A released migration never changes.
const STEPS: &[&[&str]] = &[&[
    // Webhooks and jobs. `subject` is what they are about: only one of a subject is handled at a time.
    "CREATE TABLE suil.server_work (
        id TEXT PRIMARY KEY, kind TEXT NOT NULL, name TEXT NOT NULL, subject TEXT NOT NULL, payload TEXT NOT NULL,
        state TEXT NOT NULL, tries BIGINT NOT NULL, due BIGINT NOT NULL, received BIGINT NOT NULL, worker TEXT,
        claimed BIGINT, again BIGINT, error TEXT, run TEXT)",
    "CREATE INDEX server_work_by_state ON suil.server_work (state, due)",
    "CREATE INDEX server_work_by_subject ON suil.server_work (subject, state)",
    "CREATE TABLE suil.server_repos (
        id BIGINT PRIMARY KEY, name TEXT NOT NULL, installation BIGINT NOT NULL, branch TEXT NOT NULL,
        state TEXT NOT NULL, config TEXT, changed BIGINT NOT NULL)",
    "CREATE TABLE suil.server_pulls (
        repo BIGINT NOT NULL, pull BIGINT NOT NULL, head TEXT NOT NULL, state TEXT NOT NULL, author TEXT NOT NULL,
        comment BIGINT, comment_digest TEXT, written BIGINT NOT NULL, notes TEXT NOT NULL,
        PRIMARY KEY (repo, pull))",
    // The stacks that a commit of a pull request affects, compared with a branch.
    "CREATE TABLE suil.server_changes (
        repo BIGINT NOT NULL, pull BIGINT NOT NULL, head TEXT NOT NULL, base TEXT NOT NULL, document TEXT NOT NULL,
        run TEXT, at BIGINT NOT NULL, PRIMARY KEY (repo, pull, head, base))",
    "CREATE TABLE suil.server_dispatches (
        id TEXT PRIMARY KEY, repo BIGINT NOT NULL, pull BIGINT NOT NULL, run TEXT NOT NULL, mode TEXT NOT NULL,
        wave BIGINT NOT NULL, environment TEXT NOT NULL, revision TEXT NOT NULL, stacks TEXT NOT NULL,
        state TEXT NOT NULL, workflow_run BIGINT, url TEXT, error TEXT, sent BIGINT, created BIGINT NOT NULL)",
    "CREATE INDEX server_dispatches_by_run ON suil.server_dispatches (run)",
    "CREATE INDEX server_dispatches_by_workflow ON suil.server_dispatches (workflow_run)",
    // The job of a stack, as GitHub and the runner report it.
    "CREATE TABLE suil.server_jobs (
        run TEXT NOT NULL, stack TEXT NOT NULL, dispatch TEXT, phase TEXT NOT NULL, url TEXT, seen BIGINT,
        attempt BIGINT NOT NULL, result TEXT, digest TEXT, workflow_run BIGINT, PRIMARY KEY (run, stack))",
    "CREATE TABLE suil.server_checks (
        repo BIGINT NOT NULL, revision TEXT NOT NULL, name TEXT NOT NULL, number BIGINT, run TEXT NOT NULL,
        is_open BIGINT NOT NULL, digest TEXT NOT NULL, at BIGINT NOT NULL, PRIMARY KEY (repo, revision, name))",
    "CREATE TABLE suil.server_keys (
        id TEXT PRIMARY KEY, name TEXT NOT NULL, digest TEXT NOT NULL, start TEXT NOT NULL, scopes TEXT NOT NULL,
        repos TEXT NOT NULL, created BIGINT NOT NULL, revoked BIGINT)",
    "CREATE TABLE suil.server_sessions (
        digest TEXT PRIMARY KEY, login TEXT NOT NULL, document TEXT NOT NULL, ends BIGINT NOT NULL)",
    // Identifiers of runner tokens that were used.
    "CREATE TABLE suil.server_tokens (id TEXT PRIMARY KEY, ends BIGINT NOT NULL)",
    "CREATE TABLE suil.server_values (name TEXT PRIMARY KEY, value TEXT NOT NULL)",
]];

/// Only one process migrates the tables, or claims work, at a time: `suil` in ASCII, and one more.
const TURN: &str = "SELECT pg_advisory_xact_lock(1937074541)";

/// The database with the server's tables.
#[derive(Clone)]
pub struct ServerDatabase(Arc<dyn SqlDatabase>);

impl ServerDatabase {
    /// Creates or migrates the tables.
    ///
    /// # Errors
    /// The database cannot be reached, or a newer suil has created the tables (refused).
    pub fn open(database: Arc<dyn SqlDatabase>) -> Result<ServerDatabase, Problem> {
        let latest = STEPS.len() as i64;
        let place = database.place();
        let database = ServerDatabase(database);
        database.write(|session| {
            wait_for_turn(session)?;
            session.execute("CREATE TABLE IF NOT EXISTS suil.server_layout (version BIGINT NOT NULL)", &[])?;
            let rows = session.query("SELECT version FROM suil.server_layout", &[])?;
            let version = rows.first().map(|row| row.int(0)).transpose()?.unwrap_or(0);
            if version > latest {
                let problem = Problem::new(format!("the server's tables in `{place}` were created by a newer suil"));
                return Err(problem
                    .help("use the newer suil, which reads older stores as well")
                    .kind(ProblemKind::Refused)
                    .into());
            }
            for sql in STEPS.iter().skip(usize::try_from(version).unwrap_or(0)).copied().flatten() {
                session.execute(sql, &[])?;
            }
            if version != latest {
                session.execute("DELETE FROM suil.server_layout", &[])?;
                session.execute("INSERT INTO suil.server_layout (version) VALUES ($1)", &[latest.into()])?;
            }
            Ok(())
        })?;
        Ok(database)
    }

    pub fn read<T>(&self, work: impl FnMut(&mut dyn SqlTransaction) -> Result<T, SqlError>) -> Result<T, Problem> {
        read_from(&self.0, work)
    }

    /// Runs a transaction. `work` must have the same effect if it is repeated.
    pub fn write<T>(&self, work: impl FnMut(&mut dyn SqlTransaction) -> Result<T, SqlError>) -> Result<T, Problem> {
        write_to(&self.0, WriteMode::Idempotent, work)
    }

    /// Runs one statement that has the same effect if it is repeated. Returns the number of changed rows.
    pub fn execute(&self, sql: &str, fields: &[SqlValue]) -> Result<u64, Problem> {
        self.write(|session| session.execute(sql, fields))
    }

    /// Becomes the leader, or stays it. Another process follows when the lease has ended.
    pub fn take_lead(&self, own: &str, now: DateTime<Utc>, lease: TimeDelta) -> Result<bool, Problem> {
        let until = (now + lease).timestamp_millis();
        self.write(|session| {
            wait_for_turn(session)?;
            let rows = session.query("SELECT value FROM suil.server_values WHERE name = 'leader'", &[])?;
            let known = rows.first().map(|row| row.text(0)).transpose()?.unwrap_or_default();
            let (holder, end) = known.split_once(' ').unwrap_or_default();
            if holder != own && end.parse().is_ok_and(|end: i64| end > now.timestamp_millis()) {
                return Ok(false);
            }
            let sql = "INSERT INTO suil.server_values (name, value) VALUES ('leader', $1) \
                   ON CONFLICT (name) DO UPDATE SET value = excluded.value";
            session.execute(sql, &[SqlValue::from(&format!("{own} {until}"))])?;
            Ok(true)
        })
    }

    /// A value that the server keeps, such as the key of its sessions.
    pub fn value(&self, name: &str) -> Result<Option<String>, Problem> {
        let sql = "SELECT value FROM suil.server_values WHERE name = $1";
        self.read(|session| Ok(session.query(sql, &[name.into()])?.first().map(|row| row.text(0)).transpose()?))
    }

    /// A value that is made only once. If several processes make it at the same time, the first one counts for all.
    ///
    /// # Errors
    /// As [`ServerDatabase::write`], or those of `make`.
    pub fn keep_first_value(
        &self,
        name: &str,
        make: impl FnOnce() -> Result<String, Problem>,
    ) -> Result<String, Problem> {
        if let Some(known) = self.value(name)? {
            return Ok(known);
        }
        let value = make()?;
        let sql = "INSERT INTO suil.server_values (name, value) VALUES ($1, $2) ON CONFLICT (name) DO NOTHING";
        self.execute(sql, &[name.into(), SqlValue::from(&value)])?;
        Ok(self.value(name)?.unwrap_or(value))
    }

    /// The names of values that begin with `start`, with the values.
    pub fn values(&self, start: &str) -> Result<Vec<(String, String)>, Problem> {
        let sql = "SELECT name, value FROM suil.server_values WHERE name LIKE $1 ORDER BY name";
        self.read(|session| {
            let rows = session.query(sql, &[SqlValue::from(&format!("{start}%"))])?;
            Ok(rows.iter().map(|row| Ok((row.text(0)?, row.text(1)?))).collect::<Result<_, Problem>>()?)
        })
    }

    pub fn remove_value(&self, name: &str) -> Result<(), Problem> {
        self.execute("DELETE FROM suil.server_values WHERE name = $1", &[name.into()]).map(drop)
    }

    pub fn set_value(&self, name: &str, value: &str) -> Result<(), Problem> {
        let sql = "INSERT INTO suil.server_values (name, value) VALUES ($1, $2) \
                   ON CONFLICT (name) DO UPDATE SET value = excluded.value";
        self.execute(sql, &[name.into(), value.into()]).map(drop)
    }
}

/// Waits until no other process is in a transaction that called this. SQLite has only one writer anyway.
pub fn wait_for_turn(session: &mut dyn SqlTransaction) -> Result<(), SqlError> {
    if session.is_shared() {
        session.query(TURN, &[])?;
    }
    Ok(())
}
