//! Sends the steps of operations ahead, and reads their answers. `collector/operations/steps.sh` is the other end.

use super::node_session::{NodeSession, ScriptOutput};
use super::{session_program, upload};
use crate::node::{NodeFailure, NodeFailureReason};
use crate::resource::OperationAction;
use std::borrow::Cow;
use std::time::Duration;
use suil_base::core::{Problem, shell};

/// An action with the scripts around it.
#[derive(Clone, Debug, Default)]
pub struct SessionStep<'a> {
    pub title: Cow<'a, str>,
    /// Runs first, in the same shell as `after`.
    pub before: String,
    pub action: Cow<'a, OperationAction>,
    /// Runs if the action has succeeded.
    pub after: String,
    /// True if the script contains the contents of files. Then it is not logged.
    pub has_contents: bool,
}

impl<'a> SessionStep<'a> {
    pub fn new(title: &'a str, action: &'a OperationAction) -> SessionStep<'a> {
        SessionStep { title: title.into(), action: Cow::Borrowed(action), ..SessionStep::default() }
    }

    /// True if it must be the first of the steps that are sent together: its uploads are too large for a script.
    pub fn has_streamed_uploads(action: &OperationAction) -> bool {
        !upload::can_embed(action)
    }
}

/// The steps that a node is performing.
#[derive(Debug)]
pub struct SentSteps {
    count: usize,
    answered: usize,
    /// True if the node starts no further step, although none has failed.
    pub is_halted: bool,
}

impl NodeSession {
    /// Performs one action. Its uploads are complete and verified before its script starts.
    ///
    /// # Errors
    /// The connection was lost (the result is unknown), the timeout passed (the child processes were terminated), or an
    /// upload could not be stored. If the script fails, the result is still a [`ScriptOutput`].
    pub async fn perform(
        &mut self,
        title: &str,
        action: &OperationAction,
        limit: Duration,
    ) -> Result<ScriptOutput, NodeFailure> {
        self.perform_step(&SessionStep::new(title, action), limit).await
    }

    /// The same for a step. It also starts if the node has halted.
    pub async fn perform_step(&mut self, step: &SessionStep<'_>, limit: Duration) -> Result<ScriptOutput, NodeFailure> {
        let mut sent = self.send_job_of_steps(&[step], "").await?;
        let output = self.read_step(&mut sent, &step.title, limit).await?;
        output.ok_or_else(|| NodeFailure::shell_killed(&self.target, &step.title))
    }

    /// Sends steps without waiting. The node runs them in order, up to the first that fails, or until it halts. Each
    /// answer must be read with [`NodeSession::read_step`].
    ///
    /// # Errors
    /// The connection was lost, or an upload of the first step cannot be read.
    pub async fn send_steps(&mut self, steps: &[&SessionStep<'_>]) -> Result<SentSteps, NodeFailure> {
        self.send_job_of_steps(steps, "suil_may_start || return\n").await
    }

    async fn send_job_of_steps(&mut self, steps: &[&SessionStep<'_>], test: &str) -> Result<SentSteps, NodeFailure> {
        let title = steps.first().map_or("", |step| &step.title);
        self.check_ready(title)?;

        self.count += 1;
        let (job, mut text) = (self.token(), String::new());
        let mut calls = format!("suil_run_steps suil_perform {test}\n");
        for (index, step) in steps.iter().enumerate() {
            let names = upload::build_upload_paths(&step.action, &self.nonces.name, &format!("{}-{index}", self.count));
            text.push_str(test);
            if upload::can_embed(&step.action) {
                text.push_str(&upload::embed_uploads(&step.action, &names));
                calls.push_str(upload::FUNCTIONS);
            } else {
                self.unread = true;
                let sent = upload::send_uploads(self, &step.action, &names, &step.title).await;
                self.unread = sent.as_ref().is_err_and(|failure| failure.reason != NodeFailureReason::Local);
                sent?;
            }
            let script = upload::format_upload_arguments(&names) + &step.action.to_script();
            calls.extend([&*step.before, "\n", &script, "\n", &step.after, "\n"]);
            let shown = if step.has_contents { "# contents of files\n" } else { &script };
            session_program::log_script(self.node(), &self.nonces, &format!("{}{shown}{}", step.before, step.after));
            text.push_str(&format!(
                "suil_perform {job}.{index} {}\n",
                shell::join([&*step.before, &script, &step.after])
            ));
        }
        self.load_functions(&[&calls]).await;
        self.unread = true;
        upload::send_bytes(self, &session_program::format_request("job", &job, &text), title).await?;
        Ok(SentSteps { count: steps.len(), answered: 0, is_halted: false })
    }

    /// Reads the answer of the next step; `None` if the node has not started it. `limit` counts from now.
    pub async fn read_step(
        &mut self,
        sent: &mut SentSteps,
        title: &str,
        limit: Duration,
    ) -> Result<Option<ScriptOutput>, NodeFailure> {
        let token = format!("{}.{}", self.token(), sent.answered);
        let (mut raw, _) = self.read_answer(&token, title, limit, &[]).await?;
        sent.answered += 1;
        sent.is_halted = !raw.ended || raw.status == "halt";
        if !raw.ended {
            return Ok(None);
        }
        if raw.status != "0" || sent.answered == sent.count {
            // If the connection ends right here, the next request reports that.
            let _ =
                self.read_answer(&format!("{token}.end"), "the end of the steps", self.context.limits.stall, &[]).await;
        }
        match raw.status.as_str() {
            "unlocked" => return Err(self.explain_lost_lock(title, &self.masked(&raw.stderr))),
            "upload" => {
                let what = format!("node `{}`: {title}: {}", self.target.node, self.masked(&raw.stderr).trim());
                return Err(NodeFailure::new(&self.target, NodeFailureReason::Local, Problem::new(what)));
            }
            "halt" => "0".clone_into(&mut raw.status),
            _ => {}
        }
        Ok(Some(self.to_output(raw)))
    }

    /// Keeps the node from giving up the session while suil waits for something else.
    pub async fn send_sign_of_life(&mut self) {
        self.channel.prepare_request(b"ping 0 -\n").await;
    }

    /// Returns a future that lets the node start no further step. It can run while an answer is read.
    pub fn prepare_halt(&self) -> impl Future<Output = ()> + Send + use<> {
        self.channel.prepare_request(b"halt 0 -\n")
    }
}
