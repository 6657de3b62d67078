//! The files of a tree, on the disk or in a revision of git. Each is read and parsed once in a run, even if many layers
//! share it.

use super::render_settings::{self, RenderSettings};
use super::stack_layer::to_relative_path;
use crate::hcl::{self, HclVariable};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::ffi::OsString;
use std::fs;
use std::io::Error;
use std::io::ErrorKind::{InvalidData, NotFound};
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::{
    FileId, OrderBy, Problem, Problems, Result, file,
    file_tree::{FileTree, TreeBounds},
};

/// The cached result for a path. Threads that need it at the same time wait for the first one.
type OnceSlot<T> = Arc<OnceLock<Result<T>>>;

struct OnceMap<T>(Mutex<HashMap<PathBuf, OnceSlot<T>>>);

impl<T: Clone> OnceMap<T> {
    fn new() -> OnceMap<T> {
        OnceMap(Mutex::new(HashMap::new()))
    }

    fn get(&self, path: &Path, find: impl FnOnce() -> Result<T>) -> Result<T> {
        let slot = {
            let mut slots = self.0.lock();
            match slots.get(path) {
                Some(slot) => Arc::clone(slot),
                None => Arc::clone(slots.entry(path.to_owned()).or_default()),
            }
        };
        slot.get_or_init(find).clone()
    }
}

/// A name in a folder, and its type, with symlinks followed.
#[derive(Clone, Debug)]
pub struct SourceEntry {
    pub name: OsString,
    pub kind: SourceEntryKind,
}

/// The type of an entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SourceEntryKind {
    File,
    Folder,
    /// A broken symlink.
    Dangling,
    /// A pipe or a device.
    Other,
}

impl SourceEntry {
    /// The name as text. Names that are not UTF-8 match no pattern.
    pub fn text(&self) -> &str {
        self.name.to_str().unwrap_or_default()
    }
}

/// The files below a root.
pub struct SourceTree {
    root: PathBuf,
    /// The revision; `None` for the disk.
    revision: Option<Arc<dyn FileTree>>,
    /// The folders to which symlinks on the disk may lead; `None` if the user allows every place.
    bounds: Option<TreeBounds>,
    texts: OnceMap<FileId>,
    variables: OnceMap<Arc<Vec<HclVariable>>>,
    folders: OnceMap<Arc<Vec<SourceEntry>>>,
    settings: OnceLock<Result<RenderSettings>>,
}

impl SourceTree {
    /// The files below `root` on the disk or in `revision`. On the disk, symlinks may lead out of the repository only
    /// if `outside` is set.
    pub fn new(root: &Path, revision: Option<Arc<dyn FileTree>>, outside: bool) -> SourceTree {
        // If the root does not exist, nothing is read.
        let bounds = if outside { None } else { TreeBounds::of_repository(root).ok() };
        SourceTree {
            root: root.to_owned(),
            revision,
            bounds,
            texts: OnceMap::new(),
            variables: OnceMap::new(),
            folders: OnceMap::new(),
            settings: OnceLock::new(),
        }
    }

    /// The rendering settings of the tree.
    pub fn settings(&self) -> Result<RenderSettings> {
        let read = || {
            let path = self.root.join(render_settings::FILE);
            match self.bytes(&path) {
                Ok(bytes) => RenderSettings::read(&self.display_path(&path), &bytes),
                Err(e) if e.kind() == NotFound => Ok(RenderSettings::default()),
                Err(e) => Err(self.io_problem("read", &path, &e)),
            }
        };
        self.settings.get_or_init(read).clone()
    }

    /// The root of these files.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The type of a path, with symlinks followed; `None` if it does not exist.
    pub fn kind(&self, path: &Path) -> Option<SourceEntryKind> {
        let Some(revision) = &self.revision else {
            let found = fs::metadata(path).ok()?.file_type();
            return Some(if found.is_dir() {
                SourceEntryKind::Folder
            } else if found.is_file() {
                SourceEntryKind::File
            } else {
                SourceEntryKind::Other
            });
        };
        let inside = self.path_in_revision(path)?;
        match revision.is_file(&inside) {
            true => Some(SourceEntryKind::File),
            false => revision.entries(&inside).is_ok().then_some(SourceEntryKind::Folder),
        }
    }

    /// True if the path is a folder.
    pub fn is_folder(&self, path: &Path) -> bool {
        self.kind(path) == Some(SourceEntryKind::Folder)
    }

    /// True if the path is a file.
    pub fn is_file(&self, path: &Path) -> bool {
        self.kind(path) == Some(SourceEntryKind::File)
    }

    /// True if the file is executable.
    pub fn is_executable(&self, path: &Path) -> bool {
        match &self.revision {
            None => fs::metadata(path).is_ok_and(|found| found.permissions().mode() & 0o100 != 0),
            Some(revision) => self.path_in_revision(path).is_some_and(|inside| revision.is_executable(&inside)),
        }
    }

    /// The path with all symlinks resolved, if it is below the root.
    pub fn real_path(&self, path: &Path) -> std::io::Result<PathBuf> {
        match &self.revision {
            None => path.canonicalize(),
            Some(revision) => match self.path_in_revision(path) {
                Some(inside) => Ok(self.root.join(revision.resolve_links(&inside)?)),
                None => Ok(path.to_owned()),
            },
        }
    }

