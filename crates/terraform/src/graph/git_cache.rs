//! Caches git's answers about a tree in `.suil/` below the root. They are valid for all unchanged files until HEAD, a
//! branch, the index or git's configuration changes.

use super::cached_graph::{read_cache_file, write_cache_file};
use super::stack_key;
use super::tree_listing::{ListingChanges, TreeListing, is_skipped};
use crate::layer::TreeOptions;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::Path;
use suil_base::core::{Result, ScanTime};
use suil_base::git::{GitChange, GitEnvironment, GitFingerprint, GitIndex, GitRefs, GitRepository};

const NAME: &str = "changes";

/// If more paths have changed, git compares the whole tree.
const FEW: usize = 200;

/// Files that affect git's answers about other files.
const DECIDING: [&str; 3] = [".gitignore", ".gitattributes", ".gitmodules"];

/// Git's answer.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct GitAnswer {
    pub refs: GitRefs,
    /// The name of the repository, from its remote.
    pub name: Option<String>,
    /// The requested revision; `None` for the main branch.
    pub asked: Option<String>,
    /// The name of the revision that was used.
    pub base: String,
    /// The changed and new paths; sorted.
    pub changes: Vec<GitChange>,
    /// The listed files that git does not track, including ignored ones.
    untracked: BTreeSet<String>,
    /// The files that git tracks and that no longer exist.
    missing: BTreeSet<String>,
}

/// Git's answer, with the state of the tree at that time.
#[derive(Serialize, Deserialize)]
pub struct GitCache {
    /// The name of the output folders, which are left out.
    output: String,
    pub standing: GitFingerprint,
    pub word: GitAnswer,
    listing: TreeListing,
    /// The digest of the listing; `None` if a file in it was changed too recently.
    pub digest: Option<String>,
}

impl GitAnswer {
    /// Combines git's answers; `None` if git tracks something that is not in a listing, such as a submodule.
    pub fn new(
        (refs, name): (GitRefs, Option<String>),
        (asked, base): (Option<String>, String),
        changes: Vec<GitChange>,
        tracked: &GitIndex,
        (listing, root, options): (&TreeListing, &Path, &TreeOptions),
    ) -> Option<GitAnswer> {
        let shown = |path: &str| {
            !path.contains('\u{fffd}')
                && !stack_key::ancestors(stack_key::parent_folder(path))
                    .any(|folder| is_left_out(stack_key::file_name(folder), options))
        };
        let missing: BTreeSet<&String> = tracked.files.iter().filter(|path| listing.file(path).is_none()).collect();
        let is_gone = |path: &&String| shown(path) && root.join(path.as_str()).symlink_metadata().is_err();
        if !tracked.submodules.is_empty()
            || !missing.iter().all(is_gone)
            || !asked.as_deref().is_none_or(is_plain_revision)
        {
            return None;
        }
        Some(GitAnswer {
            refs,
            name,
            asked,
            base,
            changes,
            untracked: listing.paths().filter(|path| !tracked.files.contains(path)).collect(),
            missing: missing.into_iter().cloned().collect(),
        })
    }
}

/// The files among `untracked` that count as changes: git does not ignore them, and Terraform did not write them.
pub fn list_new_files<'a>(git: &GitRepository, untracked: impl Iterator<Item = &'a str>) -> Result<Vec<GitChange>> {
    Ok(git.unignored(untracked.filter(|path| !is_written_by_terraform(stack_key::file_name(path))))?)
}

/// True for files that a run leaves beside the code: the lock file of `init`, local states and their locks, crash logs.
fn is_written_by_terraform(name: &str) -> bool {
    matches!(name, ".terraform.lock.hcl" | "crash.log")
        || [".tfstate", ".tfstate.backup", ".tfstate.lock.info"].iter().any(|end| name.ends_with(end))
}

fn is_left_out(name: &str, options: &TreeOptions) -> bool {
    is_skipped(name) || options.output.to_str() == Some(name)
}

/// True for a revision that depends only on branches and tags, not on the time or on earlier commands.
fn is_plain_revision(revision: &str) -> bool {
    revision.chars().all(|c| c.is_alphanumeric() || "._/~^-+".contains(c))
}

