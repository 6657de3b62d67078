//! The runs of a pull request between the jobs of GitHub Actions: a file in a git ref of the repository.

use super::job_backend::JobBackend;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::job::job_result::LONGEST_PLAN;
use crate::pull::pull_view::list_applied;
use crate::store::github_server::{GithubServer, RunRequest};
use crate::store::pull_rows::{self, PullRow, PullState};
use crate::store::queue_job::WorkScope;
use crate::store::resolved_change::ResolvedChange;
use crate::work::publish::learn_checks;
use crate::work::pull_work::PullWork;
use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use suil_base::core::{Problem, clock};
use suil_terraform::store::{
    ChangeCounts, ChangedAddresses, OutcomeDetails, StackOutcome, StackPhase, StackRunMode, StackRunRow, StackRunState,
    StackRunTrigger, StackState, StackStatusRow, rows::truncate_text,
};

const VERSION: u32 = 1;
const FILE: &str = "pull.json";
/// The start of the names of values with the workflow run of a run.
const WORKFLOW: &str = "workflow ";

#[derive(Serialize, Deserialize)]
struct StoredPull {
    version: u32,
    head: String,
    base: String,
    state: String,
    author: String,
    /// The id of suil's comment.
    comment: Option<i64>,
    /// The first plan of the head.
    plan: Option<String>,
    runs: Vec<StoredRun>,
}

#[derive(Serialize, Deserialize)]
struct StoredRun {
    id: String,
    mode: String,
    trigger: String,
    state: String,
    commit: Option<String>,
    who: String,
    reason: String,
    /// Milliseconds since 1970.
    started: i64,
    ended: Option<i64>,
    /// The workflow run at GitHub that has done the work.
    workflow: Option<i64>,
    stacks: Vec<StoredStack>,
}

#[derive(Serialize, Deserialize)]
struct StoredStack {
    key: String,
    wave: u32,
    environment: Option<String>,
    reasons: Vec<String>,
    via: Vec<String>,
    state: String,
    blocked_by: Option<String>,
    outcomes: Vec<StoredOutcome>,
}

#[derive(Serialize, Deserialize)]
struct StoredOutcome {
    phase: String,
    summary: ChangeCounts,
    addresses: ChangedAddresses,
    error: Option<String>,
    unknown: Vec<String>,
    text: Option<String>,
    #[serde(default)]
    details: OutcomeDetails,
}

/// The name of the ref, without `refs/`.
fn to_ref_name(pull: i64) -> String {
    format!("suil/pulls/{pull}")
}

fn read_word<T>(word: &str, read: impl Fn(&str) -> Option<T>) -> Result<T, Problem> {
    read(word).ok_or_else(|| {
        Problem::new(format!("the stored runs of the pull request have the unknown word `{word}`"))
            .help("use the same version of suil in all workflows")
    })
}

fn read_time(milliseconds: i64) -> DateTime<Utc> {
    DateTime::from_timestamp_millis(milliseconds).unwrap_or_default()
}

/// Restores the runs that earlier jobs have stored.
///
/// # Errors
/// GitHub, git or the store failed, or a newer suil has stored them.
pub fn load_pull(server: &GithubServer, job: &JobBackend, repo: &Repository, number: i64) -> Result<(), WorkError> {
    let name = to_ref_name(number);
    let api = server.api(repo);
    let Some((_, commit)) = api.refs(&name)?.into_iter().find(|(known, _)| *known == name) else { return Ok(()) };
    let clone = server.clones.open(&server.github, repo)?;
    clone.fetch(&[(&format!("refs/{name}"), &format!("refs/suil/stored/{number}"))])?;
    let text = clone.read_file(&commit, FILE)?.unwrap_or_default();
    let invalid = |e: serde_json::Error| Problem::new(format!("`{FILE}` in `refs/{name}` is not valid: {e}"));
    let stored: StoredPull =
        serde_json::from_slice(&text).map_err(|e| invalid(e).help("delete the ref, then comment `suil plan`"))?;
    if stored.version > VERSION {
        let problem = Problem::new("a newer suil has stored the runs of this pull request");
        return Err(problem.help("use the same version of suil in all workflows").into());
    }
    let row = PullRow {
        repo: repo.id,
        number,
        head: stored.head.clone(),
        state: read_word(&stored.state, PullState::of)?,
        author: stored.author,
        comment: stored.comment,
        comment_digest: None,
        written: DateTime::UNIX_EPOCH,
        notes: Vec::new(),
    };
    pull_rows::put_pull(&server.database, &row)?;
    let id = (repo.id, number);
    // The affected stacks are searched for again: only the run counts.
    pull_rows::put_change(&server.database, id, &stored.head, &stored.base, &ResolvedChange::unresolved())?;
    if let Some(run) = &stored.plan {
        pull_rows::set_change_run(&server.database, id, &stored.head, &stored.base, run)?;
    }
    for run in stored.runs {
        restore_run(server, job, repo, number, run)?;
    }
    learn_checks(server, repo, &stored.head)
}

