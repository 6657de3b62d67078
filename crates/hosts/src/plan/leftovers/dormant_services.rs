//! Turns off the services of the dependencies that only the package tool keeps, and turns them on again when the data needs them.

use super::leftover_packages::{build_graph_command, list_declared_packages, list_real_units};
use super::{Leftover, Leftovers};
use crate::resource::node_memory::ManagedList;
use crate::resource::packages::installed_package::InstalledPackage;
use crate::resource::packages::leaving_packages::LeavingPackages;
use crate::resource::packages::package_contents::PackageContents;
use crate::resource::packages::package_graph::PackageGraph;
use crate::resource::services::dormant_service::{DormantUnit, build_turning_off};
use crate::resource::{Facts, RemovalTurn, Resource};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The question to a node whether the data needs the package of a dormant unit.
pub struct DormantSurvey {
    pub script: String,
    units: Vec<DormantUnit>,
    declared: BTreeSet<String>,
}

impl Leftovers {
    /// A unit that has only done some setup stays as it is, unless the data has named it or it starts an instance.
    pub(super) fn turn_off_unused(&mut self, packages: &LeavingPackages, contents: &PackageContents, facts: &Facts) {
        let running = Vec::from_iter(contents.list_running_units().into_iter().map(|(unit, _)| unit.clone()));
        let parents = Vec::from_iter(running.iter().filter_map(|unit| find_parent(unit, contents)));
        let services = self.found.iter().filter(|one| one.rank.0 == RemovalTurn::Services && one.kept.is_none());
        let named = Vec::from_iter(services.flat_map(|one| list_real_units(&one.id, facts)));

        for unit in [running, parents, named].concat() {
            let Some(package) = contents.find_package(&unit).filter(|name| packages.unused.contains(*name)) else {
                continue;
            };
            if self.declared.decides_state_of(&unit) || self.dormant_units.contains(&unit) {
                continue;
            }

            for leftover in self.found.iter_mut().filter(|one| one.rank.0 == RemovalTurn::Services) {
                leftover.is_covered |= list_real_units(&leftover.id, facts).contains(&unit);
            }

            // An instance that the data has named must not return with the package.
            let returns = !unit.contains('@');
            let removal = build_turning_off(&unit, returns.then_some(package));
            self.add(removal, (RemovalTurn::Services, 0), "came with its package, stopped by --prune");
            self.ending_units.insert(unit.clone());
            self.dormant_units.insert(unit);
        }
    }

    /// Returns `None` if the node has no dormant unit that a package of the data could need.
    pub fn prepare_dormant_survey(
        &mut self,
        list: &ManagedList,
        resources: &[Arc<dyn Resource>],
        facts: &Facts,
    ) -> Option<DormantSurvey> {
        let (taken_over, units): (Vec<_>, Vec<_>) =
            DormantUnit::list(list).into_iter().partition(|dormant| self.declared.decides_state_of(&dormant.unit));
        self.forgotten.extend(taken_over.iter().map(DormantUnit::to_entry));
        if units.is_empty() {
            return None;
        }

        let declared = list_declared_packages(resources, facts);
        let tool = declared.iter().find_map(|name| InstalledPackage::find(name, facts).ok())?.tool;
        Some(DormantSurvey { script: build_graph_command(tool, resources, facts), units, declared })
    }

    /// The units start before the operations of the data, as they would with their package. That needs no prune.
    pub fn add_returning_units(&mut self, survey: DormantSurvey, answer: &str) {
        let graph = PackageGraph::parse(answer);
        let needed = graph.list_needed(survey.declared);

        for dormant in survey.units {
            if !graph.versions.contains_key(&dormant.package) {
                self.forgotten.push(dormant.to_entry());
            } else if needed.contains(&dormant.package) && !graph.replaced.contains(&dormant.package) {
                let rank = (RemovalTurn::Services, usize::MAX);
                let mut leftover = Leftover::new(dormant.to_entry(), dormant.build_return(), rank);
                leftover.revoke();
                self.found.push(leftover);
            }
        }
        self.sort();
    }
}

/// The unit that starts this instance at boot: `postgresql.service` for `postgresql@15-main.service`.
fn find_parent(unit: &str, contents: &PackageContents) -> Option<String> {
    let parent = format!("{}.service", unit.split_once('@')?.0);
    contents.active_units.contains_key(&parent).then_some(parent)
}
