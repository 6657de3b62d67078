//! Asks a node which services the changed files of its plan belong to.

use crate::node::NodeSession;
use crate::plan::implied_triggers::{ImpliedTriggers, TriggerSearch};
use crate::plan::{NodePlan, ServiceFiles};
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::unplanned_node::UnplannedNode;
use std::time::Duration;
use suil_base::core::Problem;

const LIMIT: Duration = Duration::from_secs(120);

pub(crate) async fn find_implied_triggers(
    PlannedNode { session, desired, facts, .. }: &mut PlannedNode,
    plan: &NodePlan,
) -> Result<ImpliedTriggers, UnplannedNode> {
    let search = TriggerSearch::new(desired, plan, facts);
    let files = match search.build_script() {
        Some(script) => read_service_files(session, &script).await?,
        None => ServiceFiles::default(),
    };
    Ok(search.finish(&files))
}

pub(super) async fn read_service_files(session: &mut NodeSession, script: &str) -> Result<ServiceFiles, UnplannedNode> {
    let output = session.list_names("asking whose files change", script, LIMIT).await?;
    if output.status != 0 {
        let what = format!("node `{}`: cannot tell which services read the changed files", session.target().node);
        return Err(Problem::new(what).note(format!("the node reported: {}", output.stderr.trim())).into());
    }
    Ok(ServiceFiles::parse(&output.stdout))
}
