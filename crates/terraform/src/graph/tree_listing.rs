//! The files of a tree. Its folders are listed once; contents are read when they are needed.

use super::repository_paths::RepositoryPaths;
use super::stack_key;
use parking_lot::{Condvar, Mutex};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use suil_base::core::parallel_map::{count_cores, parallel_map_in_chunks};
use suil_base::core::{DirHandle, FileStamp, OrderBy, Problem, Problems, Result, ScanTime, file, file_tree::FileTree};

const GIT: &str = ".git";

/// Folders that are not part of a tree.
const SKIPPED: [&str; 4] = [GIT, ".terraform", "node_modules", ".suil"];

/// The deepest nesting of folders.
const DEPTH: usize = 64;

/// The folders of a tree by path; the root has the empty path.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct TreeListing {
    pub folders: BTreeMap<String, ListedFolder>,
}

/// The entries of a folder, sorted by name, without its subfolders.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct ListedFolder {
    pub files: Vec<ListedFile>,
    /// While this stamp is the same, the folder contains the same names; `None` if the stamp is not reliable.
    pub mark: Option<FileStamp>,
}

/// A file of a folder.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ListedFile {
    pub name: String,
    /// True if it is a symlink.
    pub link: bool,
    /// Its stamp; `None` if it is not needed.
    pub mark: Option<FileStamp>,
}

/// True for a folder that is not part of a tree.
pub fn is_skipped(name: &str) -> bool {
    SKIPPED.contains(&name)
}

impl TreeListing {
    /// The paths of all files.
    pub fn paths(&self) -> impl Iterator<Item = String> {
        let below = |(path, folder): (&String, &ListedFolder)| {
            let path = path.clone();
            folder.files.iter().map(move |entry| super::scanned_tree::join_path(&path, &entry.name)).collect::<Vec<_>>()
        };
        self.folders.iter().flat_map(below)
    }

    pub fn folder(&self, path: &str) -> Option<&ListedFolder> {
        self.folders.get(path)
    }

    pub fn is_folder(&self, path: &str) -> bool {
        self.folders.contains_key(path)
    }

    /// The entry of a file.
    pub fn file(&self, path: &str) -> Option<&ListedFile> {
        let files = &self.folders.get(stack_key::parent_folder(path))?.files;
        let at = files.binary_search_by(|entry| entry.name.as_str().cmp(stack_key::file_name(path))).ok()?;
        files.get(at)
    }

