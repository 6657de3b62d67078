//! Both ends of the socket between ssh's `SSH_ASKPASS` program and the run.
//!
//! The program sends a line with the number of its ssh process, a line with the value of `SSH_ASKPASS_PROMPT`, and the
//! question. The run answers with one line, or closes the socket to end the login. Answers pass only through that socket
//! and through pipes.

use super::LoginQuestion;
use crate::node::session::{session_process, session_program};
use crate::node::transport::{control_socket, ssh_options};
use rustix::process::{Signal, getppid, kill_process};
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use zeroize::Zeroizing;

/// The variable with the path of the socket.
pub const SOCKET_VARIABLE: &str = "SUIL_ASKPASS_SOCKET";

/// The rest of a longer question is not shown.
const LONGEST_QUESTION: u64 = 4096;

/// The settings with which one ssh process sends its questions to the run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AskpassSettings {
    pub(super) program: PathBuf,
    pub(super) socket: PathBuf,
    /// The options that keep ssh from asking what cannot be answered.
    pub(super) options: &'static [&'static str],
}

impl AskpassSettings {
    pub(crate) fn allows_passwords(&self) -> bool {
        self.options.is_empty()
    }

    pub(crate) fn configure(&self, ssh: &mut tokio::process::Command) {
        ssh.env("SSH_ASKPASS", &self.program).env("SSH_ASKPASS_REQUIRE", "force").env(SOCKET_VARIABLE, &self.socket);
        ssh.args(ssh_options::to_arguments(self.options.iter().copied()));
    }
}

/// The socket of one login, in a folder that only this user can open.
pub(super) struct AskpassListener {
    listener: UnixListener,
    pub path: PathBuf,
}

/// A question whose program waits. Dropping it ends the ssh process that asked.
pub(super) struct AskpassRequest {
    /// The ssh processes for a node and for its jump host may ask the same question.
    pub process: String,
    pub hint: String,
    pub text: String,
    stream: UnixStream,
}

impl AskpassListener {
    /// `None` if there is no private folder.
    pub fn bind() -> Option<AskpassListener> {
        let name = hex::encode(session_program::read_random_bytes::<8>().ok()?);
        let path = control_socket::find_socket_folder().ok()?.join(format!("ask-{name}"));
        Some(AskpassListener { listener: control_socket::create_socket(&path).ok()?, path })
    }

    pub async fn accept(&self) -> std::io::Result<AskpassRequest> {
        loop {
            let (mut stream, _) = self.listener.accept().await?;
            let mut bytes = Vec::new();
            (&mut stream).take(LONGEST_QUESTION).read_to_end(&mut bytes).await?;
            // Another run sends nothing: it only tests whether the socket is in use.
            let message = String::from_utf8_lossy(&bytes);
            let mut parts = message.splitn(3, '\n').map(str::to_owned);
            if let (Some(process), Some(hint), Some(text)) = (parts.next(), parts.next(), parts.next()) {
                return Ok(AskpassRequest { process, hint, text, stream });
            }
        }
    }
}

impl Drop for AskpassListener {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.path);
    }
}

impl AskpassRequest {
    pub async fn reply(mut self, answer: &str) {
        // If ssh has ended in the meantime, the login reports that.
        let _ = self.stream.write_all(Zeroizing::new(format!("{answer}\n")).as_bytes()).await;
    }
}

/// Sends a question of ssh to the run, and returns the line with the answer.
///
/// Without an answer, it ends the ssh process that asked. That would otherwise send empty passwords, which servers count
/// as failed logins.
pub fn forward_question(socket: &Path, hint: &str, text: &str) -> Option<Zeroizing<String>> {
    let parent = getppid();
    let mut stream = std::os::unix::net::UnixStream::connect(socket).ok();
    let answer = stream.as_mut().and_then(|stream| {
        stream.write_all(format!("{}\n{hint}\n{text}", parent?.as_raw_nonzero()).as_bytes()).ok()?;
        stream.shutdown(std::net::Shutdown::Write).ok()?;
        let mut answer = Zeroizing::new(String::new());
        stream.read_to_string(&mut answer).ok()?;
        answer.ends_with('\n').then_some(answer)
    });
    // If ssh has ended, the parent is a process that adopts orphans. That is in another process group. Init may be
    // in group 0, for which rustix has no value.
    let is_ssh = |pid: &rustix::process::Pid| {
        !pid.is_init() && rustix::process::getpgid(Some(*pid)).ok() == Some(rustix::process::getpgrp())
    };
    if let (None, Some(ssh)) = (&answer, parent.filter(is_ssh)) {
        let _ = kill_process(ssh, Signal::TERM);
    }
    answer
}

/// Asks the user's own `SSH_ASKPASS` program; `None` if it gives no answer.
pub fn run_user_askpass(program: &str, question: &LoginQuestion) -> Option<Zeroizing<String>> {
    let mut command = session_process::build_command(program);
    // The program may use the terminal.
    command.process_group(rustix::process::getpgrp().as_raw_nonzero().get());
    let output = command.arg(&question.text).as_std_mut().output().ok().filter(|output| output.status.success())?;
    let text = Zeroizing::new(String::from_utf8(output.stdout).ok()?);
    Some(Zeroizing::new(text.lines().next().unwrap_or_default().to_owned()))
}
