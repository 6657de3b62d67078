//! The states that an apply could not save, as an encrypted artifact. The next apply of their stacks pushes them first.

use super::plan_artifact::{decrypt_plan, download_artifact, encrypt_plan};
use super::run_job::{find_runner_folder, write_outputs};
use crate::project::settings::read_variable;
use age::x25519::Identity;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, file, own_variables::STATE_KEY, problem::ProblemKind};
use suil_github::job::unsaved_record::UnsavedState;
use suil_terraform::graph::stack_key::to_slug;
use suil_terraform::stacks::describe_discarding;

/// The content of the artifact: the states, by the keys of their stacks.
type UnsavedStates = BTreeMap<String, String>;

/// Encrypts the files of unsaved states for `recipient`, and names the result in the outputs of the step, which the next step
/// uploads. Returns the record for these stacks, without its run.
pub fn offer_unsaved(files: &BTreeMap<String, PathBuf>, recipient: Option<&str>) -> Result<UnsavedState, Problem> {
    let workflow_run = read_variable("GITHUB_RUN_ID").and_then(|id| id.parse().ok()).unwrap_or_default();
    let record = UnsavedState { workflow_run, ..UnsavedState::default() };
    let Some((recipient, first)) = recipient.zip(files.keys().next()) else { return Ok(record) };
    let read = |path: &Path| file::read_text(path).map_err(|e| Problem::io("read", path, &e));
    let states =
        files.iter().map(|(key, path)| Ok((key.clone(), read(path)?))).collect::<Result<UnsavedStates, Problem>>()?;
    let name = format!("unsaved-state-{}", to_slug(first));
    let path = find_runner_folder().join(format!("{name}.age"));
    file::write(&path, &serde_json::to_vec(&states).unwrap_or_default(), 0o600)?;
    encrypt_plan(&path, recipient)?;
    write_outputs(&format!("artifact={name}\nfile={}\n", path.display()))?;
    Ok(UnsavedState { artifact: Some(name), ..record })
}

/// Downloads the state of a stack, decrypts it with `key`, and writes it to a new file in `folder`.
///
/// # Errors
/// The artifact no longer exists, or the key does not fit (refused).
pub fn download_unsaved(
    unsaved: &UnsavedState,
    stack: &str,
    key: Option<&str>,
    folder: &Path,
) -> Result<PathBuf, Problem> {
    let read = || {
        let name = unsaved.artifact.as_deref().ok_or("the job that lost it had no key to encrypt it")?;
        let plain =
            decrypt_plan(download_artifact(unsaved.workflow_run, name)?, key).map_err(|_| "the key does not fit")?;
        let mut states: UnsavedStates = serde_json::from_slice(&plain).unwrap_or_default();
        states.remove(stack).ok_or_else(|| "the artifact does not contain it".to_owned())
    };
    let state = read().map_err(|reason| {
        Problem::new(format!("stack `{stack}` has an unsaved state, which this job cannot get: {reason}"))
            .note("an apply would create the resources in that state again")
            .note(format!("import or delete these resources, then {}", describe_discarding(stack)))
            .kind(ProblemKind::Refused)
    })?;
    let path = folder.join(format!("{}.tfstate", to_slug(stack)));
    file::write(&path, state.as_bytes(), 0o600).map(|()| path)
}

/// The secret and the public key for unsaved states, if the workflow has set the secret key.
pub fn read_state_keys() -> Result<Option<(String, String)>, Problem> {
    let Some(text) = read_variable(STATE_KEY) else { return Ok(None) };
    // A file of keys also has comments.
    let found = text
        .lines()
        .find_map(|line| Some((line.trim().to_owned(), line.trim().parse::<Identity>().ok()?.to_public().to_string())));
    let invalid =
        || Problem::usage(format!("{STATE_KEY} is not a secret key of age")).note("expected `AGE-SECRET-KEY-1…`");
    found.map(Some).ok_or_else(invalid)
}
