//! Asks a node which services the changed files of its plan belong to.

use super::find_leftovers::read_missing_facts;
use crate::node::NodeSession;
use crate::plan::implied_triggers::{ImpliedTriggers, MissedChanges, TriggerSearch, is_service, may_concern_services};
use crate::plan::{DesiredState, ModuleFilter, NodePlan, Resource, ServiceFiles};
use crate::run::HostRunner;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::unplanned_node::UnplannedNode;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::Problem;

const LIMIT: Duration = Duration::from_secs(120);

pub(crate) async fn find_implied_triggers(
    runner: &HostRunner,
    planned_node: &mut PlannedNode,
    plan: &NodePlan,
) -> Result<ImpliedTriggers, UnplannedNode> {
    let mut unselected = Vec::new();
    if !runner.options.modules.is_empty() && may_concern_services(plan) {
        unselected = list_unselected_services(runner, planned_node);
    }

    let PlannedNode { session, desired, facts, .. } = planned_node;
    let missed = MissedChanges::new(desired, plan, facts);
    let requests = unselected.iter().flat_map(|service| service.requests()).chain(missed.requests());
    read_missing_facts(session, facts, requests.collect()).await?;

    let search = TriggerSearch::new(desired, &unselected, plan, facts);
    let files = match search.build_script() {
        Some(script) => read_service_files(session, &script).await?,
        None => ServiceFiles::default(),
    };
    let mut implied = search.finish(&files);

    if let Some(script) = missed.build_script(facts) {
        missed.add_to(&mut implied, &read_service_files(session, &script).await?, facts);
    }
    Ok(implied)
}

/// A module with a mistake in its data does not stop a run of other modules, so its services are left out.
fn list_unselected_services(runner: &HostRunner, planned_node: &PlannedNode) -> Vec<Arc<dyn Resource>> {
    let (context, PlannedNode { entry, desired, .. }) = (&runner.context, planned_node);
    let is_unselected =
        |name: &&String| !runner.options.modules.contains(*name) && !context.modules.stays_with_ansible(name);

    // This reads no secret, so a module without services never makes a store ask for its password.
    let may_have_service = |name: &&String| {
        context.modules.may_declare(entry, name, &desired.ssh_user, |all| all.iter().any(|one| is_service(&**one)))
    };

    let mut services = Vec::new();
    for name in entry.modules.iter().filter(is_unselected).filter(may_have_service) {
        let only = ModuleFilter::from([name.clone()]);
        if let Ok(state) = DesiredState::evaluate(entry, &context.modules, &context.vault, &desired.ssh_user, &only) {
            services.extend(state.resources().filter(|resource| is_service(&***resource)).cloned());
        }
    }
    services
}

pub(super) async fn read_service_files(session: &mut NodeSession, script: &str) -> Result<ServiceFiles, UnplannedNode> {
    let output = session.list_names("asking whose files change", script, LIMIT).await?;
    if output.status != 0 {
        let what = format!("node `{}`: cannot tell which services read the changed files", session.target().node);
        return Err(Problem::new(what).note(format!("the node reported: {}", output.stderr.trim())).into());
    }
    Ok(ServiceFiles::parse(&output.stdout))
}
