//! Reads a workspace in a revision of git, from the object store. It uses the program `git`, which can read every kind
//! of store (packed, shared, partial, sha256). The working tree and the index are never changed.
//!
//! Outside `node`, only this module starts a process: data must be readable without a connection to a node, and a
//! reader of our own would get git's formats wrong. `git` gets no terminal and no prompt, takes no lock, and never
//! reads the user's text as an option.

mod bare_clone;
mod changes;
mod checkout_files;
mod checkout_state;
mod configured_programs;
mod fetch_origin;
mod fingerprint;
mod git_patch;
mod objects;
mod path_history;
mod paths;
mod remote_refs;
mod shallow_history;
mod unchanged_files;
mod work_presence;

pub use bare_clone::BareClone;
pub use changes::{GitChange, GitIndex, GitRefs};
pub use checkout_state::CheckoutState;
pub use fetch_origin::MainBranch;
pub use fingerprint::{GitEnvironment, GitFingerprint};
pub use git_patch::GitPatch;
pub use remote_refs::{GitRemoteRefs, list_remote_refs};
pub use work_presence::WorkPresence;

use crate::core::{
    CollectMap, Problem, file, file_tree::FileTree, nearest::find_nearest, own_variables::remove_private_variables,
};
use bare_clone::BareAccess;
use configured_programs::{ProgramOverrides, SAFE_OPTIONS};
use objects::GitObjectStore;
use parking_lot::Mutex;
use paths::{GitTree, GitTreeEntry};
use std::collections::{BTreeMap, HashSet};
use std::fmt;
use std::io::{Error, ErrorKind, Result as Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, OnceLock};

/// How the paths of a workspace's data and modules begin.
const WORKSPACE_PATHS: [&str; 6] = ["data/", "modules/", "templates/", "files/", "modules.yaml", "modules.lock"];

/// True if a change of this path, from the workspace, may change a node. `lib/` may also have the code of other programs.
pub fn may_concern_nodes(path: &str) -> bool {
    is_workspace_path(path) || path.starts_with("lib/") && path.ends_with(".star")
}

/// True if a path, from the workspace, belongs to its data or modules.
pub fn is_workspace_path(path: &str) -> bool {
    WORKSPACE_PATHS.iter().any(|start| path.starts_with(start))
}

/// The repository that contains a workspace.
#[derive(Clone, Debug)]
pub struct GitRepository {
    root: PathBuf,
    /// The folder of the workspace in the repository, with a slash at the end; empty for the top.
    prefix: String,
    /// False if the repository was found only through git's environment variables.
    discovered: bool,
    /// True for a submodule: every file of it may be read. Otherwise only the workspace may, since a repository can
    /// have several.
    whole: bool,
    /// The folders and files that are read, as their paths begin.
    reads: Vec<String>,
    /// Options that replace the programs named in its configuration; read once.
    programs: Arc<OnceLock<ProgramOverrides>>,
    /// Set for a bare clone that suil made.
    bare: Option<Arc<BareAccess>>,
}

/// The files of a workspace in one revision.
pub struct GitRevision {
    name: String,
    commit: String,
    paths: GitTree,
    root: PathBuf,
    /// The files that are the same on the disk, from where they are read.
    unchanged: HashSet<String>,
    objects: Mutex<GitObjectStore>,
    /// The submodules, by their paths, each in the commit that belongs to this one.
    submodules: BTreeMap<String, GitRevision>,
}

