//! The events of a run, for the screen and for `events.jsonl`.

use super::RunMode;
use super::node_outcome::NodeOutcome;
use crate::node::ScriptOutput;
use crate::plan::Operation;
use std::sync::Arc;
use suil_base::core::Problem;

/// The phase of a node that fetches its packages while it waits for its turn.
pub(super) const DOWNLOADING: &str = "downloading packages";

/// One event.
#[derive(Clone, Debug)]
pub enum HostRunEvent<'a> {
    /// The current step of a node: `connecting`, `reading facts`, `checking`, …
    Phase { node: &'a str, phase: &'a str },
    /// The plan of a node is complete, or has failed.
    Planned { node: &'a str, well: bool },
    /// The node may now start the operations up to `last` by itself, and no later one.
    Sent { node: &'a str, last: usize },
    /// If the node loses suil before the end of `operation`, it may undo these earlier `operations` by itself.
    Unproven { node: &'a str, operation: usize, operations: &'a [usize] },
    /// An operation starts.
    Starting { node: &'a str, operation: &'a Operation, of: usize },
    /// An operation ended. `problem` is set if it failed; `output` is the masked output of the node.
    Ended { node: &'a str, operation: &'a Operation, seconds: f64, problem: Option<&'a str>, output: &'a str },
    /// An operation was not performed because it was no longer needed.
    Skipped { node: &'a str, operation: &'a Operation, why: &'a str },
    /// The output of an operation, if the connection was not lost. [`HostRunEvent::Ended`] or `Skipped` follows.
    Printed { node: &'a str, operation: &'a Operation, output: &'a ScriptOutput },
    /// The plan is being applied, in this number of batches.
    Applying { batches: usize, mode: RunMode },
    /// A batch of nodes begins, or has ended after all of its checks.
    Batch { batch: usize, of: usize, nodes: &'a [String], begins: bool },
    /// A hook begins, or has `ended`: with its duration, its problem and its masked output.
    Hook { hook: &'a str, batch: usize, of: usize, nodes: &'a [String], ended: Option<(f64, Option<&'a str>, &'a str)> },
    /// A part of the record on this machine cannot be written. The run continues.
    RecordFailed { problem: &'a Problem },
    /// The operations with these ids had succeeded, and were undone.
    Undone { node: &'a str, operations: &'a [usize] },
    /// A problem of a node that does not change its result.
    Warning { problem: &'a Problem },
    /// A node ended.
    Finished { node: &'a str, outcome: &'a NodeOutcome },
}

/// Receives the events of a run, from several tasks at once.
pub trait HostRunObserver: Send + Sync {
    fn event(&self, event: &HostRunEvent<'_>);
}

/// Passes the events to two observers.
pub struct ObserverPair(pub Arc<dyn HostRunObserver>, pub Arc<dyn HostRunObserver>);

impl HostRunObserver for ObserverPair {
    fn event(&self, event: &HostRunEvent<'_>) {
        self.0.event(event);
        self.1.event(event);
    }
}

/// Ignores all events, for work that the user does not see.
pub(super) struct SilentObserver;

impl HostRunObserver for SilentObserver {
    fn event(&self, _event: &HostRunEvent<'_>) {}
}
