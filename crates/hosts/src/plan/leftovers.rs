//! Leftovers: resources that are still on a node although they were removed from the data. They are found by comparing
//! the node's list of managed resources with those that the data declares.

use super::declared_resources::{DeclaredResources, list_groups};
use super::module_input::ModuleInput;
use crate::resource::{
    FactRequest, Facts, PlannedEffects, Resource, ResourceId, file_access,
    key_removal::{self, list_keys},
    managed_list::{self, MEMBERSHIP, ManagedList, ManagedOrigin},
    mounts_below::reject_mounts,
    path::is_below,
    removal::{build_removal, is_wanted},
    shared_content::{list_own_digests, request_digest},
};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::shell;

/// The module of the operations of `--prune`. No module can have this name, since the facts of the node itself use it.
pub const PRUNE_MODULE: &str = "suil";

/// The order in which resources are removed. Those before `None` are removed before the operations of the data, so
/// that, for example, an old service frees its port for the new one.
const ORDER: &[Option<&str>] = &[
    Some("timer"),
    Some("cron"),
    Some("container"),
    Some("service"),
    Some("unit"),
    None,
    Some("authorized_key"),
    Some("sudoer"),
    Some("grant"),
    Some("database_user"),
    Some("package"),
    Some("repository"),
    Some("user"),
    Some("group"),
    Some("swap"),
    Some("mount"),
    Some("sysctl"),
    Some("kernel_module"),
    Some("link"),
    Some("file"),
    Some("download"),
    Some("directory"),
];

/// A resource that was removed from the data.
#[derive(Clone, Debug)]
struct Leftover {
    id: ResourceId,
    origin: ManagedOrigin,
    removal: Arc<dyn Resource>,
    /// The module that removes it without `--prune`, because the resource that it is a part of is still in the data.
    part_of: Option<String>,
    /// Why it stays on the node although suil created it.
    kept: Option<&'static str>,
    /// For a file that others may write, too: the digests of what suil wrote.
    own_digests: Vec<String>,
}

/// The leftovers of a node.
#[derive(Default)]
pub struct Leftovers {
    found: Vec<Leftover>,
    /// `--prune`: remove what suil created.
    pub prune: bool,
    /// The users for whom the plan lists additional keys and groups. Empty if the run does not know all of the data.
    users: Vec<Arc<dyn Resource>>,
    declared: DeclaredResources,
}

/// One line at the end of a plan.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LeftoverReport {
    /// `kind name`
    pub resource: String,
    /// True if suil created it, so that `--prune` removes it.
    pub made: bool,
    /// Why it stays on the node although suil created it.
    pub kept: Option<&'static str>,
}

impl Leftovers {
    /// Compares the list of a node with the data. With `parts_only`, the run is for some modules: it removes parts of
    /// their resources and nothing else. `module_of` returns the module of a user.
    pub fn find(
        list: &ManagedList,
        declared: DeclaredResources,
        users: Vec<Arc<dyn Resource>>,
        module_of: &dyn Fn(&str) -> Option<String>,
        parts_only: bool,
        ssh_user: &str,
    ) -> Leftovers {
        let mut found = Vec::new();
        for (id, origin) in list.iter() {
            let Some(removal) = build_removal(id) else { continue };
            if declared.has(id, &*removal) {
                continue;
            }
            let user =
                removal.name().split_once(": ").map(|(user, _)| user).filter(|_| removal.kind() == "authorized_key");
            let part_of = user.filter(|user| declared.users.contains(*user)).and_then(module_of);
            if part_of.is_none() && (parts_only || user.is_some_and(|user| declared.users.contains(user))) {
                continue;
            }
            let kept = guards_login(&*removal, ssh_user).then_some("suil may need it to log in");
            let is_file = ["file", "download"].contains(&removal.kind());
            let own_digests = if is_file { list_own_digests(list, removal.name()) } else { Vec::new() };
            found.push(Leftover { id: id.clone(), origin, removal, part_of, kept, own_digests });
        }
        found.sort_by_key(|leftover| rank(leftover.removal.kind()));
        // The content of a folder is removed before the folder.
        let folders = found.iter().position(|leftover| leftover.removal.kind() == "directory");
        if let Some(folders) = folders.and_then(|at| found.get_mut(at..)) {
            folders.reverse();
        }
        Leftovers { found, prune: false, users: if parts_only { Vec::new() } else { users }, declared }
    }

