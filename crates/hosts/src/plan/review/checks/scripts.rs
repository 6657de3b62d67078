//! Finds scripts that look right in a plan, but that the node would not run as their author expects.

use crate::plan::Operation;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::commands::script_failures::{find_interpreter, has_bash_test};
use crate::rules::Rule;
use suil_base::core::Problem;

/// Linux takes the carriage return for part of a word.
pub(super) fn check_line_ends(input: &ReviewInput<'_>) -> Vec<Concern> {
    let to_concern = |operation: &Operation| {
        let what = format!("`{}` is a script with Windows line ends, which Linux cannot run", operation.resource());
        let problem = Problem::new(what).help("save the script with LF line ends");
        Concern::new(Rule::WindowsScript, Problem { place: operation.place, ..problem })
    };
    input.plan.operations.iter().filter(|operation| has_windows_script(operation)).map(to_concern).collect()
}

/// Debian's sh takes a test with `[[` for a false one, and goes on.
pub(super) fn check_bash_tests(input: &ReviewInput<'_>) -> Vec<Concern> {
    if input.desired.family.as_deref() != Some("debian") {
        return Vec::new();
    }

    let mut concerns = Vec::new();
    for operation in input.plan.operations.iter().filter(|one| !one.is_of_stock_module() || one.change.has_code_of_data)
    {
        let Some(code) = &operation.change.shown_code else { continue };
        if code.contains("[[") && find_interpreter(code).is_none() && has_bash_test(code) {
            let problem = Problem::new(format!("`{}` has `[[`, but sh runs it", operation.resource()))
                .help("begin the script with the line `#!/bin/bash`");
            concerns.push(Concern::new(Rule::BashTest, Problem { place: operation.place, ..problem }));
        }
    }
    concerns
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
