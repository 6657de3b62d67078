//! The workflow runs that the server starts, and the jobs in them, as rows of the store.

use super::queue_job::WorkScope;
use super::server_database::ServerDatabase;
use crate::job::job_result::JobResult;
use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use suil_base::core::{CollectMap, Problem, clock};
use suil_terraform::store::sql::{SqlRow, SqlValue, to_json_value};

/// A workflow run for some stacks of a run.
#[derive(Clone, PartialEq, Debug)]
pub struct Dispatch {
    pub id: String,
    pub repo: i64,
    pub scope: WorkScope,
    pub run: String,
    /// `plan`, `apply` or `drift`.
    pub mode: String,
    pub wave: i64,
    pub environment: String,
    /// The commit that the jobs check out.
    pub revision: String,
    pub stacks: Vec<DispatchedStack>,
    pub state: DispatchState,
    /// GitHub's id of the workflow run, if it is known.
    pub workflow_run: Option<i64>,
    pub url: Option<String>,
    pub error: Option<String>,
    pub sent: Option<DateTime<Utc>>,
    pub created: DateTime<Utc>,
}

suil_terraform::words! {
    /// The state of a dispatch.
    DispatchState {
        New = "new",
        /// GitHub was asked, and the answer is not stored yet.
        Sending = "sending",
        Sent = "sent",
        /// The workflow run has ended.
        Ended = "ended",
        /// GitHub refused it.
        Refused = "refused",
    }
}

/// An entry of the job matrix.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct DispatchedStack {
    /// The folder of the stack.
    pub stack: String,
    pub key: String,
    pub instance: String,
    pub workspace: String,
    pub environment: String,
    pub wave: u32,
    pub tool: String,
    pub tool_version: String,
    pub plan_output: String,
    pub sha: String,
    /// The run with the plan, for an apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan_run_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub artifact: Option<String>,
}

const COLUMNS: &str =
    "id, repo, pull, run, mode, wave, environment, revision, stacks, state, workflow_run, url, error, sent, created";

fn read_dispatch(row: &SqlRow) -> Result<Dispatch, Problem> {
    Ok(Dispatch {
        id: row.text(0)?,
        repo: row.int(1)?,
        scope: WorkScope::from_number(row.int(2)?),
        run: row.text(3)?,
        mode: row.text(4)?,
        wave: row.int(5)?,
        environment: row.text(6)?,
        revision: row.text(7)?,
        stacks: row.json(8)?,
        state: row.word(9, DispatchState::of)?,
        workflow_run: row.maybe_int(10)?,
        url: row.maybe_text(11)?,
        error: row.maybe_text(12)?,
        sent: row.maybe_time(13)?,
        created: row.time(14)?,
    })
}

fn query(database: &ServerDatabase, condition: &str, fields: &[SqlValue]) -> Result<Vec<Dispatch>, Problem> {
    let sql = format!("SELECT {COLUMNS} FROM suil.server_dispatches WHERE {condition} ORDER BY created, id");
    database.read(|session| {
        Ok(session.query(&sql, fields)?.iter().map(read_dispatch).collect::<Result<Vec<_>, Problem>>()?)
    })
}

/// The dispatches of a run, the oldest first.
pub fn list_dispatches(database: &ServerDatabase, run: &str) -> Result<Vec<Dispatch>, Problem> {
    query(database, "run = $1", &[run.into()])
}

/// All dispatches whose workflow run may still be running.
pub fn list_open_dispatches(database: &ServerDatabase) -> Result<Vec<Dispatch>, Problem> {
    query(database, "state IN ('new', 'sending', 'sent')", &[])
}

pub fn find_by_workflow_run(
    database: &ServerDatabase,
    repo: i64,
    workflow_run: i64,
) -> Result<Option<Dispatch>, Problem> {
    Ok(query(database, "repo = $1 AND workflow_run = $2", &[repo.into(), workflow_run.into()])?.pop())
}

/// Stores a new dispatch, with a job for each of its stacks.
pub fn add_dispatch(database: &ServerDatabase, new: &Dispatch) -> Result<(), Problem> {
    let fields = [
        SqlValue::from(&new.id),
        new.repo.into(),
        new.scope.to_number().into(),
        SqlValue::from(&new.run),
        SqlValue::from(&new.mode),
        new.wave.into(),
        SqlValue::from(&new.environment),
        SqlValue::from(&new.revision),
        to_json_value(&new.stacks),
        new.state.word().into(),
        SqlValue::Int(new.workflow_run),
        SqlValue::from(&new.url),
        SqlValue::from(&new.error),
        new.sent.into(),
        new.created.into(),
    ];
    let marks: Vec<String> = (1..=fields.len()).map(|n| format!("${n}")).collect();
    let sql = format!(
        "INSERT INTO suil.server_dispatches ({COLUMNS}) VALUES ({}) ON CONFLICT (id) DO NOTHING",
        marks.join(", ")
    );
    let keys: Vec<&str> = new.stacks.iter().map(|stack| stack.key.as_str()).collect();
    database.write(|session| {
        session.execute(&sql, &fields)?;
        for key in &keys {
            let fields = [SqlValue::from(&new.run), (*key).into(), SqlValue::from(&new.id)];
            session.execute(
                "INSERT INTO suil.server_jobs (run, stack, dispatch, phase, attempt) VALUES ($1, $2, $3, 'queued', 1) \
                 ON CONFLICT (run, stack) DO NOTHING",
                &fields,
            )?;
        }
        Ok(())
    })
}

