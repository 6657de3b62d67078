//! Runs a script so that it cannot write to the node. `collector/sandbox.sh` is the other end.

use super::node_session::NodeSession;
use super::session_program::strip_comments;
use crate::built_in_files::read_collector_file;
use crate::node::{NodeFailure, ScriptOutput};
use std::time::Duration;
use suil_base::core::shell;

/// The node ends each of its two attempts earlier.
const LIMIT: Duration = Duration::from_secs(120);

impl NodeSession {
    /// Returns `None` if the node cannot isolate the script, which then has not run. It cannot call the functions of `collector/`.
    pub async fn run_isolated(&mut self, title: &str, script: &str) -> Result<Option<ScriptOutput>, NodeFailure> {
        let sandbox = strip_comments(read_collector_file("sandbox.sh"));
        let output = self.run(title, &shell::join(["run_isolated", &sandbox, script]), LIMIT).await?;

        let stdout = output.stdout.strip_prefix("isolated\n").map(str::to_owned);
        Ok(stdout.map(|stdout| ScriptOutput { stdout, ..output }))
    }
}
