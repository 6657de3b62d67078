//! The effect of a change on the stacks of a graph. Its JSON is that of `suil infra affected --output json`.

use super::{GraphWarning, TreePlace};
use serde::Serialize;

/// The affected stacks, with reasons, in the order in which they run.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct AffectedSet {
    /// By wave, then by key.
    pub affected: Vec<AffectedStack>,
    /// The keys of each wave; empty if there is a cycle.
    pub waves: Vec<Vec<String>>,
    pub matrix: CiMatrix,
    /// Stacks of other repositories that depend on these stacks.
    pub external: Vec<String>,
    pub warnings: Vec<GraphWarning>,
    /// Each cycle is a list of keys along the edges, from its smallest key back to it.
    pub cycles: Vec<Vec<String>>,
    /// Stacks of the old revision that the new tree no longer has.
    pub removed: Vec<RemovedStack>,
    /// Pairs whose order is not kept, because the stacks between them are not in the set.
    pub loose: Vec<IndirectDependency>,
    /// True if the graph came from the cache.
    pub cached: bool,
}

/// An affected stack.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct AffectedStack {
    pub key: String,
    pub path: String,
    pub instance: String,
    pub workspace: String,
    pub wave: usize,
    /// In the order of [`AffectedReason`].
    pub reasons: Vec<AffectedReason>,
    pub environment: String,
    pub tool: String,
    pub tool_version: String,
    pub plan_output: String,
    /// Changed modules and affected stacks through which it is affected; sorted.
    pub via: Vec<String>,
    /// The holder of the stack's lock.
    pub locked_by: Option<StackLockHolder>,
}

crate::words! {
    /// Why a stack is affected.
    AffectedReason {
        Changed = "changed",
        WatchPath = "watch_path",
        /// The host data that the templates of a layer read has changed.
        HostData = "host_data",
        Module = "module",
        ReadsState = "reads_state",
        Dependent = "dependent",
        Requested = "requested",
    }
}

/// The holder of a lock.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct StackLockHolder {
    pub run: String,
    /// The number of a pull request; 0 for none.
    pub pr: u64,
    /// `anna@desk`.
    pub who: String,
}

/// A job matrix in the format of CI workflows.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct CiMatrix {
    pub include: Vec<CiMatrixEntry>,
}

#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct CiMatrixEntry {
    pub stack: String,
    pub key: String,
    pub instance: String,
    pub workspace: String,
    pub environment: String,
    pub wave: usize,
    pub tool: String,
    pub tool_version: String,
    pub plan_output: String,
    pub sha: String,
}

/// A stack that a revision had and the tree no longer has.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub struct RemovedStack {
    pub key: String,
    pub path: String,
    pub instance: String,
    /// The place where its state may still be.
    pub state: Option<String>,
    /// The stacks that it depended on.
    pub needs: Vec<String>,
    /// The place of its backend in the old revision.
    pub at: Option<TreePlace>,
    /// The stack of the tree that now has its state: the stack was renamed, or another one took over the state.
    pub now: Option<String>,
    /// True if the tree still has its code, but the configuration no longer includes it.
    pub in_tree: bool,
    /// The stacks of the tree that read its state.
    pub read_by: Vec<String>,
}

/// A stack that depends on another one through stacks that are not in the set.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub struct IndirectDependency {
    pub from: String,
    pub to: String,
}
