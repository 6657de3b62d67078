//! Size, inode, mtime and ctime of a file: they show a change without reading it.

use super::clock;
use rustix::fs::{AtFlags, FileType, Mode, OFlags, Stat, open, statat};
use serde::{Deserialize, Serialize};
use std::fs::{self, Metadata};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// A file that changed this short a time before it was read may change again within one tick of the disk's clock.
const TICK: i64 = 50_000_000;

/// Size, inode and times of a file or a folder. A change of a file, or of a folder's entries, changes at least one of
/// these.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct FileStamp {
    pub size: u64,
    pub inode: u64,
    /// In nanoseconds.
    pub modified: i64,
    /// The ctime in nanoseconds; only the kernel sets it.
    pub changed: i64,
}

/// The time before a scan. Stamps that are read later are compared with it.
#[derive(Clone, Copy, Debug)]
pub struct ScanTime(i64);

impl ScanTime {
    pub fn now() -> ScanTime {
        ScanTime(clock::now().timestamp_nanos_opt().unwrap_or(i64::MIN))
    }
}

/// An open folder. Files below it are found without the path to it.
#[derive(Debug)]
pub struct DirHandle(OwnedFd);

impl DirHandle {
    pub fn open(path: &Path) -> io::Result<DirHandle> {
        Ok(DirHandle(open(path, OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?))
    }

    /// The stamp of a path below the folder, and whether it is a folder. An empty path is the folder itself.
    pub fn stamp(&self, path: &str, follow: bool) -> io::Result<(FileStamp, bool)> {
        let flags = if follow { AtFlags::empty() } else { AtFlags::SYMLINK_NOFOLLOW };
        let stat = statat(&self.0, if path.is_empty() { "." } else { path }, flags)?;
        Ok((FileStamp::from_stat(&stat), FileType::from_raw_mode(stat.st_mode).is_dir()))
    }
}

fn to_nanos(seconds: i64, nanos: i64) -> i64 {
    seconds.saturating_mul(1_000_000_000).saturating_add(nanos)
}

impl FileStamp {
    #[allow(clippy::unnecessary_cast, clippy::cast_possible_wrap, reason = "machines differ in these types")]
    fn from_stat(stat: &Stat) -> FileStamp {
        FileStamp {
            size: stat.st_size as u64,
            inode: stat.st_ino as u64,
            modified: to_nanos(stat.st_mtime as i64, stat.st_mtime_nsec as i64),
            changed: to_nanos(stat.st_ctime as i64, stat.st_ctime_nsec as i64),
        }
    }

    pub fn from_metadata(meta: &Metadata) -> FileStamp {
        FileStamp {
            size: meta.len(),
            inode: meta.ino(),
            modified: to_nanos(meta.mtime(), meta.mtime_nsec()),
            changed: to_nanos(meta.ctime(), meta.ctime_nsec()),
        }
    }

    /// The stamp of `path`, links followed; `None` if it does not exist.
    pub fn read(path: &Path) -> Option<FileStamp> {
        fs::metadata(path).ok().map(|meta| FileStamp::from_metadata(&meta))
    }

    /// True if the file's last change was long enough before `scan_time`, so that any later change gives another stamp.
    pub fn is_reliable(&self, scan_time: ScanTime) -> bool {
        self.changed.max(self.modified) < scan_time.0.saturating_sub(TICK)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_was_just_written_is_not_settled_and_tells_its_change_later() {
        let room = tempfile::tempdir().expect("a folder");
        let path = room.path().join("x");
        assert_eq!(FileStamp::read(&path), None);
        let before = ScanTime::now();
        fs::write(&path, "a").expect("written");
        let first = FileStamp::read(&path).expect("there");
        let top = DirHandle::open(room.path()).expect("a folder");
        assert_eq!(top.stamp("x", false).expect("there"), (first, false));
        assert_eq!(top.stamp("", true).expect("there"), (FileStamp::read(room.path()).expect("there"), true));
        assert!(top.stamp("y", true).is_err());
        assert!(!first.is_reliable(before) && !first.is_reliable(ScanTime(first.changed + TICK / 2)));
        crate::test_clock::let_time_pass(std::time::Duration::from_millis(80));
        assert!(first.is_reliable(ScanTime::now()));
        fs::write(&path, "b").expect("written");
        assert_ne!(FileStamp::read(&path), Some(first));
    }
}
