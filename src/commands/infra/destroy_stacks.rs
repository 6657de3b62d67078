//! Destroys stacks.

use super::apply_stacks::ConfirmationPrompt;
use super::stack_context::{ConcurrencyArgs, StackContext, StackSelection, request_stack};
use super::stack_discovery::require_named_stacks;
use super::stack_run_output::{StackCommand, print_no_stacks};
use crate::commands::{CliContext, CliResult};
use crate::ui::{self, stack_run_view};
use suil_base::core::{Problem, problem::ProblemKind};
use suil_terraform::store::StackRunMode;

#[derive(clap::Args, Debug)]
pub struct DestroyStacksOptions {
    #[command(flatten)]
    pub selection: StackSelection,
    #[command(flatten)]
    pub concurrency: ConcurrencyArgs,
    /// Destroy without asking
    #[arg(long, visible_alias = "yes")]
    pub confirm: bool,
    /// Also destroy every stack that depends on one of these
    #[arg(long)]
    pub with_dependents: bool,
    /// Destroy stacks and layers that were removed from the tree: all of them, or those that are named. Their code
    /// comes from the last commit that had it
    #[arg(long, conflicts_with_all = ["all", "base", "changed_from", "with_dependents"])]
    pub removed: bool,
    /// Print the text of every plan before asking
    #[arg(long)]
    pub text: bool,
    /// Record this reason in the run, in its locks and in the audit
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
}

const QUESTION: &str = "Destroy?";

/// Destroys everything that stacks manage. A stack is destroyed after the stacks that depend on it.
pub fn destroy_stacks(options: &DestroyStacksOptions, context: &CliContext) -> CliResult {
    if options.selection.is_empty() && !options.removed {
        return Err(Problem::usage("no stack is selected")
            .help("select stacks with `--stacks STACK`, those that a change affects with `--base REV`, or all with `--all`")
            .into());
    }
    if !options.confirm {
        ui::prompt::require_terminal(QUESTION, "destroy without asking with `--confirm`")?;
    }
    if options.removed {
        return destroy_removed(options, context);
    }
    let stack_context = StackContext::for_selection(&options.selection, context)?;
    let mut set = stack_context.select_stacks(&options.selection, true)?;
    if set.is_empty() {
        return print_no_stacks(context);
    }
    require_named_stacks(&stack_context.graph, &options.selection)?;
    let left = set.dependents(&stack_context.graph);
    if !left.is_empty() && options.with_dependents {
        let stacks = set.chosen.iter().map(|chosen| chosen.key.clone()).chain(left).collect();
        set = stack_context.select_by_key(stacks, true)?;
    } else if !left.is_empty() {
        return Err(dependents_problem(&left).help("destroy them, too, with `--with-dependents`").into());
    }
    let progress = stack_run_view::StackProgressView::new(&stack_context.environment.cancellation);
    let begin = stack_context.run_info(StackRunMode::Destroy, options.reason.as_deref());
    let inputs = stack_context.run_inputs(&stack_context.graph, &set, &options.concurrency, &progress);
    let work = inputs.new_run(begin);
    let prompt = ConfirmationPrompt { question: QUESTION, confirm: options.confirm, text: options.text };
    StackCommand { work, progress: &progress, stack_context: &stack_context, context }.plan_and_apply(&prompt)
}

/// Destroys stacks whose folder no longer exists.
fn destroy_removed(options: &DestroyStacksOptions, context: &CliContext) -> CliResult {
    let stack_context = StackContext::new(&options.selection.place, context)?;
    let Some((restored, keys)) = stack_context.restore_removed(&options.selection.stacks)? else {
        return print_no_stacks(context);
    };
    require_named_stacks(&stack_context.graph, &options.selection)?;
    if let [_, ..] = restored.dependents.as_slice() {
        let all = keys.iter().chain(&restored.dependents).map(String::as_str).collect::<Vec<_>>().join(",");
        let problem = dependents_problem(&restored.dependents);
        return Err(problem.help(format!("they were removed from the tree, too: `--stacks {all}`")).into());
    }
    let set =
        stack_context.select_with_restored(&restored, keys.iter().map(|key| request_stack(key)).collect(), true)?;
    let progress = stack_run_view::StackProgressView::new(&stack_context.environment.cancellation);
    let begin = stack_context.run_info(StackRunMode::Destroy, options.reason.as_deref());
    let inputs = stack_context.run_inputs(&restored.graph, &set, &options.concurrency, &progress);
    let work = inputs.new_run(begin);
    let prompt = ConfirmationPrompt { question: QUESTION, confirm: options.confirm, text: options.text };
    StackCommand { work, progress: &progress, stack_context: &stack_context, context }.plan_and_apply(&prompt)
}

/// The problem that other stacks depend on the stacks to destroy.
fn dependents_problem(left: &[String]) -> Problem {
    let what = match left {
        [one] => format!("stack `{one}` depends on a stack to destroy"),
        all => format!("{} stacks depend on a stack to destroy", all.len()),
    };
    let problem = Problem::new(what).kind(ProblemKind::Refused);
    match left {
        [_] => problem,
        all => all.iter().fold(problem, |problem, key| problem.note(format!("`{key}`"))),
    }
}
