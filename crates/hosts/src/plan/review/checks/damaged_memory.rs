//! Finds the parts of a node's memory that cannot be read.

use crate::plan::health::UnprovenRuns;
use crate::plan::node_memory::{ListState, NodeMemory};
use crate::plan::review::Concern;
use crate::plan::review::evidence::{PlanPurpose, ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

/// The path of the list on the node, if suil becomes root there.
const LIST_FILE: &str = "/var/lib/suil/managed";

pub(super) fn check_triggers(input: &ReviewInput<'_>) -> Vec<Concern> {
    let memory = NodeMemory::read(input.facts);
    let Err(reason) = &memory.pending_triggers else { return Vec::new() };
    if input.facts.lacks_answers() {
        let is_reported = matches!(memory.list_state, ListState::Unreadable(_));
        return Vec::from_iter((!is_reported).then(|| report_unreadable(input, explain_missing_answer(reason))));
    }

    let problem = Problem::new("its pending triggers cannot be read").note(reason).help(
        "check the owner of the file `owed` and of its folder. If the file is damaged, remove it, and then restart services and repeat commands by hand",
    );
    vec![report_unreadable(input, problem)]
}

pub(super) fn check_list(input: &ReviewInput<'_>) -> Vec<Concern> {
    let memory = NodeMemory::read(input.facts);
    if let ListState::Unreadable(reason) = &memory.list_state {
        if input.facts.lacks_answers() {
            return vec![report_unreadable(input, explain_missing_answer(reason))];
        }

        let problem = Problem::new("the list of what suil manages there cannot be read")
            .note(reason)
            .help("check the owner of that path on the node; if you remove the list, suil creates a new one");
        return vec![report_unreadable(input, problem)];
    }

    let problem = explain_broken_lines(&memory.broken_lines);
    Vec::from_iter(problem.map(|problem| Concern::new(Rule::DamagedMemory, input.name_node(problem))))
}

fn explain_missing_answer(reason: &str) -> Problem {
    Problem::new("it has not answered all questions about its state")
        .note(reason)
        .help("find out what keeps the node busy, and try again")
}

/// A plan without these files may lack a restart, and its run could not record what it has done. Reading facts needs neither.
fn report_unreadable(input: &ReviewInput<'_>, problem: Problem) -> Concern {
    let rule = if input.purpose == PlanPurpose::Command { Rule::DamagedMemory } else { Rule::UnreadableMemory };
    Concern::new(rule, input.name_node(problem))
}

/// The resources of damaged lines are never removed, so the user must know about them.
fn explain_broken_lines(lines: &[String]) -> Option<Problem> {
    let (first, others) = lines.split_first()?;
    let more = if others.is_empty() { String::new() } else { format!(", and {} more", others.len()) };

    let help =
        format!("remove that line from {LIST_FILE} on the node; suil then treats its resource as not created by suil");
    let problem = Problem::new("the list of what suil manages there is damaged");
    Some(problem.note(format!("an invalid line: `{}`{more}", first.escape_debug())).help(help))
}

pub(super) fn check_unproven_runs(input: &ReviewInput<'_>) -> Vec<Concern> {
    let record = input.desired.list_names().find_map(|name| UnprovenRuns::read(name, input.facts));
    let Some(Err(error)) = record else { return Vec::new() };
    if input.facts.lacks_answers() {
        let is_reported = NodeMemory::read(input.facts).pending_triggers.is_err();
        return Vec::from_iter((!is_reported).then(|| report_unreadable(input, explain_missing_answer(&error))));
    }

    let problem = Problem::new("the checks of an earlier run have not passed, and their record is damaged")
        .note(error)
        .help("check the services of the node by hand");
    vec![Concern::new(Rule::DamagedMemory, input.name_node(problem))]
}
