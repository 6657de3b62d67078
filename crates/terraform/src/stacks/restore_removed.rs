//! Restores the code of removed stacks whose state still exists, so that they can be destroyed. It is taken from the
//! last commit that contains it, and written to a temporary copy of the tree. Layers are rendered there when they are
//! planned.

use super::terraform_session::APPLY;
use super::terraform_stack::RemovedSource;
use super::tree_overlay::{self, TreeOverlay};
use super::{StackEnvironment, TerraformStack};
use crate::driver::terraform_command::is_any_running;
use crate::graph::{
    self, Edge, EdgeKind, Graph, Stack, StateUserQuery, StateUsers, Vertex, VertexKind, WarningCode, stack_key,
};
use crate::layer::{RenderContext, StackLayer};
use crate::store::{KnownStack, StackPhase, Store};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::file::normalize_path;
use suil_base::core::{
    OrderBy, Problem, Problems, Result,
    file_lock::FileLock,
    file_tree::{FileTree, note_revision},
    folder_lock,
    problem::ProblemKind,
};
use suil_base::git::{GitRepository, GitRevision};

/// The largest number of changes that are searched for one stack.
const CHANGES: usize = 16;
/// The folder for temporary copies, below [`StackEnvironment::work_folder`].
const PICTURES: &str = "removed";
/// A symlink in a copy to the output files of the programs that run in it.
pub const LOGS: &str = ".suil-logs";
/// A symlink in a copy to the copied folder, which is the top of the repository.
const SOURCE: &str = ".suil-source";

/// Removed stacks that are ready to be destroyed. Their restored code is removed when this value is dropped, unless a
/// program is still running there.
pub struct RestoredStacks {
    /// The graph of the tree together with the removed stacks.
    pub graph: Graph,
    /// Other removed stacks that depend on one of these; sorted.
    pub dependents: Vec<String>,
    units: BTreeMap<String, TerraformStack>,
    root: PathBuf,
    pictures: Vec<(PathBuf, FileLock)>,
}

impl RestoredStacks {
    /// The inputs of a removed stack; `None` for a stack of the tree.
    pub fn unit(&self, key: &str) -> Option<&TerraformStack> {
        self.units.get(key)
    }
}

impl Drop for RestoredStacks {
    fn drop(&mut self) {
        for (top, _hold) in self.pictures.drain(..) {
            remove_idle_overlay(&self.root, &top);
        }
    }
}

/// Removes the copies of killed runs, except those in which a program is still running.
pub fn remove_abandoned_overlays(environment: &StackEnvironment) {
    let all = environment.work_folder().join(PICTURES);
    if all.is_dir() {
        for (top, _hold) in folder_lock::lock_abandoned_folders(&all).unwrap_or_default() {
            remove_idle_overlay(&environment.root, &top);
        }
    }
}

/// Removes a copy, unless Terraform is still running there, since it needs the path to its state.
fn remove_idle_overlay(root: &Path, top: &Path) {
    if !is_any_running(&top.join(LOGS), APPLY) {
        // Up to version 0.1, suil copied only the tree, without this symlink.
        let source = std::fs::read_link(top.join(SOURCE)).unwrap_or_else(|_| root.to_owned());
        tree_overlay::remove_overlay(&source, top);
    }
}

/// The stacks that were removed from the tree, except those that were destroyed after their last apply.
pub fn list_removed(store: &dyn Store, repo: &str) -> Result<Vec<KnownStack>, Problem> {
    let mut found = Vec::new();
    for seen in store.known_stacks(repo)?.into_iter().filter(|seen| seen.removed.is_some()) {
        let last = |phase| store.last_outcome(repo, &seen.key, phase);
        let destroyed =
            last(StackPhase::Destroy)?.filter(|outcome| outcome.error.is_none()).map(|outcome| outcome.ended);
        let applied = last(StackPhase::Apply)?.map(|outcome| outcome.ended);
        if destroyed.is_none_or(|destroyed| applied.is_some_and(|applied| applied > destroyed)) {
            found.push(seen);
        }
    }
    Ok(found)
}

