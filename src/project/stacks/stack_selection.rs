//! Which stacks a command works on: by key, folder or pattern, by a change, or all of them.

use super::layer_options::find_current_folder;
use super::stack_context::{StackContext, request_stack, to_graph_key};
use super::stack_tree::{ChangedPaths, ChangedPathsArgs, StackTreeArgs, resolve_stack_key};
use crate::ui;
use std::collections::BTreeSet;
use std::path::Path;
use suil_base::core::{Problem, Problems, plural::format_count, problem::ProblemKind, shell};
use suil_terraform::graph::{self, Graph, PathGlob, Stack, stack_key};
use suil_terraform::stacks::{
    self, JobFacts, LeftBehindReason, LeftBehindStack, OrderedStacks, SelectedStack, dependency_cycle_problem,
    unknown_stack_problem,
};

/// The largest number of stacks in a message.
const NAMED: usize = 5;

/// Which stacks are meant, and where the tree is.
#[derive(clap::Args, Debug, Default)]
pub struct StackSelection {
    #[command(flatten)]
    pub since: ChangedPathsArgs,
    /// Select only these stacks: by key, by a folder above them, or by a pattern such as `stacks/*:dev`
    #[arg(long = "stacks", visible_alias = "stack", value_name = "STACK", value_delimiter = ',')]
    pub stacks: Vec<String>,
    /// Select every stack of the tree, also outside the current folder
    #[arg(long, conflicts_with_all = ["base", "changed_from", "stacks"])]
    pub all: bool,
    /// Leave these stacks out, named as for --stacks
    #[arg(long, value_name = "STACK", value_delimiter = ',')]
    pub exclude_stacks: Vec<String>,
    #[command(flatten)]
    pub place: StackTreeArgs,
    /// Set in a job of GitHub Actions.
    #[arg(skip)]
    pub job: Option<JobFacts>,
}

impl StackSelection {
    /// True if changes decide which stacks are selected.
    pub(super) fn follows_change(&self) -> bool {
        let since = self.since.base.is_some() || self.since.changed_from.is_some();
        since || !self.all && self.stacks.is_empty()
    }

    /// True if no option selects stacks.
    pub fn is_empty(&self) -> bool {
        !self.all && self.stacks.is_empty() && self.since.base.is_none() && self.since.changed_from.is_none()
    }

    /// After a merge, the main branch does not differ from itself, although its stacks may lack the change.
    pub(super) fn explain_missing_changes(&self, changes: &ChangedPaths) {
        if let Some(base) = changes.base.as_ref().filter(|_| self.is_empty() && changes.paths().is_empty()) {
            ui::print_stderr(&format!(
                "note: nothing differs from {base}, so no stack is selected, and merged changes may not be applied yet\n\
                 help: `--base HEAD~1` selects the stacks of the last commit or merge, and `--all` selects every stack\n"
            ));
        }
    }
}

impl StackContext {
    /// The selected stacks. Without a selection, those that changes of the working tree affect. `destroys` reverses their order.
    ///
    /// # Errors
    /// A stack is unknown, or stacks depend on each other.
    pub fn select_stacks(&self, choice: &StackSelection, destroys: bool) -> Result<OrderedStacks, Problems> {
        let named = self.find_named_stacks(&choice.stacks, destroys)?;
        let excluded = self.find_named_stacks(&choice.exclude_stacks, false)?;

        let mut chosen: Vec<SelectedStack> = match &self.affected {
            _ if choice.all => list_own_stacks(&self.graph).map(|stack| request_stack(&stack.key)).collect(),
            Some(affected) if !affected.cycles.is_empty() => {
                return Err(affected.cycles.iter().map(|cycle| dependency_cycle_problem(cycle)).collect());
            }
            Some(affected) => Vec::from_iter(affected.affected.iter().map(|one| {
                let reasons = one.reasons.iter().map(|reason| reason.word().to_owned()).collect();
                SelectedStack { key: one.key.clone(), reasons, via: one.via.clone() }
            })),
            None => named.iter().map(|key| request_stack(key)).collect(),
        };

        chosen.retain(|stack| !excluded.contains(&stack.key));
        OrderedStacks::new(&self.environment, &self.graph, chosen, destroys)
    }

