//! The value of `drift.schedule`: five fields of cron, in UTC or after `CRON_TZ=Area/City`.

use chrono::{DateTime, TimeZone, Utc};
use chrono_tz::{TZ_VARIANTS, Tz};
use croner::Cron;
use croner::parser::CronParser;
use serde::{Deserialize, Serialize};

/// Any day of a month falls on any day of the week within this many years.
const CALENDAR_CYCLE: i32 = 50;

/// The times of the drift checks. The default has none. It is stored and shown as its text.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct DriftSchedule {
    text: String,
    times: Option<(Cron, Tz)>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ScheduleError {
    /// The text is no schedule at all.
    Malformed,
    /// It has a step, such as `*/5`, and a field that cannot be read.
    InvalidSteps,
    UnknownZone(String),
    /// Its months lack its days, as with the 30th of February.
    NeverDue,
}

impl DriftSchedule {
    pub fn parse(text: &str) -> Result<DriftSchedule, ScheduleError> {
        if text.is_empty() {
            return Ok(DriftSchedule::default());
        }

        let (zone, fields) = match text.trim().strip_prefix("CRON_TZ=") {
            Some(rest) => rest.split_once(char::is_whitespace).ok_or(ScheduleError::Malformed)?,
            None => ("UTC", text),
        };
        if zone.is_empty() || fields.split_whitespace().count() != 5 {
            return Err(ScheduleError::Malformed);
        }

        // `sloppy_ranges` allows a step after a single number, as in `5/15`.
        let parser = CronParser::builder().sloppy_ranges(true).build();
        let cron = match parser.parse(&fields.replace('?', "*")) {
            Ok(cron) => cron,
            Err(_) if fields.contains('/') => return Err(ScheduleError::InvalidSteps),
            Err(_) => return Err(ScheduleError::Malformed),
        };
        let zone: Tz = zone.parse().map_err(|_| ScheduleError::UnknownZone(zone.to_owned()))?;

        if !is_ever_due(&cron) {
            return Err(ScheduleError::NeverDue);
        }
        Ok(DriftSchedule { text: text.to_owned(), times: Some((cron, zone)) })
    }

    /// Returns the first of its times after `after`, or `None` if it has no times.
    pub fn find_next_time(&self, after: DateTime<Utc>) -> Result<Option<DateTime<Utc>>, String> {
        let Some((cron, zone)) = &self.times else { return Ok(None) };

        match cron.find_next_occurrence(&after.with_timezone(zone), false) {
            Ok(next) => Ok(Some(next.with_timezone(&Utc))),
            Err(error) => Err(format!("the next time of `{}` cannot be found: {error}", self.text)),
        }
    }
}

/// croner searches up to its last year, so a search that begins shortly before that year fails quickly.
fn is_ever_due(cron: &Cron) -> bool {
    let start = Utc.with_ymd_and_hms(croner::YEAR_UPPER_LIMIT - CALENDAR_CYCLE, 1, 1, 0, 0, 0).single();
    start.is_some_and(|start| cron.find_next_occurrence(&start, true).is_ok())
}

impl ScheduleError {
    pub const EXPECTED: &str = "expected the five fields of cron, such as `0 6 * * 1-5`, each in its range; a time zone comes first, as in `CRON_TZ=Europe/Dublin`";

    pub fn advise(&self) -> String {
        match self {
            ScheduleError::Malformed | ScheduleError::InvalidSteps => {
                "write the five fields of cron, such as `0 */6 * * 1-5`".to_owned()
            }
            ScheduleError::UnknownZone(zone) => match find_similar_zone(zone) {
                Some(nearest) => format!("did you mean `{nearest}`?"),
                None => "write the name of a time zone, such as `Europe/Dublin`".to_owned(),
            },
            ScheduleError::NeverDue => "choose a day that exists in one of its months".to_owned(),
        }
    }
}

