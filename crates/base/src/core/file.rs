//! Files that suil reads, and files that it writes: aside, flushed, renamed, so that a run that dies leaves old or new.

use super::Problem;
use rustix::fs::{Mode, OFlags};
use std::ffi::OsString;
use std::fs;
use std::io::Write;
use std::ops::Range;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use tempfile::{NamedTempFile, TempDir};
use typed_path::UnixPath;

/// A signal can end a write only between two pages of memory, which have at least this size.
const PAGE: usize = 4096;

/// Returns a path without `.` and `..`. Symlinks are not resolved.
pub fn normalize_path(path: &Path) -> PathBuf {
    let normalized = UnixPath::new(path.as_os_str().as_bytes()).normalize();
    OsString::from_vec(normalized.into_vec()).into()
}

/// Reads a regular file. A pipe or a device might never end.
///
/// # Errors
/// The file does not exist, cannot be read, or is not a regular file.
pub fn read(path: &Path) -> std::io::Result<Vec<u8>> {
    let kind = fs::metadata(path)?.file_type();
    match kind.is_file() || kind.is_dir() {
        true => fs::read(path),
        false => Err(std::io::Error::new(std::io::ErrorKind::InvalidInput, "it is not a regular file")),
    }
}

/// The most that is read of a pipe, in bytes.
const PIPE_LIMIT: u64 = 256 << 20;

/// Reads a file that the user named in an option or a variable. It may be a pipe of the shell, such as `<(pass show
/// key)`.
///
/// # Errors
/// As for [`read`], or the pipe has more than 256 MiB.
pub fn read_file_or_pipe(path: &Path) -> std::io::Result<Vec<u8>> {
    use std::io::Read;
    let is_handed = ["/dev/fd", "/proc/self/fd"].iter().any(|folder| path.parent() == Some(Path::new(folder)));
    if !is_handed && path != Path::new("/dev/stdin") {
        return read(path);
    }
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(PIPE_LIMIT + 1).read_to_end(&mut bytes)?;
    match bytes.len() as u64 > PIPE_LIMIT {
        true => Err(std::io::Error::new(std::io::ErrorKind::InvalidInput, "it is larger than 256 MiB")),
        false => Ok(bytes),
    }
}

/// The same as text.
///
/// # Errors
/// As for [`read_file_or_pipe`], or the text is not UTF-8.
pub fn read_text_or_pipe(path: &Path) -> std::io::Result<String> {
    to_text(read_file_or_pipe(path)?)
}

/// Reads a text file that a user wrote.
///
/// # Errors
/// As for [`read`], or the text is not UTF-8.
pub fn read_text(path: &Path) -> std::io::Result<String> {
    to_text(read(path)?)
}

fn to_text(bytes: Vec<u8>) -> std::io::Result<String> {
    String::from_utf8(bytes).map_err(|e| std::io::Error::new(std::io::ErrorKind::InvalidData, e.utf8_error()))
}

/// Creates a folder of mode 0700 in `parent`, with a random name after `prefix`. It is removed when it is dropped.
#[allow(clippy::disallowed_methods, reason = "all temporary folders are made here")]
pub fn create_temporary_folder(parent: &Path, prefix: &str) -> std::io::Result<TempDir> {
    tempfile::Builder::new().prefix(prefix).permissions(fs::Permissions::from_mode(0o700)).tempdir_in(parent)
}

/// Writes `bytes` to `path` through a file beside it that is flushed and renamed. `mode` is the new file's mode.
pub fn write(path: &Path, bytes: &[u8], mode: u32) -> Result<(), Problem> {
    let aside = write_temporary(path, bytes, mode)?;
    aside.as_file().sync_data().map_err(|e| Problem::io("write", path, &e))?;
    persist_temporary(aside, path)
}

/// Adds lines to the end of a file, which keeps its mode and may be a symlink. `mode` is that of a new file.
pub fn append_lines(path: &Path, lines: &[&str], mode: u32) -> Result<(), Problem> {
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let (mut bytes, mode) = match path.metadata() {
        Ok(old) => (read(&path).map_err(|e| Problem::io("read", &path, &e))?, old.permissions().mode() & 0o777),
        Err(_) => (Vec::new(), mode),
    };
    if bytes.last().is_some_and(|last| *last != b'\n') {
        bytes.push(b'\n');
    }
    bytes.extend(lines.iter().flat_map(|line| line.bytes().chain(*b"\n")));
    write(&path, &bytes, mode)
}

/// Creates a new file and flushes it. An existing file is not changed.
pub fn create_new(path: &Path, bytes: &[u8], mode: u32) -> std::io::Result<()> {
    let mut aside = tempfile::Builder::new()
        .prefix(".suil-")
        .permissions(fs::Permissions::from_mode(mode))
        .tempfile_in(path.parent().unwrap_or(Path::new(".")))?;
    aside.write_all(bytes)?;
    aside.as_file().sync_data()?;
    aside.persist_noclobber(path).map(drop).map_err(|e| e.error)
}

/// Writes `bytes` to `path` aside and renames, without waiting for the disk: for data that the next run reads again.
/// A killed suil leaves old or new; only a power cut may lose the newest.
pub fn write_unsynced(path: &Path, bytes: &[u8], mode: u32) -> Result<(), Problem> {
    persist_temporary(write_temporary(path, bytes, mode)?, path)
}

