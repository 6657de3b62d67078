//! The one interface between the rules and the two ways in which stacks run: a server, or one job of GitHub Actions.

use super::apply_environments::ApplyEnvironments;
use super::dispatches::Dispatch;
use super::github_server::GithubServer;
use crate::api::api_client::GithubError;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::job::unsaved_record::UnsavedState;
use serde_json::Value;
use suil_terraform::store::{StackRunRow, StoreLockAttempt};

/// The features that a backend supports.
#[derive(Clone, Copy, Debug)]
pub struct BackendAbilities {
    /// True if each stack has a job of its own, which a workflow of the pull request may also start. False if one job
    /// runs all stacks.
    pub has_job_for_each_stack: bool,
    /// True if `apply.mode: on_merge` works.
    pub applies_merges: bool,
    pub sees_teams: bool,
    pub sees_other_repositories: bool,
    /// True if GitHub reports a click on the button of a check.
    pub has_buttons: bool,
}

pub trait RunBackend: Send + Sync {
    fn abilities(&self) -> BackendAbilities;

    fn apply_environments(&self) -> &ApplyEnvironments {
        &ApplyEnvironments::ByStack
    }

    /// False if a commit without a plan must stay without one, since the credentials here are not those for plans.
    fn starts_plans(&self) -> bool {
        true
    }

    /// Takes note that the rules accept an apply of a commit. Returns true if other jobs do it, and take the locks.
    fn hand_over_apply(&self, _commit: &str, _environments: Vec<String>) -> bool {
        false
    }

    /// Starts the stacks of a dispatch exactly once, and stores its new state. The results arrive in the store.
    fn start_stacks(&self, server: &GithubServer, repo: &Repository, dispatch: &mut Dispatch) -> Result<(), WorkError>;

    /// Locks stacks for a run, all or none.
    ///
    /// # Errors
    /// GitHub or the store failed. Then the run has none of the locks.
    fn take_locks(
        &self,
        server: &GithubServer,
        repo: &Repository,
        run: &StackRunRow,
        stacks: &[String],
    ) -> Result<StoreLockAttempt, WorkError>;

    /// Releases what it keeps of these locks outside the store.
    fn release_locks(&self, server: &GithubServer, repo: &Repository, stacks: &[String]) -> Result<(), WorkError>;

    /// Keeps the record that a stack has an unsaved state outside the store, or removes it.
    fn keep_unsaved(
        &self,
        _server: &GithubServer,
        _repo: &Repository,
        _stack: &str,
        _record: Option<&UnsavedState>,
    ) -> Result<(), WorkError> {
        Ok(())
    }

    /// True if a program with another store works on the run, so that this one must leave it alone.
    fn is_running_elsewhere(&self, run: &str) -> bool;

    /// Writes the commit status for a required check, if GitHub may lose track of this backend's check runs.
    fn write_status(
        &self,
        _server: &GithubServer,
        _repo: &Repository,
        _revision: &str,
        _status: &Value,
    ) -> Result<(), GithubError> {
        Ok(())
    }

    /// Takes note that GitHub has refused a check.
    fn note_refused_check(&self, error: GithubError);
}
