//! Installed modules: `.suil/modules/` of the workspace. Each version has a folder named after its digest.
//!
//! Beside the folder is the list of its files in the format of `sha256sum`. The digest of that list is in
//! `modules.lock`, so the list cannot be changed unnoticed, and it tells which file was.

use super::module_lock::{LockedModule, ModuleLock};
use super::module_source::join_path;
use super::{ModuleDir, ModuleOrigin, PortableNames};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{
    CollectMap, OrderBy, Problem, digest, file,
    file_stamp::{FileStamp, ScanTime},
    file_tree::{DiskTree, FileTree},
};

/// The folder of installed modules, from the workspace.
const FOLDER: &str = ".suil/modules";
/// The start of the names of folders that are being written.
const STAGING: &str = ".new-";
/// The most files, bytes and levels of a module.
const MAX_FILES: usize = 10_000;
const MAX_BYTES: u64 = 256 << 20;
const MAX_LEVELS: usize = 32;
/// The start of a file that Git LFS keeps elsewhere.
const LFS_POINTER: &[u8] = b"version https://git-lfs.github.com/spec/";

/// The installed modules of a workspace.
#[derive(Clone, Debug)]
pub struct ModuleStore {
    root: PathBuf,
}

/// The places of one version of a module.
struct StoredPaths {
    /// From the workspace.
    folder: String,
    files: PathBuf,
    /// The list of files.
    list: PathBuf,
    /// The stamps of the files when they were last compared with the list.
    stamps: PathBuf,
}

/// The stamps of all files and folders of a module whose content is known.
#[derive(Serialize, Deserialize)]
struct CheckedStamps {
    sha256: String,
    stamps: Vec<(String, FileStamp)>,
}

impl ModuleStore {
    pub fn new(root: &Path) -> ModuleStore {
        ModuleStore { root: root.to_owned() }
    }

    /// The folder of all installed modules.
    pub fn folder(&self) -> PathBuf {
        self.root.join(FOLDER)
    }

    fn paths(&self, name: &str, sha256: &str) -> StoredPaths {
        let folder = format!("{FOLDER}/{name}/{}", sha256.get(..12).unwrap_or(sha256));
        let beside = |ending: &str| self.root.join(format!("{folder}.{ending}"));
        StoredPaths { files: self.root.join(&folder), list: beside("sha256"), stamps: beside("checked"), folder }
    }

    /// Opens an installed module.
    ///
    /// # Errors
    /// It is not installed, or one of its files is not as it was.
    pub fn open(&self, name: &str, locked: &LockedModule) -> Result<ModuleDir, Problem> {
        let paths = self.paths(name, &locked.sha256);
        if !is_unchanged(&paths, &locked.sha256) {
            check_files(name, &paths, &locked.sha256)?;
        }
        let origin =
            ModuleOrigin::Remote { source: locked.source.clone(), installed: Some(locked.installed_version()) };
        let tree: Arc<dyn FileTree> = Arc::new(DiskTree::new(&self.root));
        Ok(ModuleDir { workspace: None, name: name.to_owned(), origin, tree: Some(tree), folder: paths.folder })
    }

    /// Copies a module from its source, and returns the digest for `modules.lock`. Links become files.
    ///
    /// # Errors
    /// A file cannot be read or written, or the module is larger than allowed.
    pub fn add(&self, name: &str, source: &dyn FileTree, folder: &str) -> Result<String, Problem> {
        let store = self.create_folder()?;
        let staging = file::create_temporary_folder(&store, STAGING);
        let staging = staging.map_err(|e| Problem::io("make a folder in", &store, &e))?;
        let mut copy =
            ModuleCopy { name, source, into: staging.path().join("files"), digests: BTreeMap::new(), bytes: 0 };
        copy.copy_folder(folder, "", 0)?;
        let list: String = copy.digests.iter().map(|(path, sha256)| format!("{sha256}  {path}\n")).collect();
        let sha256 = digest::sha256(list.as_bytes());
        let paths = self.paths(name, &sha256);
        if check_files(name, &paths, &sha256).is_ok() {
            return Ok(sha256);
        }
        file::create_private_folder(paths.files.parent().unwrap_or(&store))?;
        file::write(&paths.list, list.as_bytes(), 0o600)?;
        let renamed = |e: std::io::Error| Problem::io("write", &paths.files, &e);
        if paths.files.symlink_metadata().is_ok() {
            fs::rename(&paths.files, staging.path().join("old")).map_err(renamed)?;
        }
        fs::rename(staging.path().join("files"), &paths.files).map_err(renamed)?;
        Ok(sha256)
    }

    /// Creates the folder of all installed modules.
    pub fn create_folder(&self) -> Result<PathBuf, Problem> {
        file::create_suil_folder(&self.root)?;
        let store = self.folder();
        file::create_private_folder(&store)?;
        Ok(store)
    }

