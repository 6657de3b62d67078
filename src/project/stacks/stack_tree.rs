//! Finds a tree of stacks, the name of its repository, and the changes in it.

use super::outside_changes::OutsidePaths;
use super::tree_scan::{TreeScan, TreeState, join_thread};
use super::{layer_options, orphaned_output};
use crate::project::{CliContext, settings};
use crate::ui;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Mask, Problem, Problems, ScanTime, problem::ProblemKind};
use suil_base::git::{GitChange, GitRefs, GitRepository};
use suil_terraform::graph::{self, Graph, TreeListing, watch_root_config};
use suil_terraform::layer::TreeOptions;

/// The options for the place and the name of a tree.
#[derive(clap::Args, Debug, Default)]
pub struct StackTreeArgs {
    /// Use the tree in this folder [default: the nearest folder above with stackorder.yaml, layers or .git]
    #[arg(long, value_name = "DIR")]
    pub repo_root: Option<PathBuf>,
    /// The name of the repository [default: from the remote `origin`, or else the folder]
    #[arg(long, value_name = "OWNER/NAME")]
    pub repo: Option<String>,
}

/// A tree and its graph.
pub struct StackTree {
    pub root: PathBuf,
    pub graph: Graph,
    pub cached: bool,
    /// `None` outside git.
    refs: Option<GitRefs>,
    options: TreeOptions,
}

/// The changed paths, and the base of the comparison.
pub struct ChangedPaths {
    pub changes: Vec<GitChange>,
    /// Changes outside the tree in files that it uses. Their paths begin with `../`.
    pub outside: Vec<GitChange>,
    /// The base revision; `None` if the paths come from a list.
    pub base: Option<String>,
}

impl ChangedPaths {
    /// The changes that git reports, compared with `base`.
    pub fn compared(changes: Vec<GitChange>, base: String) -> ChangedPaths {
        ChangedPaths { changes, outside: Vec::new(), base: Some(base) }
    }

    /// Changes from a list.
    pub fn listed(changes: Vec<GitChange>) -> ChangedPaths {
        ChangedPaths { changes, outside: Vec::new(), base: None }
    }

    pub fn paths(&self) -> Vec<String> {
        self.outside.iter().chain(&self.changes).map(|change| change.path.clone()).collect()
    }

    /// Adds the changes outside the tree in files that `graph` uses, and converts the paths of a list to those of the
    /// tree.
    fn add_outside(&mut self, root: &Path, graph: &Graph) -> Result<(), Problem> {
        let outside = OutsidePaths::find(root, graph);
        if let Some(base) = &self.base {
            self.outside = outside.map(|outside| outside.compare(root, base)).transpose()?.unwrap_or_default();
            return Ok(());
        }
        for mut change in std::mem::take(&mut self.changes) {
            if let Some(path) = outside.as_ref().and_then(|outside| outside.select(&change.path)) {
                self.outside.push(GitChange { path, gone: change.gone });
                // The tree may contain a path with the same name.
                if !is_in_tree(root, &change.path) {
                    continue;
                }
            }
            change.path = to_tree_path(root, &change.path).to_owned();
            self.changes.push(change);
        }
        Ok(())
    }
}

/// The options for changed paths.
#[derive(clap::Args, Debug, Default)]
pub struct ChangedPathsArgs {
    /// Compare with the merge base of this revision and HEAD [default: the main branch]
    #[arg(long, value_name = "REV")]
    pub base: Option<String>,
    /// Read the changed paths from a file, or from stdin (`-`): lines of `git diff --no-renames --name-only`
    #[arg(long, value_name = "FILE", conflicts_with = "base")]
    pub changed_from: Option<PathBuf>,
}

