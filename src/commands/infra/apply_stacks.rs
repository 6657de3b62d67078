//! Applies the plans of stacks.

use super::stack_context::{ConcurrencyArgs, StackContext, StackSelection};
use super::stack_discovery::require_named_stacks;
use super::stack_run_output::{StackCommand, print_no_stacks};
use crate::commands::{CliContext, CliResult, confirm_apply::confirm_apply};
use crate::ui::{self, ExitKind, OutputFormat, stack_run_view};
use std::collections::BTreeSet;
use suil_base::core::Problem;
use suil_terraform::stacks::{ApprovedPlans, PlanSummary, StackStatus};
use suil_terraform::store::{StackRunMode, StackRunState, StackState};

/// The settings of [`apply_stacks`].
pub struct ApplyStacksOptions {
    pub selection: StackSelection,
    pub concurrency: ConcurrencyArgs,
    /// Apply without asking.
    pub confirm: bool,
    /// Plan again, even if there are approved plans.
    pub fresh: bool,
    /// The stacks whose apply was started before and did not succeed. They are planned again, and may do less than planned.
    pub retried: Vec<String>,
    /// Plan stacks again whose files changed after their plan. The new plan must affect the same addresses.
    pub replan_changed: bool,
    /// Print the text of each plan.
    pub text: bool,
    /// The reason that is recorded with the run, its locks and the audit.
    pub reason: Option<String>,
}

const QUESTION: &str = "Apply?";

/// Shows the plans of stacks, asks, and applies each plan as soon as the stacks it depends on are done. If stacks are
/// not planned and a user can answer, suil plans first.
pub fn apply_stacks(options: &ApplyStacksOptions, context: &CliContext) -> CliResult {
    if !options.confirm {
        ui::prompt::require_terminal(QUESTION, "apply without asking with `--confirm`")?;
    }
    let stack_context = StackContext::for_selection(&options.selection, context)?;
    let set = stack_context.select_stacks(&options.selection, false)?;
    if set.is_empty() {
        return print_no_stacks(context);
    }
    require_named_stacks(&stack_context.graph, &options.selection)?;
    let progress = stack_run_view::StackProgressView::new(&stack_context.environment.cancellation);
    let begin = stack_context.run_info(StackRunMode::Apply, options.reason.as_deref());
    let inputs = stack_context.run_inputs(&stack_context.graph, &set, &options.concurrency, &progress);
    let work = inputs.new_run(begin);
    let mut command = StackCommand { work, progress: &progress, stack_context: &stack_context, context };
    command.work.replans_changed = options.replan_changed;
    let prompt = ConfirmationPrompt { question: QUESTION, confirm: options.confirm, text: options.text };
    if options.fresh {
        return command.plan_and_apply(&prompt);
    }
    let bases = match command.work.load_approved_plans(stack_context.graph.policy.from_plan) {
        Ok(bases) => bases,
        // The user can read the new plans and answer.
        Err(missing) if missing.needs_plan_only && !options.confirm => {
            command.work.reset_plans();
            return command.plan_and_apply(&prompt);
        }
        Err(missing) => return Err(missing.into()),
    };
    if !command.confirm_plans(&prompt)? {
        return Ok(ExitKind::Done);
    }
    command.work.register()?;
    let again: BTreeSet<String> = bases.keys().filter(|key| options.retried.contains(key)).cloned().collect();
    command.apply_approved_plans(&bases, &again, true)
}

/// The question that a run asks before it changes anything.
pub struct ConfirmationPrompt<'a> {
    pub question: &'a str,
    /// If true, do not ask.
    pub confirm: bool,
    /// Print the text of each plan before the question.
    pub text: bool,
}

impl StackCommand<'_> {
    /// Prints the plans, and returns true if they may be applied. If no plan changes anything, suil does not ask.
    fn confirm_plans(&self, prompt: &ConfirmationPrompt<'_>) -> Result<bool, Problem> {
        let statuses = self.work.statuses();
        let render = || self.render_statuses(&statuses, prompt.text);
        if self.context.output == OutputFormat::Text {
            ui::print_stdout(&render())?;
        }
        let empty = |status: &StackStatus| {
            status.state() == StackState::Skipped || status.summary.as_ref().is_some_and(PlanSummary::is_empty)
        };
        if prompt.confirm || statuses.iter().all(empty) {
            return Ok(true);
        }
        ui::prompt::show_before_question(self.context.output, render);
        confirm_apply(prompt.question, &self.work.environment.cancellation)
    }

    /// Plans, prints the plans, asks and applies, all in one run.
    pub fn plan_and_apply(&mut self, prompt: &ConfirmationPrompt<'_>) -> CliResult {
        let work = &mut self.work;
        let conflicts = work.state_conflicts();
        if !conflicts.is_empty() {
            return Err(conflicts);
        }
        work.register()?;
        self.plan()?;
        let statuses = self.work.statuses();
        let well = statuses.iter().all(StackStatus::is_planned);
        if !well || self.stack_context.environment.cancellation.is_requested() {
            self.work.advance(StackRunState::Failed)?;
            self.print_statuses(&statuses, prompt.text)?;
            return Ok(self.report_problems("nothing was applied"));
        }
        let answer = self.confirm_plans(prompt);
        let work = &mut self.work;
        match answer {
            Ok(true) => {}
            answer => {
                // `suil infra resume` would continue a run that is marked as failed.
                work.advance(StackRunState::Superseded)?;
                return answer.map(|_| ExitKind::Done).map_err(Into::into);
            }
        }
        let bases = match work.load_approved_plans(true) {
            Ok(bases) => bases,
            Err(missing) => {
                work.advance(StackRunState::Failed)?;
                return Err(missing.into());
            }
        };
        self.apply_approved_plans(&bases, &BTreeSet::new(), true)
    }

    /// Applies the plans and prints the result. `below` is true if the plans were printed before.
    pub fn apply_approved_plans(&mut self, bases: &ApprovedPlans, again: &BTreeSet<String>, below: bool) -> CliResult {
        let work = &mut self.work;
        let title = if work.run.mode == StackRunMode::Destroy { "destroying" } else { "applying" };
        self.progress.begin(title, work.set.len());
        let ended = work.apply(bases, again);
        self.progress.end();
        ended?;
        if below && self.context.output == OutputFormat::Text {
            ui::print_stdout("\n")?;
        }
        self.print_statuses(&self.work.statuses(), false)?;
        Ok(self.report_problems("running stacks were stopped; the table shows the state of each stack"))
    }
}
