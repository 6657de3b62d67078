//! The journal of a node, as far as a session is concerned. `collector/undo/` is the other end.

use super::node_session::NodeSession;
use super::session_program;
use crate::node::{NodeFailure, NodeFailureReason};
use std::time::Duration;
use suil_base::core::Problem;

/// How much of its journal a node keeps.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct JournalLimits {
    pub runs: usize,
    pub days: u32,
}

impl Default for JournalLimits {
    fn default() -> JournalLimits {
        JournalLimits { runs: 5, days: 14 }
    }
}

impl JournalLimits {
    /// The start of the oldest run that is kept at the time `now`. Both are in seconds since 1970.
    pub fn find_oldest(self, now: i64) -> i64 {
        (now - i64::from(self.days) * 86_400).max(0)
    }
}

impl NodeSession {
    /// True after [`NodeSession::open_journal`].
    pub fn has_journal(&self) -> bool {
        self.has_journal
    }

    /// Evaluates the script that opens the journal in the session program itself, without waiting for an answer.
    /// `is_continued`: an earlier session has begun the journal.
    pub async fn open_journal(&mut self, script: &str, is_continued: bool) {
        let stored = if is_continued { session_program::STORED_SCRIPTS } else { "" };
        // The session closes the journal at its end, and the manual offers `keep_for_undo` to commands.
        self.load_functions(&[script, "journal_close keep_for_undo", stored]).await;
        self.load_text(&format!("{{ {script}\n}} >/dev/null 2>&1")).await;
        self.has_journal = true;
    }

    /// If the session ends with the lock but without a journal, the node gets a marker with this name. It takes no round trip.
    pub async fn prepare_marker(&mut self, name: &str) {
        self.load_functions(&["journal_mark"]).await;
        self.load_text(&format!("journal_marker={}", suil_base::core::shell::quote(name))).await;
    }

    /// Removes what the session knows about the steps of a closed journal, so that another plan can use the same ids.
    pub async fn leave_journal(&mut self) {
        self.load_text("rm -rf -- \"$journal_own\" \"$suil_folder\"/service-* \"$suil_folder/halt\"").await;
        self.has_journal = false;
    }

    /// Runs a script of `collector/undo/`, and returns its output. That is not masked: suil sends names from it back.
    ///
    /// # Errors
    /// The script has failed, or as [`NodeSession::run`].
    pub async fn read_journal(&mut self, script: &str, limit: Duration) -> Result<String, NodeFailure> {
        let title = "reading the journal";
        self.check_ready(title)?;
        self.load_guard().await;
        self.send_job("ask", |_| script.to_owned()).await;
        let (raw, _) = self.read_response(title, limit, &[]).await?;
        if raw.status == "0" {
            return Ok(String::from_utf8_lossy(&raw.stdout).into_owned());
        }
        let problem = Problem::new(format!("node `{}`: its journal cannot be used", self.target.node));
        Err(NodeFailure::new(&self.target, NodeFailureReason::Local, problem.note(self.masked(&raw.stderr).trim())))
    }
}
