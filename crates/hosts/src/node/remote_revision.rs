//! Asks git repositories, from the control machine, which commit a branch or a tag means.

use super::LocalCommand;
use crate::resource::RemoteRevision;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::shell;
use tokio::sync::OnceCell;

const LIMIT: Duration = Duration::from_secs(60);

/// The answers of a run. Each question is asked once, so that all nodes get the same commit.
#[derive(Default)]
pub struct RevisionCache {
    answers: Mutex<HashMap<(String, String), Arc<RevisionAnswer>>>,
}

type RevisionAnswer = OnceCell<Result<String, String>>;

impl RevisionCache {
    /// The lines of `git ls-remote` for the revision. The settings and credentials of the user's git count.
    ///
    /// # Errors
    /// Git is missing, or cannot read the repository; the message is git's.
    pub async fn list_refs(&self, remote: &RemoteRevision) -> Result<String, String> {
        let key = (remote.repo.clone(), remote.revision.clone());
        let answer = self.answers.lock().entry(key).or_default().clone();
        answer.get_or_init(|| ask_repository(remote)).await.clone()
    }
}

async fn ask_repository(remote: &RemoteRevision) -> Result<String, String> {
    let words = ["git", "ls-remote", "--", &remote.repo, &remote.revision, &format!("{}^{{}}", remote.revision)];
    let words: Vec<String> = words.into_iter().map(str::to_owned).collect();
    let mut variables = vec![("GIT_TERMINAL_PROMPT", "0".to_owned()), ("LC_ALL", "C".to_owned())];
    let mut key_file = None;
    if let Some(key) = &remote.key {
        let mut file = tempfile::NamedTempFile::new().map_err(|error| error.to_string())?;
        file.write_all(format!("{}\n", key.trim_end()).as_bytes()).map_err(|error| error.to_string())?;
        let path = shell::quote(&file.path().display().to_string());
        variables.push(("GIT_SSH_COMMAND", format!("ssh -o BatchMode=yes -o IdentitiesOnly=yes -i {path}")));
        key_file = Some(file);
    }
    let command = LocalCommand { words: &words, folder: Path::new("/"), variables: &variables, limit: LIMIT };
    let result = command.run(std::future::pending()).await.map_err(|error| format!("git: {error}"))?;
    drop(key_file);
    let output = String::from_utf8_lossy(&result.output).into_owned();
    match result.status {
        Some(0) => Ok(output),
        _ if result.late => Err(format!("git gave no answer in {} s", LIMIT.as_secs())),
        _ => Err(output.trim().to_owned()),
    }
}
