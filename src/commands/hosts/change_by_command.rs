//! Runs a command that changes its nodes: in the batches of an apply, with locks, hooks and a record.

use super::run_command::{CommandRunOptions, list_addresses, print_replies};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind, node_problems::combine_problems};
use std::sync::Arc;
use suil_base::core::{Problem, Problems, problem::ProblemKind};
use suil_hosts::run::driver::{HostDriver, SelectedTargets};

use suil_hosts::run::{CommandReplies, CommandReply, CommandSteps, HostRunResult, NodeOutcome};

/// Connects to all nodes, and performs the steps on them. The exit code is that of an apply.
pub fn change_by_command(
    options: &CommandRunOptions,
    context: &CliContext,
    driver: &HostDriver,
    selected: SelectedTargets,
    steps: &CommandSteps,
) -> CliResult {
    let mask = driver.mask();
    let addresses = list_addresses(&selected.targets);
    let planned_run = driver.plan_command(selected, steps, &options.rolling.to_limits(), options.hooks)?;
    let warnings = planned_run.plan.nodes.iter().flat_map(|node| node.review.list_warnings());
    ui::print_warnings(&warnings.collect::<Problems>(), mask);
    // The data of the nodes is not applied, so it is not recorded.
    let recorder = driver.begin_record(&options.selection.to_plain_value(), &planned_run.plan, &[], &[])?;
    let output = Arc::new(CommandReplies::default());
    let result = driver.apply_plan(planned_run, &recorder, Some(output.clone()));
    let replies = output.take(&result.outcomes);
    let of_nodes = list_node_problems(&result, &replies);
    let mut problems: Problems =
        of_nodes.iter().map(|(_, problem)| *problem).chain(&result.problems).cloned().collect();
    let mut combined = combine_problems(of_nodes, &addresses, false);
    combined.extend(result.problems.iter().cloned());
    if driver.cancellation.is_requested() && problems.is_empty() {
        let what = "interrupted, but every command had ended";
        combined.push(Problem::new(what).kind(ProblemKind::Interrupted));
        problems.clone_from(&combined);
    }
    let is_failed = result.outcomes.iter().any(|(_, outcome)| outcome.is_failure() && !outcome.is_tolerated());
    let exit = match problems.iter().all(|problem| problem.kind == ProblemKind::Warning) {
        _ if driver.cancellation.is_requested() => ExitKind::Interrupted,
        false => ui::problem_view::to_exit_kind(&problems),
        true if is_failed => ExitKind::Failed,
        true => ExitKind::Done,
    };
    driver.finish_record(&recorder, &result.outcomes, &result.problems, exit.code());
    print_replies(&replies, context, driver)?;
    if !problems.is_empty() {
        ui::problem_view::print_combined_problems(&combined, &problems, mask);
    }
    Ok(exit)
}

/// The problems of the nodes, except those that the output of a command explains.
fn list_node_problems<'a>(result: &'a HostRunResult, replies: &[CommandReply]) -> Vec<(&'a str, &'a Problem)> {
    let has_status = |reply: &CommandReply| reply.answer.as_ref().is_ok_and(|output| output.status != 0);
    let nodes = result.outcomes.iter().zip(replies);
    let of_node = |((node, outcome), reply): (&'a (String, NodeOutcome), &CommandReply)| {
        let explained = if has_status(reply) { 1 } else { 0 };
        outcome.problems().into_iter().skip(explained).map(move |problem| (node.as_str(), problem))
    };
    nodes.flat_map(of_node).collect()
}
