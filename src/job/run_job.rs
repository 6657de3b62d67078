//! Plans, applies or checks one stack in a job of GitHub Actions, and reports the result to the server.

use super::plan_artifact::{decrypt_plan, download_plan, encrypt_plan};
use super::server_client::{CallFailure, ServerClient};
use super::stack_work::StackWork;
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::settings::read_variable;
use crate::project::stacks::stack_settings::find_plan_folder;
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::project::stacks::tree_root;
use crate::ui::{self, ExitKind};
use serde_json::{Value, json};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use suil_base::core::{Problem, Problems, clock, problem::ProblemKind};
use suil_base::git::GitRepository;
use suil_github::job::job_result::{ApprovedSource, JobInstructions, JobResult};
use suil_terraform::stacks::{PlanFiles, read_plan_bundle, write_plan_bundle};
use suil_terraform::store::{StackCheck, StackPhase, StackRunMode, rows::truncate_text};
use ureq::http::Method;

/// The time between two signs of life.
const HEARTBEAT: Duration = Duration::from_secs(30);
/// How long the result of an apply is offered to a server that does not answer.
const PATIENCE: Duration = Duration::from_secs(600);
/// The bytes of a check's details that are sent. The server takes requests of up to 64 KB.
const LONGEST_DETAILS: usize = 16 * 1024;

/// The work of a job.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum JobMode {
    /// Plan the stack
    Plan,
    /// Apply its approved plan
    Apply,
    /// Check whether its resources differ from its state
    Drift,
    /// List the stacks of a pull request as a job matrix
    Resolve,
    /// Do all work of a pull request in this job, without a server
    Here,
    /// Answer the command of a comment without a server or credentials, and name the job that must follow
    Command,
    /// Do the apply that `command` has accepted, and nothing else
    Accepted,
}

impl JobMode {
    fn word(self) -> &'static str {
        match self {
            JobMode::Plan => "plan",
            JobMode::Apply => "apply",
            JobMode::Drift => "drift",
            JobMode::Resolve => "resolve",
            JobMode::Here => "here",
            JobMode::Command => "command",
            JobMode::Accepted => "accepted",
        }
    }
}

#[derive(clap::Args, Debug)]
pub struct JobOptions {
    /// The work of the job
    #[arg(value_enum, value_name = "MODE")]
    pub mode: JobMode,
    /// The run on the server
    #[arg(long, value_name = "ID", default_value = "", hide_default_value = true)]
    pub run: String,
    /// The stack
    #[arg(long, value_name = "KEY", default_value = "", hide_default_value = true)]
    pub stack: String,
    #[command(flatten)]
    pub tree: StackTreeArgs,
}

/// A job with its checkout.
struct StackJob<'a> {
    options: &'a JobOptions,
    context: &'a CliContext,
    client: Arc<ServerClient>,
    root: PathBuf,
    repo: String,
    head: String,
    /// The public key for the plan, or for a state that an apply cannot save.
    recipient: Option<String>,
    instructions: JobInstructions,
}

/// Asks the server for the stacks that the pull request of this job affects, and writes them to the outputs of the step:
/// `run_id` and `matrix`.
fn resolve_stacks(options: &JobOptions, context: &CliContext) -> CliResult {
    let client = ServerClient::from_environment()?;
    let (root, _) = stack_tree::find_root_and_repo(&options.tree, context)?;
    let head = GitRepository::containing(&root).refs()?.and_then(|refs| refs.head);
    let body = json!({ "repo": read_variable("GITHUB_REPOSITORY"), "sha": head, "mode": "plan" });
    let refused = |failure: CallFailure| failure.to_problem();
    let run = client.call(&Method::POST, "/v1/runs", Some(&body)).map_err(refused)?;
    let id = run.get("run_id").and_then(Value::as_str).unwrap_or_default().to_owned();
    let graph = client.call(&Method::POST, &format!("/v1/runs/{id}/graph"), Some(&json!({}))).map_err(refused)?;
    let matrix = graph.get("matrix").map(Value::to_string).unwrap_or_default();
    let lines = format!("run_id={id}\nmatrix={matrix}\n");
    write_outputs(&lines)?;
    ui::print_stdout(&lines)?;
    Ok(ExitKind::Done)
}

/// The folder for temporary files, which GitHub empties after the job.
pub fn find_runner_folder() -> PathBuf {
    read_variable("RUNNER_TEMP").map_or_else(std::env::temp_dir, PathBuf::from)
}

/// Adds lines to the outputs of the step.
pub fn write_outputs(lines: &str) -> Result<(), Problem> {
    let Some(outputs) = read_variable("GITHUB_OUTPUT") else { return Ok(()) };
    let written = std::fs::OpenOptions::new().append(true).create(true).open(&outputs);
    let written = written.and_then(|mut outputs| outputs.write_all(lines.as_bytes()));
    written.map_err(|e| Problem::io("write", Path::new(&outputs), &e))
}

