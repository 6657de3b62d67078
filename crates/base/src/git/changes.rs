//! Lists the changes since a revision, those of the working tree included.

use super::{GitRepository, git_problem, to_text};
use crate::core::{Problem, Result};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, HashSet};
use std::io::{Read, Write};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;

/// A changed path, relative to the folder that was asked about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct GitChange {
    pub path: String,
    /// The file no longer exists.
    pub gone: bool,
}

/// The refs of a repository that matter here.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct GitRefs {
    /// The commit that is checked out; `None` before the first one.
    pub head: Option<String>,
    /// The default base of a comparison: the branch that the origin has checked out, else `main` or
    /// `master`, of the origin first.
    pub main: Option<String>,
}

/// The content of git's index.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct GitIndex {
    pub files: HashSet<String>,
    pub submodules: HashSet<String>,
}

impl GitIndex {
    /// Reads `<mode> <id> <stage>\t<path>\0…`.
    fn read(listed: &str) -> GitIndex {
        let mut tracked = GitIndex::default();
        for line in listed.split('\0') {
            let Some((head, path)) = line.split_once('\t') else { continue };
            match head.starts_with("160000 ") {
                true => tracked.submodules.insert(path.to_owned()),
                false => tracked.files.insert(path.to_owned()),
            };
        }
        tracked
    }

    /// True for a file that git does not track and that belongs to no submodule.
    pub fn is_untracked(&self, path: &str) -> bool {
        let module = |path: &str| self.submodules.contains(path);
        let within = || path.match_indices('/').any(|(at, _)| path.get(..at).is_some_and(module));
        !self.files.contains(path) && (self.submodules.is_empty() || !module(path) && !within())
    }
}

/// The refs that may be the main branch, the best first.
const MAIN: [&str; 5] = [
    "refs/remotes/origin/HEAD",
    "refs/remotes/origin/main",
    "refs/remotes/origin/master",
    "refs/heads/main",
    "refs/heads/master",
];

impl GitRepository {
    /// The repository around `folder`, which need not be a workspace. The first question shows if there is one.
    pub fn containing(folder: &Path) -> GitRepository {
        GitRepository {
            root: folder.to_owned(),
            prefix: String::new(),
            discovered: true,
            whole: false,
            reads: Vec::new(),
            programs: Arc::default(),
            bare: None,
        }
    }

    /// Reads the refs; `None` if there is no repository.
    pub fn refs(&self) -> Result<Option<GitRefs>, Problem> {
        let words = match self.run_git(&["show-ref", "--head", "HEAD", "main", "master"])? {
            Ok(bytes) => to_text(bytes),
            Err(words) if words.is_empty() => String::new(),
            Err(_) => return Ok(None),
        };
        let pairs: Vec<(&str, &str)> = words.lines().filter_map(|line| line.split_once(' ')).collect();
        let known = |name: &str| pairs.iter().any(|(_, own)| *own == name);
        let head = pairs.iter().find(|(_, name)| *name == "HEAD").map(|(id, _)| (*id).to_owned());
        let main = MAIN.into_iter().find(|name| known(name));
        let short = |name: &str| name.trim_start_matches("refs/remotes/").trim_start_matches("refs/heads/").to_owned();
        Ok(Some(GitRefs { head, main: main.map(short) }))
    }

    /// The tracked files that differ from the merge base of `base` and `HEAD`. A rename gives two paths.
    ///
    /// # Errors
    /// `base` is not a commit, or git cannot compare.
    pub fn changes(&self, base: &str) -> Result<Vec<GitChange>, Problem> {
        self.changes_among(base, &[])
    }

    /// The same for some paths, which are taken literally. An empty list means all paths.
    ///
    /// # Errors
    /// `base` is not a commit, or git cannot compare.
    pub fn changes_among(&self, base: &str, paths: &[&str]) -> Result<Vec<GitChange>, Problem> {
        let no_option = !base.is_empty() && !base.starts_with('-') && !base.contains(['\0', '\n']);
        let compare =
            ["--literal-pathspecs", "diff", "--name-status", "-z", "--no-renames", "--no-ext-diff", "--no-textconv"];
        // In a submodule, git would start programs of the submodule's configuration, so suil compares submodules
        // itself.
        let args =
            [&compare[..], &["--relative", "--ignore-submodules=dirty", "--merge-base", base, "--"], paths].concat();
        let said_instead = match no_option {
            true => match self.run_git(&args)? {
                Ok(bytes) => {
                    let mut changes = parse_changes(&to_text(bytes));
                    let known: HashSet<String> = changes.iter().map(|change| change.path.clone()).collect();
                    let wanted =
                        |path: &String| !known.contains(path) && (paths.is_empty() || paths.contains(&path.as_str()));
                    let modified = self.modified_submodules()?.into_iter().filter(wanted);
                    changes.extend(modified.map(|path| GitChange { path, gone: false }));
                    return Ok(changes);
                }
                Err(words) => words,
            },
            false => String::new(),
        };
        // Git's own message would be about ranges and merge bases. An unknown `base` gets a message that names it.
        self.commit(base)?;
        Err(match said_instead.contains("no merge base") {
            true => Problem::new(format!("`{base}` and `HEAD` have no commit in common"))
                .help("use another revision with `--base`, or pass the paths with `--changed-from`"),
            false => git_problem(&format!("git cannot compare with `{base}`"), &said_instead),
        })
    }

