//! Logs in: from the login shell, whose output can contain anything, through sudo to the first answer of the session
//! program.

use super::channel::SessionChannel;
use super::marker_scanner::{ChannelPiece, MarkerScanner, SessionMarker};
use super::node_session::{NodeSession, SessionJobBuilder};
use super::session_program::{self, EscalationMode, SessionNonces};
use super::sudo_failure;
use super::text_limit::{self, LoginTextWatch};
use crate::node::system_probe::SessionGreeting;
use crate::node::{
    LoginPurpose, NodeFailure, NodeFailureReason, NodeTarget, PrivilegeEscalation, SessionContext, SshDestination,
    Transport, node_failure,
};
use std::time::Duration;
use suil_base::core::{LoggedStep, Problem};
use tokio::time::{Instant, timeout, timeout_at};

/// How long to wait for the exit code after the channel has ended.
const GRACE: Duration = Duration::from_secs(5);

/// The number of bytes that a marker counts as login output. A working node sends only a few markers.
const MARK: usize = 64;

/// The number of bytes of a line that are searched again when more text arrives.
const LINE: usize = 1024;

/// How often a silent login is checked for a stopped process.
const STOP_CHECK: Duration = Duration::from_millis(250);

/// Returns `target` with the client that connects, and with the destination that ssh resolves.
pub(crate) async fn resolve_target(target: &NodeTarget, context: &SessionContext) -> Result<NodeTarget, NodeFailure> {
    let resolve = async {
        let mut target =
            NodeTarget { transport: context.ssh.choose_transport(target.transport).await, ..target.clone() };
        if target.transport == Transport::Openssh && target.destination.is_none() {
            target.destination = Some(SshDestination::resolve(&target).await?.into());
        }
        Ok(target)
    };
    timeout(context.limits.login, resolve).await.unwrap_or_else(|_| {
        let seconds = context.limits.login.as_secs();
        let what = format!("node `{}`: ssh did not read its configuration within {seconds} s", target.node);
        let problem = Problem::new(what).help("check the commands of `Match exec` in your ssh configuration");
        Err(NodeFailure::new(target, NodeFailureReason::Limit, problem))
    })
}

/// The transport for a setting.
pub(crate) fn build_connector(kind: Transport) -> Box<dyn crate::node::transport::connector::NodeConnector> {
    match kind {
        Transport::Local => Box::new(crate::node::transport::local::LocalConnector),
        Transport::Exec => Box::new(crate::node::transport::local::ExecConnector),
        Transport::Auto | Transport::Openssh => Box::new(crate::node::transport::openssh::OpensshConnector),
        Transport::Russh => Box::new(crate::node::transport::russh::RusshConnector),
    }
}

