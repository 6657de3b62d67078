//! Installs the modules of other repositories that `modules.yaml` names, and writes `modules.lock`.

mod module_archive;
mod module_dependencies;
mod module_fetcher;

use crate::library::{
    DeclaredModule, LOCK_FILE, LockedModule, ModuleLock, ModuleManifest, ModuleSource, ModuleStore, find_module_folder,
    list_own_modules,
};
use module_fetcher::ModuleFetcher;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::Path;
use suil_base::core::{
    CollectMap, Place, Problem, Problems, Result,
    file_lock::{FileLock, LockMode},
    file_tree::DiskTree,
    nearest::find_nearest,
    problem,
    problem::ProblemKind,
};

/// The changes that `modules.lock` may get.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LockPolicy {
    /// Modules that are new in `modules.yaml` or have another version there.
    AddChanged,
    /// Nothing: everything must be in the lock.
    Keep,
    /// These modules, too; if the list is empty, all. A branch moves to its newest commit.
    Renew(Vec<String>),
}

/// Installs all modules of other repositories into the workspace at `root`, and returns what happened to each.
pub fn install_modules(root: &Path, policy: &LockPolicy) -> Result<Vec<ModuleChange>> {
    let tree = DiskTree::new(root);
    let manifest = ModuleManifest::read(&tree)?;
    let declared = manifest.map(|manifest| manifest.modules).unwrap_or_default();
    let old = ModuleLock::read(&tree)?;
    let own = list_own_modules(&tree)?.into_iter().collect();

    let store = ModuleStore::new(root);
    let folder = store.create_folder()?;
    let lock = File::open(&folder).map_err(|e| Problem::io("open", &folder, &e))?;
    let lock = FileLock::try_take(&lock, LockMode::Exclusive).map_err(|e| Problem::io("lock", &folder, &e))?;
    let _lock = lock.ok_or_else(|| {
        Problem::new("another suil is installing modules in this workspace")
            .kind(ProblemKind::Refused)
            .help("wait until it ends, then try again")
    })?;

    let fetcher = ModuleFetcher::new(root, &folder)?;
    let mut installer = ModuleInstaller { declared, own, old, new: ModuleLock::default(), store, fetcher };
    installer.install_all(policy)?;

    let ModuleInstaller { declared, own, old, new, store, fetcher } = installer;
    if *policy == LockPolicy::Keep && new != old {
        let problem = Problem::new(format!("`{LOCK_FILE}` does not list exactly the modules that are needed"));
        return Err(problem.help("run `suil install` without `--locked`, and commit the file").into());
    }
    if !new.modules.is_empty() || !old.modules.is_empty() {
        new.write(root)?;
    }
    drop(fetcher);
    store.remove_unused(&new);

    let copied = declared.iter().filter(|(name, module)| module.source.is_some() && own.contains(*name));
    Ok(list_changes(&old, &new, copied.filter_map(|(name, module)| Some((name, module.source.as_ref()?)))))
}

/// An installation.
struct ModuleInstaller {
    declared: BTreeMap<String, DeclaredModule>,
    /// The folders in `modules/`. They are used as they are.
    own: BTreeSet<String>,
    old: ModuleLock,
    new: ModuleLock,
    store: ModuleStore,
    fetcher: ModuleFetcher,
}

