//! Tests suil's own access after operations that could cut it. The state that they change is saved on the node first, and a second
//! login proves the access. If the connection is lost as well, the node restores the state by itself.

use super::next_boot::{self, AdmittedUser};
use crate::node::{AccessBackup, NodeFailure, NodeFailureReason};
use crate::plan::{ModuleState, NodePlan, Operation, OperationVerb, Reach, ResourceId};
use crate::run::node::NodeRun;
use crate::run::node::finding::{AccessCause, AccessLoss, Finding};
use crate::run::node::perform::{node_progress::NodeProgress, open_steps::OpenSteps, operation_end::OperationEnd};
use crate::run::node::scope::service_rollback;
use crate::run::node::scope::unapplied_changes::{UnappliedChanges, applies};
use crate::run::read::planned_node::PlannedNode;
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::{Problem, clock};

/// Saves the state that the operation could change. If the session ends before the access was proven, the node restores
/// it by itself, since a lost connection cannot request that.
pub async fn back_up_access(node_run: &mut NodeRun<'_>, operation: &Operation) -> Result<(), NodeFailure> {
    node_run.planned_node.session.back_up_access(&build_access_backup(operation)).await?;
    node_run.state.ledger.guard([operation.id]);
    next_boot::record_login(node_run.planned_node).await
}

/// True for an operation that runs programs of the node. They may change the firewall or the routes without any sign in
/// the plan: a unit `rules.service`, or a command that calls a script.
pub fn may_change_network(operation: &Operation) -> bool {
    let runs = |id: &ResourceId| matches!(id.footprint().reach, Reach::Unit(_) | Reach::Program);
    operation.change.service.is_some() || operation.resources.iter().any(runs)
}

/// The state that the operation could change and that affects the access.
fn build_access_backup(operation: &Operation) -> AccessBackup {
    let change = &operation.change;
    let beside = change.action.uploads.iter().filter_map(|upload| upload.beside.clone());
    let paths = beside.chain(change.undo.list_paths().map(str::to_owned)).collect();
    let mut backup = AccessBackup { operation: operation.id, paths, ..AccessBackup::default() };
    for footprint in operation.resources.iter().map(ResourceId::footprint) {
        backup.paths.extend(footprint.paths);
        match footprint.reach {
            Reach::Paths | Reach::Keys(_) => {}
            Reach::Accounts => backup.accounts = true,
            Reach::Unit(_) => backup.net = true,
            Reach::Node | Reach::Program => (backup.net, backup.accounts) = (true, true),
        }
    }
    backup
}

/// Tests the access after an operation that could cut it, whether that has succeeded or not: a daemon that no longer starts also
/// cuts the access. The same applies if a service or a command has changed the network.
pub async fn check_ended_steps(
    node_run: &mut NodeRun<'_>,
    progress: &NodeProgress<'_>,
    open: &OpenSteps<'_>,
) -> Option<Finding> {
    if !open.has_run_on_node {
        return None;
    }

    if let Some(end) = open.ends.iter().find(|end| end.operation.change.guards_access)
        && let Err(loss) = prove_access(node_run, end.operation, end.has_failed()).await
    {
        return Some(Finding::LostAccess(loss));
    }

    let is_halted_by_watch = open.is_halted && node_run.planned_node.session.guarded;
    if !is_halted_by_watch && !open.ends.iter().any(|end| node_run.watches_network(end.operation)) {
        return None;
    }
    match node_run.planned_node.session.end_network_watches().await {
        Ok(ids) => check_changed_network(node_run, &ids, open).await.map(Finding::LostAccess),
        Err(failure) => Some(node_run.describe_node_failure(open.ends.last()?.operation, failure, progress)),
    }
}

/// `ids` are the operations during which the network has changed.
async fn check_changed_network(node_run: &mut NodeRun<'_>, ids: &[usize], open: &OpenSteps<'_>) -> Option<AccessLoss> {
    let plan = node_run.plan;
    let watched: Vec<&Operation> = ids.iter().filter_map(|id| plan.find_operation(*id)).collect();
    node_run.state.ledger.guard(service_rollback::find_rollback_steps(&watched, plan, &BTreeSet::new()));

    let mut suspects: Vec<usize> = open.ends.iter().map(|end| end.operation.id).filter(|id| ids.contains(id)).collect();
    let last = plan.find_operation(suspects.pop()?)?;
    let has_failed = open.ends.iter().any(OperationEnd::has_failed);

    let mut loss = prove_access(node_run, last, has_failed).await.err()?;
    loss.other_suspects.extend(suspects);
    Some(loss)
}

