//! `timer`: a command that systemd runs at given times. It consists of a timer unit and the service that the timer
//! starts.

use super::job_user::{check_job_user, request_account};
use super::private_file::PrivateFile;
use super::unit_text::{format_unit_value, quote_text};
use super::{service, unit};
use crate::common_methods;
use crate::resource::AttributeType::{Code, Flag, Text, Texts};
use crate::resource::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "timer",
    purpose: "Runs a command on a schedule, with a systemd timer.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the name for the units `NAME.timer` and `NAME.service`" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[],
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Timers, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Attribute::ensure("`absent` removes the timer and its service"),
    Code.named("command", "a shell command on one line").required(),
    Texts.named("on_calendar", "when to run, as in systemd.time(7): for example `daily` or `Mon 03:00`"),
    Text.named("on_boot", "how long after a boot to run, such as `5min`"),
    Text.named("every", "the interval between two runs, such as `1h`"),
    Text.named("user", "the user who runs the command").if_omitted("root"),
    Text.named("description", "the description that `systemctl` shows").if_omitted("the timer's name"),
    Flag.named("persistent", "`yes` catches up on a run that was missed while the node was off").defaults_to("no"),
    Text.named("random_delay", "the longest random delay before each run, such as `10min`"),
    Flag.named("enabled", "`no` stops and disables the timer").defaults_to("yes"),
];

/// Without a first run, `every` would never be due. A time that has passed since the boot is due once, when the timer starts.
/// By default, systemd may delay each run by a minute.
const FIRST_RUN: &str = "OnBootSec=1s\nAccuracySec=1s";
/// Releases before 0.3.0 may have written this instead, which runs the job at each reload of systemd.
const REPEATED_FIRST_RUN: &str = "\nOnActiveSec=0\n";

