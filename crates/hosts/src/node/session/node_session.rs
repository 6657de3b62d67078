//! A session with a node: one channel for a whole run.

use super::channel::SessionChannel;
use super::login::{build_connector, resolve_target, start_session};
use super::script_answer::ScriptAnswer;
use super::session_program::{self, SentCode, SessionNonces};
use super::session_response::SessionResponse;
use super::text_limit::ResponseMemoryShare;
use crate::node::system_probe::{SessionGreeting, SystemProbe};
use crate::node::transport::login_limiter;
use crate::node::transport::prompts::LoginDialogue;
use crate::node::{LoginLimiter, NodeFailure, NodeFailureReason, NodeTarget, RollbackStatus, SessionContext};
use std::time::Duration;
use suil_base::core::Problem;
use tokio::time::timeout;

/// An open channel to the session program on a node. Dropping it ends the session, and the node cleans up by itself.
pub struct NodeSession {
    pub(crate) target: NodeTarget,
    pub(crate) context: SessionContext,
    pub(crate) channel: SessionChannel,
    pub(super) nonces: SessionNonces,
    pub(super) count: u64,
    pub(crate) greeting: SessionGreeting,
    pub(super) lock_holder: String,
    /// The answer to a request was not read to its end.
    pub(super) unread: bool,
    /// The memory that is reserved for the facts.
    pub(crate) facts_memory: ResponseMemoryShare,
    sent_code: SentCode,
    /// The session program has an open journal.
    pub(super) has_journal: bool,
    /// The program of the access guard has been sent.
    pub(crate) guarded: bool,
    /// State that affects the access is saved, and the access is not proven yet.
    pub(crate) armed: bool,
    /// True if a guarded change was not yet followed by a test login.
    pub(crate) is_proof_due: bool,
    /// The node's report about this session, if it ended unexpectedly.
    pub(crate) regained: Option<RollbackStatus>,
}

/// Builds the text of a job from the token of its answer.
pub(crate) type SessionJobBuilder<'a> = dyn Fn(&str) -> String + Send + Sync + 'a;

/// The result of an action.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ScriptOutput {
    pub status: i32,
    /// Masked, as is the text on stderr.
    pub stdout: String,
    pub stderr: String,
    pub answers: Vec<ScriptAnswer>,
    /// The memory that is reserved for the text.
    pub(crate) memory: ResponseMemoryShare,
}

impl ScriptOutput {
    pub fn has_answer(&self, answer: &ScriptAnswer) -> bool {
        self.answers.contains(answer)
    }

    /// The reason if a guard has ended the operation because it is no longer needed.
    pub fn find_guard_refusal(&self) -> Option<&str> {
        self.answers.iter().find_map(|answer| match answer {
            ScriptAnswer::NoLongerNeeded { text } if self.status != 0 => Some(text.as_str()),
            _ => None,
        })
    }
}

/// From this size on, only the new pieces of a script are sent.
const LONG_SCRIPT: usize = 4096;

/// If a login holds its permit for longer and others wait, they may go first, because a slow login causes no load.
const TURN: Duration = Duration::from_secs(15);

impl NodeSession {
    /// `asked`: the answer to a first job is expected.
    pub(crate) fn new(
        target: &NodeTarget,
        context: &SessionContext,
        channel: SessionChannel,
        nonces: SessionNonces,
        greeting: SessionGreeting,
        asked: bool,
        sent_code: SentCode,
    ) -> NodeSession {
        let (target, context) = (target.clone(), context.clone());
        NodeSession {
            target,
            context,
            channel,
            nonces,
            count: asked.into(),
            greeting,
            lock_holder: String::new(),
            unread: asked,
            facts_memory: ResponseMemoryShare::default(),
            sent_code,
            has_journal: false,
            guarded: false,
            armed: false,
            is_proof_due: false,
            regained: None,
        }
    }

    /// Connects to a node, and becomes root if the settings want that. If a busy server refuses the login, it is
    /// repeated.
    ///
    /// # Errors
    /// The node cannot be used; the message quotes ssh, its shell or sudo.
    pub async fn open(target: &NodeTarget, context: &SessionContext) -> Result<NodeSession, NodeFailure> {
        NodeSession::open_with_job(target, context, None).await
    }

