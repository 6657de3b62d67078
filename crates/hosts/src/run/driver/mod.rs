//! Drives a run from its selection to its record. It asks and reports only through [`HostFrontend`] and
//! [`ApplyFrontend`].
//!
//! Begin reading at [`apply_in_rounds`].

mod apply_rounds;
mod booting_nodes;
mod deleted_nodes;
mod expected_plan;
mod fact_reader;
mod moved_jobs;
mod node_commands;
mod order_conflicts;
mod postponed_nodes;
mod read_statuses;
mod record_run;
mod round_planner;
mod shard;
mod undo_rounds;

pub use apply_rounds::{ApplyFrontend, ApplyRequest, RoundResult, apply_in_rounds};
pub use expected_plan::ExpectedPlan;
pub use node_commands::SelectedTargets;
pub use round_planner::{PlannedRound, RoundPlanner, find_schedule};
pub use undo_rounds::UndoRound;

pub use shard::{Shard, ShardNodes};

use super::for_each_node::NodeResult;
use super::{HostRunContext, HostRunObserver, HostRunOptions, HostRunner, PlannedRun};
use crate::catalogue::Catalogue;
use crate::node::transport::host_key::{self, HostKey};
use crate::node::{NodeFailure, NodeFailureReason, NodeSession, NodeTarget};
use crate::run::record::plan_details::PlanDescriber;
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::{Cancellation, Mask, Problem, Result, clock};
use tokio::runtime::Runtime;

/// The user's side of every run on nodes.
pub trait HostFrontend: HostRunObserver + PlanDescriber {
    /// A stage begins for this number of nodes.
    fn begin_stage(&self, title: &str, nodes: usize, changes_nodes: bool);
    fn end_stage(&self);
    fn warn(&self, warnings: &[Problem]);

    /// Shows unknown host keys, and returns true if the user accepts them.
    ///
    /// # Errors
    /// The user pressed Ctrl-C.
    fn confirm_host_keys(&self, keys: &[HostKey]) -> Result<bool>;

    /// Sees the catalogue of a round before any module is evaluated. It lacks nodes if `has_deferred_nodes`.
    ///
    /// # Errors
    /// The command line does not fit the nodes.
    fn check_catalogue(&self, context: &HostRunContext, catalogue: &Catalogue, has_deferred_nodes: bool) -> Result<()>;
}

/// A run on nodes: its threads, its facts, and the user.
pub struct HostDriver {
    pub context: Arc<HostRunContext>,
    pub options: Arc<HostRunOptions>,
    pub cancellation: Cancellation,
    frontend: Arc<dyn HostFrontend>,
    runtime: Runtime,
    /// The current round, from 1.
    round: usize,
    /// The ids of the earlier rounds that have changed nodes. One undo takes them all back.
    earlier_rounds: Vec<String>,
    deferred_readings: super::DeferredReadings,
    /// When the current round began.
    begun: Instant,
}

impl HostDriver {
    /// Starts the threads of a run.
    pub fn new(
        context: HostRunContext,
        options: HostRunOptions,
        frontend: Arc<dyn HostFrontend>,
        cancellation: Cancellation,
    ) -> Result<HostDriver, Problem> {
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
        let runtime = runtime.map_err(|e| Problem::new(format!("cannot start the threads of the run: {e}")))?;
        Ok(HostDriver {
            context: Arc::new(context),
            options: Arc::new(options),
            cancellation,
            frontend,
            runtime,
            round: 1,
            earlier_rounds: Vec::new(),
            deferred_readings: Arc::default(),
            begun: clock::instant(),
        })
    }

    pub fn mask(&self) -> &Mask {
        self.context.vault.mask()
    }

    /// Ends the run without waiting for open questions or logins.
    pub fn shut_down(self) {
        self.runtime.shutdown_timeout(Duration::from_millis(100));
        crate::node::wait_for_ended_programs();
    }

    /// Waits for some work of a runner that reports to the user.
    pub fn with_runner<T>(&self, work: impl AsyncFnOnce(&HostRunner) -> T) -> T {
        self.runtime.block_on(work(&self.build_runner(self.frontend.clone())))
    }

    fn build_runner(&self, observer: Arc<dyn HostRunObserver>) -> HostRunner {
        HostRunner {
            context: self.context.clone(),
            options: self.options.clone(),
            observer,
            cancellation: self.cancellation.clone(),
            restarts: Arc::default(),
            shared_steps: Arc::default(),
            lookups: Arc::default(),
            run_id: Arc::default(),
            earlier_rounds: self.earlier_rounds.as_slice().into(),
            deferred_readings: self.deferred_readings.clone(),
            witnesses: None,
        }
    }

    /// Waits for work on this number of nodes, and shows its progress.
    fn run_stage<T>(&self, title: &str, nodes: usize, work: impl AsyncFnOnce(&HostRunner) -> T) -> T {
        self.frontend.begin_stage(title, nodes, false);
        let result = self.with_runner(work);
        self.frontend.end_stage();
        result
    }

    fn review_run(&self, planned_run: &mut PlannedRun) {
        self.runtime.block_on(planned_run.review(self.options.purpose_of_plan()));
    }

    /// Calls `work` with a session of each target, and again for the targets whose unknown host keys the user accepts. The
    /// results are in the order of the targets.
    fn visit_nodes<T: Send + 'static, F: Future<Output = Result<T, NodeFailure>> + Send>(
        &self,
        targets: &[NodeTarget],
        title: &str,
        work: impl FnOnce(HostRunner, NodeSession) -> F + Clone + Send + 'static,
    ) -> Result<Vec<NodeResult<T>>> {
        let visit = |targets: Vec<NodeTarget>| {
            self.run_stage(title, targets.len(), async |runner| runner.for_each_node(targets, work.clone()).await)
        };
        let mut results = visit(targets.to_vec());

        let is_unknown = |failure: &NodeFailure| failure.reason == NodeFailureReason::UnknownHost;
        let (unknown, failed): (Vec<&NodeTarget>, Vec<&mut NodeResult<T>>) = targets
            .iter()
            .zip(&mut results)
            .filter(|(_, result)| result.answer.as_ref().is_err_and(is_unknown))
            .unzip();
        if self.learn_host_keys(&unknown)? {
            for (first, second) in failed.into_iter().zip(visit(unknown.into_iter().cloned().collect())) {
                *first = second;
            }
        }
        Ok(results)
    }

    /// Asks once whether to accept the host keys of these nodes. True if they are known now.
    fn learn_host_keys(&self, targets: &[&NodeTarget]) -> Result<bool> {
        if self.cancellation.is_requested() {
            return Ok(false);
        }
        let fetched = self.runtime.block_on(host_key::fetch_host_keys(targets, &self.context.context));
        let keys: Vec<HostKey> = fetched.into_iter().flatten().collect();
        if keys.is_empty() || !self.frontend.confirm_host_keys(&keys)? {
            return Ok(false);
        }
        host_key::accept_host_keys(&keys)?;
        Ok(true)
    }
}