/// Allows only another letter case, and one letter too few or too many. Names that are merely alike, such as Mumbai and Dubai, are
/// hours apart.
fn find_similar_zone(name: &str) -> Option<&'static str> {
    let name = name.to_lowercase();
    TZ_VARIANTS.iter().map(|zone| zone.name()).filter(|zone| zone.contains('/')).find(|zone| {
        let zone = zone.to_lowercase();
        zone == name || has_one_more_letter(&zone, &name) || has_one_more_letter(&name, &zone)
    })
}

fn has_one_more_letter(longer: &str, shorter: &str) -> bool {
    let common_start = longer.chars().zip(shorter.chars()).take_while(|(one, other)| one == other).count();
    longer != shorter && longer.chars().skip(common_start + 1).eq(shorter.chars().skip(common_start))
}

impl std::fmt::Display for ScheduleError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            ScheduleError::Malformed | ScheduleError::InvalidSteps => f.write_str("has an invalid field"),
            ScheduleError::UnknownZone(zone) => write!(f, "has the unknown time zone `{zone}`"),
            ScheduleError::NeverDue => f.write_str("names a date that does not exist"),
        }
    }
}

impl TryFrom<String> for DriftSchedule {
    type Error = ScheduleError;

    fn try_from(text: String) -> Result<DriftSchedule, ScheduleError> {
        DriftSchedule::parse(&text)
    }
}

impl From<DriftSchedule> for String {
    fn from(schedule: DriftSchedule) -> String {
        schedule.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schedule_is_in_utc_or_in_its_own_zone() {
        let after = DateTime::from_timestamp(1_798_070_400, 0).expect("a time"); // 2026-12-24 00:00 UTC, a Thursday

        for (text, expected) in [
            ("0 6 * * 1-5", "2026-12-24 06:00"),
            ("CRON_TZ=Europe/Oslo 0 6 * * 1-5", "2026-12-24 05:00"),
            ("CRON_TZ=Europe/Oslo 5 4 * * sun", "2026-12-27 03:05"),
            ("30 5 ? * sun", "2026-12-27 05:30"),
            ("0 0 ? * 7", "2026-12-27 00:00"),
            ("*/15 0-6,22 1 jan-MAR mon", "2027-01-01 00:00"),
            ("5/15 * * * *", "2026-12-24 00:05"),
            ("*/90 * * * *", "2026-12-24 01:00"),
            ("0 0 29 2 *", "2028-02-29 00:00"),
        ] {
            let next = DriftSchedule::parse(text).expect(text).find_next_time(after).expect(text).expect(text);
            assert_eq!(next.format("%F %R").to_string(), expected, "{text}");
        }
        assert_eq!(DriftSchedule::default().find_next_time(after), Ok(None));
    }

    #[test]
    fn only_a_slip_in_the_name_of_a_zone_gets_a_suggestion() {
        assert_eq!(["Asia/Kolkatta", "Asia/Kolkta", "asia/kolkata"].map(find_similar_zone), [Some("Asia/Kolkata"); 3]);
        assert_eq!(["IST", "Asia/Mumbai", "Asia/Delhi"].map(find_similar_zone), [None; 3]);
    }

    #[test]
    fn a_text_without_times_is_no_schedule() {
        for text in
            [" ", "every day", "60 * * * *", "* * 0 * *", "* * * * 5-1", "@daily", "0 0 6 * * *", "CRON_TZ= * * * * *"]
        {
            assert_eq!(DriftSchedule::parse(text), Err(ScheduleError::Malformed), "{text}");
        }

        for (text, error) in [
            ("*/0 * * * *", ScheduleError::InvalidSteps),
            ("*/86400 * * * *", ScheduleError::InvalidSteps),
            ("CRON_TZ=Nowhere/Else 0 6 * * *", ScheduleError::UnknownZone("Nowhere/Else".to_owned())),
            ("0 6 31 4,6 *", ScheduleError::NeverDue),
        ] {
            assert_eq!(DriftSchedule::parse(text), Err(error), "{text}");
        }
    }
}
