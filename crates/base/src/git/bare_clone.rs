//! A bare clone of a remote repository. suil reads its commits and never runs its code.

use super::git_patch::GitPatch;
use super::{GitRepository, GitRevision, git_problem, to_text};
use crate::core::{LoggedStep, Problem, file};
use std::collections::HashSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use zeroize::Zeroizing;

/// The name of the remote repository in the clone.
const REMOTE: &str = "origin";
/// Options for transfers. A server that sends nothing for a minute counts as unreachable.
const TRANSFER: [&str; 6] = [
    "-c",
    "http.lowSpeedLimit=1",
    "-c",
    "http.lowSpeedTime=60",
    "-c",
    // The ids of missing files are known, so git need not find out what both sides have.
    "fetch.negotiationAlgorithm=noop",
];

/// How git reaches a bare clone: its folder, and the login for the server. Git gets both through its environment, so
/// that no other user of the machine sees the login.
#[derive(Clone)]
pub(super) struct BareAccess {
    folder: PathBuf,
    /// The address for which the login is valid, and the header with it.
    login: Option<(String, Zeroizing<String>)>,
}

impl std::fmt::Debug for BareAccess {
    /// Never prints the login.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "BareAccess({})", self.folder.display())
    }
}

impl BareAccess {
    pub fn apply(&self, command: &mut Command) {
        for name in ["GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR"] {
            command.env_remove(name);
        }
        command.env("GIT_DIR", &self.folder);
        if let Some((address, header)) = &self.login {
            add_login(command, address, header);
        }
    }
}

/// Makes git send this header to `address`.
pub(super) fn add_login(command: &mut Command, address: &str, header: &str) {
    command.env("GIT_CONFIG_COUNT", "1");
    command.env("GIT_CONFIG_KEY_0", format!("http.{address}.extraHeader"));
    command.env("GIT_CONFIG_VALUE_0", header);
}

/// A bare clone without the contents of files that nobody has read yet.
#[derive(Clone, Debug)]
pub struct BareClone {
    repository: GitRepository,
}

impl BareClone {
    /// Opens the clone of `address` in `folder`, and creates it if it does not exist. `authorization` is the value of
    /// the header `Authorization` for requests to the server.
    pub fn open(folder: &Path, address: &str, authorization: Option<&str>) -> Result<BareClone, Problem> {
        file::ensure_private_folder(folder)?;
        let folder = folder.canonicalize().map_err(|e| Problem::io("open", folder, &e))?;
        let login = authorization.map(|value| (address.to_owned(), Zeroizing::new(format!("Authorization: {value}"))));
        let access = BareAccess { folder: folder.clone(), login };
        let repository =
            GitRepository { discovered: false, bare: Some(Arc::new(access)), ..GitRepository::containing(&folder) };
        let clone = BareClone { repository };
        if !folder.join("config").exists() {
            clone.git(&["init", "--quiet", "--bare"], "cannot create a clone")?;
        }
        let settings = [
            ("core.repositoryFormatVersion", "1"),
            ("extensions.partialClone", REMOTE),
            ("remote.origin.promisor", "true"),
            ("remote.origin.partialCloneFilter", "blob:none"),
            ("remote.origin.url", address),
        ];
        let known = clone.repository.run_git(&["config", "--get", "remote.origin.url"])?.unwrap_or_default();
        if to_text(known).trim_end() != address {
            for (name, value) in settings {
                clone.git(&["config", name, value], "cannot configure a clone")?;
            }
        }
        Ok(clone)
    }

    /// True if the clone still exists, and was opened with this address and login.
    pub fn is_open_for(&self, address: &str, authorization: &str) -> bool {
        let login = self.repository.bare.as_ref().and_then(|access| access.login.as_ref());
        login.is_some_and(|(own, header)| {
            own == address && header.strip_prefix("Authorization: ") == Some(authorization)
        }) && self.folder().join("config").exists()
    }

    fn git(&self, args: &[&str], failure: &str) -> Result<Vec<u8>, Problem> {
        self.repository.run_git(args)?.map_err(|words| git_problem(failure, &words))
    }