/// Stores the state of a dispatch and what GitHub answered.
pub fn update_dispatch(database: &ServerDatabase, dispatch: &Dispatch) -> Result<(), Problem> {
    let fields = [
        dispatch.state.word().into(),
        SqlValue::Int(dispatch.workflow_run),
        SqlValue::from(&dispatch.url),
        SqlValue::from(&dispatch.error),
        dispatch.sent.into(),
        SqlValue::from(&dispatch.id),
    ];
    // The call of a job may have bound it in the meantime.
    let sql = "UPDATE suil.server_dispatches SET state = CASE state WHEN 'ended' THEN state ELSE $1 END, \
               workflow_run = COALESCE(workflow_run, $2), url = COALESCE($3, url), error = $4, sent = $5 WHERE id = $6";
    database.execute(sql, &fields).map(drop)
}

/// Binds a dispatch to a workflow run, unless it has one.
pub fn bind_dispatch(database: &ServerDatabase, id: &str, workflow_run: i64) -> Result<bool, Problem> {
    let sql = "UPDATE suil.server_dispatches SET workflow_run = $1, state = CASE state WHEN 'sending' THEN 'sent' ELSE state END \
               WHERE id = $2 AND (workflow_run IS NULL OR workflow_run = $1)";
    Ok(database.execute(sql, &[workflow_run.into(), id.into()])? > 0)
}

/// Takes back a dispatch that was never sent, so that its stacks wait again.
pub fn withdraw_dispatch(database: &ServerDatabase, id: &str) -> Result<(), Problem> {
    database.write(|session| {
        let own = [SqlValue::from(id)];
        if session.execute("DELETE FROM suil.server_dispatches WHERE id = $1 AND state = 'new'", &own)? > 0 {
            session.execute("DELETE FROM suil.server_jobs WHERE dispatch = $1", &own)?;
        }
        Ok(())
    })
}

/// Marks a workflow run as ended, with its jobs that have not reported a result.
pub fn end_dispatch(database: &ServerDatabase, id: &str) -> Result<(), Problem> {
    database.write(|session| {
        session.execute("UPDATE suil.server_dispatches SET state = 'ended' WHERE id = $1", &[id.into()])?;
        let sql = "UPDATE suil.server_jobs SET phase = 'gone' WHERE dispatch = $1 AND phase IN ('queued', 'waiting', 'running')";
        session.execute(sql, &[id.into()])
    })?;
    Ok(())
}

/// The job of one stack in a run.
#[derive(Clone, PartialEq, Debug)]
pub struct StackJob {
    pub stack: String,
    pub dispatch: Option<String>,
    pub phase: JobPhase,
    pub url: Option<String>,
    /// The last sign of life.
    pub seen: Option<DateTime<Utc>>,
    pub attempt: i64,
    pub result: Option<JobResult>,
    /// The workflow run of a job that the server did not start itself.
    pub workflow_run: Option<i64>,
}

suil_terraform::words! {
    /// The progress of a job.
    JobPhase {
        Queued = "queued",
        /// It waits for the reviewers of its environment.
        Waiting = "waiting",
        Running = "running",
        /// Its result has not been processed yet.
        Reported = "reported",
        Ended = "ended",
        /// It ended without a result.
        Gone = "gone",
        /// A reviewer rejected it.
        Rejected = "rejected",
        /// It was refused or cancelled before it began, so it has changed nothing.
        Withdrawn = "withdrawn",
    }
}

/// The jobs of a run by stack.
pub fn list_jobs(database: &ServerDatabase, run: &str) -> Result<BTreeMap<String, StackJob>, Problem> {
    let sql =
        "SELECT stack, dispatch, phase, url, seen, attempt, result, workflow_run FROM suil.server_jobs WHERE run = $1";
    database.read(|session| {
        let read = |row: &SqlRow| {
            let result = row.maybe_text(6)?.and_then(|text| serde_json::from_str(&text).ok());
            Ok(StackJob {
                stack: row.text(0)?,
                dispatch: row.maybe_text(1)?,
                phase: row.word(2, JobPhase::of)?,
                url: row.maybe_text(3)?,
                seen: row.maybe_time(4)?,
                attempt: row.int(5)?,
                result,
                workflow_run: row.maybe_int(7)?,
            })
        };
        let jobs = session.query(sql, &[run.into()])?.iter().map(read).collect::<Result<Vec<StackJob>, Problem>>()?;
        Ok(jobs.into_iter().map(|job| (job.stack.clone(), job)).collect_map())
    })
}

