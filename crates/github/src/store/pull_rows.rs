//! The rows about pull requests: their heads, their comment, and the stacks that each head affects.

use super::resolved_change::ResolvedChange;
use super::server_database::ServerDatabase;
use crate::api::repository_api::PullRequest;
use chrono::{DateTime, Utc};
use suil_base::core::{Problem, clock};
use suil_terraform::store::sql::{SqlRow, SqlValue, to_json_value};

/// A pull request as it was when GitHub was last asked.
#[derive(Clone, PartialEq, Debug)]
pub struct PullRow {
    pub repo: i64,
    pub number: i64,
    pub head: String,
    pub state: PullState,
    pub author: String,
    /// The id of the server's comment.
    pub comment: Option<i64>,
    pub comment_digest: Option<String>,
    /// When the comment and the summary checks were last written.
    pub written: DateTime<Utc>,
    /// Notes about the base branch, for the comment.
    pub notes: Vec<String>,
}

suil_terraform::words! {
    /// The state of a pull request.
    PullState {
        Open = "open",
        /// Its commits come from another repository.
        Fork = "fork",
        Closed = "closed",
        Merged = "merged",
    }
}

impl PullState {
    pub fn from_pull(pull: &PullRequest) -> PullState {
        match (pull.is_open(), pull.merged) {
            (true, _) if pull.is_from_fork() => PullState::Fork,
            (true, _) => PullState::Open,
            (false, true) => PullState::Merged,
            (false, false) => PullState::Closed,
        }
    }
}

const COLUMNS: &str = "repo, pull, head, state, author, comment, comment_digest, written, notes";

fn read_pull(row: &SqlRow) -> Result<PullRow, Problem> {
    Ok(PullRow {
        repo: row.int(0)?,
        number: row.int(1)?,
        head: row.text(2)?,
        state: row.word(3, PullState::of)?,
        author: row.text(4)?,
        comment: row.maybe_int(5)?,
        comment_digest: row.maybe_text(6)?,
        written: row.time(7)?,
        notes: row.json(8)?,
    })
}

pub fn find_pull(database: &ServerDatabase, repo: i64, number: i64) -> Result<Option<PullRow>, Problem> {
    let sql = format!("SELECT {COLUMNS} FROM suil.server_pulls WHERE repo = $1 AND pull = $2");
    database
        .read(|session| Ok(session.query(&sql, &[repo.into(), number.into()])?.first().map(read_pull).transpose()?))
}

/// The known pull requests of a repository.
pub fn list_pulls(database: &ServerDatabase, repo: i64) -> Result<Vec<PullRow>, Problem> {
    let sql = format!("SELECT {COLUMNS} FROM suil.server_pulls WHERE repo = $1 ORDER BY pull");
    database.read(|session| {
        Ok(session.query(&sql, &[repo.into()])?.iter().map(read_pull).collect::<Result<Vec<_>, Problem>>()?)
    })
}

pub fn put_pull(database: &ServerDatabase, pull: &PullRow) -> Result<(), Problem> {
    let fields = [
        pull.repo.into(),
        pull.number.into(),
        SqlValue::from(&pull.head),
        pull.state.word().into(),
        SqlValue::from(&pull.author),
        SqlValue::Int(pull.comment),
        SqlValue::from(&pull.comment_digest),
        pull.written.into(),
        to_json_value(&pull.notes),
    ];
    let sql = format!(
        "INSERT INTO suil.server_pulls ({COLUMNS}) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9) \
         ON CONFLICT (repo, pull) DO UPDATE SET head = excluded.head, state = excluded.state, author = excluded.author, \
         comment = excluded.comment, comment_digest = excluded.comment_digest, written = excluded.written, \
         notes = excluded.notes"
    );
    database.execute(&sql, &fields).map(drop)
}

/// The resolved head of a pull request, and its first plan run.
#[derive(Clone, PartialEq, Debug)]
pub struct ChangeRow {
    pub change: ResolvedChange,
    /// `None` before the run exists, and after it was superseded.
    pub run: Option<String>,
    pub at: DateTime<Utc>,
}

