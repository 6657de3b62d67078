//! Locks a node, so that two runs cannot change it at the same time.

use crate::node::session::node_lock::format_lock_holder;
use crate::node::{NodeFailure, NodeFailureReason, NodeSession};
use crate::plan::node_memory::NodeHold;
use crate::run::HostRunner;
use crate::run::observer::HostRunEvent;
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::clock;

/// The number of attempts to take a lock, and the interval. The session of a suil that was just killed may still be
/// ending its processes.
const TRIES: usize = 10;
/// The attempts if this run has the lock itself, for another node on the same machine.
const TRIES_WITHIN_RUN: usize = 240;
const PAUSE: Duration = Duration::from_millis(500);

/// The holders of the locks that this process has taken.
static OWN_HOLDERS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

fn own_holders() -> MutexGuard<'static, BTreeSet<String>> {
    OWN_HOLDERS.lock()
}

/// Locks a node before it is changed. The lock ends with the session. True if another run may have changed the node
/// since its facts were read.
///
/// # Errors
/// Another run keeps the lock, or the connection was lost.
pub async fn lock_node(runner: &HostRunner, session: &mut NodeSession) -> Result<bool, NodeFailure> {
    let who = format_lock_holder(&runner.options.purpose);
    let (mut tries, mut own_tries) = (0, 0);
    let began = clock::instant();
    loop {
        let failure = match session.lock(&who).await {
            Ok(others) => {
                own_holders().insert(who);
                return Ok(others || tries + own_tries > 0);
            }
            Err(failure) => failure,
        };
        let is_own = own_holders().iter().any(|holder| session.last_lock_holder().starts_with(holder));
        *if is_own { &mut own_tries } else { &mut tries } += 1;
        let is_patient = runner.options.lock_timeout.is_some_and(|limit| began.elapsed() < limit);
        let has_tried_enough = tries >= TRIES || own_tries >= TRIES_WITHIN_RUN;
        let gives_up = has_tried_enough && !is_patient || runner.cancellation.is_requested();
        if failure.reason != NodeFailureReason::Locked || gives_up {
            return Err(failure);
        }
        let phase = if is_own { "waiting for another node of this machine" } else { "waiting for another run" };
        runner.observer.event(&HostRunEvent::Phase { node: session.node(), phase });
        tokio::time::sleep(PAUSE).await;
    }
}

pub async fn read_hold(session: &mut NodeSession) -> Result<Option<NodeHold>, NodeFailure> {
    Ok(NodeHold::read(&session.read_facts(&[NodeHold::request()], &[]).await?.facts))
}