    /// The folders at and below a path.
    pub fn below<'a>(&'a self, path: &'a str) -> impl Iterator<Item = (&'a str, &'a ListedFolder)> {
        let own = self.folders.get_key_value(path);
        let from = if path.is_empty() { String::new() } else { format!("{path}/") };
        let below = self.folders.range(from.clone()..).take_while(move |(other, _)| other.starts_with(&from));
        own.into_iter()
            .chain(below.filter(move |(other, _)| *other != path))
            .map(|(path, folder)| (path.as_str(), folder))
    }

    /// Lists a tree, which may be a revision.
    pub fn of_tree(tree: &dyn FileTree) -> Result<TreeListing> {
        let mut listing = TreeListing::default();
        let mut open = VecDeque::from([String::new()]);
        while let Some(path) = open.pop_front() {
            let entries = tree.entries(&path).map_err(|e| Problem::io("list", &tree.display_path(&path), &e))?;
            let mut folder = ListedFolder::default();
            for (name, is_folder) in entries {
                if !is_folder {
                    folder.files.push(ListedFile { name, link: false, mark: None });
                } else if !is_skipped(&name) && path.matches('/').count() < DEPTH {
                    open.push_back(to_child_path(&path, &name));
                }
            }
            listing.folders.insert(path, folder);
        }
        Ok(listing)
    }

    /// Lists the tree at `root`, on up to 8 threads. Symlinks are not followed, a folder named `output` is left out,
    /// and `filter` selects the files whose stamps are needed.
    pub fn of_disk(root: &Path, output: Option<&str>, filter: StampFilter) -> Result<TreeListing> {
        list_folders(root, vec![String::new()], output, filter)
    }

    /// Lists the tree at `root` again. Folders with the same stamp are not read again. Returns what may have changed
    /// since, if both listings have the stamps of all files.
    pub fn refresh(
        mut self,
        root: &Path,
        output: Option<&str>,
        filter: StampFilter,
    ) -> Result<(TreeListing, ListingChanges)> {
        let top = DirHandle::open(root).map_err(|e| Problem::io("list", display_path(""), &e))?;
        let known: Vec<(&String, &ListedFolder)> = self.folders.iter().collect();
        let looked =
            parallel_map_in_chunks(&known, |(path, folder)| check_folder((root, &top), path, folder, output, filter));
        let (mut moved, mut problems) = (ListingChanges::default(), Vec::new());
        let (mut new, mut gone) = (Vec::new(), BTreeSet::new());
        let mut read = Vec::new();
        for ((path, folder), looked) in self.folders.iter_mut().zip(looked) {
            match looked {
                Ok(FolderStatus::Same(marks)) => {
                    for (entry, stamp) in folder.files.iter_mut().zip(marks) {
                        // The folder is unchanged, so a symlink in it still leads to the same path. Only the file there
                        // may have changed.
                        if entry.link {
                            moved.behind |= entry.mark != stamp;
                        } else if stamp.is_none() || entry.mark != stamp {
                            moved.files.insert(to_child_path(path, &entry.name), true);
                        }
                        entry.mark = stamp;
                    }
                }
                Ok(FolderStatus::Read(now, below)) => {
                    moved.compare(path, folder, &now);
                    moved.stirred.push(path.clone());
                    *folder = now;
                    read.push((path.clone(), below));
                }
                Ok(FolderStatus::Gone) => {
                    gone.insert(path.clone());
                }
                Err(e) => problems.push((path.clone(), Problem::io("list", display_path(path), &e))),
            }
        }
        for (path, below) in read {
            let below: BTreeSet<String> = below.into_iter().collect();
            gone.extend(self.children(&path).filter(|child| !below.contains(*child)).map(str::to_owned));
            new.extend(below.into_iter().filter(|child| !self.folders.contains_key(child)));
        }
        if !gone.is_empty() {
            // If a symlink has replaced a folder, the subfolders are still found through it, and may look unchanged.
            let stays = |path: &str| !stack_key::ancestors(path).any(|folder| gone.contains(folder));
            for (path, folder) in self.folders.extract_if(.., |path, _| !stays(path)) {
                moved.compare(&path, &folder, &ListedFolder::default());
            }
            new.retain(|path| stays(path));
            problems.retain(|(path, _)| stays(path));
        }
        if !new.is_empty() {
            for (path, folder) in list_folders(root, new, output, filter)?.folders {
                moved.compare(&path, &ListedFolder::default(), &folder);
                moved.stirred.push(path.clone());
                self.folders.insert(path, folder);
            }
        }
        if problems.is_empty() {
            Ok((self, moved))
        } else {
            Err(problems.into_iter().map(|(_, problem)| problem).collect())
        }
    }

    /// The same listing without stamps that were too recent at `scan_time` to show every later change.
    #[must_use]
    pub fn without_recent_stamps(mut self, scan_time: ScanTime) -> TreeListing {
        let old = |stamp: &FileStamp| stamp.is_reliable(scan_time);
        for folder in self.folders.values_mut() {
            folder.mark = folder.mark.filter(old);
            folder.files.iter_mut().for_each(|entry| entry.mark = entry.mark.filter(old));
        }
        self
    }

    /// The direct subfolders of a folder.
    fn children<'a>(&'a self, path: &'a str) -> impl Iterator<Item = &'a str> {
        let start = if path.is_empty() { 0 } else { path.len() + 1 };
        let below = self.below(path).map(|(path, _)| path);
        below.filter(move |other| other.get(start..).is_some_and(|rest| !rest.is_empty() && !rest.contains('/')))
    }
}

/// Selects the files whose stamps are needed, by name.
pub type StampFilter<'a> = &'a (dyn Fn(&str) -> bool + Sync);

/// The possible changes between two listings.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ListingChanges {
    /// The files, and whether the earlier listing contained them.
    pub files: BTreeMap<String, bool>,
    /// The folders whose content may have changed.
    pub stirred: Vec<String>,
    /// True if a file behind an unchanged symlink may have changed.
    pub behind: bool,
}

impl ListingChanges {
    /// True if nothing changed that matters to git.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.stirred.is_empty()
    }

    /// Adds the changed files of a folder that was read again. Symlinks always count, since their stamps are those of
    /// their targets.
    fn compare(&mut self, path: &str, old: &ListedFolder, new: &ListedFolder) {
        let names: HashMap<&str, &ListedFile> = old.files.iter().map(|entry| (entry.name.as_str(), entry)).collect();
        for entry in &new.files {
            let before = names.get(entry.name.as_str());
            let same = |old: &&&ListedFile| !entry.link && entry.mark.is_some() && entry == **old;
            if before.filter(same).is_none() {
                self.files.insert(to_child_path(path, &entry.name), before.is_some());
            }
        }
        let names: BTreeSet<&str> = new.files.iter().map(|entry| entry.name.as_str()).collect();
        let gone = old.files.iter().filter(|entry| !names.contains(entry.name.as_str()));
        self.files.extend(gone.map(|entry| (to_child_path(path, &entry.name), true)));
    }
}

