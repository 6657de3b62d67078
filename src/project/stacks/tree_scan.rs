//! Lists the files of a tree and asks git about them, at the same time. If git's answers are cached, it is asked only
//! about changed files.

use super::changed_path_list::read_changed_paths;
use super::stack_tree::{ChangedPaths, ChangedPathsArgs};
use std::path::Path;
use std::thread::{ScopedJoinHandle, scope};
use suil_base::core::{Problem, Problems};
use suil_base::git::{GitChange, GitEnvironment, GitFingerprint, GitIndex, GitRefs, GitRepository};
use suil_terraform::graph::{self, GitAnswer, GitCache, TreeListing};
use suil_terraform::layer::TreeOptions;

/// The input of a scan.
pub struct TreeScan<'a> {
    pub root: &'a Path,
    pub options: &'a TreeOptions,
    /// Set if the changes are needed.
    pub since: Option<&'a ChangedPathsArgs>,
    pub environment: &'a GitEnvironment,
}

/// The result of a scan.
pub struct TreeState {
    pub listing: TreeListing,
    /// The digest of the listing, if it is the same as an earlier one.
    pub digest: Option<String>,
    /// `None` outside git.
    pub refs: Option<GitRefs>,
    /// The name of the repository in the remote.
    pub name: Option<String>,
    pub changes: Option<ChangedPaths>,
    /// A new answer of git with its fingerprint, to be cached for later runs.
    pub told: Option<(GitFingerprint, GitAnswer)>,
}

/// Earlier knowledge about the files of a tree, before the scan.
enum PreviousListing {
    Nothing,
    /// The folders that have not changed since the last scan.
    Cached(Box<GitCache>),
    Listed(TreeListing),
}

impl From<Option<GitCache>> for PreviousListing {
    fn from(git_cache: Option<GitCache>) -> PreviousListing {
        git_cache.map_or(PreviousListing::Nothing, |told| PreviousListing::Cached(Box::new(told)))
    }
}

impl TreeScan<'_> {
    pub fn run(&self) -> Result<TreeState, Problems> {
        let by_git = self.git_comparison();
        let mut git_cache = GitCache::read(self.root, self.options);
        let Some(known) = git_cache.as_mut().filter(|told| told.is_valid(self.environment)) else {
            return self.ask_git(PreviousListing::from(git_cache));
        };
        if by_git.is_some_and(|since| since.base != known.word.asked) {
            return self.ask_git(PreviousListing::from(git_cache));
        }
        let (listing, moved) = known.list(self.root, by_git.is_some())?;
        let mut changes = None;
        if by_git.is_some() {
            if known.update(&GitRepository::containing(self.root), self.root, &listing, &moved)?.is_none() {
                return self.ask_git(PreviousListing::Listed(listing));
            }
            changes = Some(ChangedPaths::compared(known.word.changes.clone(), known.word.base.clone()));
        } else if let Some(file) = self.since.and_then(|since| since.changed_from.as_deref()) {
            changes = Some(ChangedPaths::listed(read_changed_paths(file)?));
        }
        let (refs, name) = (Some(known.word.refs.clone()), known.word.name.clone());
        let is_same = moved.is_empty();
        let digest = known.digest.take().filter(|_| is_same && !moved.behind && by_git.is_some());
        let git_cache = git_cache.filter(|_| !is_same && by_git.is_some()).map(|told| (told.standing, told.word));
        Ok(TreeState { listing, digest, refs, name, changes, told: git_cache })
    }

    /// The base of the comparison, if git makes one.
    fn git_comparison(&self) -> Option<&ChangedPathsArgs> {
        self.since.filter(|since| since.changed_from.is_none())
    }

    /// Asks git about the whole tree.
    fn ask_git(&self, before: PreviousListing) -> Result<TreeState, Problems> {
        let git = GitRepository::containing(self.root);
        let by_git = self.git_comparison().is_some();
        let (refs, compared, listing, fingerprint, tracked) = scope(|scope| {
            let listing = scope.spawn(|| match before {
                PreviousListing::Nothing => graph::list_files(self.root, self.options, by_git),
                PreviousListing::Cached(mut git_cache) => git_cache.list(self.root, by_git).map(|(listing, _)| listing),
                PreviousListing::Listed(listing) => Ok(listing),
            });
            let standing = scope.spawn(|| git.fingerprint(self.environment));
            let index = scope.spawn(|| if by_git { git.tracked() } else { Ok(GitIndex::default()) });
            let refs = git.refs();
            let compared = self
                .since
                .zip(refs.as_ref().ok())
                .map(|(since, refs)| find_changed_paths(since, refs.as_ref(), self.root, &git));
            (refs, compared, join_thread(listing), join_thread(standing), join_thread(index))
        });
        let (refs, listing, mut changes) = (refs?, listing??, compared.transpose()?);
        let (fingerprint, remote) = fingerprint?;
        let name = remote.and_then(|address| graph::stack_key::parse_repository(&address));
        let mut told = None;
        if let Some(ChangedPaths { changes, base: Some(base), .. }) = changes.as_mut() {
            let (tracked, paths) = (tracked??, listing.paths().collect::<Vec<_>>());
            let untracked = paths.iter().map(String::as_str).filter(|path| tracked.is_untracked(path));
            changes.extend(graph::list_new_files(&git, untracked)?);
            changes.sort();
            changes.dedup();
            if let Some((fingerprint, refs)) = fingerprint.zip(refs.clone()) {
                let asked = self.since.and_then(|since| since.base.clone());
                let place = (&listing, self.root, self.options);
                let word =
                    GitAnswer::new((refs, name.clone()), (asked, base.clone()), changes.clone(), &tracked, place);
                told = word.map(|word| (fingerprint, word));
            }
        }
        Ok(TreeState { listing, digest: None, refs, name, changes, told })
    }
}

