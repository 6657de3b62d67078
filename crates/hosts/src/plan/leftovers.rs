//! Leftovers: resources that are still on a node although they were removed from the data. They are found by comparing
//! the node's list of managed resources with those that the data declares.

mod dormant_services;
mod lasting_changes;
mod leftover_keys;
mod leftover_links;
mod leftover_memberships;
mod leftover_packages;
mod leftover_report;
mod leftover_rights;
mod leftover_units;
mod login_sudo;
mod service_settings;
mod staying_data;

pub use lasting_changes::LastingChanges;
pub use leftover_packages::PackageSurvey;
pub use leftover_report::LeftoverReport;
pub(super) use leftover_rights::StayingRight;
pub use login_sudo::LoginSudo;
pub use service_settings::ServiceJobs;

use super::declared_resources::{DeclaredResources, has_parts};
use super::module_input::ModuleInput;
use crate::resource::access_paths::is_firewall_file;
use crate::resource::accounts::owned_data::OwnedDataFact;
use crate::resource::databases::database_server::{is_in_postgresql, is_replica_settings};
use crate::resource::files::directory;
use crate::resource::files::shared_content::{list_own_digests, request_digest};
use crate::resource::path::{PathDigest, is_below};
use crate::resource::storage::mounts_below::reject_mounts;
use crate::resource::{
    AccountRules, FactRequest, Facts, PartRules, PlannedEffects, RemovalGuard, RemovalTurn, Resource, ResourceId,
    TestFact, find_exclusive_folder,
    node_memory::{ManagedList, ManagedOrigin},
    node_tools::request_tools,
    removal::{Removal, build_removal, to_normal_entry},
};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{OrderBy, shell};

/// The module of the operations of `--prune`. No module can have this name, since the facts of the node itself use it.
pub const PRUNE_MODULE: &str = "suil";

/// Such a folder stays in the node's list, because nothing else protects it from `only`.
const SPARED: &str = "git has lost this empty folder; add it again, with a `.gitkeep`";

const RESTORED: &str = "changed by suil, restored by --prune";

/// A resource that was removed from the data.
#[derive(Clone, Debug)]
struct Leftover {
    id: ResourceId,
    origin: ManagedOrigin,
    removal: Arc<dyn Resource>,
    rank: (RemovalTurn, usize),
    guard: RemovalGuard,
    /// The module that removes it without `--prune`, because the resource that it is a part of is still in the data.
    part_of: Option<String>,
    /// Why it stays on the node although suil created it.
    kept: Option<&'static str>,
    /// For a file that others may write, too: the digests of what suil wrote.
    own_digests: Vec<String>,
    /// True if it is neither named nor removed, because another leftover includes it, a folder with `only` loses it, or
    /// the data replaces its file.
    is_covered: bool,
    /// The folder with `only` that loses it.
    swept_by: Option<ResourceId>,
    /// Set if `removal` does not remove the thing, but stops or restores it: the words of the plan for that.
    fate: Option<&'static str>,
}

impl Leftover {
    /// Something that suil has made, and that nothing keeps from a prune.
    fn new(id: ResourceId, removal: Arc<dyn Resource>, rank: (RemovalTurn, usize)) -> Leftover {
        Leftover {
            id,
            origin: ManagedOrigin::Made,
            removal,
            rank,
            guard: RemovalGuard::Never,
            part_of: None,
            kept: None,
            own_digests: Vec::new(),
            is_covered: false,
            swept_by: None,
            fate: None,
        }
    }
}

/// The leftovers of a node.
#[derive(Clone, Default)]
pub struct Leftovers {
    found: Vec<Leftover>,
    /// `--prune` or `prune: yes`: remove what suil created.
    pub prune: bool,
    /// `prune: yes`: also take back edits and masks.
    pub takes_changes_back: bool,
    /// True if the run prunes only because of `prune: yes`.
    pub lacks_prune_flag: bool,
    /// False if the run is for some modules, or if a draft cannot be evaluated.
    pub knows_all_data: bool,
    /// The resources whose additional parts the plan lists. Empty if the run does not know all of the data.
    wholes: Vec<Arc<dyn Resource>>,
    declared: DeclaredResources,
    pub(super) staying_rights: Vec<StayingRight>,
    /// The keys and sudo rules that an older release has left in force, each with its description. Only a prune revokes them.
    pub(super) old_rights: Vec<(ResourceId, String)>,
    /// The units of the packages that `--prune` removes or leaves unused.
    pub(super) ending_units: BTreeSet<String>,
    /// The ending units whose package stays installed.
    dormant_units: BTreeSet<String>,
    /// The new package that conflicts with one of those packages.
    successor: Option<ResourceId>,
    /// The packages that other nodes on the same machine list.
    shared_packages: BTreeSet<String>,
    /// The things that cannot go yet, such as a needed package. They remain in the list, so that a later prune can remove them.
    postponed: BTreeSet<ResourceId>,
    /// Further entries that the list no longer needs.
    forgotten: Vec<ResourceId>,
    /// The staying things that are not in `found`, or are covered there.
    further_reports: Vec<LeftoverReport>,
    /// The edits that have left the data, and are not taken back.
    lasting_edits: Vec<ResourceId>,
    /// The packages that have left the data, and have brought no running service.
    serviceless_packages: BTreeSet<String>,
    pub jobs: ServiceJobs,
}

