//! Finds scripts that look right in a plan, but that the node would not run as their author expects.

use crate::plan::Operation;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

/// A line that begins with one of these words asks a question before its `&&`, and may well fail.
const TESTS: [&str; 14] =
    ["[", "[[", "!", "test", "grep", "id", "getent", "command", "type", "which", "if", "elif", "while", "until"];

/// Linux takes the carriage return for part of a word.
pub(super) fn check_line_ends(input: &ReviewInput<'_>) -> Vec<Concern> {
    let to_concern = |operation: &Operation| {
        let what = format!("`{}` is a script with Windows line ends, which Linux cannot run", operation.resource());
        let problem = Problem::new(what).help("save the script with LF line ends");
        Concern::new(Rule::WindowsScript, Problem { place: operation.place, ..problem })
    };
    input.plan.operations.iter().filter(|operation| has_windows_script(operation)).map(to_concern).collect()
}

/// sh continues after some failures, and the command's guard then takes the script for finished.
pub(super) fn check_hidden_failures(input: &ReviewInput<'_>) -> Vec<Concern> {
    let is_sh_bash = matches!(input.desired.family.as_deref(), Some("redhat" | "suse" | "arch"));

    let check = |operation: &Operation| {
        let code = operation.change.shown_code.as_deref().filter(|_| !operation.is_of_stock_module())?;
        // A here-document may be meant for another shell, or for a file.
        let code = code.split("<<").next()?;

        let problem = match find_bash_syntax(code).filter(|_| !is_sh_bash) {
            Some(syntax) => Problem::new(format!("`{}` has `{syntax}`, but sh runs it", operation.resource()))
                .help("for bash, put the script between `bash -e <<'END'` and `END`"),
            None => {
                let line = find_unchecked_chain(code)?;
                Problem::new(format!("`{}` continues if line {line} fails before its `&&`", operation.resource()))
                    .help("write each command on its own line, or end that line with `|| exit`")
            }
        };
        Some(Concern::new(Rule::HiddenScriptFailure, Problem { place: operation.place, ..problem }))
    };
    input.plan.operations.iter().filter_map(check).collect()
}

pub(super) fn check_written_files(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for write in input.desired.list_command_writes(input.plan) {
        let ((_, command), (module, file)) = (write.command, write.file);
        let what =
            format!("`{}` writes to {}, whose whole content module `{module}` manages", command.id(), file.name());
        let problem = Problem::new(what)
            .help("they would undo each other: make the change in the file's content or template instead");
        concerns.push(Concern::new(Rule::OverwrittenCommand, Problem { place: command.place(), ..problem }));
    }
    concerns
}

fn has_windows_script(operation: &Operation) -> bool {
    let has_script_name = operation.resources.iter().any(|id| id.name().ends_with(".sh"));
    let content = operation.change.diff.text.as_ref().map(|diff| &diff.after);
    let script = content.filter(|text| has_script_name || text.starts_with("#!"));

    let first_line = script.or(operation.change.shown_code.as_ref()).and_then(|script| script.split('\n').next());
    first_line.is_some_and(|line| line.ends_with('\r'))
}

fn find_bash_syntax(code: &str) -> Option<&str> {
    if code.contains("bash -") {
        return None;
    }
    code.split_whitespace().find(|word| ["#!/bin/bash", "[[", "pipefail"].contains(word))
}

/// Returns the number of a line such as `cd app && make`, unless it is the last line, whose status counts.
fn find_unchecked_chain(code: &str) -> Option<usize> {
    let is_unchecked = |line: &str| {
        let Some((first_command, _)) = line.split_once(" && ") else { return false };
        let is_test = first_command.split(' ').next().is_some_and(|word| TESTS.contains(&word));
        let is_plain = !first_command.starts_with([' ', '#']) && !first_command.contains(['\'', '"', '(']);
        is_plain && !is_test && !line.contains("||") && !line.ends_with(['\\', '&'])
    };

    let lines = Vec::from_iter(code.trim_end().lines());
    let (_, earlier_lines) = lines.split_last()?;
    Some(earlier_lines.iter().position(|line| is_unchecked(line))? + 1)
}
