//! The state of a node's plan while it is applied.

use super::pending_triggers::PendingTriggers;
use crate::plan::{NodePlan, Operation};
use crate::run::node::NodeRun;
use std::time::Instant;
use suil_base::core::clock;

/// A copy of it predicts the state after the steps that are sent ahead.
#[derive(Clone, Default)]
pub(crate) struct NodeProgress<'a> {
    /// The id of the last operation that has begun or was skipped.
    pub last: usize,
    pub pending: PendingTriggers,
    /// The operations whose services have started and have no verdict yet.
    pub watched: Vec<StartedService<'a>>,
    /// The files of the operations up to this id could not be written or removed together, so each operation runs by itself.
    pub written_alone: usize,
    /// True if that attempt may have replaced some of them.
    pub is_partly_written: bool,
    /// True after the node has failed to unpack an archive, for example because it has no tar.
    pub avoids_archives: bool,
}

#[derive(Clone)]
pub(crate) struct StartedService<'a> {
    pub operation: &'a Operation,
    /// The duration and the output of its start.
    pub seconds: f64,
    pub output: String,
    pub watched_since: Instant,
}

impl<'a> StartedService<'a> {
    pub fn new(operation: &'a Operation) -> StartedService<'a> {
        StartedService { operation, seconds: 0.0, output: String::new(), watched_since: clock::instant() }
    }
}

impl<'a> NodeProgress<'a> {
    pub fn new(node_run: &NodeRun<'_>) -> NodeProgress<'a> {
        NodeProgress { pending: PendingTriggers::from_node(node_run.planned_node), ..NodeProgress::default() }
    }

    /// The operations that have not begun. Ids count from 1.
    pub fn rest(&self, plan: &'a NodePlan) -> &'a [Operation] {
        plan.operations.get(self.last..).unwrap_or_default()
    }

    /// Removes a service from the watched ones.
    pub fn take_watched(&mut self, operation: &Operation) -> Option<StartedService<'a>> {
        let at = self.watched.iter().position(|service| service.operation.id == operation.id)?;
        Some(self.watched.remove(at))
    }
}
