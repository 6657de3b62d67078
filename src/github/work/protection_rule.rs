//! The App as deployment protection rule of an environment: GitHub asks it before a job begins.

use super::event_work::find_dispatch;
use super::gate_request::GateRequest;
use super::pull_work::PullWork;
use crate::github::api::api_client::GithubError;
use crate::github::api::event_payload::EventPayload;
use crate::github::api::repository::Repository;
use crate::github::api::work_error::WorkError;
use crate::github::pull::apply_gate::{CommandOrigin, GateMoment, describe_failures};
use crate::github::pull::pull_view::applies_merge;
use crate::github::pull::resolve_change::ChangeResolver;
use crate::github::store::github_server::GithubServer;
use crate::github::store::server_keys::list_keys;
use suil_terraform::store::{StackRunMode, StackRunRow, StackRunTrigger};

/// The id of the workflow run in `…/actions/runs/ID/deployment_protection_rule`. The address itself is never called.
fn parse_workflow_run(server: &GithubServer, address: &str) -> Option<i64> {
    let path = address.strip_prefix(&server.settings.api_url).filter(|path| path.starts_with('/'))?;
    path.strip_suffix("/deployment_protection_rule")?.rsplit('/').next()?.parse().ok()
}

/// Answers for a job that waits. Plans and drift may begin; an apply only if its rules still hold; and nothing that the
/// server did not start.
///
/// # Errors
/// GitHub, git or the store failed.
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
    let runs = work.load_runs(None)?;
    let own: Vec<String> = server.store.stacks(&run.id)?.into_iter().map(|stack| stack.stack).collect();
    let mut view = work.view_commit(&open.change, &pull.head.sha, &runs)?;
    view.stacks.retain(|stack| own.contains(&stack.key));
    let resolver = ChangeResolver { clones: &server.clones, clone: &open.clone, repo };
    let is_key = |name: &str| {
        name == "admin" || list_keys(&server.database).is_ok_and(|keys| keys.iter().any(|key| key.name == name))
    };
    let gate = GateRequest {
        server,
        repo,
        clone: &open.clone,
        pull: &open.pull,
        change: &open.change,
        runs: &runs,
        stacks: &view.stacks,
        graph: &*resolver.default_graph()?,
        who: &run.who,
        origin: CommandOrigin::None,
        is_program: run.trigger == StackRunTrigger::Rerequest
            && is_key(&run.who)
            && !server.api(repo).may_push(&run.who)?,
    };
    let mut failures = gate.check(GateMoment::BeforeMerge)?;
    // This apply itself is running.
    failures.retain(|failure| failure.code != "in_flight");
    Ok((!failures.is_empty()).then(|| describe_failures("Not applied", &failures)))
}
