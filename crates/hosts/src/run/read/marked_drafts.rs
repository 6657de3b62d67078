//! Compares a plan with the modules of its node that stay with Ansible. This needs no request and no secret.

use super::planned_node::PlannedNode;
use crate::plan::draft_overlap::{DraftOverlap, MarkedDraft};
use crate::plan::{NodePlan, Resource};
use crate::run::HostRunner;
use std::sync::Arc;

pub fn find_draft_overlaps(runner: &HostRunner, planned_node: &PlannedNode, plan: &NodePlan) -> Vec<DraftOverlap> {
    let HostRunner { context, options, .. } = runner;
    let PlannedNode { entry, desired, facts, .. } = planned_node;
    let is_left_out = |name: &&String| context.modules.stays_with_ansible(name) && !options.modules.contains(*name);

    let resources = Vec::from_iter(desired.resources());
    let mut overlaps = Vec::new();
    for module in entry.modules.iter().filter(is_left_out).filter_map(|name| context.modules.get(name)) {
        let folder = context.workspace.library().get(module.name());
        let code = folder.and_then(|folder| folder.read("code/main.star").ok().flatten());

        // Most drafts are unfinished, so an error of theirs must not stop the other modules.
        let declared = context.modules.declare_without_secrets(entry, module, &desired.ssh_user).ok();
        let in_edition = |resource: Arc<dyn Resource>| resource.in_edition(desired.edition, false).unwrap_or(resource);
        let draft = MarkedDraft {
            name: module.name().to_owned(),
            resources: declared.map(|resources| resources.into_iter().map(in_edition).collect()),
            code: code.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default(),
        };
        overlaps.extend(draft.find_overlaps(plan, &resources, facts));
    }
    overlaps
}
