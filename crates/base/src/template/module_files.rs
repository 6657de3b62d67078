//! The files of a module: from the workspace, the binary or a downloaded archive.

use crate::core::Problem;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

/// One module's folder. Paths are relative to it, with `/`.
pub trait ModuleFiles: Send + Sync {
    /// The content of a file; `None` if it does not exist.
    fn read(&self, path: &str) -> Result<Option<Arc<[u8]>>, Problem>;

    /// Every file below `folder`, as paths relative to the module, sorted by bytes.
    fn walk(&self, folder: &str) -> Result<Vec<String>, Problem>;

    /// The path as a person would type it.
    fn display_path(&self, path: &str) -> PathBuf;

    /// The path on the disk, for files that are streamed; `None` for files in the binary.
    fn real_path(&self, path: &str) -> Option<PathBuf>;
}

/// The start of `load("@modules//MODULE/code/FILE.star")`.
const OTHER_MODULE: &str = "@modules//";

/// The modules among which `load()` finds one by its name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoadScope {
    /// `@stock//`: the modules in the binary.
    Stock,
    /// `@modules//`: the modules that the workspace uses.
    Workspace,
}

impl LoadScope {
    /// Splits the argument of `load()` into its scope and the rest; `None` for a file of the same module.
    pub fn split(key: &str) -> Option<(LoadScope, &str)> {
        let stock = key.strip_prefix("@stock//").map(|rest| (LoadScope::Stock, rest));
        stock.or_else(|| key.strip_prefix(OTHER_MODULE).map(|rest| (LoadScope::Workspace, rest)))
    }
}

/// Finds the folder of another module by name, for `load()`.
pub type ModuleFinder = Arc<dyn Fn(LoadScope, &str) -> Option<Arc<dyn ModuleFiles>> + Send + Sync>;

/// The modules that the code of a module names in `load("@modules//…")`.
pub fn list_loaded_modules(files: &dyn ModuleFiles) -> Result<BTreeSet<String>, Problem> {
    let mut names = BTreeSet::new();
    for path in files.walk("code")?.iter().filter(|path| path.ends_with(".star")) {
        let bytes = files.read(path)?.unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let named = text.split(OTHER_MODULE).skip(1).filter_map(|rest| rest.split_once('/'));
        names.extend(named.map(|(name, _)| name.to_owned()).filter(|name| !name.contains(['"', '\'', '\n'])));
    }
    Ok(names)
}

/// `None` if the path could lead out of its folder.
pub fn check_relative_path(path: &str) -> Option<()> {
    let fine = |part: &str| !part.is_empty() && part != ".." && part != "." && !part.contains('\0');
    path.split('/').all(fine).then_some(())
}
