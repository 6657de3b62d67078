//! Locks on files and folders, between processes and between threads. The kernel releases those of a killed process.

use rustix::fs::{FlockOperation, flock};
use rustix::io::{Errno, retry_on_intr};
use std::fs::File;
use std::io;
use std::path::Path;

/// A lock that is released when this value is dropped.
#[derive(Debug)]
pub struct FileLock(File);

#[derive(Clone, Copy, Debug)]
pub enum LockMode {
    Exclusive,
    Shared,
}

impl FileLock {
    /// Waits for an exclusive lock.
    ///
    /// # Errors
    /// The file system has no locks.
    pub fn wait_for(file: &File) -> io::Result<FileLock> {
        let file = file.try_clone()?;
        retry_on_intr(|| flock(&file, FlockOperation::LockExclusive))?;
        Ok(FileLock(file))
    }

    /// `None` if another lock is in the way.
    ///
    /// # Errors
    /// The file system has no locks.
    pub fn try_take(file: &File, mode: LockMode) -> io::Result<Option<FileLock>> {
        let operation = match mode {
            LockMode::Exclusive => FlockOperation::NonBlockingLockExclusive,
            LockMode::Shared => FlockOperation::NonBlockingLockShared,
        };
        let file = file.try_clone()?;
        match retry_on_intr(|| flock(&file, operation)) {
            Ok(()) => Ok(Some(FileLock(file))),
            Err(Errno::WOULDBLOCK) => Ok(None),
            Err(e) => Err(e.into()),
        }
    }
}

impl Drop for FileLock {
    /// Closing the file is not enough: a program that another thread is starting has a copy of it for a moment.
    fn drop(&mut self) {
        let _ = flock(&self.0, FlockOperation::Unlock);
    }
}

/// True while `path` has an exclusive lock. Two who ask at once do not take each other for its holder.
pub fn is_locked(path: &Path) -> bool {
    matches!(File::open(path).and_then(|file| FileLock::try_take(&file, LockMode::Shared)), Ok(None))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_ends_although_a_copy_of_its_file_is_open() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let lock = FileLock::wait_for(file.as_file()).expect("a lock");
        assert!(is_locked(file.path()));
        drop(lock);
        assert!(!is_locked(file.path()));
    }

    #[test]
    fn a_shared_lock_keeps_out_an_exclusive_one_and_is_no_holder() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let take = |mode| FileLock::try_take(&file.reopen().expect("open"), mode).expect("locks");
        let shared = take(LockMode::Shared);
        assert!(shared.is_some() && take(LockMode::Exclusive).is_none());
        assert!(!is_locked(file.path()));
    }
}