    pub(crate) async fn open_with_job(
        target: &NodeTarget,
        context: &SessionContext,
        early: Option<&SessionJobBuilder<'_>>,
    ) -> Result<NodeSession, NodeFailure> {
        let mut attempt = 0;
        let mut target = target.clone();
        let (mut quiet_turn, mut was_late) = (None, false);
        loop {
            let is_quiet = quiet_turn.is_some();
            let mut turn = if is_quiet { quiet_turn.take() } else { context.pace.acquire().await };
            let ended = context.pace.count_ended();
            target = resolve_target(&target, context).await?;
            let opened = {
                let start = |target: NodeTarget| async move { start_session(&target, context, early).await };
                let mut login = Box::pin(LoginDialogue::run(&target, context, start));
                match timeout(TURN, &mut login).await {
                    Ok(opened) => opened,
                    Err(_) => {
                        turn = None;
                        login.await
                    }
                }
            };
            if is_quiet {
                context.pace.end_quiet(opened.as_ref().is_err_and(|failure| failure.reason == NodeFailureReason::Late));
                turn = None;
            }
            match opened {
                Err(failure) if failure.reason == NodeFailureReason::Late => {
                    drop(turn);
                    if !std::mem::replace(&mut was_late, true) {
                        quiet_turn = context.pace.acquire_quiet(ended).await;
                    }
                    if quiet_turn.is_none() {
                        return Err(NodeFailure { reason: NodeFailureReason::Unreachable, ..failure });
                    }
                }
                Err(failure) if failure.reason == NodeFailureReason::Silent => {
                    build_connector(target.transport).forget(&target).await;
                    target.spent = target.kept_connection_limit();
                }
                Err(failure) if failure.reason == NodeFailureReason::Busy && attempt < login_limiter::MAX_RETRIES => {
                    attempt += 1;
                    context.pace.slow_down(turn);
                    tokio::time::sleep(LoginLimiter::retry_delay(attempt, &target.node)).await;
                }
                other => return other,
            }
        }
    }

    /// The node's operating system, from the session's first answer.
    ///
    /// # Errors
    /// Its os-release is missing or empty, or names a system of no known family.
    pub fn probe(&self) -> Result<SystemProbe, Problem> {
        let mut probe = self.greeting.probe(&self.target.node)?;
        if self.target.uses_ssh() {
            probe.ssh_user = self.target.user.is_none().then(|| self.greeting.user.clone());
            probe.ssh_port = self.greeting.port.filter(|port| *port != self.target.port.unwrap_or(22));
        }
        Ok(probe)
    }

    /// A text that only sessions on the same running machine have in common.
    pub fn machine(&self) -> Option<&str> {
        self.greeting.machine.as_deref()
    }

    pub fn target(&self) -> &NodeTarget {
        &self.target
    }

    pub fn node(&self) -> &str {
        &self.target.node
    }

    /// The address of the connection.
    pub fn host(&self) -> &str {
        &self.target.host
    }

    /// The name of its private folder, which identifies the session on the node.
    pub(crate) fn name(&self) -> &str {
        &self.nonces.name
    }

    /// Returns how the node restored access after the session `name` ended unexpectedly, if this is the next session
    /// after it.
    pub(crate) fn find_rollback(&self, name: &str) -> Option<RollbackStatus> {
        let (taken, _) = self.greeting.taken.iter().find(|(_, known)| known == name)?;
        Some(if *taken { RollbackStatus::Taken } else { RollbackStatus::Partly })
    }

    /// The user that logged in.
    pub fn user(&self) -> &str {
        &self.greeting.user
    }

    /// Runs a script that changes no resource: `suil run`, a health check. The node sends its output while it runs, and
    /// its status may be anything.
    pub async fn run(&mut self, title: &str, script: &str, limit: Duration) -> Result<ScriptOutput, NodeFailure> {
        self.check_ready(title)?;
        // With OpenRC, this defines the function `systemctl`.
        self.load_functions(&["openrc_systemctl", script]).await;
        self.ask(title, script, limit).await
    }

    /// The same for a script that prints names which suil sends back. A secret such as `redis` must not be masked in them.
    pub async fn list_names(
        &mut self,
        title: &str,
        script: &str,
        limit: Duration,
    ) -> Result<ScriptOutput, NodeFailure> {
        self.check_ready(title)?;
        self.load_functions(&[script]).await;
        self.send_job("ask", |_| script.to_owned()).await;

        let (mut raw, _) = self.read_response(title, limit, &[]).await?;
        let stdout = String::from_utf8_lossy(&std::mem::take(&mut raw.stdout)).into_owned();
        Ok(ScriptOutput { stdout, ..self.to_output(raw) })
    }