/// Logs in a second time. The guard ends after the last operation that could cut the access was proven, so that a connection that
/// is lost in a later one does not undo good changes. After a failed operation, it stays until the run ends.
async fn prove_access(node_run: &mut NodeRun<'_>, operation: &Operation, has_failed: bool) -> Result<(), AccessLoss> {
    let plan = node_run.plan;
    let later = plan.operations.iter().skip(operation.id);

    // A restart of the machine ends the session, which would undo proven changes.
    let stays_armed = has_failed
        || later.take_while(|later| later.change.restart.is_none()).any(|later| later.change.guards_access)
        || UnappliedChanges::find(plan, operation.id + 1, &[]).is_some();
    let is_unapplied = UnappliedChanges::find(plan, operation.id + usize::from(!has_failed), &[]).is_some();

    if !has_failed && shares_next_test(operation, plan) {
        let postponed = node_run.planned_node.session.postpone_proof().await;
        postponed.map_err(|failure| describe_loss(node_run, operation, &failure))?;
        node_run.untested.push(operation.id);
        return Ok(());
    }

    let planned_node = &mut *node_run.planned_node;
    let proof = async {
        // While the run hands the access over to another user, no login can be expected to work.
        let is_in_transition = match next_boot::choose_login(planned_node).await? {
            AdmittedUser::Own => false,
            AdmittedUser::Usual => is_unapplied,
            AdmittedUser::Neither => true,
        };
        if is_in_transition && stays_armed {
            return planned_node.session.postpone_proof().await;
        }

        let unit = operation.change.service.as_ref().map(|service| service.unit.as_str());
        if !has_failed && matches!(unit, Some("ssh.service" | "sshd.service")) {
            next_boot::check_reloaded_files(planned_node).await?;
        }
        retry_login(planned_node, RELOAD, unit.is_some() || operation.change.verb == OperationVerb::Run).await
    };
    proof.await.map_err(|failure| describe_loss(node_run, operation, &failure))?;
    node_run.untested.clear();
    if stays_armed {
        return Ok(());
    }

    match next_boot::check_login(node_run.planned_node).await {
        Ok(()) => disarm_guard(node_run, operation).await,
        // A later operation may still add the user to a group, or enable another unit: see `end_open_guard`.
        Err(failure) if failure.reason == NodeFailureReason::Local && operation.id < plan.operations.len() => Ok(()),
        Err(failure) => Err(describe_loss(node_run, operation, &failure)),
    }
}

/// True if the test of the next guarded operation also proves this one: only files, accounts and keys change in between. A service
/// or a command puts changes in force, so it always has a test of its own.
fn shares_next_test(operation: &Operation, plan: &NodePlan) -> bool {
    let is_quick = |later: &&Operation| {
        let is_plain =
            |id: &ResourceId| matches!(id.footprint().reach, Reach::Paths | Reach::Accounts | Reach::Keys(_));
        !later.change.guards_access && later.change.service.is_none() && later.resources.iter().all(is_plain)
    };
    let next = plan.operations.iter().skip(operation.id).find(|later| !is_quick(later));

    let puts_in_force = operation.change.service.is_some() || operation.change.verb == OperationVerb::Run;
    !puts_in_force && next.is_some_and(|next| next.change.guards_access && next.change.restart.is_none())
}

/// Ends a guard that is still armed, because the run ends or the machine restarts.
pub async fn end_open_guard(node_run: &mut NodeRun<'_>) -> Result<(), AccessLoss> {
    let Some(operation) = node_run.state.find_last_guarded() else { return Ok(()) };

    let mut checked = next_boot::check_login(node_run.planned_node).await;
    if checked.is_ok() && node_run.planned_node.session.is_proof_due {
        checked = retry_access_proof(node_run.planned_node, RELOAD).await;
    }
    checked.map_err(|failure| describe_loss(node_run, operation, &failure))?;

    disarm_guard(node_run, operation).await
}

