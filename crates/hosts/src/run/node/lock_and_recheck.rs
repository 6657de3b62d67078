//! Locks a node before its first operation, and checks that its plan still applies.

use super::journal::read_runs;
use super::lock;
use super::perform::pending_triggers;
use crate::node::{NodeFacts, NodeFailure, NodeFailureReason, NodeSession};
use crate::plan::review::{Decision, evidence::PlanEvidence};
use crate::plan::undo::JournalRun;
use crate::plan::{
    CHANGED_SINCE_PLAN, NodePlan, Operation, crashing_units,
    node_memory::{NodeHold, NodeMemory},
    saved_plan::{changed_inputs, find_finished_operations},
    secret_content,
};
use crate::run::read::planned_node::{PlannedNode, PlannedUndo};
use crate::run::read::saved_nodes::describe_reading;
use crate::run::read::{fact_requests, remote_revisions};
use crate::run::{HostRunEvent, HostRunner, RunMode, layer_runner};
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::{Advice, Problem, Problems, clock, problem::ProblemKind};

/// Older facts are always read again, whatever the run waited for: another node, a password, Terraform.
const FRESH: Duration = Duration::from_secs(10);

/// Locks a node. Its facts are read again if they may be out of date: the run `waited` (for an answer, an earlier
/// batch, or a place within `--parallel`), another run changed the node, its session was lost and renewed, or they
/// are older than `FRESH`. The plan is not replaced: the new facts must give the same plan, or a part of it.
///
/// Returns the ids of the operations that the node no longer needs.
pub(super) async fn lock_and_recheck(
    runner: &HostRunner,
    plan: &NodePlan,
    planned_node: &mut PlannedNode,
    waited: bool,
) -> Result<BTreeSet<usize>, Problem> {
    let report_phase = |phase| runner.observer.event(&HostRunEvent::Phase { node: &plan.node, phase });

    let may_have_changed = match lock_for_plan(runner, plan, &mut planned_node.session).await {
        Err(failure) if failure.reason == NodeFailureReason::Lost => {
            report_phase("connecting again");
            planned_node.session = planned_node.session.open_again().await?;
            lock_for_plan(runner, plan, &mut planned_node.session).await?;
            true
        }
        locked => locked? || waited || planned_node.read_at.is_none_or(|time| time.elapsed() > FRESH),
    };

    if !may_have_changed {
        return Ok(BTreeSet::new());
    }

    // The steps of a command do not depend on facts.
    if runner.options.mode == RunMode::Command {
        let hold = if plan.respects_holds { lock::read_hold(&mut planned_node.session).await? } else { None };
        return refuse_new_hold(plan, hold).map(|()| BTreeSet::new());
    }

    report_phase("reading facts again");
    if runner.options.mode == RunMode::Undo {
        recheck_undo(plan, planned_node).await.map(|()| BTreeSet::new())
    } else {
        recheck_plan(runner, plan, planned_node).await
    }
}

/// From the lock on, an apply leaves a trace, so that an undo does not take the run before it for the newest one.
async fn lock_for_plan(runner: &HostRunner, plan: &NodePlan, session: &mut NodeSession) -> Result<bool, NodeFailure> {
    if runner.options.mode == RunMode::Apply && !plan.operations.is_empty() {
        let (node, id, started) = (plan.node.clone(), runner.run_id.to_string(), clock::now().timestamp());
        session.prepare_marker(&JournalRun { node, id, started, ..JournalRun::default() }.format_marker()).await;
    }
    lock::lock_node(runner, session).await
}

async fn recheck_undo(plan: &NodePlan, planned_node: &mut PlannedNode) -> Result<(), Problem> {
    let PlannedNode { undo: Some(PlannedUndo { run, force, .. }), session, .. } = planned_node else { return Ok(()) };
    let listing = read_runs::read_listing(session).await?;
    if !listing.runs.contains(run) && !listing.other_runs.contains(run) {
        return Err(explain_changed_node(&plan.node, vec![format!("run {} is no longer in its journal", run.id)]));
    }

    let now = read_runs::plan_run(session, run).await?;
    if let Some(problem) = now.explain_damage(&plan.node) {
        return Err(problem);
    }
    if !*force && let Some(problem) = now.explain_conflicts(&plan.node, None) {
        return Err(problem);
    }

    let identify =
        |operation: &Operation| (operation.resources.clone(), operation.change.verb, operation.change.action.clone());
    let same =
        plan.operations.iter().zip(&now.operations).take_while(|(was, is)| identify(was) == identify(is)).count();
    match plan.operations.get(same).or(now.operations.get(same)) {
        Some(first) => {
            Err(explain_changed_node(&plan.node, vec![format!("the plan differs at `{}`", first.change.title)]))
        }
        None => Ok(()),
    }
}