impl GitRepository {
    /// Finds the repository of the workspace at `root`.
    ///
    /// # Errors
    /// The folder is not in a repository, or `git` is not installed.
    pub fn find(root: &Path) -> Result<GitRepository, Problem> {
        let reads = WORKSPACE_PATHS.map(str::to_owned).to_vec();
        let mut found = GitRepository { reads, ..GitRepository::containing(root) };
        // Hooks of git set variables that name a repository, maybe another one. The repository around the workspace
        // comes first. One whose `.git` folder is elsewhere can only be found through the variables.
        let mut asked = found.run_git(&["rev-parse", "--show-prefix"])?;
        if asked.is_err() {
            (found.discovered, found.programs) = (false, Arc::default());
            let again = found.run_git(&["rev-parse", "--show-prefix"])?;
            asked = asked.or(again);
        }
        match asked {
            Ok(prefix) => {
                found.prefix = to_text(prefix).trim_end_matches('\n').to_owned();
                Ok(found)
            }
            Err(words) if words.contains("not a git repository") => {
                Err(Problem::new("the workspace is not in a git repository, so it has no revisions")
                    .help("`git init` creates a repository"))
            }
            Err(words) if words.contains("safe.bareRepository") => {
                Err(git_problem("the workspace is in a folder that looks like a bare git repository", &words)
                    .note("the configuration of such a folder can make git start programs, so suil does not use it")
                    .help("if you trust the repository, name it: `GIT_DIR=DIR GIT_WORK_TREE=. suil …`"))
            }
            Err(words) => Err(git_problem("cannot find the git repository of the workspace", &words)),
        }
    }

    /// The path of the workspace's folder in the repository; empty for the top.
    pub fn path_from_top(&self) -> &str {
        self.prefix.trim_end_matches('/')
    }

    /// The same repository, with access to other folders than those of a workspace. Each has a slash at the end.
    #[must_use]
    pub fn with_folders(self, folders: Vec<String>) -> GitRepository {
        GitRepository { reads: folders, ..self }
    }

    /// Opens a revision, by any name that git accepts. `A...B` is the merge base of the two; `B` is `HEAD` if it is
    /// left out.
    ///
    /// # Errors
    /// It names no commit, or the workspace is not in it.
    pub fn revision(&self, name: &str) -> Result<GitRevision, Problem> {
        let Some((one, other)) = name.split_once("...") else { return self.open(name, self.commit(name)?) };
        let other = if other.is_empty() { "HEAD" } else { other };
        let (a, b) = (self.commit(one)?, self.commit(other)?);
        let base = self.run_git(&["merge-base", &a, &b])?.map(to_text);
        let base = base.map_err(|_| Problem::new(format!("`{one}` and `{other}` have no commit in common")))?;
        let base = base.trim();
        self.open(base.get(..12).unwrap_or(base), base.to_owned())
    }

    fn open(&self, name: &str, commit: String) -> Result<GitRevision, Problem> {
        let tree = match self.prefix.trim_end_matches('/') {
            "" => format!("{commit}^{{tree}}"),
            prefix => format!("{commit}:{prefix}"),
        };
        let listed = self.run_git(&["ls-tree", "-r", "-z", "--full-tree", &tree])?;
        let listed = listed.map_err(|words| {
            let problem = Problem::new(format!("`{name}` has no folder `{}`", self.prefix.trim_end_matches('/')));
            problem.note(format!("git says: {words}")).help("the workspace is younger than this revision")
        })?;
        let mut objects = GitObjectStore::new(self.command(&["cat-file", "--batch"]));
        let paths = GitTree::read(&listed, &mut |id| objects.get(id))
            .map_err(|error| Problem::new(format!("cannot read the files of `{name}`: {error}")))?;
        let submodules = paths.submodules().filter_map(|(path, id)| Some((path.to_owned(), self.submodule(path, id)?)));
        let submodules = submodules.collect_map();
        let unchanged = unchanged_files::find_unchanged_files(self, &paths);
        let root = self.root.clone();
        Ok(GitRevision {
            name: name.to_owned(),
            commit,
            paths,
            root,
            unchanged,
            objects: Mutex::new(objects),
            submodules,
        })
    }

    /// A commit of the submodule at `path`; `None` if the submodule is not checked out or does not have that commit.
    fn submodule(&self, path: &str, id: &str) -> Option<GitRevision> {
        let found = GitRepository { whole: true, ..GitRepository::find(&self.root.join(path)).ok()? };
        // If the folder has no repository of its own, git finds the one around it.
        if !found.prefix.is_empty() || !found.discovered {
            return None;
        }
        let commit = found.commit(id).ok()?;
        found.open(id, commit).ok()
    }

