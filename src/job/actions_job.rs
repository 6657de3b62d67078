//! `suil infra job here`, `command` and `accepted`: the work on a pull request without a server, in GitHub Actions.
//!
//! The job handles the event that started it as a server would: it finds the affected stacks, checks the rules, and writes
//! the checks and the comment. But it runs the stacks itself, in one run. Its store ends with the job, so the runs of the pull
//! request and the locks are in git refs of the repository.
//!
//! A comment takes two jobs, so that only an accepted apply gets the credentials for applies. The first has no credentials, and
//! checks the rules. The second checks them again, since it may have waited for reviewers. A workflow can start the second job once
//! for each GitHub environment.

use super::run_job::{find_runner_folder, write_outputs};
use super::stack_work::{StackResult, StackWork};
use super::unsaved_artifact::read_state_keys;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::settings::{self, read_variable};
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::ui::{self, ExitKind};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{CollectMap, Mask, Problem, Problems, clock, file};
use suil_base::git::GitRepository;
use suil_github::actions::job_backend::{JobBackend, JobPart};
use suil_github::actions::lock_refs::load_locks;
use suil_github::actions::stored_pull;
use suil_github::actions::unsaved_refs::load_unsaved;
use suil_github::api::api_client::GithubError;
use suil_github::api::event_payload::EventPayload;
use suil_github::api::repository::Repository;
use suil_github::api::server_settings::{Environment, ServerSettings};
use suil_github::api::work_error::WorkError;
use suil_github::job::job_result::JobResult;
use suil_github::pull::apply_gate::{GateFailure, describe_failures};
use suil_github::pull::comment_command::{CommandVerb, parse_command};
use suil_github::store::apply_environments::ApplyEnvironments;
use suil_github::store::dispatches::{self, Dispatch};
use suil_github::store::github_server::GithubServer;
use suil_github::store::queue_job::{QueueJob, WorkScope};
use suil_github::store::repositories;
use suil_github::work::event_work::{EventInterest, choose_interest, choose_subject, handle_item};
use suil_github::work::job_instructions::{build_instructions, note_unsaved_state};
use suil_github::work::plan_history::describe_approved;
use suil_github::work::publish;
use suil_terraform::store::{StackPhase, StackRunFilter, StackRunMode, StackRunRow, StackRunState, new_id};
use zeroize::Zeroizing;

/// The longest sleep while the next step is not due.
const PAUSE: Duration = Duration::from_secs(1);

/// The variables with which a workflow says that each GitHub environment has a job that applies, and which job this is.
const JOB_PER_ENVIRONMENT: &str = "SUIL_JOB_PER_ENVIRONMENT";
const JOB_ENVIRONMENT: &str = "SUIL_JOB_ENVIRONMENT";

/// The environment of the job, and the event that started it.
struct JobEnvironment {
    token: Zeroizing<String>,
    repo: String,
    workflow_run: i64,
    event: String,
    payload: EventPayload,
}

impl JobEnvironment {
    fn read() -> Result<JobEnvironment, Problem> {
        let get = |name: &str| {
            read_variable(name).ok_or_else(|| {
                let problem = Problem::usage(format!("`{name}` is not set"));
                problem.help("`suil infra job here` works only in a job of GitHub Actions")
            })
        };
        let token = read_variable("GITHUB_TOKEN").ok_or_else(|| {
            Problem::usage("`GITHUB_TOKEN` is not set")
                .help("add `GITHUB_TOKEN: ${{ github.token }}` to `env` of the step")
        })?;
        let path = PathBuf::from(get("GITHUB_EVENT_PATH")?);
        let text = file::read(&path).map_err(|e| Problem::io("read the event", &path, &e))?;
        let event = get("GITHUB_EVENT_NAME")?;
        let payload = EventPayload::parse(&event, &text)
            .map_err(|e| Problem::new(format!("`{}` is not an event of GitHub: {e}", path.display())))?;
        Ok(JobEnvironment {
            token: Zeroizing::new(token),
            repo: get("GITHUB_REPOSITORY")?,
            workflow_run: get("GITHUB_RUN_ID")?.parse().unwrap_or_default(),
            event,
            payload,
        })
    }