/// Runs the job: registers, works, reports.
pub fn run_job(options: &JobOptions, context: &CliContext) -> CliResult {
    if options.mode == JobMode::Resolve {
        return resolve_stacks(options, context);
    }
    let client = Arc::new(ServerClient::from_environment()?);
    let begun = clock::instant();
    let ended = match StackJob::open(options, context, client.clone()) {
        Ok(mut job) => {
            // Only the server knows whether it has started this job, with this commit and in this environment.
            job.register().map_err(|failure| failure.to_problem())?;
            job.work_with_heartbeat()
        }
        Err(problems) => Err(problems),
    };
    let result =
        ended.as_ref().map_or_else(|problems| JobResult::from_problems(problems), |(_, result)| result.clone());
    match (ended, report_result(options, &client, result, begun.elapsed())) {
        (Ok((exit, _)), reported) => Ok(reported.map(|()| exit)?),
        (Err(problems), reported) => Err(problems.into_iter().chain(reported.err()).collect()),
    }
}

/// Tells the server the result.
fn report_result(
    options: &JobOptions,
    client: &ServerClient,
    result: JobResult,
    elapsed: Duration,
) -> Result<(), Problem> {
    let duration_ms = Some(i64::try_from(elapsed.as_millis()).unwrap_or(i64::MAX));
    let body = json!(JobResult { mode: options.mode.word().to_owned(), duration_ms, ..result });
    let path = options.stack_path("result");
    let sent = match options.mode {
        JobMode::Apply => client.call_patiently(&Method::POST, &path, &body, PATIENCE),
        _ => client.call(&Method::POST, &path, Some(&body)),
    };
    sent.map(drop).map_err(|failure| failure.to_problem().note("the work itself has ended; its result is above"))
}

impl JobOptions {
    fn run_path(&self) -> String {
        format!("/v1/runs/{}", self.run)
    }

    fn stack_path(&self, rest: &str) -> String {
        let key = percent_encoding::utf8_percent_encode(&self.stack, percent_encoding::NON_ALPHANUMERIC);
        format!("{}/stacks/{key}/{rest}", self.run_path())
    }
}

impl<'a> StackJob<'a> {
    fn open(options: &'a JobOptions, context: &'a CliContext, client: Arc<ServerClient>) -> Result<Self, Problems> {
        let (root, repo) = stack_tree::find_root_and_repo(&options.tree, context)?;
        let head = GitRepository::containing(&root).refs()?.and_then(|refs| refs.head);
        let head = head.ok_or_else(|| {
            Problem::new("the checkout has no commit").help("use `actions/checkout` before this step")
        })?;
        Ok(StackJob {
            options,
            context,
            client,
            root,
            repo,
            head,
            recipient: None,
            instructions: JobInstructions::default(),
        })
    }

    fn register(&mut self) -> Result<(), CallFailure> {
        let number = |name: &str| read_variable(name).and_then(|text| text.parse::<i64>().ok());
        let body = json!({
            "repo": read_variable("GITHUB_REPOSITORY"),
            "sha": self.head,
            "mode": self.options.mode.word(),
            "run_id": self.options.run,
            "stack": self.options.stack,
            "workflow_run_id": number("GITHUB_RUN_ID"),
            "workflow_run_attempt": number("GITHUB_RUN_ATTEMPT"),
        });
        let answer = self.client.call(&Method::POST, "/v1/runs", Some(&body))?;
        self.recipient = answer.get("run").and_then(|run| run.get("plan_recipient")?.as_str()).map(str::to_owned);
        let instructions =
            answer.get("instructions").and_then(|instructions| serde_json::from_value(instructions.clone()).ok());
        self.instructions = instructions.unwrap_or_default();
        Ok(())
    }

    fn work_with_heartbeat(&self) -> Result<(ExitKind, JobResult), Problems> {
        let is_done = Arc::new(AtomicBool::new(false));
        let heartbeat = self.start_heartbeat(is_done.clone());
        let plan = if self.options.mode == JobMode::Apply { self.fetch_plan() } else { Ok(Default::default()) };
        let ended = plan.and_then(|(approved, is_merge)| self.work(approved, is_merge));
        is_done.store(true, Ordering::Relaxed);
        heartbeat.thread().unpark();
        ended
    }

    fn tree_args(&self) -> StackTreeArgs {
        StackTreeArgs { repo_root: Some(self.root.clone()), repo: Some(self.repo.clone()) }
    }

    /// The value of `apply.from_plan`.
    fn needs_plan_file(&self) -> Result<bool, Problems> {
        Ok(stack_tree::open(&self.tree_args(), None, self.context)?.0.graph.policy.from_plan)
    }

    /// The files of the plan in the checkout.
    fn plan_files(&self) -> PlanFiles {
        PlanFiles::new(&find_plan_folder(&self.root), &self.options.stack, &self.head)
    }

