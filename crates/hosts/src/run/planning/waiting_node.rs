//! A node between its plan and its turn. Only a few keep their session, facts and resources, so a run needs about the
//! same memory and descriptors for any number of nodes.

use super::node_summary::{AwaitedModules, NodeSummary};
use crate::node::ParkedSession;
use crate::plan::{NodePlan, crashing_units};
use crate::run::history::memory_writer::MemoryWriter;
use crate::run::node::{apply_node, needs_upkeep};
use crate::run::observer::DOWNLOADING;
use crate::run::read::further_packages::build_download_script;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::{remote_revisions, saved_nodes};
use crate::run::{HostRunEvent, HostRunner, NodeOutcome, RunMode, layer_runner};
use std::time::Duration;
use suil_base::core::{Problem, Problems};
use tokio::task::JoinHandle;

pub struct WaitingNode {
    pub summary: Box<NodeSummary>,
    state: WaitingState,
}

type ParkedNode = PlannedNode<ParkedSession>;

enum WaitingState {
    Parked(Box<ParkedNode>),
    /// The node downloads its packages, and is parked again afterwards.
    Downloading(JoinHandle<ParkedNode>),
    /// The run needs nothing more of the node.
    Finished(NodeOutcome),
}

impl WaitingNode {
    /// Finishes a node that will not change, and closes any other node if all places for open ones are taken.
    pub(crate) async fn new(
        runner: &HostRunner,
        planned: PlannedNode,
        plan: &NodePlan,
        awaited: &AwaitedModules,
    ) -> WaitingNode {
        let summary = Box::new(NodeSummary::new(runner, &planned, plan, awaited));
        let mut waiting = WaitingNode { summary, state: finish_or_park(runner, planned, plan).await };

        if waiting.find_data().is_none()
            && let Some(snapshot) = &mut waiting.summary.snapshot
        {
            snapshot.shrink();
        }
        waiting
    }

    /// The node with its modules and facts, if it has kept them. A node with layers always does.
    pub(crate) fn find_data(&self) -> Option<&ParkedNode> {
        match &self.state {
            WaitingState::Parked(parked) if parked.planned_from.is_none() => Some(parked),
            _ => None,
        }
    }

    /// Takes the node out for a second plan, after which it must wait again. `None` if it has not kept its facts.
    pub(crate) async fn take_for_planning(
        &mut self,
        runner: &HostRunner,
        plan: &NodePlan,
    ) -> Option<Result<PlannedNode, Problems>> {
        self.find_data()?;
        match std::mem::replace(&mut self.state, WaitingState::Finished(NodeOutcome::unapplied(plan))) {
            WaitingState::Parked(parked) => Some(resume_node(runner, *parked).await),
            WaitingState::Downloading(_) | WaitingState::Finished(_) => None,
        }
    }

    /// Lets the node download the packages of its plan until its turn. That is not worth a login, so a closed node stays closed.
    pub(crate) fn begin_download(&mut self, runner: &HostRunner, plan: &NodePlan) {
        let is_open =
            matches!(&self.state, WaitingState::Parked(parked) if matches!(parked.session, ParkedSession::Open(..)));
        if !is_open || plan.hold.is_some() {
            return;
        }

        let script = build_download_script(plan);
        if !script.is_empty()
            && let WaitingState::Parked(parked) =
                std::mem::replace(&mut self.state, WaitingState::Finished(NodeOutcome::unapplied(plan)))
        {
            let download = download_packages(*parked, script, runner.options.operation_limit);
            self.state = WaitingState::Downloading(tokio::spawn(download));
        }
    }

    /// Performs the plan. `waited` as for [`apply_node`].
    pub(crate) async fn apply(self, runner: &HostRunner, plan: &NodePlan, waited: bool) -> NodeOutcome {
        let parked = match self.state {
            WaitingState::Finished(outcome) => return outcome,
            WaitingState::Parked(parked) => *parked,
            WaitingState::Downloading(download) => match await_download(runner, plan, download).await {
                Ok(parked) => parked,
                Err(problem) => return NodeOutcome::NotReached { problems: vec![problem] },
            },
        };

        let is_closed = matches!(parked.session, ParkedSession::Closed(_));
        let resumed = tokio::select! {
            biased;
            () = runner.cancellation.wait_for_request(), if is_closed => Err(vec![super::plan_nodes::explain_early_stop(&plan.node)]),
            resumed = Box::pin(resume_node(runner, parked)) => resumed,
        };
        match resumed {
            Ok(planned) => Box::pin(apply_node(runner, plan, planned, waited)).await,
            Err(problems) => NodeOutcome::NotReached { problems },
        }
    }