    /// Fetches refs of the server: pairs of its name and the name in the clone.
    ///
    /// # Errors
    /// The server cannot be reached, refuses the login, or has no such ref.
    pub fn fetch(&self, refs: &[(&str, &str)]) -> Result<(), Problem> {
        self.fetch_refspecs(&refs.iter().map(|(from, to)| format!("+{from}:{to}")).collect::<Vec<_>>())
    }

    /// Fetches a commit by its id.
    ///
    /// # Errors
    /// The text is no id of a commit of the server, or the server cannot be reached.
    pub fn fetch_commit(&self, commit: &str) -> Result<(), Problem> {
        // GitHub names a missing commit with zeros.
        if commit.len() < 40
            || !commit.bytes().all(|byte| byte.is_ascii_hexdigit())
            || commit.bytes().all(|byte| byte == b'0')
        {
            return Err(Problem::new(format!("`{commit}` is not the id of a commit")));
        }
        self.fetch_refspecs(&[commit.to_owned()])
    }

    fn fetch_refspecs(&self, refs: &[String]) -> Result<(), Problem> {
        let options = ["fetch", "--quiet", "--no-tags", "--no-write-fetch-head", "--no-recurse-submodules"];
        let [transfer @ .., _, _] = &TRANSFER;
        let mut args: Vec<&str> = transfer.iter().copied().chain(options).collect();
        args.extend(["--filter=blob:none", REMOTE]);
        args.extend(refs.iter().map(String::as_str));
        let step = LoggedStep::start(format_args!("git fetch {}", refs.join(" ")));
        self.git(&args, "cannot fetch from the repository").map(|_| step.finish("done"))
    }

    /// Removes a ref of the clone. Its commits stay until the clone is deleted.
    pub fn forget(&self, name: &str) {
        let _ = self.repository.run_git(&["update-ref", "-d", name]);
    }

    /// The id of the commit that a ref of the clone names.
    ///
    /// # Errors
    /// There is no such ref.
    pub fn commit(&self, name: &str) -> Result<String, Problem> {
        self.repository.commit(name)
    }

    /// True if the clone has this commit.
    pub fn has_commit(&self, commit: &str) -> bool {
        // Without this option git would ask the server for it.
        let found =
            self.repository.run_git(&["rev-list", "--missing=print", "--max-count=1", "--no-walk", commit, "--"]);
        matches!(found, Ok(Ok(ids)) if to_text(ids.clone()).trim() == commit)
    }

    /// The best common ancestor of two commits.
    ///
    /// # Errors
    /// They have none.
    pub fn merge_base(&self, one: &str, other: &str) -> Result<String, Problem> {
        let found = self.git(&["merge-base", one, other], "two commits have no commit in common")?;
        Ok(to_text(found).trim().to_owned())
    }

    /// The paths whose content differs between two commits. A rename gives two paths.
    pub fn changed_paths(&self, from: &str, to: &str) -> Result<Vec<String>, Problem> {
        let compare = ["diff-tree", "-r", "-z", "--no-renames", "--name-only", from, to, "--"];
        let listed = to_text(self.git(&compare, "cannot compare two commits")?);
        Ok(listed.split('\0').filter(|path| !path.is_empty()).map(str::to_owned).collect())
    }

    /// The changes that lead from one commit to another.
    ///
    /// # Errors
    /// A commit is missing, or files cannot be downloaded.
    pub fn read_patch(&self, from: &str, to: &str) -> Result<GitPatch, Problem> {
        let compare =
            ["diff-tree", "-r", "-p", "--binary", "--full-index", "--no-renames", "--no-ext-diff", "--no-textconv"];
        self.git(&[&compare[..], &[from, to, "--"]].concat(), "cannot compare two commits").map(GitPatch)
    }

    /// The content of a file in a commit; `None` if the commit has no such file.
    pub fn read_file(&self, commit: &str, path: &str) -> Result<Option<Vec<u8>>, Problem> {
        let listed = self.git(&["ls-tree", "-z", "--full-tree", commit, "--", path], "cannot list a commit")?;
        if !to_text(listed).split_once('\t').is_some_and(|(head, _)| head.contains(" blob ")) {
            return Ok(None);
        }
        self.git(&["cat-file", "blob", &format!("{commit}:{path}")], "cannot read a file of a commit").map(Some)
    }

