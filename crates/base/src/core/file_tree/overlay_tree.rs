//! A workspace with files that are not written yet.

use super::FileTree;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

/// Another tree with some files added or replaced.
#[derive(Debug)]
pub struct OverlayTree {
    pub below: Arc<dyn FileTree>,
    /// The content of each file by its path.
    pub files: BTreeMap<String, Vec<u8>>,
}

impl FileTree for OverlayTree {
    fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        self.files.get(path).cloned().map_or_else(|| self.below.read(path), Ok)
    }

    fn entries(&self, path: &str) -> io::Result<Vec<(String, bool)>> {
        let lead = if path.is_empty() { String::new() } else { format!("{path}/") };
        let inner = self.files.keys().filter_map(|file| file.strip_prefix(&lead));
        let own: BTreeSet<(String, bool)> = inner
            .map(|rest| rest.split_once('/').map_or((rest.to_owned(), false), |(folder, _)| (folder.to_owned(), true)))
            .collect();
        match self.below.entries(path) {
            Ok(entries) => Ok(own.into_iter().chain(entries).collect::<BTreeSet<_>>().into_iter().collect()),
            Err(error) if own.is_empty() => Err(error),
            Err(_) => Ok(own.into_iter().collect()),
        }
    }

    fn is_file(&self, path: &str) -> bool {
        self.files.contains_key(path) || self.below.is_file(path)
    }

    fn is_executable(&self, path: &str) -> bool {
        !self.files.contains_key(path) && self.below.is_executable(path)
    }

    fn resolve_links(&self, path: &str) -> io::Result<String> {
        if self.files.contains_key(path) { Ok(path.to_owned()) } else { self.below.resolve_links(path) }
    }

    fn display_path(&self, path: &str) -> PathBuf {
        self.below.display_path(path)
    }

    fn real_path(&self, path: &str) -> Option<PathBuf> {
        if self.files.contains_key(path) { None } else { self.below.real_path(path) }
    }

    fn list_read_files(&self) -> Vec<PathBuf> {
        self.below.list_read_files()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::file_tree::DiskTree;

    #[test]
    fn added_files_are_listed_and_read_like_others() {
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::create_dir_all(folder.path().join("data")).expect("a folder");
        std::fs::write(folder.path().join("data/common.yaml"), "old").expect("a file");
        let files = [("data/common.yaml", "new"), ("data/nodes/a.yaml", "{}")];
        let files = files.map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec())).into();
        let tree = OverlayTree { below: Arc::new(DiskTree::new(folder.path())), files };
        let names = |path: &str| tree.entries(path).expect("entries");
        assert_eq!(names("data"), [("common.yaml".to_owned(), false), ("nodes".to_owned(), true)]);
        assert_eq!(names("data/nodes"), [("a.yaml".to_owned(), false)]);
        assert_eq!(tree.read("data/common.yaml").expect("a file"), b"new");
        assert!(tree.is_file("data/nodes/a.yaml") && tree.entries("data/roles").is_err());
    }
}
