//! The common part of commands over stacks: the tree, its graph, the store, the programs.

use super::host_workspace::HostWorkspace;
use super::stack_discovery::{
    check_skipped_folders, print_folder_notes, print_rejected_folder_notes, require_stacks, warn_of_unlisted_instances,
};
use super::stack_selection::{StackSelection, resolve_stack_keys};
use super::stack_tree::{self, ChangedPaths, StackTree, StackTreeArgs};
use super::{layer_run, stack_settings::read_stack_environment};
use crate::project::settings::read_variable;
use crate::project::stop_signals::listen_for_stop_signals;
use crate::project::{CliContext, invocation};
use crate::ui;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use suil_base::core::{Cancellation, Mask, Problem, Problems, problem::ProblemKind};
use suil_terraform::graph::{self, AffectedQuery, AffectedReason, AffectedSet, Graph, OtherChanges};
use suil_terraform::stacks::{
    self, OrderedStacks, RestoredStacks, RunInfo, RunInputs, RunObserver, SelectedStack, StackEnvironment,
    TerraformFailure, TerraformSession, TerraformStack, schedule::Concurrency,
};
use suil_terraform::store::{self, KnownStack, StackPhase, StackRunMode, Store};

/// How many stacks a run works on at once, and when it starts the next wave.
#[derive(clap::Args, Clone, Debug, Default)]
pub struct ConcurrencyArgs {
    /// Work on this many stacks at once [default: `apply.max_parallel` of the tree, or 6]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub parallel: Option<u16>,
    /// Start a wave only after the wave before it has finished without a failure
    #[arg(long)]
    pub barrier: bool,
}

/// The context of a command over stacks.
pub struct StackContext {
    pub environment: StackEnvironment,
    pub graph: Graph,
    pub store: Arc<dyn Store>,
    pub mask: Mask,
    /// The affected stacks, if they were requested.
    pub(super) affected: Option<AffectedSet>,
    /// The stacks that the compared change removes, without those that it only renames or excludes.
    pub(super) removed_by_change: Vec<String>,
    /// Set if the plans of a run have shown a dependency that its order lacks.
    pub has_wrong_order: AtomicBool,
}

impl StackContext {
    /// Finds the tree, scans it, opens the store, and listens for Ctrl-C.
    pub fn new(place: &StackTreeArgs, context: &CliContext) -> Result<StackContext, Problems> {
        StackContext::from_tree(stack_tree::open(place, None, context)?.0, None, context)
    }

    /// The same with the affected stacks, if the selection needs them.
    ///
    /// # Errors
    /// As [`StackContext::new`], or git cannot compare.
    pub fn for_selection(choice: &StackSelection, context: &CliContext) -> Result<StackContext, Problems> {
        let (mut tree, changes) =
            stack_tree::open(&choice.place, choice.follows_change().then_some(&choice.since), context)?;
        require_stacks(&tree.graph)?;
        if choice.stacks.is_empty() {
            if let Some(changes) = &changes {
                check_skipped_folders(&tree.graph, changes)?;
            }
            print_rejected_folder_notes(&tree.graph);
            warn_of_unlisted_instances(&tree);
        }
        print_folder_notes(&tree.graph);
        changes.iter().for_each(|changes| choice.explain_missing_changes(changes));
        if changes.is_some() && !tree.graph.computed_blocks.is_empty() {
            add_planned_reads(&mut tree.graph, &*super::tree_root::open_store(&tree.root, context)?)?;
        }

        let removed = changes.as_ref().map(|changes| tree.removed_stacks(changes)).transpose()?.unwrap_or_default();
        let touched = |changes: ChangedPaths| {
            let requested = resolve_stack_keys(&tree.root, &tree.graph, &choice.stacks);
            let query = AffectedQuery { changed: changes.paths(), requested };
            let host_workspace = HostWorkspace::open(&tree, context);
            let data = host_workspace
                .map(|around| around.layers_with_changed_data(&tree, &changes))
                .transpose()?
                .unwrap_or_default();
            let removed_states = graph::list_removed_state_readers(&removed);
            let others = OtherChanges { host_data: data, removed_states, ..OtherChanges::default() };
            Ok::<_, Problems>(graph::find_affected_with(&tree.graph, &query, &others))
        };
        let affected = changes.map(touched).transpose()?;
        let mut stack_context = StackContext::from_tree(tree, affected, context)?;
        let gone = removed.into_iter().filter(|stack| stack.now.is_none() && !stack.in_tree);
        stack_context.removed_by_change = gone.map(|stack| stack.key).collect();
        stack_context.environment.base.clone_from(&choice.since.base);
        stack_context.environment.job.clone_from(&choice.job);
        Ok(stack_context)
    }