    /// Keeps files that others have changed, mount points, and folders that contain more than this run removes.
    pub fn keep_data_of_others(&mut self, facts: &Facts) {
        let paths = self.removed_paths();
        let mut unmounts = PlannedEffects::default();
        let mut staying: Vec<String> = Vec::new();
        // Mounts come first, and the content of a folder comes before the folder.
        for leftover in &mut self.found {
            let removal = &*leftover.removal;
            let name = removal.name();
            let read = |request: FactRequest, field: &str| facts.known_fields(&request).ok()?.text(field);
            let is_full = || {
                read(request_other_content(name, &paths), "status").as_deref() != Some("0")
                    || staying.iter().any(|path| is_below(path, name))
            };
            let is_own = || read(request_digest(name), "sha256").is_some_and(|now| leftover.own_digests.contains(&now));
            let reason = match removal.kind() {
                "mount" if leftover.origin == ManagedOrigin::Made => {
                    unmounts.settled.push(leftover.removal.clone());
                    continue;
                }
                "directory" if is_full() => "not empty",
                "directory" if reject_mounts(removal, facts, &unmounts).is_err() => "a mount point",
                _ if !leftover.own_digests.is_empty() && !is_own() => "it may have content of others",
                _ => continue,
            };
            staying.extend(exists(removal, facts).then(|| name.to_owned()));
            leftover.kept = Some(reason);
        }
    }

    /// The paths that `--prune` removes.
    fn removed_paths(&self) -> Vec<String> {
        let is_removed = |leftover: &&Leftover| {
            leftover.origin == ManagedOrigin::Made && leftover.part_of.is_none() && leftover.kept.is_none()
        };
        let made = self.found.iter().filter(is_removed);
        made.filter_map(|leftover| leftover.removal.claim()).map(|(path, _)| path.to_owned()).collect()
    }

