//! The plan of a `suil run` that changes its nodes. Its steps are operations, so they run as those of an apply: in
//! batches, under the lock of each node, and with a record.

use super::excluded_updates::list_excluded_updates;
use crate::catalogue::NodeEntry;
use crate::node::{NodeFailure, NodeSession, UserScript};
use crate::plan::review::{Concern, PlanReview, evidence::NodeEvidence};
use crate::plan::{
    ActionCode, CollectedFacts, CommandGuard, DesiredState, Facts, MachineRestart, NodePlan, Operation,
    OperationAction, OperationVerb, ResourceChange,
};
use crate::rules::{Consents, Rule};
use crate::run::HostRunner;
use crate::run::node::lock::read_hold;
use crate::run::planning::waiting_node::WaitingNode;
use crate::run::read::planned_node::PlannedNode;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{PlainValue, Problem, clock};

/// The steps on each node, in this order.
#[derive(Clone, Debug, Default)]
pub struct CommandSteps {
    /// The user's script, with its title.
    pub script: Option<(String, UserScript)>,
    /// Install all updates.
    pub updates: bool,
    /// Restart the machine if its system requires that.
    pub reboot: bool,
    /// Restart the services that still run replaced code.
    pub restart_services: bool,
}

/// How long a machine may take until it can be used again.
const RESTART_LIMIT: Duration = Duration::from_secs(600);

impl CommandSteps {
    /// The operations belong to no module, and the name of their resource is only a kind.
    fn to_operations(&self, excluded_updates: Vec<String>) -> Vec<Operation> {
        let step = |kind: &str, title: &str, change: ResourceChange| Operation {
            resources: vec![kind.into()],
            change: ResourceChange { verb: OperationVerb::Run, title: title.to_owned(), ..change },
            ..Operation::default()
        };
        let run = |action| ResourceChange { action, ..ResourceChange::default() };
        let script = self.script.iter();
        let script = script
            .map(|(title, script)| step("script", title, run(OperationAction::script(script.to_operation_script()))));
        // An update of sshd or of its libraries can end all logins.
        let updates =
            ResourceChange { guards_access: true, ..run(ActionCode::PackageUpdates(excluded_updates).into()) };
        let updates = self.updates.then(|| step("updates", "install all updates", updates));
        let reboot = ResourceChange {
            restart: Some(MachineRestart { timeout: RESTART_LIMIT, test: None }),
            guard: Some(CommandGuard::only_if_restart_is_required()),
            ..run(OperationAction::script("restart_machine\n"))
        };
        let reboot = self.reboot.then(|| step("reboot", "restart the machine if its system requires that", reboot));

        // This comes last, because a reboot renews all services.
        let services = if self.restart_services {
            let restart = ResourceChange { guards_access: true, ..run(ActionCode::OutdatedServices.into()) };
            Some(step("services", "restart the services that run replaced code", restart))
        } else {
            let report = run(OperationAction::script("report_outdated_services\n"));
            self.updates.then(|| step("services", "list the services that run replaced code", report))
        };

        let steps = script.chain(updates).chain(reboot).chain(services).enumerate();
        steps.map(|(n, operation)| Operation { id: n + 1, ..operation }).collect()
    }
}

/// Waits for the package tools of earlier runs, and calls `plan` for a node that has no modules in this run. `entries` are sorted
/// by name. The outer error is a failure of the session, and the inner error is a problem of the plan.
pub(crate) async fn plan_session<F: Future<Output = Result<(PlannedNode, NodePlan), Problem>>>(
    runner: HostRunner,
    mut session: NodeSession,
    entries: Arc<[NodeEntry]>,
    plan: impl FnOnce(HostRunner, PlannedNode) -> F,
) -> Result<Result<(WaitingNode, NodePlan), Problem>, NodeFailure> {
    runner.wait_for_earlier_run(&mut session).await?;
    let node = session.node().to_owned();
    let reports = session.take_finished_work();

    let planning = async move {
        let entry = entries.get(entries.partition_point(|entry| *entry.name < *node));
        let entry = entry.ok_or_else(|| Problem::new(format!("node `{node}` has no data")))?;
        let (planned, plan) = plan(runner.clone(), build_planned_node(session, entry)).await?;

        let concerns = reports.into_iter().map(|report| Concern::new(Rule::OtherRun, report));
        let concerns = concerns.chain(plan.review.into_concerns()).collect();
        let review = PlanReview::new(&Consents::default(), concerns);
        let plan = NodePlan { node, review, ..plan };
        Ok((WaitingNode::new(&runner, planned, &plan, &Default::default()).await, plan))
    };
    Ok(planning.await)
}

pub(crate) async fn plan_steps(
    runner: HostRunner,
    mut planned: PlannedNode,
    steps: CommandSteps,
) -> Result<(PlannedNode, NodePlan), Problem> {
    let workspace = &runner.context.workspace;
    let mut plan =
        NodePlan { respects_holds: steps.updates || steps.reboot || steps.restart_services, ..NodePlan::default() };
    if plan.respects_holds {
        plan.hold = read_hold(&mut planned.session).await?.map(Box::new);
    }

    let excluded = if steps.updates { list_excluded_updates(workspace, &planned.node)? } else { Vec::new() };
    plan.operations = steps.to_operations(excluded);
    Ok((planned, plan))
}

/// A node without a desired state, so that no facts are read or recorded.
fn build_planned_node(session: NodeSession, entry: &NodeEntry) -> PlannedNode {
    let node = session.node().to_owned();
    let desired = DesiredState { node: node.clone(), ssh_user: session.user().to_owned(), ..DesiredState::default() };
    PlannedNode {
        node,
        session,
        desired,
        facts: Facts::default(),
        collected: CollectedFacts::new(),
        recorded: BTreeMap::new(),
        entry: entry.clone(),
        evidence: NodeEvidence::default(),
        bystanders: Vec::new(),
        probe: PlainValue::Null,
        read_at: Some(clock::instant()),
        undo: None,
        planned_from: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_comes_after_the_updates_and_only_where_it_is_required() {
        let steps = CommandSteps { updates: true, reboot: true, ..CommandSteps::default() };
        let operations = steps.to_operations(Vec::new());
        let brief: Vec<(usize, String, bool)> =
            operations.iter().map(|one| (one.id, one.resource(), one.change.guard.is_some())).collect();
        assert_eq!(
            brief,
            [(1, "updates".to_owned(), false), (2, "reboot".to_owned(), true), (3, "services".to_owned(), false)]
        );
        assert!(operations[0].change.action.changes_packages(), "a lost connection does not end it");
        assert!(operations[1].change.restart.is_some());
    }
}
