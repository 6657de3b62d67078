//! Why the work on a webhook or a job ended early.

use super::api_client::GithubError;
use chrono::{DateTime, Utc};
use suil_base::core::{Problem, Problems, clock};

#[derive(Debug)]
pub enum WorkError {
    Github(GithubError),
    /// The configuration of a repository is not valid.
    Problems(Problems),
    /// Git or the store failed.
    Failed(Problem),
    /// Something that the work needs is under way.
    Early {
        until: DateTime<Utc>,
    },
}

impl From<GithubError> for WorkError {
    fn from(error: GithubError) -> WorkError {
        WorkError::Github(error)
    }
}

impl From<Problem> for WorkError {
    fn from(problem: Problem) -> WorkError {
        WorkError::Failed(problem)
    }
}

impl From<Problems> for WorkError {
    fn from(problems: Problems) -> WorkError {
        WorkError::Problems(problems)
    }
}

fn join_lines(problems: &[Problem]) -> String {
    let lines = problems.iter().flat_map(|problem| {
        std::iter::once(problem.what.as_str()).chain(problem.notes.iter().map(|note| note.text.as_str()))
    });
    lines.collect::<Vec<_>>().join("; ")
}

impl std::fmt::Display for WorkError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            WorkError::Github(error) => error.fmt(f),
            WorkError::Early { until } => write!(f, "not possible before {}", clock::format_timestamp(*until)),
            WorkError::Problems(problems) => f.write_str(&join_lines(problems)),
            WorkError::Failed(problem) => f.write_str(&join_lines(std::slice::from_ref(problem))),
        }
    }
}