    /// The id of the commit that a revision names.
    ///
    /// # Errors
    /// It names none.
    pub fn commit(&self, name: &str) -> Result<String, Problem> {
        let parse = |name: &str| -> Result<Result<String, String>, Problem> {
            let asked = self.run_git(&["rev-parse", "--verify", "--quiet", "--end-of-options", name])?;
            Ok(asked.map(|id| to_text(id).trim().to_owned()))
        };
        let is_id = name.len() >= 40 && name.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_exact = is_id || name.starts_with("refs/") && !name.contains(':');
        let asked = match name.is_empty() || name.starts_with('-') || name.contains('\0') {
            true => Err("a revision is a branch, a tag, a commit, or relative to one, such as `HEAD~1`".to_owned()),
            false if is_exact => parse(&format!("{name}^{{commit}}"))?,
            // In two steps: git takes everything after `:/words` as a part of the search text.
            false => match parse(name)? {
                Ok(id) => parse(&format!("{id}^{{commit}}"))?,
                Err(words) => Err(words),
            },
        };
        asked.map_err(|words| self.unknown_commit_problem(name, &words))
    }

    fn unknown_commit_problem(&self, name: &str, words: &str) -> Problem {
        let problem = Problem::new(format!("git cannot find the commit `{name}`"));
        let problem = match words {
            "" => problem,
            words => problem.note(words),
        };
        let ask = |args: &[&str]| self.run_git(args).ok().and_then(Result::ok).map(to_text).unwrap_or_default();
        if ask(&["rev-parse", "--is-shallow-repository"]).trim() == "true" {
            return problem
                .note("the repository is a shallow clone, without older commits")
                .help("fetch them: `git fetch --unshallow`");
        }
        let names = ask(&["for-each-ref", "--format=%(refname:short)"]);
        match find_nearest(name, names.lines().chain(["HEAD"])) {
            Some(near) if !name.contains(['~', '^', '@', ':']) => problem.help(format!("did you mean `{near}`?")),
            _ => problem.help("`git log --oneline` lists commits, `git branch --all` lists branches"),
        }
    }

    /// Returns git's stdout, or its error text if it failed.
    fn run_git(&self, args: &[&str]) -> Result<Result<Vec<u8>, String>, Problem> {
        let output = self.command(args).stdin(Stdio::null()).output().map_err(|error| git_start_problem(&error))?;
        Ok(match output.status.success() {
            true => Ok(output.stdout),
            false => Err(to_text(output.stderr).trim().trim_start_matches("fatal: ").to_owned()),
        })
    }

    fn command(&self, args: &[&str]) -> Command {
        self.build_command(self.programs(), args)
    }

    fn programs(&self) -> &ProgramOverrides {
        self.programs.get_or_init(|| self.read_programs())
    }

    fn build_command(&self, programs: &ProgramOverrides, args: &[&str]) -> Command {
        let mut command = build_git_command(&self.root, programs, args);
        if self.discovered {
            for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR"] {
                command.env_remove(name);
            }
        }
        if let Some(bare) = &self.bare {
            bare.apply(&mut command);
        }
        command
    }

    /// Reads git's configuration, which starts none of the programs in it.
    fn read_programs(&self) -> ProgramOverrides {
        let ask = |args: &[&str]| {
            let output = self.build_command(&ProgramOverrides::default(), args).stdin(Stdio::null()).output().ok();
            output.filter(|output| output.status.success()).map(|output| to_text(output.stdout))
        };
        match ask(&["config", "--list", "--show-scope", "-z"]) {
            Some(listed) => ProgramOverrides::read(&listed),
            // A git before 2.26.
            None => {
                ProgramOverrides::read_without_scopes(&ask(&["config", "--local", "--list", "-z"]).unwrap_or_default())
            }
        }
    }
}

/// `git` in a folder. It never prompts, and starts no program that the repository's configuration names.
#[allow(clippy::disallowed_methods, reason = "all commands of git start here")]
fn build_git_command(folder: &Path, programs: &ProgramOverrides, args: &[&str]) -> Command {
    let mut command = Command::new("git");
    command.arg("-C").arg(folder).args(SAFE_OPTIONS.iter().flat_map(|option| ["-c", option]));
    programs.apply(&mut command);
    command.args(args);
    for (name, value) in [
        ("LC_ALL", "C"),
        ("GIT_OPTIONAL_LOCKS", "0"),
        ("GIT_TERMINAL_PROMPT", "0"),
        // An object of a partial clone may still have to be downloaded. That must not prompt either.
        ("GIT_ASKPASS", "false"),
        ("SSH_ASKPASS", "false"),
        ("SSH_ASKPASS_REQUIRE", "force"),
    ] {
        command.env(name, value);
    }
    command.env_remove("GIT_PREFIX");
    remove_private_variables(&mut command);
    command
}

