//! Starts the drift checks that `drift.schedule` of a repository asks for.

use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::resolve_change::ChangeResolver;
use crate::store::github_server::GithubServer;
use crate::store::queue_job::{QueueJob, WorkScope};
use crate::store::repositories;
use chrono::{DateTime, TimeDelta, Utc};
use suil_base::core::{Problem, clock};
use suil_terraform::graph::WarningCode;

/// A missed time is made up for within this time.
const LATE: TimeDelta = TimeDelta::hours(1);
/// The checks of a repository begin within this many minutes.
const SPREAD: usize = 60;
/// The log names a repository whose schedule fails at most once in this time.
const REMINDER: TimeDelta = TimeDelta::hours(1);

/// Starts the checks that are due in all repositories.
pub fn start_due_checks(server: &GithubServer) -> Result<(), WorkError> {
    for repo in repositories::list_repositories(&server.database)?.iter().filter(|repo| repo.is_active) {
        // A repository whose tree cannot be read does not hold up the others.
        if let Err(error) = start_check(server, repo) {
            report_failure(server, repo, &error)?;
        }
    }
    Ok(())
}

/// The schedules are read every minute, and most failures last until the next push.
fn report_failure(server: &GithubServer, repo: &Repository, error: &WorkError) -> Result<(), Problem> {
    let now = clock::now();
    let name = format!("drift failure {}", repo.id);
    if read_time(server, &name)?.is_some_and(|reported| now - reported < REMINDER) {
        return Ok(());
    }

    server.log(&format!("the drift schedule of {} failed: {error}", repo.name));
    server.database.set_value(&name, &now.timestamp_millis().to_string())
}

/// A damaged time counts as missing, so that it is replaced.
fn read_time(server: &GithubServer, name: &str) -> Result<Option<DateTime<Utc>>, Problem> {
    Ok(server.database.value(name)?.and_then(|millis| DateTime::from_timestamp_millis(millis.parse().ok()?)))
}

fn start_check(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    let now = clock::now();
    let name = format!("drift {}", repo.id);
    let last = read_time(server, &name)?;
    let after = last.unwrap_or(now).max(now - LATE);
    if last.is_none() {
        server.database.set_value(&name, &now.timestamp_millis().to_string())?;
    }

    let clone = server.open_clone(repo)?;
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?;
    if let Some(warning) = graph.warnings.iter().find(|warning| warning.code == WarningCode::DriftSchedule) {
        let place = warning.at.as_ref().map(|at| format!("{at}: ")).unwrap_or_default();
        return Err(Problem::new(format!("{place}{}", warning.message)).into());
    }

    let next = graph.policy.drift_schedule.find_next_time(after).map_err(Problem::new)?;
    if next.is_none_or(|next| next > now) {
        return Ok(());
    }

    server.database.set_value(&name, &now.timestamp_millis().to_string())?;
    let keys: Vec<String> =
        graph.stacks.iter().filter(|stack| !stack.external).map(|stack| stack.key.clone()).collect();
    for (minute, some) in keys.chunks(keys.len().div_ceil(SPREAD).max(1)).enumerate() {
        let due = now + TimeDelta::minutes(i64::try_from(minute).unwrap_or(0));
        server.queue.add_job(repo.id, WorkScope::DefaultBranch, &QueueJob::Drift(some.to_vec()), due)?;
    }
    Ok(())
}
