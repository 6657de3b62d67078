//! GitHub's API for one repository: pull requests, comments, checks, workflows, issues.

use super::api_client::{GithubClient, GithubError};
use super::event_payload::EventRepository;
use super::repository::Repository;
use chrono::{DateTime, Utc};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use ureq::http::Method;

/// GitHub's API for one repository.
#[derive(Clone, Copy)]
pub struct RepositoryApi<'a> {
    pub client: &'a GithubClient,
    pub repo: &'a Repository,
}

/// A user, a bot or an organisation.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
pub struct Account {
    pub login: String,
    #[serde(rename = "type", default)]
    pub kind: String,
}

impl Account {
    pub fn is_person(&self) -> bool {
        self.kind == "User" && self.login != "ghost"
    }
}

/// A pull request as it is now.
#[derive(Clone, Debug, Deserialize)]
pub struct PullRequest {
    pub number: i64,
    pub state: String,
    #[serde(default)]
    pub draft: bool,
    #[serde(default)]
    pub merged: bool,
    pub merge_commit_sha: Option<String>,
    pub merged_by: Option<Account>,
    pub user: Option<Account>,
    pub head: PullRequestSide,
    pub base: PullRequestSide,
    pub mergeable: Option<bool>,
    pub mergeable_state: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct PullRequestSide {
    #[serde(rename = "ref")]
    pub branch: String,
    pub sha: String,
    /// `None` if the repository was deleted.
    pub repo: Option<PullRequestRepository>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct PullRequestRepository {
    pub id: i64,
}

impl PullRequest {
    pub fn is_open(&self) -> bool {
        self.state == "open"
    }

    /// True if its commits come from another repository.
    pub fn is_from_fork(&self) -> bool {
        match (&self.head.repo, &self.base.repo) {
            (Some(head), Some(base)) => head.id != base.id,
            _ => true,
        }
    }

    pub fn author(&self) -> &str {
        self.user.as_ref().map_or("ghost", |user| &user.login)
    }
}

#[derive(Clone, Debug, Deserialize)]
pub struct PullRequestReview {
    pub user: Option<Account>,
    pub state: String,
    pub commit_id: Option<String>,
    pub submitted_at: Option<String>,
}

/// A push to a branch, its creation or its deletion.
#[derive(Clone, Debug, Deserialize)]
pub struct BranchActivity {
    pub activity_type: String,
    pub before: String,
    pub after: String,
    pub timestamp: String,
    pub actor: Option<Account>,
}

/// Reads a time of the API, which has whole seconds.
pub fn parse_time(text: &str) -> Option<DateTime<Utc>> {
    DateTime::parse_from_rfc3339(text).ok().map(|time| time.to_utc())
}

#[derive(Clone, Debug, Deserialize)]
pub struct IssueComment {
    pub id: i64,
    pub body: Option<String>,
    pub user: Option<Account>,
}

/// A run of a workflow.
#[derive(Clone, Debug, Deserialize)]
pub struct WorkflowRun {
    pub id: i64,
    #[serde(default)]
    pub display_title: String,
    #[serde(default)]
    pub status: String,
    pub conclusion: Option<String>,
    pub html_url: Option<String>,
    #[serde(default)]
    pub head_sha: String,
}

#[derive(Clone, Debug, Deserialize)]
pub struct WorkflowJob {
    pub id: i64,
    #[serde(default)]
    pub name: String,
    #[serde(default)]
    pub status: String,
    pub conclusion: Option<String>,
    pub html_url: Option<String>,
}

#[derive(Deserialize)]
struct GitObject {
    sha: String,
}

/// Reads a value of the API.
///
/// # Errors
/// It has another form than documented.
pub fn parse<T: DeserializeOwned>(value: Value) -> Result<T, GithubError> {
    serde_json::from_value(value).map_err(|e| GithubError::Unsure(format!("a value has an unknown form: {e}")))
}

fn parse_all<T: DeserializeOwned>(values: Vec<Value>) -> Result<Vec<T>, GithubError> {
    values.into_iter().map(parse).collect()
}

/// Escapes a name for the path or the query of an address.
pub fn escape_name(name: &str) -> String {
    percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC).to_string()
}

impl RepositoryApi<'_> {
    fn path(&self, rest: &str) -> String {
        format!("/repos/{}{rest}", self.repo.name)
    }

    fn get<T: DeserializeOwned>(&self, rest: &str) -> Result<T, GithubError> {
        parse(self.client.call(self.repo.installation, Method::GET, &self.path(rest), None)?)
    }

    fn list<T: DeserializeOwned>(&self, rest: &str, key: &str) -> Result<Vec<T>, GithubError> {
        parse_all(self.client.list(self.repo.installation, &self.path(rest), key)?)
    }

