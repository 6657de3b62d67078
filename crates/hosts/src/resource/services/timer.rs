//! `timer`: a command that systemd runs at given times. It consists of a timer unit and the service that the timer
//! starts.

use super::private_file::PrivateFile;
use super::service::{self, ServiceResource, ServiceStates, UnitState};
use super::timer_attributes::{TimerAttributes, find_command_path};
use super::unit::{self, build_unit};
use crate::impl_declared;
use crate::resource::shared::facts::job_user::{check_job_user, request_account};
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "timer",
    purpose: "Runs a command on a schedule, with a systemd timer.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the name for the units `NAME.timer` and `NAME.service`" },
    attributes: TimerAttributes::TABLE,
    build,
    join: None,
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Timers, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

/// Releases before 0.3.0 may have written this as the first run, which runs the job at each reload of systemd.
const REPEATED_FIRST_RUN: &str = "\nOnActiveSec=0\n";

#[derive(Clone, Debug)]
struct TimerResource {
    common: CommonAttributes,
    /// The two units and the state of the timer, in the order in which they are applied.
    parts: Vec<Arc<dyn Resource>>,
    /// Has the command if that contains a secret, and is absent otherwise.
    command_file: PrivateFile,
    /// The user whose account must exist. `None` for the default, which is root, for a number, and if the timer is absent.
    user: Option<String>,
    /// The timer unit as a plain `file`, which does not reload systemd as the `unit` in `parts` does. `None` if the
    /// timer is absent.
    timer_file: Option<Arc<dyn Resource>>,
    schedule: ScheduleKind,
    /// For the plan: when the job first runs, if starting the timer may run it.
    first_run: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ScheduleKind {
    Calendar,
    /// With `on_boot`, whether or not it also has `on_calendar`.
    Boot,
    /// With `every`. Such a timer always has a next time.
    Interval,
}

fn find_footprint(name: &str) -> Footprint {
    let units = vec![format!("{name}.service"), format!("{name}.timer")];
    let paths = units.iter().map(|unit| unit::find_unit_path(unit)).chain([find_command_path(name)]).collect();
    Footprint { paths, units, reach: Reach::Unit(service::add_suffix(name)) }
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let name = from.name.strip_suffix(".timer").unwrap_or(from.name);
    let (service, timer) = (format!("{name}.service"), format!("{name}.timer"));
    let attributes = TimerAttributes::read(from)?;
    let present = attributes.ensure.is_present();

    let mut timer_file = None;
    let parts = if present {
        let timer_text = attributes.format_timer_unit(from, name)?;
        let content = PlainValue::from_texts([("content", timer_text.as_str())]);
        timer_file = Some(unit::build_root_file(from, &unit::find_unit_path(&timer), None, &content)?);
        vec![
            build_unit(from, &service, Some(&attributes.format_service_unit(from, name)?))?,
            build_unit(from, &timer, Some(&timer_text))?,
            ServiceStates::from_switch(attributes.enabled).build_service(&timer, from.place)?,
        ]
    } else {
        vec![build_unit(from, &timer, None)?, build_unit(from, &service, None)?]
    };

    // The service reads a secret command from the variable `SUIL_JOB`, which other users cannot see.
    let secret_command = attributes.command.filter(|_| present && from.secrets.has("command"));
    let variable =
        secret_command.map(|text| format!("SUIL_JOB=\"{}\"\n", text.replace('\\', "\\\\").replace('"', "\\\"")));
    let command_file = PrivateFile::build(from, &find_command_path(name), "root", variable)?;

    let schedule = match (&attributes.every, &attributes.on_boot) {
        (Some(_), _) => ScheduleKind::Interval,
        (None, Some(_)) => ScheduleKind::Boot,
        (None, None) => ScheduleKind::Calendar,
    };
    let first_run = match attributes.on_boot {
        Some(span) => Some(format!("at once, if the node has been up for {span}")),
        None => (schedule == ScheduleKind::Interval).then(|| "at once".to_owned()),
    };
    let user = attributes.user.filter(|user| present && !user.bytes().all(|b| b.is_ascii_digit()));
    let common = from.common(name)?;
    Ok(Arc::new(TimerResource { common, command_file, parts, user, timer_file, schedule, first_run }))
}

fn replaces_repeated_first_run(change: &ResourceChange) -> bool {
    change.diff.text.as_ref().is_some_and(|text| text.before.contains(REPEATED_FIRST_RUN))
}

/// For a timer with `every` that has no next run, although it should always have one.
fn build_rescheduling(timer: &str) -> ResourceChange {
    ResourceChange {
        title: format!("schedule the next run of {timer}"),
        diff: ResourceDiff::of("next run", Some("never"), Some("after its interval")),
        action: OperationAction::call("restart_timer_without_run", [timer]),
        undo: Undo::needless(),
        ..ResourceChange::default()
    }
}

fn changes_text(change: &ResourceChange) -> bool {
    change.diff.text.is_some()
}

fn changes_times(change: &ResourceChange) -> bool {
    let list_times = |text: &str| Vec::from_iter(text.lines().filter(|line| line.starts_with("On")).map(str::to_owned));
    change.diff.text.as_ref().is_some_and(|text| list_times(&text.before) != list_times(&text.after))
}

impl TimerResource {
    fn list_wanted_parts(&self) -> impl Iterator<Item = &Arc<dyn Resource>> {
        self.command_file.find_wanted().into_iter().chain(&self.parts)
    }

