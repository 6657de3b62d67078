//! Adds to the facts of a node which commits the branches and tags of its checkouts mean.

use crate::plan::{DesiredState, FactAnswer, Facts, Fields, REMOTE_REVISION_FACT, RemoteRefs, RemoteRevision};
use crate::run::HostRunner;

/// Asks the repositories. A repository that cannot be read is an unknown fact.
pub async fn add_remote_revisions(runner: &HostRunner, desired: &DesiredState, facts: &mut Facts) {
    for remote in desired.resources().filter_map(|resource| RemoteRevision::of_resource(&**resource)) {
        let answer = match runner.context.revisions.list_refs(&remote).await {
            Ok(refs) => FactAnswer::Known(RemoteRefs { refs: refs.to_string() }.to_fields()),
            Err(words) => FactAnswer::Unknown(words),
        };
        facts.insert(remote.request(), answer);
    }
}

/// Copies the answers of the plan, so that a run checks out the commits that the plan named.
pub fn keep_remote_revisions(planned: &Facts, facts: &mut Facts) {
    for (request, answer) in planned.iter().filter(|(request, _)| request.kind == REMOTE_REVISION_FACT) {
        facts.insert(request.clone(), answer.clone());
    }
}
