//! Decides which nodes and layers are ready, wait, are blocked or are planned again. Nothing here reads a node or a file.
//!
//! A node whose data reads a fact or an output that can change waits for the round after that change, and so do the nodes
//! that come `after` it. Each round has its own plan, because its inputs did not exist before. [`RoundSchedule`] decides
//! within a round, and [`FinishedRounds`] between two rounds.

mod dependencies;
mod fact_readers;
mod finished_rounds;
mod role_precedence;
mod round_schedule;
#[cfg(test)]
mod tests;

pub use dependencies::{
    BlockedLayer, DeferralReason, DeferredNode, LayerDeferral, LayerDependency, LayerDependencyKind, NodeLayerId,
};
pub use fact_readers::find_fact_readers;
pub use finished_rounds::{AppliedRound, FinishedRounds, NextRound};
pub use role_precedence::{OrderConflict, RolePrecedence};
pub use round_schedule::{PlanResults, RoundSchedule};