    /// Replaces the `usual` changes of an active timer's unit, which write the file and reload systemd, where they could
    /// run the job.
    fn change_active_timer(
        &self,
        usual: Vec<ResourceChange>,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let has_repeated_run = usual.iter().any(replaces_repeated_first_run);
        // The shell function that reloads systemd without running the job. The repeated first run only needs to be removed.
        let reschedule = match self.schedule {
            ScheduleKind::Calendar => usual.iter().any(changes_text).then_some("reschedule_timer"),
            _ if has_repeated_run => None,
            _ => usual.iter().any(changes_times).then_some("restart_timer_without_run"),
        };
        let needs_care = has_repeated_run || reschedule.is_some();
        let (Some(file), true) = (&self.timer_file, needs_care) else { return Ok(usual) };

        let timer = format!("{}.timer", self.name());
        let force = false;
        let mut changes = file.compare(facts, effects, force)?;
        for change in &mut changes {
            // If the timer's `service` saw the path, it would reload systemd again.
            change.brings.clear();

            // While the file has the repeated first run, any reload by an earlier operation would run the job.
            change.traits.goes_first = has_repeated_run;
            if let Some(function) = reschedule {
                change.action.surround("", &(shell::join([function, &timer]) + "\n"));
            }
        }

        if reschedule.is_none() {
            changes.push(unit::build_reload(&timer));
        }
        Ok(changes)
    }
}

/// The part of a `timer` that turns it on or off; `None` for an absent timer and for any other kind.
pub(super) fn find_timer_switch(resource: &dyn Resource) -> Option<&Arc<dyn Resource>> {
    let parts = &resource.downcast::<TimerResource>()?.parts;
    parts.iter().find(|part| part.downcast::<ServiceResource>().is_some())
}

impl_declared!(TimerResource, KIND.name);

impl Resource for TimerResource {
    fn is_wanted(&self) -> bool {
        self.parts.iter().any(|part| part.is_wanted())
    }

    fn requests(&self) -> Vec<FactRequest> {
        let account = self.user.as_deref().filter(|user| *user != "root").map(request_account);
        let of_parts = self.parts.iter().flat_map(|part| part.requests());
        self.command_file.requests().into_iter().chain(of_parts).chain(account).collect()
    }

    fn wanted(&self) -> PlainValue {
        self.list_wanted_parts().map(|part| (part.id().to_string(), part.wanted())).collect()
    }

    fn texts(&self) -> Vec<(String, String)> {
        self.list_wanted_parts().flat_map(|part| part.texts()).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.list_wanted_parts().flat_map(|part| part.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let timer_name = format!("{}.timer", self.name());
        let found = UnitState::read(facts, &timer_name).unwrap_or_default();
        let writes_units = || !self.texts().is_empty();
        if found.is_openrc() && writes_units() {
            return Err(unit::build_openrc_problem(self, "a `cron` job"));
        }
        if let Some(user) = &self.user {
            check_job_user(self, user, facts, effects)?;
        }

        let command_changes = self.command_file.compare(facts, effects, force)?;
        let (mut facts, mut effects) = (facts.clone(), effects.clone());
        let mut all_changes: Vec<ResourceChange> = Vec::new();
        let mut rewrites_active_timer = false;
        for part in &self.parts {
            let mut changes = part.compare(&facts, &effects, force)?;
            if part.id() == ResourceId::new("unit", &timer_name) && found.is_up() {
                rewrites_active_timer = changes.iter().any(changes_text);
                changes = self.change_active_timer(changes, &facts, &effects)?;
            }

            // This part has the state of the timer: running and enabled, or neither.
            if part.id() == ResourceId::new("service", &timer_name) {
                let starts = |change: &&mut ResourceChange| change.action.has_service_step(ServiceStep::STARTS);
                for start in changes.iter_mut().filter(starts) {
                    // With its stamp of the last run, systemd would catch up on the times that have passed while the
                    // timer was off.
                    start.preparation =
                        shell::join(["rm", "-f", &format!("/var/lib/systemd/timers/stamp-{timer_name}")]) + "\n";
                    start.remarks.extend(self.first_run.clone().map(|time| ("first run", time)));
                }

                match self.schedule {
                    // The timer is started or stopped anyway.
                    _ if !changes.is_empty() => {}
                    // The restart shows that systemd accepts the new calendar.
                    ScheduleKind::Calendar if rewrites_active_timer => all_changes
                        .extend(part.as_triggered().and_then(|unit| unit.fire(TriggerAction::Restart, &facts, &[]))),
                    ScheduleKind::Interval if found.has_elapsed() && !all_changes.iter().any(changes_times) => {
                        all_changes.push(build_rescheduling(&timer_name));
                    }
                    _ => {}
                }
            }

            unit::assume_changes(&**part, &changes, &mut facts, &mut effects);
            all_changes.extend(changes);
        }
        all_changes = self.command_file.order_changes(command_changes, all_changes);

        // If the timer fails to start, the changes of its own units are undone.
        for service in all_changes.iter_mut().filter_map(|change| change.service.as_mut()) {
            service.reacts_to.push(self.id());
        }
        Ok(all_changes)
    }

    fn simulate(&self, facts: &mut Facts) {
        self.command_file.simulate(facts);
        for part in &self.parts {
            part.simulate(facts);
        }
    }
}