impl Leftovers {
    /// Compares the list of a node with the data. With `parts_only`, the run is for some modules: it removes parts of
    /// their resources and nothing else. `modules` has the resources of the run, each with its module.
    pub fn find(
        list: &ManagedList,
        declared: DeclaredResources,
        modules: &[(&str, &Arc<dyn Resource>)],
        parts_only: bool,
        ssh_user: &str,
    ) -> Leftovers {
        let mut found = Vec::new();
        let exclusive =
            Vec::from_iter(modules.iter().filter_map(|(_, one)| Some((one.id(), find_exclusive_folder(&***one)?))));
        let sparing = Vec::from_iter(exclusive.iter().map(|(id, folder)| (id, folder.spare_formerly_empty(list))));
        let is_replica = declared.resources.iter().any(is_replica_settings);
        for (id, origin) in list.iter().filter(|(id, _)| !declared.has(id)) {
            let Some(Removal { resource: removal, rule, rank }) = build_removal(id) else { continue };
            let spared = removal.as_scoped().and_then(|scoped| scoped.spare_declared(modules));
            let is_declared = removal.kind() == id.kind() && declared.contains(&to_normal_entry(&*removal));
            // The data has another spelling of the name.
            if is_declared && spared.is_none() {
                continue;
            }
            let path = removal.claim().map_or("", |(path, _)| path);
            let swept_by = sparing.iter().find(|(_, folder)| folder.removes(path)).map(|(id, _)| (*id).clone());
            let is_swept = swept_by.is_some();
            let is_spared_folder = !is_swept
                && id.kind() == directory::KIND.name
                && exclusive.iter().any(|(_, folder)| folder.removes(path));
            let is_covered = spared.is_some() && !is_declared || is_swept;
            let removal = spared.unwrap_or(removal);
            let whole = removal.as_part().map(PartRules::part_of).filter(|whole| declared.wholes.contains(whole));
            let part_of = whole.as_ref().and_then(|whole| {
                let owner = modules.iter().find(|(_, one)| {
                    one.id() == *whole || one.as_part().map(PartRules::part_of).as_ref() == Some(whole)
                });
                owner.map(|(module, _)| (*module).to_owned())
            });
            if part_of.is_none() && (parts_only || whole.is_some()) {
                continue;
            }
            let (guard, mut kept, mut own_digests) = (rule.guard, None, Vec::new());
            match guard {
                _ if is_spared_folder => kept = Some(SPARED),
                _ if is_replica && is_in_postgresql(&*removal) => kept = Some("a replica gets it from its primary"),
                _ if id.footprint().paths.iter().any(|path| is_firewall_file(path)) => {
                    kept = Some("the firewall needs it")
                }
                RemovalGuard::Login(is_needed) if is_needed(id.name(), ssh_user) => {
                    kept = Some("suil may need it to log in")
                }
                RemovalGuard::ForeignContent => own_digests = list_own_digests(list, id.name()),
                RemovalGuard::Always(reason) => kept = Some(reason),
                // The facts decide about the others.
                RemovalGuard::Never
                | RemovalGuard::Login(_)
                | RemovalGuard::Entries
                | RemovalGuard::VolatileEntries(_)
                | RemovalGuard::Refusal(_) => {}
            }
            found.push(Leftover {
                id: id.clone(),
                origin: if leftover_units::is_instance_of_own_template(id, list) {
                    ManagedOrigin::Made
                } else {
                    origin
                },
                removal,
                rank,
                guard,
                part_of,
                kept,
                own_digests,
                is_covered,
                swept_by,
                fate: None,
            });
        }
        let wholes = modules.iter().filter(|(_, one)| !parts_only && has_parts(&***one));
        let wholes = wholes.map(|(_, one)| Arc::clone(one)).collect();
        let mut leftovers = Leftovers { found, wholes, declared, knows_all_data: !parts_only, ..Leftovers::default() };
        leftovers.sort();
        leftovers
    }