/// Opens a channel, logs in, and waits for the first answer of the session program.
pub(crate) async fn start_session(
    target: &NodeTarget,
    context: &SessionContext,
    early: Option<&SessionJobBuilder<'_>>,
) -> Result<NodeSession, NodeFailure> {
    let until = Instant::now() + target.connect_timeout + context.limits.login;
    let local = |error: std::io::Error| NodeFailure::cannot_start(target, "/dev/urandom", &error);
    let nonces = SessionNonces::new().map_err(local)?;
    let seconds = (target.connect_timeout + context.limits.login).as_secs();
    let step = LoggedStep::start(format_args!("{}: login {}", target.node, describe_route(target)));
    let link = match timeout_at(until, build_connector(target.transport).open(target, context)).await {
        Ok(link) => link?,
        Err(_) => return Err(NodeFailure::no_greeting(target, seconds, "", "")),
    };
    let (is_root, is_kept) = (link.is_root, link.is_kept);
    let purpose = if link.is_kept { LoginPurpose::AfterKeptConnection } else { LoginPurpose::Repeat };
    let mut first_word = link.is_kept.then(|| Instant::now() + target.kept_connection_limit());
    let scanner = MarkerScanner::new(&nonces.answer, &nonces.prompt);
    let mut login = SessionLogin::new(target, context, SessionChannel::new(link, scanner), until);
    let known = context.sudo.get();
    let mode = match target.escalation {
        PrivilegeEscalation::No => EscalationMode::No,
        PrivilegeEscalation::Sudo if known.is_some() => EscalationMode::Ask,
        PrivilegeEscalation::Sudo | PrivilegeEscalation::Doas => EscalationMode::Quiet,
    };
    let first_job = early.map(|text| text(&format!("{}.1", nonces.answer)));
    let (program, sent_code) = session_program::build_session_program(&nonces, first_job.as_deref());
    let mut start = match is_root {
        true => Vec::new(),
        false => session_program::build_login_program(&nonces, target.escalation, mode),
    };
    if is_root || mode != EscalationMode::Ask {
        start.extend_from_slice(&program);
    }
    let mut waiting = target.transport == Transport::Exec;
    if !waiting {
        login.channel.start_sending(std::mem::take(&mut start));
    }
    let first = format!("{}.0", nonces.answer);
    loop {
        let deadline = first_word.unwrap_or(login.until);
        let piece = match timeout_at(deadline.min(Instant::now() + STOP_CHECK), login.channel.next_piece()).await {
            Ok(Some(piece)) => piece,
            Ok(None) if is_root => {
                // The node logs each refusal, so the next login prompts at once if sudo wants a password.
                let _ = timeout(GRACE, login.channel.exit.wait()).await;
                if sudo_failure::wants_password(&login.read_output().0)
                    && context.sudo.get_or_prompt(&target.node).await.is_none()
                {
                    return Err(sudo_failure::explain_missing_password(target));
                }
                step.finish("sudo refused");
                let target = NodeTarget { sudo_refused: true, ..target.clone() };
                return Box::pin(start_session(&target, context, early)).await;
            }
            Ok(None) => return Err(login.explain_end().await),
            Err(_) if login.channel.exit.is_stopped() => return Err(NodeFailure::needs_terminal(target)),
            Err(_) if Instant::now() < deadline => continue,
            Err(_) if first_word.is_some() => return Err(NodeFailure::silent_kept_connection(target)),
            Err(_) => {
                let (words, noise) = login.read_output();
                return Err(NodeFailure::no_greeting(target, seconds, &words, &noise));
            }
        };
        first_word = None;
        if let ChannelPiece::Mark(_) = piece {
            login.text_watch.add(MARK, Instant::now(), target, "")?;
        }
        match piece {
            ChannelPiece::Text(text) => login.add_text(text)?,
            ChannelPiece::Mark(SessionMarker::Shell) if waiting => {
                waiting = false;
                login.channel.start_sending(std::mem::take(&mut start));
            }
            ChannelPiece::Mark(SessionMarker::Begin(token)) if token == first => login.greeting = Some(Vec::new()),
            ChannelPiece::Mark(SessionMarker::End(token, _)) if token == first => {
                let SessionLogin { mut channel, greeting, .. } = login;
                let greeting = SessionGreeting::parse(&greeting.unwrap_or_default());
                channel.finish_login();
                let asked = early.is_some() && greeting.unfinished.is_none();
                let kept = if is_kept { ", kept connection" } else { "" };
                step.finish(format_args!("user {}, working as uid {}{kept}", greeting.user, greeting.acts_as));
                if let Some(script) = first_job.as_deref().filter(|_| asked) {
                    session_program::log_script(&target.node, &nonces, script);
                }
                let target = NodeTarget { purpose, askpass: None, ..target.clone() };
                return Ok(NodeSession::new(&target, context, channel, nonces, greeting, asked, sent_code));
            }
            ChannelPiece::Mark(SessionMarker::Ready) => login.channel.start_sending(program.clone()),
            ChannelPiece::Mark(SessionMarker::Sudo(word)) => login.retry_with_password(&word).await?,
            ChannelPiece::Mark(SessionMarker::Prompt) => login.send_password().await?,
            ChannelPiece::Mark(SessionMarker::Fatal(words)) => {
                let what = format!("node `{}`: the session cannot start: {words}", target.node);
                return Err(NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what)));
            }
            ChannelPiece::Mark(_) => {}
        }
    }
}

fn describe_route(target: &NodeTarget) -> String {
    match target.transport {
        Transport::Local => "on this machine".to_owned(),
        Transport::Exec => "by `exec`".to_owned(),
        Transport::Auto | Transport::Openssh => format!("to {} by ssh", target.address()),
        Transport::Russh => format!("to {} by russh", target.address()),
    }
}

/// A login, until the session program greets.
struct SessionLogin<'a> {
    target: &'a NodeTarget,
    context: &'a SessionContext,
    channel: SessionChannel,
    /// The login fails at this time.
    until: Instant,
    /// The output of the login shell and of sudo.
    noise: Vec<u8>,
    text_watch: LoginTextWatch,
    /// The output of the session program, once it has begun.
    greeting: Option<Vec<u8>>,
    /// True if sudo got the password.
    prompted: bool,
}

