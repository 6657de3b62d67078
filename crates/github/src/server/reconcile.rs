//! Finds what webhooks did not tell: lost deliveries, ended workflow runs, closed pull requests. One process does it.

use crate::api::api_client::GithubError;
use crate::api::event_payload::EventRepository;
use crate::api::repository::Repository;
use crate::api::repository_api::parse;
use crate::api::server_settings::to_delta;
use crate::api::work_error::WorkError;
use crate::pull::markdown::code_span;
use crate::store::dispatches::{self, Dispatch, DispatchState};
use crate::store::github_server::GithubServer;
use crate::store::queue_job::QueueJob;
use crate::store::repositories;
use crate::work::event_work::learn_repository;
use chrono::{DateTime, TimeDelta, Timelike, Utc};
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{JoinHandle, spawn};
use std::time::Duration;
use suil_base::core::clock;
use suil_terraform::store::new_id;
use ureq::http::Method;

/// How long a process stays the leader without a sign of life.
const LEASE: TimeDelta = TimeDelta::seconds(30);
/// The pause between two looks at the clock.
const TICK: Duration = Duration::from_millis(100);
/// GitHub delivers again for three days.
const DELIVERIES: TimeDelta = TimeDelta::days(3);
/// How long the keys of plan files are kept. GitHub keeps the files for a few days.
const PLAN_KEYS: TimeDelta = TimeDelta::days(30);
/// The largest number of requests for one delivery.
const ATTEMPTS: usize = 3;

/// A task with the time when it is due next.
struct PeriodicTask {
    every: TimeDelta,
    due: DateTime<Utc>,
    run: fn(&GithubServer) -> Result<(), WorkError>,
}

/// Starts the thread.
pub fn start_reconciler(server: &Arc<GithubServer>) -> JoinHandle<()> {
    let server = server.clone();
    spawn(move || {
        let own = new_id();
        let times = &server.settings.times;
        let now = clock::now();
        let task = |every: TimeDelta, first: TimeDelta, run| PeriodicTask { every, due: now + first, run };
        let mut tasks = [
            task(TimeDelta::hours(1), TimeDelta::zero(), find_unplanned_pulls),
            task(to_delta(times.reconcile), to_delta(times.reconcile), check_dispatches),
            task(to_delta(times.redeliver), to_delta(times.redeliver), request_lost_deliveries),
            task(to_delta(times.redeliver), to_delta(times.redeliver), check_lock_holders),
            task(TimeDelta::minutes(1), TimeDelta::minutes(1), super::drift_schedule::start_due_checks),
            task(TimeDelta::minutes(1), TimeDelta::minutes(1), remind_of_locks),
            task(TimeDelta::hours(1), TimeDelta::hours(1), remove_old_rows),
            task(TimeDelta::days(1), TimeDelta::minutes(1), learn_all_tags),
        ];
        let mut leads_until = DateTime::UNIX_EPOCH;
        while !server.cancellation.is_requested() {
            let now = clock::now();
            if leads_until - now < LEASE / 2 {
                leads_until =
                    if server.database.take_lead(&own, now, LEASE).unwrap_or(false) { now + LEASE } else { now };
            }
            server.is_leader.store(leads_until > now, Ordering::Relaxed);
            for task in tasks.iter_mut().filter(|task| task.due <= now && leads_until > now) {
                task.due = now + task.every;
                if let Err(error) = (task.run)(&server)
                    && !matches!(error, WorkError::Github(GithubError::Stopped | GithubError::Limited { .. }))
                {
                    server.log(&error.to_string());
                }
            }
            std::thread::sleep(TICK);
        }
    })
}

/// Does something for each item. An error with one, such as a suspended installation, does not hold up the others.
fn try_each<T>(
    server: &GithubServer,
    items: impl IntoIterator<Item = T>,
    mut work: impl FnMut(T) -> Result<(), WorkError>,
) -> Result<(), WorkError> {
    for item in items {
        match work(item) {
            Err(error @ WorkError::Github(GithubError::Stopped)) => return Err(error),
            Ok(()) | Err(WorkError::Github(GithubError::Limited { .. }) | WorkError::Early { .. }) => {}
            Err(error) => server.log(&error.to_string()),
        }
    }
    Ok(())
}

