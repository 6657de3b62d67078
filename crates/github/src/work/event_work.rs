//! Handles webhooks. What an event says may be out of date, so GitHub is asked for the current state.

use super::command_work::CommandRequest;
use super::pull_work::PullWork;
use super::unapplied_push::{BranchPush, check_push};
use crate::api::event_payload::{EventJob, EventPayload, EventRepository};
use crate::api::repository::Repository;
use crate::api::repository_api::parse_time;
use crate::api::server_settings::to_delta;
use crate::api::work_error::WorkError;
use crate::pull::apply_gate::CommandOrigin;
use crate::pull::comment_command::{CommandVerb, CommentCommand, parse_command};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::{RootConfigFile, branch_ref};
use crate::store::dispatches::{self, Dispatch, DispatchState, JobPhase};
use crate::store::github_server::GithubServer;
use crate::store::pull_rows::{self, PullState};
use crate::store::queue_job::{QueueJob, QueuedCommand, WorkScope};
use crate::store::repositories;
use crate::store::work_queue::{WorkItem, WorkKind};
use chrono::TimeDelta;
use std::collections::BTreeSet;
use suil_base::core::{Problem, clock};
use suil_terraform::graph::{self, AffectedQuery, ROOT_FILE, record_stacks};
use suil_terraform::store::{AuditAction, AuditEntry, StackRunTrigger, new_id};

/// The pause before an event is looked at again that arrived before GitHub's answer.
const PATIENCE: TimeDelta = TimeDelta::milliseconds(200);

/// How the server treats a webhook when it arrives.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EventInterest {
    Handled,
    /// It is stored, so that users see that it arrived.
    Ignored,
    /// It is not stored: GitHub sends it for the checks and jobs of all Apps.
    Dropped,
}

/// Decides what happens with a webhook.
pub fn choose_interest(event: &str, payload: &EventPayload) -> EventInterest {
    let action = payload.action.as_deref().unwrap_or_default();
    let is_handled = match event {
        "check_run" | "check_suite" => {
            return if matches!(action, "rerequested" | "requested_action") {
                EventInterest::Handled
            } else {
                EventInterest::Dropped
            };
        }
        "pull_request" => {
            matches!(action, "opened" | "synchronize" | "reopened" | "ready_for_review" | "edited" | "closed")
        }
        "issue_comment" => action == "created" && payload.pull_number().is_some(),
        "merge_group" => action == "checks_requested",
        "deployment_protection_rule" => action == "requested",
        "push" | "installation" | "installation_repositories" | "repository" | "workflow_run" | "workflow_job" => true,
        "deployment_review" => matches!(action, "requested" | "rejected"),
        _ => false,
    };
    if is_handled { EventInterest::Handled } else { EventInterest::Ignored }
}

/// The subject of a webhook. Those with the same subject are handled one after another.
pub fn choose_subject(event: &str, payload: &EventPayload) -> String {
    match (&payload.repository, payload.pull_number(), &payload.installation) {
        (Some(repo), Some(number), _) => WorkScope::Pull(number).to_subject(repo.id),
        (Some(repo), None, _) => format!("{}/{event}", repo.id),
        (None, _, Some(installation)) => format!("installation/{}", installation.id),
        (None, _, None) => event.to_owned(),
    }
}

/// Handles an item of the queue.
pub fn handle_item(server: &GithubServer, item: &WorkItem) -> Result<(), WorkError> {
    if item.kind == WorkKind::Event {
        let payload: EventPayload = serde_json::from_str(&item.payload)
            .map_err(|e| Problem::new(format!("the event `{}` has an unknown form: {e}", item.name)))?;
        return handle_event(server, item, &payload);
    }
    let job = QueueJob::from_row(&item.name, &item.payload)?;
    let wrong_subject = || Problem::new(format!("the job `{}` cannot be about `{}`", item.name, item.subject));
    let (id, scope) = WorkScope::parse_subject(&item.subject).ok_or_else(wrong_subject)?;
    let repo = &server.repository(id)?;
    if !repo.is_active {
        return Ok(());
    }
    let work = |number| PullWork { server, repo, number };
    match (job, scope) {
        (QueueJob::Drift(stacks), _) => super::drift_work::begin_drift(server, repo, &stacks),
        (QueueJob::Progress, WorkScope::DefaultBranch) => {
            super::drift_work::progress_drift(server, repo)?;
            super::cross_repo::progress_plans(server, repo)
        }
        (_, WorkScope::DefaultBranch) => Err(wrong_subject().into()),
        (QueueJob::Progress, WorkScope::Pull(number)) => work(number).progress(),
        (QueueJob::Look, WorkScope::Pull(number)) => work(number).look("github").map(drop),
        (QueueJob::Notes, WorkScope::Pull(number)) => work(number).note_base_changes(),
        (QueueJob::Reply(text), WorkScope::Pull(number)) => super::publish::reply(server, repo, number, &text),
        (QueueJob::Follow(run), WorkScope::Pull(number)) => super::cross_repo::plan_dependents(&work(number), &run),
        (QueueJob::Command(queued), WorkScope::Pull(number)) => {
            let Some(verb) = CommandVerb::of(&queued.verb.to_ascii_lowercase()) else { return Ok(()) };
            work(number).run_command(&CommandRequest {
                command: &CommentCommand { verb, keys: queued.keys },
                who: &queued.who,
                is_program: queued.is_program,
                comment: None,
                origin: queued.commit.map_or(CommandOrigin::None, CommandOrigin::Commit),
                trigger: StackRunTrigger::Rerequest,
                item,
            })
        }
    }
}