    /// Downloads the approved plan. Returns what the server knows about it, and whether a merge has started the apply.
    fn fetch_plan(&self) -> Result<(ApprovedSource, bool), Problems> {
        let run =
            self.client.call(&Method::GET, &self.options.run_path(), None).map_err(|failure| failure.to_problem())?;
        let stacks = run.get("stacks").and_then(Value::as_array).into_iter().flatten();
        let own =
            stacks.into_iter().find(|stack| stack.get("key").and_then(Value::as_str) == Some(&self.options.stack));
        let field = |name: &str| own.and_then(|stack| stack.get(name));
        let approved = field("approved").and_then(|approved| serde_json::from_value(approved.clone()).ok());
        let mut approved: ApprovedSource = approved.unwrap_or_default();
        if approved.shown.is_none() {
            let artifact = field("plan_artifact").and_then(Value::as_str);
            let Some((name, workflow)) = artifact.zip(field("plan_workflow_run").and_then(Value::as_i64)) else {
                let problem = Problem::new(format!("the server knows no plan of stack `{}`", self.options.stack));
                return Err(problem.help("comment `suil plan`, then `suil apply`").kind(ProblemKind::Refused).into());
            };
            match download_plan(workflow, name) {
                Ok(sealed) => {
                    let bundle = decrypt_plan(sealed, field("plan_key").and_then(Value::as_str))?;
                    read_plan_bundle(bundle.as_slice(), &self.plan_files(), &self.options.stack, &self.head)?;
                }
                Err(_) if approved.fallback.is_some() && !self.needs_plan_file()? => {
                    approved.shown = approved.fallback.take();
                }
                Err(problem) => return Err(problem.into()),
            }
        }
        Ok((approved, run.get("merged").and_then(Value::as_bool).unwrap_or(false)))
    }

    /// Tells the server that the job is alive, until it is done.
    fn start_heartbeat(&self, is_done: Arc<AtomicBool>) -> std::thread::JoinHandle<()> {
        let (client, path) = (self.client.clone(), self.options.stack_path("heartbeat"));
        std::thread::spawn(move || {
            while !is_done.load(Ordering::Relaxed) {
                // A missing sign of life only makes the server ask GitHub.
                let _ = client.call(&Method::POST, &path, Some(&json!({ "phase": "running" })));
                std::thread::park_timeout(HEARTBEAT);
            }
        })
    }

    fn work(&self, approved: ApprovedSource, is_merge: bool) -> Result<(ExitKind, JobResult), Problems> {
        let JobOptions { mode, run, stack, .. } = self.options;
        // The server tells the user only about a new plan that the files of a merge have caused.
        let tells_replan = is_merge && !approved.attempted && !approved.outdated && approved.shown.is_none();
        let work = StackWork {
            mode: match mode {
                JobMode::Plan => StackRunMode::Plan,
                JobMode::Apply => StackRunMode::Apply,
                _ => StackRunMode::Drift,
            },
            tree: self.tree_args(),
            stacks: [(stack.clone(), self.instructions.clone())].into(),
            recipient: self.recipient.clone(),
            reason: format!("run {run}"),
            histories: approved.into_histories(stack, is_merge),
        };
        let (exit, mut results) = work.run(self.context)?;
        let result = results.pop().and_then(|stack| stack.result);
        let mut result = result.unwrap_or_else(|| JobResult::from_problems(&[Problem::new("the job was stopped")]));
        result.replanned &= tells_replan;
        if *mode == JobMode::Plan && !self.instructions.options.destroy {
            result.plan_artifact = Some(self.plan_files().name().to_owned());
            if result.is_success() {
                self.report_checks()?;
                self.offer_plan()?;
            }
        }
        Ok((exit, result))
    }

    /// Sends the checks that hooks have recorded for the plan, since the store of the checkout ends with this job.
    fn report_checks(&self) -> Result<(), Problems> {
        let store = tree_root::open_store(&self.root, self.context)?;
        let Some(plan) = store.last_outcome(&self.repo, &self.options.stack, StackPhase::Plan)? else { return Ok(()) };

        for StackCheck { name, state, summary, details, url, .. } in store.checks(&plan.run)? {
            let details = truncate_text(&details, LONGEST_DETAILS);
            let body = json!({ "status": state.word(), "summary": summary, "details": details, "details_url": url });
            let path = self.options.stack_path(&format!("checks/{name}"));
            self.client.call(&Method::POST, &path, Some(&body)).map_err(|failure| failure.to_problem())?;
        }
        Ok(())
    }

    /// Writes the plan as one encrypted file, and names it in the outputs of the step, which the next step uploads.
    fn offer_plan(&self) -> Result<(), Problems> {
        let files = self.plan_files();
        // Without the server's key, everyone who may read the repository could read the plan.
        let (Some(_), Some(recipient)) = (files.read()?, &self.recipient) else { return Ok(()) };
        let file = find_runner_folder().join(format!("{}.tfplan", files.name()));
        write_plan_bundle(&files, &file)?;
        encrypt_plan(&file, recipient)?;
        Ok(write_outputs(&format!("artifact={}\nfile={}\n", files.name(), file.display()))?)
    }
}