impl GitCache {
    /// Reads the cache of the tree at `root`.
    pub fn read(root: &Path, options: &TreeOptions) -> Option<GitCache> {
        let git_cache: GitCache = read_cache_file(&root.join(".suil").join(NAME))?;
        (Some(git_cache.output.as_str()) == options.output.to_str()).then_some(git_cache)
    }

    /// True if git's answer about unchanged files is still valid.
    pub fn is_valid(&self, environment: &GitEnvironment) -> bool {
        self.standing.is_current(environment)
    }

    /// Lists the tree again. With `whole`, it has the stamps of all files, which are needed to know what changed;
    /// otherwise only of those that affect the graph.
    pub fn list(&mut self, root: &Path, whole: bool) -> Result<(TreeListing, ListingChanges)> {
        let (listing, output) = (std::mem::take(&mut self.listing), Some(self.output.as_str()));
        listing.refresh(root, output, super::graph_scan::choose_stamp_filter(whole))
    }

    /// Asks git about the changed files and updates the answer; `None` if a change may affect git's answers about other
    /// files, or if there are too many.
    pub fn update(
        &mut self,
        git: &GitRepository,
        root: &Path,
        listing: &TreeListing,
        moved: &ListingChanges,
    ) -> Result<Option<()>> {
        if moved.is_empty() {
            return Ok(Some(()));
        }
        let nested = |path: &String| !path.is_empty() && root.join(path).join(".git").symlink_metadata().is_ok();
        let decides = |path: &String| DECIDING.contains(&stack_key::file_name(path));
        if moved.files.len() > FEW || moved.files.keys().any(decides) || moved.stirred.iter().any(nested) {
            return Ok(None);
        }
        let word = &mut self.word;
        let mut tracked = BTreeSet::new();
        for (path, before) in &moved.files {
            if word.missing.contains(path) || *before && !word.untracked.contains(path) {
                tracked.insert(path.as_str());
            }
        }
        let paths: Vec<&str> = moved.files.keys().map(String::as_str).collect();
        let there = |path: &&str| listing.file(path).is_some();
        let compared = match word.refs.head {
            _ if paths.is_empty() => Vec::new(),
            Some(_) => git.changes_among(&word.base, &paths)?,
            // Before the first commit, every tracked file is new.
            None => tracked.iter().map(|path| GitChange { path: (*path).to_owned(), gone: false }).collect(),
        };
        let unknown = paths.iter().copied().filter(|path| there(path) && !tracked.contains(path));
        let new = list_new_files(git, unknown)?;
        word.changes.retain(|change| !moved.files.contains_key(&change.path));
        word.changes.extend(compared.into_iter().chain(new));
        word.changes.sort();
        word.changes.dedup();
        for path in paths {
            word.untracked.remove(path);
            word.missing.remove(path);
            match (tracked.contains(path), there(&path)) {
                (true, false) => word.missing.insert(path.to_owned()),
                (false, true) => word.untracked.insert(path.to_owned()),
                _ => false,
            };
        }
        Ok(Some(()))
    }
}

/// Writes git's answer about the listed tree; `scan_time` is from before the listing. If it cannot be cached, git is
/// asked again.
pub fn write_git_cache(
    root: &Path,
    options: &TreeOptions,
    (fingerprint, word): (GitFingerprint, GitAnswer),
    (listing, digest): (TreeListing, String),
    scan_time: ScanTime,
) {
    let Some(output) = options.output.to_str().filter(|_| fingerprint.is_reliable(scan_time)) else { return };
    let Ok(folder) = suil_base::core::file::create_suil_folder(root) else { return };
    let listing = listing.without_recent_stamps(scan_time);
    let whole =
        listing.folders.values().flat_map(|folder| &folder.files).all(|entry| entry.link || entry.mark.is_some());
    let digest = whole.then_some(digest);
    write_cache_file(
        &folder.join(NAME),
        &GitCache { output: output.to_owned(), standing: fingerprint, word, listing, digest },
    );
}
