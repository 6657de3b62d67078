//! The modules that an installed module requires or loads, from the same repository.

use super::ModuleInstaller;
use crate::catalogue::read_requirements;
use crate::library::{LockedModule, find_module_folder, stock_modules};
use std::collections::BTreeSet;
use suil_base::core::{Problem, Problems, Result};
use suil_base::template::list_loaded_modules;

impl ModuleInstaller {
    /// Installs what `root` needs, a module of `modules.yaml`. A module that the workspace has by this name is used
    /// instead: one of `modules/`, of `modules.yaml`, or a stock module. `is_pinned` means that `root` did not change.
    ///
    /// # Errors
    /// A module cannot be installed, or two repositories have a module of this name.
    pub(super) fn install_needed(&mut self, root: &str, is_pinned: bool) -> Result<()> {
        let stock: BTreeSet<String> = stock_modules().map(|module| module.name).collect();
        let mut open = vec![root.to_owned()];
        let mut seen = BTreeSet::from([root.to_owned()]);
        let mut problems = Problems::new();
        while let Some(user) = open.pop() {
            for name in self.list_needed(&user)?.into_iter().filter(|name| seen.insert(name.clone())) {
                // A newer suil may have a stock module of this name. Then the locked module stays in use.
                let is_stock = stock.contains(&name) && !self.old.modules.contains_key(&name);
                if is_stock || self.own.contains(&name) || self.declared.contains_key(&name) {
                    continue;
                }
                match self.install_one_needed(root, &name, is_pinned) {
                    Ok(true) => open.push(name),
                    // `requires.yaml` names a module that does not exist, which the catalogue reports.
                    Ok(false) => {}
                    Err(problem) => problems.push(problem),
                }
            }
        }
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    /// The names of the modules that an installed module requires or loads.
    fn list_needed(&self, name: &str) -> Result<BTreeSet<String>> {
        let Some(locked) = self.new.modules.get(name) else { return Ok(BTreeSet::new()) };
        let module = self.store.open(name, locked)?;
        let mut names = list_loaded_modules(&module)?;
        names.extend(read_requirements(&module)?.into_iter().map(|(name, _)| name));
        Ok(names)
    }

    /// Installs the module `name` from the repository of `root`. Returns false if it does not exist there.
    fn install_one_needed(&mut self, root: &str, name: &str, is_pinned: bool) -> Result<bool, Problem> {
        let Some(LockedModule { source, commit, .. }) = self.new.modules.get(root).cloned() else { return Ok(false) };
        let needed = |module: LockedModule| LockedModule { needed_by: Some(root.to_owned()), ..module };
        let is_same = |module: &&LockedModule| module.source == source && module.commit == commit;
        if let Some(other) = self.new.modules.get(name) {
            return match is_same(&other) {
                true => Ok(true),
                false => Err(Problem::new(format!("module `{name}` is in two sources, and both are needed"))
                    .note(format!("`{root}` needs that of `{source}`"))
                    .note(format!(
                        "`{}` needs that of `{}`",
                        other.needed_by.as_deref().unwrap_or_default(),
                        other.source
                    ))
                    .help(format!("list `{name}` in `modules.yaml`, under the source to take it from"))),
            };
        }
        let pinned = self.old.modules.get(name).filter(is_same).filter(|_| is_pinned).cloned();
        let module = match pinned {
            Some(pinned) => self.install(name, &source, Some(&pinned), None)?,
            None => {
                let fetched = self.fetcher.fetch(&source, commit.as_deref(), None)?;
                let Ok(folder) = find_module_folder(fetched.files(), &source, name) else { return Ok(false) };
                // A repository that is one module contains no other.
                if !folder.ends_with(name) {
                    return Ok(false);
                }
                let sha256 = self.store.add(name, &*fetched.open_folder(&folder)?, &folder)?;
                LockedModule { source, commit, sha256, needed_by: None }
            }
        };
        self.new.modules.insert(name.to_owned(), needed(module));
        Ok(true)
    }
}