pub fn find_change(database: &ServerDatabase, repo: i64, pull: i64, head: &str) -> Result<Option<ChangeRow>, Problem> {
    let sql = "SELECT document, run, at FROM suil.server_changes WHERE repo = $1 AND pull = $2 AND head = $3 ORDER BY at DESC LIMIT 1";
    database.read(|session| {
        let rows = session.query(sql, &[repo.into(), pull.into(), head.into()])?;
        let read = |row: &SqlRow| Ok(ChangeRow { change: row.json(0)?, run: row.maybe_text(1)?, at: row.time(2)? });
        Ok(rows.first().map(read).transpose().map_err(|problem: Problem| problem)?)
    })
}

/// Stores the resolved head for this base branch.
pub fn put_change(
    database: &ServerDatabase,
    id: (i64, i64),
    head: &str,
    base: &str,
    change: &ResolvedChange,
) -> Result<(), Problem> {
    let fields = [id.0.into(), id.1.into(), head.into(), base.into(), to_json_value(change), clock::now().into()];
    let sql = "INSERT INTO suil.server_changes (repo, pull, head, base, document, at) VALUES ($1, $2, $3, $4, $5, $6) \
               ON CONFLICT (repo, pull, head, base) DO UPDATE SET document = excluded.document, at = excluded.at";
    database.execute(sql, &fields).map(drop)
}

/// Makes the stacks that were found for this base branch count again. Returns false if they must be searched for.
pub fn choose_change(database: &ServerDatabase, id: (i64, i64), head: &str, base: &str) -> Result<bool, Problem> {
    let fields = [id.0.into(), id.1.into(), head.into(), base.into()];
    let sql = "SELECT document FROM suil.server_changes WHERE repo = $1 AND pull = $2 AND head = $3 AND base = $4";
    let known: Option<ResolvedChange> =
        database.read(|session| Ok(session.query(sql, &fields)?.first().map(|row| row.json(0)).transpose()?))?;
    // The reason for an error may be gone: it can be in the default branch.
    if known.is_none_or(|change| change.failure.is_some()) {
        return Ok(false);
    }
    let sql = "UPDATE suil.server_changes SET at = $5 WHERE repo = $1 AND pull = $2 AND head = $3 AND base = $4 AND EXISTS \
               (SELECT 1 FROM suil.server_changes AS other WHERE other.repo = $1 AND other.pull = $2 AND other.head = $3 \
               AND other.base <> $4 AND other.at >= server_changes.at)";
    let [repo, pull, head, base] = fields;
    database.execute(sql, &[repo, pull, head, base, clock::now().into()])?;
    Ok(true)
}

/// Stores the first plan run of a head for this base branch.
pub fn set_change_run(
    database: &ServerDatabase,
    id: (i64, i64),
    head: &str,
    base: &str,
    run: &str,
) -> Result<(), Problem> {
    let sql = "UPDATE suil.server_changes SET run = $1 WHERE repo = $2 AND pull = $3 AND head = $4 AND base = $5";
    database.execute(sql, &[run.into(), id.0.into(), id.1.into(), head.into(), base.into()]).map(drop)
}

/// Forgets the plan runs of a head, so that it is planned again if it comes back.
pub fn forget_change_runs(database: &ServerDatabase, id: (i64, i64), head: &str) -> Result<(), Problem> {
    let sql = "UPDATE suil.server_changes SET run = NULL WHERE repo = $1 AND pull = $2 AND head = $3";
    database.execute(sql, &[id.0.into(), id.1.into(), head.into()]).map(drop)
}

/// The pull request whose current head is this commit.
pub fn find_pull_by_head(database: &ServerDatabase, repo: i64, head: &str) -> Result<Option<PullRow>, Problem> {
    Ok(list_pulls(database, repo)?.into_iter().rev().find(|pull| pull.head == head))
}