    fn write(&self, method: Method, rest: &str, body: &Value) -> Result<Value, GithubError> {
        self.client.call(self.repo.installation, method, &self.path(rest), Some(body))
    }

    /// The current name and default branch of the repository.
    pub fn describe(&self) -> Result<EventRepository, GithubError> {
        self.get("")
    }

    pub fn pull(&self, number: i64) -> Result<PullRequest, GithubError> {
        self.get(&format!("/pulls/{number}"))
    }

    pub fn open_pulls(&self) -> Result<Vec<PullRequest>, GithubError> {
        self.list("/pulls?state=open", "")
    }

    /// The names of the changed files, both names of a renamed one. GitHub lists up to 3,000.
    pub fn changed_files(&self, number: i64) -> Result<Vec<String>, GithubError> {
        #[derive(Deserialize)]
        struct ChangedFile {
            filename: String,
            previous_filename: Option<String>,
        }
        let files: Vec<ChangedFile> = self.list(&format!("/pulls/{number}/files"), "")?;
        Ok(files.into_iter().flat_map(|file| std::iter::once(file.filename).chain(file.previous_filename)).collect())
    }

    /// The person who has put a pull request into the merge queue last.
    pub fn queued_by(&self, number: i64) -> Result<Option<String>, GithubError> {
        let events: Vec<Value> = match self.list(&format!("/issues/{number}/timeline"), "") {
            Err(error) if error.is_missing() => return Ok(None),
            events => events?,
        };
        let mut queued =
            events.iter().filter(|one| one.get("event").and_then(Value::as_str) == Some("added_to_merge_queue"));
        Ok(queued.next_back().and_then(|one| one.get("actor")?.get("login")?.as_str().map(str::to_owned)))
    }

    /// When a pull request last got another base branch, or that branch was rewritten.
    pub fn base_changed_at(&self, number: i64) -> Result<Option<DateTime<Utc>>, GithubError> {
        const CHANGES: [&str; 3] = ["base_ref_changed", "base_ref_force_pushed", "automatic_base_change_succeeded"];
        let events: Vec<Value> = self.list(&format!("/issues/{number}/events"), "")?;
        let is_change =
            |one: &&Value| one.get("event").and_then(Value::as_str).is_some_and(|name| CHANGES.contains(&name));
        Ok(events.iter().filter(is_change).filter_map(|one| parse_time(one.get("created_at")?.as_str()?)).max())
    }

    /// True if `commit` is the merge of a pull request.
    pub fn is_merge_of_pull(&self, commit: &str) -> Result<bool, GithubError> {
        let pulls: Vec<Value> = self.list(&format!("/commits/{commit}/pulls"), "")?;
        let text = |pull: &Value, key: &str| pull.get(key).and_then(Value::as_str).map(str::to_owned);
        Ok(pulls
            .iter()
            .any(|pull| text(pull, "merged_at").is_some() && text(pull, "merge_commit_sha").as_deref() == Some(commit)))
    }

    /// The pushes that led to the commit `head` of a branch, the newest first. `None` if GitHub does not list that commit.
    pub fn pushes(&self, head: &PullRequestSide) -> Result<Option<Vec<BranchActivity>>, GithubError> {
        let path = format!("/activity?ref={}", escape_name(&format!("refs/heads/{}", head.branch)));
        let all: Vec<BranchActivity> = match self.list(&path, "") {
            Err(error) if error.is_missing() => return Ok(None),
            all => all?,
        };
        // An earlier branch may have had the same name.
        let own = all.into_iter().skip_while(|push| push.after != head.sha);
        let own: Vec<BranchActivity> = own.take_while(|push| push.activity_type != "branch_deletion").collect();
        Ok(Some(own).filter(|own| !own.is_empty()))
    }

    pub fn reviews(&self, number: i64) -> Result<Vec<PullRequestReview>, GithubError> {
        self.list(&format!("/pulls/{number}/reviews"), "")
    }

    /// The permission of a user: `admin`, `write`, `read` or `none`.
    pub fn permission(&self, login: &str) -> Result<String, GithubError> {
        let path = format!("/collaborators/{}/permission", escape_name(login));
        match self.get::<Value>(&path) {
            Ok(found) => Ok(found.get("permission").and_then(Value::as_str).unwrap_or("none").to_owned()),
            Err(error) if error.is_missing() => Ok("none".to_owned()),
            Err(error) => Err(error),
        }
    }

    /// True if the user may push to the repository.
    pub fn may_push(&self, login: &str) -> Result<bool, GithubError> {
        Ok(matches!(self.permission(login)?.as_str(), "admin" | "write"))
    }

