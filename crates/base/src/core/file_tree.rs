//! The files of a workspace that people write, on the disk or in a revision of git.
//!
//! Input: paths relative to the workspace, with `/`. Output: bytes and names. `facts/` and `.runs/` are not part of a
//! tree: they belong to no revision and are always read from the disk.

mod disk;
mod empty_tree;
mod overlay_tree;
mod tree_bounds;

pub use disk::DiskTree;
pub use empty_tree::EmptyTree;
pub use overlay_tree::OverlayTree;
pub use tree_bounds::{LINKED_FOLDERS, OutsideLink, TreeBounds};

use crate::core::{Problem, Problems};
use std::fmt::Debug;
use std::io;
use std::path::PathBuf;

/// The files of one workspace. Links are followed.
pub trait FileTree: Send + Sync + Debug {
    /// The content of a file.
    fn read(&self, path: &str) -> io::Result<Vec<u8>>;

    /// The names in a folder, sorted by bytes, and whether each is a folder. Names that are not UTF-8 are left out: no
    /// data file can refer to them.
    ///
    /// # Errors
    /// There is no such folder, or it cannot be read.
    fn entries(&self, path: &str) -> io::Result<Vec<(String, bool)>>;

    /// True if `path` is a file.
    fn is_file(&self, path: &str) -> bool;

    /// True if `path` is an executable file.
    fn is_executable(&self, path: &str) -> bool;

    /// The path of the same thing with no link in it.
    ///
    /// # Errors
    /// The path does not exist, or a symlink leads out of the workspace.
    fn resolve_links(&self, path: &str) -> io::Result<String>;

    /// The path as a person would type it: `HEAD~1:data/common.yaml` for a file of a revision.
    fn display_path(&self, path: &str) -> PathBuf;

    /// The path on this machine, for files that are too big to read into memory; `None` if the file is not on the disk.
    fn real_path(&self, path: &str) -> Option<PathBuf>;

    /// The files on this machine that [`FileTree::read`] has read so far.
    fn list_read_files(&self) -> Vec<PathBuf> {
        Vec::new()
    }
}

/// Adds the name of the revision to problems that have no place.
pub fn note_revision(problems: Problems, revision: &str) -> Problems {
    let lead = format!("{revision}:");
    let say = |problem: Problem| match problem.place {
        Some(place) if place.path().to_string_lossy().starts_with(&lead) => problem,
        _ => problem.note(format!("this is in the revision `{revision}`")),
    };
    problems.into_iter().map(say).collect()
}