    /// The folder of the clone.
    pub fn folder(&self) -> &Path {
        &self.repository.root
    }

    /// Writes the files of a commit into a folder, without any filter.
    pub fn export(&self, commit: &str, folder: &Path) -> Result<(), Problem> {
        let index = folder.with_extension("index");
        file::create_private_folder(folder)?;
        for args in [&["read-tree", commit][..], &["checkout-index", "--all", "--force", "--quiet"]] {
            let mut command = self.repository.command(args);
            // Filters of the user's configuration must not run, either.
            command
                .env("GIT_WORK_TREE", folder)
                .env("GIT_INDEX_FILE", &index)
                .env("GIT_CONFIG_GLOBAL", "/dev/null")
                .env("GIT_CONFIG_NOSYSTEM", "1");
            let output = command.stdin(Stdio::null()).output().map_err(|e| super::git_start_problem(&e))?;
            if !output.status.success() {
                return Err(git_problem("cannot write the files of a commit", &to_text(output.stderr)));
            }
        }
        let _ = std::fs::remove_file(index);
        Ok(())
    }

    /// The files of a commit. Those that `is_needed` selects are downloaded together, others when they are read.
    ///
    /// # Errors
    /// The commit is missing, or files cannot be downloaded.
    pub fn revision(&self, commit: &str, is_needed: impl Fn(&str) -> bool) -> Result<GitRevision, Problem> {
        let listed = self.git(&["ls-tree", "-r", "-z", "--full-tree", commit], "cannot list a commit")?;
        let listed = to_text(listed);
        let files = listed.split('\0').filter_map(|line| line.split_once('\t'));
        let needed = files.filter(|(_, path)| is_needed(path));
        let needed: HashSet<&str> = needed.filter_map(|(head, _)| head.split(' ').nth(2)).collect();
        self.download(commit, &needed)?;
        self.repository.revision(commit)
    }

    /// Downloads the objects among `needed` that are missing.
    fn download(&self, commit: &str, needed: &HashSet<&str>) -> Result<(), Problem> {
        let list = ["rev-list", "--objects", "--no-object-names", "--missing=print", "--no-walk", commit, "--"];
        let listed = to_text(self.git(&list, "cannot list the files of a commit")?);
        let missing = listed.lines().filter_map(|line| line.strip_prefix('?'));
        let missing: String = missing.filter(|id| needed.contains(id)).map(|id| format!("{id}\n")).collect();
        if missing.is_empty() {
            return Ok(());
        }
        let options = ["fetch", "--quiet", "--no-tags", "--no-write-fetch-head", "--no-recurse-submodules"];
        let args = [&TRANSFER[..], &options, &["--filter=blob:none", "--stdin", REMOTE]].concat();
        let failed = |e: std::io::Error| Problem::new(format!("git cannot download files: {e}"));
        let mut command = self.repository.command(&args);
        let command = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        let step = LoggedStep::start(format_args!("git fetch of the files of {commit}"));
        let mut child = command.spawn().map_err(failed)?;
        if let Some(mut ask) = child.stdin.take() {
            // If git ends early, its own message explains more than the broken pipe.
            let _ = ask.write_all(missing.as_bytes());
        }
        let output = child.wait_with_output().map_err(failed)?;
        step.finish(output.status);
        match output.status.success() {
            true => Ok(()),
            false => Err(git_problem("cannot download files of the repository", &to_text(output.stderr))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_address_a_new_login_or_a_deleted_folder_needs_another_opening() {
        let room = tempfile::tempdir().expect("a folder");
        let address = "https://example.com/a.git";
        let clone = BareClone::open(&room.path().join("a.git"), address, Some("Basic a")).expect("a clone");
        assert!(clone.is_open_for(address, "Basic a"));
        assert!(!clone.is_open_for(address, "Basic b"));
        assert!(!clone.is_open_for("https://example.com/b.git", "Basic a"));
        std::fs::remove_dir_all(clone.folder()).expect("no folder");
        assert!(!clone.is_open_for(address, "Basic a"));
    }
}