    /// Removes what killed installations left, and old versions: each module keeps the locked one and the last before
    /// it, so that `suil diff` can compare them. Call it only while no other process installs modules.
    pub fn remove_unused(&self, lock: &ModuleLock) {
        let list = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten().collect::<Vec<_>>();
        for entry in list(&self.folder()) {
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with(STAGING) {
                let _ = fs::remove_dir_all(entry.path());
                continue;
            }
            let locked = lock.modules.get(&name).map(|module| self.paths(&name, &module.sha256).files);
            let versions = list(&entry.path()).into_iter().map(|version| version.path()).filter(|path| path.is_dir());
            let mut old: Vec<PathBuf> = versions.filter(|path| Some(path) != locked.as_ref()).collect();
            let written =
                |path: &PathBuf| fs::metadata(path.with_extension("sha256")).and_then(|file| file.modified()).ok();
            old.order_by_key(|path| std::cmp::Reverse(written(path)));
            for path in old.iter().skip(1) {
                let _ = fs::remove_dir_all(path);
                let _ = fs::remove_file(path.with_extension("sha256"));
                let _ = fs::remove_file(path.with_extension("checked"));
            }
        }
    }
}

/// True if no file has been written since the files were last compared with their list. Only the kernel sets the time of
/// the last change of a file, so a change cannot be hidden by setting the file's date.
fn is_unchanged(paths: &StoredPaths, sha256: &str) -> bool {
    let known = fs::read(&paths.stamps).ok().and_then(|bytes| serde_json::from_slice::<CheckedStamps>(&bytes).ok());
    let is_same = |(path, stamp): &(String, FileStamp)| {
        fs::symlink_metadata(paths.files.join(path)).is_ok_and(|found| FileStamp::from_metadata(&found) == *stamp)
    };
    known.is_some_and(|known| known.sha256 == sha256 && known.stamps.iter().all(is_same))
}

/// Compares the files of a module with their list.
fn check_files(name: &str, paths: &StoredPaths, wanted: &str) -> Result<(), Problem> {
    const INSTALL: &str = "install the modules of `modules.lock` with `suil install`";
    let begun = ScanTime::now();
    let list = match file::read_text(&paths.list) {
        Ok(list) if paths.files.is_dir() => list,
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(Problem::io("read", &paths.list, &error)),
        _ => return Err(Problem::new(format!("module `{name}` is not installed")).help(INSTALL)),
    };
    let changed = |path: &str, how: &str| {
        Problem::new(format!("installed module `{name}` was changed: `{}/{path}` {how}", paths.folder))
            .help(format!("`suil install` restores it; to change the module, copy its folder to `modules/{name}`"))
    };
    if digest::sha256(list.as_bytes()) != wanted {
        let what =
            format!("installed module `{name}` was changed: `{}.sha256` does not fit `modules.lock`", paths.folder);
        return Err(Problem::new(what).help("`suil install` restores it"));
    }
    let mut listed: BTreeMap<&str, &str> =
        list.lines().filter_map(|line| line.split_once("  ")).map(|(sha256, path)| (path, sha256)).collect_map();
    let mut stamps = Vec::new();
    let mut open = vec![String::new()];
    while let Some(path) = open.pop() {
        let real = paths.files.join(&path);
        let failed = |e: std::io::Error| Problem::io("read", &real, &e);
        let found = fs::symlink_metadata(&real).map_err(failed)?;
        stamps.push((path.clone(), FileStamp::from_metadata(&found)));
        if found.is_dir() {
            for entry in fs::read_dir(&real).map_err(failed)? {
                let name = entry.map_err(failed)?.file_name();
                let Some(name) = name.to_str() else { return Err(changed(&name.to_string_lossy(), "is new")) };
                open.push(join_path(&path, name));
            }
            continue;
        }
        let Some(sha256) = listed.remove(path.as_str()) else { return Err(changed(&path, "is new")) };
        let is_same = found.is_file() && {
            let (_, now) = digest::sha256_reader(fs::File::open(&real).map_err(failed)?).map_err(failed)?;
            now == sha256
        };
        if !is_same {
            return Err(changed(&path, "has another content"));
        }
    }
    if let Some(path) = listed.keys().next() {
        return Err(changed(path, "is missing"));
    }
    if stamps.iter().all(|(_, stamp)| stamp.is_reliable(begun)) {
        let checked = CheckedStamps { sha256: wanted.to_owned(), stamps };
        // Without this file, for example on a read-only disk, the next command reads all files again.
        let _ = serde_json::to_vec(&checked).map(|bytes| file::write_unsynced(&paths.stamps, &bytes, 0o600));
    }
    Ok(())
}

/// A module that is being copied.
struct ModuleCopy<'a> {
    name: &'a str,
    source: &'a dyn FileTree,
    into: PathBuf,
    /// The SHA-256 of each file, by its path.
    digests: BTreeMap<String, String>,
    bytes: u64,
}

