//! The records of unsaved states without a server: a git ref for each stack, so that all pull requests see them.

use super::lock_refs::to_ref_part;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::job::unsaved_record::UnsavedState;
use crate::store::github_server::GithubServer;
use crate::work::job_instructions::store_unsaved_state;
use suil_base::core::Problem;

/// The start of the names.
const FOLDER: &str = "suil/unsaved/";

/// Copies all records into the store of this job.
pub fn load_unsaved(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    let api = server.api(repo);
    for (_, commit) in api.refs(FOLDER)? {
        if let Ok((stack, record)) = serde_json::from_str::<(String, UnsavedState)>(&api.commit_message(&commit)?) {
            store_unsaved_state(server, repo, &stack, Some(&record))?;
        }
    }
    Ok(())
}

/// Writes or deletes the ref of a stack.
pub fn put_unsaved(
    server: &GithubServer,
    repo: &Repository,
    stack: &str,
    record: Option<&UnsavedState>,
) -> Result<(), WorkError> {
    let (api, name) = (server.api(repo), format!("{FOLDER}{}", to_ref_part(stack)));
    let Some(record) = record else { return Ok(api.delete_ref(&name)?) };
    let message = serde_json::to_string(&(stack, record)).map_err(|e| Problem::new(e.to_string()))?;
    Ok(api.put_ref(&name, &api.create_commit(&message, "unsaved.json", &message)?)?)
}
