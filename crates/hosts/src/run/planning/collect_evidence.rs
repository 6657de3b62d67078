//! Asks the node and git what the review needs to know about a plan. Nothing here decides, and a plan without operations
//! needs no request, except with `--user`.

use crate::node::{NodeFailure, NodeSession, ScriptAnswer};
use crate::plan::health::{Announcement, CheckOrigin, HealthChecks, RunningServices, UnprovenRuns};
use crate::plan::node_memory::{ListState, NodeMakeup, NodeMemory};
use crate::plan::review::{evidence::PlanEvidence, list_obstacle_scripts};
use crate::plan::{NodePlan, Operation, is_access_unit, to_user_id};
use crate::run::HostRunner;
use crate::run::history::find_newer_work::find_newer_work;
use crate::run::history::machine_names::read_neighbours;
use crate::run::history::undone_changes::find_repeated_change;
use crate::run::node::journal::journal_records::estimate_room;
use crate::run::read::ask_obstacles::ask_obstacles;
use crate::run::read::further_packages::{add_ending_units, add_further_packages};
use crate::run::read::marked_drafts::compare_with_drafts;
use crate::run::read::new_user_rights::{find_accidental_groups, find_inherited_files};
use crate::run::read::packaged_defaults::mark_packaged_defaults;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::read_takeovers::read_takeovers;
use crate::run::read::unselected_listener::find_unselected_listeners;
use std::time::Duration;
use suil_base::core::shell;

const LIMIT: Duration = Duration::from_secs(30);

/// Adds to `plan` the answers that it shows, and returns the others.
pub(super) async fn collect_evidence(
    runner: &HostRunner,
    planned_node: &mut PlannedNode,
    plan: &mut NodePlan,
) -> Result<PlanEvidence, NodeFailure> {
    let HostRunner { context, options, .. } = runner;
    let mut evidence = PlanEvidence::default();
    if !plan.problems.is_empty() {
        return Ok(evidence);
    }

    if !plan.operations.is_empty() {
        (planned_node.bystanders, evidence.unknown_listeners) = find_unselected_listeners(runner, planned_node, plan);
    }
    evidence.lock_holder = planned_node.session.changed_by();
    evidence.missing_login_user = find_missing_login_user(planned_node).await?;
    evidence.stopped_firewalls = list_stopped_firewalls(&mut planned_node.session, plan).await?;

    if !options.only_reads_facts {
        plan.newer_work = find_newer_work(runner, planned_node, plan);
        plan.newer_work.repeated_change = find_repeated_change(runner, planned_node, plan).map(Box::new);
        if !plan.operations.is_empty() {
            evidence.neighbours = read_neighbours(planned_node).await?;
            evidence.drafts = compare_with_drafts(runner, planned_node, plan);
        }
        let scripts = list_obstacle_scripts(&planned_node.desired, &planned_node.facts, plan);
        evidence.obstacles = ask_obstacles(&mut planned_node.session, scripts).await?;
        evidence.accidental_groups = find_accidental_groups(&mut planned_node.session, plan).await?;
        evidence.inherited_files = find_inherited_files(&mut planned_node.session, &planned_node.desired, plan).await?;
        plan.takeovers = read_takeovers(planned_node, plan, context.vault.mask()).await?;
    }
    evidence.unknown_packages = add_further_packages(&mut planned_node.session, plan).await;
    mark_packaged_defaults(&mut planned_node.session, plan).await?;
    add_ending_units(&mut planned_node.session, plan).await?;
    if plan.changes_machine() && !options.only_reads_facts {
        plan.announcement = Some(build_announcement(runner, planned_node, plan).await?);
    }

    add_unproven_run(planned_node, plan);
    let PlannedNode { session, facts, desired, .. } = planned_node;
    let memory = NodeMemory::read(facts);
    plan.installs_role = is_first_installation(plan, &desired.makeup, &memory);
    plan.lacks_journal = session.target().undo.is_none() || memory.list_state == ListState::Unstorable;

    // A run without a question finds a full disk by itself.
    if !plan.lacks_journal && !plan.operations.is_empty() && !options.is_confirmed {
        let script = format!("journal_has_room {}\n", estimate_room(plan));
        let answer = session.run("checking the room for the journal", &script, options.operation_limit).await?;
        evidence.is_journal_full = answer.status != 0;
        plan.lacks_journal = evidence.is_journal_full;
    }
    Ok(evidence)
}

async fn build_announcement(
    runner: &HostRunner,
    PlannedNode { session, desired, .. }: &mut PlannedNode,
    plan: &NodePlan,
) -> Result<Announcement, NodeFailure> {
    let checks = HealthChecks(desired.list_health_checks(CheckOrigin::Declared, runner.context.vault.mask()));

    let mut services = RunningServices::default();
    if Announcement::needs_services(plan, &checks) {
        let output = session.run("listing the services", &RunningServices::build_script([]), LIMIT).await?;
        if let [ScriptAnswer::Services { listing }] = &output.answers[..] {
            services = RunningServices::parse(listing);
        }
    }
    Ok(Announcement::new(plan, desired, &checks, services))
}

async fn find_missing_login_user(planned_node: &mut PlannedNode) -> Result<Option<String>, NodeFailure> {
    let Some(user) = planned_node.session.usual_user().map(str::to_owned) else { return Ok(None) };
    let account = to_user_id(&user);
    if planned_node.desired.resources().any(|resource| resource.id() == account && resource.is_wanted()) {
        return Ok(None);
    }

    let script = format!("id -u {} >/dev/null 2>&1\n", shell::quote(&user));
    let answer = planned_node.session.run("looking for the login user", &script, LIMIT).await?;
    Ok((answer.status != 0).then_some(user))
}

async fn list_stopped_firewalls(session: &mut NodeSession, plan: &NodePlan) -> Result<Vec<String>, NodeFailure> {
    let mut stopped = Vec::new();
    for operation in &plan.operations {
        let Some(unit) = operation.find_firewall_enabled_without_start() else { continue };

        let script = format!("systemctl is-active -q -- {unit}\n");
        if session.run("checking whether the firewall runs", &script, LIMIT).await?.status != 0 {
            stopped.push(unit.to_owned());
        }
    }
    Ok(stopped)
}

/// A plan that also restarts or reloads one of the node's services could take that service down everywhere, so it is an ordinary change.
/// The firewall and sshd are excepted: a new role often needs them changed, and the access guard watches over them.
fn is_first_installation(plan: &NodePlan, makeup: &NodeMakeup, memory: &NodeMemory) -> bool {
    let touches_known_service = |operation: &Operation| {
        operation.change.service.as_ref().is_some_and(|service| !is_access_unit(&service.unit))
            && operation.resources.iter().any(|id| memory.managed.contains(id))
    };

    memory.has_unfinished_installation()
        || memory.lacks_role(makeup) && !plan.operations.iter().any(touches_known_service)
}

/// The review reports a record that cannot be read.
fn add_unproven_run(PlannedNode { desired, facts, .. }: &PlannedNode, plan: &mut NodePlan) {
    if let Some(Ok(unproven)) = desired.list_names().find_map(|name| UnprovenRuns::read(name, facts))
        && unproven.needs_checks()
    {
        plan.resumes_run = !unproven.is_tolerated;
        plan.unproven_run = Some(unproven.since);
    }
}
