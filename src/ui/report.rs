//! Reports of a run for other programs: JUnit for test results, Markdown for a comment on a pull request.
//!
//! They are built from the record, so a report right after the run and a later one are the same.

pub mod junit;
pub mod markdown;

use suil_base::core::{Mask, Problem};

/// The subject of a report.
pub enum ReportSubject<'a> {
    Run {
        story: &'a suil_hosts::run::record::run_history::RunReport,
    },
    /// Nothing ran: because of problems, or because there was nothing to do.
    Problems {
        problems: &'a [Problem],
        mask: &'a Mask,
    },
}

impl ReportSubject<'_> {
    /// True if nothing ran because there was nothing to do.
    fn is_nothing(&self) -> bool {
        match self {
            ReportSubject::Run { .. } => false,
            ReportSubject::Problems { problems, .. } => {
                super::problem_view::to_exit_kind(problems) == super::ExitKind::Done
            }
        }
    }
}

/// The format of a report.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReportFormat {
    Junit,
    Markdown,
}

/// Renders a report.
pub fn render(form: ReportFormat, subject: &ReportSubject<'_>) -> String {
    match form {
        ReportFormat::Junit => junit::render(subject),
        ReportFormat::Markdown => markdown::render(subject),
    }
}
