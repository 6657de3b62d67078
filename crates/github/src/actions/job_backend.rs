//! The backend without a server: the job that handles an event runs the stacks itself, and keeps locks in git refs.

use super::commit_statuses::CommitStatuses;
use super::{lock_refs, unsaved_refs};
use crate::api::api_client::GithubError;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::job::unsaved_record::UnsavedState;
use crate::store::apply_environments::ApplyEnvironments;
use crate::store::dispatches::{self, Dispatch, DispatchState};
use crate::store::github_server::GithubServer;
use crate::store::run_backend::{BackendAbilities, RunBackend};
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeSet, VecDeque};
use std::sync::OnceLock;
use suil_terraform::store::{StackRunRow, StoreLockAttempt};

/// The part of the work that a job does. Each has other credentials.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum JobPart {
    /// All that its event asks for.
    Whole,
    /// The answer to a command. It runs no stacks, and names the job that must follow.
    Command,
    /// An apply that the job of the command has accepted.
    AcceptedApply,
}

/// An apply that is left to the next jobs.
pub struct HandedApply {
    pub commit: String,
    /// The GitHub environments of these jobs, in their order. Empty if one job applies all stacks.
    pub environments: Vec<String>,
}

pub struct JobBackend {
    pub part: JobPart,
    /// True if its event asks for plans.
    plans: bool,
    environments: ApplyEnvironments,
    pub accepted: OnceLock<HandedApply>,
    /// GitHub's id of the workflow run.
    pub workflow_run: i64,
    /// The dispatches that the job has not run yet.
    dispatches: Mutex<VecDeque<Dispatch>>,
    /// Runs on which another job is working.
    elsewhere: Mutex<BTreeSet<String>>,
    /// The answer to the first check that GitHub has refused. It fails the job at its end.
    pub refusal: OnceLock<GithubError>,
    statuses: Mutex<CommitStatuses>,
}

impl JobBackend {
    pub fn new(workflow_run: i64, part: JobPart, plans: bool, environments: ApplyEnvironments) -> JobBackend {
        JobBackend {
            part,
            plans,
            environments,
            accepted: OnceLock::new(),
            workflow_run,
            dispatches: Mutex::default(),
            elsewhere: Mutex::default(),
            refusal: OnceLock::new(),
            statuses: Mutex::default(),
        }
    }

    pub fn next_dispatch(&self) -> Option<Dispatch> {
        self.dispatches.lock().pop_front()
    }

    pub fn note_elsewhere(&self, run: &str) {
        self.elsewhere.lock().insert(run.to_owned());
    }
}

impl RunBackend for JobBackend {
    /// The token of a job has only its own repository, and the job of a merge has no approvals.
    fn abilities(&self) -> BackendAbilities {
        BackendAbilities {
            has_job_for_each_stack: false,
            applies_merges: false,
            sees_teams: false,
            sees_other_repositories: false,
            has_buttons: false,
        }
    }

    fn apply_environments(&self) -> &ApplyEnvironments {
        &self.environments
    }

    fn starts_plans(&self) -> bool {
        self.plans
    }

    fn hand_over_apply(&self, commit: &str, environments: Vec<String>) -> bool {
        if self.part == JobPart::Command {
            self.accepted.get_or_init(|| HandedApply { commit: commit.to_owned(), environments });
        }
        self.part == JobPart::Command
    }

    fn start_stacks(&self, server: &GithubServer, _: &Repository, dispatch: &mut Dispatch) -> Result<(), WorkError> {
        dispatch.state = DispatchState::Sent;
        dispatches::update_dispatch(&server.database, dispatch)?;
        self.dispatches.lock().push_back(dispatch.clone());
        Ok(())
    }

    fn take_locks(
        &self,
        server: &GithubServer,
        repo: &Repository,
        run: &StackRunRow,
        stacks: &[String],
    ) -> Result<StoreLockAttempt, WorkError> {
        match server.store.take_locks(run, stacks, &run.reason)? {
            StoreLockAttempt::Taken { new } if new > 0 => lock_refs::take_locks(server, repo, run, stacks),
            attempt => Ok(attempt),
        }
    }

    fn release_locks(&self, server: &GithubServer, repo: &Repository, stacks: &[String]) -> Result<(), WorkError> {
        lock_refs::release_locks(server, repo, stacks)
    }

    fn keep_unsaved(
        &self,
        server: &GithubServer,
        repo: &Repository,
        stack: &str,
        record: Option<&UnsavedState>,
    ) -> Result<(), WorkError> {
        unsaved_refs::put_unsaved(server, repo, stack, record)
    }

    fn is_running_elsewhere(&self, run: &str) -> bool {
        self.elsewhere.lock().contains(run)
    }

    fn write_status(
        &self,
        server: &GithubServer,
        repo: &Repository,
        revision: &str,
        status: &Value,
    ) -> Result<(), GithubError> {
        self.statuses.lock().write(server, repo, revision, status)
    }

    fn note_refused_check(&self, error: GithubError) {
        self.refusal.get_or_init(|| error);
    }
}
