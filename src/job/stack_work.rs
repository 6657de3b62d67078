//! Plans, applies or checks stacks in the checkout of a job.

use super::run_job::find_runner_folder;
use super::unsaved_artifact::{download_unsaved, offer_unsaved};
use crate::commands::infra::apply_stacks::{ApplyStacksOptions, apply_stacks};
use crate::commands::infra::check_stack_drift::{CheckDriftOptions, check_stack_drift};
use crate::commands::infra::destroy_stacks::destroy_removed_in_job;
use crate::commands::infra::plan_stacks::{PlanStacksOptions, plan_stacks};
use crate::project::CliContext;
use crate::project::settings::read_variable;
use crate::project::stacks::stack_selection::StackSelection;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::ui::ExitKind;
use base64::Engine;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::{CollectMap, Problem, Problems, file};
use suil_base::git::GitRepository;
use suil_github::job::job_result::{JobInstructions, JobResult};
use suil_terraform::stacks::{JobFacts, PlanHistory, StackStatus};
use suil_terraform::store::{StackRunMode, StackState};

/// The stacks of a job, and what it does with them.
pub struct StackWork {
    pub mode: StackRunMode,
    pub tree: StackTreeArgs,
    pub stacks: BTreeMap<String, JobInstructions>,
    /// The public key for a state that an apply cannot save.
    pub recipient: Option<String>,
    pub reason: String,
    /// The approved plans of an apply.
    pub histories: BTreeMap<String, PlanHistory>,
}

/// The result of one stack.
pub struct StackResult {
    pub key: String,
    pub state: StackState,
    pub blocked_by: Option<String>,
    /// `None` if the work on it never began.
    pub result: Option<JobResult>,
}

impl StackWork {
    /// Does the work, and prints it as the command line does. Returns the exit code and the results.
    ///
    /// # Errors
    /// The work did not begin.
    pub fn run(self, context: &CliContext) -> Result<(ExitKind, Vec<StackResult>), Problems> {
        let StackWork { mode, tree, stacks, recipient, reason, histories } = self;
        let parent = find_runner_folder();
        let folder = file::create_temporary_folder(&parent, "suil-")
            .map_err(|e| Problem::io("make a folder in", &parent, &e))?;
        let job = collect_facts(&stacks, (mode == StackRunMode::Apply).then(|| folder.path()))?;
        let earlier_states = job.unsaved.clone();
        // All stacks of a job belong to one comment.
        let options = stacks.values().next().map(|stack| stack.options.clone()).unwrap_or_default();
        let stacks: Vec<String> = stacks.into_keys().collect();
        let (selection, reason) =
            (StackSelection { stacks, place: tree, job: Some(job), ..StackSelection::default() }, Some(reason));
        let ended = match mode {
            _ if options.destroy => {
                fetch_history(selection.place.repo_root.as_deref().unwrap_or(Path::new(".")))?;
                destroy_removed_in_job(
                    &selection,
                    (mode == StackRunMode::Apply).then_some(histories),
                    reason.as_deref(),
                    context,
                )?
            }
            StackRunMode::Plan => {
                // Later steps of the workflow may give the JSON to a policy tool.
                let options = PlanStacksOptions {
                    selection,
                    plan: options.into(),
                    text: true,
                    needs_json: true,
                    reason,
                    ..Default::default()
                };
                plan_stacks(&options, context)?
            }
            StackRunMode::Apply => apply_stacks(
                &ApplyStacksOptions { selection, confirm: true, histories, reason, ..Default::default() },
                context,
            )?,
            StackRunMode::Drift | StackRunMode::Destroy => {
                let StackSelection { stacks, place, job, .. } = selection;
                let options = CheckDriftOptions {
                    stacks,
                    selected: Vec::new(),
                    all: false,
                    exclude_stacks: Vec::new(),
                    max_age: None,
                    parallel: None,
                    tree: place,
                    job,
                };
                let (exit, checks) = check_stack_drift(options, context)?;
                let results =
                    checks.iter().map(|check| StackResult::new(&check.drift.stack, JobResult::from_drift(check)));
                return Ok((exit, results.collect()));
            }
        };

        let unsaved =
            ended.stacks.iter().filter_map(|status| Some((status.row.stack.clone(), status.unsaved.clone()?)));
        let unsaved: BTreeMap<String, PathBuf> = unsaved.collect_map();
        let record = offer_unsaved(&unsaved, recipient.as_deref())?;
        let mut results: Vec<StackResult> =
            ended.stacks.iter().map(|status| StackResult::from_status(status, mode)).collect();
        for (key, result) in results.iter_mut().filter_map(|stack| Some((&stack.key, stack.result.as_mut()?))) {
            result.has_pushed_state =
                earlier_states.get(key).and_then(Option::as_ref).is_some_and(|file| !file.exists());
            if unsaved.contains_key(key) {
                result.error_text = Some(format!(
                    "{}\n\n{}",
                    result.error_text.take().unwrap_or_default().trim_end(),
                    record.describe(key)
                ));
                result.unsaved = Some(record.clone());
            }
        }
        Ok((ended.exit, results))
    }
}

/// The facts for the stacks of a job. With a `folder`, the unsaved states of earlier jobs are downloaded into it.
fn collect_facts(stacks: &BTreeMap<String, JobInstructions>, folder: Option<&Path>) -> Result<JobFacts, Problem> {
    let mut facts = JobFacts::default();
    for (key, JobInstructions { history, unsaved, unsaved_key, .. }) in stacks {
        facts.histories.insert(key.clone(), history.clone());
        if let Some(unsaved) = unsaved {
            let file =
                folder.map(|folder| download_unsaved(unsaved, key, unsaved_key.as_deref(), folder)).transpose()?;
            facts.unsaved.insert(key.clone(), file);
        }
    }
    Ok(facts)
}

/// Fetches the commits that have the code of removed stacks, since the checkout of a job is shallow.
fn fetch_history(root: &Path) -> Result<(), Problem> {
    let get = |name: &str| read_variable(name).unwrap_or_default();
    let server = read_variable("GITHUB_SERVER_URL").unwrap_or_else(|| "https://github.com".to_owned());
    let login = base64::engine::general_purpose::STANDARD.encode(format!("x-access-token:{}", get("GITHUB_TOKEN")));
    GitRepository::find(root)?
        .fetch_history(&format!("{server}/{}.git", get("GITHUB_REPOSITORY")), &format!("Basic {login}"))
}

impl StackResult {
    /// The result of a stack that was checked for drift, or that failed before its run began.
    pub fn new(key: &str, result: JobResult) -> StackResult {
        let state = if result.is_success() { StackState::Planned } else { StackState::Failed };
        StackResult { key: key.to_owned(), state, blocked_by: None, result: Some(result) }
    }

    fn from_status(status: &StackStatus, mode: StackRunMode) -> StackResult {
        // The plan has found that a removed stack must not be destroyed.
        if status.state() == StackState::Skipped && !status.problems.is_empty() {
            return StackResult::new(&status.row.stack, JobResult::from_problems(&status.problems));
        }
        let state = match status.state() {
            StackState::Pending => StackState::Skipped,
            StackState::Planned if mode == StackRunMode::Apply => StackState::Skipped,
            // Terraform may still be working, or the job was stopped.
            StackState::Planning | StackState::Applying => StackState::Unknown,
            state => state,
        };
        let result = JobResult { replanned: status.is_planned_again, ..JobResult::from_status(status) };
        let result = (!matches!(state, StackState::Skipped | StackState::Blocked)).then_some(result);
        StackResult { key: status.row.stack.clone(), state, blocked_by: status.row.blocked_by.clone(), result }
    }
}
