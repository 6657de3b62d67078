//! The App as deployment protection rule of an environment: GitHub asks it before a job begins.

use super::event_work::find_dispatch;
use super::pull_work::PullWork;
use crate::api::api_client::GithubError;
use crate::api::event_payload::EventPayload;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::apply_gate::describe_failures;
use crate::pull::pull_view::applies_merge;
use crate::store::github_server::GithubServer;
use suil_terraform::store::{StackRunMode, StackRunRow};

/// The id of the workflow run in `…/actions/runs/ID/deployment_protection_rule`. The address itself is never called.
fn parse_workflow_run(server: &GithubServer, address: &str) -> Option<i64> {
    let path = address.strip_prefix(&server.settings.api_url).filter(|path| path.starts_with('/'))?;
    path.strip_suffix("/deployment_protection_rule")?.rsplit('/').next()?.parse().ok()
}

/// Answers for a job that waits. Plans and drift may begin; an apply only if its rules still hold; and nothing that the
/// server did not start.
pub fn answer_protection_rule(
    server: &GithubServer,
    repo: &Repository,
    payload: &EventPayload,
) -> Result<(), WorkError> {
    let address = payload.deployment_callback_url.as_deref().unwrap_or_default();
    let (Some(workflow), Some(environment)) = (parse_workflow_run(server, address), &payload.environment) else {
        return Ok(());
    };
    let refusal = match find_dispatch(server, repo, workflow, "")? {
        None => Some("suil did not start this workflow run".to_owned()),
        Some(dispatch) if dispatch.mode != StackRunMode::Apply.word() => None,
        Some(dispatch) => match server.store.run(&dispatch.run)? {
            Some(run) => find_refusal(server, repo, &run)?,
            None => Some("its run no longer exists".to_owned()),
        },
    };
    let text = refusal.as_deref().unwrap_or("suil has checked the rules of this apply");
    match server.api(repo).answer_protection_rule(workflow, environment, refusal.is_none(), text) {
        // The job has ended, or others have answered.
        Err(GithubError::Refused { .. }) => Ok(()),
        answered => Ok(answered?),
    }
}

/// Why an apply that has begun must not go on.
fn find_refusal(server: &GithubServer, repo: &Repository, run: &StackRunRow) -> Result<Option<String>, WorkError> {
    if !run.state.is_active() {
        return Ok(Some("its run has ended".to_owned()));
    }
    // The rules were checked at the merge, and the commit can no longer change.
    if applies_merge(run) {
        return Ok(None);
    }
    let number = run.pull_request().unwrap_or_default();
    let work = PullWork { server, repo, number };
    let pull = server.api(repo).pull(number)?;
    if !pull.is_open() || Some(&pull.head.sha) != run.commit.as_ref() {
        return Ok(Some("the pull request was closed or has a newer commit".to_owned()));
    }
    let open = work.ensure_planned(&pull, &run.who)?;
    let failures = work.check_running_apply(run, &open)?;
    Ok((!failures.is_empty()).then(|| describe_failures("Not applied", &failures)))
}
