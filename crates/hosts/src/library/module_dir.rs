//! The files of one module, in the tree of the workspace or in the binary.

use super::{ModuleOrigin, stock};
use std::borrow::Cow;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Problem, Result, file_tree::FileTree};
use suil_base::template::ModuleFiles;

/// The folder of one module.
#[derive(Clone, Debug)]
pub struct ModuleDir {
    pub name: String,
    pub origin: ModuleOrigin,
    /// The tree that contains the folder; `None` for a stock module.
    pub(super) tree: Option<Arc<dyn FileTree>>,
    /// The path in that tree.
    pub(super) folder: String,
    /// Set if the module uses `files/` at the top of this workspace. `resources` also uses its `templates/`.
    pub(super) workspace: Option<Arc<dyn FileTree>>,
}

impl ModuleDir {
    /// A module of the binary.
    pub(super) fn new_stock(name: String) -> ModuleDir {
        ModuleDir { folder: format!("stock:{name}"), name, origin: ModuleOrigin::Stock, tree: None, workspace: None }
    }

    /// A module in the folder `modules/` of a workspace.
    pub(super) fn new_own(name: String, origin: ModuleOrigin, tree: &Arc<dyn FileTree>) -> ModuleDir {
        ModuleDir { folder: format!("modules/{name}"), name, origin, tree: Some(tree.clone()), workspace: None }
    }

    /// The top of a workspace, for the code in its `lib/`.
    pub fn of_workspace(tree: &Arc<dyn FileTree>) -> ModuleDir {
        ModuleDir { folder: String::new(), ..ModuleDir::new_own(String::new(), ModuleOrigin::Workspace, tree) }
    }

    /// The folder that has the file at `rel`.
    pub fn choose_folder(&self, rel: &str) -> Cow<'_, ModuleDir> {
        let is_in_workspace = match rel.split('/').next() {
            Some("files") => true,
            Some("templates") => self.name == super::RESOURCES_MODULE,
            _ => false,
        };
        if self.workspace.is_some() && is_in_workspace {
            return Cow::Owned(ModuleDir { tree: self.workspace.clone(), folder: String::new(), ..self.clone() });
        }
        Cow::Borrowed(self)
    }

    /// The content of a file of the module; `None` if it does not exist or `rel` leaves the module.
    pub fn read(&self, rel: &str) -> Result<Option<Arc<[u8]>>, Problem> {
        let Some(tree) = &self.tree else {
            return Ok(stock::read_file(&self.name, rel));
        };
        let Some(path) = self.path_inside(rel) else { return Ok(None) };
        match tree.read(&path) {
            Ok(bytes) => Ok(Some(bytes.into())),
            Err(error) if is_missing(&error) => Ok(None),
            Err(error) => Err(Problem::io("read", &self.display_path(rel), &error)),
        }
    }

    /// The names of the files directly in `dir`, sorted; the module's own folder is `""`.
    pub fn list(&self, dir: &str) -> Result<Vec<String>, Problem> {
        self.children(dir, false)
    }

    /// The names of the folders directly in `dir`, sorted.
    pub fn folders(&self, dir: &str) -> Result<Vec<String>, Problem> {
        self.children(dir, true)
    }

    fn children(&self, dir: &str, folders: bool) -> Result<Vec<String>, Problem> {
        let Some(tree) = &self.tree else {
            return Ok(stock::list_children(&self.name, dir, folders));
        };
        let Some(path) = self.path_inside(dir) else { return Ok(Vec::new()) };
        let found = list_folder(&**tree, &path)?.unwrap_or_default();
        Ok(found.into_iter().filter(|(_, is_folder)| *is_folder == folders).map(|(name, _)| name).collect())
    }

    /// Every file below `dir`, as a path from the module's folder, sorted.
    ///
    /// # Errors
    /// A folder exists and cannot be read, or contains itself.
    pub fn walk(&self, dir: &str) -> Result<Vec<String>, Problem> {
        let mut files = Vec::new();
        self.walk_into(dir.trim_end_matches('/'), 0, &mut files)?;
        files.sort();
        Ok(files)
    }

    fn walk_into(&self, dir: &str, depth: usize, files: &mut Vec<String>) -> Result<(), Problem> {
        if depth > 64 {
            return Err(Problem::new(format!("folder `{}` is nested too deep", self.display_path(dir).display()))
                .help("the usual cause is a symlink to one of its parent folders"));
        }
        let under = |name: String| if dir.is_empty() { name } else { format!("{dir}/{name}") };
        files.extend(self.list(dir)?.into_iter().map(under));
        for folder in self.folders(dir)? {
            self.walk_into(&under(folder), depth + 1, files)?;
        }
        Ok(())
    }

    /// True if the module has this file.
    pub fn has(&self, rel: &str) -> bool {
        match &self.tree {
            None => stock::has_file(&self.name, rel),
            Some(tree) => self.path_inside(rel).is_some_and(|path| tree.is_file(&path)),
        }
    }

    /// The path for messages; that of a stock module starts with `stock:`.
    pub fn display_path(&self, rel: &str) -> PathBuf {
        match &self.tree {
            None => PathBuf::from(self.path(rel)),
            Some(tree) => tree.display_path(&self.path(rel)),
        }
    }

    /// The path in the workspace; a stock module's starts with `stock:`.
    pub fn path(&self, rel: &str) -> String {
        if self.folder.is_empty() { rel.to_owned() } else { format!("{}/{rel}", self.folder) }
    }

    /// The path on this machine, for files that are too big to read into memory; `None` if the file is not on the disk.
    pub fn real_path(&self, rel: &str) -> Option<PathBuf> {
        self.tree.as_ref()?.real_path(&self.path_inside(rel)?)
    }

    /// The path in the tree, unless `rel` is absolute or leads out of the module.
    fn path_inside(&self, rel: &str) -> Option<String> {
        let plain = Path::new(rel).components().all(|c| matches!(c, Component::Normal(_) | Component::CurDir));
        plain.then(|| self.path(rel))
    }
}

fn is_missing(error: &std::io::Error) -> bool {
    use std::io::ErrorKind::{IsADirectory, NotADirectory, NotFound};
    matches!(error.kind(), NotFound | NotADirectory | IsADirectory)
}

/// The names in a folder, sorted by bytes, and whether each is a folder; `None` if the folder does not exist.
pub fn list_folder(tree: &dyn FileTree, path: &str) -> Result<Option<Vec<(String, bool)>>, Problem> {
    match tree.entries(path) {
        Ok(found) => Ok(Some(found)),
        Err(error) if is_missing(&error) => Ok(None),
        Err(error) => Err(Problem::io("read the folder", &tree.display_path(path), &error)),
    }
}

impl ModuleFiles for ModuleDir {
    fn read(&self, path: &str) -> Result<Option<Arc<[u8]>>, Problem> {
        ModuleDir::read(&self.choose_folder(path), path)
    }

    fn walk(&self, folder: &str) -> Result<Vec<String>, Problem> {
        ModuleDir::walk(&self.choose_folder(folder), folder)
    }

    fn display_path(&self, path: &str) -> PathBuf {
        ModuleDir::display_path(&self.choose_folder(path), path)
    }

    fn real_path(&self, path: &str) -> Option<PathBuf> {
        ModuleDir::real_path(&self.choose_folder(path), path)
    }
}
