//! The list of the files that a render wrote. With it, the next render removes only these, and keeps the files that Terraform
//! wrote, such as an archive. The list is in Terraform's data folder, so a folder in which Terraform never ran has none.

use super::{is_terraform_input, preserved_files::is_preserved};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use suil_base::core::file;

const DATA_FOLDER: &str = ".terraform";
const LIST: &str = "suil-rendered";

/// The files and folders of two renders, relative to the output folder.
pub struct RenderedFiles {
    /// Those of the last render; `None` if it left no list.
    old: Option<BTreeSet<PathBuf>>,
    new: BTreeSet<PathBuf>,
}

impl RenderedFiles {
    /// Reads the list of the output folder `old`, and lists the folder `new`.
    pub fn read(old: &Path, new: &Path) -> std::io::Result<RenderedFiles> {
        let parse = |list: Vec<u8>| list.split(|byte| *byte == 0).map(|path| OsStr::from_bytes(path).into()).collect();
        let mut files =
            RenderedFiles { old: fs::read(old.join(DATA_FOLDER).join(LIST)).ok().map(parse), new: [].into() };
        let mut open = vec![PathBuf::new()];
        while let Some(folder) = open.pop() {
            for entry in fs::read_dir(new.join(&folder))? {
                let entry = entry?;
                let path = folder.join(entry.file_name());
                open.extend(entry.file_type()?.is_dir().then(|| path.clone()));
                files.new.insert(path);
            }
        }
        Ok(files)
    }

    /// True if the new render has this path.
    pub fn has(&self, path: &Path) -> bool {
        self.new.contains(path)
    }

    /// True if the last render wrote this path.
    pub fn had(&self, path: &Path) -> bool {
        self.old.as_ref().is_some_and(|old| old.contains(path))
    }

    /// True if the new folder keeps a file of the folder `old` that the new render does not have. It keeps no code and no
    /// variables where Terraform would read them.
    pub fn keeps(&self, old: &Path, path: &Path) -> bool {
        let is_top = path.parent() == Some(Path::new(""));
        let is_input = path.file_name().and_then(OsStr::to_str).is_some_and(is_terraform_input);
        is_top && is_preserved(&old.join(path)) || self.old.is_some() && !self.had(path) && !(is_top && is_input)
    }

    /// Writes the files of both renders to the list of the output folder, if it has one.
    pub fn record_both(&self, folder: &Path) -> std::io::Result<()> {
        match &self.old {
            Some(old) if !self.new.is_subset(old) => write_list(folder, old.union(&self.new)),
            _ => Ok(()),
        }
    }

    /// Writes the files of the new render to the list, if Terraform has run in the folder or is about to.
    pub fn record(&self, folder: &Path, is_for_terraform: bool) -> std::io::Result<()> {
        if self.old.as_ref() == Some(&self.new) || !is_for_terraform && !folder.join(DATA_FOLDER).is_dir() {
            return Ok(());
        }
        write_list(folder, self.new.iter())
    }
}

fn write_list<'a>(folder: &Path, paths: impl Iterator<Item = &'a PathBuf>) -> std::io::Result<()> {
    let paths: Vec<&[u8]> = paths.map(|path| path.as_os_str().as_bytes()).collect();
    let data = folder.join(DATA_FOLDER);
    fs::create_dir_all(&data)?;
    file::write_unsynced(&data.join(LIST), &paths.join(&0), 0o644)
        .map_err(|problem| std::io::Error::other(problem.what))
}
