//! The parts of GitHub's webhooks that the server uses.

use serde::{Deserialize, Serialize};

/// A webhook. Fields that an event does not have are `None`.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventPayload {
    pub action: Option<String>,
    pub installation: Option<EventId>,
    pub repository: Option<EventRepository>,
    pub sender: Option<EventAccount>,
    pub number: Option<i64>,
    pub pull_request: Option<EventNumber>,
    pub issue: Option<EventIssue>,
    pub comment: Option<EventComment>,
    pub check_run: Option<EventCheck>,
    pub check_suite: Option<EventCheck>,
    pub requested_action: Option<EventButton>,
    #[serde(rename = "ref")]
    pub git_ref: Option<String>,
    pub before: Option<String>,
    pub after: Option<String>,
    pub merge_group: Option<EventMergeGroup>,
    pub workflow_run: Option<EventWorkflow>,
    pub workflow_job: Option<EventJob>,
    pub workflow_job_run: Option<EventJob>,
    pub workflow_job_runs: Option<Vec<EventJob>>,
    pub environment: Option<String>,
    pub deployment_callback_url: Option<String>,
    pub repositories: Option<Vec<EventRepository>>,
    pub repositories_added: Option<Vec<EventRepository>>,
    pub repositories_removed: Option<Vec<EventRepository>>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventId {
    pub id: i64,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventNumber {
    pub number: i64,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventRepository {
    pub id: i64,
    pub full_name: String,
    pub default_branch: Option<String>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventAccount {
    pub login: String,
    #[serde(rename = "type", default)]
    pub kind: String,
}

impl EventAccount {
    /// True for a user, but not for a bot or a deleted account.
    pub fn is_person(&self) -> bool {
        self.kind == "User" && self.login != "ghost"
    }
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventIssue {
    pub number: i64,
    /// Set if the issue is a pull request.
    pub pull_request: Option<serde_json::Value>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventComment {
    pub id: i64,
    pub body: Option<String>,
    pub user: Option<EventAccount>,
    pub created_at: Option<String>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventCheck {
    pub name: Option<String>,
    pub head_sha: Option<String>,
    pub external_id: Option<String>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventButton {
    pub identifier: String,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventMergeGroup {
    pub head_sha: String,
    pub head_ref: String,
    pub base_sha: Option<String>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventWorkflow {
    pub id: i64,
    pub display_title: Option<String>,
    pub event: Option<String>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct EventJob {
    pub id: i64,
    pub run_id: Option<i64>,
    pub name: Option<String>,
    pub status: Option<String>,
    pub html_url: Option<String>,
}

impl EventPayload {
    /// The number of the pull request that the event is about.
    pub fn pull_number(&self) -> Option<i64> {
        let issue = self.issue.as_ref().filter(|issue| issue.pull_request.is_some()).map(|issue| issue.number);
        self.pull_request.as_ref().map(|pull| pull.number).or(self.number).or(issue)
    }
}