    /// The keys of the stacks that these arguments name.
    ///
    /// # Errors
    /// An argument names no stack. With `destroys`, also if it is the key of a removed stack whose folder now has other stacks.
    pub fn find_named_stacks(&self, words: &[String], destroys: bool) -> Result<BTreeSet<String>, Problems> {
        let (root, graph) = (&self.environment.root, &self.graph);
        let removed = if destroys { stacks::list_removed(&*self.store, &self.environment.repo)? } else { Vec::new() };

        let (mut keys, mut problems) = (BTreeSet::new(), Problems::new());
        for word in words.iter().map(|word| word.trim()).filter(|word| !word.is_empty()) {
            let key = to_graph_key(&resolve_stack_key(root, graph, word));
            let found = list_named_stacks(root, graph, word);
            if found.is_empty() || removed.iter().any(|stack| stack.key == key) {
                problems.push(self.unknown_stack_problem(&key)?);
            }
            keys.extend(found.into_iter().map(|stack| stack.key.clone()));
        }
        if problems.is_empty() { Ok(keys) } else { Err(problems) }
    }

    /// The problem of an unknown stack. A removed one may still be destroyed.
    fn unknown_stack_problem(&self, key: &str) -> Result<Problem, Problem> {
        let removed = stacks::list_removed(&*self.store, &self.environment.repo)?;
        let problem = unknown_stack_problem(&self.graph, key);
        let Some(seen) = removed.iter().find(|seen| seen.key == key) else { return Ok(problem) };
        let problem = Problem { expected: None, ..problem };
        Ok(match seen.state.as_deref().and_then(|place| graph::find_stack_of_state(&self.graph, place)) {
            Some(stack) => problem
                .note(format!("its state is now that of `{}`", stack.key))
                .help(format!("use that stack: `--stacks {}`", stack.key)),
            None => problem
                .note("it was removed from the tree, and its state may still exist")
                .help(format!("`suil infra destroy --removed --stacks {key}` destroys its remaining resources")),
        })
    }

    /// Refuses stacks outside the current folder that `--stacks` does not name, since other tools stay below that folder. A narrower
    /// selection would silently skip stacks in a pipeline.
    pub fn check_reach(&self, choice: &StackSelection, set: &OrderedStacks) -> Result<(), Problem> {
        let Some(folder) = self.find_working_folder() else { return Ok(()) };
        let (root, named) = (&self.environment.root, &choice.stacks);
        let named = Vec::from_iter(resolve_stack_keys(root, &self.graph, named).iter().map(|key| to_graph_key(key)));

        let unnamed = set.units.iter().map(|unit| &unit.stack).filter(|stack| !named.contains(&stack.key));
        let outside = Vec::from_iter(unnamed.filter(|stack| !is_below(stack, &folder)));
        if outside.is_empty() {
            return Ok(());
        }

        let (selection, count) =
            (if choice.all { "`--all`" } else { "the selection" }, format_count(outside.len(), "stack"));
        let names = Vec::from_iter(outside.iter().take(NAMED).map(|stack| format!("`{}`", stack.key))).join(", ");
        let problem = Problem::new(format!("{selection} reaches {count} outside the current folder `{folder}`"))
            .note(if outside.len() > NAMED { names + ", …" } else { names });

        let inside = Vec::from_iter(list_own_stacks(&self.graph).filter(|stack| is_below(stack, &folder)));
        let is_key = inside.len() > 1 && inside.iter().any(|stack| stack.key == folder);
        let argument = shell::quote(&if is_key { format!("{folder}/**") } else { folder });
        let help = format!(
            "for this folder, use `--stacks {argument}` instead; for the whole tree, run the command in {}",
            root.display()
        );
        Err(problem.help(help).kind(ProblemKind::Refused))
    }

    /// The current folder, or the stack that contains it. `None` for the root, and for a folder without stacks, such as a module's.
    fn find_working_folder(&self) -> Option<String> {
        let here = find_folder_in_tree(&self.environment.root)?;
        if list_own_stacks(&self.graph).any(|stack| is_below(stack, &here)) {
            return Some(here);
        }

        let is_module = |folder: &str| self.graph.modules.iter().any(|module| module.path == folder);
        let is_stack = |folder: &&str| {
            list_own_stacks(&self.graph).any(|stack| stack.path == *folder || stack.layer.as_deref() == Some(folder))
        };
        stack_key::ancestors(&here).take_while(|folder| !is_module(folder)).find(is_stack).map(str::to_owned)
    }

    /// The stacks that are not as the tree says, among those that `is_meant` accepts and the selection does not leave out.
    pub fn list_left_behind(
        &self,
        choice: &StackSelection,
        is_meant: impl Fn(&str) -> bool,
    ) -> Result<Vec<LeftBehindStack>, Problems> {
        let named = self.find_named_stacks(&choice.stacks, false)?;
        let excluded = self.find_named_stacks(&choice.exclude_stacks, false)?;
        let is_meant =
            |key: &str| is_meant(key) && (choice.stacks.is_empty() || named.contains(key)) && !excluded.contains(key);

        let mut left = stacks::list_unapplied_stacks(&self.environment, &self.graph, &*self.store, is_meant)?;
        if choice.stacks.is_empty() {
            left.extend(stacks::list_undestroyed_stacks(&self.environment, &*self.store)?);
            left.extend(self.list_unseen_in_change()?);
        }
        Ok(left)
    }

