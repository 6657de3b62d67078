//! Lists the values of layers that cisco-open/stacks reads differently.

use super::layer_selection;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::{layer_options, layer_run, orphaned_output};
use crate::ui::{self, ExitKind, Paint};
use std::sync::Arc;
use suil_base::core::{JsonValue, Mask, PlainValue};
use suil_terraform::layer::lint::{self, LintFinding};

/// The exit code if there are findings.
const FOUND: ExitKind = ExitKind::Failed;
/// The exit code if a layer could not be read.
const TROUBLE: ExitKind = ExitKind::Other(2);

/// Find values that cisco-open/stacks reads differently
///
/// Lists the differences between suil and cisco-open/stacks in this tree, and code that is easily misread. Nothing is
/// written, and no private key is needed.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The exit code is 0 if nothing is found, 1 if something is found, 2 if something could not be checked.

Example:
  suil infra lint --all")]
pub struct LintLayersOptions {
    /// Check these layers: folders, or patterns of folders [default: the one in the current folder]
    #[arg(value_name = "LAYER")]
    layers: Vec<String>,
    /// Check every layer of the tree
    #[arg(long, conflicts_with = "layers")]
    all: bool,
    /// Let templates read files outside the tree
    #[arg(long)]
    allow_outside: bool,
}

/// Prints the findings of the named layers, or of all. Templates may read files outside the tree if
/// `allow_outside` is set.
pub fn lint_layers(options: &LintLayersOptions, context: &CliContext) -> CliResult {
    let mask = Mask::for_output();
    print_findings(&options.layers, options.all, options.allow_outside, context, &mask).or_else(|problems| {
        Ok(match ui::print_problems(&problems, &mask) {
            ExitKind::Failed => TROUBLE,
            exit => exit,
        })
    })
}

fn print_findings(words: &[String], all: bool, allow_outside: bool, context: &CliContext, mask: &Mask) -> CliResult {
    let options = layer_options::read(allow_outside)?;
    let here = layer_options::find_current_folder()?;
    let root = layer_selection::find_selection_root(words, all, &here, &options)?;
    let render_context = Arc::new(layer_run::begin(context, &root, options, mask)?.lenient().without_states());
    let mut paths = layer_selection::select_from_versions(words, all, &here, &render_context, &render_context)?;
    if all {
        paths = orphaned_output::exclude_deleted_layers(&root, paths, &render_context.options)?;
    }
    let linted = lint::lint_layers(&render_context, &paths);
    let text = || ui::lint_report::render(&linted.findings, paths.len(), mask, Paint::ON);
    let value = || {
        PlainValue::from_iter([(
            "findings",
            linted.findings.iter().map(|found| finding_to_plain_value(found, mask)).collect(),
        )])
    };
    ui::print_result(context.output, text, value)?;
    ui::print_warnings(&linted.warnings, mask);
    if !linted.problems.is_empty() {
        ui::print_problems(&linted.problems, mask);
        return Ok(TROUBLE);
    }
    Ok(if linted.findings.is_empty() { ExitKind::Done } else { FOUND })
}

/// `{rule, what, file, line, column, value, original, help}`. The values are JSON as text.
fn finding_to_plain_value(found: &LintFinding, mask: &Mask) -> PlainValue {
    let value =
        |value: &Option<JsonValue>| PlainValue::from(value.as_ref().map(|value| mask.apply(&value.to_json_line())));
    PlainValue::from_iter([
        ("rule", PlainValue::from(found.rule.word())),
        ("what", PlainValue::from(mask.apply(&found.what))),
        ("file", PlainValue::from(found.file.display().to_string())),
        ("line", PlainValue::from(found.place.map(|place| place.line))),
        ("column", PlainValue::from(found.place.map(|place| place.column))),
        ("value", value(&found.value)),
        ("original", value(&found.original)),
        ("help", PlainValue::from(found.help.as_deref().map(|help| mask.apply(help)))),
    ])
}
