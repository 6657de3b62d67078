//! A workspace on the disk.

use super::{FileTree, TreeBounds};
use crate::core::file;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::{fs, io};

/// The folder of a workspace.
#[derive(Clone, Debug)]
pub struct DiskTree {
    root: PathBuf,
    /// Found with the first file: the folder need not be there before.
    bounds: OnceLock<TreeBounds>,
    read_files: Arc<Mutex<BTreeSet<PathBuf>>>,
}

impl DiskTree {
    pub fn new(root: &Path) -> DiskTree {
        DiskTree { root: root.to_owned(), bounds: OnceLock::new(), read_files: Arc::default() }
    }

    /// The path on the disk without links. A link out of the workspace is an error.
    fn resolve(&self, path: &str) -> io::Result<PathBuf> {
        let bounds = match self.bounds.get() {
            Some(bounds) => bounds,
            None => {
                let bounds = TreeBounds::of_workspace(&self.root)?;
                self.bounds.get_or_init(|| bounds)
            }
        };
        bounds.resolve(&self.root.join(path))
    }
}

impl FileTree for DiskTree {
    fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        let real_path = self.resolve(path)?;
        let content = file::read(&real_path)?;
        self.read_files.lock().insert(real_path);
        Ok(content)
    }

    fn list_read_files(&self) -> Vec<PathBuf> {
        self.read_files.lock().iter().cloned().collect()
    }

    fn entries(&self, path: &str) -> io::Result<Vec<(String, bool)>> {
        let mut found = Vec::new();
        for entry in fs::read_dir(self.resolve(path)?)? {
            let entry = entry?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            let is_folder = entry.file_type().is_ok_and(|kind| match kind.is_symlink() {
                true => entry.path().is_dir(),
                false => kind.is_dir(),
            });
            found.push((name, is_folder));
        }
        found.sort();
        Ok(found)
    }

    fn is_file(&self, path: &str) -> bool {
        self.root.join(path).is_file()
    }

    fn is_executable(&self, path: &str) -> bool {
        let found = fs::metadata(self.root.join(path));
        found.is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o100 != 0)
    }

    fn resolve_links(&self, path: &str) -> io::Result<String> {
        let (root, real) = (self.root.canonicalize()?, self.root.join(path).canonicalize()?);
        let inside = real.strip_prefix(root).ok().and_then(Path::to_str);
        inside.map(str::to_owned).ok_or_else(|| io::Error::other("it is outside the workspace"))
    }

    fn display_path(&self, path: &str) -> PathBuf {
        PathBuf::from(path)
    }

    fn real_path(&self, path: &str) -> Option<PathBuf> {
        // If the path cannot be resolved, `read` reports why.
        self.resolve(path).ok()
    }
}