fn restore_run(
    server: &GithubServer,
    job: &JobBackend,
    repo: &Repository,
    number: i64,
    stored: StoredRun,
) -> Result<(), WorkError> {
    let request = RunRequest {
        mode: read_word(&stored.mode, StackRunMode::of)?,
        trigger: read_word(&stored.trigger, StackRunTrigger::of)?,
        scope: WorkScope::Pull(number),
        commit: "",
        who: &stored.who,
        reason: stored.reason,
    };
    let mut run = StackRunRow {
        id: stored.id,
        commit: stored.commit,
        state: read_word(&stored.state, StackRunState::of)?,
        started: read_time(stored.started),
        ended: stored.ended.map(read_time),
        ..server.create_run(repo, request)
    };
    let is_over = run.state.is_active() && !is_running(server, job, repo, stored.workflow)?;
    if is_over {
        run.state = StackRunState::Failed;
    } else if run.state.is_active() {
        job.note_elsewhere(&run.id);
    }
    let mut outcomes = Vec::new();
    let mut rows = Vec::new();
    for stack in stored.stacks {
        let mut state = read_word(&stack.state, StackState::of)?;
        if is_over && !state.is_settled() {
            // The job was killed. What it had begun may have changed something.
            state = if state == StackState::Pending { StackState::Skipped } else { StackState::Unknown };
        }
        let row = StackStatusRow {
            run: run.id.clone(),
            stack: stack.key,
            wave: stack.wave,
            reasons: stack.reasons,
            via: stack.via,
            environment: stack.environment,
            state,
            blocked_by: stack.blocked_by,
            started: Some(run.started),
            ended: run.ended,
        };
        for outcome in stack.outcomes {
            let phase = read_word(&outcome.phase, StackPhase::of)?;
            outcomes.push((row.clone(), restore_outcome(&run, &row.stack, phase, outcome)));
        }
        rows.push(row);
    }
    server.store.begin(&run, &rows)?;
    for (row, outcome) in &outcomes {
        server.store.put_outcome(row, outcome)?;
    }
    if let Some(workflow) = stored.workflow {
        server.database.set_value(&format!("{WORKFLOW}{}", run.id), &workflow.to_string())?;
    }
    Ok(())
}

fn restore_outcome(run: &StackRunRow, stack: &str, phase: StackPhase, stored: StoredOutcome) -> StackOutcome {
    StackOutcome {
        run: run.id.clone(),
        stack: stack.to_owned(),
        phase,
        summary: stored.summary,
        addresses: stored.addresses,
        digest: None,
        file: None,
        text: stored.text,
        error: stored.error,
        unknown: stored.unknown,
        details: stored.details,
        started: run.started,
        ended: run.ended.unwrap_or(run.started),
    }
}

