//! Says once that the machine of a deleted node is still set up. Plans and applies keep a [`MachineNote`] for each such machine.

use crate::catalogue::{Catalogue, NodeEntry, NodeSelection, Workspace, join_names};
use crate::plan::NodePlan;
use crate::run::planning::node_summary::NodeSummary;
use crate::run::record::{git_commit::read_commit, machine_note::MachineNote};
use crate::run::{HostRunContext, NodeOutcome, PlannedRun};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use suil_base::core::{Problem, Problems, shell};

/// Brings the notes up to date with a plan, and returns the warning about the nodes that were deleted since the last plan.
pub(super) fn warn_of_deleted_nodes(context: &HostRunContext, planned_run: &PlannedRun) -> Problems {
    let (workspace, root) = (&context.workspace, context.workspace.root());
    let mut deleted = MachineNote::list(root, |node| !workspace.has_node(node));

    // A colleague who has renamed a node has moved its history already, so the machine no longer knows the old name.
    let is_new_here =
        |summary: &&NodeSummary| summary.was_applied && MachineNote::read(root, &summary.entry.name).is_none();
    let applied_by_others = Vec::from_iter(planned_run.summaries().filter(|_| !deleted.is_empty()).filter(is_new_here));
    NoteUpdates::new(context, planned_run).store_planned();

    let earlier_names = planned_run.plan.nodes.iter().flat_map(|plan| &plan.earlier_names);
    for earlier in earlier_names.filter(|earlier| workspace.node_file_path(&earlier.name).is_ok()) {
        if !workspace.has_node(&earlier.name) {
            MachineNote::remove(root, &earlier.name);
        }
    }

    deleted.retain(|(node, note)| MachineNote::read(root, node).is_some() && !is_in_other_commits(context, node, note));
    let is_renamed = |(node, note): &mut (String, MachineNote)| {
        applied_by_others.iter().any(|summary| may_be_renamed(node, note, &summary.entry))
    };
    deleted.extract_if(.., is_renamed).for_each(|(node, _)| MachineNote::remove(root, &node));
    if deleted.is_empty() {
        return Problems::new();
    }

    // Only the machine can tell whether a new node is an old one, so the warning waits until that node is planned.
    let new_nodes = list_unplanned_new_nodes(workspace, planned_run);
    deleted.retain(|(node, note)| !new_nodes.iter().any(|entry| may_be_renamed(node, note, entry)));

    let names = Vec::from_iter(deleted.iter().map(|(node, _)| node.as_str()));
    names.iter().for_each(|node| MachineNote::remove(root, node));
    explain_deleted_nodes(&names).into_iter().collect()
}

/// What the plan of a round means for the notes of its nodes.
pub(super) struct NoteUpdates {
    root: PathBuf,
    by_node: BTreeMap<String, NoteUpdate>,
}

struct NoteUpdate {
    note: MachineNote,
    /// The state of the machine now. `None` if the plan does not tell.
    before: Option<MachineState>,
    /// Its state once the plan is applied.
    after: Option<MachineState>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum MachineState {
    Configured,
    /// Deleting the node needs no warning.
    Unremarkable,
}

impl NoteUpdates {
    pub(super) fn new(context: &HostRunContext, planned_run: &PlannedRun) -> NoteUpdates {
        let root = context.workspace.root().to_owned();
        let commit = read_commit(&root);
        let plans = BTreeMap::from_iter(planned_run.plan.nodes.iter().map(|plan| (plan.node.as_str(), plan)));

        let mut by_node = BTreeMap::new();
        for summary in planned_run.summaries() {
            let entry = &summary.entry;
            let Some(plan) = plans.get(&*entry.name) else { continue };

            let after = predict_state(context, summary, plan);
            let before = match after {
                _ if !summary.was_applied && plan.earlier_names.is_empty() => Some(MachineState::Unremarkable),
                Some(MachineState::Unremarkable) if !plan.operations.is_empty() => None,
                state => state,
            };

            let note = MachineNote {
                ssh_host: entry.find_deployment_text("ssh_host"),
                roles: entry.roles.to_plain_value(),
                commit: commit.clone(),
            };
            by_node.insert(entry.name.to_string(), NoteUpdate { note, before, after });
        }
        NoteUpdates { root, by_node }
    }

    fn store_planned(&self) {
        for (node, update) in &self.by_node {
            self.store(node, &update.note, update.before);
        }
    }

