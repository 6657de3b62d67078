//! The private folder in which states are read.

use super::StateReadError;
use crate::layer::StackLayer;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use suil_base::core::{file, file_lock::FileLock, folder_lock};
use tempfile::TempDir;

/// The parent of these folders, relative to the root of the tree. If it is not writable, a temporary folder is used.
const STATES: &str = ".suil/states";

/// A folder for one run. It is removed when this value is dropped; folders of killed runs are removed by the next run.
pub struct StateFolder {
    folder: TempDir,
    /// True if it is in the tree. Then its folders have the same depth as output folders, so that relative paths are
    /// valid.
    inside: bool,
    count: AtomicUsize,
    _hold: Option<FileLock>,
}

impl StateFolder {
    /// Creates the folder for a run of the tree at `root`.
    ///
    /// # Errors
    /// It can be created neither in the tree nor in the folder for temporary files.
    pub fn new(root: &Path) -> Result<StateFolder, StateReadError> {
        let of = |(folder, hold), inside| StateFolder { folder, inside, count: AtomicUsize::new(0), _hold: hold };
        if let Ok(made) = create_in_tree(&root.join(STATES)) {
            return Ok(of(made, true));
        }
        let folder = file::create_temporary_folder(&std::env::temp_dir(), "suil-").map_err(|e| {
            let what =
                format!("cannot create a folder to read states in, neither in `{STATES}` nor for temporary files: {e}");
            StateReadError::Message(what, Vec::new())
        })?;
        Ok(of((folder, None), false))
    }

    /// Creates a folder in it for the state of a layer.
    pub fn create_for(&self, layer: &StackLayer) -> Result<PathBuf, StateReadError> {
        let number = self.count.fetch_add(1, Ordering::Relaxed).to_string();
        let mut path = self.folder.path().to_owned();
        if self.inside {
            let depth = |path: &Path| path.strip_prefix(&layer.root).map_or(0, |below| below.components().count());
            // Paths that a layer builds from `stacks_root` must lead to the same place from here.
            for _ in depth(&path) + 1..depth(&layer.output) {
                path.push(&number);
            }
        }
        path.push(&number);
        file::ensure_private_folder(&path).map_err(|problem| StateReadError::Message(problem.what, Vec::new()))?;
        Ok(path)
    }
}

/// Creates a folder for this run in `states`, and removes the abandoned ones.
fn create_in_tree(states: &Path) -> std::io::Result<(TempDir, Option<FileLock>)> {
    for (dead, _hold) in folder_lock::lock_abandoned_folders(states)? {
        // A failure to remove it is harmless.
        let _ = fs::remove_dir_all(dead);
    }
    folder_lock::create_locked_folder(states).map(|(folder, hold)| (folder, Some(hold)))
}