    /// The reason why the event needs no work.
    fn find_reason_to_end(&self) -> Option<&'static str> {
        if matches!(self.event.as_str(), "schedule" | "workflow_dispatch") {
            return None;
        }
        if !matches!(self.event.as_str(), "pull_request" | "issue_comment" | "push")
            || choose_interest(&self.event, &self.payload) != EventInterest::Handled
        {
            return Some("suil has no work for this event");
        }
        let comment = self.payload.comment.as_ref().map(|comment| comment.body.as_deref().unwrap_or_default());
        comment.is_some_and(|text| parse_command(text).is_none()).then_some("the comment is not a command of suil")
    }

    /// The verb of the comment that started the job.
    fn verb(&self) -> Option<CommandVerb> {
        parse_command(self.payload.comment.as_ref()?.body.as_deref()?).map(|command| command.verb)
    }

    /// Refuses an event that is not for this part of the work.
    fn check_part(&self, part: JobPart) -> Result<(), Problem> {
        let what = match part {
            JobPart::Command if !matches!(self.event.as_str(), "issue_comment" | "push") => {
                "`suil infra job command` needs the event of a comment or a push"
            }
            JobPart::AcceptedApply
                if !matches!(self.verb(), Some(CommandVerb::Apply | CommandVerb::Resume | CommandVerb::Destroy)) =>
            {
                "`suil infra job accepted` needs a comment `suil apply`, `suil resume` or `suil destroy`"
            }
            _ => return Ok(()),
        };
        Err(Problem::usage(what).help("set `if` of the job as in the workflow of suil's manual"))
    }

    /// The settings of the server inside the job. Its files are in `folder`.
    fn build_settings(&self, folder: &std::path::Path) -> Result<ServerSettings, Problems> {
        let address = |name: &str, usual: &str| read_variable(name).unwrap_or_else(|| usual.to_owned());
        let web = address("GITHUB_SERVER_URL", "https://github.com");
        let page = format!("{web}/{}/actions/runs/{}", self.repo, self.workflow_run);
        let path = |name: &str| folder.join(name).display().to_string();
        let mut environment: Environment = [
            ("SUIL_BASE_URL", page),
            ("SUIL_STORE", path("job.db")),
            ("SUIL_CACHE", path("clones")),
            ("SUIL_TIME_QUIET", "0s".to_owned()),
            ("GITHUB_API_URL", address("GITHUB_API_URL", "https://api.github.com")),
            ("GITHUB_WEB_URL", web),
        ]
        .into_iter()
        .map(|(name, value)| (name.to_owned(), Zeroizing::new(value)))
        .collect_map();
        environment.extend(settings::read_environment().into_iter().filter(|(name, _)| name.ends_with("_CHECKS")));
        ServerSettings::read(None, &environment, None)
    }
}

/// The job with its checkout.
struct JobWork<'a> {
    server: &'a GithubServer,
    job: &'a JobBackend,
    repo: &'a Repository,
    /// The pull request; `None` for a push or a check for drift.
    pull: Option<i64>,
    tree: &'a StackTreeArgs,
    context: &'a CliContext,
}

