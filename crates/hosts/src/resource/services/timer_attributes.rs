//! The attributes of a `timer`, and the texts of its two units.

use super::unit;
use super::unit_text::{format_unit_value, quote_command_word};
use crate::resource::shared::*;
use lazy_regex::regex;

#[derive(Attributes)]
pub struct TimerAttributes {
    /// `absent` removes the timer and its service.
    pub ensure: Ensure,
    /// A shell command on one line.
    #[attribute(shown_as = Code, required, read = GivenAttribute::line)]
    pub command: Option<String>,
    /// When to run, as in systemd.time(7): for example `daily` or `Mon 03:00`.
    on_calendar: Vec<String>,
    /// How long after a boot to run, such as `5min`.
    #[attribute(read = GivenAttribute::line)]
    pub on_boot: Option<String>,
    /// The interval between two runs, such as `1h`.
    #[attribute(read = GivenAttribute::line)]
    pub every: Option<String>,
    /// The user who runs the command.
    #[attribute(read = GivenAttribute::account, if_omitted = "root")]
    pub user: Option<String>,
    /// The description that `systemctl` shows.
    #[attribute(if_omitted = "the timer's name")]
    description: Option<String>,
    /// `yes` catches up on a run that was missed while the node was off.
    persistent: bool,
    /// The longest random delay before each run, such as `10min`.
    #[attribute(read = GivenAttribute::line)]
    random_delay: Option<String>,
    /// `no` stops and disables the timer.
    #[attribute(default = "yes")]
    pub enabled: bool,
}

/// `every` counts from the last run, so it needs a first one. `OnBootSec=1s` has always passed, and so is due once,
/// when the timer starts. Without `AccuracySec`, systemd may delay each run by a minute.
const FIRST_RUN: &str = "OnBootSec=1s\nAccuracySec=1s";

/// The file that has a secret command. systemd reads it as root, and does not mistake it for a unit.
pub fn find_command_path(name: &str) -> String {
    unit::find_unit_path(&format!("{name}.service.env"))
}

impl TimerAttributes {
    pub fn format_service_unit(&self, from: &ResourceAttributes<'_>, name: &str) -> Result<String, Problem> {
        let command = self.command.as_ref().filter(|command| !command.trim().is_empty());
        let command = command.ok_or_else(|| from.missing_problem("command"))?;

        let mut text = self.format_description(from, name)? + "\n[Service]\nType=oneshot\n";
        if let Some(user) = &self.user {
            text += &format!("User={}\n", format_unit_value(from, "user", user)?);
        }

        // `ExecStart` knows no pipes, so a shell runs the command. All users can read the shell's arguments, so a secret command
        // comes in the variable `SUIL_JOB`, from a private file.
        let is_secret = from.secrets.has("command");
        if is_secret {
            text += &format!("EnvironmentFile={}\n", find_command_path(name).replace('%', "%%"));
        }
        let code = if is_secret { r#"eval "unset SUIL_JOB; $SUIL_JOB""# } else { command };
        Ok(format!("{text}ExecStart=/bin/sh -c {}\n", quote_command_word(code)))
    }

    pub fn format_timer_unit(&self, from: &ResourceAttributes<'_>, name: &str) -> Result<String, Problem> {
        for (key, span) in [("every", &self.every), ("on_boot", &self.on_boot), ("random_delay", &self.random_delay)] {
            if let Some(span) = span.as_ref().filter(|span| !is_time_span(span)) {
                return Err(from
                    .attribute_problem(key, &format!("is `{}`", span.escape_debug()))
                    .expected("expected a time span such as `90s`, `5min` or `1h 30min`"));
            }
        }

        let mut times = String::new();
        for when in &self.on_calendar {
            times += &format!("OnCalendar={}\n", format_unit_value(from, "on_calendar", when)?);
        }
        times.extend(self.on_boot.as_ref().map(|span| format!("OnBootSec={span}\n")));
        times.extend(self.every.as_ref().map(|span| format!("OnUnitActiveSec={span}\n")));
        if times.is_empty() {
            return Err(from
                .problem("it has no schedule")
                .expected("expected one of `on_calendar = \"daily\"`, `every = \"1h\"` and `on_boot = \"5min\"`"));
        }

        match (&self.every, &self.on_boot) {
            (Some(_), None) => times += &format!("{FIRST_RUN}\n"),
            // `persistent` is written only for a pure calendar. It would skip the run after the boot, from which `every` counts,
            // and which catches up anyway.
            (None, None) if self.persistent => times += "Persistent=true\n",
            _ => {}
        }
        times.extend(self.random_delay.as_ref().map(|span| format!("RandomizedDelaySec={span}\n")));
        Ok(format!("{}\n[Timer]\n{times}\n[Install]\nWantedBy=timers.target\n", self.format_description(from, name)?))
    }

    /// The section `[Unit]`.
    fn format_description(&self, from: &ResourceAttributes<'_>, name: &str) -> Result<String, Problem> {
        let description = format_unit_value(from, "description", self.description.as_deref().unwrap_or(name))?;
        Ok(format!("[Unit]\nDescription={description}\n"))
    }
}

/// The units of systemd.time(7).
const TIME_UNITS: &[&str] = &[
    "seconds", "second", "sec", "minutes", "minute", "min", "months", "month", "msec", "usec", "hours", "hour", "hr",
    "days", "day", "weeks", "week", "years", "year", "us", "µs", "μs", "ms", "s", "m", "h", "d", "w", "M", "y",
];

/// True if systemd accepts a time span such as `1h 30min`. It ignores an invalid one, and the timer would run once or
/// never.
fn is_time_span(text: &str) -> bool {
    let text = text.trim();
    // The units are what remains between the numbers.
    let mut units = regex!(r"(^|\s)[0-9.]+|[0-9][0-9.]*").split(text).map(str::trim);
    let starts_with_number = text.starts_with(|c: char| c.is_ascii_digit() || c == '.');
    starts_with_number && units.all(|unit| unit.is_empty() || TIME_UNITS.contains(&unit))
}

#[cfg(test)]
mod tests {
    use super::is_time_span;

    #[test]
    fn a_time_span_that_systemd_would_ignore_is_refused() {
        for good in
            ["1h", "90", "1h 30min", "1h30min", "2 h", "0", "1.5h", "5M", "3 weeks 2 days", "1h .5m", "55s500ms"]
        {
            assert!(is_time_span(good), "{good}");
        }
        for bad in ["", "5x", "h", "1 hourly", "daily", "-5min", "1h,5m", "5 Min", "1h and"] {
            assert!(!is_time_span(bad), "{bad}");
        }
    }
}
