//! Adds to the leftovers what belongs to a package that has left the data: further packages, services and changed files.

use super::{Leftover, LeftoverReport, Leftovers, RESTORED, exists};
use crate::plan::module_input::ModuleInput;
use crate::resource::databases::database_server::find_server_unit;
use crate::resource::node_memory::{ManagedOrigin, NodeMemory};
use crate::resource::originals::list_replaced_files;
use crate::resource::packages::installed_package::InstalledPackage;
use crate::resource::packages::leaving_packages::{LeavingPackages, PackageUsers};
use crate::resource::packages::package_contents::PackageContents;
use crate::resource::packages::package_graph::PackageGraph;
use crate::resource::packages::{package::to_package_id, pruned_package::add_companions, restored_file::RestoredFile};
use crate::resource::services::service::{ServiceStates, build_service, find_real_unit, to_service_id};
use crate::resource::{
    AttributeType, Effect, Facts, PackageTool, RemovalTurn, Resource, ResourceId, find_coming_packages, is_mount,
    sort_resources,
};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::shell;

/// The two questions to a node about the packages that have left the data, and what follows from the answers.
pub struct PackageSurvey<'a> {
    leftovers: &'a mut Leftovers,
    /// All resources in the data.
    resources: &'a [Arc<dyn Resource>],
    facts: &'a Facts,
    tool: PackageTool,
    dropped: BTreeSet<String>,
}

impl<'a> PackageSurvey<'a> {
    /// Returns `None` if no package has left the data, or if the node's tool keeps no record.
    pub fn new(leftovers: &'a mut Leftovers, resources: &'a [Arc<dyn Resource>], facts: &'a Facts) -> Option<Self> {
        let packages = leftovers.found.iter().filter(|one| one.rank.0 == RemovalTurn::Packages && one.is_prunable());
        let dropped: BTreeSet<String> =
            packages.filter(|one| exists(&*one.removal, facts)).map(|one| one.id.name().to_owned()).collect();

        let tool = InstalledPackage::find(dropped.first()?, facts).ok()?.tool;
        tool.records_installations().then_some(PackageSurvey { leftovers, resources, facts, tool, dropped })
    }

    pub fn build_graph_script(&self) -> String {
        let packages = self.resources.iter().filter(|one| one.id().has_removal_turn(RemovalTurn::Packages));
        let absent = packages.filter(|one| !one.is_wanted() && exists(&***one, self.facts)).map(|one| one.name());
        let leaving = Vec::from_iter(self.dropped.iter().map(String::as_str).chain(absent)).join(" ");

        let graph = build_graph_command(self.tool, self.resources, self.facts);
        let (tool, coming) = (self.tool.name(), quote_coming_packages(self.resources, self.facts));
        format!("{graph}survey_orphans {tool} {} {coming}\n", shell::quote(&leaving))
    }

    pub fn read_graph(&self, answer: &str) -> LeavingPackages {
        let mut graph = PackageGraph::parse(answer);
        let packages = self.resources.iter().filter(|one| one.id().has_removal_turn(RemovalTurn::Packages));
        packages.filter(|package| !package.is_wanted()).for_each(|package| graph.remove(package.name()));

        let declared = &self.leftovers.shared_packages | &list_declared_packages(self.resources, self.facts);
        LeavingPackages::new(graph, self.dropped.clone(), declared)
    }

    pub fn build_contents_script(&self, packages: &LeavingPackages) -> String {
        let names = Vec::from_iter(packages.leaving.iter().chain(packages.staying.keys()).cloned()).join(" ");
        let memory = NodeMemory::read(self.facts);
        let paths = list_replaced_files(&memory.managed).filter(|path| !self.leftovers.declared.has_path(path));

        format!("survey_contents {}\n", shell::join([self.tool.name(), &names].into_iter().chain(paths)))
    }

    /// Completes the leftovers with the answer to the second question.
    pub fn finish(mut self, mut packages: LeavingPackages, answer: &str) {
        let contents = PackageContents::parse(answer);
        let servers: BTreeSet<String> =
            contents.list_running_units().into_iter().map(|(_, name)| name.clone()).collect();
        let has_service =
            |name: &&String| servers.contains(*name) || !packages.graph.list_companions(name).is_disjoint(&servers);
        self.leftovers.serviceless_packages =
            packages.dropped.iter().filter(|name| !has_service(name)).cloned().collect();

        packages.keep_unknown();
        packages.keep_used(&contents, &self.list_users(&packages, &contents));

        self.leftovers.turn_off_unused(&packages, &contents, self.facts);
        self.report_staying(&packages, &contents);
        self.cover_services(&packages, &contents);

        let mut dropped = packages.dropped.intersection(&packages.leaving);
        if let Some(first) = dropped.find(|name| packages.graph.is_recorded(name)) {
            self.remove_companions(first, &packages, &contents);
            self.keep_database_contents();
            self.stop_services(&packages, &contents);
            self.restore_files(&packages, &contents);
            self.leftovers.sort();
        }
    }