    /// The new store of a CI job knows no removed stack, but the change shows it.
    fn list_unseen_in_change(&self) -> Result<Vec<LeftBehindStack>, Problem> {
        if self.removed_by_change.is_empty() {
            return Ok(Vec::new());
        }

        let known = self.store.known_stacks(&self.environment.repo)?;
        let unseen = self.removed_by_change.iter().filter(|key| known.iter().all(|stack| stack.key != **key));
        Ok(unseen.map(|key| LeftBehindStack { key: key.clone(), reason: LeftBehindReason::Removed }).collect())
    }

    /// The first of these stacks that lies outside the current folder.
    pub fn find_outside_folder<'a>(&self, mut keys: impl Iterator<Item = &'a str>) -> Option<&'a str> {
        let folder = self.find_working_folder()?;
        keys.find(|key| match self.graph.stacks.iter().find(|stack| stack.key == *key) {
            Some(stack) => !is_below(stack, &folder),
            None => !is_key_below(key, &folder),
        })
    }
}

/// The keys for these arguments. An argument that names no stack stays, so that the caller can report it.
pub fn resolve_stack_keys(root: &Path, graph: &Graph, words: &[String]) -> Vec<String> {
    let resolve = |word: &str| match list_named_stacks(root, graph, word).as_slice() {
        [] => vec![resolve_stack_key(root, graph, word)],
        stacks => stacks.iter().map(|stack| stack.key.clone()).collect(),
    };
    words.iter().map(|word| word.trim()).filter(|word| !word.is_empty()).flat_map(resolve).collect()
}

/// The stacks that a pattern matches, or else the stack with this key, or else all stacks below this folder.
fn list_named_stacks<'a>(root: &Path, graph: &'a Graph, word: &str) -> Vec<&'a Stack> {
    let glob = PathGlob::new(word).ok().filter(|_| word.contains('*'));
    let matching = Vec::from_iter(
        list_own_stacks(graph).filter(|stack| glob.as_ref().is_some_and(|glob| glob.matches(&stack.key))),
    );
    if !matching.is_empty() {
        return matching;
    }

    let key = to_graph_key(&resolve_stack_key(root, graph, word));
    if let Some(stack) = list_own_stacks(graph).find(|stack| stack.key == key || stack.layer.as_ref() == Some(&key)) {
        return vec![stack];
    }

    // `.` means the whole tree only in its root.
    let is_whole_tree = key == stack_key::ROOT && find_folder_in_tree(root).is_none();
    list_own_stacks(graph).filter(|stack| is_whole_tree || is_below(stack, &key)).collect()
}

fn list_own_stacks(graph: &Graph) -> impl Iterator<Item = &Stack> {
    graph.stacks.iter().filter(|stack| !stack.external)
}

/// True if the folder of the stack or layer is `folder`, or lies below it.
fn is_below(stack: &Stack, folder: &str) -> bool {
    stack_key::ancestors(stack.layer.as_ref().unwrap_or(&stack.path)).any(|above| above == folder)
}

/// The same for a stack that the tree no longer has.
fn is_key_below(key: &str, folder: &str) -> bool {
    stack_key::ancestors(stack_key::split_key(key).0).any(|above| above == folder)
}

/// The keys that an argument names, as a key, a pattern or a folder.
pub fn list_named_keys<'a>(word: &str, keys: &'a BTreeSet<String>) -> Vec<&'a String> {
    let (name, glob) = (to_graph_key(word), PathGlob::new(word).ok().filter(|_| word.contains('*')));
    let is_named = |key: &&String| glob.as_ref().map_or_else(|| is_key_below(key, &name), |glob| glob.matches(key));
    keys.get(&name).map_or_else(|| keys.iter().filter(is_named).collect(), |key| vec![key])
}

/// The path of the current folder from the root; `None` in the root and outside the tree.
fn find_folder_in_tree(root: &Path) -> Option<String> {
    let here = find_current_folder().ok()?.canonicalize().ok()?;
    let below = here.strip_prefix(root.canonicalize().ok()?).ok()?.to_string_lossy().into_owned();
    Some(below).filter(|below| !below.is_empty())
}
