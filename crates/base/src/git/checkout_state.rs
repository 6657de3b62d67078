//! Describes a checkout so that another clone can later tell whether it has the same work, even without the commit.

use super::{GitRepository, WORKSPACE_PATHS, is_workspace_path, to_text};
use crate::core::{CollectMap, digest};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The number of commits before HEAD that are described.
const ANCESTORS: usize = 12;
/// The number of changed files that are named.
const NAMED_FILES: usize = 10;
const IDENTIFIED_FILES: usize = 500;
const SHORT_ID: usize = 10;

/// Nodes store this as JSON, so its keys must not change.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckoutState {
    pub commit: String,
    pub subject: String,
    /// The files of the workspace that differ from the commit.
    pub uncommitted: Vec<String>,
    /// The digest of the uncommitted changes in files that are not new.
    pub(super) edits: Option<String>,
    /// The beginnings of the ids that these files have in the commit. A shallow clone cannot look them up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) committed_files: Option<BTreeMap<String, String>>,
    /// The identity with which this clone would commit them.
    pub(super) user: GitPerson,
    pub(super) author: GitPerson,
    /// In seconds since 1970.
    pub(super) committed: i64,
    pub(super) tree: String,
    pub(super) ancestors: Vec<String>,
    /// The stamps of the commit, and of its ancestors that the main branch lacks.
    pub(super) stamps: Vec<String>,
    pub(super) unmerged: Option<UnmergedWork>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct GitPerson {
    name: String,
    email: String,
}

/// The changes that the main branch does not have yet. A squash merge turns them into one new commit.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct UnmergedWork {
    pub digest: String,
    pub files: Vec<String>,
    /// False if the commits only wait to be pushed.
    pub is_on_side_branch: bool,
}

pub(super) struct LoggedCommit {
    pub id: String,
    pub tree: String,
    pub committed: i64,
    pub author: GitPerson,
    /// A digest of the author and the time of writing. Amending, rebasing and cherry-picking keep both.
    pub stamp: String,
    pub message: String,
}

impl GitPerson {
    /// A forge often changes one of the two when it merges.
    pub fn is_same(&self, other: &GitPerson) -> bool {
        self.is_known() && (self.name == other.name || self.email == other.email)
    }

    pub fn is_known(&self) -> bool {
        !self.email.is_empty()
    }
}

impl CheckoutState {
    pub fn short_commit(&self) -> String {
        shorten_id(&self.commit)
    }

    /// True if the main branch lacked its commit.
    pub fn is_unmerged(&self) -> bool {
        self.unmerged.is_some()
    }

    /// Keeps only the first few uncommitted files that matter.
    pub fn narrow_uncommitted(&mut self, matters: impl Fn(&str) -> bool) {
        self.uncommitted.retain(|path| matters(path));
        self.uncommitted.truncate(NAMED_FILES);
        self.committed_files.iter_mut().for_each(|ids| ids.retain(|path, _| self.uncommitted.contains(path)));
    }
}

pub(super) fn shorten_id(id: &str) -> String {
    id.chars().take(SHORT_ID).collect()
}

impl GitRepository {
    /// Returns `None` before the first commit, or if git fails.
    pub fn read_checkout_state(&self) -> Option<CheckoutState> {
        let commits = self.list_commits(&[&format!("-{}", ANCESTORS + 1), "HEAD"])?;
        let (head, ancestors) = commits.split_first()?;

        let fork = self.find_fork(&head.id);
        let unmerged_ancestors = ancestors.iter().take_while(|one| fork.as_ref().is_some_and(|fork| one.id != *fork));

        let uncommitted = self.list_uncommitted_files();
        Some(CheckoutState {
            commit: head.id.clone(),
            subject: head.message.lines().next().unwrap_or_default().chars().take(100).collect(),
            edits: uncommitted.first().and_then(|_| self.digest_edits(&["HEAD"], &[])),
            committed_files: self.identify_files(&head.id, &uncommitted),
            uncommitted,
            user: self.read_user().unwrap_or_default(),
            author: head.author.clone(),
            committed: head.committed,
            tree: head.tree.clone(),
            ancestors: ancestors.iter().map(|one| shorten_id(&one.id)).collect(),
            stamps: [head].into_iter().chain(unmerged_ancestors).map(|one| one.stamp.clone()).collect(),
            unmerged: fork.and_then(|fork| self.describe_unmerged_work(&fork, &head.id, Vec::new())),
        })
    }

