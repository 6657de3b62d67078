//! Durations as people write them: `90s`, `10m`, `1h`.

use std::time::Duration;

const LONGEST: u64 = 7 * 86_400;

/// Reads a whole number with `ms`, `s`, `m`, `h` or `d`.
pub fn parse_duration(text: &str) -> Option<Duration> {
    let (number, unit) = text.trim().split_at_checked(text.trim().find(char::is_alphabetic)?)?;
    let count: u64 = number.parse().ok()?;
    let seconds = match unit {
        "ms" => return Some(Duration::from_millis(count)),
        "s" => 1,
        "m" => 60,
        "h" => 3600,
        "d" => 86_400,
        _ => return None,
    };
    count.checked_mul(seconds).map(Duration::from_secs)
}

/// Reads a duration for ssh or a node, which count whole seconds. A number without a unit is seconds.
pub fn parse_seconds(text: &str) -> Option<Duration> {
    let duration = text.trim().parse().ok().map(Duration::from_secs).or_else(|| parse_duration(text));
    duration.filter(|duration| duration.subsec_nanos() == 0)
}

/// As [`parse_seconds`], up to 7 days.
pub fn parse_timeout(text: &str) -> Option<Duration> {
    parse_seconds(text).filter(|duration| duration.as_secs() <= LONGEST)
}

/// Writes whole seconds in the largest unit that has no remainder.
pub fn format_duration(duration: Duration) -> String {
    match duration.as_secs() {
        0 => "0s".to_owned(),
        seconds if seconds % 3600 == 0 => format!("{}h", seconds / 3600),
        seconds if seconds % 60 == 0 => format!("{}m", seconds / 60),
        seconds => format!("{seconds}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_unit_is_read_and_only_seconds_may_lack_one() {
        let read =
            ["50ms", "+1s", " 2m ", "2160h", "30d"].map(|text| parse_duration(text).map(|time| time.as_millis()));
        assert_eq!(read, [50, 1000, 120_000, 7_776_000_000, 2_592_000_000].map(Some));
        assert_eq!(["30", "1w", "1 s", "1h30m", "999999999999999999d"].map(parse_duration), [None; 5]);
        assert_eq!([" 691200", "8d"].map(parse_seconds), [Some(Duration::from_secs(691_200)); 2]);
    }

    #[test]
    fn a_duration_is_read_and_written_in_the_same_form() {
        for (text, seconds) in [("90s", 90), ("10m", 600), ("1h", 3600), ("0s", 0)] {
            assert_eq!(parse_timeout(text).map(|duration| duration.as_secs()), Some(seconds), "{text}");
            assert_eq!(format_duration(Duration::from_secs(seconds)), text);
        }
        assert_eq!(parse_timeout("45"), Some(Duration::from_secs(45)));
        for text in ["", "s", "5x", "-1s", "500ms", "1.5h", "8000h", "ä", "99999999999999999999h"] {
            assert_eq!(parse_timeout(text), None, "{text}");
        }
    }
}
