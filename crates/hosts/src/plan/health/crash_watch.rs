//! Finds the services that crash. systemd starts them again, so a single reading usually sees them running.
//!
//! One crash during the operations proves little, since a restarted database may have caused it. It begins a watch, and a crash
//! during that watch is a loss.

use super::{HealthLoss, LossSubject, LossWeight, RunningServices, UnitCondition, UnitHealth, shorten_unit};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How long a service must stay up if nothing else shows that it works. A worker may load its framework before it can fail.
const WATCH_TIME: Duration = Duration::from_secs(15);

#[derive(Default)]
pub struct CrashWatch {
    units: BTreeMap<String, WatchedUnit>,
    /// The time of the last reading.
    time: Duration,
}

struct WatchedUnit {
    names: BTreeSet<String>,
    restarts: u32,
    until: Duration,
    progress: WatchProgress,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum WatchProgress {
    /// It is watched because it has neither port nor check.
    Unchecked,
    AfterCrash,
    Failed,
}

pub struct CrashReading<'a> {
    /// The services that must run.
    pub expected: &'a RunningServices,
    /// The services before the first operation.
    pub start: &'a RunningServices,
    pub now: &'a RunningServices,
    /// The restarted units that have no check.
    pub unchecked: &'a BTreeSet<String>,
    pub time: Duration,
    /// True while a check or a port is still awaited, whose clients may crash until it is back.
    pub is_settling: bool,
}

impl WatchedUnit {
    fn new(unit: &UnitHealth, time: Duration, progress: WatchProgress) -> WatchedUnit {
        let until = time + WATCH_TIME.saturating_sub(unit.age);
        WatchedUnit { names: unit.names.clone(), restarts: unit.restarts, until, progress }
    }

    fn update(&mut self, unit: &UnitHealth, reading: &CrashReading<'_>) {
        if unit.has_crashed && unit.restarts > self.restarts && self.progress != WatchProgress::Failed {
            let progress = if reading.is_settling { WatchProgress::AfterCrash } else { WatchProgress::Failed };
            *self = WatchedUnit::new(unit, reading.time, progress);
        }
        self.restarts = unit.restarts;

        let has_ended =
            matches!(unit.condition, UnitCondition::Finished | UnitCondition::Stopped | UnitCondition::Crashed);
        let has_opened_port = self.progress == WatchProgress::Unchecked && !unit.addresses.is_empty();
        if has_ended || has_opened_port || self.progress == WatchProgress::Failed {
            self.until = Duration::ZERO;
        }
    }
}

impl CrashWatch {
    pub fn update(&mut self, reading: &CrashReading<'_>) {
        self.time = reading.time;
        self.units.retain(|id, _| reading.expected.units.contains_key(id));

        for (id, unit) in reading.now.units.iter().filter(|(id, _)| reading.expected.units.contains_key(*id)) {
            if let Some(watched) = self.units.get_mut(id) {
                watched.update(unit, reading);
                continue;
            }

            let progress = match unit.condition {
                UnitCondition::Running if unit.has_new_crash(reading.start.units.get(id)) => WatchProgress::AfterCrash,
                UnitCondition::Running if reading.unchecked.contains(id) && unit.addresses.is_empty() => {
                    WatchProgress::Unchecked
                }
                _ => continue,
            };
            self.units.insert(id.clone(), WatchedUnit::new(unit, reading.time, progress));
        }
    }

    pub fn has_watched(&self, id: &str) -> bool {
        self.units.contains_key(id)
    }

    pub fn has_failed(&self, id: &str) -> bool {
        self.units.get(id).is_some_and(|unit| unit.progress == WatchProgress::Failed)
    }

    /// The progress line, if a service has yet to stay up.
    pub fn describe_watch(&self) -> Option<String> {
        let (id, _) = self.units.iter().find(|(_, unit)| unit.until > self.time)?;
        Some(format!("watching {} for {} s", shorten_unit(id), WATCH_TIME.as_secs()))
    }

    /// Adds the services that have crashed to `losses`, unless these have the service already.
    pub fn add_losses(&self, losses: &mut Vec<HealthLoss>, accepted: &[String]) {
        for (id, unit) in &self.units {
            let name = shorten_unit(id);
            let (weight, text) = match unit.progress {
                WatchProgress::Unchecked => continue,
                WatchProgress::AfterCrash => (LossWeight::Harmless, format!("{name} has crashed, and runs again")),
                WatchProgress::Failed => {
                    (LossWeight::Likely, format!("{name} crashes, and systemd keeps restarting it"))
                }
            };

            let subject = LossSubject::Service(id.clone());
            let names = vec![name.to_owned(), id.clone()];
            let is_known = losses.iter().any(|loss| loss.subject.widen() == subject && loss.weight >= weight);
            if !is_known && !names.iter().any(|name| accepted.contains(name)) {
                let services = unit.names.clone();
                losses.push(HealthLoss { subject, weight, text, names, services, problem: None, is_probe: false });
            }
        }
    }
}