/// Ends the guard after a login has worked, unless sshd or sudo refuse their new files.
async fn disarm_guard(node_run: &mut NodeRun<'_>, operation: &Operation) -> Result<(), AccessLoss> {
    if let Err(failure) = node_run.planned_node.session.check_next_start().await {
        let mut loss = describe_loss(node_run, operation, &failure);
        if loss.cause == AccessCause::NextStart && node_run.planned_node.session.can_sshd_start().await {
            loss.cause = AccessCause::Sudo;
        }
        return Err(loss);
    }

    let disarmed = node_run.planned_node.session.disarm_rollback().await;
    disarmed.map_err(|failure| describe_loss(node_run, operation, &failure))?;
    node_run.state.ledger.end_guard();
    Ok(())
}

/// The loss, at the line of the data that the node's message or the operation names.
pub fn describe_loss(node_run: &NodeRun<'_>, operation: &Operation, failure: &NodeFailure) -> AccessLoss {
    let loss = AccessLoss::new(operation, failure);
    let message = Problem { place: operation.place, ..Problem::default() }.note(&loss.evidence);
    let name = operation.resources.first().map(|id| id.name().split(": ").next().unwrap_or_default());

    let find_place = |module: &ModuleState| {
        module.config.find_named_place(&message).or_else(|| module.config.find_cause(operation.place, name?))
    };
    let module = node_run.planned_node.desired.parts.iter().find(|module| module.name == operation.module);
    let place = module.map_or(operation.place, find_place);

    // The files that a service has read are a part of its own change.
    let is_other = |id: &usize| {
        *id != operation.id && node_run.plan.find_operation(*id).is_some_and(|other| !applies(operation, other))
    };
    AccessLoss { place, other_suspects: node_run.untested.iter().copied().filter(is_other).collect(), ..loss }
}

pub async fn retry_access_proof(planned_node: &mut PlannedNode, limit: Duration) -> Result<(), NodeFailure> {
    next_boot::choose_login(planned_node).await?;
    retry_login(planned_node, limit, true).await
}

/// A daemon refuses connections for a moment while it reloads. That does not count as lost access. A refused login
/// is repeated only if a daemon `may_be_starting`.
async fn retry_login(
    planned_node: &mut PlannedNode,
    limit: Duration,
    may_be_starting: bool,
) -> Result<(), NodeFailure> {
    let mut refused_logins = u32::from(!may_be_starting);
    let begun = clock::instant();
    loop {
        match planned_node.session.prove_access().await {
            Err(failure) if is_worth_another_try(failure.reason, &mut refused_logins) && begun.elapsed() < limit => {
                tokio::time::sleep(PAUSE).await;
            }
            proven => return proven,
        }
    }
}

/// A refused login is repeated only once: fail2ban and similar programs count them, and would lock suil out for good.
fn is_worth_another_try(reason: NodeFailureReason, refused_logins: &mut u32) -> bool {
    match reason {
        NodeFailureReason::Lost => false,
        NodeFailureReason::Login | NodeFailureReason::Sudo => {
            *refused_logins += 1;
            *refused_logins < 2
        }
        _ => true,
    }
}

const RELOAD: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(500);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_is_tried_twice_at_most() {
        let mut refused = 0;
        let tries = [
            NodeFailureReason::Unreachable,
            NodeFailureReason::Login,
            NodeFailureReason::Busy,
            NodeFailureReason::Login,
        ];
        assert_eq!(tries.map(|reason| is_worth_another_try(reason, &mut refused)), [true, true, true, false]);
        assert!(!is_worth_another_try(NodeFailureReason::Lost, &mut 0));
    }

    fn operation(resource: &str) -> Operation {
        Operation { id: 1, resources: vec![resource.into()], ..Operation::default() }
    }

    #[test]
    fn what_is_kept_is_what_the_resource_could_change() {
        let keep = |resource| build_access_backup(&operation(resource));
        assert_eq!(keep("file /etc/ssh/sshd_config").paths, ["/etc/ssh/sshd_config"]);
        assert_eq!(keep("file /etc/ssh/sshd_config.d/a, b").paths, ["/etc/ssh/sshd_config.d/a, b"]);
        assert_eq!(keep("line /etc/sudoers: deploy").paths, ["/etc/sudoers"]);
        assert!(keep("user deploy").accounts && !keep("user deploy").net);
        assert!(keep("service nftables").net);
        assert!(keep("command rules").net && keep("deploy").accounts);
    }

    #[test]
    fn programs_of_the_node_may_change_its_network_and_files_do_not() {
        for (resource, may) in [
            ("service rules", true),
            ("command load the rules", true),
            ("file /etc/rules", false),
            ("package docker", false),
        ] {
            assert_eq!(may_change_network(&operation(resource)), may, "{resource}");
        }
    }
}