/// The result of a thread.
///
/// # Errors
/// The thread panicked.
pub fn join_thread<T>(handle: ScopedJoinHandle<'_, T>) -> Result<T, Problems> {
    handle.join().map_err(|_| vec![Problem::new("a thread has crashed; this is a bug in suil")])
}

/// The changed paths: from a file, or from git's comparison.
fn find_changed_paths(
    since: &ChangedPathsArgs,
    refs: Option<&GitRefs>,
    root: &Path,
    git: &GitRepository,
) -> Result<ChangedPaths, Problems> {
    if let Some(file) = &since.changed_from {
        return Ok(ChangedPaths::listed(read_changed_paths(file)?));
    }
    let Some(refs) = refs else {
        if let Some(top) = root.ancestors().find(|folder| folder.join(".git").exists()) {
            return Err(Problem::new(format!("git cannot read the repository at `{}`", top.display()))
                .note("it may belong to another user, or be damaged")
                .help("`git status` there shows the reason; or pass the changed paths with `--changed-from FILE`")
                .into());
        }
        return Err(Problem::new("the tree is not in a git repository, so suil cannot find the changes")
            .help("pass the changed paths with `--changed-from FILE`")
            .into());
    };
    let base = match since.base.clone().or_else(|| refs.main.clone()) {
        Some(base) => base,
        // A CI often fetches only one branch. Compared with itself, nothing would ever differ.
        None if git.remote_url().is_some() => {
            return Err(Problem::new("no revision to compare with: the main branch was not fetched")
                .note("looked for `HEAD`, `main` and `master` of `origin`, and for a local `main` or `master`")
                .help("run `git fetch origin BRANCH`, then use `--base origin/BRANCH`; a shallow clone needs `--unshallow`")
                .into());
        }
        None => "HEAD".to_owned(),
    };
    if refs.head.is_none() && since.base.is_none() {
        // Before the first commit, every file is new.
        let GitIndex { files, submodules } = git.tracked()?;
        let all = files.into_iter().chain(submodules).map(|path| GitChange { path, gone: false });
        return Ok(ChangedPaths::compared(all.collect(), base));
    }
    Ok(ChangedPaths::compared(git.changes(&base)?, base))
}
