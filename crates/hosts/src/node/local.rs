//! The transports without ssh: a shell on this machine, or any command that starts a shell.

use super::connector::{BoxFuture, NodeConnection, NodeConnector, StderrTail};
use super::{NodeFailure, NodeTarget, SessionContext, session_process, session_program};
use tokio::io::AsyncWriteExt;

/// Starts `/bin/sh`, or the shell in `exec`.
pub(super) struct LocalConnector;

impl NodeConnector for LocalConnector {
    fn open<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<NodeConnection, NodeFailure>> {
        Box::pin(async move {
            let mut words = target.exec.iter().map(String::as_str);
            let shell = words.next().unwrap_or("/bin/sh");
            let mut command = session_process::build_command(shell);
            command.args(words).args(["-c", session_program::READER]);
            session_process::start_process(&mut command, StderrTail::new(&target.node, context), false)
                .map_err(|error| NodeFailure::cannot_start(target, shell, &error))
        })
    }
}

/// Starts a command that gives a shell. The shell reads its commands from stdin in blocks, so it may read more than the
/// first line before it runs it. So nothing is sent after that line until the program that it starts is ready.
pub(super) struct ExecConnector;

impl NodeConnector for ExecConnector {
    fn open<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<NodeConnection, NodeFailure>> {
        Box::pin(async move {
            let Some((name, args)) = target.exec.split_first() else {
                return Err(NodeFailure::cannot_start(target, "exec", &std::io::Error::other("no command")));
            };
            let mut command = session_process::build_command(name);
            let mut link =
                session_process::start_process(command.args(args), StderrTail::new(&target.node, context), true)
                    .map_err(|error| NodeFailure::cannot_start(target, name, &error))?;
            // If the command ends at once, the pipe is closed. Its own message explains more.
            let _ = link.input.write_all(format!("{}\n", session_program::WAITING_START_COMMAND).as_bytes()).await;
            let _ = link.input.flush().await;
            Ok(link)
        })
    }
}