/// The last commit with the folder of a stack: for a layer its own folder, otherwise that of the code.
pub fn find_last_commit(
    environment: &StackEnvironment,
    git: &GitRepository,
    key: &str,
) -> Result<Option<String>, Problem> {
    let (path, instance) = stack_key::split_key(key);
    if !instance.is_empty()
        && let Some(commit) = git.last_commit_with(&layer_folder(environment, path, instance))?
    {
        return Ok(Some(commit));
    }
    git.last_commit_with(path)
}

/// The last commit with the folder of a stack, and those before the last changes of its possible parts.
pub(super) fn list_last_commits(
    environment: &StackEnvironment,
    git: &GitRepository,
    key: &str,
) -> Result<Vec<String>, Problem> {
    let Some(last) = find_last_commit(environment, git, key)? else { return Ok(Vec::new()) };
    let earlier = git.before_changes(&last, &list_parts(environment, key), CHANGES)?;
    Ok([last].into_iter().chain(earlier).collect())
}

/// The possible parts of a stack, as paths relative to the root.
fn list_parts(environment: &StackEnvironment, key: &str) -> Vec<String> {
    let (path, instance) = stack_key::split_key(key);
    let environments = environment.layers.options.environments.display().to_string();
    [path.to_owned(), layer_folder(environment, path, instance), environments, "stackorder.yaml".to_owned()].into()
}

/// The top of the repository in which the tree at `root` has this path.
fn find_top(root: &Path, path: &str) -> PathBuf {
    if path.is_empty() {
        return root.to_owned();
    }
    // With a symlink in it, `root` does not show the folders above the tree.
    let real = root.canonicalize().unwrap_or_else(|_| root.to_owned());
    real.ancestors().nth(path.split('/').count()).unwrap_or(root).to_owned()
}

/// The folder with only the code of one stack, as far as its key shows: for a layer its own folder.
pub fn to_code_folder(environment: &StackEnvironment, key: &str) -> String {
    match stack_key::split_key(key) {
        (path, "") => path.to_owned(),
        (path, instance) => layer_folder(environment, path, instance),
    }
}

/// The folder of a layer, relative to the root.
fn layer_folder(environment: &StackEnvironment, stack: &str, layer: &str) -> String {
    format!("{stack}/{}/{layer}", environment.layers.options.layers.display())
}

/// Restores the code of removed stacks. `others` are not restored; `places` has the known places of the states.
///
/// # Errors
/// The tree is not in a git repository, or no commit contains the code of a stack; all problems together.
pub fn restore_removed(
    environment: &StackEnvironment,
    graph: &Graph,
    keys: &[String],
    others: &[String],
    places: &[(String, Option<String>)],
) -> Result<RestoredStacks> {
    remove_abandoned_overlays(environment);
    let git = GitRepository::find(&environment.root)
        .map_err(|problem| problem.note("the code of a removed stack is restored from a commit"))?;
    let mut history = StackHistory { environment, git, places, known: BTreeMap::new() };
    let (mut commits, mut problems) = (BTreeMap::<String, Vec<&str>>::new(), Problems::new());
    for key in keys {
        match history.find(key) {
            Ok(commit) => commits.entry(commit).or_default().push(key),
            Err(more) => problems.extend(more),
        }
    }
    if !problems.is_empty() {
        return Err(problems);
    }
    let dependents = others.iter().filter(|other| history.depends(other, keys)).cloned().collect();
    let (root, pictures) = (environment.root.clone(), Vec::new());
    let mut restored = RestoredStacks { graph: graph.clone(), dependents, units: BTreeMap::new(), root, pictures };
    for (commit, keys) in commits {
        if let Some(Ok(known)) = history.known.get(&commit)
            && let Err(more) = restored.add(environment, &history.git, known, &keys)
        {
            problems.extend(more);
        }
    }
    restored.graph.stacks.order_by(|a, b| a.key.cmp(&b.key));
    if problems.is_empty() { Ok(restored) } else { Err(problems) }
}

/// The commits that have been read.
struct StackHistory<'a> {
    environment: &'a StackEnvironment,
    git: GitRepository,
    places: &'a [(String, Option<String>)],
    known: BTreeMap<String, Result<RevisionGraph>>,
}

/// The tree in an earlier commit.
struct RevisionGraph {
    revision: Arc<GitRevision>,
    graph: Graph,
    /// Reads its layers without decrypting anything.
    context: Arc<RenderContext>,
}