impl<'a> SessionLogin<'a> {
    fn new(
        target: &'a NodeTarget,
        context: &'a SessionContext,
        channel: SessionChannel,
        until: Instant,
    ) -> SessionLogin<'a> {
        let text_watch = LoginTextWatch::default();
        SessionLogin { target, context, channel, until, noise: Vec::new(), text_watch, greeting: None, prompted: false }
    }

    fn add_text(&mut self, text: Vec<u8>) -> Result<(), NodeFailure> {
        let (target, context) = (self.target, self.context);
        if let Some(greeting) = &mut self.greeting {
            greeting.extend(text);
            return match greeting.len() > text_limit::LOGIN {
                true => Err(text_limit::explain_long_text(target, "its greeting", text_limit::LOGIN, "")),
                false => Ok(()),
            };
        }
        context.log.write(&target.node, &context.mask.apply(&String::from_utf8_lossy(&text)));
        // Only new lines and lines that became longer are checked, and of a long line only the end.
        let line = self.noise.iter().rev().take(LINE).position(|byte| *byte == b'\n').unwrap_or(LINE);
        let line = self.noise.len().saturating_sub(line);
        let size = text.len();
        self.noise.extend(text);
        let lines = String::from_utf8_lossy(self.noise.get(line..).unwrap_or_default());
        if node_failure::is_password_expired(&lines) {
            return Err(NodeFailure::before_greeting(target, None, "", &self.read_output().1));
        }
        self.text_watch.add(size, Instant::now(), target, &context.mask.apply(&lines))
    }

    /// sudo failed without a password: gets one from the user, and tries sudo again.
    async fn retry_with_password(&mut self, word: &str) -> Result<(), NodeFailure> {
        let target = self.target;
        let (_, text) = self.read_output();
        if word == "missing" || target.escalation == PrivilegeEscalation::Doas || !sudo_failure::wants_password(&text) {
            return Err(sudo_failure::explain_sudo_failure(target, word, &text));
        }
        let asked = Instant::now();
        if self.context.sudo.get_or_prompt(&target.node).await.is_none() {
            return Err(sudo_failure::explain_missing_password(target));
        }
        self.until += asked.elapsed();
        self.noise.clear();
        self.try_send(b"ask\n").await;
        Ok(())
    }

    /// sudo prompts for the password. A second prompt means that it was wrong.
    async fn send_password(&mut self) -> Result<(), NodeFailure> {
        let word = self.context.sudo.get_or_prompt(&self.target.node).await;
        word.iter().for_each(|word| self.context.mask.add(word));
        let (false, Some(word)) = (self.prompted, word) else {
            return Err(sudo_failure::explain_refused_password(self.target, &self.read_output().1));
        };
        self.prompted = true;
        tracing::debug!("{}: sending the password to sudo", self.target.node);
        let line = zeroize::Zeroizing::new(format!("{}\n", word.as_str()));
        self.try_send(line.as_bytes()).await;
        Ok(())
    }

    /// Explains why the channel ended before the greeting.
    async fn explain_end(&mut self) -> NodeFailure {
        let target = self.target;
        if let Some(failure) = self.channel.explain_long_stderr(target) {
            return failure;
        }
        let status = timeout(GRACE, self.channel.exit.wait()).await.ok().flatten();
        let (words, noise) = self.read_output();
        match self.prompted {
            true => sudo_failure::explain_refused_password(target, &noise),
            // This comes before the password prompt: with `requiretty`, sudo never prompts.
            false if noise.contains("must have a tty") => sudo_failure::explain_sudo_failure(target, "refused", &noise),
            false => NodeFailure::before_greeting(target, status, &words, &noise),
        }
    }

    /// Sends bytes and ignores a failure. If the login shell is not a shell, it exits, and its output explains more.
    async fn try_send(&mut self, bytes: &[u8]) {
        let _ = timeout_at(self.until, self.channel.send(bytes)).await;
    }

    /// The output on stderr, and that of the login shell.
    fn read_output(&self) -> (String, String) {
        (self.channel.stderr_text(), self.context.mask.apply(&String::from_utf8_lossy(&self.noise)))
    }
}
