//! Plans stacks.

use super::plan_args::PlanArgs;
use super::stack_run_output::{StackCommand, StackRunResult, print_no_stacks};
use crate::project::CliContext;
use crate::project::stacks::stack_context::{ConcurrencyArgs, StackContext};
use crate::project::stacks::stack_selection::StackSelection;
use crate::ui::{self, ExitKind, stack_run_view};
use suil_base::core::{Problems, problem::ProblemKind};
use suil_terraform::store::StackRunMode;

/// Plan stacks in dependency order, and save the plans
#[derive(clap::Args, Default, Debug)]
#[command(after_help = "\
Examples:
  suil infra plan                      the stacks that your branch affects
  suil infra plan --stacks stacks/vpc  one stack
  suil infra plan --all --text         all stacks, with the full plans")]
pub struct PlanStacksOptions {
    #[command(flatten)]
    pub selection: StackSelection,
    #[command(flatten)]
    pub concurrency: ConcurrencyArgs,
    #[command(flatten)]
    pub plan: PlanArgs,
    /// Print the text of every plan
    #[arg(long)]
    pub text: bool,
    /// Exit 2 if something would change, or if a stack is left behind
    #[arg(long)]
    pub detailed_exitcode: bool,
    /// Run `init -upgrade` first, for newer modules and providers
    #[arg(long)]
    pub upgrade: bool,
    /// Record this reason in the run
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Save Terraform's own JSON of plans without changes, too.
    #[arg(skip)]
    pub needs_json: bool,
}

/// Plans stacks, each after the stacks it depends on, and keeps the plan files.
pub fn plan_stacks(options: &PlanStacksOptions, context: &CliContext) -> Result<StackRunResult, Problems> {
    let mut stack_context = StackContext::for_selection(&options.selection, context)?;
    stack_context.environment.plan_options = options.plan.to_options();
    stack_context.environment.upgrades |= options.upgrade;
    stack_context.environment.needs_plan_json |= options.needs_json;
    stack_context.run_in_order(|stack_context| plan_selection(options, stack_context, context))
}

fn plan_selection(
    options: &PlanStacksOptions,
    stack_context: &StackContext,
    context: &CliContext,
) -> Result<StackRunResult, Problems> {
    let (set, mask) = (stack_context.select_stacks(&options.selection, false)?, &stack_context.mask);
    let left_behind = stack_context.list_left_behind(&options.selection, |key| !set.contains(key))?;
    let choose_exit =
        |exit: ExitKind, differs: bool| match exit == ExitKind::Done && differs && options.detailed_exitcode {
            true => ExitKind::Differences,
            false => exit,
        };
    if set.is_empty() {
        return Ok(choose_exit(print_no_stacks(context, &left_behind, mask)?, !left_behind.is_empty()).into());
    }

    stack_context.warn_of_unordered(&set);
    let progress = stack_run_view::StackProgressView::new(&stack_context.environment.cancellation);
    let begin = stack_context.run_info(StackRunMode::Plan, options.reason.as_deref());
    let inputs = stack_context.run_inputs(&stack_context.graph, &set, &options.concurrency, &progress);
    let work = inputs.new_run(begin);
    work.register()?;
    let conflicts = work.state_conflicts().into_iter().chain(stack_context.check_reach(&options.selection, &set).err());
    ui::print_warnings(&Vec::from_iter(conflicts.map(|problem| problem.kind(ProblemKind::Warning))), mask);

    let mut command = StackCommand { left_behind, ..StackCommand::new(work, &progress, stack_context, context) };
    command.plan()?;
    let statuses = command.work.statuses();
    command.print_statuses(&statuses, options.text)?;
    let (refusals, warnings) = command.work.find_newer_work()?;
    let refusals = refusals.into_values().map(|problem| problem.kind(ProblemKind::Warning));
    ui::print_warnings(&Vec::from_iter(refusals.chain(warnings)), mask);

    let differs = statuses.iter().any(|status| status.summary.as_ref().is_none_or(|summary| !summary.is_empty()));
    let exit = command.report_problems("running stacks were stopped; nothing was applied");
    let exit = choose_exit(exit, differs || !command.left_behind.is_empty());
    Ok(StackRunResult { exit, stacks: statuses })
}
