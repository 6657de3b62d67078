//! Checks stacks for drift.

use super::stack_context::{StackContext, StackSelection, interrupted_problem};
use super::stack_discovery::require_stacks;
use super::stack_tree::StackTreeArgs;
use crate::commands::CliContext;
use crate::ui::{self, ExitKind, Paint, stack_run_view};
use chrono::TimeDelta;
use suil_base::core::{PlainValue, Problems, clock, problem::ProblemKind};
use suil_terraform::stacks::drift::{DriftCheck, DriftOptions, check_drift};
use suil_terraform::store::DriftState;

/// The settings of [`check_stack_drift`].
pub struct CheckDriftOptions {
    pub stacks: Vec<String>,
    /// Check every stack of the tree.
    pub all: bool,
    /// Reuse the last result of a stack if it is younger than this.
    pub max_age: Option<TimeDelta>,
    /// The number of stacks that are checked at once.
    pub parallel: Option<u16>,
    pub tree: StackTreeArgs,
}

/// Compares the resources of stacks with their states, prints the differences and records them. Returns the exit code,
/// and the result of each stack.
pub fn check_stack_drift(
    options: CheckDriftOptions,
    context: &CliContext,
) -> Result<(ExitKind, Vec<DriftCheck>), Problems> {
    let stack_context = StackContext::new(&options.tree, context)?;
    require_stacks(&stack_context.graph)?;
    let choice = StackSelection { stacks: options.stacks, all: options.all, ..StackSelection::default() };
    let set = stack_context.select_stacks(&choice, false)?;
    let parallel = options.parallel.map_or(stack_context.graph.policy.max_parallel, usize::from);
    let progress = stack_run_view::StackProgressView::new(&stack_context.environment.cancellation);
    progress.begin("checking for drift", set.len());
    let ask = DriftOptions { graph: &stack_context.graph, parallel, max_age: options.max_age };
    let looks = check_drift(&stack_context.environment, &set.units, &*stack_context.store, ask, &progress);
    progress.end();
    let looks = looks?;
    let mask = &stack_context.mask;
    let text = || ui::drift_report::render(&looks, clock::now(), ui::terminal_width(), mask, Paint::ON);
    let value = || {
        PlainValue::from_iter([(
            "stacks",
            looks.iter().map(|look| ui::drift_report::to_plain_value(look, mask)).collect::<PlainValue>(),
        )])
    };
    ui::print_result(context.output, text, value)?;
    let mut problems: Problems = looks.iter().flat_map(|look| look.problems.clone()).collect();
    if stack_context.environment.cancellation.is_requested() {
        let left = set.len() - looks.len();
        problems.push(interrupted_problem(&format!("{left} of {} stacks were not checked", set.len())));
    }
    let has = |state| looks.iter().any(|look: &DriftCheck| look.drift.state == state);
    let printed = if problems.is_empty() { ExitKind::Done } else { ui::print_problems(&problems, mask) };
    let exit = match (has(DriftState::Failed), has(DriftState::Drifted)) {
        _ if problems.iter().any(|problem| problem.kind != ProblemKind::Warning) => printed,
        (true, _) => ExitKind::Failed,
        (false, true) => ExitKind::Differences,
        (false, false) => ExitKind::Done,
    };
    Ok((exit, looks))
}