impl ModuleInstaller {
    /// Installs the modules of `modules.yaml`, and those that they need.
    fn install_all(&mut self, policy: &LockPolicy) -> Result<()> {
        let renewed = self.find_renewed(policy)?;
        let remote = |(name, module): (&String, &DeclaredModule)| {
            Some((name.clone(), module.source.clone()?, module.sha256.clone(), module.place))
        };
        let used = self.declared.iter().filter(|(name, _)| !self.own.contains(*name));
        let remote: Vec<_> = used.filter_map(remote).collect();
        let mut problems = Problems::new();
        for (name, source, sha256, place) in remote {
            let locked = self.old.modules.get(&name).filter(|locked| locked.source == source).cloned();
            if locked.is_none() && *policy == LockPolicy::Keep {
                let problem = Problem::new(format!("`{LOCK_FILE}` has no module `{name}` from `{source}`")).at(place);
                problems.push(problem.help("install it without `--locked`, and commit the file"));
                continue;
            }
            let pinned = locked.filter(|_| !renewed.contains(&name));
            let installed = self.install(&name, &source, pinned.as_ref(), sha256.as_deref());
            let installed = installed.map(|module| self.new.modules.insert(name.clone(), module));
            let needed = installed.map_err(Problems::from).and_then(|_| self.install_needed(&name, pinned.is_some()));
            problems.extend(needed.err().into_iter().flatten().map(|problem| add_place(problem, place)));
        }
        problem::sort(&mut problems);
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    /// The modules of `modules.yaml` whose versions are resolved again.
    fn find_renewed(&self, policy: &LockPolicy) -> Result<BTreeSet<String>> {
        let remote = || self.declared.iter().filter(|(_, module)| module.source.is_some()).map(|(name, _)| name);
        let LockPolicy::Renew(names) = policy else { return Ok(BTreeSet::new()) };
        if names.is_empty() {
            return Ok(remote().cloned().collect());
        }
        let mut found = BTreeSet::new();
        let mut problems = Problems::new();
        for name in names {
            let needed_by = self.old.modules.get(name).and_then(|locked| locked.needed_by.clone());
            if remote().any(|known| known == name) {
                found.insert(name.clone());
            } else if let Some(needed_by) = needed_by {
                found.insert(needed_by);
            } else {
                let problem = Problem::usage(format!("`modules.yaml` has no module `{name}` of another repository"));
                problems.push(match find_nearest(name, remote().map(String::as_str)) {
                    Some(near) => problem.help(format!("did you mean `{near}`?")),
                    None => problem,
                });
            }
        }
        if problems.is_empty() { Ok(found) } else { Err(problems) }
    }

    /// Installs one module. With `pinned`, it must be as the lock has it, and nothing is downloaded if it is installed.
    /// `sha256` is the digest of the archive in `modules.yaml`.
    fn install(
        &mut self,
        name: &str,
        source: &ModuleSource,
        pinned: Option<&LockedModule>,
        sha256: Option<&str>,
    ) -> Result<LockedModule, Problem> {
        if let Some(pinned) = pinned.filter(|pinned| self.store.open(name, pinned).is_ok()) {
            return Ok(LockedModule { needed_by: None, ..pinned.clone() });
        }
        let fetched = self.fetcher.fetch(source, pinned.and_then(|pinned| pinned.commit.as_deref()), sha256)?;
        let folder = find_module_folder(fetched.files(), source, name)?;
        let digest = self.store.add(name, &*fetched.open_folder(&folder)?, &folder)?;
        if pinned.is_some_and(|pinned| pinned.sha256 != digest) {
            let what = format!("`{source}` no longer has the files of module `{name}` that `{LOCK_FILE}` names");
            return Err(Problem::new(what)
                .note("a published version should not change: ask its authors what happened")
                .help(format!("if you trust the new files, accept them with `suil update {name}`")));
        }
        Ok(LockedModule { source: source.clone(), commit: fetched.commit.clone(), sha256: digest, needed_by: None })
    }
}

fn add_place(problem: Problem, place: Place) -> Problem {
    if problem.place.is_some() { problem } else { problem.at(place) }
}

/// The entry of a module before and after the installation.
pub struct ModuleChange {
    pub name: String,
    pub source: ModuleSource,
    pub state: &'static str,
    pub before: Option<LockedModule>,
    pub after: Option<LockedModule>,
}

/// The modules of both locks, and the copied ones, by name.
fn list_changes<'a>(
    old: &ModuleLock,
    new: &ModuleLock,
    copied: impl Iterator<Item = (&'a String, &'a ModuleSource)>,
) -> Vec<ModuleChange> {
    let copied: BTreeMap<&String, &ModuleSource> = copied.collect_map();
    let names: BTreeSet<&String> = old.modules.keys().chain(new.modules.keys()).chain(copied.keys().copied()).collect();
    let change = |name: &String| {
        let (before, after) = (old.modules.get(name).cloned(), new.modules.get(name).cloned());
        let state = match (&before, &after) {
            _ if copied.contains_key(name) => "copied",
            (None, _) => "installed",
            (_, None) => "removed",
            (Some(before), Some(after)) if before.source == after.source && before.sha256 == after.sha256 => {
                "unchanged"
            }
            _ => "updated",
        };
        let source = after.as_ref().or(before.as_ref()).map(|module| &module.source);
        let source = copied.get(name).copied().or(source)?.clone();
        Some(ModuleChange { name: name.clone(), source, state, before, after })
    };
    names.into_iter().filter_map(change).collect()
}
