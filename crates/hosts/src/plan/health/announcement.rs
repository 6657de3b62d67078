//! What a plan says beforehand about the checks of its node, and about the services that will stop. The verdict compares with it.

use super::{HealthChecks, HealthReading, RunningServices, UnitCondition, UnitHealth, shorten_unit};
use crate::plan::{DesiredState, FIREWALLS, NodePlan, Operation, ServiceStep};
use crate::resource::services::wanted_states::find_wanted_states;
use std::collections::BTreeSet;

/// A command that names a service may stop it only if it also has one of these words.
const STOP_WORDS: [&str; 9] = ["stop", "disable", "mask", "kill", "pkill", "killall", "quit", "shutdown", "down"];

#[derive(Clone, Default, Debug)]
pub struct Announcement {
    pub checks: Vec<String>,
    /// The services that are started, restarted or reloaded, and have no check.
    pub unchecked: BTreeSet<String>,
    /// The running services that stop although no operation has their names.
    pub stops: Vec<AnnouncedStop>,
}

#[derive(Clone, Debug)]
pub struct AnnouncedStop {
    pub service: String,
    /// The id of the operation that stops it.
    pub operation: usize,
    /// The reason, such as "with postgresql".
    pub cause: String,
    pub kind: StopKind,
    /// True for a server that stops along with another unit, and that the data does not mention.
    pub is_surprise: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StopKind {
    Certain,
    /// It depends on what a command does.
    Possible,
    /// It should keep running, so the run starts it again.
    Brief,
    /// The data wants it running, but it cannot run without the stopped unit.
    Unwanted,
}

impl DesiredState {
    /// The names of the services that the data wants running.
    pub fn list_running_services(&self) -> BTreeSet<String> {
        let mut services = BTreeSet::new();
        for resource in self.resources() {
            let units = resource.id().footprint().units;
            if !units.is_empty() && find_wanted_states(&**resource).running == Some(true) {
                services.extend(units.iter().map(|unit| shorten_unit(unit).to_owned()));
            }
        }
        services
    }
}

impl Operation {
    fn list_stopped_services(&self) -> BTreeSet<String> {
        let mut services = if self.ends_resources() { self.list_services() } else { BTreeSet::new() };
        services.extend(self.ending_units.iter().map(|unit| shorten_unit(unit).to_owned()));
        services
    }

    fn starts_service(&self) -> bool {
        self.change.action.has_service_step(&[ServiceStep::Start, ServiceStep::StartAnew])
    }

    fn may_stop_services(&self) -> bool {
        self.runs_program() && STOP_WORDS.iter().any(|word| self.change.action.has_word(word))
    }
}

impl Announcement {
    /// False if the plan alone says everything, so that the node need not list its services.
    pub fn needs_services(plan: &NodePlan, checks: &HealthChecks) -> bool {
        let may_stop_others = |operation: &Operation| {
            operation.starts_service() || operation.may_stop_services() || !operation.list_stopped_services().is_empty()
        };
        let has_port_check = checks.0.iter().any(|check| check.probe.find_local_port().is_some());

        plan.operations.iter().any(may_stop_others)
            || has_port_check && !list_unchecked(plan, checks, &HealthReading::default()).is_empty()
    }

    pub fn new(
        plan: &NodePlan,
        desired: &DesiredState,
        checks: &HealthChecks,
        services: RunningServices,
    ) -> Announcement {
        let stops =
            if services.units.is_empty() { Vec::new() } else { StopFinder::new(plan, desired, &services).find_all() };
        let reading = HealthReading { services, ..HealthReading::default() };

        Announcement {
            checks: checks.0.iter().map(|check| check.name.clone()).collect(),
            unchecked: list_unchecked(plan, checks, &reading),
            stops,
        }
    }

