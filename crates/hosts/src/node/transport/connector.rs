//! The interface of all transports: a channel to a program, and its exit code.

use crate::node::session::session_context::SessionLog;
use crate::node::session::text_limit;
use crate::node::{HostKey, NodeFailure, NodeFailureReason, NodeTarget, SessionContext};
use parking_lot::Mutex;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use suil_base::core::{Mask, Problem};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::Notify;

pub(crate) type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// An open channel to a program on a node. Dropping it ends the channel.
pub(crate) struct NodeConnection {
    pub input: Box<dyn AsyncWrite + Send + Unpin>,
    pub output: Box<dyn AsyncRead + Send + Unpin>,
    /// Messages of the transport and of the node on stderr.
    pub stderr: StderrTail,
    pub exit: Box<dyn ConnectionHandle>,
    /// True if it uses the connection of an earlier run, whose far end may be gone. A working one answers `@@SHELL` at
    /// once.
    pub is_kept: bool,
    /// True if it runs [`crate::node::session::session_program::ROOT_START_COMMAND`].
    pub is_root: bool,
}

/// A handle for the program at the other side.
pub(crate) trait ConnectionHandle: Send {
    /// Waits for the program; `None` if a signal ended it or the channel was lost.
    fn wait(&mut self) -> BoxFuture<'_, Option<i32>>;

    /// From now on, closing the channel is enough to end the other side: nothing is killed.
    fn detach(&mut self);

    /// True if the kernel has stopped the process, as it does if a background process reads the terminal.
    fn is_stopped(&self) -> bool {
        false
    }
}

/// A transport to a node.
pub(crate) trait NodeConnector: Send + Sync {
    /// Opens a channel to a shell that runs [`crate::node::session::session_program::START_COMMAND`].
    fn open<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<NodeConnection, NodeFailure>>;

    /// Reads the host key without logging in or writing anything.
    fn host_key<'a>(
        &'a self,
        target: &'a NodeTarget,
        _context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<HostKey, NodeFailure>> {
        let what = format!("node `{}` is not reached through SSH: it has no host key", target.node);
        Box::pin(async { Err(NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what))) })
    }

    /// Closes kept connections, so that the next session logs in again.
    fn forget<'a>(&'a self, _target: &'a NodeTarget) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }
}

/// The last part of stderr, for the message of a failure.
#[derive(Clone)]
pub(crate) struct StderrTail {
    node: Arc<str>,
    log: SessionLog,
    mask: Mask,
    said: Arc<Mutex<Vec<u8>>>,
    volume: Arc<StderrVolume>,
}

/// The length of the text so far, and its limit.
struct StderrVolume {
    size: AtomicUsize,
    limit: AtomicUsize,
    exceeded: Notify,
}

const KEPT: usize = 16 * 1024;

impl StderrTail {
    pub fn new(node: &str, context: &SessionContext) -> StderrTail {
        let volume = StderrVolume {
            size: AtomicUsize::new(0),
            limit: AtomicUsize::new(text_limit::LOGIN_STDERR),
            exceeded: Notify::new(),
        };
        StderrTail {
            node: Arc::from(node),
            log: context.log.clone(),
            mask: context.mask.clone(),
            said: Arc::default(),
            volume: Arc::new(volume),
        }
    }

    /// Adds text. False if the limit is exceeded: then nothing more should be read.
    pub fn add(&self, bytes: &[u8]) -> bool {
        self.log.write(&self.node, &self.mask.apply(&String::from_utf8_lossy(bytes)));
        let mut said = self.said.lock();
        said.extend_from_slice(bytes);
        if said.len() > KEPT {
            let cut = said.len() - KEPT;
            said.drain(..cut);
        }
        self.volume.size.fetch_add(bytes.len(), Ordering::Relaxed);
        let exceeded = self.exceeded_limit().is_some();
        if exceeded {
            self.volume.exceeded.notify_one();
        }
        !exceeded
    }

    /// The failure if the text exceeds the limit.
    pub fn explain_excess(&self, target: &NodeTarget) -> Option<NodeFailure> {
        let limit = self.exceeded_limit()?;
        Some(text_limit::explain_long_text(target, "its text on stderr", limit, &self.text()))
    }

    fn exceeded_limit(&self) -> Option<usize> {
        let limit = self.volume.limit.load(Ordering::Relaxed);
        (self.volume.size.load(Ordering::Relaxed) > limit).then_some(limit)
    }

    /// Returns when the text exceeds the limit.
    pub async fn wait_for_excess(&self) {
        self.volume.exceeded.notified().await;
    }

    /// Allows more text after the login, since a session can be long.
    pub fn raise_limit(&self) {
        self.volume.limit.store(text_limit::RESPONSE, Ordering::Relaxed);
    }

    pub fn text(&self) -> String {
        let said = self.said.lock();
        self.mask.apply(&String::from_utf8_lossy(&said))
    }
}
