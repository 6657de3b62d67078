//! Finds values that the original interpreted differently, and values that probably do not have the intended effect.
//!
//! Input: a run and folders of layers. Output: findings with their places. Nothing is written, and no envelope must be
//! decrypted.

mod merged_lists;
mod rule;
mod shared_secrets;
mod templates;
mod variable_files;

pub use rule::LintRule;

use crate::layer::{self, NOT_READ, RenderContext, StackLayer, output_entries, unread_files, variable_levels};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{JsonValue, Place, Problem, Problems, parallel_map::parallel_map, problem::ProblemKind};

/// One finding.
#[derive(Clone, PartialEq, Debug)]
pub struct LintFinding {
    pub rule: LintRule,
    /// One line.
    pub what: String,
    /// The file, relative to the root.
    pub file: PathBuf,
    /// The place in the file; `None` if the whole file or folder is meant.
    pub place: Option<Place>,
    /// The value in suil and Terraform, if the rule shows it.
    pub value: Option<JsonValue>,
    /// The value in the original, if it is known.
    pub original: Option<JsonValue>,
    /// The remedy.
    pub help: Option<String>,
}

impl LintFinding {
    fn new(rule: LintRule, what: impl Into<String>, file: impl Into<PathBuf>) -> LintFinding {
        let (what, file) = (what.into(), file.into());
        LintFinding { rule, what, file, place: None, value: None, original: None, help: None }
    }

    fn at(rule: LintRule, what: impl Into<String>, place: Place) -> LintFinding {
        LintFinding { place: Some(place), ..LintFinding::new(rule, what, place.path()) }
    }

    fn help(self, help: impl Into<String>) -> LintFinding {
        LintFinding { help: Some(help.into()), ..self }
    }

    fn order(&self) -> (PathBuf, u32, u32, LintRule, String) {
        let (line, column) = self.place.map_or((0, 0), |place| (place.line, place.column));
        (self.file.clone(), line, column, self.rule, self.what.clone())
    }
}

/// The findings by place, and the files that could not be checked.
#[derive(Debug, Default)]
pub struct LintResult {
    pub findings: Vec<LintFinding>,
    pub problems: Problems,
    /// The skipped checks, with reasons.
    pub warnings: Problems,
}

/// Checks the layers at `paths` and the files that they share.
pub fn lint_layers(context: &Arc<RenderContext>, paths: &[PathBuf]) -> LintResult {
    let mut all = LintResult::default();
    for found in parallel_map(paths, |path| lint_layer(context, path)) {
        all.findings.extend(found.findings);
        all.problems.extend(found.problems);
        all.warnings.extend(found.warnings);
    }
    if all.findings.iter().any(|finding| finding.rule == LintRule::EnvironmentOrder) {
        match shared_secrets::lint_shared_secrets(context) {
            Ok(found) => all.findings.extend(found),
            Err(found) => all.problems.extend(found),
        }
    }
    all.findings.sort_by_cached_key(LintFinding::order);
    all.findings.dedup_by(|a, b| a.order() == b.order());
    // A file that several layers read is reported once.
    suil_base::core::problem::sort(&mut all.problems);
    all
}

fn lint_layer(context: &Arc<RenderContext>, path: &Path) -> LintResult {
    let mut found = LintResult::default();
    let layer = match StackLayer::find_in(context, path) {
        Ok(layer) => layer,
        Err(problem) => {
            let finding = LintFinding::new(LintRule::LayerName, problem.what, context.sources.display_path(path));
            found.findings.push(LintFinding { help: problem.help, ..finding });
            return found;
        }
    };
    let LintResult { findings, problems, warnings } = &mut found;
    let mut levels = Vec::new();
    for (files, _) in variable_levels::list_levels(context, &layer) {
        match files
            .and_then(|files| files.iter().map(|path| context.sources.variables(path)).collect::<Result<Vec<_>, _>>())
        {
            Ok(files) => levels.extend(files),
            Err(more) => problems.extend(more),
        }
    }
    for file in &levels {
        variable_files::lint_variables(file, findings);
    }
    merged_lists::lint_levels(&levels, findings);
    match unread_files::find_unread_files(context, &layer) {
        Ok(unread) => findings.extend(unread.into_iter().map(|(path, help)| {
            let shown = context.sources.display_path(&path);
            LintFinding::new(LintRule::UnreadFile, "this file is never read", shown).help(help)
        })),
        Err(more) => problems.extend(more),
    }
    // Their problems are reported by the rendering.
    if let Ok(pieces) = output_entries::collect_entries(context, &layer) {
        templates::lint_sources(context, &layer, &pieces, findings);
    }
    match layer::build_layer(context, &layer) {
        Ok(built) => templates::lint_built_layer(context, &layer, &built, findings),
        Err(more) => {
            let (denied, more): (Problems, Problems) = more.into_iter().partition(|one| one.what.contains(NOT_READ));
            problems.extend(more.into_iter().filter(|problem| problem.kind != ProblemKind::Warning));
            if !denied.is_empty() {
                let what = format!("the rendered templates of `{}` are not checked", layer.label());
                warnings.push(Problem::warning(what).note("they read outputs or resources of other layers"));
            }
        }
    }
    found
}
