//! Writes the output folder aside and then swaps it into place in one step, so that it is always old or new as a whole.

mod copy;
mod preserved_files;
mod private_output;
mod rendered_files;

pub use preserved_files::is_state_file;
pub use private_output::{fill_private_folder, is_terraform_input};

use super::lock_file::{LOCK_FILE, keep_completions};
use super::output_entries::{OutputEntries, OutputEntry};
use rendered_files::RenderedFiles;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::ffi::OsString;
use std::fs;
use std::io::ErrorKind::{AlreadyExists, NotFound};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, Problems, Result, file_lock::FileLock};

/// An output folder that is being replaced. Only one process can do that at a time; others wait.
struct OutputFolder {
    /// The real path.
    folder: PathBuf,
    /// The new folder.
    aside: PathBuf,
    /// The old folder, if the file system cannot swap two folders in one step.
    old: PathBuf,
    _lock: Option<FileLock>,
}

/// Replaces the output folder at `path` by one with `entries` and the files that are kept of the old one. `label` names
/// the layer. A folder with the same content is not replaced, since a shell or Terraform may be using it.
/// `is_for_terraform` is true if Terraform is started in it next.
///
/// # Errors
/// A file cannot be read or written. The old folder is unchanged.
pub fn replace_output_folder(path: &Path, label: &str, entries: OutputEntries, is_for_terraform: bool) -> Result<()> {
    let place = OutputFolder::acquire(path).map_err(|e| Problem::io("write to", path, &e))?;
    let written = write_entries(&place.aside, &entries)
        .and_then(|()| place.replace(is_for_terraform).map_err(|e| Problem::io("replace", path, &e).into()));
    if let Err(problems) = written {
        // If this fails, the next render removes it.
        let _ = fs::remove_dir_all(&place.aside);
        let told = |problem: Problem| problem.note(format!("the output folder of `{label}` is unchanged"));
        return Err(problems.into_iter().map(told).collect());
    }
    Ok(())
}

impl OutputFolder {
    /// Waits for the lock, and removes files of killed processes.
    fn acquire(path: &Path) -> std::io::Result<OutputFolder> {
        // If the path is a symlink to a folder, its target is replaced.
        let folder = match path.canonicalize() {
            Ok(real) => real,
            Err(_) => path.to_owned(),
        };
        let no_name = || std::io::Error::new(std::io::ErrorKind::InvalidInput, "it is not a valid folder name");
        let (Some(parent), Some(name)) = (folder.parent(), folder.file_name()) else { return Err(no_name()) };
        fs::create_dir_all(parent)?;
        let lock = fs::File::open(parent)?;
        // Some network file systems cannot lock folders. There, the user must not run two renders at once.
        let lock = FileLock::wait_for(&lock).ok();
        let beside = |end: &str| {
            let mut hidden = OsString::from(".");
            hidden.push(name);
            hidden.push(end);
            parent.join(hidden)
        };
        let place = OutputFolder { aside: beside(".suil-new"), old: beside(".suil-old"), folder, _lock: lock };
        if place.old.exists() && !place.folder.exists() {
            fs::rename(&place.old, &place.folder)?;
        }
        for left in [&place.aside, &place.old] {
            remove_path(left)?;
        }
        fs::DirBuilder::new().mode(0o700).create(&place.aside)?;
        Ok(place)
    }

    /// Puts the new folder in place of the old one, with the files of the old one that no render wrote.
    fn replace(&self, is_for_terraform: bool) -> std::io::Result<()> {
        self.complete_lock_file()?;
        let files = RenderedFiles::read(&self.folder, &self.aside)?;
        // If the process dies before the last step, the list has the files of both renders.
        files.record_both(&self.folder)?;
        if preserved_files::is_up_to_date(&self.folder, &self.aside, &files) {
            // If this fails, the next render removes it.
            let _ = remove_path(&self.aside);
        } else {
            preserved_files::link_preserved(&self.folder, &self.aside, &files)?;
            self.swap(&files)?;
        }
        files.record(&self.folder, is_for_terraform)
    }

