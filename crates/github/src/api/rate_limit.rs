//! GitHub's limits for an installation: when it asked to wait, and how fast things may be created.

use chrono::{DateTime, TimeDelta, Utc};
use serde_json::Value;
use std::collections::VecDeque;
use ureq::http::HeaderMap;

/// The first wait if GitHub names no time.
const FIRST: TimeDelta = TimeDelta::minutes(1);
const LONGEST: TimeDelta = TimeDelta::hours(1);
/// GitHub allows 80 creations in a minute and 500 in an hour.
const PER_MINUTE: usize = 60;
const PER_HOUR: usize = 450;
/// The part of an hour's creations that checks of single stacks leave for dispatches, replies and required checks.
const RESERVE: usize = 200;

/// A wait that GitHub asked for, and what it still allows.
#[derive(Default)]
pub struct RateLimit {
    /// The number of requests that GitHub still allows in this hour, as far as is known.
    pub remaining: Option<u64>,
    until: Option<DateTime<Utc>>,
    /// The last wait without a time from GitHub; it doubles each time.
    last: Option<TimeDelta>,
}

impl RateLimit {
    /// The end of the wait, if it has not passed.
    pub fn until(&self, now: DateTime<Utc>) -> Option<DateTime<Utc>> {
        self.until.filter(|until| *until > now)
    }

    /// Reads a response. Returns true if it says that there were too many requests.
    pub fn learn(&mut self, status: u16, headers: &HeaderMap, text: &str, now: DateTime<Utc>) -> bool {
        let number = |name: &str| headers.get(name)?.to_str().ok()?.trim().parse::<i64>().ok();
        let retry = number("retry-after");
        let remaining = number("x-ratelimit-remaining");
        self.remaining = remaining.and_then(|count| u64::try_from(count).ok()).or(self.remaining);
        let is_used_up = remaining == Some(0);
        let is_limit = matches!(status, 403 | 429)
            && (status == 429 || retry.is_some() || is_used_up || text.to_lowercase().contains("rate limit"));
        if !is_limit {
            if status < 400 {
                self.last = None;
            }
            return false;
        }
        let reset = number("x-ratelimit-reset").filter(|_| is_used_up);
        let wait = match (retry, reset) {
            (Some(seconds), _) => TimeDelta::seconds(seconds.clamp(0, 7200)),
            (None, Some(reset)) => TimeDelta::seconds((reset - now.timestamp()).clamp(1, 7200)),
            (None, None) => {
                let wait = self.last.map_or(FIRST, |last| (last * 2).min(LONGEST));
                self.last = Some(wait);
                wait
            }
        };
        self.until = Some(now + wait);
        true
    }
}

/// How soon a creation is needed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CreationPriority {
    /// Work or a person waits for it.
    Urgent,
    /// The check of a single stack, whose result is also in the comment.
    Low,
}

impl CreationPriority {
    /// The priority of a POST. The check of a stack has a name such as `stackorder/plan: KEY`.
    pub fn of_request(path: &str, body: Option<&Value>) -> CreationPriority {
        let name = body.and_then(|body| body.get("name")?.as_str()).unwrap_or_default();
        if path.ends_with("/check-runs") && name.contains(": ") {
            CreationPriority::Low
        } else {
            CreationPriority::Urgent
        }
    }
}

/// The times of recent creations.
#[derive(Default)]
pub struct CreationPace {
    recent: VecDeque<DateTime<Utc>>,
}

impl CreationPace {
    /// Records a creation, or returns the time when the next one is allowed.
    pub fn reserve(&mut self, priority: CreationPriority, now: DateTime<Utc>) -> Option<DateTime<Utc>> {
        while self.recent.front().is_some_and(|at| *at <= now - TimeDelta::hours(1)) {
            self.recent.pop_front();
        }
        let nth_last = |count: usize| self.recent.len().checked_sub(count).and_then(|at| self.recent.get(at));
        let minute = nth_last(PER_MINUTE).map(|at| *at + TimeDelta::minutes(1));
        let per_hour = if priority == CreationPriority::Low { PER_HOUR - RESERVE } else { PER_HOUR };
        let hour = nth_last(per_hour).map(|at| *at + TimeDelta::hours(1));
        let until = minute.max(hour).filter(|until| *until > now);
        if until.is_none() {
            self.recent.push_back(now);
        }
        until
    }
}

#[cfg(test)]
mod tests {
    use super::CreationPriority::Urgent;
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.parse().expect("a name"), value.parse().expect("a value"))).collect()
    }

    #[test]
    fn the_wait_is_the_one_that_github_names_or_doubles() {
        let now = DateTime::from_timestamp(1_000_000, 0).expect("a time");
        let wait = |limit: &mut RateLimit, status, pairs: &[(&'static str, &str)], text| {
            let is_limit = limit.learn(status, &headers(pairs), text, now);
            is_limit.then(|| (limit.until(now).expect("a wait") - now).num_seconds())
        };
        let mut limit = RateLimit::default();
        assert_eq!(wait(&mut limit, 403, &[], "Resource not accessible"), None, "a missing permission is no limit");
        assert_eq!(wait(&mut limit, 403, &[("retry-after", "7")], ""), Some(7));
        let used_up = [("x-ratelimit-remaining", "0"), ("x-ratelimit-reset", "1000030")];
        assert_eq!(wait(&mut limit, 403, &used_up, ""), Some(30));
        let secondary = "You have exceeded a secondary Rate Limit";
        assert_eq!([(); 3].map(|()| wait(&mut limit, 403, &[], secondary)), [Some(60), Some(120), Some(240)]);
        assert_eq!(wait(&mut limit, 200, &[], ""), None);
        assert_eq!(wait(&mut limit, 429, &[], ""), Some(60), "a success ends the series");
    }

    #[test]
    fn creations_are_spread_over_minutes_and_hours() {
        let mut pace = CreationPace::default();
        let start = DateTime::from_timestamp(1_000_000, 0).expect("a time");
        let made =
            (0..7200).filter(|second| pace.reserve(Urgent, start + TimeDelta::seconds(*second)).is_none()).count();
        assert_eq!(made, 900);
        let mut pace = CreationPace::default();
        assert!((0..60).all(|_| pace.reserve(Urgent, start).is_none()));
        assert_eq!(pace.reserve(Urgent, start), Some(start + TimeDelta::minutes(1)));
    }

    #[test]
    fn checks_of_stacks_leave_a_reserve_for_other_creations() {
        let mut pace = CreationPace::default();
        let mut now = DateTime::from_timestamp(1_000_000, 0).expect("a time");
        let mut count_made = |path: &str, name: &str, tries: usize| {
            let priority = CreationPriority::of_request(path, Some(&serde_json::json!({ "name": name })));
            let is_made = |_: &usize| {
                now += TimeDelta::seconds(2);
                pace.reserve(priority, now).is_none()
            };
            (0..tries).filter(is_made).count()
        };
        assert_eq!(count_made("/repos/a/b/check-runs", "stackorder/plan: stacks/a", 500), 250);
        assert_eq!(count_made("/repos/a/b/check-runs", "stackorder/apply", 50), 50);
        assert_eq!(count_made("/repos/a/b/issues/1/comments", "", 50), 50);
        assert_eq!(count_made("/repos/a/b/actions/workflows/run.yml/dispatches", "", 150), 100);
    }
}
