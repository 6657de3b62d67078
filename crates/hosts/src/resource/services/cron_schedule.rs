//! Checks the schedule of a cron job. cron silently ignores a whole file if one of its schedules is invalid.

const WORDS: &[&str] = &["@reboot", "@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"];

/// The five fields: name, smallest and largest number, and the names of the numbers.
const FIELDS: &[(&str, u32, u32, &[&str])] = &[
    ("minute", 0, 59, &[]),
    ("hour", 0, 23, &[]),
    ("day of the month", 1, 31, &[]),
    ("month", 1, 12, &["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]),
    ("day of the week", 0, 7, &["sun", "mon", "tue", "wed", "thu", "fri", "sat"]),
];

/// Checks a schedule such as `30 3 * * mon-fri` or `@daily`.
///
/// # Errors
/// The schedule is invalid. The text says what was expected.
pub fn check_schedule(schedule: &str) -> Result<(), String> {
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    if let [word] = fields.as_slice()
        && word.starts_with('@')
    {
        return if WORDS.contains(word) { Ok(()) } else { Err(format!("expected one of {}", WORDS.join(", "))) };
    }
    if fields.len() != FIELDS.len() || schedule.starts_with('@') {
        return Err("expected five fields such as `30 3 * * *`, or a word such as `@daily`".to_owned());
    }
    for (field, (name, least, greatest, words)) in fields.iter().zip(FIELDS) {
        if !field.split(',').all(|part| is_range(part, *least, *greatest, words)) {
            return Err(format!("expected {least} to {greatest} for the {name}, found `{field}`"));
        }
    }
    Ok(())
}

/// `*`, `5`, `1-5`, `0~30` or a name, each of them with or without `/2`.
fn is_range(part: &str, least: u32, greatest: u32, words: &[&str]) -> bool {
    // `words` are the names of the numbers from `least` on, such as `jan`.
    let (range, step) = part.split_once('/').unwrap_or((part, "1"));
    if !step.parse::<u32>().is_ok_and(|step| step > 0) {
        return false;
    }

    let number = |text: &str| {
        let named = (least..).zip(words).find(|(_, word)| word.eq_ignore_ascii_case(text)).map(|(number, _)| number);
        named.or(text.parse().ok()).filter(|number| (least..=greatest).contains(number))
    };
    match range.split_once(['-', '~']) {
        // In cronie, `~` picks a random number of the range. If an end is missing, it uses the limit of the field.
        Some((from, to)) if range.contains('~') => [from, to].iter().all(|end| end.is_empty() || number(end).is_some()),
        Some((from, to)) => number(from).zip(number(to)).is_some_and(|(from, to)| from <= to),
        None => range == "*" || number(range).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_cron_would_ignore_is_refused() {
        for schedule in [
            "30 3 * * *",
            "*/5 0-23/2 1,15 jan-Mar MON-fri",
            "0 0 * * 7",
            "0~59 ~ * * *",
            "@daily",
            "@reboot",
            " 1\t2 3 4 5 ",
        ] {
            assert_eq!(check_schedule(schedule), Ok(()), "{schedule}");
        }
        for (schedule, words) in [
            ("61 3 * * *", "expected 0 to 59 for the minute, found `61`"),
            ("0 24 * * *", "0 to 23 for the hour"),
            ("0 0 0 * *", "1 to 31 for the day of the month"),
            ("0 0 * 13 *", "the month"),
            ("0 0 * * mo", "the day of the week"),
            ("*/0 * * * *", "the minute"),
            ("5-1 * * * *", "the minute"),
            ("1,,2 * * * *", "the minute"),
            ("@midnite", "expected one of @reboot"),
            ("@daily x", "five fields"),
            ("* * * *", "five fields"),
            ("", "five fields"),
        ] {
            let said = check_schedule(schedule).expect_err(schedule);
            assert!(said.contains(words), "{schedule}: {said}");
        }
    }
}
