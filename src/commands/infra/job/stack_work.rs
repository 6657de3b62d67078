//! Plans, applies or checks stacks in the checkout of a job.

use super::job_result::JobResult;
use crate::commands::CliContext;
use crate::commands::infra::apply_stacks::{ApplyStacksOptions, apply_stacks};
use crate::commands::infra::check_stack_drift::{CheckDriftOptions, check_stack_drift};
use crate::commands::infra::plan_stacks::{PlanStacksOptions, plan_stacks};
use crate::commands::infra::stack_context::StackSelection;
use crate::commands::infra::stack_tree::StackTreeArgs;
use crate::ui::ExitKind;
use std::collections::BTreeMap;
use suil_base::core::Problems;
use suil_terraform::stacks::{PlanHistory, StackStatus};
use suil_terraform::store::{StackRunMode, StackState};

/// The stacks of a job, and what it does with them.
pub struct StackWork {
    pub mode: StackRunMode,
    pub tree: StackTreeArgs,
    pub stacks: Vec<String>,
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
        let StackWork { mode, tree, stacks, reason, histories } = self;
        let (selection, reason) = (StackSelection { stacks, place: tree, ..StackSelection::default() }, Some(reason));
        let ended = match mode {
            StackRunMode::Plan => {
                // Later steps of the workflow may give the JSON to a policy tool.
                let options =
                    PlanStacksOptions { selection, text: true, needs_json: true, reason, ..Default::default() };
                plan_stacks(&options, context)?
            }
            StackRunMode::Apply => apply_stacks(
                &ApplyStacksOptions { selection, confirm: true, histories, reason, ..Default::default() },
                context,
            )?,
            StackRunMode::Drift | StackRunMode::Destroy => {
                let StackSelection { stacks, place, .. } = selection;
                let options = CheckDriftOptions { stacks, all: false, max_age: None, parallel: None, tree: place };
                let (exit, checks) = check_stack_drift(options, context)?;
                let results = checks
                    .iter()
                    .map(|check| StackResult::new(&check.drift.stack, JobResult::from_drift(&check.drift)));
                return Ok((exit, results.collect()));
            }
        };
        Ok((ended.exit, ended.stacks.iter().map(|status| StackResult::from_status(status, mode)).collect()))
    }
}

impl StackResult {
    /// The result of a stack that was checked for drift, or that failed before its run began.
    pub fn new(key: &str, result: JobResult) -> StackResult {
        let state = if result.is_success() { StackState::Planned } else { StackState::Failed };
        StackResult { key: key.to_owned(), state, blocked_by: None, result: Some(result) }
    }

    fn from_status(status: &StackStatus, mode: StackRunMode) -> StackResult {
        let state = match status.state() {
            StackState::Pending => StackState::Skipped,
            StackState::Planned if mode == StackRunMode::Apply => StackState::Skipped,
            // Terraform may still be working, or the job was stopped.
            StackState::Planning | StackState::Applying => StackState::Unknown,
            state => state,
        };
        let result = JobResult { replanned: status.is_planned_again, ..JobResult::from_status(status) };
        let result = Some(result).filter(|_| !matches!(state, StackState::Skipped | StackState::Blocked));
        StackResult { key: status.row.stack.clone(), state, blocked_by: status.row.blocked_by.clone(), result }
    }
}