/// Reads the whole node again.
async fn recheck_plan(
    runner: &HostRunner,
    plan: &NodePlan,
    planned_node: &mut PlannedNode,
) -> Result<BTreeSet<usize>, Problem> {
    let (options, mask) = (&runner.options, runner.context.vault.mask());

    // As in a saved plan, which covers contents that no diff shows.
    let was = planned_node.planned_from.take().unwrap_or_else(|| describe_reading(planned_node, plan, options));
    let collectors = fact_requests::build_collector_jobs(&planned_node.desired.parts);
    let requests = fact_requests::build_fact_requests(&planned_node.desired);
    let PlannedNode { session, entry, desired, .. } = planned_node;
    let mut survey = session.read_facts(&requests, &collectors).await.map_err(|failure| *failure.problem)?;
    refuse_new_hold(plan, NodeHold::read(&survey.facts))?;

    let completed = runner.context.complete_resources(session, entry, desired, &mut survey).await;
    completed.map_err(|failure| Problems::from(failure).into_iter().next().unwrap_or_default())?;
    let NodeFacts { mut facts, mut collected } = fact_requests::add_catalogue_facts(survey, &planned_node.desired);
    remote_revisions::keep_remote_revisions(&planned_node.facts, &mut facts);
    crashing_units::overlook_crashes(&planned_node.facts, &mut facts, |unit| plan.restarts_unit(unit));
    let layers = layer_runner::find_layer_modules(&planned_node.desired.parts);
    match layer_runner::read_layers(runner, &planned_node.entry, layers).await {
        Ok(read) => collected.extend(read),
        Err(problems) => return Err(problems.into_iter().next().unwrap_or_default()),
    }
    // Another run may have performed the pending triggers.
    pending_triggers::update_from_node(&facts, &mut planned_node.recorded);
    (planned_node.facts, planned_node.collected) = (facts, collected);
    let now = planned_node.plan(options);
    secret_content::cover_found(&planned_node.facts);
    now.cover_digests(mask);

    // The evidence of the plan covers each part of it, and another plan is refused below.
    let refusals = planned_node.review(&now, &PlanEvidence::default(), options).list_refusals(Decision::Refuse);
    if !now.problems.is_empty() || !refusals.is_empty() {
        let found = now.problems.iter().chain(&refusals).map(|problem| problem.what.clone()).collect();
        return Err(explain_changed_node(&plan.node, found));
    }
    let is = describe_reading(planned_node, &now, options);
    let last_run = NodeMemory::read(&planned_node.facts).list_runs().next().map(|run| run.key.clone());
    let by_other_run = last_run != planned_node.evidence.last_run;

    // The operations of a module whose collector has failed are missing, but not done.
    let finished = find_finished_operations(&plan.operations, (&was.operations, &is.operations), by_other_run);
    let finished = finished.filter(|_| !now.has_unknown_facts || was.operations.len() == is.operations.len());
    finished.ok_or_else(|| explain_changed_node(&plan.node, changed_inputs::list_changes_on_node(&was, &is)))
}

fn refuse_new_hold(plan: &NodePlan, hold: Option<NodeHold>) -> Result<(), Problem> {
    let on_hold = NodePlan { node: plan.node.clone(), hold: hold.map(Box::new), ..NodePlan::default() };
    on_hold.explain_hold().map_or(Ok(()), Err)
}

fn explain_changed_node(node: &str, moved: Vec<String>) -> Problem {
    let what = format!("node `{node}` changed since its plan was made, so the plan was not applied there");
    let problem = moved.into_iter().fold(Problem::new(what).kind(ProblemKind::Refused), Problem::note);
    problem
        .about_value(CHANGED_SINCE_PLAN)
        .advise(Advice::for_node(node).repeat_after("run ").text(" to plan it again"))
}