    /// Adds to a rendered lock file what `init` has added to the last one.
    fn complete_lock_file(&self) -> std::io::Result<()> {
        let [new, old] = [&self.aside, &self.folder].map(|folder| folder.join(LOCK_FILE));
        let (Ok(rendered), Ok(completed)) = (fs::read_to_string(&new), fs::read_to_string(&old)) else { return Ok(()) };
        let text = keep_completions(&rendered, &completed);
        if text == rendered {
            return Ok(());
        }
        fs::set_permissions(&new, fs::Permissions::from_mode(0o600))?;
        fs::write(&new, text)?;
        fs::set_permissions(&new, fs::metadata(&old)?.permissions())
    }

    /// Moves the new folder into place, with the mode of the old one.
    fn swap(&self, files: &RenderedFiles) -> std::io::Result<()> {
        let mode = match fs::metadata(&self.folder) {
            Ok(old) => old.mode() & 0o7777,
            Err(e) if e.kind() == NotFound => 0o777 & !read_umask(&self.aside)?,
            Err(e) => return Err(e),
        };
        fs::set_permissions(&self.aside, fs::Permissions::from_mode(mode))?;
        match renameat_with(CWD, &self.aside, CWD, &self.folder, RenameFlags::EXCHANGE) {
            Ok(()) => {}
            Err(rustix::io::Errno::NOENT) => fs::rename(&self.aside, &self.folder)?,
            Err(rustix::io::Errno::INVAL | rustix::io::Errno::NOSYS | rustix::io::Errno::OPNOTSUPP) => {
                fs::rename(&self.folder, &self.old)?;
                fs::rename(&self.aside, &self.folder)?;
            }
            Err(e) => return Err(e.into()),
        }
        // The new folder is in place. Files that Terraform has written to the old one in the meantime are moved as
        // well.
        for old in [&self.aside, &self.old] {
            if preserved_files::link_preserved(old, &self.folder, files).is_ok() {
                // If this fails, the next render removes it.
                let _ = remove_path(old);
            }
        }
        Ok(())
    }
}

/// The mode bits that new files do not get. They are read from a new file, since the umask of the process cannot be
/// read without setting it.
fn read_umask(folder: &Path) -> std::io::Result<u32> {
    let probe = folder.join(".suil-mode");
    let file = fs::OpenOptions::new().write(true).create_new(true).mode(0o777).open(&probe)?;
    let mode = file.metadata()?.mode();
    fs::remove_file(&probe)?;
    Ok(0o777 & !mode)
}

/// Removes a folder, a file or a symlink; it is no error if it does not exist.
fn remove_path(path: &Path) -> std::io::Result<()> {
    let removed = match fs::symlink_metadata(path) {
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(e) => Err(e),
    };
    match removed {
        Err(e) if e.kind() == NotFound => Ok(()),
        removed => removed,
    }
}

/// Writes the entries to a new folder.
fn write_entries(folder: &Path, entries: &OutputEntries) -> Result<()> {
    let mut problems = Problems::new();
    for (name, piece) in entries {
        let to = folder.join(name);
        let written = match piece {
            OutputEntry::Text { text, mode, .. } => {
                create_file(&to, text.as_bytes(), *mode).map_err(|e| Problem::io("write", &to, &e).into())
            }
            // A template that neither step renders is copied like any other file.
            OutputEntry::Template(file) => {
                create_file(&to, file.text().as_bytes(), 0o644).map_err(|e| Problem::io("write", &to, &e).into())
            }
            OutputEntry::File(from) => copy::copy_file(from, &to).map_err(Problems::from),
            OutputEntry::Folder(from) => copy::copy_folder(from, &to, &mut Vec::new()),
        };
        problems.extend(written.err().unwrap_or_default());
    }
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

fn create_file(path: &Path, bytes: &[u8], mode: u32) -> std::io::Result<()> {
    let opened = fs::OpenOptions::new().write(true).create_new(true).mode(mode).open(path);
    match opened {
        Err(e) if e.kind() == AlreadyExists => {
            Err(std::io::Error::new(AlreadyExists, "another generated file has that name"))
        }
        opened => opened?.write_all(bytes),
    }
}

#[cfg(test)]
mod tests;