/// Gives a file the content `bytes` by overwriting only `part`, which is much cheaper than a new file. Returns false, and changes
/// nothing, if the file differs elsewhere, has another mode or a second name, or if a kill could leave half of the part.
pub fn overwrite_part(path: &Path, bytes: &[u8], part: Range<usize>, mode: u32) -> bool {
    let Some(new) = bytes.get(part.clone()).filter(|new| part.start % PAGE + new.len() <= PAGE) else {
        return false;
    };

    let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    let Ok(file) = rustix::fs::open(path, flags, Mode::empty()).map(fs::File::from) else { return false };
    let is_alike = |found: fs::Metadata| {
        found.is_file() && found.nlink() == 1 && found.mode() & 0o7777 == mode && found.len() == bytes.len() as u64
    };

    let mut old = vec![0; bytes.len()];
    file.metadata().is_ok_and(is_alike)
        && file.read_exact_at(&mut old, 0).is_ok()
        && old.get(..part.start) == bytes.get(..part.start)
        && old.get(part.end..) == bytes.get(part.end..)
        && file.write_all_at(new, part.start as u64).is_ok()
}

fn write_temporary(path: &Path, bytes: &[u8], mode: u32) -> Result<NamedTempFile, Problem> {
    let failed = |error: &std::io::Error| Problem::io("write", path, error);
    let mut aside = tempfile::Builder::new()
        .prefix(".suil-")
        .permissions(fs::Permissions::from_mode(mode))
        .tempfile_in(path.parent().unwrap_or(Path::new(".")))
        .map_err(|e| failed(&e))?;
    aside.write_all(bytes).map_err(|e| failed(&e))?;
    Ok(aside)
}

fn persist_temporary(aside: NamedTempFile, path: &Path) -> Result<(), Problem> {
    aside.persist(path).map(drop).map_err(|e| Problem::io("write", path, &e.error))
}

/// Creates `path` and its parents; `path` itself gets mode 0700.
pub fn ensure_private_folder(path: &Path) -> Result<(), Problem> {
    fs::create_dir_all(path).map_err(|e| Problem::io("make folder", path, &e))?;
    ignore_enclosing_suil_folder(path)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o700)).map_err(|e| Problem::io("set the mode of", path, &e))
}

/// Creates `path` and its parents for their owner alone. Existing folders stay as they are.
pub fn create_private_folder(path: &Path) -> Result<(), Problem> {
    let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(path);
    made.map_err(|e| Problem::io("make folder", path, &e))?;

    ignore_enclosing_suil_folder(path)
}

/// Any part of suil may be the first to write below `.suil`.
fn ignore_enclosing_suil_folder(path: &Path) -> Result<(), Problem> {
    path.ancestors().find(|folder| folder.ends_with(".suil")).map_or(Ok(()), ignore_in_git)
}

/// Creates suil's own folder `.suil` below `root`, for its owner alone, and makes git ignore it.
pub fn create_suil_folder(root: &Path) -> Result<std::path::PathBuf, Problem> {
    let folder = root.join(".suil");
    if folder.is_symlink() {
        // A tree from elsewhere may contain a link that leads to a folder of the user.
        let problem = Problem::new(format!("`{}` is a symbolic link", folder.display()));
        return Err(problem
            .expected("expected a folder: secrets are kept there")
            .help("remove it; suil creates the folder again"));
    }
    ensure_private_folder(&folder)?;
    Ok(folder)
}

/// Makes git ignore a generated folder, whatever its name is and whatever the repository's own rules say.
pub fn ignore_in_git(folder: &Path) -> Result<(), Problem> {
    let rules = folder.join(".gitignore");
    if rules.exists() { Ok(()) } else { write_unsynced(&rules, b"*\n", 0o600) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_is_overwritten_only_in_a_file_that_is_otherwise_as_wanted() {
        let room = tempfile::tempdir().expect("a folder");
        let [path, link] = ["file", "link"].map(|name| room.path().join(name));
        write(&path, b"a 1 z", 0o600).expect("a file");
        assert!(overwrite_part(&path, b"a 2 z", 2..3, 0o600));

        for (bytes, mode) in [("b 3 z", 0o600), ("a 3 y", 0o600), ("a 3 ", 0o600), ("a 3 z", 0o400)] {
            assert!(!overwrite_part(&path, bytes.as_bytes(), 2..3, mode), "{bytes}");
        }
        std::os::unix::fs::symlink(&path, &link).expect("a link");
        assert!(!overwrite_part(&link, b"a 3 z", 2..3, 0o600));
        fs::hard_link(&path, room.path().join("backup")).expect("a link");
        assert!(!overwrite_part(&path, b"a 3 z", 2..3, 0o600));
        assert_eq!(read(&path).expect("the file"), b"a 2 z");

        write(&path, &[0; 2 * PAGE], 0o600).expect("a file");
        assert!(!overwrite_part(&path, &[0; 2 * PAGE], PAGE - 1..PAGE + 1, 0o600));
    }

    #[test]
    fn a_link_in_the_place_of_the_own_folder_is_refused_and_what_it_leads_to_is_left_alone() {
        let (room, other) = (tempfile::tempdir().expect("a folder"), tempfile::tempdir().expect("a folder"));
        let mode = |path: &Path| path.metadata().expect("there").permissions().mode() & 0o777;
        fs::set_permissions(other.path(), fs::Permissions::from_mode(0o755)).expect("a mode");
        std::os::unix::fs::symlink(other.path(), room.path().join(".suil")).expect("a link");
        assert!(create_suil_folder(room.path()).is_err());
        assert_eq!((mode(other.path()), fs::read_dir(other.path()).expect("a folder").count()), (0o755, 0));
    }
}