    /// True if the user is an active member of the team, or of a team inside it.
    pub fn is_team_member(&self, organisation: &str, team: &str, login: &str) -> Result<bool, GithubError> {
        let names = [organisation, team, login].map(escape_name);
        let path = format!("/orgs/{}/teams/{}/memberships/{}", names[0], names[1], names[2]);
        match self.client.call(self.repo.installation, Method::GET, &path, None) {
            Ok(found) => Ok(found.get("state").and_then(Value::as_str) == Some("active")),
            Err(error) if error.is_missing() => Ok(false),
            Err(error) => Err(error),
        }
    }

    pub fn comments(&self, number: i64) -> Result<Vec<IssueComment>, GithubError> {
        self.list(&format!("/issues/{number}/comments"), "")
    }

    /// Writes a comment and returns its id.
    pub fn create_comment(&self, number: i64, body: &str) -> Result<i64, GithubError> {
        let made = self.write(Method::POST, &format!("/issues/{number}/comments"), &json!({ "body": body }))?;
        parse::<IssueComment>(made).map(|comment| comment.id)
    }

    pub fn change_comment(&self, id: i64, body: &str) -> Result<(), GithubError> {
        self.write(Method::PATCH, &format!("/issues/comments/{id}"), &json!({ "body": body })).map(drop)
    }

    pub fn delete_comment(&self, id: i64) -> Result<(), GithubError> {
        let path = self.path(&format!("/issues/comments/{id}"));
        self.client.call(self.repo.installation, Method::DELETE, &path, None).map(drop)
    }

    /// Adds a reaction such as `eyes` to a comment.
    pub fn react(&self, comment: i64, content: &str) -> Result<(), GithubError> {
        let path = format!("/issues/comments/{comment}/reactions");
        self.write(Method::POST, &path, &json!({ "content": content })).map(drop)
    }

    /// Creates a check run and returns its id.
    pub fn create_check(&self, body: &Value) -> Result<i64, GithubError> {
        let made = self.write(Method::POST, "/check-runs", body)?;
        made.get("id").and_then(Value::as_i64).ok_or_else(|| GithubError::Unsure("a check run has no id".to_owned()))
    }

    pub fn change_check(&self, id: i64, body: &Value) -> Result<(), GithubError> {
        self.write(Method::PATCH, &format!("/check-runs/{id}"), body).map(drop)
    }

    pub fn create_status(&self, revision: &str, body: &Value) -> Result<(), GithubError> {
        self.write(Method::POST, &format!("/statuses/{revision}"), body).map(drop)
    }

    /// The newest check run with this name, if it belongs to `run`.
    pub fn find_check(&self, revision: &str, name: &str, run: &str) -> Result<Option<i64>, GithubError> {
        let path = format!("/commits/{revision}/check-runs?check_name={}", escape_name(name));
        let found: Vec<Value> = self.list(&path, "check_runs")?;
        let is_own = |check: &&Value| check.get("external_id").and_then(Value::as_str) == Some(run);
        Ok(found.iter().find(is_own).and_then(|check| check.get("id")?.as_i64()))
    }

    /// Starts a workflow.
    pub fn dispatch(&self, workflow: &str, body: &Value) -> Result<Value, GithubError> {
        self.write(Method::POST, &format!("/actions/workflows/{workflow}/dispatches"), body)
    }

    /// The newest runs of a workflow, up to a hundred.
    pub fn workflow_runs(&self, workflow: &str, event: &str) -> Result<Vec<WorkflowRun>, GithubError> {
        let found: Value = self.get(&format!("/actions/workflows/{workflow}/runs?event={event}&per_page=100"))?;
        parse(found.get("workflow_runs").cloned().unwrap_or_default())
    }

    pub fn workflow_run(&self, id: i64) -> Result<WorkflowRun, GithubError> {
        self.get(&format!("/actions/runs/{id}"))
    }

    pub fn workflow_jobs(&self, id: i64) -> Result<Vec<WorkflowJob>, GithubError> {
        self.list(&format!("/actions/runs/{id}/jobs"), "jobs")
    }

    pub fn cancel_workflow(&self, id: i64) -> Result<(), GithubError> {
        self.write(Method::POST, &format!("/actions/runs/{id}/cancel"), &json!({})).map(drop)
    }

    /// Answers as deployment protection rule for the jobs of a workflow run that wait for an environment.
    pub fn answer_protection_rule(
        &self,
        workflow_run: i64,
        environment: &str,
        is_approved: bool,
        comment: &str,
    ) -> Result<(), GithubError> {
        let state = if is_approved { "approved" } else { "rejected" };
        let body = json!({ "environment_name": environment, "state": state, "comment": comment });
        self.write(Method::POST, &format!("/actions/runs/{workflow_run}/deployment_protection_rule"), &body).map(drop)
    }