fn git_start_problem(error: &Error) -> Problem {
    match error.kind() {
        ErrorKind::NotFound => Problem::new("the program `git` is not installed").help("install git"),
        _ => Problem::new(format!("cannot start `git`: {error}")),
    }
}

fn to_text(bytes: Vec<u8>) -> String {
    String::from_utf8_lossy(&bytes).into_owned()
}

fn git_problem(what: &str, words: &str) -> Problem {
    let problem = Problem::new(what);
    words.lines().fold(problem, |problem, line| problem.note(format!("git says: {line}")))
}

impl GitRevision {
    /// The name that a person typed, or would.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The id of the commit.
    pub fn commit(&self) -> &str {
        &self.commit
    }

    fn submodule(&self, path: &str) -> Read<&GitRevision> {
        let absent = || Error::other("it is in a submodule whose commit is missing; `git submodule update` fetches it");
        self.submodules.get(path).ok_or_else(absent)
    }
}

impl FileTree for GitRevision {
    fn read(&self, path: &str) -> Read<Vec<u8>> {
        let way = self.paths.get(path)?;
        match way.entry {
            GitTreeEntry::File(_) if self.unchanged.contains(&way.path) => file::read(&self.root.join(&way.path)),
            GitTreeEntry::File(id) => self.objects.lock().get(id),
            GitTreeEntry::Submodule(_) => self.submodule(&way.path)?.read(&way.rest),
            GitTreeEntry::Folder(_) | GitTreeEntry::Link(_) => {
                Err(Error::new(ErrorKind::IsADirectory, "it is a folder"))
            }
        }
    }

    fn entries(&self, path: &str) -> Read<Vec<(String, bool)>> {
        let way = self.paths.get(path)?;
        let under = |name: &str| if way.path.is_empty() { name.to_owned() } else { format!("{}/{name}", way.path) };
        match way.entry {
            GitTreeEntry::Folder(names) => {
                Ok(names.iter().map(|name| (name.clone(), self.paths.is_folder(&under(name)))).collect())
            }
            GitTreeEntry::Submodule(_) => self.submodule(&way.path)?.entries(&way.rest),
            GitTreeEntry::File(_) | GitTreeEntry::Link(_) => {
                Err(Error::new(ErrorKind::NotADirectory, "it is not a folder"))
            }
        }
    }

    fn is_file(&self, path: &str) -> bool {
        self.paths.get(path).is_ok_and(|way| match way.entry {
            GitTreeEntry::File(_) => true,
            GitTreeEntry::Submodule(_) => self.submodule(&way.path).is_ok_and(|tree| tree.is_file(&way.rest)),
            GitTreeEntry::Folder(_) | GitTreeEntry::Link(_) => false,
        })
    }

    fn is_executable(&self, path: &str) -> bool {
        self.paths.get(path).is_ok_and(|way| match way.entry {
            GitTreeEntry::File(_) => self.paths.is_executable(&way.path),
            GitTreeEntry::Submodule(_) => self.submodule(&way.path).is_ok_and(|tree| tree.is_executable(&way.rest)),
            GitTreeEntry::Folder(_) | GitTreeEntry::Link(_) => false,
        })
    }

    fn resolve_links(&self, path: &str) -> Read<String> {
        let way = self.paths.get(path)?;
        match way.entry {
            GitTreeEntry::Submodule(_) => {
                Ok(format!("{}/{}", way.path, self.submodule(&way.path)?.resolve_links(&way.rest)?))
            }
            _ => Ok(way.path),
        }
    }

    fn display_path(&self, path: &str) -> PathBuf {
        PathBuf::from(format!("{}:{path}", self.name))
    }

    fn real_path(&self, _path: &str) -> Option<PathBuf> {
        None
    }
}

impl fmt::Debug for GitRevision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Revision({} = {})", self.name, self.commit)
    }
}