/// Records what GitHub says about a job that has not reported a result.
pub fn put_phase(
    database: &ServerDatabase,
    run: &str,
    stack: &str,
    phase: JobPhase,
    url: Option<&str>,
) -> Result<(), Problem> {
    let url = SqlValue::Text(url.map(str::to_owned));
    let fields = [phase.word().into(), url, clock::now().into(), run.into(), stack.into()];
    let sql = "UPDATE suil.server_jobs SET phase = $1, url = COALESCE($2, url), seen = $3 WHERE run = $4 AND stack = $5 \
               AND phase IN ('queued', 'waiting', 'running', 'gone')";
    database.execute(sql, &fields).map(drop)
}

/// Withdraws the jobs of a run that wait for a runner or for reviewers.
pub fn withdraw_waiting_jobs(database: &ServerDatabase, run: &str) -> Result<(), Problem> {
    let sql = "UPDATE suil.server_jobs SET phase = 'withdrawn' WHERE run = $1 AND phase IN ('queued', 'waiting')";
    database.execute(sql, &[run.into()]).map(drop)
}

/// Adds jobs that the server did not start itself.
pub fn add_foreign_jobs(
    database: &ServerDatabase,
    run: &str,
    stacks: &[String],
    workflow_run: i64,
) -> Result<(), Problem> {
    database.write(|session| {
        for stack in stacks {
            let sql = "INSERT INTO suil.server_jobs (run, stack, phase, attempt, seen, workflow_run) \
                       VALUES ($1, $2, 'running', 1, $3, $4) ON CONFLICT (run, stack) DO NOTHING";
            session.execute(sql, &[run.into(), SqlValue::from(stack), clock::now().into(), workflow_run.into()])?;
        }
        Ok(())
    })
}

/// Marks the jobs of a workflow run that the server did not start as ended. Returns their run, if there are any.
pub fn end_foreign_jobs(database: &ServerDatabase, workflow_run: i64) -> Result<Option<String>, Problem> {
    let own = [workflow_run.into()];
    database.write(|session| {
        let sql = "UPDATE suil.server_jobs SET phase = 'gone' WHERE workflow_run = $1 AND dispatch IS NULL AND phase = 'running'";
        session.execute(sql, &own)?;
        let sql = "SELECT run FROM suil.server_jobs WHERE workflow_run = $1 AND dispatch IS NULL LIMIT 1";
        Ok(session.query(sql, &own)?.first().map(|row| row.text(0)).transpose()?)
    })
}

/// The outcome of storing a result.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResultStored {
    New,
    /// The same result was stored before.
    Same,
    /// The stack has another result.
    Conflict,
}

/// Stores the result of a job. That of a newer attempt replaces the old one.
pub fn put_result(
    database: &ServerDatabase,
    run: &str,
    stack: &str,
    attempt: i64,
    result: &JobResult,
) -> Result<ResultStored, Problem> {
    let text = serde_json::to_string(result).unwrap_or_default();
    let digest = suil_base::core::digest::sha256(text.as_bytes());
    let fields = [
        SqlValue::from(&text),
        SqlValue::from(&digest),
        attempt.into(),
        clock::now().into(),
        SqlValue::from(&result.job_url),
        run.into(),
        stack.into(),
    ];
    let sql = "UPDATE suil.server_jobs SET result = $1, digest = $2, attempt = $3, seen = $4, url = COALESCE(url, $5), phase = 'reported' \
               WHERE run = $6 AND stack = $7 AND (result IS NULL OR attempt < $3)";
    database.write(|session| {
        if session.execute(sql, &fields)? > 0 {
            return Ok(ResultStored::New);
        }
        let known = "SELECT digest FROM suil.server_jobs WHERE run = $1 AND stack = $2";
        let known = session.query(known, &[run.into(), stack.into()])?;
        let known = known.first().map(|row| row.maybe_text(0)).transpose()?.flatten();
        Ok(if known.as_ref() == Some(&digest) { ResultStored::Same } else { ResultStored::Conflict })
    })
}

/// Marks a result as processed, and removes the text of its plan, which the store keeps elsewhere.
pub fn end_job(database: &ServerDatabase, run: &str, job: &StackJob) -> Result<(), Problem> {
    let short = job.result.as_ref().map(|result| JobResult { plan_text: None, ..result.clone() });
    let fields = [to_json_value(&short), run.into(), SqlValue::from(&job.stack), job.attempt.into()];
    let sql = "UPDATE suil.server_jobs SET phase = 'ended', result = $1 WHERE run = $2 AND stack = $3 AND attempt = $4 AND phase = 'reported'";
    database.execute(sql, &fields).map(drop)
}

/// The runs with results that have not been processed.
pub fn list_reported_runs(database: &ServerDatabase) -> Result<std::collections::BTreeSet<String>, Problem> {
    let sql = "SELECT DISTINCT run FROM suil.server_jobs WHERE phase = 'reported'";
    database
        .read(|session| Ok(session.query(sql, &[])?.iter().map(|row| row.text(0)).collect::<Result<_, Problem>>()?))
}