fn handle_event(server: &GithubServer, item: &WorkItem, payload: &EventPayload) -> Result<(), WorkError> {
    let event = item.name.as_str();
    let installation = payload.installation.as_ref().map_or(0, |installation| installation.id);
    let action = payload.action.as_deref().unwrap_or_default();
    match (event, &payload.repository) {
        ("installation", _) => return change_installation(server, installation, action, payload),
        ("installation_repositories", _) => {
            learn_repositories(server, installation, payload.repositories_added.as_deref().unwrap_or_default())?;
            let gone: Vec<i64> = payload.repositories_removed.iter().flatten().map(|repo| repo.id).collect();
            return Ok(repositories::set_active(&server.database, installation, Some(&gone), false)?);
        }
        (_, None) => return Ok(()),
        _ => {}
    }
    let Some(named) = &payload.repository else { return Ok(()) };
    let repo = learn_repository(server, installation, named)?;
    let number = payload.pull_number();
    let sender = payload.sender.as_ref();
    match (event, number) {
        ("pull_request", Some(number)) => {
            PullWork { server, repo: &repo, number }.look(sender.map_or("github", |sender| &sender.login)).map(drop)
        }
        ("issue_comment", Some(number)) => handle_comment(&PullWork { server, repo: &repo, number }, item, payload),
        ("check_run" | "check_suite", _) => handle_button(server, &repo, payload),
        ("push", _) => handle_push(server, &repo, item, payload),
        ("workflow_run", _) => handle_workflow(server, &repo, payload),
        ("workflow_job" | "deployment_review", _) => handle_job(server, &repo, action, payload),
        ("merge_group", _) => super::merge_queue::check_merge_group(server, &repo, payload),
        ("deployment_protection_rule", _) => super::protection_rule::answer_protection_rule(server, &repo, payload),
        _ => Ok(()),
    }
}

fn change_installation(server: &GithubServer, id: i64, action: &str, payload: &EventPayload) -> Result<(), WorkError> {
    match action {
        "created" | "unsuspend" => {
            repositories::set_active(&server.database, id, None, true)?;
            learn_repositories(server, id, payload.repositories.as_deref().unwrap_or_default())
        }
        "deleted" | "suspend" => Ok(repositories::set_active(&server.database, id, None, false)?),
        _ => Ok(()),
    }
}

fn learn_repositories(server: &GithubServer, installation: i64, new: &[EventRepository]) -> Result<(), WorkError> {
    new.iter().try_for_each(|repo| learn_repository(server, installation, repo).map(drop))
}

/// Stores a repository. If it has another name than before, GitHub is asked, since events may arrive late.
pub fn learn_repository(
    server: &GithubServer,
    installation: i64,
    named: &EventRepository,
) -> Result<Repository, WorkError> {
    let known = repositories::find_repository(&server.database, named.id)?;
    let branch = named.default_branch.clone().or_else(|| known.as_ref().map(|known| known.branch.clone()));
    let mut repo = Repository {
        id: named.id,
        name: named.full_name.clone(),
        installation,
        branch: branch.unwrap_or_default(),
        is_active: true,
        config: known.as_ref().and_then(|known| known.config.clone()),
    };
    let is_changed = known.as_ref().is_none_or(|known| known.name != repo.name || known.branch != repo.branch);
    if is_changed {
        let current = server.api(&repo).describe()?;
        (repo.name, repo.branch) = (current.full_name, current.default_branch.unwrap_or(repo.branch));
    }
    repositories::put_repository(&server.database, &repo)?;
    Ok(repo)
}

