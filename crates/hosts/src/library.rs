//! Finds modules: in the workspace's `modules/`, else among the installed ones, else among the stock modules in the
//! binary.

mod manifest;
mod module_dir;
mod module_lock;
mod module_source;
mod module_store;
mod portable_names;
mod stock;

pub use manifest::{DeclaredModule, ModuleManifest};
pub use module_dir::ModuleDir;
pub use module_lock::{LOCK_FILE, LockedModule, ModuleLock};
pub use module_source::{ModuleSource, find_module_folder};
pub use module_store::ModuleStore;
pub use portable_names::PortableNames;

use module_dir::list_folder;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{
    CollectMap, Place, Problem, Problems, Result,
    file_tree::{DiskTree, FileTree},
};

/// The stock module whose data are resources.
pub const RESOURCES_MODULE: &str = "resources";

/// The stock modules whose `source` is in `files/` at the top of the workspace.
pub const MODULES_WITH_WORKSPACE_FILES: [&str; 2] = [RESOURCES_MODULE, "apps"];

/// The key of `requires.yaml` for a draft whose role Ansible still applies.
pub const STAYS_WITH_ANSIBLE: &str = "stays_with_ansible";

pub const APPS_MODULE: &str = "apps";
/// The fields of an item of `apps` that are commands for its new release.
pub const RELEASE_STEPS: [&str; 2] = ["build", "migrate"];
/// The top-level key for the user's own variables. It needs no module.
pub const VARS_KEY: &str = "vars";
/// The variables that only `suil inventory` reads. Ansible evaluates their expressions.
pub const FOR_ANSIBLE_KEY: &str = "for_ansible";

/// The modules of a workspace, by name.
#[derive(Clone, Debug)]
pub struct ModuleLibrary {
    modules: BTreeMap<String, ModuleDir>,
    /// Remote modules that cannot be used.
    absent: BTreeMap<String, AbsentModule>,
    declares: bool,
}

/// A remote module that is not installed, or was changed.
#[derive(Clone, Debug)]
struct AbsentModule {
    origin: ModuleOrigin,
    problem: Problem,
    /// True if `modules.lock` has the module.
    is_locked: bool,
}

/// The origin of a module.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ModuleOrigin {
    Workspace,
    Stock,
    /// A module of another repository, declared in `modules.yaml`.
    Remote {
        source: ModuleSource,
        /// `None` if a user copied it to `modules/`.
        installed: Option<InstalledVersion>,
    },
}

/// A version of a module in `modules.lock`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InstalledVersion {
    /// The first digits of its commit or digest.
    pub id: String,
    /// The digest of its files.
    pub sha256: String,
}

impl fmt::Display for ModuleOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ModuleOrigin::Workspace => f.write_str("workspace"),
            ModuleOrigin::Stock => f.write_str("stock"),
            ModuleOrigin::Remote { source, installed: None } => write!(f, "{source}"),
            ModuleOrigin::Remote { source, installed: Some(version) } => write!(f, "{source} ({})", version.id),
        }
    }
}

/// The stock modules in the binary, including those that a workspace replaces.
pub fn stock_modules() -> impl Iterator<Item = ModuleDir> {
    stock::list_modules().into_iter().map(ModuleDir::new_stock)
}

/// The files of `@stock//lib/`.
pub fn open_shared_code() -> ModuleDir {
    ModuleDir::new_stock(stock::SHARED_CODE.to_owned())
}

/// The names of the folders in `modules/` that are modules.
pub fn list_own_modules(tree: &dyn FileTree) -> Result<Vec<String>, Problem> {
    let folders = list_folder(tree, "modules")?.unwrap_or_default();
    let names = folders.into_iter().filter(|(name, is_folder)| *is_folder && !name.starts_with('.'));
    Ok(names.map(|(name, _)| name).collect())
}

impl ModuleLibrary {
    /// Finds the modules of the workspace at `root`, as [`ModuleLibrary::read`] does.
    pub fn open(root: &Path) -> Result<ModuleLibrary> {
        ModuleLibrary::read(&(Arc::new(DiskTree::new(root)) as Arc<dyn FileTree>), root)
    }

