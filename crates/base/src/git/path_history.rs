//! Finds the commits that had a path, and the commits after HEAD.

use super::bare_clone::add_login;
use super::{GitRepository, git_problem, git_start_problem, to_text};
use crate::core::Problem;
use std::collections::BTreeSet;

/// The number of removals of one path that are checked.
const REMOVALS: &str = "-64";
/// A merge is compared with each of its parents, and no branch is left out: a path may come and go on one of them.
const WHOLE_HISTORY: [&str; 3] = ["--full-history", "-m", "--date-order"];

impl GitRepository {
    /// The last commit that contains `path`: the one that is checked out, or the one before `path` was removed.
    pub fn last_commit_with(&self, path: &str) -> Result<Option<String>, Problem> {
        let Some(head) = self.refs()?.and_then(|refs| refs.head) else { return Ok(None) };
        if self.has_path(&head, path)? {
            return Ok(Some(head));
        }
        // The last commit that changed the path. An old branch that was merged later may have an older version.
        let written =
            self.log(&["-1", "--no-merges", "--diff-filter=d", "--format=%H"], &head, &[path])?.into_iter().next();
        for parent in self.log(&[REMOVALS, "--diff-filter=D", "--format=%P"], &head, &[path])? {
            let is_newest = |written| self.contains_commit(&parent, written);
            if self.has_path(&parent, path)? && written.as_deref().map_or(Ok(true), is_newest)? {
                return Ok(Some(parent));
            }
        }
        Ok(written)
    }

    /// True if any commit in the history of HEAD has `path`.
    pub fn had_path(&self, path: &str) -> bool {
        self.log(&["-1", "--format=%H"], "HEAD", &[path]).is_ok_and(|commits| !commits.is_empty())
    }

    /// The commits right before the last `count` changes of any of `paths` in the history of `commit`, the newest
    /// first.
    pub fn before_changes(&self, commit: &str, paths: &[String], count: usize) -> Result<Vec<String>, Problem> {
        let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
        self.log(&[&format!("-{count}"), "--format=%P"], commit, &paths)
    }

    /// The commits right before the last `count` ones that have deleted a file, the newest first.
    pub fn before_deletions(&self, count: usize) -> Result<Vec<String>, Problem> {
        self.log(
            &[&format!("-{count}"), "--no-merges", "--no-renames", "--diff-filter=D", "--format=%P"],
            "HEAD",
            &["."],
        )
    }

    /// The diffs of the files that match `patterns`, in `commit` and its history, if a changed line matches the regular expression.
    pub fn show_edits_with(&self, commit: &str, expression: &str, patterns: &[String]) -> Result<String, Problem> {
        let search = format!("-G{expression}");
        let mut command =
            vec!["log", "--format=", "--patch", "--unified=0", "--no-color", "--no-ext-diff", "--no-textconv"];
        command.extend([search.as_str(), commit, "--"].into_iter().chain(patterns.iter().map(String::as_str)));
        Ok(self.run_git(&command)?.map(to_text).unwrap_or_default())
    }

    /// True if `older` is `commit` or one of its ancestors.
    pub fn contains_commit(&self, commit: &str, older: &str) -> Result<bool, Problem> {
        Ok(older == commit || self.run_git(&["merge-base", "--is-ancestor", older, commit])?.is_ok())
    }

    /// The commits of local and remote branches that are descendants of `commit`, each with the name of its branch.
    pub fn newer_branch_commits(&self, commit: &str) -> Result<Vec<(String, String)>, Problem> {
        let format = "--format=%(objectname) %(refname:short)";
        let listed = self.run_git(&["for-each-ref", "--contains", commit, format, "refs/heads", "refs/remotes"])?;
        let (mut seen, mut found) = (BTreeSet::from([commit.to_owned()]), Vec::new());
        for line in listed.map(to_text).unwrap_or_default().lines() {
            let Some((id, name)) = line.split_once(' ') else { continue };
            if seen.insert(id.to_owned()) {
                found.push((id.to_owned(), name.trim().to_owned()));
            }
        }
        Ok(found)
    }

    /// True if the clone does not have the whole history.
    pub fn is_shallow(&self) -> bool {
        self.run_git(&["rev-parse", "--is-shallow-repository"])
            .is_ok_and(|answer| answer.is_ok_and(|text| text.starts_with(b"true")))
    }

    /// Fetches the history of HEAD from `address`, if the clone is shallow. `authorization` is the value of that HTTP header.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the login.
    pub fn fetch_history(&self, address: &str, authorization: &str) -> Result<(), Problem> {
        if !self.is_shallow() {
            return Ok(());
        }
        let mut command = self.command(&[
            "fetch",
            "--quiet",
            "--no-tags",
            "--unshallow",
            "--end-of-options",
            address,
            &self.commit("HEAD")?,
        ]);
        add_login(&mut command, address, &format!("Authorization: {authorization}"));
        let output = command.stdin(std::process::Stdio::null()).output().map_err(|error| git_start_problem(&error))?;
        if output.status.success() {
            Ok(())
        } else {
            Err(git_problem("cannot fetch the history", to_text(output.stderr).trim()))
        }
    }

    /// True if the commit contains `path`.
    pub fn has_path(&self, commit: &str, path: &str) -> Result<bool, Problem> {
        Ok(self.read_entry(commit, path)?.is_some())
    }

    /// True if both commits contain `path`, with the same content.
    pub fn has_same_path(&self, one: &str, other: &str, path: &str) -> Result<bool, Problem> {
        let entry = self.read_entry(one, path)?;
        Ok(entry.is_some() && entry == self.read_entry(other, path)?)
    }

    fn read_entry(&self, commit: &str, path: &str) -> Result<Option<Vec<u8>>, Problem> {
        let path = format!("{}{path}", self.prefix);
        let listed = self.run_git(&["--literal-pathspecs", "ls-tree", "--full-tree", "-z", commit, "--", &path])?;
        Ok(listed.ok().filter(|listed| !listed.is_empty()))
    }

    /// The ids that `git log` prints for changes of `paths`, the newest first, each once.
    fn log(&self, options: &[&str], commit: &str, paths: &[&str]) -> Result<Vec<String>, Problem> {
        let words = [&["--literal-pathspecs", "log"], &WHOLE_HISTORY[..], options, &[commit, "--"], paths].concat();
        let listed = self.run_git(&words)?.map(to_text).unwrap_or_default();
        let mut seen = BTreeSet::new();
        let ids = listed.split_whitespace().filter(|id| seen.insert((*id).to_owned()));
        Ok(ids.map(str::to_owned).collect())
    }
}