impl ModuleCopy<'_> {
    fn copy_folder(&mut self, from: &str, to: &str, level: usize) -> Result<(), Problem> {
        let module = self.name;
        let refused = |what: String| Problem::new(format!("module `{module}` {what}"));
        if level > MAX_LEVELS {
            return Err(refused(format!("has folders inside folders on more than {MAX_LEVELS} levels")));
        }
        let into = self.into.join(to);
        file::create_private_folder(&into)?;
        let entries =
            self.source.entries(from).map_err(|e| Problem::io("read", &self.source.display_path(from), &e))?;
        let mut names = PortableNames::default();
        for (name, is_folder) in entries {
            if name == ".git" {
                continue;
            }
            if name.chars().any(char::is_control) || name == ".." || name.contains('/') {
                return Err(refused(format!("has a file with the name {name:?}")));
            }
            let (path, rel) = (join_path(from, &name), join_path(to, &name));
            names.add(&rel).map_err(|what| refused(what).help("rename one of them in the source of the module"))?;
            if is_folder {
                self.copy_folder(&path, &rel, level + 1)?;
                continue;
            }
            let shown = self.source.display_path(&path);
            let bytes = self.source.read(&path).map_err(|e| Problem::io("read", &shown, &e))?;
            if bytes.starts_with(LFS_POINTER) {
                let problem =
                    Problem::new(format!("`{}` is kept in Git LFS, which suil does not read", shown.display()));
                return Err(problem.help(format!("copy the module to `modules/{}` yourself", self.name)));
            }
            self.bytes += bytes.len() as u64;
            if self.bytes > MAX_BYTES || self.digests.len() >= MAX_FILES {
                let limit = format!("is larger than {} MiB or has more than {MAX_FILES} files", MAX_BYTES >> 20);
                return Err(refused(limit));
            }
            file::write_unsynced(&self.into.join(&rel), &bytes, 0o600)?;
            self.digests.insert(rel, digest::sha256(&bytes));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::module_source::ModuleSource;
    use super::*;
    use crate::test_clock::let_time_pass;
    use std::os::unix::fs::symlink;
    use std::time::Duration;

    fn store_module(room: &Path) -> (ModuleStore, LockedModule) {
        let from = room.join("source");
        for (path, text) in [("app/code/main.star", "x = 1"), ("app/data/a.yaml", "{}"), ("shared.txt", "s")] {
            let path = from.join(path);
            fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
            fs::write(path, text).expect("a file");
        }
        symlink("../shared.txt", from.join("app/shared.txt")).expect("a link");
        let store = ModuleStore::new(&room.join("work"));
        fs::create_dir_all(room.join("work")).expect("a folder");
        let sha256 = store.add("app", &DiskTree::new(&from), "app").expect("added");
        let source = ModuleSource { repo: "r".to_owned(), folder: None, version: "1".to_owned() };
        (store, LockedModule { source, commit: None, sha256, needed_by: None })
    }

    #[test]
    fn every_change_of_an_installed_module_is_found_with_its_file() {
        let room = tempfile::tempdir().expect("a folder");
        let (store, locked) = store_module(room.path());
        let paths = store.paths("app", &locked.sha256);
        let main = paths.files.join("code/main.star");
        let open =
            || store.open("app", &locked).map(|dir| dir.read("shared.txt").expect("read").expect("there").to_vec());
        assert_eq!(open().expect("as installed"), b"s");
        let_time_pass(Duration::from_millis(80));
        assert_eq!(open().expect("checked"), b"s");
        assert!(is_unchanged(&paths, &locked.sha256), "the second check has left stamps");

        let told = |want: &str| {
            let found = open().expect_err(want);
            assert!(found.what.contains(want) && found.help.is_some(), "{found:?}");
        };
        // The same size and the same date.
        let date = fs::metadata(&main).and_then(|file| file.modified()).expect("a date");
        fs::write(&main, "x = 2").expect("a file");
        fs::File::options().write(true).open(&main).and_then(|file| file.set_modified(date)).expect("a date");
        told("code/main.star` has another content");
        fs::write(&main, "x = 1").expect("a file");
        assert!(open().is_ok());
        fs::write(paths.files.join("data/b.yaml"), "").expect("a file");
        told("data/b.yaml` is new");
        fs::remove_file(paths.files.join("data/b.yaml")).expect("removed");
        fs::remove_file(&main).expect("removed");
        told("code/main.star` is missing");
        symlink("/dev/zero", &main).expect("a link");
        told("code/main.star` has another content");
        fs::write(&paths.list, "").expect("a file");
        told("does not fit `modules.lock`");
        fs::remove_dir_all(&paths.files).expect("removed");
        told("is not installed");
    }

    #[test]
    fn an_older_version_is_kept_and_the_one_before_it_is_not() {
        let room = tempfile::tempdir().expect("a folder");
        let (store, locked) = store_module(room.path());
        for text in ["x = 2", "x = 3"] {
            let_time_pass(Duration::from_millis(20));
            fs::write(room.path().join("source/app/code/main.star"), text).expect("a file");
            store.add("app", &DiskTree::new(&room.path().join("source")), "app").expect("added");
        }
        fs::create_dir(store.folder().join(".new-x")).expect("a folder");
        store.remove_unused(&ModuleLock { modules: [("app".to_owned(), locked.clone())].into() });
        let left = fs::read_dir(store.folder().join("app")).expect("listed").flatten();
        assert_eq!(left.filter(|entry| entry.path().is_dir()).count(), 2);
        assert!(store.open("app", &locked).is_ok() && !store.folder().join(".new-x").exists());
    }
}