    /// Ends the session, if it is open.
    pub(crate) async fn close(self) {
        match self.state {
            WaitingState::Parked(parked) => parked.session.close().await,
            WaitingState::Downloading(download) => {
                download.abort();
                if let Ok(parked) = download.await {
                    parked.session.close().await;
                }
            }
            WaitingState::Finished(_) => {}
        }
    }
}

/// The installation reports whatever prevents a download. A session that has failed is replaced at the node's turn.
async fn download_packages(parked: ParkedNode, script: String, limit: Duration) -> ParkedNode {
    let (planned, mut parked_session) = parked.replace_session(());
    if let ParkedSession::Open(mut session, place) = parked_session {
        parked_session = match session.run(DOWNLOADING, &script, limit).await {
            Ok(_) => ParkedSession::Open(session, place),
            Err(_) => ParkedSession::Closed(Box::new(session.close_for_now().await)),
        };
    }
    planned.replace_session(parked_session).0
}

async fn await_download(
    runner: &HostRunner,
    plan: &NodePlan,
    mut download: JoinHandle<ParkedNode>,
) -> Result<ParkedNode, Problem> {
    if !download.is_finished() {
        runner.observer.event(&HostRunEvent::Phase { node: &plan.node, phase: DOWNLOADING });
    }

    tokio::select! {
        biased;
        ended = &mut download => ended.map_err(|error| Problem::new(format!("node `{}`: {DOWNLOADING}: {error}", plan.node))),
        () = runner.cancellation.wait_for_request() => {
            download.abort();
            Err(super::plan_nodes::explain_early_stop(&plan.node))
        }
    }
}

async fn finish_or_park(runner: &HostRunner, mut planned: PlannedNode, plan: &NodePlan) -> WaitingState {
    // The plan of a node with layers may still change.
    let has_layers = !layer_runner::find_layer_modules(&planned.desired.parts).is_empty();
    // A node on hold does not even remember the run.
    if !has_layers && (runner.options.mode == RunMode::DryRun || plan.hold.is_some()) {
        planned.session.close().await;
        return WaitingState::Finished(NodeOutcome::unapplied(plan));
    }

    // In a large fleet, remembering a new commit is not worth a second login.
    let place = planned.session.claim_place();
    let is_idle = !has_layers && !plan.has_work() && !needs_upkeep(runner, &planned);
    if is_idle && (place.is_none() || MemoryWriter::new(runner, &planned, plan).is_none()) {
        drop(place);
        return WaitingState::Finished(Box::pin(apply_node(runner, plan, planned, false)).await);
    }

    if place.is_none() && !has_layers && runner.options.mode == RunMode::Apply {
        drop_data(runner, &mut planned, plan);
    }

    let (planned, session) = planned.replace_session(());
    let session = match place {
        Some(place) => ParkedSession::Open(Box::new(session), place),
        None => ParkedSession::Closed(Box::new(session.close_for_now().await)),
    };
    WaitingState::Parked(Box::new(planned.replace_session(session).0))
}

/// Drops all that can be read or evaluated again. The commits that the plan has named stay, and the states of the units.
fn drop_data(runner: &HostRunner, planned: &mut PlannedNode, plan: &NodePlan) {
    planned.planned_from = Some(saved_nodes::describe_reading(planned, plan, &runner.options));
    planned.desired.parts = Vec::new();
    planned.collected.clear();

    let facts = std::mem::take(&mut planned.facts);
    remote_revisions::keep_remote_revisions(&facts, &mut planned.facts);
    crashing_units::keep_unit_states(&facts, &mut planned.facts);
}

/// Logs in and evaluates the modules again, if needed. The facts are then read under the lock, and must give the same plan.
async fn resume_node(runner: &HostRunner, parked: ParkedNode) -> Result<PlannedNode, Problems> {
    let (planned, session) = parked.replace_session(());
    let is_closed = matches!(session, ParkedSession::Closed(_));
    let (mut planned, ()) = planned.replace_session(session.resume().await.map_err(|failure| *failure.problem)?);

    if is_closed {
        planned.read_at = None;
        runner.wait_for_earlier_run(&mut planned.session).await.map_err(|failure| *failure.problem)?;
    }

    if planned.planned_from.is_some() {
        let entry = planned.entry.without_module_facts();
        let target = planned.session.target().clone();
        let evaluate = move |runner: &HostRunner| runner.context.build_desired_state(&entry, &target, &runner.options);
        planned.desired.parts = runner.compute(evaluate).await??.parts;
    }
    Ok(planned)
}