    /// The content of a folder is removed before the folder.
    fn sort(&mut self) {
        self.found.order_by(|one, other| match (one.rank.0, other.rank.0) {
            (RemovalTurn::Folders, RemovalTurn::Folders) => other.id.name().cmp(one.id.name()),
            _ => one.rank.cmp(&other.rank),
        });
    }

    /// Adds something that `--prune` stops or restores. It takes the place of the list's entry with the same id.
    fn add(&mut self, removal: Arc<dyn Resource>, rank: (RemovalTurn, usize), fate: &'static str) {
        let id = removal.id();
        self.found.retain(|leftover| leftover.id != id);
        self.found.push(Leftover { fate: Some(fate), ..Leftover::new(id, removal, rank) });
    }

    /// Keeps what other nodes on the same machine list too. A right that suil has granted is still taken away.
    pub fn keep_shared(&mut self, other_lists: &ManagedList) {
        let packages = other_lists.iter().filter(|(id, _)| id.has_removal_turn(RemovalTurn::Packages));
        self.shared_packages = packages.map(|(id, _)| id.name().to_owned()).collect();

        for leftover in self.found.iter_mut().filter(|leftover| other_lists.contains(&leftover.id)) {
            if leftover.part_of.is_none() || leftover.origin == ManagedOrigin::Found {
                leftover.kept = Some("another node on this machine lists it too");
            }
        }
    }

    /// Keeps files that others have changed, mount points, folders that contain more than this run removes, and the owners of
    /// data that stays.
    pub fn keep_data_of_others(&mut self, facts: &Facts) {
        let paths = self.removed_paths();
        let mut earlier = PlannedEffects::default();
        let mut staying: Vec<String> = Vec::new();
        let folders = self.found.iter().filter(|leftover| matches!(leftover.guard, RemovalGuard::Entries));
        let has_other_content = |folder: &str| !TestFact::is_passed(facts, &request_other_content(folder, &paths));
        let full_folders: Vec<String> = folders
            .filter(|folder| exists(&*folder.removal, facts) && has_other_content(folder.removal.name()))
            .map(|folder| folder.removal.name().to_owned())
            .collect();

        // Mounts come first, and the content of a folder comes before the folder.
        for leftover in &mut self.found {
            let removal = &*leftover.removal;
            if leftover.kept == Some(SPARED) && exists(removal, facts) {
                self.postponed.insert(leftover.id.clone());
                continue;
            }

            leftover.is_covered |= self.declared.overwrites(removal, facts);
            let name = removal.name();
            let is_full = || has_other_content(name) || staying.iter().any(|path| is_below(path, name));
            let has_full_folder = || full_folders.iter().any(|folder| is_below(folder, name));
            let is_own = || {
                PathDigest::find(facts, &request_digest(name)).is_some_and(|now| leftover.own_digests.contains(&now))
            };
            let reason = match leftover.guard {
                RemovalGuard::Refusal(reason) if is_refused(removal, facts, &self.declared) => reason,
                RemovalGuard::VolatileEntries(is_volatile)
                    if is_volatile(removal, facts) && (is_full() || has_full_folder()) =>
                {
                    // It is empty after the next boot at the latest, and a later prune removes it then.
                    self.postponed.insert(leftover.id.clone());
                    "its files are only in memory"
                }
                RemovalGuard::Entries if is_full() => "not empty",
                RemovalGuard::Entries if reject_mounts(removal, facts, &earlier).is_err() => "a mount point",
                _ if removal.claim().is_some() && is_refused(removal, facts, &self.declared) => "the path has changed",
                _ if !leftover.own_digests.is_empty() && !is_own() => "it may have content that suil did not write",
                _ => {
                    earlier.settled.extend((leftover.origin == ManagedOrigin::Made).then(|| leftover.removal.clone()));
                    continue;
                }
            };
            staying.extend(exists(removal, facts).then(|| name.to_owned()));
            leftover.kept = Some(reason);
        }
        let removed = self.removed_paths();
        for leftover in self.found.iter_mut().filter(|leftover| leftover.kept.is_none()) {
            let Some(account) = leftover.removal.as_account() else { continue };
            let request = account.request_owned_data();
            leftover.kept = match facts.read::<OwnedDataFact>(&request) {
                Ok(owned) => owned
                    .list_paths()
                    .any(|path| !removed.iter().any(|removed| removed == path))
                    .then_some("it still owns files"),
                Err(_) => Some("the node needs find and awk to look for its data"),
            };
        }
    }