/// Opens the tree, and finds the changes if `since` is given.
///
/// # Errors
/// The folder does not exist, git cannot compare, or the configuration has problems; all of them are returned.
pub fn open(
    args: &StackTreeArgs,
    since: Option<&ChangedPathsArgs>,
    context: &CliContext,
) -> Result<(StackTree, Option<ChangedPaths>), Problems> {
    let scan_time = ScanTime::now();
    let options = layer_options::read(false)?;
    let root = super::tree_root::find_root(args.repo_root.as_deref(), context)?;
    let environment = settings::read_git_environment();
    let asking = TreeScan { root: &root, options: &options, since, environment: &environment };
    let (parts, before) = std::thread::scope(|scope| {
        let before = scope.spawn(|| graph::read_cached_graph(&root));
        (asking.run(), join_thread(before))
    });
    let TreeState { listing, digest, refs, name, mut changes, told } = parts?;
    let begun = graph::ScanStart { scan_time, before: before?, digest };
    let opened = graph::scan_listing(&root, &choose_repo_name(args, &root, name), &options, &listing, begun)?;
    let mut graph = opened.graph;
    graph.sha = refs.as_ref().and_then(|refs| refs.head.clone());
    if let Some(changes) = changes.as_mut() {
        changes.add_outside(&root, &graph)?;
        let is_configured_anew = changes.changes.iter().any(|change| change.path == graph::ROOT_FILE);
        if let Some(base) = changes.base.as_ref().filter(|_| is_configured_anew && graph.sha.is_some()) {
            watch_root_config(&mut graph, &root, base, &options);
        }
    }
    let gone = find_deleted_layer_keys(&root, &graph, &listing)?;
    if !gone.is_empty() {
        graph::orphaned_output::remove_stacks(&mut graph, &gone);
    }
    if let Some(told) = told {
        graph::write_git_cache(&root, &options, told, (listing, opened.digest), scan_time);
    }
    Ok((StackTree { root, graph, cached: opened.cached, refs, options }, changes))
}

/// The keys of deleted layers of which only an output folder is left.
fn find_deleted_layer_keys(root: &Path, graph: &Graph, listing: &TreeListing) -> Result<BTreeSet<String>, Problem> {
    let bare = graph::orphaned_output::find_orphaned_layers(graph, listing);
    let folders: Vec<String> = bare.iter().map(|(_, folder)| folder.clone()).collect();
    let gone = orphaned_output::find_deleted_layers(root, &folders)?;
    Ok(bare.into_iter().filter(|(_, folder)| gone.contains(folder)).map(|(key, _)| key).collect())
}

/// The root of the tree and the name of the repository, without a scan.
///
/// # Errors
/// There is no tree.
pub fn find_root_and_repo(args: &StackTreeArgs, context: &CliContext) -> Result<(PathBuf, String), Problems> {
    let root = super::tree_root::find_root(args.repo_root.as_deref(), context)?;
    let name = find_repo_name(args, &root, &GitRepository::containing(&root));
    Ok((root, name))
}

/// True if the first part of a path exists in the tree.
fn is_in_tree(root: &Path, path: &str) -> bool {
    root.join(path.split('/').next().unwrap_or(path)).exists()
}

/// Converts a listed path to one of the tree: git's paths are relative to the top of the repository, of which the tree
/// may be a subfolder.
fn to_tree_path<'a>(root: &Path, path: &'a str) -> &'a str {
    if is_in_tree(root, path) {
        return path;
    }
    let mut folders = path.match_indices('/').filter_map(|(at, _)| Some((path.get(..at)?, path.get(at + 1..)?)));
    folders.find(|(above, _)| root.ends_with(above)).map_or(path, |(_, below)| below)
}

/// Finds the name of the repository.
pub fn find_repo_name(args: &StackTreeArgs, root: &Path, git: &GitRepository) -> String {
    let remote = || git.remote_url().and_then(|address| graph::stack_key::parse_repository(&address));
    choose_repo_name(args, root, if args.repo.is_some() { None } else { remote() })
}

/// The same, if the name in the remote is already known.
fn choose_repo_name(args: &StackTreeArgs, root: &Path, remote: Option<String>) -> String {
    let folder = || {
        let real = root.canonicalize().unwrap_or_else(|_| root.to_owned());
        real.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_else(|| "local".to_owned())
    };
    args.repo.clone().or(remote).unwrap_or_else(folder)
}

/// The stack for an argument. A folder may be relative to the current folder, which is tried first, or to the root.
pub fn resolve_stack_key(root: &Path, graph: &Graph, word: &str) -> String {
    let (path, instance) = graph::stack_key::split_key(word);
    let seen = || {
        let here = layer_options::find_current_folder().ok()?.join(path).canonicalize().ok()?;
        let below = here.strip_prefix(root.canonicalize().ok()?).ok()?.to_str()?.to_owned();
        (!below.is_empty()).then_some(graph::stack_key::format_key(&below, instance))
    };
    let known = |name: &str| graph::find_stack(graph, name).is_ok();
    if word.is_empty() {
        return String::new();
    }
    seen().filter(|name| known(name) || !known(word)).unwrap_or_else(|| word.to_owned())
}

