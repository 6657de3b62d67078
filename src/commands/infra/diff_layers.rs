//! Compares the output folders of layers with those of another revision.

use super::layer_selection;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::{layer_options, layer_run};
use crate::ui::{self, ExitKind, Paint};
use std::sync::Arc;
use suil_base::core::{Mask, PlainValue, Problems, problem::ProblemKind};
use suil_base::git::GitRepository;
use suil_terraform::layer::compare::{LayerComparison, LayerDiff, LayerFileChange};

/// Show what a change does to the output folders of layers
///
/// Renders the working tree and a git revision, both in memory, and compares them file by file. The working tree is
/// only read. Secrets are shown as digests.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The exit code is as for diff(1): 0 if nothing differs, 1 if something differs, 2 if a side cannot be rendered.

Examples:
  suil infra diff
  suil infra diff --all --ref main")]
pub struct DiffLayersOptions {
    /// Compare these layers: folders, or patterns of folders [default: the one in the current folder]
    #[arg(value_name = "LAYER")]
    pub layers: Vec<String>,
    /// Compare every layer that either side has
    #[arg(long, conflicts_with = "layers")]
    pub all: bool,
    /// Compare with this revision; `REV...` is the merge base of REV and the current branch
    #[arg(long = "ref", value_name = "REV", default_value = "HEAD")]
    pub revision: String,
    /// Let templates read files outside the tree
    #[arg(long)]
    pub allow_outside: bool,
}

/// The exit code if something differs, as with diff(1).
const DIFFERENT: ExitKind = ExitKind::Failed;
/// The exit code if a side cannot be rendered.
const TROUBLE: ExitKind = ExitKind::Other(2);

/// Renders layers from the working tree and from a git revision and prints the differences.
pub fn diff_layers(options: &DiffLayersOptions, context: &CliContext) -> CliResult {
    let mask = Mask::for_output();
    match compare_layers(options, context, &mask) {
        Ok(exit) => Ok(exit),
        Err(problems) => Ok(match ui::print_problems(&problems, &mask) {
            ExitKind::Failed => TROUBLE,
            exit => exit,
        }),
    }
}

fn compare_layers(options: &DiffLayersOptions, context: &CliContext, mask: &Mask) -> CliResult {
    let tree_options = layer_options::read(options.allow_outside)?;
    let here = layer_options::find_current_folder()?;
    let root = layer_selection::find_selection_root(&options.layers, options.all, &here, &tree_options)?;
    let folders = [&tree_options.environments, &tree_options.stacks].map(|folder| format!("{}/", folder.display()));
    let revision = GitRepository::find(&root)?.with_folders(folders.to_vec()).revision(&options.revision)?;
    let (name, commit) = (revision.name().to_owned(), revision.commit().to_owned());
    let after = Arc::new(layer_run::begin_for_user(context, &root, tree_options, mask)?.lenient());
    let before = after.of_revision(Arc::new(revision));
    let paths = layer_selection::select_from_versions(&options.layers, options.all, &here, &after, &before)?;
    let both = LayerComparison { revision: name, before: Arc::new(before), after, mask: mask.clone() };
    let (mut compared, mut warnings, mut problems) = (Vec::new(), Problems::new(), Problems::new());
    for result in both.compare(&paths) {
        match result {
            Ok(mut found) => {
                warnings.append(&mut found.warnings);
                compared.push(found);
            }
            Err(found) => problems.extend(found.into_iter().filter(|problem| problem.kind != ProblemKind::Warning)),
        }
    }
    warnings.extend(both.warn_closed_secrets());
    let failed = paths.len() - compared.len();
    let text = || ui::layer_diff::render(&compared, failed, &both.revision, &both.after.options.output, Paint::ON);
    let value = || layers_to_plain_value(&compared, &both.revision, &commit);
    ui::print_result(context.output, text, value)?;
    ui::print_warnings(&warnings, mask);
    if !problems.is_empty() {
        ui::print_problems(&problems, mask);
        return Ok(TROUBLE);
    }
    let same = compared.iter().all(|layer| layer.status() == "same");
    Ok(if same { ExitKind::Done } else { DIFFERENT })
}

/// `{from: {revision, commit}, layers: [{layer, change, files: [{file, change, secret, binary, mode, diff}]}]}`.
/// Layers without a difference are included.
fn layers_to_plain_value(compared: &[LayerDiff], revision: &str, commit: &str) -> PlainValue {
    let layer = |found: &LayerDiff| {
        PlainValue::from_iter([
            ("layer", PlainValue::from(&found.layer)),
            ("change", PlainValue::from(found.status())),
            ("files", found.files.iter().map(file_to_plain_value).collect()),
        ])
    };
    let from = PlainValue::from_iter([("revision", PlainValue::from(revision)), ("commit", PlainValue::from(commit))]);
    PlainValue::from_iter([("from", from), ("layers", compared.iter().map(layer).collect())])
}

fn file_to_plain_value(change: &LayerFileChange) -> PlainValue {
    let executable = |side: Option<bool>| PlainValue::from(side);
    let mode = PlainValue::from_iter([
        ("before", executable(change.before.as_ref().map(|side| side.executable))),
        ("after", executable(change.after.as_ref().map(|side| side.executable))),
    ]);
    let diff = change.unified();
    PlainValue::from_iter([
        ("file", PlainValue::from(change.path.display().to_string())),
        ("change", PlainValue::from(change.status())),
        ("secret", PlainValue::from(change.secret)),
        ("binary", PlainValue::from(diff.is_none())),
        ("executable", mode),
        ("diff", PlainValue::from(diff)),
    ])
}