    /// Finds the modules of a workspace, and reads its `modules.yaml` and `modules.lock` if they exist. `tree` may be a
    /// revision; installed modules are always in the workspace at `root`.
    ///
    /// # Errors
    /// One of these files is invalid, or `modules.yaml` does not declare a folder in `modules/`.
    pub fn read(tree: &Arc<dyn FileTree>, root: &Path) -> Result<ModuleLibrary> {
        let mut modules: BTreeMap<String, ModuleDir> = stock_modules().map(|dir| (dir.name.clone(), dir)).collect_map();
        for name in MODULES_WITH_WORKSPACE_FILES {
            modules.entry(name.to_owned()).and_modify(|module| module.workspace = Some(tree.clone()));
        }

        let folders = list_own_modules(&**tree)?;
        let Some(manifest) = ModuleManifest::read(&**tree)? else {
            for name in folders {
                modules.insert(name.clone(), ModuleDir::new_own(name, ModuleOrigin::Workspace, tree));
            }
            return Ok(ModuleLibrary { modules, absent: BTreeMap::new(), declares: false });
        };
        let mut problems = Problems::new();
        for name in &folders {
            if !manifest.modules.contains_key(name) {
                let what = format!("folder `modules/{name}` is not declared in `modules.yaml`");
                let help = format!("add `{name}` to the `modules` of `repo: local`, or remove the folder");
                problems.push(Problem::new(what).at(manifest.place).help(help));
            }
        }
        for (name, declared) in manifest.modules.iter().filter(|(name, _)| !folders.contains(name)) {
            if declared.source.is_none() {
                let what = format!("module `{name}` is declared, but `modules/{name}` does not exist");
                let help = format!("make the folder `modules/{name}`, or remove the entry");
                problems.push(Problem::new(what).at(declared.place).help(help));
            }
        }
        let is_remote = |declared: &DeclaredModule| declared.source.is_some();
        let lock = match manifest.modules.values().any(is_remote) {
            true => ModuleLock::read(&**tree).map_err(|found| problems.extend(found)).unwrap_or_default(),
            false => ModuleLock::default(),
        };
        if !problems.is_empty() {
            return Err(problems);
        }
        let store = ModuleStore::new(root);
        let mut library = ModuleLibrary { modules, absent: BTreeMap::new(), declares: true };
        // Modules that others need, and that `modules.yaml` does not list.
        for (name, locked) in lock.modules.iter().filter(|(name, _)| !manifest.modules.contains_key(*name)) {
            let needed_by = locked.needed_by.as_ref().and_then(|name| Some((name, manifest.modules.get(name)?)));
            if let Some((_, declared)) = needed_by.filter(|(name, _)| !folders.contains(name)) {
                library.add_installed(name, &locked.source, Some(locked), &store, declared.place);
            }
        }
        for (name, declared) in manifest.modules {
            match declared.source {
                Some(source) if !folders.contains(&name) => {
                    library.add_installed(&name, &source, lock.modules.get(&name), &store, declared.place);
                }
                source => {
                    let copied = |source| ModuleOrigin::Remote { source, installed: None };
                    let origin = source.map_or(ModuleOrigin::Workspace, copied);
                    library.modules.insert(name.clone(), ModuleDir::new_own(name, origin, tree));
                }
            }
        }
        Ok(library)
    }

    /// Adds a module of another repository, or the reason why it cannot be used.
    fn add_installed(
        &mut self,
        name: &str,
        source: &ModuleSource,
        locked: Option<&LockedModule>,
        store: &ModuleStore,
        place: Place,
    ) {
        let found = match locked {
            Some(locked) if locked.source == *source => store.open(name, locked),
            Some(locked) => Err(Problem::new(format!("module `{name}` is not installed in this version"))
                .expected(format!("expected `{}`, which `{LOCK_FILE}` has", locked.source))
                .help("install it with `suil install`")),
            None => Err(Problem::new(format!("module `{name}` comes from `{}`, and is not installed", source.repo))
                .help(format!("install it with `suil install`, or copy it to `modules/{name}` yourself"))),
        };
        match found {
            Ok(module) => drop(self.modules.insert(name.to_owned(), module)),
            Err(problem) => {
                self.modules.remove(name);
                let installed = locked.map(LockedModule::installed_version);
                let origin = ModuleOrigin::Remote { source: source.clone(), installed };
                let absent = AbsentModule { origin, problem: problem.at(place), is_locked: locked.is_some() };
                self.absent.insert(name.to_owned(), absent);
            }
        }
    }

    /// Takes remote modules that are missing here from `other`, another revision of the workspace: an old version is
    /// rarely installed. Their origin is still the one declared here.
    pub fn add_installed_from(&mut self, other: &ModuleLibrary) {
        for (name, module) in &other.modules {
            if let (ModuleOrigin::Remote { .. }, Some(absent)) = (&module.origin, self.absent.get(name)) {
                let module = ModuleDir { origin: absent.origin.clone(), ..module.clone() };
                self.modules.insert(name.clone(), module);
                self.absent.remove(name);
            }
        }
    }

    pub fn get(&self, name: &str) -> Option<&ModuleDir> {
        self.modules.get(name)
    }

    /// All modules, by name.
    pub fn iter(&self) -> impl Iterator<Item = &ModuleDir> {
        self.modules.values()
    }