impl StackHistory<'_> {
    /// The last commit with a stack and all its parts, or else the last one with the stack.
    fn find(&mut self, key: &str) -> Result<String> {
        let Some(last) = find_last_commit(self.environment, &self.git, key)? else {
            let help =
                "fetch the older history (`git fetch --unshallow`), or restore the code and destroy the stack there";
            let problem = Problem::new(format!("no commit has the code of removed stack `{key}`"));
            return Err(problem.kind(ProblemKind::Refused).help(help).into());
        };
        let mut partly = None;
        let mut parts = list_parts(self.environment, key);
        match self.check_commit(&last, key) {
            StackCompleteness::Whole => return Ok(last),
            StackCompleteness::Partly(modules) => {
                parts.extend(modules);
                partly = Some(last.clone());
            }
            StackCompleteness::None => {}
        }
        // Other parts were removed before it: its base, its environment, a module, or the setting that includes it.
        for commit in self.git.before_changes(&last, &parts, CHANGES)? {
            match self.check_commit(&commit, key) {
                StackCompleteness::Whole => return Ok(commit),
                StackCompleteness::Partly(_) => drop(partly.get_or_insert(commit)),
                StackCompleteness::None => {}
            }
        }
        if let Some(partly) = partly {
            return Ok(partly);
        }
        if let Some(Err(problems)) = self.known.get(&last) {
            return Err(problems.clone());
        }
        let short = last.get(..12).unwrap_or(&last);
        Err(Problem::new(format!("the code of removed stack `{key}` cannot be restored"))
            .note(format!(
                "suil looked for it in commit {short}, the last one that has its folder, and in earlier commits"
            ))
            .help("restore the code, and destroy the stack there")
            .kind(ProblemKind::Refused)
            .into())
    }

    /// True if a removed stack depends on one of `keys`, directly or indirectly. A stack that cannot be restored has no
    /// dependencies.
    fn depends(&mut self, key: &str, keys: &[String]) -> bool {
        let Ok(commit) = self.find(key) else { return false };
        let Some(Ok(known)) = self.known.get(&commit) else { return false };
        let (mut seen, mut open) = (BTreeSet::from([key]), vec![key]);
        while let Some(at) = open.pop() {
            let edges = known.graph.edges.iter().chain(&known.graph.unordered_reads);
            let edges = edges.filter(|edge| edge.kind.orders() && edge.from.key == at);
            for to in edges.map(|edge| edge.to.key.as_str()) {
                if keys.iter().any(|key| key == to) {
                    return true;
                }
                open.extend(seen.insert(to).then_some(to));
            }
        }
        false
    }

    fn check_commit(&mut self, commit: &str, key: &str) -> StackCompleteness {
        let (environment, git, places) = (self.environment, &self.git, self.places);
        let read = || RevisionGraph::read(environment, git, commit, places);
        let known = self.known.entry(commit.to_owned()).or_insert_with(read);
        known.as_ref().map_or(StackCompleteness::None, |known| known.check_stack(environment, key))
    }
}

/// How complete a stack is in a commit.
enum StackCompleteness {
    Whole,
    /// It cannot be rendered, or these modules are missing (relative to the root).
    Partly(Vec<String>),
    None,
}

impl RevisionGraph {
    fn read(
        environment: &StackEnvironment,
        git: &GitRepository,
        commit: &str,
        places: &[(String, Option<String>)],
    ) -> Result<RevisionGraph> {
        // Problems show the short name.
        let revision = Arc::new(git.revision(commit.get(..12).unwrap_or(commit))?);
        let options = &environment.layers.options;
        let tree: Arc<dyn FileTree> = revision.clone();
        let outer = &environment.backend_config;
        let graph = graph::scan_revision(&tree, &environment.repo, &environment.root, options, outer);
        let mut graph = graph.map_err(|problems| note_revision(problems, revision.name()))?;
        // The dependencies of a stack may have been removed in an earlier commit than the stack itself.
        let (repo, root) = (environment.repo.as_str(), environment.root.as_path());
        let query = StateUserQuery { repo, root, options, backend_config: outer, removed: places };
        for (from, to, at) in StateUsers::of_revision(&query, &tree)?.find_readers() {
            let node = |key: &str| Vertex { kind: VertexKind::Stack, key: key.to_owned() };
            let (from, to, at) = (node(from), node(to), at.cloned());
            if !graph.edges.iter().any(|edge| edge.from == from && edge.to == to) {
                let (kind, meta) = (EdgeKind::ReadsState, BTreeMap::new());
                graph.edges.push(Edge { from, to, kind, inferred: true, meta, at });
            }
        }
        let context = Arc::new(graph::create_keyless_context(&environment.root, options).of_revision(revision.clone()));
        Ok(RevisionGraph { revision, graph, context })
    }

