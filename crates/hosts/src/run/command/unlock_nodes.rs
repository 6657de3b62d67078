//! `suil unlock`: shows the locks of nodes, and removes them.

use crate::node::{NodeFailure, NodeLock, NodeSession, ParkedSession};
use crate::run::HostRunner;
use crate::run::for_each_node::NodeResult;

/// The lock of one node, with the session that read it.
pub type LockStatus = NodeResult<(ParkedSession, Option<NodeLock>)>;

/// The result for a lock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UnlockResult {
    Free,
    /// The lock was only read.
    Held(NodeLock),
    Removed(NodeLock),
    /// The lock has another holder than before, and was not removed.
    Changed(NodeLock),
}

/// Reads the lock of one node, and keeps its session for [`HostRunner::unlock_nodes`].
pub(crate) async fn read_lock(mut session: NodeSession) -> Result<(ParkedSession, Option<NodeLock>), NodeFailure> {
    let held = session.holder().await?;
    Ok((session.park().await, held))
}

impl HostRunner {
    /// Ends the sessions. With `removes`, the locks are removed before.
    pub async fn unlock_nodes(
        &self,
        locks: Vec<LockStatus>,
        removes: bool,
    ) -> Vec<(String, Result<UnlockResult, NodeFailure>)> {
        let work = move |runner: HostRunner, lock, _| async move {
            unlock_node(lock, removes.then_some(&runner.options.purpose)).await
        };
        let ended = self.run_tasks(locks.into_iter().map(|lock| (lock.node, lock.answer)).collect(), work).await;
        ended.into_iter().filter_map(|(node, result)| Some((node, result.ok()?))).collect()
    }
}

async fn unlock_node(
    look: Result<(ParkedSession, Option<NodeLock>), NodeFailure>,
    by: Option<&String>,
) -> Result<UnlockResult, NodeFailure> {
    let (session, held) = look?;
    let Some((held, by)) = held.clone().zip(by) else {
        session.close().await;
        return Ok(held.map_or(UnlockResult::Free, UnlockResult::Held));
    };
    let mut session = session.resume().await?;
    let was_removed = session.unlock(&held, by).await;
    session.close().await;
    Ok(if was_removed? { UnlockResult::Removed(held) } else { UnlockResult::Changed(held) })
}
