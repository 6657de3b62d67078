//! The only module that reads the clock.

use chrono::{DateTime, Utc};
use serde::{Serialize, Serializer};
use std::time::SystemTime;

/// Returns the current time. `Utc::now` panics if the clock is set to a time before 1970.
pub fn now() -> DateTime<Utc> {
    #[allow(clippy::disallowed_methods)]
    SystemTime::now().into()
}

/// `2026-11-30T02:54:46Z`, as facts and records carry it.
pub fn format_timestamp(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// Writes a [`format_timestamp`], or nothing for a missing time. For `serialize_with` of serde.
pub fn serialize_timestamp<S: Serializer>(
    at: &(impl Into<Option<DateTime<Utc>>> + Copy),
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let at: Option<DateTime<Utc>> = (*at).into();
    at.map(format_timestamp).serialize(serializer)
}

/// `2026-11-30T02-54-46Z`, as a folder under `.runs/` is called.
pub fn format_folder_name(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%dT%H-%M-%SZ").to_string()
}

/// Returns a monotonic instant, for measuring how long something took.
pub fn instant() -> std::time::Instant {
    #[allow(clippy::disallowed_methods)]
    std::time::Instant::now()
}

/// The age of a timestamp of [`format_timestamp`]: `40 s ago`, `3 min ago`, `5 h ago`, `2 days ago`. `None` if `stamp`
/// is not a timestamp, or is in the future because clocks differ.
pub fn format_age(stamp: &str) -> Option<String> {
    let at = DateTime::parse_from_rfc3339(stamp).ok()?;
    format_elapsed(now().signed_duration_since(at).num_seconds())
}

fn format_elapsed(seconds: i64) -> Option<String> {
    Some(match seconds {
        ..0 => return None,
        0..120 => format!("{seconds} s ago"),
        120..7200 => format!("{} min ago", seconds / 60),
        7200..172_800 => format!("{} h ago", seconds / 3600),
        _ => format!("{} days ago", seconds / 86_400),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_before_1970_has_a_time() {
        let at = SystemTime::UNIX_EPOCH - std::time::Duration::from_secs(86_400);
        assert_eq!(format_folder_name(at.into()), "1969-12-31T00-00-00Z");
    }

    #[test]
    fn what_passed_is_said_in_one_unit() {
        let said = [-1, 7, 119, 180, 7199, 7200, 200_000].map(|seconds| format_elapsed(seconds).unwrap_or_default());
        assert_eq!(said, ["", "7 s ago", "119 s ago", "3 min ago", "119 min ago", "2 h ago", "2 days ago"]);
    }
}
