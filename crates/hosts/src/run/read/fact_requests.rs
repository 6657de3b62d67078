//! Builds the fact requests and collector jobs of a run, and reads facts again after operations.

use super::planned_node::PlannedNode;
use crate::node::{CollectorJob, NodeFacts};
use crate::plan::node_memory::{NodeHold, request_managed_list, request_pending_triggers, request_unproven_runs};
use crate::plan::undo::JournalListing;
use crate::plan::{CollectorKind, DesiredState, FactRequest, ModuleState, NodePlan, secret_content};
use crate::run::{HostRunner, layer_runner};
use suil_base::core::Problems;

/// The modules' own collectors, each with the public config as its input.
pub fn build_collector_jobs<'a>(parts: impl IntoIterator<Item = &'a ModuleState>) -> Vec<CollectorJob> {
    let with_collector =
        parts.into_iter().filter_map(|module_state| Some((module_state, module_state.collector.as_ref()?)));
    let with_collector = with_collector.filter(|(_, collector)| collector.language != CollectorKind::Layers);
    with_collector
        .map(|(module_state, collector)| CollectorJob {
            module: module_state.name.clone(),
            file: collector.path.rsplit('/').next().unwrap_or_default().to_owned(),
            text: String::from_utf8_lossy(&collector.text).into_owned(),
            config: module_state.config.public.clone(),
        })
        .collect()
}

/// The requests for the node as a whole: the facts of its resources, its pending triggers and hold, the list of managed
/// resources, the runs in its journal, and what they have left unproven.
pub fn build_fact_requests(desired: &DesiredState) -> Vec<FactRequest> {
    let mut requests = desired.requests();
    requests.extend([request_pending_triggers(), NodeHold::request()]);
    requests.extend(desired.list_names().flat_map(request_history));
    requests
}

/// The requests for all that a machine stores under one name.
pub(crate) fn request_history(node: &str) -> [FactRequest; 3] {
    [request_managed_list(node), JournalListing::request(node), request_unproven_runs(node)]
}

/// Adds to the facts what only the catalogue knows. If it has no login user, the session's is used.
pub fn add_catalogue_facts(mut survey: NodeFacts, desired: &DesiredState) -> NodeFacts {
    survey.facts.family = desired.family.clone().unwrap_or_default();
    survey.facts.environment.clone_from(&desired.environment);
    if !desired.ssh_user.is_empty() {
        survey.facts.ssh_user = desired.ssh_user.clone();
    }
    survey
}

/// Reads the facts of the modules with operations again, and updates those of the node.
pub async fn refresh_facts(
    runner: &HostRunner,
    plan: &NodePlan,
    planned_node: &mut PlannedNode,
) -> Result<(), Problems> {
    let changed = planned_node.desired.list_modules_to_check(plan);
    let mut requests = planned_node.desired.requests_for(&changed);
    if !planned_node.probe.is_null() {
        requests.push(super::fresh_facts::request_description());
    }
    let is_read_again =
        |part: &&ModuleState| changed.contains(&part.name) || runner.context.needs_facts_of(&planned_node.node, part);
    let collectors = build_collector_jobs(planned_node.desired.parts.iter().filter(is_read_again));
    let survey = planned_node
        .session
        .read_facts(&requests, &collectors)
        .await
        .map_err(|failure| Problems::from(*failure.problem))?;
    for (request, answer) in survey.facts.iter() {
        planned_node.facts.insert(request.clone(), answer.clone());
    }
    secret_content::cover_found(&planned_node.facts);
    planned_node.collected.extend(survey.collected);
    let parts = planned_node.desired.parts.iter().filter(|module_state| changed.contains(&module_state.name));
    let layers = layer_runner::find_layer_modules(parts);
    let read = layer_runner::read_layers(runner, &planned_node.entry, layers).await?;
    planned_node.collected.extend(read);
    Ok(())
}