    /// The services that the run starts again after these operations.
    pub fn list_returning_services(&self, is_in_force: impl Fn(usize) -> bool) -> Vec<String> {
        let returning = self.stops.iter().filter(|stop| stop.kind == StopKind::Brief && is_in_force(stop.operation));
        returning.map(|stop| stop.service.clone()).collect()
    }
}

fn list_unchecked(plan: &NodePlan, checks: &HealthChecks, reading: &HealthReading) -> BTreeSet<String> {
    let mut checked = BTreeSet::new();
    let mut has_unassigned_port = false;
    for check in &checks.0 {
        let services = check.find_services([reading, reading]);
        has_unassigned_port |= services.is_empty() && check.probe.find_local_port().is_some();
        checked.extend(services.into_iter().chain([check.name.clone()]));
    }

    let mut unchecked = BTreeSet::new();
    // A new login proves sshd and a firewall.
    for operation in plan.operations.iter().filter(|operation| !operation.change.guards_access) {
        let Some(service) = operation.change.service.as_ref().filter(|service| service.ready.is_none()) else {
            continue;
        };
        let Some(name) = service.unit.strip_suffix(".service") else { continue };

        // The port that a check asks may be one that this service has yet to open.
        let may_be_checked = has_unassigned_port && operation.starts_service();
        if !checked.contains(name) && !may_be_checked {
            unchecked.insert(name.to_owned());
        }
    }
    unchecked
}

/// Follows `Requires=`, `BindsTo=`, `PartOf=` and `Conflicts=` from the units of a plan.
struct StopFinder<'a> {
    plan: &'a NodePlan,
    running: Vec<(&'a str, &'a UnitHealth)>,
    wanted: BTreeSet<String>,
    mentioned: BTreeSet<String>,
    /// The services that the plan's own lines stop, and those that were found so far.
    stopped: BTreeSet<String>,
    stops: Vec<AnnouncedStop>,
}

impl<'a> StopFinder<'a> {
    fn new(plan: &'a NodePlan, desired: &DesiredState, services: &'a RunningServices) -> StopFinder<'a> {
        let running = services.units.iter().filter(|(_, unit)| unit.condition == UnitCondition::Running);
        let units = desired.resources().flat_map(|resource| resource.id().footprint().units);

        StopFinder {
            plan,
            running: running.map(|(id, unit)| (shorten_unit(id), unit)).collect(),
            wanted: desired.list_running_services(),
            mentioned: units.map(|unit| shorten_unit(&unit).to_owned()).collect(),
            stopped: plan.operations.iter().flat_map(Operation::list_stopped_services).collect(),
            stops: Vec::new(),
        }
    }

    fn find_all(mut self) -> Vec<AnnouncedStop> {
        for operation in &self.plan.operations {
            for service in operation.list_stopped_services() {
                self.add_followers(operation, &service, StopKind::Certain);
            }

            let started = if operation.starts_service() { operation.list_services() } else { BTreeSet::new() };
            let may_stop_services = operation.may_stop_services();
            for (name, unit) in self.running.clone() {
                let (cause, kind) = if let Some(rival) = unit.conflicts.intersection(&started).next() {
                    (format!("for {rival}"), StopKind::Certain)
                } else if may_stop_services && unit.names.iter().any(|name| operation.change.action.has_word(name)) {
                    ("by a command".to_owned(), StopKind::Possible)
                } else {
                    continue;
                };

                // A command may stop a service for a moment, but must not leave it so against the data.
                if !unit.is_among(&self.stopped) && !unit.is_among(&self.wanted) {
                    let service = name.to_owned();
                    self.add_stop(AnnouncedStop { service, operation: operation.id, cause, kind, is_surprise: false });
                    self.add_followers(operation, name, kind);
                }
            }
        }
        self.stops
    }

    fn add_stop(&mut self, stop: AnnouncedStop) {
        self.stopped.insert(stop.service.clone());
        self.stops.push(stop);
    }

    /// A service such as fail2ban stops along with a firewall, but is just as necessary beside the next one.
    fn is_replaced_firewall(&self, service: &str) -> bool {
        FIREWALLS.contains(&service) && FIREWALLS.iter().any(|other| *other != service && self.wanted.contains(*other))
    }

    fn add_followers(&mut self, operation: &Operation, leader: &str, kind: StopKind) {
        for (name, unit) in self.running.clone() {
            if !unit.stops_with.contains(leader) || unit.is_among(&self.stopped) {
                continue;
            }

            let own_kind = match unit.is_among(&self.wanted) {
                true if unit.requires.contains(leader) => StopKind::Unwanted,
                true => StopKind::Brief,
                false if self.is_replaced_firewall(leader) && !unit.requires.contains(leader) => StopKind::Brief,
                false => kind,
            };
            let is_instance = name.split_once('@').is_some_and(|(template, _)| template == leader);
            let is_unknown_server = !unit.addresses.is_empty() && !is_instance && !unit.is_among(&self.mentioned);

            self.add_stop(AnnouncedStop {
                service: name.to_owned(),
                operation: operation.id,
                cause: format!("with {leader}"),
                kind: own_kind,
                is_surprise: is_unknown_server && kind == StopKind::Certain,
            });
            self.add_followers(operation, name, kind);
        }
    }
}
