//! Lets the nodes of a run perform a step one after the other, because it changes something that they share, such as a database.
//!
//! The first node keeps its turn until it has passed its checks, so that a bad change stops before a second node has it.

use crate::node::NodeFailure;
use crate::plan::Operation;
use crate::run::node::{NodeRun, verdict};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::Problem;
use tokio::sync::{Mutex, OwnedMutexGuard};

/// A waiting node gets a sign of life at this interval.
const PAUSE: Duration = Duration::from_secs(2);

/// A lock for each resource.
#[derive(Debug, Default)]
pub struct StepQueue(Mutex<BTreeMap<String, Arc<Mutex<StepState>>>>);

#[derive(Debug, Default)]
enum StepState {
    #[default]
    Untried,
    /// The step has begun on this node. It may be half done, or still running.
    Begun(String),
    /// The step has succeeded on this node, which was the first one and has not passed its checks.
    Unchecked(String),
    Proven,
}

/// The right to perform the step. Unless it is completed, no further node gets it.
pub(crate) struct StepTurn {
    state: OwnedMutexGuard<StepState>,
    is_first: bool,
}

impl StepTurn {
    fn complete(mut self) {
        *self.state = StepState::Proven;
    }
}

impl NodeRun<'_> {
    /// `noun` names the step in messages.
    pub(super) async fn wait_for_turn(&mut self, operation: &Operation, noun: &str) -> Result<StepTurn, NodeFailure> {
        let node = &self.plan.node;
        let refuse = |reason: &str| {
            NodeFailure::local(Problem::new(format!("node `{node}`: its {noun} was not started, because {reason}")))
        };

        let lock = self.runner.shared_steps.0.lock().await.entry(operation.resource()).or_default().clone();
        let mut acquisition = std::pin::pin!(lock.lock_owned());
        let mut state = loop {
            let acquired = tokio::time::timeout(PAUSE, &mut acquisition).await;
            if self.runner.cancellation.is_requested() {
                return Err(refuse("the run was stopped"));
            }
            if let Ok(guard) = acquired {
                break guard;
            }

            // The other node may have the same steps in another order, and would wait for this one forever.
            self.kept_turns.drain(..).for_each(StepTurn::complete);
            self.report_phase(&format!("waiting for the {noun} of another node"));
            self.planned_node.session.send_sign_of_life().await;
        };

        let is_first = match &*state {
            StepState::Begun(other) => return Err(refuse(&format!("it has failed on `{other}`"))),
            StepState::Unchecked(other) => return Err(refuse(&format!("`{other}` went first and has failed"))),
            StepState::Untried => true,
            StepState::Proven => false,
        };
        *state = StepState::Begun(node.clone());
        self.report_phase(&operation.change.title);
        Ok(StepTurn { state, is_first })
    }

    /// Ends the turn of a step that has succeeded.
    pub(super) fn end_turn(&mut self, mut turn: StepTurn) {
        if turn.is_first {
            *turn.state = StepState::Unchecked(self.plan.node.clone());
            self.kept_turns.push(turn);
        } else {
            turn.complete();
        }
    }

    /// Lets the waiting nodes continue if this node has passed its own checks, and fails them otherwise.
    pub(crate) fn release_kept_turns(&mut self) {
        let turns = std::mem::take(&mut self.kept_turns);
        if !verdict::has_failed(&self.state) {
            turns.into_iter().for_each(StepTurn::complete);
        }
    }
}
