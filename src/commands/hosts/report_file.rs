//! `--report FORM=FILE`.

use crate::ui::report::{ReportFormat, ReportSubject, render};
use std::path::PathBuf;
use suil_base::core::{Mask, Problem, Problems, file, output_mask::mask_output, problem::ProblemKind};
use suil_hosts::run::record::run_history::RunReport;

/// A report that the user requested.
#[derive(Clone, Debug)]
pub struct ReportFile {
    form: ReportFormat,
    path: PathBuf,
}

/// Reads `junit=FILE` or `markdown=FILE`.
pub fn parse(text: &str) -> Result<ReportFile, String> {
    let form = |word: &str| match word {
        "junit" => Some(ReportFormat::Junit),
        "markdown" => Some(ReportFormat::Markdown),
        _ => None,
    };
    let parsed = text.split_once('=').and_then(|(word, path)| Some((form(word)?, path)));
    let (form, path) = parsed.filter(|(_, path)| !path.is_empty()).ok_or("`junit=FILE` or `markdown=FILE`")?;
    let path = std::path::absolute(path).map_err(|_| "a path in an existing folder")?;
    Ok(ReportFile { form, path })
}

/// Finds reports that cannot be written, before the run begins.
pub fn check(reports: &[ReportFile]) -> Result<(), Problems> {
    let wrong =
        |report: &&ReportFile| report.path.is_dir() || !report.path.parent().is_some_and(|folder| folder.is_dir());
    let problem = |report: &ReportFile| {
        let (path, folder) = (report.path.display(), report.path.parent().unwrap_or(&report.path).display());
        match report.path.is_dir() {
            true => {
                Problem::usage(format!("cannot write the report to `{path}`: it is a folder")).help("name a file in it")
            }
            false => Problem::usage(format!("cannot write the report: the folder `{folder}` does not exist"))
                .help("create it first"),
        }
    };
    let problems: Problems = reports.iter().filter(wrong).map(problem).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

/// Writes the reports of a run. A new file can only be read by its owner, because it contains text from nodes; an
/// existing file keeps its mode.
pub fn write(reports: &[ReportFile], story: &RunReport) -> Result<(), Problem> {
    write_all(reports, &ReportSubject::Run { story })
}

/// Writes reports that explain why nothing ran. If that fails, the problems are printed anyway.
pub fn write_problems(reports: &[ReportFile], problems: &[Problem], mask: &Mask) {
    if let Err(problem) = write_all(reports, &ReportSubject::Problems { problems, mask }) {
        crate::ui::print_warnings(&[problem.kind(ProblemKind::Warning)], mask);
    }
}

fn write_all(reports: &[ReportFile], subject: &ReportSubject<'_>) -> Result<(), Problem> {
    reports.iter().try_for_each(|report| {
        let path = &report.path;
        let kept = path.metadata().ok().map(|found| found.permissions());
        file::write(path, mask_output(&render(report.form, subject)).as_bytes(), 0o600)?;
        let Some(kept) = kept else { return Ok(()) };
        std::fs::set_permissions(path, kept).map_err(|error| Problem::io("set the mode of", path, &error))
    })
}