    /// As [`NodeSession::run`], with only the functions that the script names.
    pub(super) async fn ask(
        &mut self,
        title: &str,
        script: &str,
        limit: Duration,
    ) -> Result<ScriptOutput, NodeFailure> {
        self.check_ready(title)?;
        self.send_job("ask", |_| script.to_owned()).await;
        let (raw, _) = self.read_response(title, limit, &[]).await?;
        Ok(self.to_output(raw))
    }

    /// Ends the session and waits until the node has cleaned up.
    pub async fn close(mut self) {
        let _ = timeout(Duration::from_secs(1), self.channel.finish()).await;
        let end = async { while self.channel.next_piece().await.is_some() {} };
        let _ = timeout(Duration::from_secs(5), end).await;
        let _ = timeout(Duration::from_secs(1), self.channel.exit.wait()).await;
    }

    /// Ends the session and begins a new one with a new login: after a restart of sshd, or if the groups of the login
    /// user changed.
    pub async fn reconnect(self) -> Result<NodeSession, NodeFailure> {
        let (target, context) = (self.target.clone(), self.context.clone());
        self.close().await;
        build_connector(target.transport).forget(&target).await;
        NodeSession::open_as_any_user(&target, &context).await
    }

    /// Logs in again while this session may still look open: its machine has restarted. It is borrowed as mutable, since
    /// a session cannot be shared between threads.
    pub async fn open_again(&mut self) -> Result<NodeSession, NodeFailure> {
        build_connector(self.target.transport).forget(&self.target).await;
        NodeSession::open_as_any_user(&self.target, &self.context).await
    }

    /// Logs in after this run has changed the node. Then sshd may accept only the user of the data, and no longer the one
    /// of `--user`.
    pub(crate) async fn open_as_any_user(
        target: &NodeTarget,
        context: &SessionContext,
    ) -> Result<NodeSession, NodeFailure> {
        let (first, second) = match target.to_usual() {
            Some(usual) if target.is_login_forbidden => (usual, None),
            Some(usual) if target.prefers_usual_user => (usual, Some(target.clone())),
            usual => (target.clone(), usual),
        };
        match (NodeSession::open(&first, context).await, second) {
            (Err(failure), Some(second)) if failure.reason == NodeFailureReason::Login => {
                NodeSession::open(&second, context).await.map_err(|_| failure)
            }
            (opened, _) => opened,
        }
    }

    /// Says whether sshd now refuses the user of this session. If so, new logins use the user of the data.
    pub fn set_login_forbidden(&mut self, is_forbidden: bool) {
        // After an undo, the user of the data may be gone.
        self.target.prefers_usual_user &= !self.target.is_login_forbidden;
        self.target.is_login_forbidden = is_forbidden;
    }

    /// The user of the data, if this session logged in as another one.
    pub fn usual_user(&self) -> Option<&str> {
        self.target.usual_user.as_deref().filter(|user| self.target.user.as_deref() != Some(*user))
    }

    /// Logs in as the user of the data, and becomes root if the settings want that.
    pub async fn prove_usual_login(&mut self) -> Result<(), NodeFailure> {
        let Some(usual) = self.target.to_usual() else { return Ok(()) };
        let target = NodeTarget { persist: Duration::ZERO, ..usual };
        NodeSession::open(&target, &self.context).await?.close().await;
        Ok(())
    }

    pub(crate) fn masked(&self, bytes: &[u8]) -> String {
        self.context.mask.apply(&String::from_utf8_lossy(bytes))
    }

    pub(super) fn to_output(&self, mut raw: SessionResponse) -> ScriptOutput {
        let status = raw.status.parse().unwrap_or(1);
        let answers = ScriptAnswer::take_from(&mut raw.stdout, &self.context.mask);

        // A long answer is copied only if it may contain something to mask.
        let masked = |bytes: Vec<u8>| match String::from_utf8(bytes) {
            Ok(text) if self.context.mask.is_empty() => text,
            Ok(text) => self.context.mask.apply(&text),
            Err(error) => self.masked(error.as_bytes()),
        };
        ScriptOutput { status, stdout: masked(raw.stdout), stderr: masked(raw.stderr), answers, memory: raw.memory }
    }

    /// If the last answer was not read to its end, the next one cannot be distinguished from it.
    pub(crate) fn check_ready(&self, title: &str) -> Result<(), NodeFailure> {
        match self.unread {
            false => Ok(()),
            true => Err(NodeFailure::lost(&self.target, title, &self.channel.stderr_text())),
        }
    }

    /// The token of the next answer.
    pub(crate) fn token(&self) -> String {
        format!("{}.{}", self.nonces.answer, self.count)
    }

