//! Validates the configuration and the graph of a tree of stacks.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_discovery::{print_guess_note, print_notes, refuse_terragrunt_tree};
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::ui::{self, ExitKind, OutputFormat};
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, PlainValue, Problem, problem::ProblemKind};
use suil_terraform::graph::{self, WarningCode};

/// Check the configuration and the graph of a whole tree
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra validate --repo-root ~/infra")]
pub struct ValidateStackTreeOptions {
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Prints the problems of a tree, and the number of its stacks, modules and edges.
pub fn validate_stack_tree(options: &ValidateStackTreeOptions, context: &CliContext) -> CliResult {
    let (tree, _) = stack_tree::open(&options.tree, None, context)?;
    let graph = &tree.graph;
    refuse_terragrunt_tree(graph)?;

    let mut checked = graph::check(graph);
    let mut warnings = graph.warnings.clone();
    warnings.extend(checked.warnings.iter().cloned());
    // Other commands do not need the schedule, so they work without it.
    checked.errors.extend(warnings.extract_if(.., |warning| warning.code == WarningCode::DriftSchedule));
    for missing in
        graph.stacks.iter().flat_map(|stack| graph::missing_dependencies::list_missing_dependencies(graph, stack))
    {
        warnings.retain(|warning| (warning.code, &warning.subject) != (missing.code, &missing.subject));
        checked.errors.push(missing);
    }

    let stacks = graph.stacks.iter().filter(|stack| !stack.external).count();
    let counts = [
        ("stacks", PlainValue::from(stacks)),
        ("modules", PlainValue::from(graph.modules.len())),
        ("edges", PlainValue::from(graph.edges.len())),
    ];
    let told =
        [("errors", PlainValue::from_serialize(&checked.errors)), ("warnings", PlainValue::from_serialize(&warnings))];
    let text = || {
        let end = match (checked.errors.len(), warnings.len()) {
            (0, 0) => "nothing wrong".to_owned(),
            (0, n) => format_count(n, "warning"),
            (n, 0) => format_count(n, "error"),
            (n, m) => format!("{}, {}", format_count(n, "error"), format_count(m, "warning")),
        };
        let (stacks, modules) = (format_count(stacks, "stack"), format_count(graph.modules.len(), "module"));
        format!("{stacks}, {modules}, {}: {end}\n", format_count(graph.edges.len(), "edge"))
    };
    ui::print_result(context.output, text, || counts.into_iter().chain(told).collect())?;
    if context.output == OutputFormat::Text {
        ui::print_warnings(&ui::graph::to_problems(&warnings, &tree.root), &Mask::new());
    }
    print_guess_note(graph);
    print_notes(graph);
    if checked.errors.is_empty() {
        return Ok(ExitKind::Done);
    }
    let errors = ui::graph::to_problems(&checked.errors, &tree.root);
    Err(errors.into_iter().map(|problem: Problem| problem.kind(ProblemKind::Failed)).collect())
}
