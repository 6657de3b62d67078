//! Checks stacks for drift.

use crate::project::CliContext;
use crate::project::stacks::stack_context::{StackContext, interrupted_problem};
use crate::project::stacks::stack_discovery::require_stacks;
use crate::project::stacks::stack_selection::StackSelection;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::ui::{self, ExitKind, Paint, left_behind, stack_run_view};
use chrono::TimeDelta;
use suil_base::core::duration::parse_duration;
use suil_base::core::{PlainValue, Problem, Problems, clock, problem::ProblemKind};
use suil_terraform::stacks::JobFacts;
use suil_terraform::stacks::drift::{DriftCheck, DriftOptions, check_drift};
use suil_terraform::store::DriftState;

/// Check whether real resources still match the states
///
/// Plans each stack. Nothing is applied and nothing is locked. The results are stored, so that the
/// next check can show what is new.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The exit code is 0 if all stacks are clean, 2 if a stack has drifted or has no state, 1 if a stack could not be \
checked.

Examples:
  suil infra drift --all
  suil infra drift --all --max-age 24h")]
pub struct CheckDriftOptions {
    /// Check these stacks
    #[arg(value_name = "STACK")]
    pub stacks: Vec<String>,
    /// Select stacks as for `plan`: by key, folder or pattern
    #[arg(long = "stacks", alias = "stack", value_name = "STACK", value_delimiter = ',', conflicts_with = "all")]
    pub selected: Vec<String>,
    /// Check every stack of the tree
    #[arg(long, conflicts_with = "stacks")]
    pub all: bool,
    /// Leave these stacks out
    #[arg(long, value_name = "STACK", value_delimiter = ',')]
    pub exclude_stacks: Vec<String>,
    /// Reuse the result of the last check if it is younger than this: `90s`, `30m`, `24h`, `7d`
    #[arg(long, value_name = "AGE", value_parser = parse_age)]
    pub max_age: Option<TimeDelta>,
    /// Check this many stacks at once [default: `apply.max_parallel` of the tree, or 6]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub parallel: Option<u16>,
    #[command(flatten)]
    pub tree: StackTreeArgs,
    /// Set in a job of GitHub Actions.
    #[arg(skip)]
    pub job: Option<JobFacts>,
}

/// Compares the resources of stacks with their states, prints the differences and records them. Returns the exit code,
/// and the result of each stack.
pub fn check_stack_drift(
    options: CheckDriftOptions,
    context: &CliContext,
) -> Result<(ExitKind, Vec<DriftCheck>), Problems> {
    if !options.all && options.stacks.is_empty() && options.selected.is_empty() {
        return Err(Problem::usage("no stack is selected")
            .help("name stacks, or check every stack with `--all`")
            .into());
    }

    let mut stack_context = StackContext::new(&options.tree, context)?;
    stack_context.environment.job = options.job;
    require_stacks(&stack_context.graph)?;
    let choice = StackSelection {
        stacks: [options.stacks, options.selected].concat(),
        all: options.all,
        exclude_stacks: options.exclude_stacks,
        ..StackSelection::default()
    };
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
    let left = stack_context.list_left_behind(&choice, |_| true)?;
    let value = || {
        let stacks = looks.iter().map(|look| ui::drift_report::to_plain_value(look, mask)).collect::<PlainValue>();
        PlainValue::from_iter([("stacks", stacks), (left_behind::KEY, left_behind::to_plain_value(&left))])
    };
    ui::print_result(context.output, text, value)?;
    ui::print_warnings(&left_behind::to_warnings(&left), mask);

    let mut problems: Problems = looks.iter().flat_map(|look| look.problems.clone()).collect();
    if stack_context.environment.cancellation.is_requested() {
        let left = set.len() - looks.len();
        problems.push(interrupted_problem(&format!("{left} of {} stacks were not checked", set.len())));
    }
    let has = |state| looks.iter().any(|look: &DriftCheck| look.drift.state == state);
    let printed = if problems.is_empty() { ExitKind::Done } else { ui::print_problems(&problems, mask) };
    let exit = match (has(DriftState::Failed), has(DriftState::Drifted) || has(DriftState::NoState)) {
        _ if problems.iter().any(|problem| problem.kind != ProblemKind::Warning) => printed,
        (true, _) => ExitKind::Failed,
        (false, true) => ExitKind::Differences,
        (false, false) => ExitKind::Done,
    };
    Ok((exit, looks))
}

/// Parses a length of time such as `24h`.
fn parse_age(text: &str) -> Result<TimeDelta, String> {
    let age = parse_duration(text).and_then(|age| TimeDelta::from_std(age).ok());
    let age = age.filter(|age| u32::try_from(age.num_days()).is_ok());
    age.ok_or_else(|| "a number and `s`, `m`, `h` or `d`, such as `24h`".to_owned())
}

#[cfg(test)]
mod tests {
    use super::parse_age;

    #[test]
    fn an_age_has_a_unit() {
        let seconds = |text| parse_age(text).map(|age| age.num_seconds()).ok();
        assert_eq!(["90s", "30m", "24h", "7d", "0s"].map(seconds), [90, 1800, 86_400, 604_800, 0].map(Some));
        assert_eq!(["", "7", "d", "-1h", "1.5h", "9999999999d", "1w"].map(seconds), [None; 7]);
    }
}
