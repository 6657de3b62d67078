//! Starts the drift checks that `drift.schedule` of a repository asks for.

use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::resolve_change::ChangeResolver;
use crate::store::github_server::GithubServer;
use crate::store::queue_job::{QueueJob, WorkScope};
use crate::store::repositories;
use chrono::{DateTime, TimeDelta, Utc};
use croner::Cron;
use std::str::FromStr;
use suil_base::core::clock;

/// A missed time is made up for within this time.
const LATE: TimeDelta = TimeDelta::hours(1);
/// The checks of a repository begin within this many minutes.
const SPREAD: usize = 60;

/// The first time of a schedule after `after`. `CRON_TZ=Area/City` in front sets the time zone.
fn find_next_time(schedule: &str, after: DateTime<Utc>) -> Option<DateTime<Utc>> {
    let (zone, fields) = match schedule.trim().strip_prefix("CRON_TZ=") {
        Some(rest) => rest.split_once(char::is_whitespace)?,
        None => ("UTC", schedule),
    };
    let zone = chrono_tz::Tz::from_str(zone).ok()?;
    let cron = Cron::from_str(&fields.trim().replace('?', "*")).ok()?;
    let next = cron.find_next_occurrence(&after.with_timezone(&zone), false).ok()?;
    Some(next.with_timezone(&Utc))
}

/// Starts the checks that are due in all repositories.
///
/// # Errors
/// The store or git failed.
pub fn start_due_checks(server: &GithubServer) -> Result<(), WorkError> {
    for repo in repositories::list_repositories(&server.database)?.iter().filter(|repo| repo.is_active) {
        // A repository whose tree cannot be read does not hold up the others.
        if let Err(error) = start_check(server, repo) {
            server.log(&format!("the drift schedule of {} failed: {error}", repo.name));
        }
    }
    Ok(())
}

fn start_check(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    let now = clock::now();
    let name = format!("drift {}", repo.id);
    let last = server.database.value(&name)?.and_then(|last| DateTime::from_timestamp_millis(last.parse().ok()?));
    let after = last.unwrap_or(now).max(now - LATE);
    if last.is_none() {
        server.database.set_value(&name, &now.timestamp_millis().to_string())?;
    }
    let clone = server.open_clone(repo)?;
    let Ok(graph) = (ChangeResolver { clones: &server.clones, clone: &clone, repo }).default_graph() else {
        return Ok(());
    };
    let schedule = &graph.policy.drift_schedule;
    if schedule.is_empty() || find_next_time(schedule, after).is_none_or(|next| next > now) {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schedule_is_in_utc_or_in_its_own_zone() {
        let after = DateTime::from_timestamp(1_798_070_400, 0).expect("a time"); // 2026-12-24 00:00 UTC, a Thursday
        let next = |schedule| find_next_time(schedule, after).map(|next| next.format("%d %H:%M").to_string());
        assert_eq!(next("0 6 * * 1-5").as_deref(), Some("24 06:00"));
        assert_eq!(next("CRON_TZ=Europe/Oslo 0 6 * * 1-5").as_deref(), Some("24 05:00"));
        assert_eq!(next("30 5 ? * sun").as_deref(), Some("27 05:30"));
        assert_eq!(next("CRON_TZ=Nowhere/Else 0 6 * * *"), None);
    }
}
