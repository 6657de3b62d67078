//! `suil hold`: sets and lifts the holds of nodes. It needs no lock, so it also works while another run is at work.

use crate::node::{NodeFailure, NodeSession};
use crate::plan::node_memory::NodeHold;
use crate::run::node::lock::read_hold;
use std::time::Duration;
use suil_base::core::Problem;

const LIMIT: Duration = Duration::from_secs(30);

pub struct HoldChange {
    pub earlier_hold: Option<NodeHold>,
    /// The run that was changing the node. A hold does not stop it.
    pub lock_holder: Option<String>,
}

/// Runs the script that sets or lifts the hold of one node, and closes the session.
pub(crate) async fn change_hold(mut session: NodeSession, script: String) -> Result<HoldChange, NodeFailure> {
    let change = run_hold_script(&mut session, &script).await;
    session.close().await;
    change
}

async fn run_hold_script(session: &mut NodeSession, script: &str) -> Result<HoldChange, NodeFailure> {
    let earlier_hold = read_hold(session).await?;

    let output = session.run("changing the hold", script, LIMIT).await?;
    if output.status != 0 {
        let problem = Problem::new(format!("node `{}`: its hold cannot be changed", session.node()));
        return Err(NodeFailure::local(problem.note(output.stderr.trim())));
    }
    Ok(HoldChange { earlier_hold, lock_holder: session.changed_by() })
}
