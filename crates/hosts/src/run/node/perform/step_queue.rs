//! Lets the nodes of a run perform a step one after the other, because it changes something that they share, such as a database.

use crate::node::{NodeFailure, NodeFailureReason};
use crate::plan::Operation;
use crate::run::node::NodeRun;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::Problem;
use tokio::sync::{Mutex, OwnedMutexGuard};

/// A waiting node gets a sign of life at this interval.
const PAUSE: Duration = Duration::from_secs(2);

/// A lock for each resource. It contains the node whose step has begun and has not succeeded.
#[derive(Debug, Default)]
pub struct StepQueue(Mutex<BTreeMap<String, Arc<Mutex<Option<String>>>>>);

/// The right to perform the step. Unless it is completed, no further node gets it: the step may be half done, or still running.
pub(super) struct StepTurn(OwnedMutexGuard<Option<String>>);

impl StepTurn {
    pub fn complete(mut self) {
        *self.0 = None;
    }
}

impl NodeRun<'_> {
    /// `noun` names the step in messages.
    pub(super) async fn wait_for_turn(&mut self, operation: &Operation, noun: &str) -> Result<StepTurn, NodeFailure> {
        let node = &self.plan.node;
        let refuse = |reason: &str| NodeFailure {
            reason: NodeFailureReason::Local,
            problem: Box::new(Problem::new(format!("node `{node}`: its {noun} was not started, because {reason}"))),
        };

        let lock = self.runner.shared_steps.0.lock().await.entry(operation.resource()).or_default().clone();
        let mut acquisition = std::pin::pin!(lock.lock_owned());
        let mut unfinished = loop {
            let acquired = tokio::time::timeout(PAUSE, &mut acquisition).await;
            if self.runner.cancellation.is_requested() {
                return Err(refuse("the run was stopped"));
            }
            if let Ok(guard) = acquired {
                break guard;
            }

            self.report_phase(&format!("waiting for the {noun} of another node"));
            self.planned_node.session.send_sign_of_life().await;
        };

        if let Some(other) = &*unfinished {
            return Err(refuse(&format!("it has failed on `{other}`")));
        }
        *unfinished = Some(node.clone());
        self.report_phase(&operation.change.title);
        Ok(StepTurn(unfinished))
    }
}
