//! The files of a module on the disk. Each file is read once for all nodes, and again only after a change.

use super::packed_files::PackedArchives;
use crate::resource::FileContent;
use parking_lot::{Mutex, MutexGuard};
use std::collections::HashMap;
use std::fs::{self, File, Metadata};
use std::path::PathBuf;
use suil_base::core::{FileStamp, digest, file, parallel_map::parallel_map_in_chunks};
use suil_base::template::ModuleFiles;

/// Larger files are streamed from the disk.
const HELD: u64 = 1 << 20;

/// A regular file, with its symlinks resolved.
pub struct DiskFile {
    path: PathBuf,
    metadata: Metadata,
}

impl DiskFile {
    /// `None` if `path` is no regular file on the disk that the module may read.
    pub fn find(files: &dyn ModuleFiles, path: &str) -> Option<DiskFile> {
        let path = files.real_path(path)?;
        Some(DiskFile { metadata: fs::metadata(&path).ok().filter(Metadata::is_file)?, path })
    }

    /// Does `work` for many files in parallel. Each folder is resolved only once, since that takes longer than reading a file.
    pub fn map_all<R: Send>(
        files: &dyn ModuleFiles,
        paths: &[String],
        work: impl Fn(&str, Option<DiskFile>) -> R + Sync,
    ) -> Vec<R> {
        let mut folders = HashMap::new();
        for (folder, _) in paths.iter().filter_map(|path| path.rsplit_once('/')) {
            folders.entry(folder).or_insert_with(|| files.real_path(folder));
        }
        let find_in_folder = |path: &str| {
            let (folder, name) = path.rsplit_once('/')?;
            let path = folders.get(folder)?.as_ref()?.join(name);
            Some(DiskFile { metadata: fs::symlink_metadata(&path).ok().filter(Metadata::is_file)?, path })
        };
        parallel_map_in_chunks(paths, |path| work(path, find_in_folder(path).or_else(|| DiskFile::find(files, path))))
    }
}

/// The folders below `folder` that contain nothing, as sorted paths from there. Only a disk has them.
pub fn list_empty_folders(files: &dyn ModuleFiles, folder: &str) -> Vec<String> {
    let (mut empty, mut open) = (Vec::new(), Vec::from_iter(files.real_path(folder).map(|real| (real, String::new()))));
    while let Some((real, name)) = open.pop() {
        let Ok(entries) = fs::read_dir(real) else { continue };
        let mut entries = entries.flatten().peekable();
        if entries.peek().is_none() && !name.is_empty() {
            empty.push(name.trim_start_matches('/').to_owned());
        }
        let folders = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        open.extend(
            folders.filter_map(|entry| Some((entry.path(), format!("{name}/{}", entry.file_name().to_str()?)))),
        );
    }
    empty.sort();
    empty
}

type ContentsByPath = HashMap<PathBuf, (FileStamp, FileContent)>;

#[derive(Default)]
pub struct SourceFiles {
    by_path: Mutex<ContentsByPath>,
    /// Locked while a large file is read, so that two nodes do not read it at the same time.
    streaming: Mutex<()>,
    pub packed: PackedArchives,
}

impl SourceFiles {
    /// The content of a file that a resource needs.
    pub fn read(&self, found: DiskFile) -> std::io::Result<FileContent> {
        let streaming = (found.metadata.len() > HELD).then(|| self.streaming.lock());
        if let Some(known) = self.find_known(&found) {
            return Ok(known);
        }
        let content = match streaming {
            Some(_) => {
                let (size, sha256) = digest::sha256_reader(File::open(&found.path)?)?;
                FileContent::File { path: found.path.clone(), size, sha256 }
            }
            None => FileContent::Bytes(file::read(&found.path)?.into()),
        };
        self.lock().insert(found.path, (FileStamp::from_metadata(&found.metadata), content.clone()));
        Ok(content)
    }

    /// The size and the digest of any file. A content that no resource has needed is not kept.
    pub fn digest(&self, found: &DiskFile) -> std::io::Result<(u64, String)> {
        match self.find_known(found) {
            Some(content) => Ok((content.size(), content.sha256())),
            None => digest::sha256_reader(File::open(&found.path)?),
        }
    }

    /// The files whose content a resource has needed.
    pub fn list_paths(&self) -> Vec<PathBuf> {
        self.lock().keys().cloned().collect()
    }

    fn find_known(&self, found: &DiskFile) -> Option<FileContent> {
        let (stamp, content) = self.lock().get(&found.path)?.clone();
        (stamp == FileStamp::from_metadata(&found.metadata)).then_some(content)
    }

    fn lock(&self) -> MutexGuard<'_, ContentsByPath> {
        self.by_path.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_again_only_after_a_change() {
        let folder = tempfile::tempdir().expect("a folder");
        let (path, sources) = (folder.path().join("image"), SourceFiles::default());
        let read = |metadata: &Metadata| {
            sources.read(DiskFile { path: path.clone(), metadata: metadata.clone() }).expect("a content").sha256()
        };
        for size in [3, 2 << 20] {
            fs::write(&path, vec![7; size]).expect("written");
            let metadata = fs::metadata(&path).expect("there");
            assert_eq!(read(&metadata), digest::sha256(&vec![7; size]));
            fs::remove_file(&path).expect("removed");
            assert_eq!(read(&metadata), digest::sha256(&vec![7; size]));
        }
    }
}