    fn from_tree(
        tree: StackTree,
        affected: Option<AffectedSet>,
        context: &CliContext,
    ) -> Result<StackContext, Problems> {
        let cancellation = Cancellation::default();
        listen_for_stop_signals(&cancellation, ui::progress::print_stop_note);
        Ok(StackContext { affected, ..StackContext::within_run(tree, Mask::for_output(), cancellation, context)? })
    }

    /// The context for a command that has a mask and listens for Ctrl-C already.
    pub fn within_run(
        tree: StackTree,
        mask: Mask,
        cancellation: Cancellation,
        context: &CliContext,
    ) -> Result<StackContext, Problems> {
        layer_run::check_terraform_variables()?;
        let StackTree { root, mut graph, .. } = tree;
        let root = root.canonicalize().map_err(|e| Problem::io("find", &root, &e))?;
        let store = super::tree_root::open_store(&root, context)?;
        let environment = read_stack_environment(&root, &graph, &mask, cancellation, context)?;
        graph::record_stacks(&*store, &graph)?;
        super::stack_lock::release_abandoned_locks(&*store)?;
        add_planned_reads(&mut graph, &*store)?;
        let (removed_by_change, has_wrong_order) = (Vec::new(), AtomicBool::new(false));
        Ok(StackContext { environment, graph, store, mask, affected: None, removed_by_change, has_wrong_order })
    }

    /// Calls `command`, and once more if its plans have shown that its stacks need another order.
    pub fn run_in_order<T>(mut self, command: impl Fn(&StackContext) -> Result<T, Problems>) -> Result<T, Problems> {
        let result = command(&self);
        if !self.has_wrong_order.load(Ordering::Relaxed) {
            return result;
        }

        add_planned_reads(&mut self.graph, &*self.store)?;
        command(&self)
    }

    /// Prepares the one stack that `word` names.
    ///
    /// # Errors
    /// The tree has no such stack, or its settings are invalid.
    pub fn find_stack(&self, word: &str) -> Result<TerraformStack, Problem> {
        let name = stack_tree::resolve_stack_key(&self.environment.root, &self.graph, word);
        TerraformStack::new(&self.environment, &self.graph, graph::find_stack(&self.graph, &name)?)
    }