    pub(super) fn store_applied(&self, outcomes: &[(String, NodeOutcome)]) {
        for (node, outcome) in outcomes {
            let Some(update) = self.by_node.get(node).filter(|update| update.after != update.before) else { continue };
            let state = match outcome {
                NodeOutcome::Done { .. } | NodeOutcome::Nothing => update.after,
                // A part of a plan can configure a machine, but not empty it.
                NodeOutcome::Failed { performed: 1.., .. } | NodeOutcome::InDoubt { .. } => {
                    update.after.filter(|state| *state == MachineState::Configured)
                }
                _ => None,
            };
            self.store(node, &update.note, state);
        }
    }

    fn store(&self, node: &str, note: &MachineNote, state: Option<MachineState>) {
        match state {
            Some(MachineState::Configured) => note.write(&self.root, node),
            Some(MachineState::Unremarkable) => MachineNote::remove(&self.root, node),
            None => {}
        }
    }
}

/// `None` for a node without modules whose leftovers the plan does not remove.
fn predict_state(context: &HostRunContext, summary: &NodeSummary, plan: &NodePlan) -> Option<MachineState> {
    let entry = &summary.entry;

    // A server leaves the list of a cloud or of a stack when it is destroyed.
    if context.workspace.is_synced(&entry.name) {
        return Some(MachineState::Unremarkable);
    }
    if entry.modules.iter().any(|module| !context.modules.list_layer_modules().contains(module)) {
        return Some(MachineState::Configured);
    }

    let keeps_leftovers = summary.has_unsure_data || plan.leftovers.iter().any(|leftover| leftover.made);
    (!keeps_leftovers).then_some(MachineState::Unremarkable)
}

/// True if the node was not deleted, but was added by another branch or by a later commit.
fn is_in_other_commits(context: &HostRunContext, node: &str, note: &MachineNote) -> bool {
    let path = context.workspace.node_file_path(node).ok();
    path.zip(note.commit.as_ref()).is_some_and(|(path, commit)| context.checkout.precedes_file(&path, commit))
}

/// The nodes that have no note, and that this plan has not read.
fn list_unplanned_new_nodes(workspace: &Workspace, planned_run: &PlannedRun) -> Vec<NodeEntry> {
    let planned = BTreeSet::from_iter(planned_run.summaries().map(|summary| &*summary.entry.name));
    let is_new = |node: &&str| !planned.contains(node) && MachineNote::read(workspace.root(), node).is_none();

    let names = Vec::from_iter(workspace.node_names().filter(is_new));
    if names.is_empty() {
        return Vec::new();
    }

    // Broken data of a node is reported when that node is selected.
    let connections = Catalogue::build_connections(workspace, &NodeSelection::names(names));
    connections.map(|(catalogue, _)| catalogue.entries).unwrap_or_default()
}

fn may_be_renamed(old_name: &str, note: &MachineNote, new_node: &NodeEntry) -> bool {
    let earlier_names = new_node.deployment().and_then(|settings| settings.get("earlier_names").cloned());
    let is_listed =
        earlier_names.iter().filter_map(|names| names.list()).flatten().any(|name| name.as_str() == Some(old_name));

    let ssh_host = new_node.find_deployment_text("ssh_host");
    let has_same_address =
        ssh_host.as_deref().unwrap_or(&*new_node.name) == note.ssh_host.as_deref().unwrap_or(old_name);

    // The name in DNS may have changed too.
    let is_alike = ssh_host.is_none() && note.ssh_host.is_none() && new_node.roles.to_plain_value() == note.roles;

    is_listed || has_same_address || is_alike
}

fn explain_deleted_nodes(nodes: &[&str]) -> Option<Problem> {
    let (what, selection) = match nodes {
        [] => return None,
        [node] => (
            format!("node `{node}` is no longer in the data, but its machine still runs and has its secrets"),
            shell::quote(node),
        ),
        _ => (
            format!(
                "nodes {} are no longer in the data, but their machines still run and have their secrets",
                join_names(nodes)
            ),
            "NODE".to_owned(),
        ),
    };

    let mut problem = Problem::warning(what);
    if nodes.len() > 3 {
        problem = problem.note(format!("these nodes are {}", nodes.join(", ")));
    }
    let help = format!(
        "to empty a machine, restore its file, replace its roles, its modules and their data with `modules: !replace []`, \
         and run `suil apply --node {selection} --prune` and `suil undo --forget --node {selection}`"
    );
    Some(problem.note("if a machine was destroyed, or emptied from another clone, there is nothing to do").help(help))
}
