//! The units that suil manages on a node, and which of them do not work at present.

use super::container::find_container_service;
use super::service::add_suffix;
use super::timer::find_timer_switch;
use super::unit::find_unit_of_path;
use super::unit_state::{UnitState, request_unit};
use super::wanted_states::find_wanted_states;
use crate::resource::shared::{FactRequest, Facts, Resource, ResourceId};
use std::collections::BTreeMap;

/// By the full name of the unit.
#[derive(Default)]
pub struct ExpectedUnits(BTreeMap<String, UnitExpectation>);

/// If a node's records and its modules disagree, the later variant applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum UnitExpectation {
    NotFailed,
    Running,
    TurnedOff,
}

impl ExpectedUnits {
    /// Adds the units of a resource that the node lists as managed by suil.
    pub fn add_managed(&mut self, id: &ResourceId) {
        self.add(id, UnitExpectation::NotFailed);
    }

    /// Adds the units of a resource in the data.
    pub fn add_declared(&mut self, resource: &dyn Resource) {
        if let Some(service) = find_timer_switch(resource).or_else(|| find_container_service(resource)) {
            self.add_declared(&**service);
        }

        match find_wanted_states(resource).running {
            Some(true) => self.add(&resource.id(), UnitExpectation::Running),
            Some(false) => self.add(&resource.id(), UnitExpectation::TurnedOff),
            None if resource.is_wanted() => self.add(&resource.id(), UnitExpectation::NotFailed),
            None => {}
        }
    }

    fn add(&mut self, id: &ResourceId, expectation: UnitExpectation) {
        let footprint = id.footprint();
        let written = footprint.paths.iter().filter_map(|path| find_unit_of_path(path));

        for unit in written.chain(footprint.units).filter(|unit| has_state(unit)) {
            // A timer stays active if its job fails.
            if let Some(name) = unit.strip_suffix(".timer").filter(|_| expectation != UnitExpectation::TurnedOff) {
                self.0.entry(format!("{name}.service")).or_insert(UnitExpectation::NotFailed);
            }

            let known = self.0.entry(unit).or_insert(expectation);
            *known = expectation.max(*known);
        }
    }

    fn list_active(&self) -> impl Iterator<Item = (&String, &UnitExpectation)> {
        self.0.iter().filter(|(_, expectation)| **expectation != UnitExpectation::TurnedOff)
    }

    pub fn requests(&self) -> Vec<FactRequest> {
        self.list_active().map(|(unit, _)| request_unit(unit)).collect()
    }

    /// Each unit that does not work, with its fault, and each unit that the node could not read, with the reason.
    pub fn find_faults(&self, facts: &Facts) -> Vec<(String, Result<&'static str, String>)> {
        let find = |(unit, expectation): (&String, &UnitExpectation)| {
            let fault = UnitState::read(facts, unit).map(|state| find_fault(unit, &state, *expectation));
            Some((unit.clone(), fault.transpose()?))
        };
        self.list_active().filter_map(find).collect()
    }
}

/// False for a template such as `job@.service`, and for a quadlet such as `web.container`, whose suffix is not that of a unit.
fn has_state(unit: &str) -> bool {
    let is_template = unit.contains("@.");
    let has_unit_suffix = add_suffix(unit) == unit;
    has_unit_suffix && !is_template
}

fn find_fault(unit: &str, state: &UnitState, expectation: UnitExpectation) -> Option<&'static str> {
    let must_run = expectation == UnitExpectation::Running || unit.ends_with(".timer") && state.has_boot_link();
    // sshd may stay off until its socket starts it at the first login.
    let waits_for_login = state.socket.as_deref().is_some_and(|socket| !socket.is_empty());
    let will_be_enabled = false;
    let is_finished_oneshot = state.has_done_its_work(will_be_enabled);

    if state.active == "failed" {
        Some("has failed")
    } else if state.is_crashing() {
        Some("crashes, and is restarted again and again")
    } else if must_run && !state.is_up() && !is_finished_oneshot && !waits_for_login {
        Some("is not running")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::build_resource;
    use suil_base::core::PlainValue;

    #[test]
    fn a_declared_timer_and_container_must_run() {
        for (kind, attributes, unit, expectation) in [
            ("timer", "{every: 1h, command: dump}", "it.timer", UnitExpectation::Running),
            ("timer", "{every: 1h, command: dump}", "it.service", UnitExpectation::NotFailed),
            ("timer", "{every: 1h, command: dump, enabled: false}", "it.timer", UnitExpectation::TurnedOff),
            ("container", "{image: 'docker.io/library/nginx:1.27'}", "it.service", UnitExpectation::Running),
        ] {
            let attributes = PlainValue::from_yaml(attributes).expect("YAML");
            let resource = build_resource(kind, "it", &attributes, None, None).expect("a resource");
            let mut units = ExpectedUnits::default();
            units.add_declared(&*resource);

            assert!(units.0.get(unit) == Some(&expectation), "{kind} {unit}");
        }
    }

    #[test]
    fn the_units_come_from_all_kinds_that_write_or_start_one() {
        let mut units = ExpectedUnits::default();
        for id in [
            "timer dump",
            "service certbot.timer",
            "unit api.socket",
            "unit job@.service",
            "file /etc/systemd/system/own.service",
            "file /etc/own.service",
            "container web",
            "package cron",
        ] {
            units.add_managed(&id.into());
        }

        assert_eq!(
            Vec::from_iter(units.0.into_keys()).join(" "),
            "api.socket certbot.service certbot.timer dump.service dump.timer own.service web.service"
        );
    }
}