    fn check_stack(&self, environment: &StackEnvironment, key: &str) -> StackCompleteness {
        let Some(stack) = self.stack(key) else { return StackCompleteness::None };
        let folder =
            match stack.layer.as_ref().map(|folder| StackLayer::find_in(&self.context, &environment.root.join(folder)))
            {
                None => stack.path.clone(),
                Some(Ok(layer)) => layer.display_path(&layer.output),
                Some(Err(_)) => return StackCompleteness::None,
            };
        let told = |code| self.graph.warnings.iter().filter(move |warning| warning.code == code);
        let missing = told(WarningCode::ModuleMissing).filter_map(|warning| warning.subject.strip_prefix(&folder));
        let missing = missing.filter_map(|rest| stack_key::resolve_path(&folder, rest.strip_prefix(": ")?));
        let missing: Vec<String> = missing.collect();
        match missing.is_empty() && !told(WarningCode::LayerUnrendered).any(|warning| warning.subject == key) {
            true => StackCompleteness::Whole,
            false => StackCompleteness::Partly(missing),
        }
    }

    fn stack(&self, key: &str) -> Option<&Stack> {
        self.graph.stacks.iter().find(|stack| stack.key == key && !stack.external)
    }
}

impl RestoredStacks {
    /// Restores the stacks of one commit. The whole repository is copied, since code may use modules and states beside
    /// the tree.
    fn add(
        &mut self,
        environment: &StackEnvironment,
        git: &GitRepository,
        known: &RevisionGraph,
        keys: &[&str],
    ) -> Result<()> {
        let source = find_top(&environment.root, git.path_from_top());
        let all = environment.work_folder().join(PICTURES);
        let (top, hold) =
            folder_lock::create_locked_folder(&all).map_err(|e| Problem::io("make a folder in", &all, &e))?;
        let top = top.keep();
        // From here on, it is removed with the others in any case.
        self.pictures.push((top.clone(), hold));
        let link = top.join(SOURCE);
        symlink(&source, &link).map_err(|e| Problem::io("link", &link, &e))?;
        let tree = top.join(git.path_from_top());
        let removed_source = RemovedSource { revision: known.revision.clone(), copy: top.clone(), top: tree };
        let (mut wanted, mut outputs) = (BTreeSet::new(), BTreeMap::new());
        let mut problems = Problems::new();
        for stack in keys.iter().filter_map(|key| known.stack(key)) {
            let terraform_stack =
                match TerraformStack::from_removed(environment, &known.graph, stack, &known.context, &removed_source) {
                    Ok(terraform_stack) => terraform_stack,
                    Err(problem) => {
                        problems.push(problem);
                        continue;
                    }
                };
            let below =
                |path: &Path| normalize_path(path).strip_prefix(&top).ok().and_then(Path::to_str).map(str::to_owned);
            match &terraform_stack.layer {
                Some(layer) => {
                    wanted.extend(below(&removed_source.top.join(&stack.path)));
                    outputs.extend(below(&terraform_stack.folder).map(|folder| (folder, layer.output.clone())));
                }
                None => wanted.extend(below(&terraform_stack.folder)),
            }
            wanted.extend(terraform_stack.parts.iter().skip(1).filter_map(|part| below(part)));
            self.graph.stacks.push(terraform_stack.stack.clone());
            self.units.insert(terraform_stack.key().to_owned(), terraform_stack);
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        let whole = match git.path_from_top() {
            "" => known.revision.clone(),
            _ => Arc::new(GitRepository::find(&source)?.revision(known.revision.commit())?),
        };
        TreeOverlay { old: &whole, root: &source, top: &top, wanted: &wanted, outputs: &outputs }.build()?;
        let ours = |kind, key: &str| kind == VertexKind::Stack && keys.contains(&key);
        let edges = known.graph.edges.iter().filter(|edge| ours(edge.from.kind, &edge.from.key));
        self.graph.edges.extend(edges.cloned());
        Ok(())
    }
}