/// Does a part of what the event of this job asks for.
pub fn run_actions_job(part: JobPart, tree: &StackTreeArgs, context: &CliContext) -> CliResult {
    let environment = JobEnvironment::read()?;
    environment.check_part(part)?;
    if let Some(reason) = environment.find_reason_to_end() {
        ui::print_stdout(&format!("{reason}\n"))?;
        return Ok(ExitKind::Done);
    }
    let parent = find_runner_folder();
    let folder = file::create_temporary_folder(&parent, "suil-job-");
    let folder = folder.map_err(|e| Problem::io("make a folder in", &parent, &e))?;
    let settings = environment.build_settings(folder.path())?;
    let plans = part == JobPart::Whole && environment.verb().is_none_or(|verb| verb == CommandVerb::Plan);
    let job = &Arc::new(JobBackend::new(environment.workflow_run, part, plans, read_apply_environments(part)?));
    let server = GithubServer::for_job(settings, environment.token.clone(), job.clone(), ui::print_stderr)?;
    let pull = environment.payload.pull_number();
    let repo = find_repository(&server, &environment.repo).map_err(|error| describe_error(&error))?;
    let work = JobWork { server: &server, job, repo: &repo, pull, tree, context };
    Ok(work.run(&environment).map_err(|error| describe_error(&error))?)
}

fn read_apply_environments(part: JobPart) -> Result<ApplyEnvironments, Problem> {
    let is_divided = match read_variable(JOB_PER_ENVIRONMENT).as_deref() {
        None | Some("false") => false,
        Some("true") => true,
        Some(other) => {
            return Err(
                Problem::usage(format!("`{JOB_PER_ENVIRONMENT}` is `{other}`")).note("expected `true` or `false`")
            );
        }
    };

    match (read_variable(JOB_ENVIRONMENT), is_divided) {
        (None, false) => Ok(ApplyEnvironments::Shared),
        // The job would apply all stacks with the credentials of one environment.
        (None, true) if part == JobPart::AcceptedApply => {
            Err(Problem::usage(format!("`{JOB_ENVIRONMENT}` is not set"))
                .help(format!("add `{JOB_ENVIRONMENT}: ${{{{ matrix.environment }}}}` to `env` of the step")))
        }
        (own, _) => Ok(ApplyEnvironments::ByEnvironment { own }),
    }
}

/// Writes the outputs of the step that start the next jobs: `next`, `head`, and `environments` if there are any.
fn request_next_job(next: &str, head: &str, environments: &[String]) -> Result<(), Problem> {
    let mut lines = format!("next={next}\nhead={head}\n");
    if !environments.is_empty() {
        lines.push_str(&format!("environments={}\n", serde_json::json!(environments)));
    }
    write_outputs(&lines)?;
    ui::print_stdout(&lines)
}

fn shorten_commit(commit: &str) -> &str {
    commit.get(..7).unwrap_or(commit)
}

fn describe_error(error: &WorkError) -> Problem {
    let problem = Problem::new(error.to_string());
    match error {
        WorkError::Github(GithubError::Refused { status: 403, .. }) => {
            problem.help("the job needs `permissions: {contents: write, pull-requests: write, checks: write}`")
        }
        _ => problem,
    }
}

/// Asks GitHub for the repository, and stores it.
fn find_repository(server: &GithubServer, name: &str) -> Result<Repository, WorkError> {
    let mut repo = Repository {
        id: 0,
        name: name.to_owned(),
        installation: 0,
        branch: String::new(),
        is_active: true,
        config: None,
    };
    let known = server.api(&repo).describe()?;
    (repo.id, repo.name, repo.branch) = (known.id, known.full_name, known.default_branch.unwrap_or_default());
    repositories::put_repository(&server.database, &repo)?;
    Ok(repo)
}

