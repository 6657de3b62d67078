//! Explains an operation that failed on a node.

use crate::node::{NodeFailure, NodeFailureReason, ScriptOutput};
use crate::plan::{DesiredState, FailedLines, NodePlan, Operation, is_stock_place};
use suil_base::core::{Advice, Place, Problem};

/// The problem of an operation whose script failed, with the node's own message.
pub(crate) fn explain_failed_operation(
    plan: &NodePlan,
    desired: &DesiredState,
    operation: &Operation,
    outcome: &ScriptOutput,
) -> Problem {
    let node = &plan.node;
    let mut problem = Problem::new(format!("node `{node}`: {}, failed", super::name_operation(plan, operation.id)));

    let (stderr, failed_lines) = FailedLines::split_off(&outcome.stderr).unzip();
    let stderr = stderr.unwrap_or(&outcome.stderr);
    let message = if stderr.trim().is_empty() { &outcome.stdout } else { stderr };
    if let Some(place) = find_data_place(desired, operation, message).or(operation.place) {
        problem = problem.at(place);
    }
    if let Some(lines) = failed_lines {
        problem = point_at_lines(problem, operation, lines);
    }

    let lines = shorten_output(message);
    for line in &lines {
        problem = problem.note(format!("{node}: {line}"));
    }
    if lines.is_empty() {
        problem = problem.note(format!("it ended with status {} and printed nothing", outcome.status));
    }

    if has_several_edits(operation) {
        problem = problem.note("the edits were tried together, so any of them may be the cause");
    }

    problem = operation.change.action.explain_status(outcome.status).into_iter().fold(problem, Problem::note);
    if operation.change.attempts.retries > 0 {
        problem = problem.note(format!("suil tried it up to {} times", operation.change.attempts.retries + 1));
    }
    problem.advise(Advice::for_node(node).fix_and_continue())
}

fn point_at_lines(problem: Problem, operation: &Operation, lines: FailedLines) -> Problem {
    let FailedLines { first, last } = lines;
    let numbers = if first == last { format!("line {first}") } else { format!("lines {first} to {last}") };

    let code = operation.change.shown_code.as_deref();
    let place = code.zip(operation.place).and_then(|(code, declared)| lines.find_place(code, declared));
    Problem { place: place.or(problem.place), ..problem }.note(format!("the script failed in its {numbers}"))
}

/// The problem of an operation that did not get to the end of its script.
pub(crate) fn explain_node_failure(operation: &Operation, failure: &NodeFailure) -> Problem {
    let mut problem = (*failure.problem).clone();
    if matches!(failure.reason, NodeFailureReason::Local | NodeFailureReason::Limit) {
        // The node was reached, so its connection settings are right.
        problem.place = operation.place.or(problem.place);
    }

    match failure.reason {
        NodeFailureReason::Lost
            if operation.change.action.changes_packages() || operation.change.traits.outlives_connection =>
        {
            problem.note("the node finishes it; the next run waits for it and reports how it ended")
        }
        NodeFailureReason::Limit
            if operation.change.attempts.timeout.is_some() || operation.change.has_code_of_data =>
        {
            problem.help("set a longer `timeout` for this command")
        }
        _ => problem,
    }
}

/// The line of the data that causes the failed operation. Of several packages, the last one in the node's message is used.
fn find_data_place(desired: &DesiredState, operation: &Operation, message: &str) -> Option<Place> {
    let names = operation.resources.iter().map(|id| (id, id.name().split(": ").next().unwrap_or_default()));
    let (id, name) = names.rev().max_by_key(|(_, name)| message.rfind(name).map(|at| (at + name.len(), name.len())))?;

    let find_module = |name: &String| desired.parts.iter().find(|module| module.name == *name);
    let further = operation.further_modules.iter().filter_map(find_module).find(|module| module.declares(id));
    let module = further.or_else(|| find_module(&operation.module))?;
    let find_declaration = || module.resources.iter().find(|resource| resource.id() == *id)?.place();
    let place = if further.is_some() { find_declaration() } else { operation.place };

    // A module may add a prefix to the user's name, as in `sudoer group-admins`.
    let find_in_data = |name| module.config.find_cause(place, name);
    let command = operation.change.shown_code.as_deref().filter(|_| operation.change.has_code_of_data);
    let find_quoted = || module.config.find_quoted_cause(message);
    if has_several_edits(operation) {
        return find_quoted().or_else(|| find_in_data(name)).or_else(find_declaration);
    }

    find_in_data(command.unwrap_or(name))
        .or_else(|| find_in_data(name.split_once('-')?.1))
        .or_else(|| place.filter(|place| is_stock_place(*place)).and_then(|_| find_quoted()))
        .or_else(find_declaration)
}

/// They all have the name of their file, so a message about that file does not tell them apart.
fn has_several_edits(operation: &Operation) -> bool {
    matches!(operation.resources.as_slice(), [first, _, ..] if first.find_edited_file().is_some())
}

const PROGRESS_OF_APT: [&str; 3] =
    ["Reading package lists...", "Building dependency tree...", "Reading state information..."];
const SHOWN_LAST_LINES: usize = 12;

/// Keeps the first line and the last ones: suil's scripts name the fault before a log, and other programs at their end.
fn shorten_output(output: &str) -> Vec<String> {
    let mut lines: Vec<String> = output
        .trim()
        .lines()
        .filter(|line| !line.trim().is_empty() && !PROGRESS_OF_APT.contains(line))
        .map(str::to_owned)
        .collect();
    let left_out = lines.len().saturating_sub(1 + SHOWN_LAST_LINES);
    if left_out > 1 {
        lines.splice(1..=left_out, [format!("({left_out} lines are left out)")]);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::shorten_output;

    #[test]
    fn a_long_output_keeps_its_first_line_and_says_what_is_left_out() {
        let shorten =
            |count: usize| shorten_output(&(1..=count).map(|n| format!("{n}\n")).collect::<String>()).join(" ");
        assert_eq!(shorten(0), "");
        assert_eq!(shorten(14), "1 2 3 4 5 6 7 8 9 10 11 12 13 14");
        assert_eq!(shorten(15), "1 (2 lines are left out) 4 5 6 7 8 9 10 11 12 13 14 15");
    }
}