    /// The path on the disk, with symlinks resolved.
    ///
    /// # Errors
    /// The path does not exist, or a symlink leads out of the repository.
    pub fn resolve(&self, path: &Path) -> std::io::Result<PathBuf> {
        self.bounds.as_ref().map_or_else(|| path.canonicalize(), |bounds| bounds.resolve(path))
    }

    /// The content of a file.
    pub fn bytes(&self, path: &Path) -> std::io::Result<Vec<u8>> {
        match &self.revision {
            None => file::read(&self.resolve(path)?),
            Some(revision) => match self.path_in_revision(path) {
                Some(inside) => revision.read(&inside),
                None => Err(std::io::Error::other("it is outside the tree, where a revision has no files")),
            },
        }
    }

    /// The path for messages: `HEAD:stacks/…` in a revision.
    pub fn display_path(&self, path: &Path) -> PathBuf {
        match (&self.revision, self.path_in_revision(path)) {
            (Some(revision), Some(inside)) => revision.display_path(&inside),
            _ => to_relative_path(&self.root, path).to_owned(),
        }
    }

    /// The path relative to the root, with `/` and without `.` and `..`, as in a revision.
    fn path_in_revision(&self, path: &Path) -> Option<String> {
        let mut parts: Vec<&str> = Vec::new();
        for part in path.strip_prefix(&self.root).ok()?.components() {
            match part {
                Component::Normal(name) => parts.push(name.to_str()?),
                Component::CurDir => {}
                Component::ParentDir => drop(parts.pop()?),
                Component::RootDir | Component::Prefix(_) => return None,
            }
        }
        Some(parts.join("/"))
    }

    /// The text of a file, without a byte-order mark.
    ///
    /// # Errors
    /// It cannot be read, or is not UTF-8.
    pub fn text(&self, path: &Path) -> Result<FileId> {
        self.texts.get(path, || {
            let shown = self.display_path(path);
            let utf8 = |bytes| String::from_utf8(bytes).map_err(|e| Error::new(InvalidData, e.utf8_error()));
            let text = self.bytes(path).and_then(utf8).map_err(|e| Problem::io("read", &shown, &e))?;
            let text = text.strip_prefix('\u{feff}').map(str::to_owned).unwrap_or(text);
            Ok(FileId::new(shown, text))
        })
    }

    /// The variables that a file sets.
    ///
    /// # Errors
    /// It cannot be read, or is not HCL.
    pub fn variables(&self, path: &Path) -> Result<Arc<Vec<HclVariable>>> {
        self.variables.get(path, || Ok(Arc::new(hcl::read_variables_as(self.text(path)?, self.settings()?.dialect)?)))
    }

    /// The content of a folder, in the order of code points; empty if it does not exist.
    pub fn folder(&self, path: &Path) -> Result<Arc<Vec<SourceEntry>>> {
        self.folders.get(path, || Ok(Arc::new(self.list(path).map_err(|e| self.io_problem("list", path, &e))?)))
    }

    /// A problem with a path, which is shown relative to the root.
    pub fn io_problem(&self, doing: &str, path: &Path, error: &std::io::Error) -> Problems {
        Problem::io(doing, &self.display_path(path), error).into()
    }

    fn list(&self, path: &Path) -> std::io::Result<Vec<SourceEntry>> {
        let Some(revision) = &self.revision else {
            return match self.resolve(path) {
                Err(e) if e.kind() == NotFound => Ok(Vec::new()),
                real => list_folder(&real?),
            };
        };
        let Some(inside) = self.path_in_revision(path) else { return Ok(Vec::new()) };
        let entries = match revision.entries(&inside) {
            Err(e) if e.kind() == NotFound => return Ok(Vec::new()),
            entries => entries?,
        };
        let item = |(name, is_folder): (String, bool)| {
            let kind = match is_folder {
                true => SourceEntryKind::Folder,
                false if revision.is_file(&format!("{inside}/{name}")) => SourceEntryKind::File,
                false => SourceEntryKind::Dangling,
            };
            SourceEntry { name: name.into(), kind }
        };
        Ok(entries.into_iter().map(item).collect())
    }
}

fn list_folder(path: &Path) -> std::io::Result<Vec<SourceEntry>> {
    let entries = match fs::read_dir(path) {
        Err(e) if e.kind() == NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut items = Vec::new();
    for entry in entries {
        let entry = entry?;
        let mut kind = entry.file_type()?;
        let mut dangling = false;
        if kind.is_symlink() {
            match fs::metadata(entry.path()) {
                Ok(found) => kind = found.file_type(),
                Err(_) => dangling = true,
            }
        }
        let kind = match kind {
            _ if dangling => SourceEntryKind::Dangling,
            kind if kind.is_dir() => SourceEntryKind::Folder,
            kind if kind.is_file() => SourceEntryKind::File,
            _ => SourceEntryKind::Other,
        };
        items.push(SourceEntry { name: entry.file_name(), kind });
    }
    items.order_by(|a, b| a.name.cmp(&b.name));
    Ok(items)
}