    fn list_users(&self, packages: &LeavingPackages, contents: &PackageContents) -> PackageUsers {
        let mut users = PackageUsers::default();
        for resource in self.resources.iter().filter(|one| one.is_wanted()) {
            let id = resource.id();
            let words = list_command_words(&**resource).into_iter().filter(|word| contents.names.contains_key(word));
            users.words.extend(words.map(|word| (word, id.to_string())));

            // A package that takes the place of another one may bring a unit of the same name.
            let is_replaced =
                |unit: &String| contents.find_package(unit).is_some_and(|name| packages.graph.replaced.contains(name));
            let units = list_real_units(&id, self.facts).into_iter().chain(find_server_unit(&**resource));
            let units = units.filter(|unit| !is_replaced(unit));
            users.wanted_units.extend(units.map(|unit| (unit, id.to_string())));
        }

        for leftover in self.leftovers.found.iter().filter(|one| one.is_prunable()) {
            users.pruned_units.extend(list_real_units(&leftover.id, self.facts));
            users.pruned_paths.extend(leftover.id.footprint().paths);
        }
        let removals = self.leftovers.found.iter().filter(|one| one.is_prunable()).map(|one| &one.removal);
        let mounts = removals.chain(self.resources).filter(|one| is_mount(&***one) && !one.is_wanted());
        users.removed_mounts.extend(mounts.map(|mount| mount.name().to_owned()));

        users.pruned_paths.extend(contents.originals.iter().map(|original| original.path.clone()));
        users
    }

    fn report_staying(&mut self, packages: &LeavingPackages, contents: &PackageContents) {
        // apt removes these if the data allows it, and otherwise the run fails.
        let is_replaced = |name: &String| packages.graph.replaced.contains(name);

        for (name, reason) in &packages.staying {
            let id = to_package_id(name);
            if packages.dropped.contains(name) {
                self.leftovers.postponed.insert(id.clone());
            }

            if is_replaced(name) {
                self.cover(|leftover| leftover.id == id);
            } else {
                self.keep(&id, reason.describe(), reason.is_dependency() && !packages.dropped.contains(name));
            }
        }

        for (unit, package) in contents.list_running_units() {
            let has_unit = |id: &ResourceId| list_real_units(id, self.facts).contains(unit);
            let is_stopped = self.leftovers.found.iter().any(|one| one.is_prunable() && has_unit(&one.id));
            let is_declared = self.resources.iter().any(|one| has_unit(&one.id()));

            if packages.staying.contains_key(package) && !is_replaced(package) && !is_stopped && !is_declared {
                self.keep(&to_service_id(unit), format!("it still runs, because {package} stays"), false);
            }
        }
    }

    fn keep(&mut self, id: &ResourceId, reason: String, is_minor: bool) {
        self.cover(|leftover| leftover.id == *id);
        self.leftovers.further_reports.push(LeftoverReport { is_minor, ..LeftoverReport::staying(id, reason) });
    }

    fn cover(&mut self, is_covered: impl Fn(&Leftover) -> bool) {
        self.leftovers.found.iter_mut().for_each(|leftover| leftover.is_covered |= is_covered(leftover));
    }

    /// The services of a leaving package do not stay, and need no restart.
    fn cover_services(&mut self, packages: &LeavingPackages, contents: &PackageContents) {
        let units = contents.units.keys().chain(contents.active_units.keys());
        self.leftovers.ending_units.extend(units.filter(|unit| packages.has_unit(contents, unit)).cloned());

        for leftover in self.leftovers.found.iter_mut().filter(|one| one.rank.0 == RemovalTurn::Services) {
            if list_real_units(&leftover.id, self.facts).iter().any(|unit| packages.has_unit(contents, unit)) {
                leftover.is_covered |= leftover.origin == ManagedOrigin::Found;
                self.leftovers.ending_units.extend(leftover.id.footprint().units);
            }
        }
    }

    fn remove_companions(&mut self, first: &str, packages: &LeavingPackages, contents: &PackageContents) {
        for leftover in self.leftovers.found.iter_mut().filter(|one| one.rank.0 == RemovalTurn::Packages) {
            let name = leftover.id.name();
            leftover.is_covered |= packages.leaving.contains(name) && !packages.dropped.contains(name);
            if name == first {
                leftover.removal = add_companions(leftover.removal.clone(), packages, contents);
            }
        }

        if packages.makes_room() {
            self.leftovers.successor = packages.graph.successor.as_deref().map(to_package_id);
        }
    }

    /// The users and rights in a removed database server return with it.
    fn keep_database_contents(&mut self) {
        let Leftovers { found, ending_units, .. } = &mut *self.leftovers;
        for leftover in found {
            if find_server_unit(&*leftover.removal).is_some_and(|unit| ending_units.contains(&unit)) {
                leftover.kept = Some("it is part of the server's data");
            }
        }
    }