    /// Leaves the leftovers to a later prune. Returns those that go without a prune, as keys and sudo rules do.
    pub fn postpone_for_unsure_data(&mut self, facts: &Facts) -> Vec<ResourceId> {
        self.knows_all_data = false;
        self.forgotten.clear();
        for leftover in self.found.iter_mut().filter(|leftover| leftover.is_prunable()) {
            leftover.kept = Some("the data may have a slip");
        }

        let removed = self.found.iter().filter(|leftover| self.removing_module(leftover).is_some());
        removed.filter(|leftover| exists(&*leftover.removal, facts)).map(|leftover| leftover.id.clone()).collect()
    }

    /// The paths that `--prune` removes.
    fn removed_paths(&self) -> Vec<String> {
        let is_removed = |leftover: &&Leftover| {
            leftover.origin == ManagedOrigin::Made && leftover.part_of.is_none() && leftover.kept.is_none()
        };
        let made = self.found.iter().filter(is_removed).filter(|leftover| leftover.fate.is_none());
        made.filter_map(|leftover| leftover.removal.claim()).map(|(path, _)| path.to_owned()).collect()
    }

    /// The facts that show whether the leftovers still exist.
    pub fn requests(&self) -> Vec<FactRequest> {
        let folders = self
            .found
            .iter()
            .filter(|leftover| matches!(leftover.guard, RemovalGuard::Entries | RemovalGuard::VolatileEntries(_)));
        let paths = self.removed_paths();
        let content = folders.map(|folder| request_other_content(folder.removal.name(), &paths));
        let shared = self.found.iter().filter(|leftover| !leftover.own_digests.is_empty());
        let digests = shared.map(|file| request_digest(file.removal.name()));
        let own = self.found.iter().map(|leftover| &*leftover.removal).flat_map(|removal| {
            let owned_data = removal.as_account().map(AccountRules::request_owned_data);
            removal.requests().into_iter().chain(owned_data).chain(request_tools(removal))
        });
        let installations = self.found.iter().filter_map(Leftover::request_installation);
        let settings = self.found.iter().filter(|leftover| self.jobs.list_triggers_of(&leftover.id).next().is_some());
        let neighbours = settings.filter_map(Leftover::request_removed_neighbour);

        let requests = own.chain(content).chain(digests).chain(installations).chain(neighbours);
        requests.chain(self.request_linked_originals()).collect()
    }

    /// The same for the leftovers that modules of a run remove.
    pub fn requests_for(&self, modules: &BTreeSet<String>) -> Vec<FactRequest> {
        let removed =
            self.found.iter().filter(|leftover| self.removing_module(leftover).is_some_and(|m| modules.contains(m)));
        removed.flat_map(|leftover| leftover.removal.requests()).collect()
    }

