//! The transports without ssh: a shell on this machine, or any command that starts a shell.

use super::connector::{BoxFuture, NodeConnection, NodeConnector, StderrTail};
use crate::node::session::{session_process, session_program};
use crate::node::{NodeFailure, NodeFailureReason, NodeTarget, SessionContext};
use suil_base::core::Problem;
use tokio::io::AsyncWriteExt;

/// Starts `/bin/sh`, or the shell in `exec`.
pub(crate) struct LocalConnector;

impl NodeConnector for LocalConnector {
    fn open<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<NodeConnection, NodeFailure>> {
        Box::pin(async move {
            require_linux(target, std::env::consts::OS)?;
            let mut words = target.exec.iter().map(String::as_str);
            let shell = words.next().unwrap_or("/bin/sh");
            let mut command = session_process::build_command(shell);
            command.args(words).args(["-c", session_program::READER]);
            session_process::start_process(&mut command, StderrTail::new(&target.node, context), false)
                .map_err(|error| NodeFailure::cannot_start(target, shell, &error))
        })
    }
}

/// The code for nodes needs `/proc`, `/etc/os-release` and the tools of Linux.
fn require_linux(target: &NodeTarget, system: &str) -> Result<(), NodeFailure> {
    if system == "linux" {
        return Ok(());
    }
    let what = format!("node `{}`: `transport: local` needs Linux, and this machine runs `{system}`", target.node);
    let help = "use a Linux host or virtual machine: `suil init DIR --host USER@ADDRESS` writes a workspace for it";
    Err(NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what).help(help)))
}

/// Starts a command that gives a shell. The shell reads its commands from stdin in blocks, so it may read more than the
/// first line before it runs it. So nothing is sent after that line until the program that it starts is ready.
pub(crate) struct ExecConnector;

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mac_is_no_node() {
        let failure = require_linux(&NodeTarget::new("here"), "macos").expect_err("refused");
        assert_eq!(failure.problem.what, "node `here`: `transport: local` needs Linux, and this machine runs `macos`");
    }
}
