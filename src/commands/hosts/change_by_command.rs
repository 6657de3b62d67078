//! Runs a command that changes its nodes: in the batches of an apply, with locks, hooks and a record.

use super::host_run::HostRun;
use super::run_command::{CommandRunOptions, list_addresses, print_replies};
use crate::commands::{CliContext, CliResult};
use crate::ui::{self, ExitKind, node_problems::combine_problems};
use std::sync::Arc;
use suil_base::core::{Problem, Problems, clock, problem::ProblemKind};
use suil_hosts::node::NodeTarget;
use suil_hosts::plan::PlanDocument;
use suil_hosts::run::{CommandReply, CommandSteps, HostRunResult, NewRunRecord, NodeOutcome};

/// Connects to all nodes, and performs the steps on them. The exit code is that of an apply.
pub fn change_by_command(
    options: &CommandRunOptions,
    context: &CliContext,
    host_run: &HostRun,
    targets: Vec<NodeTarget>,
    steps: &CommandSteps,
) -> CliResult {
    let mask = host_run.mask();
    let addresses = list_addresses(&targets);
    let rollout = host_run.rollout(&options.rolling, options.hooks)?;
    let planned_run = host_run.plan_command(targets, steps, rollout)?;
    let warnings = planned_run.plan.nodes.iter().flat_map(|node| node.warnings.clone());
    ui::print_warnings(&warnings.collect::<Problems>(), &mask);
    let record = NewRunRecord {
        root: host_run.root(),
        started: clock::now(),
        about: &host_run.describe_run(&options.selection, false),
        // The data of the nodes is not applied.
        nodes: &[],
        plan: PlanDocument { plan: &planned_run.plan, mask: &mask, more: &[] },
    };
    let recorder = Arc::new(record.write()?);
    host_run.watch_record(&recorder);
    let (result, replies) = host_run.perform_command(planned_run, &recorder);
    let of_nodes = list_node_problems(&result, &replies);
    let mut problems: Problems =
        of_nodes.iter().map(|(_, problem)| *problem).chain(&result.problems).cloned().collect();
    let mut combined = combine_problems(of_nodes, &addresses, false);
    combined.extend(result.problems.iter().cloned());
    if host_run.cancellation.is_requested() && problems.is_empty() {
        let what = "interrupted, but every command had ended";
        combined.push(Problem::new(what).kind(ProblemKind::Interrupted));
        problems.clone_from(&combined);
    }
    let is_failed = result.outcomes.iter().any(|(_, outcome)| outcome.is_failure());
    let exit = match problems.is_empty() {
        _ if host_run.cancellation.is_requested() => ExitKind::Interrupted,
        false => ui::problem_view::to_exit_kind(&problems),
        true if is_failed => ExitKind::Failed,
        true => ExitKind::Done,
    };
    recorder.finish(&result.outcomes, exit.code());
    host_run.prune();
    print_replies(&replies, context, host_run)?;
    if !problems.is_empty() {
        ui::problem_view::print_combined_problems(&combined, &problems, &mask);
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