/// Looks at all open pull requests, so that commits without a run are planned.
fn find_unplanned_pulls(server: &GithubServer) -> Result<(), WorkError> {
    #[derive(Deserialize)]
    struct Installation {
        id: i64,
        suspended_at: Option<String>,
    }
    let installations: Vec<Installation> =
        parse(server.github.call_as_app(Method::GET, "/app/installations?per_page=100", None)?)?;
    try_each(server, installations.into_iter().filter(|one| one.suspended_at.is_none()), |installation| {
        let found = server.github.list(installation.id, "/installation/repositories", "repositories")?;
        try_each(server, found, |found| {
            let repo = learn_repository(server, installation.id, &parse::<EventRepository>(found)?)?;
            for pull in server.api(&repo).open_pulls()? {
                let known = crate::store::pull_rows::find_pull(&server.database, repo.id, pull.number)?;
                if known.is_none_or(|known| known.head != pull.head.sha) {
                    server.request_job(repo.id, pull.number, &QueueJob::Look)?;
                }
            }
            Ok(())
        })
    })
}

/// Asks GitHub about workflow runs that have not been heard of for a while.
fn check_dispatches(server: &GithubServer) -> Result<(), WorkError> {
    let now = clock::now();
    let mut repos: BTreeMap<i64, Repository> = BTreeMap::new();
    try_each(server, dispatches::list_open_dispatches(&server.database)?, |dispatch| {
        let repo = match repos.get(&dispatch.repo) {
            Some(repo) => repo.clone(),
            None => server.repository(dispatch.repo)?,
        };
        repos.insert(repo.id, repo.clone());
        if repo.is_active { check_dispatch(server, &repo, &dispatch, now) } else { Ok(()) }
    })
}

fn check_dispatch(
    server: &GithubServer,
    repo: &Repository,
    dispatch: &Dispatch,
    now: DateTime<Utc>,
) -> Result<(), WorkError> {
    let times = &server.settings.times;
    let sent = dispatch.sent.unwrap_or(dispatch.created);
    let has_ended = match (dispatch.state, dispatch.workflow_run) {
        (DispatchState::New | DispatchState::Sending, _) => {
            if now - sent > to_delta(times.resend) {
                server.request_progress(repo.id, dispatch.scope, now)?;
            }
            false
        }
        (_, None) => now - sent > to_delta(times.lost_dispatch),
        (_, Some(workflow)) => {
            let jobs = dispatches::list_jobs(&server.database, &dispatch.run)?;
            let seen = jobs
                .values()
                .filter(|job| job.dispatch.as_ref() == Some(&dispatch.id))
                .filter_map(|job| job.seen)
                .max();
            now - seen.unwrap_or(sent) > to_delta(times.lost_runner)
                && match server.api(repo).workflow_run(workflow) {
                    Ok(run) => run.status == "completed",
                    Err(error) if error.is_missing() => true,
                    Err(error) => return Err(error.into()),
                }
        }
    };
    if has_ended {
        dispatches::end_dispatch(&server.database, &dispatch.id)?;
        server.request_progress(repo.id, dispatch.scope, now)?;
    }
    Ok(())
}

