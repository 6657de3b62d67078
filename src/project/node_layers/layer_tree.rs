//! A tree whose layers belong to nodes. Each layer is planned and applied as a run of one stack.

use super::held_stack::HeldStack;
use crate::project::stacks::stack_context::{ConcurrencyArgs, StackContext};
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::project::{CliContext, invocation};
use std::path::Path;
use suil_base::core::{Cancellation, Mask, Problem, Result, file_lock::FileLock, folder_lock, problem::ProblemKind};
use suil_terraform::driver::{TerraformTool, terraform_command::is_any_running};
use suil_terraform::graph;
use suil_terraform::stacks::{
    OrderedStacks, RunInputs, RunObserver, SelectedStack, StackEnvironment, StackPlan, StackRun, TerraformSession,
    TerraformStack,
    rules::{TaskOrder, is_done},
    unknown_stack_problem,
};
use suil_terraform::store::{self, ProcessLiveness, StackRunMode};
use tempfile::TempDir;

/// The reason of the stack in such a run.
const REASON: &str = "role";

pub struct LayerTree {
    pub context: StackContext,
    /// The reason of its runs.
    invocation: String,
    /// The folder for the plans of this process, and its lock. Plans contain secrets, so it is removed with the process.
    _plans: (TempDir, FileLock),
}

/// A layer of a tree, and the observer of the work on it.
pub struct LayerWork<'a> {
    pub tree: &'a LayerTree,
    pub environment: StackEnvironment,
    pub stack: TerraformStack,
    pub observer: &'a dyn RunObserver,
}

impl LayerTree {
    /// Scans the tree at `root`, and opens its store. Plans are saved below `held`.
    pub fn open(root: &Path, held: &Path, mask: &Mask, context: &CliContext) -> Result<LayerTree> {
        let (tree, _) =
            stack_tree::open(&StackTreeArgs { repo_root: Some(root.to_owned()), repo: None }, None, context)?;
        let invocation = invocation::describe_invocation(context.reason.as_deref());
        let mut context = StackContext::within_run(tree, mask.clone(), Cancellation::default(), context)?;
        let failed = |e: std::io::Error| Problem::io("make a folder in", held, &e);
        for (abandoned, _lock) in folder_lock::lock_abandoned_folders(held).map_err(failed)? {
            // If this fails, the next process tries again.
            let _ = std::fs::remove_dir_all(abandoned);
        }
        let plans = folder_lock::create_locked_folder(held).map_err(failed)?;
        context.environment.plans = plans.0.path().to_owned();
        // The facts of a layer come from the JSON.
        context.environment.needs_plan_json = true;
        Ok(LayerTree { context, invocation, _plans: plans })
    }

    /// Prepares the layer that a node calls `name`. `tool` replaces the program of the tree.
    pub fn find_stack(&self, name: &str, held: &HeldStack, tool: Option<&str>) -> Result<TerraformStack> {
        let StackContext { environment, graph, .. } = &self.context;
        let known = graph.stacks.iter().find(|stack| !stack.external && stack.key == held.key);
        let mut found = match (known, &held.layer) {
            (Some(stack), _) => stack.clone(),
            // The graph lacks a layer that `stacks.exclude` matches.
            (None, Some(layer)) => graph::read_layer_stack(layer)?,
            (None, None) => return Err(unknown_stack_problem(graph, &held.key).into()),
        };

        if tool.is_some() {
            found.tool_version.clear();
        }

        let mut stack = TerraformStack::new(environment, graph, &found)?;
        if held.layer.is_some() {
            stack.title = format!("layer `{name}`");
        }
        stack.tree_options =
            format!(" --repo-root {}", suil_base::core::shell::quote(&environment.root.to_string_lossy()));
        stack.tool = tool.map_or(stack.tool, TerraformTool::new);
        Ok(stack)
    }

    /// Removes the lock of a stack if it belongs to a run over nodes whose process and Terraform have ended.
    fn release_abandoned(&self, key: &str) -> Result<(), Problem> {
        let StackContext { environment, store, .. } = &self.context;
        for lock in store.locks()? {
            let is_left = lock.stack == key
                && lock.repo.eq_ignore_ascii_case(&environment.repo)
                && lock.liveness() == ProcessLiveness::Gone
                && !is_any_running(&TerraformSession::logs(environment, &lock.run), "apply");
            if is_left && store.stacks(&lock.run)?.iter().any(|row| row.reasons == [REASON]) {
                store.unlock(&[lock], &invocation::format_user_at_host(), "its process is gone")?;
            }
        }
        Ok(())
    }
}

impl LayerWork<'_> {
    /// Plans the layer, and saves the plan.
    pub fn plan(&self) -> Result<StackPlan, Problem> {
        self.with_run(StackRunMode::Plan, |run| run.plan_alone())
    }

    /// Applies the saved plan under the lock of the stack. Returns Terraform's output, and the warnings.
    ///
    /// # Errors
    /// As [`LayerWork::plan`], or another run has the lock.
    pub fn apply(&self, may_take_back: bool) -> Result<(String, Vec<Problem>), Problem> {
        self.tree.release_abandoned(self.stack.key())?;
        self.with_run(StackRunMode::Apply, |mut run| {
            run.may_take_back.extend(may_take_back.then(|| self.stack.key().to_owned()));
            run.register()?;
            let approved = run.load_approved_plans(true).map_err(|missing| {
                run.mark_failed();
                missing.problems.into_iter().next().unwrap_or_default()
            })?;
            run.apply(&approved, &|_, _| false)?;
            let (warnings, errors): (Vec<_>, Vec<_>) =
                run.problems().into_iter().partition(|one| one.kind == ProblemKind::Warning);
            let applied = run.statuses().pop().filter(|status| is_done(status.state()));
            match (errors.into_iter().next(), applied) {
                (None, Some(status)) => Ok((status.output, warnings)),
                (error, _) => {
                    Err(error.unwrap_or_else(|| Problem::new(format!("{} was not applied", self.stack.title))))
                }
            }
        })
    }

    /// Returns the result of `terraform output -json`, if the layer was rendered at some time and has a state.
    pub fn read_outputs(&self) -> Option<Vec<u8>> {
        let LayerWork { environment, stack, .. } = self;
        let logs = TerraformSession::logs(environment, &store::new_id());
        let session = TerraformSession { environment, graph: &self.tree.context.graph, stack, logs: &logs, watch: &() };
        // If it cannot be rendered now, the last render still has its backend.
        let _ = session.render();
        let outputs = stack.folder.is_dir().then(|| session.read_outputs().ok());
        let _ = std::fs::remove_dir_all(&logs);
        outputs.flatten()
    }

    fn with_run<T>(&self, mode: StackRunMode, work: impl FnOnce(StackRun<'_>) -> T) -> T {
        let context = &self.tree.context;
        let chosen =
            SelectedStack { key: self.stack.key().to_owned(), reasons: vec![REASON.to_owned()], via: Vec::new() };
        let set = OrderedStacks {
            units: vec![self.stack.clone()],
            chosen: vec![chosen],
            order: TaskOrder::new(vec![Vec::new()]),
        };
        let inputs = context.run_inputs(&context.graph, &set, &ConcurrencyArgs::default(), self.observer);
        let info = context.run_info(mode, Some(&self.tree.invocation));
        work(RunInputs { environment: &self.environment, ..inputs }.new_run(info))
    }
}