#[derive(Clone, Debug)]
struct TimerResource {
    common: CommonAttributes,
    /// In the order in which they are handled.
    parts: Vec<Arc<dyn Resource>>,
    /// Has the command if that contains a secret, and is absent otherwise.
    command_file: PrivateFile,
    /// The default is root.
    user: Option<String>,
    /// The file of the timer unit, without the reload of systemd. `None` if the timer is absent.
    timer_file: Option<Arc<dyn Resource>>,
    schedule: ScheduleKind,
    /// The words for a run that the start of the timer may cause.
    first_run: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ScheduleKind {
    Calendar,
    /// With or without a calendar.
    Boot,
    /// With `every`. Such a timer always has a next time.
    Interval,
}

fn find_footprint(name: &str) -> Footprint {
    let units = vec![format!("{name}.service"), format!("{name}.timer")];
    let paths = units.iter().map(|unit| unit::find_unit_path(unit)).chain([find_command_path(name)]).collect();
    Footprint { paths, units, reach: Reach::Unit(service::add_suffix(name)) }
}

/// systemd reads this file as root, and ignores it as a unit.
fn find_command_path(name: &str) -> String {
    unit::find_unit_path(&format!("{name}.service.env"))
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let name = from.name.strip_suffix(".timer").unwrap_or(from.name);
    let (service, timer) = (format!("{name}.service"), format!("{name}.timer"));
    let make = |kind: &str, name: &str, values: PlainValue| {
        build_resource::build_resource(kind, name, &values, None, from.place)
    };
    let present = from.present()?;
    let user = from.account("user")?.filter(|user| present && !user.bytes().all(|b| b.is_ascii_digit()));
    let unit = |content: String| PlainValue::from_iter([("content", PlainValue::from(content))]);

    let mut timer_file = None;
    let parts = if present {
        let timer_unit = unit(format_timer_unit(from, name)?);
        timer_file = Some(unit::build_root_file(from, &unit::find_unit_path(&timer), None, &timer_unit)?);

        let enabled = from.boolean("enabled")?.unwrap_or(true);
        let states =
            PlainValue::from_iter([("running", PlainValue::from(enabled)), ("enabled", PlainValue::from(enabled))]);
        vec![
            make("unit", &service, unit(format_service_unit(from, name)?))?,
            make("unit", &timer, timer_unit)?,
            make("service", &timer, states)?,
        ]
    } else {
        let absent = || PlainValue::from_iter([("ensure", PlainValue::from("absent"))]);
        vec![make("unit", &timer, absent())?, make("unit", &service, absent())?]
    };

    let schedule = match ["every", "on_boot"].map(|key| from.value(key).is_some()) {
        [true, _] => ScheduleKind::Interval,
        [false, true] => ScheduleKind::Boot,
        [false, false] => ScheduleKind::Calendar,
    };
    let first_run = match from.line("on_boot")? {
        Some(span) => Some(format!("at once, if the node has been up for {span}")),
        None => (schedule == ScheduleKind::Interval).then(|| "at once".to_owned()),
    };
    let secret_command = if present && from.secrets.has("command") { from.line("command")? } else { None };
    let variable =
        secret_command.map(|text| format!("SUIL_JOB=\"{}\"\n", text.replace('\\', "\\\\").replace('"', "\\\"")));
    let command_file = PrivateFile::build(from, &find_command_path(name), "root", variable)?;

    let common = from.common(name)?;
    Ok(Arc::new(TimerResource { common, command_file, parts, user, timer_file, schedule, first_run }))
}

fn format_service_unit(from: &ResourceAttributes<'_>, name: &str) -> Result<String, Problem> {
    let command = from.line("command")?.filter(|command| !command.trim().is_empty());
    let Some(command) = command else {
        return Err(from.attribute_problem("command", "is missing").expected("expected `command = \"…\"`"));
    };
    let description = format_description(from, name)?;
    let user = from.account("user")?.map(|user| format_unit_value(from, "user", &user)).transpose()?;
    let user = user.map(|user| format!("User={user}\n")).unwrap_or_default();

    // systemd has no pipes, so a shell gets the command unchanged. All users can read its arguments, but not its variables.
    let start = if from.secrets.has("command") {
        let evaluation = quote_text(r#"eval "unset SUIL_JOB; $SUIL_JOB""#);
        format!("EnvironmentFile={}\nExecStart=/bin/sh -c {evaluation}", find_command_path(name).replace('%', "%%"))
    } else {
        format!("ExecStart=/bin/sh -c {}", quote_text(&command))
    };
    Ok(format!("[Unit]\nDescription={description}\n\n[Service]\nType=oneshot\n{user}{start}\n"))
}

fn format_description(from: &ResourceAttributes<'_>, name: &str) -> Result<String, Problem> {
    format_unit_value(from, "description", from.text("description")?.as_deref().unwrap_or(name))
}

/// The units of systemd.time(7), longest names first.
const TIME_UNITS: &[&str] = &[
    "seconds", "second", "sec", "minutes", "minute", "min", "months", "month", "msec", "usec", "hours", "hour", "hr",
    "days", "day", "weeks", "week", "years", "year", "us", "µs", "μs", "ms", "s", "m", "h", "d", "w", "M", "y",
];

/// True if systemd accepts a time span such as `1h 30min`. It ignores an invalid one, and the timer would run once or
/// never.
fn is_time_span(text: &str) -> bool {
    let mut rest = text.trim();
    if rest.is_empty() {
        return false;
    }
    while !rest.is_empty() {
        let after = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        if after.len() == rest.len() {
            return false;
        }
        let after = after.trim_start();
        let word = after.split(|c: char| c.is_ascii_digit() || c.is_whitespace()).next().unwrap_or_default();
        if !word.is_empty() && !TIME_UNITS.contains(&word) {
            return false;
        }
        rest = after.get(word.len()..).unwrap_or_default().trim_start();
    }
    true
}

fn format_timer_unit(from: &ResourceAttributes<'_>, name: &str) -> Result<String, Problem> {
    for key in ["every", "on_boot", "random_delay"] {
        if let Some(span) = from.line(key)?.filter(|span| !is_time_span(span)) {
            return Err(from
                .attribute_problem(key, &format!("is `{}`", span.escape_debug()))
                .expected("expected a time span such as `90s`, `5min` or `1h 30min`"));
        }
    }
    let mut times = String::new();
    for when in from.list("on_calendar")?.unwrap_or_default() {
        times.push_str(&format!("OnCalendar={}\n", format_unit_value(from, "on_calendar", &when)?));
    }
    if let Some(after) = from.line("on_boot")? {
        times.push_str(&format!("OnBootSec={after}\n"));
    }
    if let Some(every) = from.line("every")? {
        times.push_str(&format!("OnUnitActiveSec={every}\n"));
        if from.value("on_boot").is_none() {
            times.push_str(&format!("{FIRST_RUN}\n"));
        }
    }
    if times.is_empty() {
        return Err(from
            .problem("it has no schedule")
            .expected("expected one of `on_calendar = \"daily\"`, `every = \"1h\"` and `on_boot = \"5min\"`"));
    }
    // A persistent timer skips its run after the boot, and `every` would then have nothing to count from. That run catches up anyway.
    let runs_after_boot = from.value("every").or(from.value("on_boot")).is_some();
    if from.boolean("persistent")?.unwrap_or(false) && !runs_after_boot {
        times.push_str("Persistent=true\n");
    }
    if let Some(delay) = from.line("random_delay")? {
        times.push_str(&format!("RandomizedDelaySec={delay}\n"));
    }
    let description = format_description(from, name)?;
    Ok(format!("[Unit]\nDescription={description}\n\n[Timer]\n{times}\n[Install]\nWantedBy=timers.target\n"))
}

fn replaces_repeated_first_run(change: &ResourceChange) -> bool {
    change.diff.text.as_ref().is_some_and(|text| text.before.contains(REPEATED_FIRST_RUN))
}

fn build_revival(timer: &str) -> ResourceChange {
    ResourceChange {
        title: format!("schedule the next run of {timer}"),
        diff: ResourceDiff::default().attribute(
            "next run",
            Some("never".to_owned()),
            Some("after its interval".to_owned()),
        ),
        action: OperationAction::call("restart_timer_without_run", [timer]),
        undo: Undo::needless(),
        ..ResourceChange::default()
    }
}

fn changes_times(change: &ResourceChange) -> bool {
    let list_times = |text: &str| Vec::from_iter(text.lines().filter(|line| line.starts_with("On")).map(str::to_owned));
    change.diff.text.as_ref().is_some_and(|text| list_times(&text.before) != list_times(&text.after))
}

impl TimerResource {
    fn list_wanted_parts(&self) -> impl Iterator<Item = &Arc<dyn Resource>> {
        self.command_file.find_wanted().into_iter().chain(&self.parts)
    }

    /// The changes of the unit of an active timer, which must not run the job. `usual` writes the file and reloads systemd.
    fn change_active_timer(
        &self,
        usual: Vec<ResourceChange>,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let has_repeated_run = usual.iter().any(replaces_repeated_first_run);
        let has_new_calendar =
            self.schedule == ScheduleKind::Calendar && usual.iter().any(|change| change.diff.text.is_some());
        let has_new_times =
            self.schedule != ScheduleKind::Calendar && !has_repeated_run && usual.iter().any(changes_times);
        let Some(file) = self.timer_file.as_ref().filter(|_| has_repeated_run || has_new_calendar || has_new_times)
        else {
            return Ok(usual);
        };

        let timer = format!("{}.timer", self.name());
        let mut changes = file.compare(facts, effects, false)?;
        for change in &mut changes {
            change.brings.clear();

            // Any reload by an earlier operation would run the job.
            change.traits.goes_first = has_repeated_run;
            if has_new_calendar {
                change.action.surround("", &(shell::join(["reschedule_timer", &timer]) + "\n"));
            } else if has_new_times {
                change.action.surround("", &(shell::join(["restart_timer_without_run", &timer]) + "\n"));
            }
        }

        if !has_new_calendar && !has_new_times {
            changes.push(unit::build_reload(&timer));
        }
        Ok(changes)
    }
}

impl Resource for TimerResource {
    common_methods!("timer");

    fn is_wanted(&self) -> bool {
        self.parts.iter().any(|part| part.is_wanted())
    }

    fn requests(&self) -> Vec<FactRequest> {
        let account = self.user.as_deref().filter(|user| *user != "root").map(request_account);
        let of_parts = self.parts.iter().flat_map(|part| part.requests());
        self.command_file.requests().into_iter().chain(of_parts).chain(account).collect()
    }

    fn wanted(&self) -> PlainValue {
        let parts = self.list_wanted_parts().map(|part| (part.id().to_string(), part.wanted()));
        parts.collect()
    }

    fn texts(&self) -> Vec<(String, String)> {
        self.list_wanted_parts().flat_map(|part| part.texts()).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.list_wanted_parts().flat_map(|part| part.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let timer_name = format!("{}.timer", self.name());
        let found = service::UnitState::read(facts, &timer_name).unwrap_or_default();
        if found.is_openrc && !self.texts().is_empty() {
            return Err(unit::build_openrc_problem(self, "a `cron` job"));
        }
        if let Some(user) = &self.user {
            check_job_user(self, user, facts, effects)?;
        }

        let command_changes = self.command_file.compare(facts, effects, force)?;
        let (mut facts, mut effects) = (facts.clone(), effects.clone());
        let mut all: Vec<ResourceChange> = Vec::new();
        let mut has_new_unit = false;
        for part in &self.parts {
            let mut changes = part.compare(&facts, &effects, force)?;
            if part.id() == ResourceId::new("unit", &timer_name) && found.is_up() {
                has_new_unit = changes.iter().any(|change| change.diff.text.is_some());
                changes = self.change_active_timer(changes, &facts, &effects)?;
            }

            if part.id() == ResourceId::new("service", &timer_name) {
                let starts = |change: &&mut ResourceChange| change.action.has_service_step(ServiceStep::STARTS);
                for start in changes.iter_mut().filter(starts) {
                    // systemd would catch up on the times that have passed while the timer was off.
                    start.preparation =
                        shell::join(["rm", "-f", &format!("/var/lib/systemd/timers/stamp-{timer_name}")]) + "\n";
                    start.remarks.extend(self.first_run.clone().map(|time| ("first run", time)));
                }

                match self.schedule {
                    _ if !changes.is_empty() => {}
                    // The restart shows that systemd accepts the new calendar.
                    ScheduleKind::Calendar if has_new_unit => {
                        all.extend(part.fire(TriggerAction::Restart, &facts, &[]))
                    }
                    ScheduleKind::Interval if found.has_elapsed() && !all.iter().any(changes_times) => {
                        all.push(build_revival(&timer_name));
                    }
                    _ => {}
                }
            }

            if !changes.is_empty() {
                effects.brought.extend(changes.iter().flat_map(|change| change.brings.iter().cloned()));
                part.simulate(&mut facts);
            }
            all.extend(changes);
        }
        all = self.command_file.order_changes(command_changes, all);

        // The timer depends on the units that its own operations write.
        for service in all.iter_mut().filter_map(|change| change.service.as_mut()) {
            service.reacts_to.push(self.id());
        }
        Ok(all)
    }

    fn simulate(&self, facts: &mut Facts) {
        self.command_file.simulate(facts);
        for part in &self.parts {
            part.simulate(facts);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::is_time_span;

    #[test]
    fn a_time_span_that_systemd_would_ignore_is_refused() {
        for good in ["1h", "90", "1h 30min", "1h30min", "2 h", "0", "1.5h", "5M", "3 weeks 2 days", "55s500ms"] {
            assert!(is_time_span(good), "{good}");
        }
        for bad in ["", "5x", "h", "1 hourly", "daily", "-5min", "1h,5m", "5 Min", "1h and"] {
            assert!(!is_time_span(bad), "{bad}");
        }
    }
}