    /// Sends the functions that these scripts need and the node lacks, without waiting for an answer.
    pub(crate) async fn load_functions(&mut self, scripts: &[&str]) {
        if let Some(text) = session_program::build_missing_functions(&mut self.sent_code.functions, scripts) {
            self.load_text(&text).await;
        }
    }

    pub(super) async fn load_text(&mut self, text: &str) {
        let request = session_program::format_request("do", &self.token(), text);
        let _ = timeout(self.context.limits.stall, self.channel.send(&request)).await;
    }

    /// Returns a short script with the same effect.
    async fn store_pieces(&mut self, script: &str) -> String {
        let packed = self.sent_code.pieces.pack(script);
        if !packed.definitions.is_empty() {
            self.load_text(&packed.definitions).await;
        }
        format!("eval {}", packed.word)
    }

    /// Sends a job. If the connection is lost, reading the answer reports that.
    pub(crate) async fn send_job(&mut self, verb: &str, text: impl FnOnce(&str) -> String) {
        self.count += 1;
        self.unread = true;
        let token = self.token();
        let script = text(&token);
        self.load_functions(&[&script]).await;
        session_program::log_script(self.node(), &self.nonces, &script);

        let script =
            if verb == "ask" && script.len() > LONG_SCRIPT { self.store_pieces(&script).await } else { script };
        let request = session_program::format_request(verb, &token, &script);
        let _ = timeout(self.context.limits.stall, self.channel.send(&request)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::{PrivilegeEscalation, Transport};
    use crate::test_clock::{let_time_pass_async, wait_until_async};

    async fn open() -> NodeSession {
        let mut target = NodeTarget::new("here");
        (target.transport, target.escalation) = (Transport::Local, PrivilegeEscalation::No);
        NodeSession::open(&target, &SessionContext::default()).await.map_err(|f| f.problem).expect("a session")
    }

    /// A lost connection must not turn `rm -rf /srv/old` into `rm -rf /srv`.
    #[tokio::test]
    async fn a_text_that_was_cut_is_never_run() {
        let folder = tempfile::tempdir().expect("folder");
        let mark = folder.path().join("mark");
        let texts = ["true\n", "#other", "#other\n"].map(|end| format!("touch {}\n{end}", mark.display()));
        let requests =
            texts.iter().flat_map(|text| [format!("ask {} t\n{text}", text.len() + 20), format!("ask - t\n{text}")]);
        for request in requests {
            let mut session = open().await;
            session.channel.send_part(request.as_bytes(), true).await.expect("sent");
            session.close().await;
            assert!(!mark.exists());
        }
        let mut session = open().await;
        let request = session_program::format_request("ask", "t", &format!("touch {}", mark.display()));
        session.channel.send(&request).await.expect("sent");
        wait_until_async("a whole text is run", async || mark.exists()).await;
    }

    #[tokio::test]
    async fn short_and_long_requests_arrive_unchanged() {
        let mut session = open().await;
        let short = " a\\\n\n\t#b \\n $x * \n";
        for text in [short, "ä\u{1}\u{7f}\u{81}\r\n", &short.repeat(200)] {
            let script = format!("printf %s {}", session_program::quote_word(text));
            let output = session.run("test", &script, Duration::from_secs(600)).await;
            assert_eq!(output.map_err(|failure| failure.problem).expect("an answer").stdout, text);
        }
    }

    /// The process number of an ended job may be used again before the session ends.
    #[tokio::test]
    async fn a_process_that_has_the_number_of_an_ended_job_is_left_alone() {
        let folder = tempfile::tempdir().expect("folder");
        let mark = folder.path().join("mark");
        let mut session = open().await;
        session.run("test", "true", Duration::from_secs(600)).await.map_err(|f| f.problem).expect("an end");
        // The kernel counts start times in hundredths of a second, so the other process must start later than that.
        let_time_pass_async(Duration::from_millis(50)).await;
        let hold = folder.path().join("hold");
        std::fs::write(&hold, "").expect("a file");
        let text = format!(
            "(while [ -e {} ]; do sleep 0.05; done; echo on >{}) >/dev/null 2>&1 & suil_job=$!",
            hold.display(),
            mark.display()
        );
        session.channel.send(&session_program::format_request("do", "t", &text)).await.expect("sent");
        session.channel.send(b"skip 0 -\n").await.expect("sent");
        session.close().await;
        std::fs::remove_file(&hold).expect("removed");
        wait_until_async("the process outlives the session", async || mark.exists()).await;
    }
}