impl StackTree {
    /// The holders of the locks of this tree's stacks, by key; empty without a store. If this user cannot read the
    /// store, prints a warning.
    pub fn lock_holders(&self, context: &CliContext) -> Result<HashMap<String, graph::StackLockHolder>, Problems> {
        let place = StackTreeArgs { repo_root: Some(self.root.clone()), repo: Some(self.graph.repo.clone()) };
        let store_view = match super::tree_root::try_open_existing_store(&place, context)? {
            Ok(None) => return Ok(HashMap::new()),
            Ok(Some(store_view)) => store_view,
            Err(closed) => {
                let warning = closed.note("the holders of locks are not shown").kind(ProblemKind::Warning);
                ui::print_warnings(&[warning], &Mask::new());
                return Ok(HashMap::new());
            }
        };
        let locks = store_view
            .store
            .locks()?
            .into_iter()
            .filter(|lock| graph::stack_key::is_same_repository(&lock.repo, &self.graph.repo));
        Ok(locks.map(|lock| (lock.stack, graph::StackLockHolder { run: lock.run, pr: 0, who: lock.who })).collect())
    }

    /// As [`resolve_stack_key`].
    pub fn resolve_stack(&self, word: &str) -> String {
        resolve_stack_key(&self.root, &self.graph, word)
    }

    /// The former folder of a removed stack, as far as its key shows.
    pub fn removed_folder(&self, removed: &graph::RemovedStack) -> String {
        let layers = format!("{}/{}/{}", removed.path, self.options.layers.display(), removed.instance);
        let of_layers = self.graph.stacks.iter().any(|stack| stack.layer.is_some() && stack.path == removed.path);
        if of_layers { layers } else { removed.path.clone() }
    }

    /// The stacks of the old revision that this tree no longer has. Each tells whether its code still exists, and which
    /// stacks use its state.
    ///
    /// # Errors
    /// The code of such a stack exists and cannot be read, so it is unknown whether it is still a stack.
    pub fn removed_stacks(&self, changes: &ChangedPaths) -> Result<Vec<graph::RemovedStack>, Problems> {
        let mut removed = self.find_removed_stacks(changes);
        let mut problems = Problems::new();
        for stack in &removed {
            let Some(warning) = self.graph.find_syntax_error(&stack.path) else { continue };
            for problem in ui::graph::to_problems(std::slice::from_ref(warning), &self.root) {
                let problem = problem.note(format!("`{}` was a stack before this change", stack.key));
                problems.push(Problem { kind: ProblemKind::Failed, ..problem });
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        graph::record_state_users(&mut removed, &self.graph, &self.root, &self.options);
        Ok(removed)
    }

    fn find_removed_stacks(&self, changes: &ChangedPaths) -> Vec<graph::RemovedStack> {
        let Some(base) = &changes.base else { return Vec::new() };
        if !graph::may_remove_stacks(&changes.changes, &self.graph)
            || self.refs.as_ref().is_none_or(|refs| refs.head.is_none())
        {
            return Vec::new();
        }
        let revision = GitRepository::find(&self.root).and_then(|git| git.revision(&format!("{base}...HEAD")));
        let Ok(old) = revision.map(Arc::new) else { return Vec::new() };
        let render_context =
            Arc::new(graph::create_keyless_context(&self.root, &self.options).of_revision(old.clone()));

        // This is no error, because the change may be the repair of that configuration.
        graph::find_removed_stacks(&*old, &render_context, &self.root, &self.graph, &changes.changes).unwrap_or_else(
            |problems| {
                let what = format!(
                    "suil cannot tell which stacks were removed, because the configuration in {base} is invalid"
                );
                let warning =
                    problems.into_iter().fold(Problem::warning(what), |warning, problem| warning.note(problem.what));
                ui::print_warnings(&[warning.help("check by hand whether this change removes a stack")], &Mask::new());
                Vec::new()
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_from_the_top_of_the_repository_is_one_of_the_tree() {
        let room = tempfile::tempdir().expect("a folder");
        let root = room.path().join("deploy/stacks-of-ours");
        std::fs::create_dir_all(root.join("stacks")).expect("a folder");
        for (path, want) in [
            ("deploy/stacks-of-ours/stacks/a/main.tf", "stacks/a/main.tf"),
            ("stacks-of-ours/stacks/a/main.tf", "stacks/a/main.tf"),
            ("stacks/a/main.tf", "stacks/a/main.tf"),
            ("other/stacks/a/main.tf", "other/stacks/a/main.tf"),
            ("deploy/other/main.tf", "deploy/other/main.tf"),
            ("main.tf", "main.tf"),
        ] {
            assert_eq!(to_tree_path(&root, path), want);
        }
    }
}