    pub fn read_environment(&self, environment: &str) -> Result<EnvironmentState, GithubError> {
        let found: Value = match self.get(&format!("/environments/{}", escape_name(environment))) {
            Err(error) if error.is_missing() => return Ok(EnvironmentState::Missing),
            Err(GithubError::Refused { .. }) => return Ok(EnvironmentState::Unreadable),
            found => found?,
        };
        let rules = found.get("protection_rules").and_then(Value::as_array).into_iter().flatten();
        let mut reviewers = rules.filter_map(|rule| rule.get("reviewers")?.as_array());
        let has_reviewers = reviewers.any(|reviewers| !reviewers.is_empty());
        Ok(if has_reviewers { EnvironmentState::Reviewed } else { EnvironmentState::Open })
    }

    /// The names of the artifacts of a workflow run that can still be downloaded.
    pub fn artifacts(&self, workflow_run: i64) -> Result<Vec<String>, GithubError> {
        let found: Vec<Value> = self.list(&format!("/actions/runs/{workflow_run}/artifacts"), "artifacts")?;
        let present = found.iter().filter(|one| one.get("expired").and_then(Value::as_bool) != Some(true));
        Ok(present.filter_map(|one| one.get("name")?.as_str().map(str::to_owned)).collect())
    }

    /// The refs whose names begin with `start`, and the ids of their objects. Names are without `refs/`.
    pub fn refs(&self, start: &str) -> Result<Vec<(String, String)>, GithubError> {
        #[derive(Deserialize)]
        struct GitRef {
            #[serde(rename = "ref")]
            name: String,
            object: GitObject,
        }
        let path = self.path(&format!("/git/matching-refs/{start}"));
        let found: Vec<GitRef> = parse_all(self.client.list_pages(self.repo.installation, path, "")?)?;
        Ok(found.into_iter().map(|one| (one.name.trim_start_matches("refs/").to_owned(), one.object.sha)).collect())
    }

    /// Creates a ref. Returns false if it exists: GitHub creates it only once.
    pub fn create_ref(&self, name: &str, commit: &str) -> Result<bool, GithubError> {
        match self.write(Method::POST, "/git/refs", &json!({ "ref": format!("refs/{name}"), "sha": commit })) {
            Err(GithubError::Refused { status: 422, .. }) => Ok(false),
            created => created.map(|_| true),
        }
    }

    /// Creates a ref, or lets it name another commit.
    pub fn put_ref(&self, name: &str, commit: &str) -> Result<(), GithubError> {
        let body = json!({ "sha": commit, "force": true });
        match self.write(Method::PATCH, &format!("/git/refs/{name}"), &body) {
            Err(GithubError::Refused { status: 404 | 422, .. }) => self.create_ref(name, commit).map(drop),
            changed => changed.map(drop),
        }
    }

    pub fn delete_ref(&self, name: &str) -> Result<(), GithubError> {
        let path = self.path(&format!("/git/refs/{name}"));
        match self.client.call(self.repo.installation, Method::DELETE, &path, None) {
            // It does not exist.
            Err(GithubError::Refused { status: 404 | 422, .. }) => Ok(()),
            deleted => deleted.map(drop),
        }
    }

    /// Creates a commit with one file and no parent, and returns its id.
    pub fn create_commit(&self, message: &str, file: &str, content: &str) -> Result<String, GithubError> {
        let entry = json!({ "path": file, "mode": "100644", "type": "blob", "content": content });
        let tree: GitObject = parse(self.write(Method::POST, "/git/trees", &json!({ "tree": [entry] }))?)?;
        let commit = json!({ "message": message, "tree": tree.sha, "parents": [] });
        parse::<GitObject>(self.write(Method::POST, "/git/commits", &commit)?).map(|commit| commit.sha)
    }

    pub fn commit_message(&self, commit: &str) -> Result<String, GithubError> {
        let found: Value = self.get(&format!("/git/commits/{commit}"))?;
        Ok(found.get("message").and_then(Value::as_str).unwrap_or_default().to_owned())
    }

    /// The check runs of a commit: the newest one of each name.
    pub fn checks(&self, revision: &str) -> Result<Vec<Value>, GithubError> {
        self.list(&format!("/commits/{revision}/check-runs"), "check_runs")
    }

    /// The issues with this label, in any state.
    pub fn issues(&self, label: &str) -> Result<Vec<Value>, GithubError> {
        self.list(&format!("/issues?state=all&labels={}", escape_name(label)), "")
    }

    pub fn create_issue(&self, body: &Value) -> Result<Value, GithubError> {
        self.write(Method::POST, "/issues", body)
    }

    pub fn change_issue(&self, number: i64, body: &Value) -> Result<(), GithubError> {
        self.write(Method::PATCH, &format!("/issues/{number}"), body).map(drop)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EnvironmentState {
    /// GitHub would create it at its first use, without protection.
    Missing,
    /// It has no reviewers.
    Open,
    Reviewed,
    /// The token may not read environments.
    Unreadable,
}
