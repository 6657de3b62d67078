//! Timestamps in the output of a node's tools, to compare ages.

use chrono::NaiveDateTime;

const FORMAT: &str = "%Y-%m-%d %H:%M:%S";

/// A UTC timestamp with the precision of the output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FactTimestamp {
    seconds: i64,
    nanos: u32,
    /// The number of decimal places of the seconds.
    digits: u32,
}

impl FactTimestamp {
    /// Reads `Mon 2026-11-30 05:15:14.920374 UTC` (systemd), `2026-11-30 05:15:14.674095599 +0000` (stat, with
    /// `TZ=UTC`) or seconds since 1970. `None` for any other text.
    pub fn parse(text: &str) -> Option<FactTimestamp> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let (date, time) = match words[..] {
            [seconds] => (None, seconds),
            [weekday, date, time, ..] if weekday.starts_with(|c: char| c.is_ascii_alphabetic()) => (Some(date), time),
            [date, time, ..] => (Some(date), time),
            [] => return None,
        };

        let (whole, fraction) = time.split_once('.').unwrap_or((time, ""));
        let seconds = match date {
            Some(date) => NaiveDateTime::parse_from_str(&format!("{date} {whole}"), FORMAT).ok()?.and_utc().timestamp(),
            None => whole.parse().ok()?,
        };
        // Pads or cuts the fraction to nine digits.
        let nanos = format!("{fraction:0<9.9}").parse().ok()?;
        Some(FactTimestamp { seconds, nanos, digits: fraction.len().min(9) as u32 })
    }

    /// True if this timestamp is after `other`, with the lower precision of the two.
    pub fn is_after(self, other: FactTimestamp) -> bool {
        let unit = 10_u32.pow(9 - self.digits.min(other.digits));
        (self.seconds, self.nanos / unit) > (other.seconds, other.nanos / unit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_is_one_moment_and_the_coarser_decides() {
        let systemd = FactTimestamp::parse("Mon 2026-11-30 05:15:14.920374 UTC").expect("systemd");
        let older = FactTimestamp::parse("Mon 2026-11-30 05:15:14 UTC").expect("before systemd 248");
        let stat = FactTimestamp::parse("2026-11-30 05:15:14.921000000 +0000").expect("stat");
        let number = FactTimestamp::parse("1796015714.92").expect("number");
        assert!(stat.is_after(systemd) && !systemd.is_after(stat));
        assert!(!stat.is_after(older) && !older.is_after(stat), "in the same second nothing is certain");
        assert!(!number.is_after(systemd) && !systemd.is_after(number));
        assert!(FactTimestamp::parse("1796015715").is_some_and(|later| later.is_after(stat)));
    }

    #[test]
    fn what_is_no_moment_is_none() {
        for text in ["", "n/a", "yesterday", "Mon 2026-13-30 05:15:14 UTC", "12:30", "1.x"] {
            assert_eq!(FactTimestamp::parse(text), None, "{text}");
        }
    }
}
