//! The run of one node. Checks report, and one function decides.
//!
//! | part | job |
//! | --- | --- |
//! | [`course`] | the order of a run: perform, check, decide, restore. Begin reading here |
//! | [`ledger`], [`finding`], [`run_state`] | what has happened so far |
//! | [`perform`] | sends the operations, and decides nothing |
//! | [`checks`] | asks the node, and returns findings |
//! | [`verdict`], [`scope`] | pure: whether the run goes on, and what is restored |
//! | [`restore`] | the only code that takes changes back |
//! | [`report`] | all sentences and advice |
//!
//! [`live_node`] connects the course to a session. The tests connect it to a scripted node.

pub(crate) mod checks;
mod course;
pub(crate) mod failed_services;
mod finding;
pub(crate) mod journal;
mod ledger;
mod live_node;
pub(crate) mod lock;
mod lock_and_recheck;
pub(crate) mod perform;
mod private_text;
mod report;
mod restore;
mod run_state;
mod scope;
#[cfg(test)]
mod tests;
mod verdict;

use crate::node::SessionLog;
use crate::plan::health::UnprovenRuns;
use crate::plan::{NodePlan, OutputFilter, Takeover};
use crate::run::history::{machine_names::inherit_history, memory_writer::MemoryWriter};
use crate::run::read::planned_node::PlannedNode;
use crate::run::{HostRunEvent, HostRunner, NodeOutcome, RunMode};
use live_node::LiveNode;
use perform::plan_index::PlanIndex;
use run_state::{RunPolicy, RunState};
use std::collections::BTreeSet;
use suil_base::core::{OriginalVerb, Problem};

/// A node while its plan is applied.
pub(crate) struct NodeRun<'a> {
    runner: &'a HostRunner,
    plan: &'a NodePlan,
    planned_node: &'a mut PlannedNode,
    index: PlanIndex<'a>,
    state: RunState<'a>,
    output_filter: OutputFilter,
    /// The takeovers without consent, each with the settings before the first operation.
    watched_takeovers: Vec<Takeover>,
    /// The first line of its journal, once the node keeps one.
    journal_head: Option<String>,
    /// True for the automatic undo within another run. It saves every state, because it may be taken back itself.
    is_automatic_undo: bool,
    memory: Option<MemoryWriter>,
    /// True if its facts are known to be current, and it is locked.
    was_rechecked: bool,
    /// The ids of the operations whose work was done on the node after the plan was made.
    finished_meanwhile: BTreeSet<usize>,
    /// The ids of the guarded operations since the last test of the login.
    untested: Vec<usize>,
    /// The shared steps that this node has performed first. Other nodes wait for its checks.
    kept_turns: Vec<perform::step_queue::StepTurn>,
}

/// True if a node without operations still needs its session: for its undo, its checks, its lists, its journal, or a login.
pub(crate) fn needs_upkeep(runner: &HostRunner, planned_node: &PlannedNode) -> bool {
    planned_node.undo.is_some()
        || is_unproven(planned_node)
        || planned_node.session.usual_user().is_some()
        || planned_node.recorded.values().any(|record| !record.owed.is_empty())
        || perform::managed_updates::build_idle_update(runner, planned_node, None, false).is_some()
        || !planned_node.desired.earlier_names.is_empty()
        || journal::journal_upkeep::build_trim_script(planned_node).is_some()
}

fn is_unproven(planned_node: &PlannedNode) -> bool {
    UnprovenRuns::read(&planned_node.node, &planned_node.facts).is_some()
}

/// Performs all operations, checks the node, and ends its session. `waited` as for [`lock_and_recheck::lock_and_recheck`].
pub(crate) async fn apply_node(
    runner: &HostRunner,
    plan: &NodePlan,
    mut planned_node: PlannedNode,
    waited: bool,
) -> NodeOutcome {
    let observer = runner.observer.clone();
    planned_node.session.context.notices = SessionLog::new(move |node, reason| {
        observer.event(&HostRunEvent::Warning { problem: &Problem::warning(format!("node `{node}`: {reason}")) });
    });

    let started = start_node(runner, plan, &mut planned_node, waited).await;
    let mut outcome = match started {
        Ok(node) => node.apply().await,
        Err(problem) => NodeOutcome::NotReached { problems: vec![problem] },
    };

    // A session that is dropped instead lets the node restore its access and its services by itself.
    if !matches!(outcome, NodeOutcome::InDoubt { .. }) {
        planned_node.session.close().await;
    }

    // Without its id, a repeated undo could take back another run.
    let mut original = runner.options.original.clone();
    if let Some(undo) = &plan.undo {
        original.verb = OriginalVerb::Undo(Some(undo.run.id.clone()));
    }
    outcome.complete_advice(&original);
    outcome
}

/// Locks the node, and reads what works on it.
async fn start_node<'a>(
    runner: &'a HostRunner,
    plan: &'a NodePlan,
    planned_node: &'a mut PlannedNode,
    waited: bool,
) -> Result<LiveNode<'a>, Problem> {
    let was_closed = planned_node.planned_from.is_some();
    let inherits = !planned_node.desired.earlier_names.is_empty();
    let was_rechecked = plan.has_work() || plan.undo.is_some() || was_closed || inherits || is_unproven(planned_node);
    let mut finished_meanwhile = BTreeSet::new();
    if was_rechecked {
        finished_meanwhile = lock_and_recheck::lock_and_recheck(runner, plan, planned_node, waited).await?;
        inherit_history(runner, planned_node).await?;
    }

    let memory = MemoryWriter::new(runner, planned_node, plan);
    let mut node_run =
        NodeRun { memory, was_rechecked, finished_meanwhile, ..NodeRun::new(runner, plan, planned_node) };
    node_run.read_private_text().await?;
    node_run.read_earlier_settings().await?;
    node_run.read_baseline().await?;
    Ok(LiveNode::new(node_run))
}

impl<'a> NodeRun<'a> {
    fn new(runner: &'a HostRunner, plan: &'a NodePlan, planned_node: &'a mut PlannedNode) -> NodeRun<'a> {
        let options = &runner.options;
        let policy = RunPolicy {
            run_id: runner.run_id.to_string(),
            mode: options.mode,
            flags: options.flags.clone(),
            has_journal: options.mode == RunMode::Apply && planned_node.session.target().undo.is_some(),
            has_all_modules: options.mode == RunMode::Apply && options.modules.is_empty(),
        };

        NodeRun {
            runner,
            plan,
            index: PlanIndex::with_resources(plan, planned_node, runner.context.workspace.graph()),
            planned_node,
            state: RunState::new(plan, policy),
            output_filter: private_text::build_filter(plan, runner.context.vault.mask()),
            watched_takeovers: Vec::new(),
            journal_head: None,
            is_automatic_undo: false,
            memory: None,
            was_rechecked: false,
            finished_meanwhile: BTreeSet::new(),
            untested: Vec::new(),
            kept_turns: Vec::new(),
        }
    }

    fn report_phase(&self, phase: &str) {
        self.runner.observer.event(&HostRunEvent::Phase { node: &self.plan.node, phase });
    }

    fn warn(&self, mut problem: Problem) {
        problem.change_advice(|advice| advice.set_original(&self.runner.options.original));
        self.runner.observer.event(&HostRunEvent::Warning { problem: &problem });
    }
}
