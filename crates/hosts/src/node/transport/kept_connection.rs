//! A channel over a master connection of ssh. suil talks to its socket directly, which saves a process for each node.

use super::connector::{BoxFuture, ConnectionHandle, NodeConnection, StderrTail};
use crate::node::session::session_process::read_stderr;
use ::openssh::{Child, Error, Session, Stdio};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// Runs `command` through the master process at `socket`.
///
/// # Errors
/// No master answers there, or it refuses. Then ssh opens a new connection, or explains why it cannot.
pub(crate) async fn open_kept_connection(
    socket: &Path,
    command: &str,
    stderr: StderrTail,
) -> Result<NodeConnection, Error> {
    let mut command = Arc::new(Session::resume_mux(socket.into(), None)).arc_raw_command(command);
    let mut session = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().await?;
    let (Some(input), Some(output), Some(errors)) =
        (session.stdin().take(), session.stdout().take(), session.stderr().take())
    else {
        return Err(Error::Disconnected);
    };
    let reader = read_stderr(errors, stderr.clone());
    Ok(NodeConnection {
        input: Box::new(input),
        output: Box::new(output),
        stderr,
        exit: Box::new(KeptSession { session: Some(session), reader: Some(reader), is_spared: false }),
        is_kept: true,
        is_root: false,
    })
}

/// Makes the master process at `socket` accept no further session. Those of other runs go on.
pub(crate) async fn close_kept_connection(socket: &Path) {
    // It does not matter if there is no master, or if it hangs.
    let _ = tokio::time::timeout(Duration::from_secs(1), Session::resume_mux(socket.into(), None).close()).await;
    let _ = std::fs::remove_file(socket);
}

struct KeptSession {
    /// `None` after it was waited for or dropped.
    session: Option<Child<Arc<Session>>>,
    reader: Option<JoinHandle<()>>,
    is_spared: bool,
}

impl ConnectionHandle for KeptSession {
    fn wait(&mut self) -> BoxFuture<'_, Option<i32>> {
        Box::pin(async move {
            let status = self.session.take()?.wait().await;
            if let Some(reader) = self.reader.take() {
                let _ = tokio::time::timeout(crate::node::session::session_process::REST, reader).await;
            }
            match status {
                Ok(status) => status.code(),
                // The crate reports this status as an error.
                Err(Error::Remote(_)) => Some(127),
                Err(_) => None,
            }
        })
    }

    fn detach(&mut self) {
        self.is_spared = true;
    }
}

impl Drop for KeptSession {
    fn drop(&mut self) {
        // The master cuts the channel when this end is closed. The node ends its session by itself, and needs the channel
        // until then.
        if let (true, Some(session), Ok(runtime)) =
            (self.is_spared, self.session.take(), tokio::runtime::Handle::try_current())
        {
            runtime.spawn(session.wait());
        }
    }
}