fn handle_comment(work: &PullWork<'_>, item: &WorkItem, payload: &EventPayload) -> Result<(), WorkError> {
    let Some(comment) = &payload.comment else { return Ok(()) };
    // Comments of bots, such as this server, are never commands.
    let Some(author) = comment.user.as_ref().filter(|user| user.is_person()) else { return Ok(()) };
    let Some(command) = parse_command(comment.body.as_deref().unwrap_or_default()) else { return Ok(()) };
    work.run_command(&CommandRequest {
        command: &command,
        who: &author.login,
        is_program: false,
        comment: Some(comment.id),
        origin: CommandOrigin::Comment(comment.created_at.as_deref().and_then(parse_time).unwrap_or(item.received)),
        trigger: StackRunTrigger::Comment,
        item,
    })
}

/// A button of a check, or GitHub's own button for running it again.
fn handle_button(server: &GithubServer, repo: &Repository, payload: &EventPayload) -> Result<(), WorkError> {
    let Some(check) = payload.check_run.as_ref().or(payload.check_suite.as_ref()) else { return Ok(()) };
    let Some(sender) = payload.sender.as_ref().filter(|sender| sender.is_person()) else { return Ok(()) };
    let head = check.head_sha.as_deref().unwrap_or_default();
    let Some(pull) = pull_rows::find_pull_by_head(&server.database, repo.id, head)? else { return Ok(()) };
    let name = check.name.as_deref().unwrap_or_default();
    let name = name.strip_prefix(&format!("{}/", server.settings.checks)).unwrap_or("plan");
    let (verb, keys) = match (&payload.requested_action, name.split_once(": ")) {
        (Some(button), _) => (button.identifier.as_str(), Vec::new()),
        (None, Some(("plan", key))) => ("plan", vec![key.to_owned()]),
        (None, Some(("apply", _))) => ("resume", Vec::new()),
        (None, None) if name == "apply" => ("resume", Vec::new()),
        _ => ("plan", Vec::new()),
    };
    let command = QueuedCommand {
        verb: verb.to_owned(),
        keys,
        who: sender.login.clone(),
        is_program: false,
        commit: Some(head.to_owned()),
    };
    Ok(server.request_job(repo.id, pull.number, &QueueJob::Command(command))?)
}

/// Reads the configuration of the default branch, tells open pull requests whose stacks have changed there, and checks the push.
fn handle_push(
    server: &GithubServer,
    repo: &Repository,
    item: &WorkItem,
    payload: &EventPayload,
) -> Result<(), WorkError> {
    let name = payload.git_ref.as_deref().unwrap_or_default();
    if name.starts_with("refs/tags/") {
        return super::module_tags::learn_tags(server, repo);
    }
    if name != format!("refs/heads/{}", repo.branch) {
        return Ok(());
    }
    let clone = server.fetch_clone(repo, None, None)?;
    let commit = clone.commit(&branch_ref(&repo.branch))?;
    let config = RootConfigFile(clone.read_file(&commit, ROOT_FILE)?);
    match server.clones.graph(&clone, repo, &commit, None) {
        Ok(_) => {
            let text = String::from_utf8_lossy(config.0.as_deref().unwrap_or_default()).into_owned();
            repositories::put_config(&server.database, repo.id, &text)?;
        }
        Err(WorkError::Problems(problems)) => note_invalid_config(server, repo, &WorkError::Problems(problems))?,
        Err(error) => return Err(error),
    }
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?;
    record_stacks(&*server.store, &graph)?;
    let before = payload.before.as_deref().filter(|before| clone.has_commit(before));
    let Some(before) = before else { return Ok(()) };
    let query = AffectedQuery { changed: clone.changed_paths(before, &commit)?, requested: Vec::new() };
    let affected: BTreeSet<String> =
        graph::find_affected(&graph, &query).affected.into_iter().map(|stack| stack.key).collect();
    for pull in pull_rows::list_pulls(&server.database, repo.id)?
        .iter()
        .filter(|pull| pull.state == PullState::Open && !affected.is_empty())
    {
        let change = pull_rows::find_change(&server.database, repo.id, pull.number, &pull.head)?;
        if change.is_some_and(|row| row.change.stacks.iter().any(|stack| affected.contains(&stack.key))) {
            server.request_job(repo.id, pull.number, &QueueJob::Notes)?;
        }
    }
    let Some(after) = payload.after.as_deref().filter(|after| clone.has_commit(after)) else { return Ok(()) };
    check_push(server, repo, &clone, &graph, &BranchPush { before, after, received: item.received })
}

fn note_invalid_config(server: &GithubServer, repo: &Repository, error: &WorkError) -> Result<(), WorkError> {
    let entry = AuditEntry {
        id: new_id(),
        at: clock::now(),
        action: AuditAction::ConfigInvalid,
        who: "github".to_owned(),
        repo: repo.name.to_lowercase(),
        stack: String::new(),
        run: None,
        reason: error.to_string(),
    };
    Ok(server.store.add_audit_entries(&[entry])?)
}