    /// They free their ports before the operations of the data.
    fn stop_services(&mut self, packages: &LeavingPackages, contents: &PackageContents) {
        let pruned = self.leftovers.found.iter().filter(|leftover| leftover.is_prunable());
        let stopped: BTreeSet<String> = pruned.flat_map(|one| list_real_units(&one.id, self.facts)).collect();

        for (unit, package) in contents.list_running_units() {
            if !packages.leaving.contains(package)
                || stopped.contains(unit)
                || self.leftovers.declared.decides_state_of(unit)
            {
                continue;
            }

            // A name that suil cannot handle is left to the scripts of the package.
            let Ok(removal) = build_service(unit, ServiceStates { running: Some(false), ..ServiceStates::default() })
            else {
                continue;
            };
            self.leftovers.add(removal, (RemovalTurn::Services, 0), "came with its package, stopped by --prune");
        }
    }

    /// A file that outlives its package comes last, so that an undo installs the package with the configuration that it had.
    fn restore_files(&mut self, packages: &LeavingPackages, contents: &PackageContents) {
        for original in contents.originals.iter().filter(|original| packages.ends_use_of(&original.packages)) {
            let has_path = |leftover: &Leftover| leftover.id.footprint().paths == [original.path.as_str()];
            let is_decided = |leftover: &Leftover| leftover.origin == ManagedOrigin::Made || leftover.kept.is_some();
            if self.leftovers.found.iter().any(|leftover| has_path(leftover) && is_decided(leftover)) {
                continue;
            }

            self.cover(has_path);
            let rank = match &self.leftovers.successor {
                _ if original.outlives_package => (RemovalTurn::Packages, usize::MAX),
                Some(_) => (RemovalTurn::Units, usize::MAX),
                None => (RemovalTurn::Packages, 1),
            };
            self.leftovers.add(Arc::new(RestoredFile::new(original)), rank, RESTORED);
        }
    }
}

impl Leftovers {
    /// Puts the removals before and after the modules of the data. Packages that make room join the transaction of their
    /// successor, since another package may need one of the two at all times.
    pub fn surround(&self, mut modules: Vec<ModuleInput>) -> Vec<ModuleInput> {
        let [before, mut after] = self.inputs();
        let is_successor =
            |resource: &Arc<dyn Resource>| self.successor.as_ref().is_some_and(|id| *id == resource.id());

        if let Some(module) = modules.iter_mut().find(|module| module.resources.iter().any(is_successor))
            && let Ok(mut resources) = sort_resources(&module.resources)
            && let Some(position) = resources.iter().position(is_successor)
        {
            let is_package = |removal: &mut Arc<dyn Resource>| removal.id().has_removal_turn(RemovalTurn::Packages);
            let removals = after.iter_mut().flat_map(|input| input.resources.extract_if(.., is_package));
            resources.splice(position + 1..position + 1, removals);
            module.resources = resources;
        }
        [before, modules, after].concat()
    }
}

pub(super) fn build_graph_command(tool: PackageTool, resources: &[Arc<dyn Resource>], facts: &Facts) -> String {
    format!("survey_packages {} {}\n", tool.name(), quote_coming_packages(resources, facts))
}

fn quote_coming_packages(resources: &[Arc<dyn Resource>], facts: &Facts) -> String {
    let coming = find_coming_packages(resources, facts);
    shell::join(coming.iter().filter_map(|effect| match effect {
        Effect::Package(name) => Some(name.as_str()),
        _ => None,
    }))
}

/// The packages that the data wants, and the installed packages that do their job.
pub(super) fn list_declared_packages(resources: &[Arc<dyn Resource>], facts: &Facts) -> BTreeSet<String> {
    let packages = resources.iter().filter(|one| one.id().has_removal_turn(RemovalTurn::Packages) && one.is_wanted());
    let names = packages.flat_map(|package| package.requests()).filter_map(|request| request.args.into_iter().next());

    let mut declared = BTreeSet::new();
    for name in names {
        declared.extend(InstalledPackage::find(&name, facts).into_iter().flat_map(|one| one.provided_by));
        declared.insert(name);
    }
    declared
}

/// The units of a resource, without their aliases.
pub(super) fn list_real_units(id: &ResourceId, facts: &Facts) -> Vec<String> {
    id.footprint().units.iter().map(|unit| find_real_unit(facts, unit)).collect()
}

/// The programs that a resource needs, and the words in its commands and scripts. A stock module declares its own packages.
fn list_command_words(resource: &dyn Resource) -> Vec<String> {
    let mut texts: Vec<String> = resource.tools().into_iter().map(str::to_owned).collect();
    texts.extend(resource.texts().into_iter().map(|(_, text)| text).filter(|text| text.starts_with("#!")));

    if !resource.place().is_some_and(crate::module::is_stock_place) {
        let attributes = resource.id().rules().into_iter().flat_map(|kind| kind.attributes);
        let commands = attributes.filter(|attribute| attribute.kind == AttributeType::Code);
        let values = commands.filter_map(|attribute| resource.declaration().attributes.get(attribute.name));
        texts.extend(values.map(|value| value.as_str().map_or_else(|| value.to_json_line(), str::to_owned)));
    }

    let words = texts.iter().flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && !"._+@-".contains(c)));
    words.map(str::to_owned).collect()
}