/// The state of a folder since the last listing.
enum FolderStatus {
    /// It contains the same names, with these stamps.
    Same(Vec<Option<FileStamp>>),
    /// It was read, and contains these folders.
    Read(ListedFolder, Vec<String>),
    Gone,
}

fn check_folder(
    (root, top): (&Path, &DirHandle),
    path: &str,
    folder: &ListedFolder,
    output: Option<&str>,
    filter: StampFilter,
) -> io::Result<FolderStatus> {
    // The root may be a symlink.
    let stamp = match top.stamp(path, path.is_empty()) {
        Err(e) if e.kind() == io::ErrorKind::NotFound && !path.is_empty() => return Ok(FolderStatus::Gone),
        Err(e) => return Err(e),
        Ok((_, false)) => return Ok(FolderStatus::Gone),
        Ok((stamp, true)) => stamp,
    };
    if folder.mark != Some(stamp) {
        let mut below = Vec::new();
        let folder = list_folder(root, path, output, filter, &mut below)?;
        return Ok(FolderStatus::Read(folder, below));
    }
    let mut place = path.to_owned();
    let mark = |entry: &ListedFile| {
        if !filter(&entry.name) {
            return None;
        }
        if !path.is_empty() {
            place.push('/');
        }
        place.push_str(&entry.name);
        let found = top.stamp(&place, entry.link);
        place.truncate(path.len());
        found.ok().map(|(stamp, _)| stamp)
    };
    Ok(FolderStatus::Same(folder.files.iter().map(mark).collect()))
}

/// Lists the folders in `open` and everything below them.
fn list_folders(root: &Path, open: Vec<String>, output: Option<&str>, filter: StampFilter) -> Result<TreeListing> {
    let threads = count_cores().min(8);
    let shared = Mutex::new(FolderQueue { open, working: 0 });
    let more = Condvar::new();
    let work = || {
        let (mut found, mut problems) = (Vec::new(), Problems::new());
        while let Some(path) = take_folder(&shared, &more) {
            let mut below = Vec::new();
            match list_folder(root, &path, output, filter, &mut below) {
                Ok(folder) => found.push((path, folder)),
                Err(e) => problems.push(Problem::io("list", display_path(&path), &e)),
            }
            let mut shared = shared.lock();
            shared.open.append(&mut below);
            shared.working -= 1;
            drop(shared);
            more.notify_all();
        }
        (found, problems)
    };
    let parts = std::thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
        let own = work();
        others.into_iter().filter_map(|other| other.join().ok()).chain([own]).collect::<Vec<_>>()
    });
    let (mut listing, mut problems) = (TreeListing::default(), Problems::new());
    for (found, more) in parts {
        listing.folders.extend(found);
        problems.extend(more);
    }
    suil_base::core::problem::sort(&mut problems);
    if problems.is_empty() { Ok(listing) } else { Err(problems) }
}

struct FolderQueue {
    open: Vec<String>,
    working: usize,
}

/// Returns the next folder to list; `None` if none is left and no thread can find another.
fn take_folder(shared: &Mutex<FolderQueue>, more: &Condvar) -> Option<String> {
    let mut shared = shared.lock();
    loop {
        if let Some(path) = shared.open.pop() {
            shared.working += 1;
            return Some(path);
        }
        if shared.working == 0 {
            more.notify_all();
            return None;
        }
        more.wait(&mut shared);
    }
}

fn to_full_path(root: &Path, path: &str) -> PathBuf {
    if path.is_empty() { root.to_owned() } else { root.join(path) }
}

fn to_child_path(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}/{name}") }
}

fn display_path(path: &str) -> &Path {
    Path::new(if path.is_empty() { "." } else { path })
}