    /// The module whose operation removes a leftover; `None` if it stays.
    fn removing_module<'a>(&self, leftover: &'a Leftover) -> Option<&'a str> {
        match (&leftover.part_of, leftover.origin) {
            (_, ManagedOrigin::Found) => None,
            _ if leftover.kept.is_some() || leftover.is_covered => None,
            (Some(module), _) => Some(module),
            (None, _) => self.prune.then_some(PRUNE_MODULE),
        }
    }

    /// The removals of a run: before the operations of the data, and after them.
    pub fn inputs(&self) -> [Vec<ModuleInput>; 2] {
        let mut inputs: [Vec<ModuleInput>; 2] = Default::default();
        for leftover in &self.found {
            let Some(module) = self.removing_module(leftover) else { continue };
            let [before, after] = &mut inputs;
            let group = if leftover.rank.0.is_early() { before } else { after };
            match group.iter_mut().find(|input| input.module == module) {
                Some(input) => input.resources.push(leftover.removal.clone()),
                None => group.push(ModuleInput {
                    module: module.to_owned(),
                    resources: vec![leftover.removal.clone()],
                    ..ModuleInput::default()
                }),
            }
        }
        inputs
    }

    /// The removals that must still hold after the run. The data may have started the same unit again, or written the same line.
    pub fn list_lasting_inputs(&self) -> impl Iterator<Item = ModuleInput> {
        self.inputs().into_iter().flatten().map(|mut input| {
            // The removal of a package checks by itself that its services have ended.
            let is_removed = |unit: &String| self.ending_units.contains(unit) && !self.dormant_units.contains(unit);
            let has_ended = |id: ResourceId| id.footprint().units.iter().any(is_removed);
            input.resources.retain(|removal| !self.declared.overlaps(&removal.id()) && !has_ended(removal.id()));
            input
        })
    }

    /// The list entries of the leftovers that this run removes, each with the resource that does so.
    pub fn list_removed_entries(&self) -> impl Iterator<Item = (ResourceId, ResourceId)> {
        let removed = self.found.iter().filter(|leftover| self.removing_module(leftover).is_some());
        removed.map(|leftover| (leftover.id.clone(), leftover.removal.id()))
    }

    /// The same for the leftovers that a folder with `only` loses.
    pub(super) fn list_swept_entries(&self) -> impl Iterator<Item = (ResourceId, ResourceId)> {
        self.found.iter().filter_map(|leftover| Some((leftover.id.clone(), leftover.swept_by.clone()?)))
    }

    /// The removals that only a prune makes.
    pub(super) fn list_pruned(&self) -> impl Iterator<Item = ResourceId> {
        self.found.iter().filter(|leftover| self.prune && leftover.is_prunable()).map(|leftover| leftover.removal.id())
    }

    pub fn has_left_data(&self, resource: &ResourceId) -> bool {
        self.knows_all_data && !self.declared.resources.contains(resource)
    }

    /// The resources that remove the leftovers.
    pub fn removals(&self) -> Vec<Arc<dyn Resource>> {
        self.found.iter().map(|leftover| leftover.removal.clone()).collect()
    }

    pub fn list_ids(&self) -> Vec<ResourceId> {
        self.found.iter().map(|leftover| leftover.id.clone()).collect()
    }

    /// Entries of the list that are no longer needed: the node does not have the resource any more, or `--prune` has
    /// reported that it stays.
    pub fn list_settled(&self, facts: &Facts) -> Vec<ResourceId> {
        let stays = |leftover: &Leftover| self.prune && self.removing_module(leftover).is_none();
        let settled = self.found.iter().filter(|leftover| stays(leftover) || !exists(&*leftover.removal, facts));
        let settled = settled.map(|leftover| &leftover.id).filter(|id| !self.postponed.contains(id));
        settled.chain(&self.forgotten).cloned().collect()
    }
}

/// Asks whether a folder contains nothing but `removed` paths. The node counts both, since a search for each entry among thousands of
/// names would take the square of the time.
fn request_other_content(folder: &str, removed: &[String]) -> FactRequest {
    let start = format!("{}/", folder.trim_end_matches('/'));
    let names = removed.iter().filter_map(|path| path.strip_prefix(&start)).filter(|name| !name.contains('/'));
    let names = shell::join(BTreeSet::from_iter(names));

    let script = format!(
        "cd {} || exit 1; others=0; \
         for e in * .[!.]* ..?*; do if [ -e \"./$e\" ] || [ -L \"./$e\" ]; then others=$((others + 1)); fi; done; \
         for e in {names}; do if [ -e \"./$e\" ] || [ -L \"./$e\" ]; then others=$((others - 1)); fi; done; \
         [ \"$others\" = 0 ]",
        shell::quote(folder)
    );
    TestFact::request(&script)
}

/// True if a removal cannot be planned, whatever the run does with the resources in the data.
fn is_refused(removal: &dyn Resource, facts: &Facts, declared: &DeclaredResources) -> bool {
    let mut effects = PlannedEffects::default();
    effects.changed.clone_from(&declared.resources);
    if removal.claim().is_none() {
        effects.settled.clone_from(&declared.without_path);
    }

    removal.requests().iter().all(|request| facts.known_fields(request).is_ok())
        && removal.compare(facts, &effects, false).is_err()
}

/// True if the resource that `removal` removes still exists. If that cannot be read, it counts as existing.
fn exists(removal: &dyn Resource, facts: &Facts) -> bool {
    removal.compare(facts, &PlannedEffects::default(), false).map_or(true, |changes| !changes.is_empty())
}

#[cfg(test)]
#[path = "leftovers_test.rs"]
mod tests;
