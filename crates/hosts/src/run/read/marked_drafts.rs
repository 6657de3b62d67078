//! Compares a plan with the modules of its node that stay with Ansible. This needs no request and no secret.

use super::planned_node::PlannedNode;
use crate::plan::draft_overlap::MarkedDraft;
use crate::plan::foreign_state::find_foreign_states;
use crate::plan::review::evidence::DraftEvidence;
use crate::plan::{NodePlan, Resource};
use crate::run::HostRunner;
use std::sync::Arc;

pub fn compare_with_drafts(runner: &HostRunner, planned_node: &PlannedNode, plan: &NodePlan) -> DraftEvidence {
    let drafts = read_marked_drafts(runner, planned_node);
    if drafts.is_empty() {
        return DraftEvidence::default();
    }

    let (resources, facts) = (Vec::from_iter(planned_node.desired.resources()), &planned_node.facts);
    let overlaps = Vec::from_iter(drafts.iter().flat_map(|draft| draft.find_overlaps(plan, &resources, facts)));

    // An unfinished task may have made any state. A role may also have got a new task since its import.
    let has_unknown_tasks = drafts.iter().any(MarkedDraft::is_unfinished);
    let mut foreign_states = find_foreign_states(plan, &resources, facts);
    foreign_states.retain(|state| {
        (state.is_drift || has_unknown_tasks) && overlaps.iter().all(|overlap| overlap.resource != state.resource)
    });

    DraftEvidence { overlaps, foreign_states, is_protected: runner.context.workspace.protects_drafts() }
}

fn read_marked_drafts(runner: &HostRunner, PlannedNode { entry, desired, .. }: &PlannedNode) -> Vec<MarkedDraft> {
    let HostRunner { context, options, .. } = runner;
    let is_left_out = |name: &&String| context.modules.stays_with_ansible(name) && !options.modules.contains(*name);
    let spare_access = |resource: Arc<dyn Resource>| resource.spare_existing_access().unwrap_or(resource);

    let mut drafts = Vec::new();
    for module in entry.modules.iter().filter(is_left_out).filter_map(|name| context.modules.get(name)) {
        let folder = context.workspace.library().get(module.name());
        let code = folder.and_then(|folder| folder.read("code/main.star").ok().flatten());

        // Most drafts are unfinished, so an error of theirs must not stop the other modules.
        let declared = context.modules.declare_without_secrets(entry, module, &desired.ssh_user).ok();
        drafts.push(MarkedDraft {
            name: module.name().to_owned(),
            resources: declared.map(|resources| resources.into_iter().map(spare_access).collect()),
            code: code.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default(),
        });
    }
    drafts
}
