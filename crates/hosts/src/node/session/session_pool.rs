//! Limits the sessions that stay open while their nodes wait, for example for the user's answer or for their batch.

use super::node_session::NodeSession;
use crate::node::{LoginPurpose, NodeFailure, NodeTarget, SessionContext};
use rustix::process::{Resource, getrlimit};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The number of waiting nodes that keep their session and their facts, if enough files may be open.
pub const OPEN_NODES: usize = 64;
/// The descriptors of one session: three pipes, its process, and a socket during the login.
const FILES_PER_SESSION: u64 = 5;
/// The descriptors that the rest of a run needs.
const OTHER_FILES: u64 = 40;

/// The places for waiting sessions.
#[derive(Clone)]
pub struct SessionPool {
    places: Arc<Semaphore>,
    /// The number of sessions that the limit of open files allows.
    capacity: usize,
}

/// The right of a session to stay open.
pub struct SessionPlace {
    _permit: Option<OwnedSemaphorePermit>,
}

/// The way back to a node whose session was closed.
pub struct ClosedSession {
    target: NodeTarget,
    context: SessionContext,
}

/// A session that waits for its next use.
pub enum ParkedSession {
    Open(Box<NodeSession>, SessionPlace),
    Closed(Box<ClosedSession>),
}

impl Default for SessionPool {
    fn default() -> SessionPool {
        let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let capacity = usize::try_from(files.saturating_sub(OTHER_FILES) / FILES_PER_SESSION).unwrap_or(usize::MAX);
        SessionPool { places: Arc::new(Semaphore::new((capacity / 5).min(OPEN_NODES))), capacity }
    }
}

impl SessionPool {
    /// Lowers the number of nodes at once if too few files may be open. A fifth of the sessions may wait, and as many
    /// nodes as are working may only watch their services.
    pub fn limit_parallel(&self, parallel: usize) -> usize {
        parallel.min(self.capacity / 5 * 2).max(1)
    }
}

impl NodeSession {
    /// Returns a place if the session may stay open. A login for which the user has typed an answer always gets one.
    pub fn claim_place(&self) -> Option<SessionPlace> {
        let permit = self.context.pool.places.clone().try_acquire_owned().ok();
        (permit.is_some() || self.context.prompts.has_asked(self.node())).then_some(SessionPlace { _permit: permit })
    }

    /// Ends the session, and returns the means to log in again as at first.
    pub async fn close_for_now(self) -> ClosedSession {
        let closed = ClosedSession {
            target: NodeTarget { purpose: LoginPurpose::First, ..self.target.clone() },
            context: self.context.clone(),
        };
        self.close().await;
        closed
    }

    /// Keeps the session open if there is a place for it.
    pub async fn park(self) -> ParkedSession {
        match self.claim_place() {
            Some(place) => ParkedSession::Open(Box::new(self), place),
            None => ParkedSession::Closed(Box::new(self.close_for_now().await)),
        }
    }
}

impl ClosedSession {
    /// Logs in again.
    pub async fn open(&self) -> Result<NodeSession, NodeFailure> {
        NodeSession::open(&self.target, &self.context).await
    }
}

impl ParkedSession {
    /// Returns the session, after a new login if it was closed.
    pub async fn resume(self) -> Result<NodeSession, NodeFailure> {
        match self {
            ParkedSession::Open(session, _) => Ok(*session),
            ParkedSession::Closed(closed) => closed.open().await,
        }
    }

    pub async fn close(self) {
        if let ParkedSession::Open(session, _) = self {
            session.close().await;
        }
    }
}