    /// Why a remote module cannot be used.
    pub fn absent(&self, name: &str) -> Option<&Problem> {
        self.absent.get(name).map(|absent| &absent.problem)
    }

    /// The problems of all modules of `modules.lock` that cannot be used. A module that was never installed is none of
    /// them: only its users miss it.
    pub fn broken_modules(&self) -> impl Iterator<Item = &Problem> {
        self.absent.values().filter(|absent| absent.is_locked).map(|absent| &absent.problem)
    }

    /// The names of the missing remote modules.
    pub fn absent_names(&self) -> impl Iterator<Item = &str> {
        self.absent.keys().map(String::as_str)
    }

    /// Describes valid module names, for messages.
    pub fn expected(&self) -> &'static str {
        match self.declares {
            true => "expected a module that `modules.yaml` declares, or a stock module",
            false => "expected a folder under `modules/`, or a stock module",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn workspace(files: &[(&str, &str)]) -> tempfile::TempDir {
        let root = tempfile::tempdir().expect("folder");
        for (path, text) in files {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().expect("folder")).expect("folder");
            fs::write(path, text).expect("file");
        }
        root
    }

    #[test]
    fn a_module_shows_its_files_and_nothing_outside() {
        let root = workspace(&[
            ("modules/a/data/z.yaml", ""),
            ("modules/a/data/10.yaml", ""),
            ("modules/a/data/os/debian/12.yaml", "x"),
            ("modules/README.md", ""),
            ("modules/.git/config", ""),
            ("secret", "s"),
        ]);
        let library = ModuleLibrary::open(root.path()).expect("library");
        let own: Vec<&str> =
            library.iter().filter(|m| m.origin == ModuleOrigin::Workspace).map(|m| m.name.as_str()).collect();
        assert_eq!(own, ["a"]);
        let module = library.get("a").expect("module");
        assert_eq!(module.list("data").expect("list"), ["10.yaml", "z.yaml"]);
        assert_eq!(module.folders("data").expect("list"), ["os"]);
        assert_eq!(module.walk("").expect("walk"), ["data/10.yaml", "data/os/debian/12.yaml", "data/z.yaml"]);
        assert_eq!(module.read("data/os/debian/12.yaml").expect("read").as_deref(), Some(b"x".as_slice()));
        assert_eq!(module.display_path("data/z.yaml"), Path::new("modules/a/data/z.yaml"));
        for outside in ["../../secret", "/etc/passwd", "data", "data/z.yaml/x", "nothing"] {
            assert_eq!(module.read(outside).expect("read"), None, "{outside}");
        }
        assert_eq!(module.real_path("../../secret"), None);
    }

    #[test]
    fn a_folder_that_contains_itself_is_a_problem_and_no_hang() {
        let root = workspace(&[("modules/a/files/x", "")]);
        std::os::unix::fs::symlink("..", root.path().join("modules/a/files/loop")).expect("link");
        let library = ModuleLibrary::open(root.path()).expect("library");
        assert!(library.get("a").expect("module").walk("").is_err());
    }

    #[test]
    fn stock_modules_show_where_they_come_from() {
        for module in ModuleLibrary::open(workspace(&[]).path()).expect("library").iter() {
            assert_eq!(module.origin, ModuleOrigin::Stock);
            assert!(module.display_path("requires.yaml").starts_with(format!("stock:{}", module.name)));
            for file in module.walk("").expect("walk") {
                assert!(module.has(&file) && module.read(&file).expect("read").is_some(), "{file}");
            }
        }
    }

    #[test]
    fn a_manifest_is_read_strictly() {
        let table = [
            ("repos: [{repo: local, modules: {a: 1}}]\n", "expected a list of module names"),
            ("repos: [{repo: 'https://x.invalid', modules: [a]}]\n", "expected a version for each name"),
            ("repos: [{repo: locl, modules: [a]}]\n", "did you mean `repo: local`?"),
            ("repos: [{repo: 5, modules: [a]}]\n", "expected `local`"),
            ("repos: [{repo: local, modules: [a]}]\n", "`modules/a` does not exist"),
            ("repos: [{modules: [a]}]\n", "has no `repo`"),
            ("repos: {}\n", "`repos` of `modules.yaml` is a mapping"),
            ("reops: []\n", "did you mean `repos`?"),
            ("repos: [{repo: local, modules: [../a]}]\n", "is not a valid module name"),
        ];
        for (text, want) in table {
            let root = workspace(&[("modules.yaml", text)]);
            let problems = ModuleLibrary::open(root.path()).err().unwrap_or_default();
            let found = format!("{problems:?}");
            assert!(found.contains(want), "{text}{found}");
        }
    }
}