    /// The changes of the whole repository since the merge base of `base` and `HEAD`, and the new files at or below
    /// `paths`. `paths` are relative to the folder that was asked about, the result to the top of the repository.
    ///
    /// # Errors
    /// `base` is not a commit, or git cannot compare.
    pub fn changes_from_top(&self, base: &str, paths: &[&str]) -> Result<Vec<GitChange>, Problem> {
        let has_head = self.refs()?.is_some_and(|refs| refs.head.is_some());
        let mut changes = Vec::new();
        if has_head {
            let commit = self.commit(base)?;
            let compare = ["-c", "diff.relative=false", "diff", "--name-status", "-z", "--no-renames", "--no-ext-diff"];
            let more = ["--no-textconv", "--ignore-submodules=dirty", "--merge-base", &commit, "--"];
            let compared = self.run_git(&[&compare[..], &more].concat())?;
            let compared =
                compared.map_err(|words| git_problem(&format!("git cannot compare with `{base}`"), &words))?;
            changes = parse_changes(&to_text(compared));
        }
        // Before the first commit everything is new.
        let known = if has_head { "--others" } else { "--cached" };
        let list =
            ["--literal-pathspecs", "ls-files", "--full-name", "-z", "--others", known, "--exclude-standard", "--"];
        let there: Vec<&str> = paths.iter().copied().filter(|path| self.root.join(path).exists()).collect();
        if !there.is_empty() {
            let listed = self.run_git(&[&list[..], &there].concat())?;
            let listed = listed.map_err(|words| git_problem("git cannot list new files", &words))?;
            let new = to_text(listed);
            let new = new.split('\0').filter(|path| !path.is_empty());
            changes.extend(new.map(|path| GitChange { path: path.to_owned(), gone: false }));
        }
        Ok(changes)
    }

    /// The submodules in which a tracked file was modified.
    fn modified_submodules(&self) -> Result<Vec<String>, Problem> {
        if !self.root.ancestors().any(|folder| folder.join(".gitmodules").exists()) {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for path in self.tracked()?.submodules {
            let folder = self.root.join(&path);
            // A symlink could lead back to this folder.
            let is_present = folder.symlink_metadata().is_ok_and(|meta| meta.is_dir()) && folder.join(".git").exists();
            if is_present && GitRepository::find(&folder).is_ok_and(|own| own.prefix.is_empty() && own.is_modified()) {
                found.push(path);
            }
        }
        found.sort();
        Ok(found)
    }

    fn is_modified(&self) -> bool {
        let status = ["status", "--porcelain", "--untracked-files=no", "--ignore-submodules=dirty"];
        matches!(self.run_git(&status), Ok(Ok(changes)) if !changes.is_empty())
            || self.modified_submodules().is_ok_and(|modified| !modified.is_empty())
    }

    /// The files among `untracked` that git does not ignore.
    pub fn unignored<'a>(&self, untracked: impl Iterator<Item = &'a str>) -> Result<Vec<GitChange>, Problem> {
        let new: BTreeSet<&str> = untracked.collect();
        if new.is_empty() {
            return Ok(Vec::new());
        }
        let ignored = self.ignored(&new)?;
        let kept = new.into_iter().filter(|path| !ignored.contains(*path));
        Ok(kept.map(|path| GitChange { path: path.to_owned(), gone: false }).collect())
    }

    /// Reads the list of tracked files.
    pub fn tracked(&self) -> Result<GitIndex, Problem> {
        let listed = self.run_git(&["ls-files", "--stage", "-z"])?;
        let listed = listed.map_err(|words| git_problem("git cannot list the tracked files", &words))?;
        Ok(GitIndex::read(&to_text(listed)))
    }

    /// Returns the paths that git ignores.
    pub fn ignored(&self, paths: &BTreeSet<&str>) -> Result<HashSet<String>, Problem> {
        let failed = |e: std::io::Error| Problem::new(format!("git cannot list the ignored files: {e}"));
        let mut command = self.command(&["check-ignore", "-z", "--stdin"]);
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = command.spawn().map_err(failed)?;
        let (ask, answer) = (child.stdin.take(), child.stdout.take());
        let mut out = Vec::new();
        let asked: String = paths.iter().flat_map(|path| [*path, "\0"]).collect();
        if let (Some(mut ask), Some(mut answer)) = (ask, answer) {
            std::thread::scope(|scope| {
                // If git ends early, its own message explains more than the broken pipe.
                scope.spawn(move || ask.write_all(asked.as_bytes()));
                answer.read_to_end(&mut out)
            })
            .map_err(failed)?;
        }
        child.wait().map_err(failed)?;
        Ok(to_text(out).split('\0').filter(|path| !path.is_empty()).map(str::to_owned).collect())
    }
}

/// Reads `M\0path\0D\0path\0`.
fn parse_changes(text: &str) -> Vec<GitChange> {
    let mut words = text.split('\0');
    let mut found = Vec::new();
    while let (Some(status), Some(path)) = (words.next().filter(|word| !word.is_empty()), words.next()) {
        found.push(GitChange { path: path.to_owned(), gone: status == "D" });
    }
    found
}