impl JobWork<'_> {
    fn run(&self, environment: &JobEnvironment) -> Result<ExitKind, WorkError> {
        let queue = &self.server.queue;
        match (self.job.part, self.pull) {
            (JobPart::Command, Some(number)) if environment.verb() == Some(CommandVerb::Plan) => {
                return self.request_plan_job(environment, number).map(|()| ExitKind::Done);
            }
            (JobPart::AcceptedApply, Some(number)) if self.refuse_other_head(number)? => return Ok(ExitKind::Refused),
            _ => {}
        }
        if let Some(number) = self.pull {
            stored_pull::load_pull(self.server, self.job, self.repo, number)?;
            load_unsaved(self.server, self.repo)?;
        }
        load_locks(self.server, self.repo)?;
        if self.pull.is_some() || environment.event == "push" {
            let payload = serde_json::to_string(&environment.payload).map_err(|e| Problem::new(e.to_string()))?;
            let subject = choose_subject(&environment.event, &environment.payload);
            queue.add_event(&new_id(), &environment.event, &subject, &payload, false)?;
        } else {
            queue.add_job(self.repo.id, WorkScope::DefaultBranch, &QueueJob::Drift(Vec::new()), clock::now())?;
        }
        let worked = self.work_off();
        // The results are stored even if GitHub failed afterwards.
        let saved = self.pull.map(|number| stored_pull::save_pull(self.server, self.job, self.repo, number));
        worked?;
        saved.transpose()?;
        if let Some(refusal) = self.job.refusal.get() {
            return Err(refusal.clone().into());
        }
        if let Some(accepted) = self.job.accepted.get() {
            request_next_job("apply", &accepted.commit, &accepted.environments)?;
        }
        let filter = StackRunFilter { repo: Some(self.repo.name.clone()), ..StackRunFilter::default() };
        for run in self.server.store.runs(&filter)? {
            let is_of_pull = run.pull_request() == self.pull;
            if run.state == StackRunState::Failed && is_of_pull && stored_pull::is_own_run(self.server, &run.id)? {
                return Ok(ExitKind::Failed);
            }
        }
        Ok(ExitKind::Done)
    }

    /// Leaves `suil plan` to a job with the credentials for plans, if its author may push.
    fn request_plan_job(&self, environment: &JobEnvironment, number: i64) -> Result<(), WorkError> {
        let api = self.server.api(self.repo);
        let author = environment.payload.comment.as_ref().and_then(|comment| comment.user.as_ref());
        let Some(author) = author.filter(|author| author.is_person()) else { return Ok(()) };
        if api.may_push(&author.login)? {
            let pull = api.pull(number)?;
            // The code of a fork is never fetched.
            request_next_job("plan", if pull.is_from_fork() { "" } else { &pull.head.sha }, &[])?;
        }
        Ok(())
    }

    /// Answers with a refusal and returns true if the pull request has another commit than the accepted one.
    fn refuse_other_head(&self, number: i64) -> Result<bool, WorkError> {
        let head = self.server.api(self.repo).pull(number)?.head.sha;
        if self.read_checkout()?.1.as_ref() == Some(&head) {
            return Ok(false);
        }
        let reason = format!("{} was pushed after the command; comment again to apply it", shorten_commit(&head));
        let text = describe_failures("Not applied", &[GateFailure { code: "pull_request", reason }]);
        publish::reply(self.server, self.repo, number, &text)?;
        ui::print_stdout(&text)?;
        Ok(true)
    }

    /// The root of the checkout, and its commit.
    fn read_checkout(&self) -> Result<(PathBuf, Option<String>), Problems> {
        let (root, _) = stack_tree::find_root_and_repo(self.tree, self.context)?;
        let head = GitRepository::containing(&root).refs()?.and_then(|refs| refs.head);
        Ok((root, head))
    }

    /// Handles the event and everything that follows from it.
    fn work_off(&self) -> Result<(), WorkError> {
        let queue = &self.server.queue;
        loop {
            if let Some(item) = queue.claim()? {
                let ended = handle_item(self.server, &item);
                queue.release(&item);
                match ended {
                    Ok(()) => queue.finish(&item)?,
                    Err(WorkError::Github(GithubError::Limited { until }) | WorkError::Early { until }) => {
                        queue.postpone(&item, until)?;
                    }
                    Err(error) => return Err(error),
                }
            } else if let Some(dispatch) = self.job.next_dispatch() {
                self.run_dispatch(&dispatch)?;
            } else {
                let Some(due) = queue.next_due()? else { return Ok(()) };
                std::thread::sleep((due - clock::now()).to_std().unwrap_or_default().min(PAUSE));
            }
        }
    }

    /// Runs the stacks of a dispatch, and stores their results in the run of the pull request.
    fn run_dispatch(&self, dispatch: &Dispatch) -> Result<(), WorkError> {
        if let Some(number) = self.pull.filter(|_| dispatch.mode == StackRunMode::Apply.word()) {
            // If the job is killed, the next one knows that the apply had begun.
            stored_pull::save_pull(self.server, self.job, self.repo, number)?;
        }
        let run = self.server.store.run(&dispatch.run)?;
        let run = run.ok_or_else(|| Problem::new(format!("run `{}` does not exist", dispatch.run)))?;
        let started = clock::now();
        let results = self.run_stacks(&run, dispatch).unwrap_or_else(|problems| {
            ui::print_problems(&problems, &Mask::new());
            let mut result = JobResult::from_problems(&problems);
            result.error_text = result.error_text.map(|text| self.server.redactor.redact_text(&text));
            dispatch.stacks.iter().map(|stack| StackResult::new(&stack.key, result.clone())).collect()
        });
        let phase = if run.mode == StackRunMode::Apply { StackPhase::Apply } else { StackPhase::Plan };
        for mut row in self.server.store.stacks(&run.id)? {
            let Some(own) = results.iter().find(|result| result.key == row.stack) else { continue };
            if let Some(result) = &own.result {
                note_unsaved_state(self.server, self.repo, &run, &row.stack, result)?;
            }
            let ended = clock::now();
            (row.state, row.blocked_by, row.ended) = (own.state, own.blocked_by.clone(), Some(ended));
            match &own.result {
                Some(result) => self
                    .server
                    .store
                    .put_outcome(&row, &result.to_outcome(&run.id, &row.stack, phase, [started, ended]))?,
                None => self.server.store.put_stacks(&[row])?,
            }
        }
        dispatches::end_dispatch(&self.server.database, &dispatch.id)?;
        Ok(self.server.request_progress(self.repo.id, dispatch.scope, clock::now())?)
    }

    /// Plans, applies or checks the stacks in the checkout, with a store of its own.
    fn run_stacks(&self, run: &StackRunRow, dispatch: &Dispatch) -> Result<Vec<StackResult>, Problems> {
        let (root, head) = self.read_checkout()?;
        if head.as_deref() != Some(&dispatch.revision) {
            let found = head
                .as_deref()
                .map_or_else(|| "no commit".to_owned(), |head| format!("commit {}", shorten_commit(head)));
            let problem =
                Problem::new(format!("the checkout has {found}, expected {}", shorten_commit(&dispatch.revision)));
            return Err(problem
                .help("set `ref` of `actions/checkout` as in the workflow of suil's manual; after a push, try again")
                .into());
        }
        // No plan file outlives a job. The apply plans again, and refuses a plan that does more than the one in the comment.
        let mut histories = BTreeMap::new();
        for stack in dispatch.stacks.iter().filter(|_| run.mode == StackRunMode::Apply) {
            let plan = stack.plan_run_id.as_deref().unwrap_or_default();
            let outcomes = self.server.store.outcomes(plan)?;
            let approved =
                describe_approved(self.server, run, &stack.key, outcomes.iter().find(|one| one.stack == stack.key))?;
            histories.extend(approved.into_histories(&stack.key, false));
        }
        let (key, recipient) = if run.mode == StackRunMode::Apply { read_state_keys()?.unzip() } else { (None, None) };
        let mut stacks =
            build_instructions(self.server, self.repo, run, dispatch.stacks.iter().map(|stack| stack.key.as_str()))?;
        stacks.iter_mut().for_each(|(_, instructions)| instructions.unsaved_key.clone_from(&key));
        let work = StackWork {
            mode: run.mode,
            tree: StackTreeArgs { repo_root: Some(root), repo: Some(self.repo.name.clone()) },
            stacks: stacks.collect_map(),
            recipient,
            reason: run.reason.clone(),
            histories,
        };
        work.run(self.context).map(|(_, results)| results)
    }
}
