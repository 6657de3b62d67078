//! Folders that belong to one process each: the next process removes what a killed one left.

use super::file;
use super::file_lock::{FileLock, LockMode};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Creates a new folder in `all` for its owner alone, and locks it.
pub fn create_locked_folder(all: &Path) -> io::Result<(TempDir, FileLock)> {
    let _whole = lock_parent_folder(all)?;
    let folder = super::file::create_temporary_folder(all, "")?;
    let lock = FileLock::wait_for(&File::open(folder.path())?)?;
    Ok((folder, lock))
}

/// Locks the folders in `all` that no process has locked.
pub fn lock_abandoned_folders(all: &Path) -> io::Result<Vec<(PathBuf, FileLock)>> {
    let _whole = lock_parent_folder(all)?;
    let folders = fs::read_dir(all)?.flatten().filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    Ok(folders.filter_map(|entry| Some((entry.path(), try_lock_folder(&entry.path())?))).collect())
}

/// Locks a folder, if no other process has locked it.
fn try_lock_folder(folder: &Path) -> Option<FileLock> {
    FileLock::try_take(&File::open(folder).ok()?, LockMode::Exclusive).ok()?
}

/// Creates `all` and its parent, and keeps other processes from creating or finding folders in it.
fn lock_parent_folder(all: &Path) -> io::Result<FileLock> {
    for folder in [all.parent().unwrap_or(all), all] {
        file::ensure_private_folder(folder).map_err(|problem| io::Error::other(problem.what))?;
    }
    FileLock::wait_for(&File::open(all)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_folder_is_left_when_nobody_holds_it() {
        let room = tempfile::tempdir().expect("a folder");
        let all = room.path().join("own/all");
        let (folder, held) = create_locked_folder(&all).expect("held");
        assert_eq!(lock_abandoned_folders(&all).expect("listed").len(), 0);
        assert_eq!(fs::metadata(folder.path()).expect("a folder").permissions().mode() & 0o777, 0o700);
        let path = folder.keep();
        drop(held);
        let found = lock_abandoned_folders(&all).expect("listed");
        assert_eq!(found.iter().map(|(path, _)| path).collect::<Vec<_>>(), [&path]);
        assert!(try_lock_folder(&path).is_none(), "a found lock is held");
        drop(found);
        assert!(try_lock_folder(&path).is_some());
    }
}