    /// Adds the changes of `files`, which a run has read outside the usual folders. They come first in the lists of the state,
    /// because another clone needs their names to compute the same digests.
    pub fn add_read_files(&self, state: &mut CheckoutState, files: &[String]) {
        if files.is_empty() {
            return;
        }
        let paths = Vec::from_iter(files.iter().map(String::as_str));

        let mut changed = self.list_changed_files(&[&state.commit], &paths);
        changed.extend(self.list_untracked_files(&paths));
        changed.truncate(NAMED_FILES);
        if !changed.is_empty() {
            state.edits = self.digest_edits(&[&state.commit], &changed);
            state.uncommitted.splice(..0, changed);
            state.committed_files = self.identify_files(&state.commit, &state.uncommitted);
        }

        if let Some(fork) = self.find_fork(&state.commit) {
            let mut committed = self.list_changed_files(&[&fork, &state.commit], &paths);
            committed.truncate(NAMED_FILES);
            state.unmerged = self.describe_unmerged_work(&fork, &state.commit, committed);
        }
    }

    /// The beginnings of the ids of those `files` that the commit has. `None` without files, or with too many for one command.
    pub(super) fn identify_files(&self, commit: &str, files: &[String]) -> Option<BTreeMap<String, String>> {
        if files.is_empty() || files.len() > IDENTIFIED_FILES {
            return None;
        }
        let mut command = vec!["--literal-pathspecs", "ls-tree", "-z", commit, "--"];
        command.extend(files.iter().map(String::as_str));

        let parse = |line: &str| {
            let (object, path) = line.split_once('\t')?;
            Some((path.to_owned(), shorten_id(object.rsplit(' ').next()?)))
        };
        Some(self.ask_git(&command)?.split_terminator('\0').filter_map(parse).collect_map())
    }

    /// The point at which a commit has left the main branch. `None` if that branch has the commit, or does not exist.
    fn find_fork(&self, commit: &str) -> Option<String> {
        let main = self.refs().ok()??.main?;
        self.ask_git(&["merge-base", &main, commit]).filter(|base| base != commit)
    }

    /// The first commit of the history. A shallow clone does not know it.
    pub fn read_root_commit(&self) -> Option<String> {
        let root = self.ask_git(&["rev-list", "--first-parent", "--max-parents=0", "HEAD", "--"])?;
        (!self.is_shallow()).then(|| shorten_id(&root))
    }

    /// `files` are its changed files outside the usual folders.
    fn describe_unmerged_work(&self, fork: &str, commit: &str, mut files: Vec<String>) -> Option<UnmergedWork> {
        let digest = self.digest_changes(&[fork, commit], &files)?;

        files.extend(self.list_changed_files(&[fork, commit], &WORKSPACE_PATHS));
        files.truncate(NAMED_FILES);
        Some(UnmergedWork { digest, files, is_on_side_branch: !self.is_on_main_branch() })
    }

    fn read_user(&self) -> Option<GitPerson> {
        let identity = self.ask_git(&["-c", "user.useConfigOnly=true", "var", "GIT_AUTHOR_IDENT"])?;
        let (name, rest) = identity.split_once(" <")?;
        Some(GitPerson { name: name.to_owned(), email: rest.split_once('>')?.0.to_owned() })
    }

    fn list_uncommitted_files(&self) -> Vec<String> {
        let mut files = self.list_changed_files(&["HEAD"], &WORKSPACE_PATHS);
        files.extend(self.list_untracked_files(&WORKSPACE_PATHS).into_iter().filter(|path| is_read_unasked(path)));
        files
    }

