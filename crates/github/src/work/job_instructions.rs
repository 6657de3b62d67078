//! The facts that a job gets about its stack, and the record of states that jobs could not save.

use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::job::job_result::{JobInstructions, JobResult};
use crate::job::unsaved_record::UnsavedState;
use crate::store::github_server::GithubServer;
use crate::store::{pull_rows, run_options};
use suil_base::core::Problem;
use suil_terraform::stacks::StateHistory;
use suil_terraform::store::{StackRunMode, StackRunRow};

/// The name of the stored value for the unsaved state of a stack.
fn to_value_name(repo: &Repository, stack: &str) -> String {
    format!("unsaved {} {stack}", repo.id)
}

/// The instructions for these stacks of a run, without the key for an unsaved state.
pub fn build_instructions<'a>(
    server: &GithubServer,
    repo: &Repository,
    run: &StackRunRow,
    stacks: impl IntoIterator<Item = &'a str>,
) -> Result<Vec<(String, JobInstructions)>, Problem> {
    let pull =
        run.pull_request().map(|number| pull_rows::find_pull(&server.database, repo.id, number)).transpose()?.flatten();
    let change = pull
        .map(|pull| pull_rows::find_change(&server.database, repo.id, pull.number, &pull.head))
        .transpose()?
        .flatten();
    let options = run_options::find_options(server, &run.id)?;
    let build = |stack: &str| {
        let mut history = StateHistory::read(&*server.store, &run.repo, stack)?;
        let known = change.as_ref().and_then(|row| row.change.stack(stack));
        history.former.extend(known.into_iter().flat_map(|known| known.former_states.clone()));
        let unsaved = server.database.value(&to_value_name(repo, stack))?.filter(|_| run.mode != StackRunMode::Drift);
        let unsaved = unsaved.map(|text| serde_json::from_str(&text).unwrap_or_default());
        Ok((stack.to_owned(), JobInstructions { options: options.clone(), history, unsaved, unsaved_key: None }))
    };
    stacks.into_iter().map(build).collect()
}

/// Blocks a stack whose apply could not save its state, and unblocks one whose state was pushed.
pub fn note_unsaved_state(
    server: &GithubServer,
    repo: &Repository,
    run: &StackRunRow,
    stack: &str,
    result: &JobResult,
) -> Result<(), WorkError> {
    let record = result.unsaved.clone().map(|record| UnsavedState { run: run.id.clone(), ..record });
    if run.mode == StackRunMode::Apply && (record.is_some() || result.has_pushed_state) {
        set_unsaved_state(server, repo, stack, record.as_ref())?;
    }
    Ok(())
}

/// Sets or removes the record of an unsaved state.
pub fn set_unsaved_state(
    server: &GithubServer,
    repo: &Repository,
    stack: &str,
    record: Option<&UnsavedState>,
) -> Result<(), WorkError> {
    store_unsaved_state(server, repo, stack, record)?;
    server.backend.keep_unsaved(server, repo, stack, record)
}

/// The same only in the store.
pub fn store_unsaved_state(
    server: &GithubServer,
    repo: &Repository,
    stack: &str,
    record: Option<&UnsavedState>,
) -> Result<(), Problem> {
    match record {
        Some(record) => {
            server.database.set_value(&to_value_name(repo, stack), &serde_json::to_string(record).unwrap_or_default())
        }
        None => server.database.remove_value(&to_value_name(repo, stack)),
    }
}
