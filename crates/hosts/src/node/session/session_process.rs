//! Starts processes, and builds the commands for all child processes of this module.

use super::text_limit;
use crate::node::transport::connector::{ConnectionHandle, NodeConnection, StderrTail};
use crate::node::transport::ended_program;
use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};
use std::ffi::OsStr;
use std::process::Stdio;
use std::time::Duration;
use suil_base::core::{own_variables::remove_private_variables, shell};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::{Child, Command};
use tokio::task::JoinHandle;

/// How long to wait for the rest of stderr after the end. A master connection that ssh leaves running may keep it open.
pub(crate) const REST: Duration = Duration::from_millis(200);

/// Starts `command` with pipes for all three streams. With `ends_with_session`, it is terminated if it does not end when
/// its input is closed.
pub(crate) fn start_process(
    command: &mut Command,
    stderr: StderrTail,
    ends_with_session: bool,
) -> std::io::Result<NodeConnection> {
    let mut child = spawn_process(command, Stdio::piped())?;
    let (Some(input), Some(output), Some(errors)) = (child.stdin.take(), child.stdout.take(), child.stderr.take())
    else {
        return Err(std::io::Error::other("no pipes to the process"));
    };
    let reader = read_stderr(errors, stderr.clone());
    let exit = SessionProcess { child: Some(child), reader: Some(reader), spared: false, ends_with_session };
    let (input, output) = (Box::new(input), Box::new(output));
    Ok(NodeConnection { input, output, stderr, exit: Box::new(exit), is_kept: false, is_root: false })
}

/// Reads the messages of a channel until it ends or they exceed their limit.
pub(crate) fn read_stderr(mut errors: impl AsyncRead + Send + Unpin + 'static, said: StderrTail) -> JoinHandle<()> {
    tokio::spawn(async move {
        let mut buffer = vec![0; 4096];
        while let Ok(n) = errors.read(&mut buffer).await {
            let Some(bytes) = buffer.get(..n).filter(|bytes| !bytes.is_empty()) else { break };
            if !said.add(bytes) {
                break;
            }
        }
    })
}

/// Runs `command` to its end. Returns its status, stdout and stderr, which may repeat text of a server.
pub(crate) async fn run_process(command: &mut Command) -> std::io::Result<std::process::Output> {
    let mut child = spawn_process(command.kill_on_drop(true), Stdio::null())?;
    let (stdout, stderr) = (child.stdout.take(), child.stderr.take());
    let read = tokio::try_join!(read_short_text(stdout), read_short_text(stderr));
    if read.is_err() {
        // It may have ended by itself.
        let _ = child.start_kill();
    }
    let status = child.wait().await?;
    let (stdout, stderr) = read?;
    Ok(std::process::Output { status, stdout, stderr })
}

async fn read_short_text(stream: Option<impl AsyncRead + Unpin>) -> std::io::Result<Vec<u8>> {
    const LIMIT: usize = text_limit::LOGIN_STDERR;
    let mut text = Vec::new();
    if let Some(stream) = stream {
        stream.take(LIMIT as u64 + 1).read_to_end(&mut text).await?;
    }
    match text.len() > LIMIT {
        true => Err(std::io::Error::other(format!("it printed more than {}", text_limit::format_size(LIMIT)))),
        false => Ok(text),
    }
}

/// A command that inherits neither keys nor passwords. Otherwise ssh, every operation on this machine and every hook would
/// get them. It has its own process group, so that Ctrl-C reaches only suil and the current operation can finish.
#[allow(clippy::disallowed_methods)]
pub(crate) fn build_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    remove_private_variables(command.as_std_mut());
    command.process_group(0);
    command
}

fn spawn_process(command: &mut Command, input: Stdio) -> std::io::Result<Child> {
    let child = command.stdin(input).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    child.map_err(|error| match error.kind() {
        kind @ std::io::ErrorKind::NotFound => {
            let program = shell::quote(&command.as_std().get_program().to_string_lossy());
            std::io::Error::new(kind, format!("the program `{program}` is not installed"))
        }
        _ => error,
    })
}

struct SessionProcess {
    /// `None` after it was dropped.
    child: Option<Child>,
    reader: Option<JoinHandle<()>>,
    spared: bool,
    ends_with_session: bool,
}

impl Drop for SessionProcess {
    fn drop(&mut self) {
        let Some(mut child) = self.child.take() else { return };
        if self.ends_with_session {
            ended_program::end_program(child);
        } else if !self.spared {
            // It may have ended by itself.
            let _ = child.start_kill();
        }
    }
}

impl ConnectionHandle for SessionProcess {
    fn wait(&mut self) -> crate::node::transport::connector::BoxFuture<'_, Option<i32>> {
        Box::pin(async move {
            let status = self.child.as_mut()?.wait().await.ok()?;
            if let Some(reader) = self.reader.take() {
                let _ = tokio::time::timeout(REST, reader).await;
            }
            status.code()
        })
    }

    fn detach(&mut self) {
        self.spared = true;
    }

    fn is_stopped(&self) -> bool {
        let pid = self.child.as_ref().and_then(|child| Pid::from_raw(child.id()?.try_into().ok()?));
        let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        pid.is_some_and(|pid| matches!(waitid(WaitId::Pid(pid), options), Ok(Some(_))))
    }
}