    /// The facts that show whether the leftovers still exist.
    pub fn requests(&self) -> Vec<FactRequest> {
        let folders = self.found.iter().filter(|leftover| leftover.removal.kind() == "directory");
        let paths = self.removed_paths();
        let content = folders.map(|folder| request_other_content(folder.removal.name(), &paths));
        let shared = self.found.iter().filter(|leftover| !leftover.own_digests.is_empty());
        let digests = shared.map(|file| request_digest(file.removal.name()));
        self.found.iter().flat_map(|leftover| leftover.removal.requests()).chain(content).chain(digests).collect()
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
            _ if leftover.kept.is_some() => None,
            (Some(module), _) => Some(module),
            (None, _) => self.prune.then_some(PRUNE_MODULE),
        }
    }

    /// The removals of a run: before the operations of the data, and after them.
    pub fn inputs(&self) -> [Vec<ModuleInput>; 2] {
        let mut inputs: [Vec<ModuleInput>; 2] = Default::default();
        let first = ORDER.iter().position(Option::is_none).unwrap_or_default();
        for leftover in &self.found {
            let Some(module) = self.removing_module(leftover) else { continue };
            let [before, after] = &mut inputs;
            let group = if rank(leftover.removal.kind()) < first { before } else { after };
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

    /// The leftovers that still exist and that this run does not remove.
    pub fn report(&self, facts: &Facts) -> Vec<LeftoverReport> {
        let stays = self.found.iter().filter(|leftover| self.removing_module(leftover).is_none());
        let mut lines: Vec<LeftoverReport> = stays
            .filter(|leftover| exists(&*leftover.removal, facts))
            .map(|leftover| LeftoverReport {
                resource: leftover.id.0.clone(),
                made: leftover.origin == ManagedOrigin::Made && leftover.kept.is_none(),
                kept: leftover.kept.filter(|_| leftover.origin == ManagedOrigin::Made),
            })
            .collect();
        for user in &self.users {
            let foreign = self.foreign_keys(user.name(), facts).into_iter().chain(foreign_groups(&**user, facts));
            lines.extend(foreign.map(|id| LeftoverReport { resource: id.0, made: false, kept: None }));
        }
        lines.sort();
        lines.dedup();
        lines
    }

    /// The resources that remove the leftovers.
    pub fn removals(&self) -> Vec<Arc<dyn Resource>> {
        self.found.iter().map(|leftover| leftover.removal.clone()).collect()
    }

    /// Entries of the list that are no longer needed: the node does not have the resource any more, or `--prune` has
    /// reported that it stays.
    pub fn list_settled(&self, facts: &Facts) -> Vec<ResourceId> {
        let stays = |leftover: &Leftover| self.prune && self.removing_module(leftover).is_none();
        let settled = self.found.iter().filter(|leftover| stays(leftover) || !exists(&*leftover.removal, facts));
        settled.map(|leftover| leftover.id.clone()).collect()
    }

    /// The keys of a user that are not in the data and that this run does not remove.
    fn foreign_keys(&self, user: &str, facts: &Facts) -> Vec<ResourceId> {
        let keys = list_keys(facts, user).into_iter().map(|(name, _)| ResourceId::new("authorized_key", &name));
        let is_known =
            |id: &ResourceId| self.declared.ids.contains(id) || self.found.iter().any(|leftover| leftover.id == *id);
        keys.filter(|id| !is_known(id)).collect()
    }
}

/// The groups of a user that are not in the data and that this run does not remove.
fn foreign_groups(user: &dyn Resource, facts: &Facts) -> Vec<ResourceId> {
    let wanted = user.wanted();
    if wanted.get("groups").is_none() {
        return Vec::new();
    }
    let requests = user.requests();
    let Some(request) = requests.iter().find(|request| request.kind == "user").cloned() else { return Vec::new() };
    let mut after = Facts { family: facts.family.clone(), ssh_user: facts.ssh_user.clone(), ..Facts::default() };
    for (request, answer) in facts.iter() {
        if request.kind == managed_list::FACT || requests.contains(request) {
            after.insert(request.clone(), answer.clone());
        }
    }
    if facts.known_fields(&request).map_or(true, |fields| fields.text("source").as_deref() != Some("files")) {
        return Vec::new();
    }
    user.simulate(&mut after);
    let Ok(fields) = after.known_fields(&request) else { return Vec::new() };
    let (groups, primary) = (list_groups(&wanted), fields.text("group"));
    let found = fields.text("groups").unwrap_or_default();
    let others = found.lines().filter(|group| !groups.iter().any(|g| g == group) && primary.as_deref() != Some(group));
    others.map(|group| ResourceId::new(MEMBERSHIP, &format!("{}: {group}", user.name()))).collect()
}

/// Asks whether a folder contains nothing but `removed` paths.
fn request_other_content(folder: &str, removed: &[String]) -> FactRequest {
    let start = format!("{}/", folder.trim_end_matches('/'));
    let inside = removed.iter().filter(|path| path.strip_prefix(&start).is_some_and(|rest| !rest.contains('/')));
    let known: String = inside.map(|path| format!("{}) continue ;; ", shell::quote(path))).collect();
    let script = format!(
        "cd {} || exit 1; for e in * .[!.]* ..?*; do case $PWD/$e in {known}esac; \
         if [ -e \"$e\" ] || [ -L \"$e\" ]; then exit 1; fi; done",
        shell::quote(folder)
    );
    FactRequest::new("test", [script.as_str()])
}

/// True if the resource that `removal` removes still exists. If that cannot be read, it counts as existing.
fn exists(removal: &dyn Resource, facts: &Facts) -> bool {
    removal.compare(facts, &PlannedEffects::default(), false).map_or(true, |changes| !changes.is_empty())
}

fn rank(kind: &str) -> usize {
    ORDER.iter().position(|known| *known == Some(kind)).unwrap_or(ORDER.len())
}

/// True for the resources through which suil logs in. They are never removed.
fn guards_login(removal: &dyn Resource, ssh_user: &str) -> bool {
    let name = removal.name();
    match removal.kind() {
        "service" | "unit" => file_access::UNITS.contains(&name.rsplit_once('.').map_or(name, |(name, _)| name)),
        "package" => file_access::PACKAGES.contains(&name),
        "user" | "sudoer" => name == ssh_user || name == "root",
        _ => false,
    }
}

/// The facts about the keys of all users in the data, so that a plan can list keys that others added.
pub fn request_user_keys<'a>(resources: impl Iterator<Item = &'a Arc<dyn Resource>>) -> Vec<FactRequest> {
    let users = resources.filter(|resource| resource.kind() == "user" && is_wanted(&***resource));
    users.map(|user| key_removal::request_keys(user.name())).collect()
}

#[cfg(test)]
#[path = "leftovers_test.rs"]
mod tests;