/// True if the workflow run of another job has not ended.
fn is_running(
    server: &GithubServer,
    job: &JobBackend,
    repo: &Repository,
    workflow: Option<i64>,
) -> Result<bool, WorkError> {
    let Some(workflow) = workflow.filter(|workflow| *workflow != job.workflow_run) else { return Ok(false) };
    match server.api(repo).workflow_run(workflow) {
        Ok(run) => Ok(run.status != "completed"),
        Err(crate::api::api_client::GithubError::Refused { .. }) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Stores the runs of the pull request for later jobs.
pub fn save_pull(server: &GithubServer, job: &JobBackend, repo: &Repository, number: i64) -> Result<(), WorkError> {
    let Some(row) = pull_rows::find_pull(&server.database, repo.id, number)? else { return Ok(()) };
    let api = server.api(repo);
    let work = PullWork { server, repo, number };
    let has_locks = server.store.locks()?.iter().any(|lock| {
        let run = server.store.run(&lock.run).ok().flatten();
        run.and_then(|run| run.pull_request()) == Some(number)
    });
    let all = work.load_runs(None)?;
    // If it is reopened, the stacks that it has applied are still affected.
    let is_over = row.state == PullState::Merged || row.state == PullState::Closed && list_applied(&all).is_empty();
    if is_over && !has_locks {
        return Ok(api.delete_ref(&to_ref_name(number))?);
    }
    let mut runs = Vec::new();
    for loaded in all {
        let run = &loaded.run;
        let is_current = run.commit.as_ref() == Some(&row.head);
        let mut stacks = Vec::new();
        for stack in &loaded.stacks {
            let own = loaded.outcomes.iter().filter(|outcome| outcome.stack == stack.stack);
            let outcomes = own.map(|outcome| {
                let text = match is_current && outcome.phase == StackPhase::Plan {
                    true => server.store.plan_text(&run.id, &stack.stack, outcome.phase)?,
                    false => None,
                };
                let mut details = outcome.details.clone();
                if !is_current {
                    details.values = None;
                }
                Ok(StoredOutcome {
                    phase: outcome.phase.word().to_owned(),
                    summary: outcome.summary,
                    addresses: outcome.addresses.clone(),
                    error: outcome.error.clone(),
                    unknown: outcome.unknown.clone(),
                    details,
                    text: text.map(|text| truncate_text(&text, LONGEST_PLAN)),
                })
            });
            stacks.push(StoredStack {
                key: stack.stack.clone(),
                wave: stack.wave,
                environment: stack.environment.clone(),
                reasons: stack.reasons.clone(),
                via: stack.via.clone(),
                state: stack.state.word().to_owned(),
                blocked_by: stack.blocked_by.clone(),
                outcomes: outcomes.collect::<Result<_, Problem>>()?,
            });
        }
        let known = server.database.value(&format!("{WORKFLOW}{}", run.id))?.and_then(|id| id.parse().ok());
        runs.push(StoredRun {
            id: run.id.clone(),
            mode: run.mode.word().to_owned(),
            trigger: run.trigger.word().to_owned(),
            state: run.state.word().to_owned(),
            commit: run.commit.clone(),
            who: run.who.clone(),
            reason: run.reason.clone(),
            started: run.started.timestamp_millis(),
            ended: run.ended.map(|ended| ended.timestamp_millis()),
            workflow: known.or(Some(job.workflow_run)),
            stacks,
        });
    }
    let pull = api.pull(number)?;
    let plan = pull_rows::find_change(&server.database, repo.id, number, &row.head)?.and_then(|change| change.run);
    let stored = StoredPull {
        version: VERSION,
        head: row.head,
        base: pull.base.branch,
        state: row.state.word().to_owned(),
        author: row.author,
        comment: row.comment,
        plan,
        runs,
    };
    let text = serde_json::to_string(&stored).map_err(|e| Problem::new(e.to_string()))?;
    let message = format!("The runs of #{number} at {}", clock::format_timestamp(clock::now()));
    let commit = api.create_commit(&message, FILE, &text)?;
    Ok(api.put_ref(&to_ref_name(number), &commit)?)
}

/// True if this job has begun the run.
pub fn is_own_run(server: &GithubServer, run: &str) -> Result<bool, Problem> {
    Ok(server.database.value(&format!("{WORKFLOW}{run}"))?.is_none())
}