/// Binds a workflow run to its dispatch, and takes note of its end.
fn handle_workflow(server: &GithubServer, repo: &Repository, payload: &EventPayload) -> Result<(), WorkError> {
    let Some(workflow) = &payload.workflow_run else { return Ok(()) };
    let title = workflow.display_title.as_deref().unwrap_or_default();
    let Some(dispatch) = find_dispatch(server, repo, workflow.id, title)? else {
        // GitHub itself may have started plans.
        if payload.action.as_deref() == Some("completed")
            && let Some(run) = dispatches::end_foreign_jobs(&server.database, workflow.id)?
            && let Some(number) = server.store.run(&run)?.and_then(|run| run.pull_request())
        {
            server.request_progress(repo.id, WorkScope::Pull(number), clock::now())?;
        }
        return Ok(());
    };
    if payload.action.as_deref() == Some("completed") {
        dispatches::end_dispatch(&server.database, &dispatch.id)?;
    }
    Ok(server.request_progress(repo.id, dispatch.scope, clock::now())?)
}

/// Finds the dispatch of a workflow run. GitHub may send an event before the server has stored the answer to its request.
///
/// # Errors
/// The answer is not stored yet, or the store cannot be read.
pub fn find_dispatch(
    server: &GithubServer,
    repo: &Repository,
    workflow: i64,
    title: &str,
) -> Result<Option<Dispatch>, WorkError> {
    if let Some(known) = dispatches::find_by_workflow_run(&server.database, repo.id, workflow)? {
        return Ok(Some(known));
    }
    if let Some(found) = find_dispatch_by_title(server, title, workflow)? {
        return Ok(Some(found));
    }
    let open = dispatches::list_open_dispatches(&server.database)?;
    let newest = clock::now() - to_delta(server.settings.times.resend);
    let is_sending = |one: &Dispatch| one.state == DispatchState::Sending && one.sent.is_some_and(|sent| sent > newest);
    match open.iter().any(|one| one.repo == repo.id && is_sending(one)) {
        true => Err(WorkError::Early { until: clock::now() + PATIENCE }),
        false => Ok(None),
    }
}

/// Finds the dispatch of a workflow run by its title: `stackorder apply RUN wave 1`. Nothing is found if several fit.
fn find_dispatch_by_title(server: &GithubServer, title: &str, workflow: i64) -> Result<Option<Dispatch>, WorkError> {
    let words: Vec<&str> = title.split(' ').collect();
    let ["stackorder", mode, run, "wave", wave] = words.as_slice() else { return Ok(None) };
    let all = dispatches::list_dispatches(&server.database, run)?.into_iter();
    let mut free = all.filter(|one| one.workflow_run.is_none() && one.mode == *mode && one.wave.to_string() == *wave);
    match (free.next(), free.next()) {
        (Some(dispatch), None) if dispatches::bind_dispatch(&server.database, &dispatch.id, workflow)? => {
            Ok(Some(dispatch))
        }
        _ => Ok(None),
    }
}

/// Records the state of a job: waiting for reviewers, running, ended.
fn handle_job(server: &GithubServer, repo: &Repository, action: &str, payload: &EventPayload) -> Result<(), WorkError> {
    let one = payload.workflow_job.as_ref().or(payload.workflow_job_run.as_ref());
    let jobs: Vec<&EventJob> = one.into_iter().chain(payload.workflow_job_runs.iter().flatten()).collect();
    let phase = match action {
        "queued" => JobPhase::Queued,
        "waiting" | "requested" => JobPhase::Waiting,
        "in_progress" => JobPhase::Running,
        "rejected" => JobPhase::Rejected,
        _ => JobPhase::Gone,
    };
    for job in jobs {
        let run_id = job.run_id.or(payload.workflow_run.as_ref().map(|run| run.id)).unwrap_or_default();
        let title = payload.workflow_run.as_ref().and_then(|run| run.display_title.as_deref()).unwrap_or_default();
        let Some(dispatch) = find_dispatch(server, repo, run_id, title)? else { continue };
        let name = match &job.name {
            Some(name) => name.clone(),
            // A review of a deployment need not name its jobs.
            None => {
                let listed = server.api(repo).workflow_jobs(run_id)?;
                listed.into_iter().find(|listed| listed.id == job.id).map(|listed| listed.name).unwrap_or_default()
            }
        };
        let fits = dispatch.stacks.iter().filter(|stack| name.ends_with(&stack.key));
        if let Some(stack) = fits.max_by_key(|stack| stack.key.len()) {
            dispatches::put_phase(&server.database, &dispatch.run, &stack.key, phase, job.html_url.as_deref())?;
            server.request_progress(repo.id, dispatch.scope, clock::now())?;
        }
    }
    Ok(())
}
