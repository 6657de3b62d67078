//! Warns if a run starts a scheduled job of `apps` on one node, and leaves out nodes that may have run it until now.

use crate::catalogue::{NodeEntry, NodeSelection, Workspace, select_node_names};
use crate::plan::{NodePlan, Operation, OperationVerb, ResourceId};
use suil_base::core::{Problem, Problems, Result};

pub(super) fn warn_of_moved_jobs(
    workspace: &Workspace,
    entries: &[NodeEntry],
    plans: &[NodePlan],
    is_in_run: impl Fn(&str) -> bool,
) -> Result<Problems> {
    let mut warnings = Problems::new();
    for entry in entries {
        for job in entry.list_own_jobs().filter(|job| starts_job(plans, entry, job)) {
            let node_file = workspace.node_file(&entry.name)?;
            for role in workspace.list_job_roles(&node_file) {
                let nodes = select_node_names(workspace, &NodeSelection::role(role))?;
                let is_peer =
                    |node: &&String| workspace.find_environment(node).as_deref() == entry.environment.as_deref();
                if nodes.iter().filter(is_peer).all(|node| is_in_run(node)) {
                    continue;
                }

                let what = format!("the job `{job}` starts on `{}`, and may still run on another node", entry.name);
                let group = workspace.environments().zip(entry.environment.as_ref());
                let condition =
                    group.map(|(setting, name)| format!(" --where {}={name}", setting.group)).unwrap_or_default();
                warnings.push(
                    Problem::warning(what).help(format!("`suil apply --role {role}{condition}` removes it there")),
                );
            }
        }
    }
    Ok(warnings)
}

fn starts_job(plans: &[NodePlan], entry: &NodeEntry, job: &str) -> bool {
    let timer = ResourceId::new("timer", &job.replace('/', "-"));
    let creates_timer =
        |operation: &Operation| operation.change.verb == OperationVerb::Create && operation.resources.contains(&timer);
    plans.iter().filter(|plan| *plan.node == *entry.name).flat_map(|plan| &plan.operations).any(creates_timer)
}
