//! Turns off the service of a package that is no longer needed, but that the package tool keeps installed. Such a service is *dormant*.
//!
//! `--prune` stops and disables it, and suil turns it on again when its package is needed again. The package's own scripts do neither,
//! because the package is never removed.

use super::service::{self, ServiceStates, UnitState};
use crate::impl_declared;
use crate::resource::shared::node_memory::ManagedList;
use crate::resource::shared::*;

const ENTRY_KIND: &str = "dormant";
const WAS_ENABLED: &str = "enabled";

/// A unit that `--prune` has turned off. The node lists it among the things that suil manages, as `UNIT PACKAGE STATE`.
#[derive(Clone, Debug)]
pub struct DormantUnit {
    pub unit: String,
    pub package: String,
    was_enabled: bool,
}

impl DormantUnit {
    pub fn list(list: &ManagedList) -> Vec<DormantUnit> {
        let parse = |entry: &ResourceId| {
            let mut words = entry.name().split(' ');
            let (unit, package) = (words.next()?.to_owned(), words.next()?.to_owned());
            Some(DormantUnit { unit, package, was_enabled: words.next() == Some(WAS_ENABLED) })
        };
        list.list_kind(ENTRY_KIND).filter_map(parse).collect()
    }

    pub fn to_entry(&self) -> ResourceId {
        let state = if self.was_enabled { WAS_ENABLED } else { "running" };
        ResourceId::new(ENTRY_KIND, &format!("{} {} {state}", self.unit, self.package))
    }

    /// The resource that turns it on again.
    pub fn build_return(&self) -> Arc<dyn Resource> {
        build(&self.unit, Switch::On(self.clone()))
    }
}

#[derive(Debug)]
enum Switch {
    /// The package for the node's [`DormantUnit`] entry. `None` if the unit starts by itself along with another unit,
    /// and needs no record.
    Off(Option<String>),
    On(DormantUnit),
}

#[derive(Debug)]
pub(super) struct DormantService {
    common: CommonAttributes,
    unit: String,
    switch: Switch,
}

/// The resource that stops and disables the unit. With a `package`, the node remembers that.
pub fn build_turning_off(unit: &str, package: Option<&str>) -> Arc<dyn Resource> {
    build(unit, Switch::Off(package.map(str::to_owned)))
}

fn build(unit: &str, switch: Switch) -> Arc<dyn Resource> {
    let common = CommonAttributes::without_declaration(service::KIND.name, service::to_service_id(unit).name());
    Arc::new(DormantService { common, unit: unit.to_owned(), switch })
}

impl DormantService {
    /// Returns `None` if there is no such unit to turn on or off.
    fn to_service(&self, facts: &Facts) -> Option<Arc<dyn Resource>> {
        let found = UnitState::read(facts, &self.unit).ok().filter(UnitState::is_loaded)?;
        let (is_on, sets_enabled) = match &self.switch {
            Switch::Off(_) => (false, found.has_boot_link()),
            Switch::On(dormant) => (true, dormant.was_enabled),
        };

        let states = ServiceStates { running: Some(is_on), enabled: sets_enabled.then_some(is_on), masked: None };
        states.build_service(self.name(), None).ok()
    }
}

impl_declared!(DormantService, service::KIND.name);

impl DormantService {
    pub(super) fn turns_on(&self) -> bool {
        matches!(self.switch, Switch::On(_))
    }
}

impl Resource for DormantService {
    fn requests(&self) -> Vec<FactRequest> {
        vec![service::request_unit(&self.unit)]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_iter([("running", PlainValue::Bool(self.turns_on()))])
    }

    /// The service is not declared, so the node must not list it as managed by suil.
    fn is_wanted(&self) -> bool {
        false
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let Some(service) = self.to_service(facts) else { return Ok(Vec::new()) };
        let mut changes = service.compare(facts, effects, force)?;
        let Some(change) = changes.last_mut() else { return Ok(changes) };

        // The node must not list the service as created or enabled by suil. It only gets or loses the dormant entry.
        change.creates = false;
        change.made_parts.clear();
        match &self.switch {
            Switch::Off(None) => {}
            Switch::Off(Some(package)) => {
                let was_enabled = change.action.has_service_step(&[ServiceStep::Disable]);
                let dormant = DormantUnit { unit: self.unit.clone(), package: package.clone(), was_enabled };
                change.made_parts.push(dormant.to_entry());
            }
            Switch::On(dormant) => {
                change.removed_parts.push(dormant.to_entry());
                change.remarks.push(("because", format!("the data needs {} again", dormant.package)));
            }
        }
        Ok(changes)
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(service) = self.to_service(facts) {
            service.simulate(facts);
        }
    }
}
