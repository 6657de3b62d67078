//! The jobs that the server gives itself, and their subjects. Their names and payloads are stored in the queue.

use serde::{Deserialize, Serialize};
use suil_base::core::Problem;

/// The subject of a run or a job within its repository.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WorkScope {
    Pull(i64),
    /// Checks for drift, and plans after an apply in another repository.
    DefaultBranch,
}

impl WorkScope {
    /// Reads [`WorkScope::to_number`].
    pub fn from_number(number: i64) -> WorkScope {
        if number == 0 { WorkScope::DefaultBranch } else { WorkScope::Pull(number) }
    }

    /// The form in the store.
    pub fn to_number(self) -> i64 {
        match self {
            WorkScope::Pull(number) => number,
            WorkScope::DefaultBranch => 0,
        }
    }

    /// The scope of a run with this pull request.
    pub fn from_pull(pull: Option<i64>) -> WorkScope {
        pull.map_or(WorkScope::DefaultBranch, WorkScope::Pull)
    }

    /// The name in the rows of runs.
    pub fn to_change_name(self) -> String {
        match self {
            WorkScope::Pull(number) => number.to_string(),
            WorkScope::DefaultBranch => "drift".to_owned(),
        }
    }

    /// The subject in the queue. Only one process works on it at a time.
    pub fn to_subject(self, repo: i64) -> String {
        format!("{repo}/{}", self.to_number())
    }

    /// Returns the repository and the scope of a subject; `None` for that of a webhook without a pull request.
    pub fn parse_subject(subject: &str) -> Option<(i64, WorkScope)> {
        let (repo, number) = subject.split_once('/')?;
        Some((repo.parse().ok()?, WorkScope::from_number(number.parse().ok()?)))
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum QueueJob {
    /// Asks GitHub about a pull request.
    Look,
    /// Moves the runs on, and updates checks, comment and issues.
    Progress,
    /// Updates the notes of the comment about the base branch.
    Notes,
    /// Writes a comment with this text.
    Reply(String),
    /// Plans the stacks of other repositories that depend on the apply with this id.
    Follow(String),
    /// Checks these stacks for drift, or all if it names none.
    Drift(Vec<String>),
    Command(QueuedCommand),
}

/// A command that does not come from a comment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct QueuedCommand {
    pub verb: String,
    pub keys: Vec<String>,
    pub who: String,
    /// True for a program with a key.
    #[serde(default)]
    pub is_program: bool,
    /// The commit of the check or run at which it was given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
}

impl QueueJob {
    /// Returns the name and the payload.
    pub fn to_row(&self) -> (&'static str, String) {
        match self {
            QueueJob::Look => ("look", String::new()),
            QueueJob::Progress => ("progress", String::new()),
            QueueJob::Notes => ("notes", String::new()),
            QueueJob::Reply(text) => ("reply", text.clone()),
            QueueJob::Follow(run) => ("follow", run.clone()),
            QueueJob::Drift(stacks) => ("drift", serde_json::to_string(stacks).unwrap_or_default()),
            QueueJob::Command(command) => ("command", serde_json::to_string(command).unwrap_or_default()),
        }
    }

    /// # Errors
    /// The name or the payload is not known to this version of suil.
    pub fn from_row(name: &str, payload: &str) -> Result<QueueJob, Problem> {
        let invalid = |e: serde_json::Error| Problem::new(format!("the job `{name}` has an unknown form: {e}"));
        Ok(match name {
            "look" => QueueJob::Look,
            "progress" => QueueJob::Progress,
            "notes" => QueueJob::Notes,
            "reply" => QueueJob::Reply(payload.to_owned()),
            "follow" => QueueJob::Follow(payload.to_owned()),
            "drift" => QueueJob::Drift(serde_json::from_str(payload).map_err(invalid)?),
            "command" => QueueJob::Command(serde_json::from_str(payload).map_err(invalid)?),
            _ => return Err(Problem::new(format!("unknown job `{name}`"))),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_of_earlier_releases_are_read_and_written_unchanged() {
        for (name, payload) in [
            ("look", ""),
            ("progress", ""),
            ("notes", ""),
            ("reply", "**Unlocked**"),
            ("follow", "0193"),
            ("drift", r#"["stacks/a"]"#),
            ("command", r#"{"verb":"plan","keys":[],"who":"anna","is_program":false}"#),
        ] {
            assert_eq!(QueueJob::from_row(name, payload).expect("a job").to_row(), (name, payload.to_owned()));
        }
        assert_eq!(WorkScope::parse_subject("7/0"), Some((7, WorkScope::DefaultBranch)));
        assert_eq!(WorkScope::parse_subject("7/42"), Some((7, WorkScope::Pull(42))));
        assert_eq!(WorkScope::parse_subject("7/push"), None);
    }
}