/// Asks GitHub to send webhooks again that no attempt has delivered.
fn request_lost_deliveries(server: &GithubServer) -> Result<(), WorkError> {
    #[derive(Deserialize)]
    struct Delivery {
        id: i64,
        guid: String,
        delivered_at: String,
        status_code: i64,
    }
    // Timestamps of this form are in the order of their text.
    let oldest = clock::format_timestamp(clock::now() - DELIVERIES);
    let last = server.database.value("deliveries")?.and_then(|last| last.parse::<i64>().ok()).unwrap_or(0);
    let mut found: Vec<Delivery> = Vec::new();
    let mut path = "/app/hook/deliveries?per_page=100".to_owned();
    loop {
        let (page, next) = server.github.list_as_app(&path)?;
        let page: Vec<Delivery> = parse(Value::Array(page))?;
        // A failed delivery is looked at again until it has arrived, so some older ones are read, too.
        let is_over = page.iter().any(|one| one.delivered_at.as_str() < oldest.as_str() || one.id + 1000 < last);
        found.extend(page);
        match next.filter(|_| !is_over) {
            Some(next) => path = next,
            None => break,
        }
    }
    let is_good = |one: &&Delivery| (200..300).contains(&one.status_code);
    let arrived: BTreeSet<&str> = found.iter().filter(is_good).map(|one| one.guid.as_str()).collect();
    let mut lost: BTreeMap<&str, Vec<i64>> = BTreeMap::new();
    for one in
        found.iter().filter(|one| !arrived.contains(one.guid.as_str()) && one.delivered_at.as_str() >= oldest.as_str())
    {
        // Without a status it is under way, and 4xx is an answer of this server.
        if one.status_code >= 500 {
            lost.entry(&one.guid).or_default().push(one.id);
        }
    }
    for ids in lost.values().filter(|ids| ids.len() <= ATTEMPTS) {
        let Some(id) = ids.iter().max() else { continue };
        server.github.call_as_app(
            Method::POST,
            &format!("/app/hook/deliveries/{id}/attempts"),
            Some(&serde_json::json!({})),
        )?;
    }
    let newest = found.iter().map(|one| one.id).max().unwrap_or(last);
    Ok(server.database.set_value("deliveries", &newest.to_string())?)
}

/// Looks at the pull requests that hold locks, since their end may have been missed.
fn check_lock_holders(server: &GithubServer) -> Result<(), WorkError> {
    let mut seen = BTreeSet::new();
    try_each(server, server.store.locks()?, |lock| {
        let run = server.store.run(&lock.run)?;
        let Some(number) = run.and_then(|run| run.pull_request()) else { return Ok(()) };
        let repo = repositories::find_repository_by_name(&server.database, &lock.repo)?;
        let Some(repo) = repo.filter(|repo| repo.is_active) else { return Ok(()) };
        let known = crate::store::pull_rows::find_pull(&server.database, repo.id, number)?;
        let is_open = known.is_some_and(|known| known.state == crate::store::pull_rows::PullState::Open);
        if seen.insert((repo.id, number)) && is_open && !server.api(&repo).pull(number)?.is_open() {
            server.request_job(repo.id, number, &QueueJob::Look)?;
        }
        Ok(())
    })
}

/// Comments once a day, at 08:00 UTC, in closed pull requests that still hold locks.
fn remind_of_locks(server: &GithubServer) -> Result<(), WorkError> {
    let now = clock::now();
    let today = now.format("%Y-%m-%d").to_string();
    if now.hour() < 8 || server.database.value("reminded")?.is_some_and(|last| last >= today) {
        return Ok(());
    }
    server.database.set_value("reminded", &today)?;
    let mut held: BTreeMap<(i64, i64), Vec<String>> = BTreeMap::new();
    for lock in server.store.locks()? {
        let run = server.store.run(&lock.run)?;
        let Some(number) = run.and_then(|run| run.pull_request()) else { continue };
        let Some(repo) = repositories::find_repository_by_name(&server.database, &lock.repo)? else { continue };
        let pull = crate::store::pull_rows::find_pull(&server.database, repo.id, number)?;
        if pull.is_some_and(|pull| pull.state == crate::store::pull_rows::PullState::Closed) {
            held.entry((repo.id, number)).or_default().push(format!("- {}\n", code_span(&lock.stack)));
        }
    }
    for ((repo, number), stacks) in held {
        let text = format!("**Closed, but applied**\n\n{}\nThese stacks are still locked.\n", stacks.concat());
        server.request_job(repo, number, &QueueJob::Reply(text))?;
    }
    Ok(())
}

/// Reads the tags of all repositories, since GitHub does not tell about many at once.
fn learn_all_tags(server: &GithubServer) -> Result<(), WorkError> {
    let repos = repositories::list_repositories(&server.database)?;
    try_each(server, repos.into_iter().filter(|repo| repo.is_active), |repo| {
        crate::work::module_tags::learn_tags(server, &repo)
    })
}

fn remove_old_rows(server: &GithubServer) -> Result<(), WorkError> {
    crate::work::cross_repo::remove_old_notes(server)?;
    let now = clock::now();
    server.queue.prune(now - to_delta(server.settings.keep_events))?;
    crate::store::plan_keys::remove_before(server, now - PLAN_KEYS)?;
    Ok(crate::store::login_rows::remove_ended(&server.database, now)?)
}