fn list_folder(
    root: &Path,
    path: &str,
    output: Option<&str>,
    filter: StampFilter,
    open: &mut Vec<String>,
) -> io::Result<ListedFolder> {
    let full = to_full_path(root, path);
    // The time and the stamp are read first, so that the next listing finds changes during this one.
    let scan_time = ScanTime::now();
    let stamp = fs::metadata(&full)
        .ok()
        .map(|meta| FileStamp::from_metadata(&meta))
        .filter(|stamp| stamp.is_reliable(scan_time));
    let mut folder = ListedFolder { files: Vec::new(), mark: stamp };
    for entry in fs::read_dir(full)? {
        let entry = entry?;
        // Names that are not UTF-8 cannot be in the configuration or in code.
        let Ok(name) = entry.file_name().into_string() else { continue };
        let kind = entry.file_type()?;
        if kind.is_dir() {
            if !is_skipped(&name) && Some(name.as_str()) != output && path.matches('/').count() < DEPTH {
                open.push(to_child_path(path, &name));
            }
            continue;
        }
        // In a linked working tree, `.git` is a file.
        if name == GIT {
            continue;
        }
        let link = kind.is_symlink();
        let meta = || if link { fs::metadata(entry.path()) } else { entry.metadata() };
        let stamp = filter(&name).then(|| meta().ok().map(|meta| FileStamp::from_metadata(&meta))).flatten();
        folder.files.push(ListedFile { name, link, mark: stamp });
    }
    folder.files.order_by(|a, b| a.name.cmp(&b.name));
    Ok(folder)
}

/// The source of file contents.
#[derive(Clone, Copy, Debug)]
pub enum TreeReader<'a> {
    /// The tree at this root on the disk.
    Disk(&'a Path),
    Tree(&'a dyn FileTree),
}

impl TreeReader<'_> {
    /// The content of a file.
    pub fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        match self {
            TreeReader::Disk(root) => file::read(&root.join(path)),
            TreeReader::Tree(tree) => tree.read(path),
        }
    }

    /// The path for messages, relative to the root.
    pub fn display_path(&self, path: &str) -> PathBuf {
        match self {
            TreeReader::Disk(_) => PathBuf::from(path),
            TreeReader::Tree(tree) => tree.display_path(path),
        }
    }

    /// The target of a symlink, relative to the tree; `None` if it is broken or leads out of the repository.
    pub fn resolve_link(&self, path: &str) -> Option<PathBuf> {
        match self {
            TreeReader::Disk(root) => {
                let real = root.join(path).canonicalize().ok()?;
                let root = root.canonicalize().ok()?;
                match real.strip_prefix(&root) {
                    Ok(below) => Some(below.to_owned()),
                    Err(_) => RepositoryPaths::find(&root).from_disk(&root, &real).map(PathBuf::from),
                }
            }
            TreeReader::Tree(_) => Some(PathBuf::from(path)),
        }
    }

    /// The text of a symlink, if it is broken.
    pub fn read_broken_link(&self, path: &str) -> Option<String> {
        match self {
            TreeReader::Disk(root) => {
                let link = root.join(path);
                let is_broken = fs::metadata(&link).is_err_and(|e| e.kind() == io::ErrorKind::NotFound);
                is_broken.then(|| fs::read_link(&link).ok()?.to_str().map(str::to_owned)).flatten()
            }
            TreeReader::Tree(_) => None,
        }
    }

    /// The files of a folder outside the tree, which is in no listing.
    pub fn list_folder(&self, path: &str) -> Option<ListedFolder> {
        match self {
            TreeReader::Disk(root) => list_folder(root, path, None, &|_| true, &mut Vec::new()).ok(),
            TreeReader::Tree(_) => None,
        }
    }

    /// The stamp of a file; `None` if it does not exist, and always for a revision.
    pub fn mark(&self, path: &str) -> Option<FileStamp> {
        match self {
            TreeReader::Disk(root) => FileStamp::read(&root.join(path)),
            TreeReader::Tree(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_disk_is_listed_without_what_holds_nothing_of_it() {
        let room = tempfile::tempdir().expect("a folder");
        for path in ["a/main.tf", "a/b/x.tf", "a.b/y.tf", ".git/config", "a/.terraform/m.tf", "a/out/z.tf", "top.tf"] {
            let path = room.path().join(path);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, "").expect("written");
        }
        std::os::unix::fs::symlink("..", room.path().join("a/loop")).expect("a link");
        let listing = TreeListing::of_disk(room.path(), Some("out"), &|name| name.ends_with(".tf")).expect("listed");
        let names: Vec<&str> = listing.folders.keys().map(String::as_str).collect();
        assert_eq!(names, ["", "a", "a.b", "a/b"]);
        let below: Vec<&str> = listing.below("a").map(|(path, _)| path).collect();
        assert_eq!(below, ["a", "a/b"]);
        assert_eq!(listing.below("").count(), 4);
        assert!(listing.file("a/main.tf").is_some_and(|entry| entry.mark.is_some()));
        assert!(listing.file("a/loop").is_some_and(|entry| entry.link && entry.mark.is_none()));
    }
}