    pub(super) fn list_untracked_files(&self, paths: &[&str]) -> Vec<String> {
        let list_new = [&["--literal-pathspecs", "ls-files", "-z", "--others", "--exclude-standard", "--"], paths];
        self.ask_git(&list_new.concat()).unwrap_or_default().split_terminator('\0').map(str::to_owned).collect()
    }

    /// `--name-only` would also list the files that have only a new time.
    pub(super) fn list_changed_files(&self, commits: &[&str], paths: &[&str]) -> Vec<String> {
        let counts = self.diff_paths(&["--numstat", "-z"], commits, paths).unwrap_or_default();
        counts.split_terminator('\0').filter_map(|line| Some(line.splitn(3, '\t').nth(2)?.to_owned())).collect()
    }

    /// A digest of the added and removed lines in the usual folders and in `files`. It does not depend on the lines around them.
    pub(super) fn digest_changes(&self, selection: &[&str], files: &[String]) -> Option<String> {
        let further = files.iter().map(String::as_str).filter(|path| !is_workspace_path(path));
        let paths = Vec::from_iter(WORKSPACE_PATHS.into_iter().chain(further));
        let patch = self.diff_paths(&["-U0", "--no-prefix", "--diff-algorithm=myers"], selection, &paths)?;

        let mut lines: Vec<&str> = patch.lines().filter(|line| line.starts_with(['+', '-'])).collect();
        lines.sort_unstable();
        (!lines.is_empty()).then(|| shorten_id(&digest::sha256(lines.join("\n").as_bytes())))
    }

    /// The same without new files, because a diff does not show untracked ones.
    pub(super) fn digest_edits(&self, commits: &[&str], files: &[String]) -> Option<String> {
        self.digest_changes(&[&["--diff-filter=MDT"], commits].concat(), files)
    }

    fn diff_paths(&self, form: &[&str], commits: &[&str], paths: &[&str]) -> Option<String> {
        let diff = ["--literal-pathspecs", "diff", "--relative", "--no-color", "--no-renames", "--no-ext-diff"];
        self.ask_git(
            &[&diff[..], &["--no-textconv", "--ignore-submodules=dirty"], form, commits, &["--"], paths].concat(),
        )
    }

    /// The commits that `git log` selects with these arguments.
    pub(super) fn list_commits(&self, selection: &[&str]) -> Option<Vec<LoggedCommit>> {
        let log =
            ["--literal-pathspecs", "log", "-z", "--no-show-signature", "--format=%H%n%T%n%ct%n%at%n%an%n%ae%n%B"];
        let listed = self.ask_git(&[&log[..], selection].concat())?;
        listed.split_terminator('\0').map(parse_commit).collect()
    }

    /// The output of git without its last line end; `None` after any failure.
    pub(super) fn ask_git(&self, args: &[&str]) -> Option<String> {
        Some(to_text(self.run_git(args).ok()?.ok()?).trim_end_matches('\n').to_owned())
    }
}

/// False for notes, backups and temporary files. They matter only if another file names them, which has then changed too.
fn is_read_unasked(path: &str) -> bool {
    let is_scratch = path.contains("/.") || path.ends_with('~');
    !is_scratch
        && (path.ends_with(".yaml")
            || path.ends_with(".star")
            || path.starts_with("files/")
            || path.starts_with("modules/") && path.contains("/files/"))
}

fn parse_commit(text: &str) -> Option<LoggedCommit> {
    let [id, tree, committed, written, name, email, message] = text.splitn(7, '\n').collect::<Vec<_>>()[..] else {
        return None;
    };

    Some(LoggedCommit {
        id: id.to_owned(),
        tree: shorten_id(tree),
        committed: committed.parse().ok()?,
        author: GitPerson { name: name.to_owned(), email: email.to_owned() },
        stamp: shorten_id(&digest::sha256(format!("{written} {email}").as_bytes())),
        message: message.to_owned(),
    })
}
