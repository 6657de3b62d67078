//! Chooses the witnesses of each node that changes, and finds out whether a witness has changes of its own.

use super::planned_run::PlannedRun;
use super::read_node::read_node;
use crate::catalogue::{Catalogue, ChosenWitness, NodeDependents, NodeEntry, NodeSelection};
use crate::plan::{Operation, Plan, find_health_settings};
use crate::run::{HostRunContext, HostRunOptions, HostRunner, prepare_usable_nodes};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::Result;

/// The sessions of a batch's witnesses stay open together.
const MOST_IN_BATCH: usize = 18;

impl PlannedRun {
    /// Indexes all nodes of the workspace. Returns `None` if no machine changes, or if there is no other node.
    pub fn index_dependents(&self, context: &HostRunContext) -> Result<Option<NodeDependents>> {
        if list_changing_machines(&self.plan).is_empty() || context.workspace.node_names().nth(1).is_none() {
            return Ok(None);
        }

        // Stored facts are enough here, and the run must not take the lookups of other nodes for its own.
        let workspace = context.workspace.with_unread_facts()?;
        Ok(Some(NodeDependents::new(&workspace, Catalogue::build_for_dependents(&workspace)?)))
    }

    /// Sets the witnesses in the plans. The nodes of a batch share them if they have the same roles and groups.
    pub fn choose_witnesses(
        &mut self,
        context: &HostRunContext,
        options: &HostRunOptions,
        dependents: &NodeDependents,
        excluded: &BTreeSet<String>,
    ) {
        let changing = list_changing_machines(&self.plan);
        let is_eligible =
            |entry: &NodeEntry| !excluded.contains(&*entry.name) && self.may_be_witness(entry, context, options);

        let mut chosen: HashMap<String, Vec<ChosenWitness>> = HashMap::new();
        for batch in &self.plan.rollout.batches {
            let members: BTreeSet<&str> = batch.nodes().filter(|node| changing.contains(node)).collect();
            let mut alike: BTreeMap<_, Vec<&str>> = BTreeMap::new();
            for entry in members.iter().filter_map(|node| dependents.find_entry(node)) {
                alike.entry((&entry.roles, &entry.groups)).or_default().push(&entry.name);
            }

            let mut of_batch = BTreeSet::new();
            for ((roles, _), nodes) in alike {
                // A node that gets the same change at the same time checks itself.
                let is_twin = |entry: &NodeEntry| entry.roles == *roles && members.contains(&*entry.name);
                let mut witnesses = dependents.choose_witnesses(&nodes, |entry| !is_twin(entry) && is_eligible(entry));

                for witness in &witnesses {
                    if of_batch.len() < MOST_IN_BATCH {
                        of_batch.insert(witness.node.clone());
                    }
                }
                witnesses.retain(|witness| of_batch.contains(&witness.node));
                chosen.extend(nodes.iter().map(|node| ((*node).to_owned(), witnesses.clone())));
            }
        }

        let names: BTreeSet<&str> = chosen.values().flatten().map(|witness| witness.node.as_str()).collect();
        let entries = names.into_iter().filter_map(|node| dependents.find_entry(node));
        self.plan.unchecked_witnesses =
            entries.filter(|entry| !may_have_check(entry, context)).map(|entry| entry.name.to_string()).collect();

        for plan in &mut self.plan.nodes {
            plan.witnesses = chosen.remove(&plan.node).unwrap_or_default();
        }
    }

    pub(super) fn may_be_witness(&self, entry: &NodeEntry, context: &HostRunContext, options: &HostRunOptions) -> bool {
        let can_be_read = match self.find_node(&entry.name) {
            // The user of the data may not exist yet.
            Some(_) if options.login_user.is_some() => false,
            Some((planned, _)) => planned.is_ok() || !self.unreachable.contains(&*entry.name),
            None => true,
        };
        let runs_terraform = entry.modules.iter().any(|module| context.modules.list_layer_modules().contains(module));

        can_be_read && !runs_terraform && entry.may_be_witness()
    }
}

pub(super) fn list_changing_machines(plan: &Plan) -> BTreeSet<&str> {
    let plans = plan.nodes.iter().filter(|plan| plan.hold.is_none());
    plans.filter(|plan| plan.changes_machine() || plan.unproven_run.is_some()).map(|plan| plan.node.as_str()).collect()
}

/// Needs no key, since a plan should not decrypt the secrets of a node that is not selected.
fn may_have_check(entry: &NodeEntry, context: &HostRunContext) -> bool {
    let ssh_user = entry.find_deployment_text("ssh_user");
    let ssh_user = ssh_user.as_deref().unwrap_or("root");

    entry.modules.iter().filter_map(|name| context.modules.get(name)).any(|module| {
        let declared = context.modules.declare_without_secrets(entry, module, ssh_user);
        declared.map_or(true, |resources| resources.iter().any(|resource| find_health_settings(&**resource).is_some()))
    })
}

impl HostRunner {
    /// Plans a witness without changing it. Returns why its failure need not be the fault of the run.
    pub(crate) async fn find_excuse(&self, node: &str) -> Option<String> {
        const UNPLANNED: &str = "cannot be planned, so it may have changes pending";

        let selection = NodeSelection::names([node]);
        let prepare = move |HostRunner { context, options, .. }: &HostRunner| {
            let catalogue = Catalogue::build(&context.workspace, &selection).ok()?;
            prepare_usable_nodes(context, &catalogue, options, false).ok()?.0.pop()
        };
        let Ok(Some(prepared)) = self.compute(prepare).await else { return Some(UNPLANNED.to_owned()) };
        let Ok(planned) = Box::pin(read_node(self, prepared)).await else { return Some(UNPLANNED.to_owned()) };

        let plan = planned.plan(&self.options);
        let lock_holder = planned.session.changed_by();
        planned.session.close().await;

        // A service that has to be started may be the very damage.
        let is_change = |operation: &Operation| operation.change.service.is_none() || operation.is_pending;
        match lock_holder {
            Some(holder) => Some(format!("is locked by {holder}")),
            None if !plan.problems.is_empty() => Some(UNPLANNED.to_owned()),
            None => plan.operations.iter().any(is_change).then(|| "has changes pending, so apply it next".to_owned()),
        }
    }
}