    /// Calls `work` with a Terraform session for a stack, outside a run.
    pub fn with_session<T>(
        &self,
        stack: &TerraformStack,
        work: impl FnOnce(&TerraformSession<'_>) -> Result<T, TerraformFailure>,
    ) -> Result<T, Problem> {
        let logs = TerraformSession::logs(&self.environment, &store::new_id());
        let result = work(&TerraformSession {
            environment: &self.environment,
            graph: &self.graph,
            stack,
            logs: &logs,
            watch: &(),
        });
        let _ = std::fs::remove_dir_all(&logs);
        result.map_err(|failure| *failure.problem)
    }

    /// Warns of stacks of a run that read each other: one of them gets the outputs from before the run.
    pub fn warn_of_unordered(&self, set: &OrderedStacks) {
        let warnings = self.graph.list_unordered_warnings(|key| set.chosen.iter().any(|chosen| chosen.key == key));
        ui::print_warnings(&ui::graph::to_problems(&warnings, &self.environment.root), &self.mask);
    }

    /// The set with these stacks.
    pub fn select_by_key(&self, keys: Vec<String>, backwards: bool) -> Result<OrderedStacks, Problems> {
        OrderedStacks::new(
            &self.environment,
            &self.graph,
            keys.iter().map(|key| request_stack(key)).collect(),
            backwards,
        )
    }

    /// Restores the removed stacks among `keys`, or all if `keys` is empty; `None` if no stack was removed.
    ///
    /// # Errors
    /// One of `keys` was not removed, its state is still needed, or its code cannot be restored.
    pub fn restore_removed(&self, keys: &[String]) -> Result<Option<(RestoredStacks, Vec<String>)>, Problems> {
        let removed = stacks::list_removed(&*self.store, &self.environment.repo)?;
        let known: Vec<&str> = removed.iter().map(|seen| seen.key.as_str()).collect();
        let wanted: Vec<String> = keys.iter().map(|key| to_graph_key(key)).collect();
        let strange = wanted.iter().filter(|key| !known.contains(&key.as_str()));
        let problems: Problems = strange
            .map(|key| {
                let problem = Problem::usage(format!("`{key}` is not a removed stack"));
                match known.as_slice() {
                    [] => problem.note("no stack was removed, or all removed stacks are already destroyed"),
                    known => problem.expected(format!("expected one of `{}`", known.join("`, `"))),
                }
            })
            .collect();
        if !problems.is_empty() {
            return Err(problems);
        }
        let mut check = stacks::check_removal(&self.environment, &*self.store, &removed)?;
        let is_wanted = |key: &String| wanted.is_empty() || wanted.contains(key);
        let existing = check.existing.iter().filter(|(key, _)| is_wanted(key)).map(|(_, problem)| problem.clone());
        let mut problems: Problems =
            check.refused.iter().filter(|(key, _)| is_wanted(key)).map(|(_, problem)| problem.clone()).collect();
        match wanted.is_empty() {
            true => ui::print_warnings(&existing.collect::<Problems>(), &self.mask),
            false => problems.extend(existing.map(|problem| problem.kind(ProblemKind::Refused))),
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        let (keys, others): (Vec<String>, Vec<String>) = check.gone.iter().cloned().partition(is_wanted);
        if keys.is_empty() {
            return Ok(None);
        }
        let mut applied = Vec::new();
        for key in others {
            // A stack that was never applied has no resources on which others could depend.
            let last = self.store.last_outcome(&self.environment.repo, &key, StackPhase::Apply)?;
            applied.extend(last.map(|_| key));
        }
        let restored =
            stacks::restore_removed(&self.environment, &self.graph, &keys, &applied, &list_places(&removed))?;
        let problems = check.find_users(&self.environment, &self.graph, &restored, &keys)?;
        if problems.is_empty() { Ok(Some((restored, keys))) } else { Err(problems) }
    }

    /// Restores the removed stacks `keys` of a run that destroys them. `left` are those that are not destroyed yet.
    pub fn restore_for_resume(&self, keys: &[String], left: &[String]) -> Result<RestoredStacks, Problems> {
        let mut known = self.store.known_stacks(&self.environment.repo)?;
        known.retain(|seen| left.contains(&seen.key));
        let mut check = stacks::check_removal(&self.environment, &*self.store, &known)?;
        let existing = check.existing.values().cloned().map(|problem| problem.kind(ProblemKind::Refused));
        let problems: Problems = existing.chain(check.refused.values().cloned()).collect();
        if !problems.is_empty() {
            return Err(problems);
        }
        let restored = stacks::restore_removed(&self.environment, &self.graph, keys, &[], &list_places(&known))?;
        let problems = check.find_users(&self.environment, &self.graph, &restored, left)?;
        if problems.is_empty() { Ok(restored) } else { Err(problems) }
    }

    /// The set with these stacks, some of which were removed and restored.
    pub fn select_with_restored(
        &self,
        restored: &RestoredStacks,
        chosen: Vec<SelectedStack>,
        backwards: bool,
    ) -> Result<OrderedStacks, Problems> {
        OrderedStacks::from_stacks(&restored.graph, chosen, backwards, |stack| match restored.unit(&stack.key) {
            Some(stack) => Ok(stack.clone()),
            None => TerraformStack::new(&self.environment, &self.graph, stack),
        })
    }

    /// Returns what a run over `set`, stacks of `graph`, works with.
    pub fn run_inputs<'a>(
        &'a self,
        graph: &'a Graph,
        set: &'a OrderedStacks,
        concurrency: &ConcurrencyArgs,
        observer: &'a dyn RunObserver,
    ) -> RunInputs<'a> {
        let parallel = concurrency.parallel.map_or(self.graph.policy.max_parallel, usize::from);
        let concurrency = Concurrency { parallel, barrier: concurrency.barrier };
        RunInputs { environment: &self.environment, graph, set, store: self.store.clone(), concurrency, observer }
    }

    /// Information about a new run of this command.
    pub fn run_info(&self, mode: StackRunMode, reason: Option<&str>) -> RunInfo {
        let change = read_variable("SUIL_CHANGE").filter(|change| !change.is_empty());
        RunInfo { mode, who: invocation::format_user_at_host(), reason: reason.unwrap_or_default().to_owned(), change }
    }
}

fn add_planned_reads(graph: &mut Graph, store: &dyn Store) -> Result<(), Problem> {
    if !graph.computed_blocks.is_empty() {
        graph.add_planned_reads(store.planned_reads(&graph.repo)?);
    }
    Ok(())
}

/// The places of the states of stacks, from the store.
fn list_places(known: &[KnownStack]) -> Vec<(String, Option<String>)> {
    known.iter().map(|seen| (seen.key.clone(), seen.state.clone())).collect()
}

/// A stack that the command line names.
pub fn request_stack(key: &str) -> SelectedStack {
    SelectedStack { key: key.to_owned(), reasons: vec![AffectedReason::Requested.word().to_owned()], via: Vec::new() }
}

/// A key in the format of the graph, with a normalised path.
pub fn to_graph_key(key: &str) -> String {
    let (path, instance) = graph::stack_key::split_key(key.trim());
    graph::stack_key::format_key(&graph::stack_key::normalize_path(path).unwrap_or_else(|| path.to_owned()), instance)
}

/// The problem of an interrupted command.
pub fn interrupted_problem(note: &str) -> Problem {
    Problem::new("interrupted").note(note).help("`suil infra resume` continues the run").kind(ProblemKind::Interrupted)
}
