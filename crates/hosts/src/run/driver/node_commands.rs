//! The runs that need no modules: commands, undos, locks and holds.

use super::HostDriver;
use crate::catalogue::{BrokenNode, Catalogue, NodeEntry, NodeSelection};
use crate::node::{NodeFailure, NodeSession, NodeTarget};
use crate::plan::{NodePlan, RoleRules, Rollout, RolloutLimits, node_memory::NodeHold};
use crate::run::command::command_plan::{plan_session, plan_steps};
use crate::run::command::hold_nodes::change_hold;
use crate::run::command::undo_nodes::{NodeJournal, UndoChoice, read_chosen_runs};
use crate::run::command::unlock_nodes::read_lock;
use crate::run::for_each_node::NodeResult;
use crate::run::read::planned_node::PlannedNode;
use crate::run::{
    self, CommandReply, CommandSteps, HoldChange, HostRunner, LockStatus, PlannedRun, RemoteCommand, RunMode,
};
use std::sync::Arc;
use suil_base::core::{OrderBy, Problem, Problems, Result, problem};

/// The selected nodes with only their connection settings.
pub struct SelectedTargets {
    pub catalogue: Catalogue,
    /// In the order of the catalogue.
    pub targets: Vec<NodeTarget>,
    /// The nodes with invalid settings. They are reported as not reached.
    pub broken: Vec<BrokenNode>,
}

impl HostDriver {
    /// Reads the connection settings of the selected nodes.
    ///
    /// # Errors
    /// The selection matches nothing, or the settings of all nodes are invalid.
    pub fn select_targets(&self, selection: &NodeSelection) -> Result<SelectedTargets> {
        let workspace = &self.context.workspace;
        let (mut catalogue, mut broken) = Catalogue::build_connections(workspace, selection)?;
        // A command may print any secret that a module wrote to these nodes.
        Catalogue::open_secrets(workspace, selection, &self.context.vault);
        let (targets, more) = run::build_targets(&self.context, &mut catalogue, &self.options);
        broken.extend(more);
        if targets.is_empty() && !broken.is_empty() {
            return Err(list_problems(&broken));
        }
        Ok(SelectedTargets { catalogue, targets, broken })
    }

    /// Runs a command that changes nothing.
    ///
    /// # Errors
    /// The known-hosts file cannot be written, or the user pressed Ctrl-C.
    pub fn run_command(
        &self,
        selected: SelectedTargets,
        command: RemoteCommand,
        title: &str,
    ) -> Result<Vec<CommandReply>> {
        let results = self.visit_selected(selected, title, move |runner, session| command.run(runner, session))?;
        Ok(results.into_iter().map(CommandReply::from).collect())
    }

    /// Plans the steps of a command that changes its nodes.
    ///
    /// # Errors
    /// As [`HostDriver::run_command`], or the order of the roles or a hook is invalid.
    pub fn plan_command(
        &self,
        selected: SelectedTargets,
        steps: &CommandSteps,
        limits: &RolloutLimits,
        has_hooks: bool,
    ) -> Result<PlannedRun> {
        let steps = steps.clone();
        let plan = move |runner, node| plan_steps(runner, node, steps);
        let mut planned_run = self.plan_targets(selected, limits, has_hooks, |_| (), plan)?;
        self.review_run(&mut planned_run);
        Ok(planned_run)
    }

    /// Reads the chosen runs from the journals of the nodes.
    pub fn read_journals(&self, targets: &[NodeTarget], choice: &UndoChoice) -> Result<Vec<NodeJournal>> {
        let choice = choice.clone();
        self.visit_nodes(targets, "connecting", move |runner, session| read_chosen_runs(runner, session, choice))
    }

    /// Reads the locks of the nodes.
    pub fn read_locks(&self, selected: SelectedTargets) -> Result<Vec<LockStatus>> {
        self.visit_selected(selected, "reading locks", |_, session| read_lock(session))
    }

    /// Puts the nodes on `hold`, or lifts their holds without one.
    pub fn change_holds(
        &self,
        selected: SelectedTargets,
        hold: Option<&NodeHold>,
    ) -> Result<Vec<NodeResult<HoldChange>>> {
        let script = hold.map_or(NodeHold::LIFT_SCRIPT.to_owned(), NodeHold::to_script);
        let changes = self.visit_selected(selected, "connecting", move |_, session| change_hold(session, script))?;

        for change in changes.iter().filter(|change| change.answer.is_ok()) {
            self.update_note(&change.node, |note| note.hold = hold.cloned());
        }
        Ok(changes)
    }

    /// Returns the results by name, including the nodes whose settings are invalid.
    pub(super) fn visit_selected<T: Send + 'static, F: Future<Output = Result<T, NodeFailure>> + Send>(
        &self,
        selected: SelectedTargets,
        title: &str,
        work: impl FnOnce(HostRunner, NodeSession) -> F + Clone + Send + 'static,
    ) -> Result<Vec<NodeResult<T>>> {
        let mut results = self.visit_nodes(&selected.targets, title, work)?;
        results.extend(selected.broken.into_iter().map(NodeResult::from));
        results.order_by(|a, b| a.node.cmp(&b.node));
        Ok(results)
    }

    /// Calls `plan` for each node. `narrow` may drop plans before the batches are chosen.
    pub(super) fn plan_targets<F: Future<Output = Result<(PlannedNode, NodePlan), Problem>> + Send>(
        &self,
        selected: SelectedTargets,
        limits: &RolloutLimits,
        has_hooks: bool,
        narrow: impl FnOnce(&mut PlannedRun),
        plan: impl FnOnce(HostRunner, PlannedNode) -> F + Clone + Send + 'static,
    ) -> Result<PlannedRun> {
        let entries: Arc<[NodeEntry]> = selected.catalogue.entries.into();
        let mut rules = RoleRules::read(&self.context.workspace, &entries, has_hooks)?;
        let shared_entries = entries.clone();
        let work = move |runner, session| plan_session(runner, session, shared_entries, plan);
        let results = self.visit_nodes(&selected.targets, "connecting", work)?;

        let mut planned_run = PlannedRun::default();
        for NodeResult { node, answer, .. } in results {
            planned_run.add(node, answer.map_err(Into::into).and_then(|planned| planned.map_err(Into::into)));
        }
        planned_run.add_unreached_nodes(selected.broken);
        narrow(&mut planned_run);

        if self.options.mode == RunMode::Undo && planned_run.plan.can_be_undone_in_reverse(&entries, &rules.order) {
            rules.order = rules.order.to_reversed();
            planned_run.plan.defer_verdicts(&entries, &rules.order);
        }

        let workspace = &self.context.workspace;
        self.runtime.block_on(planned_run.skip_nodes_on_hold());
        planned_run.plan.rollout = Rollout::build(workspace, &entries, &rules, &planned_run.plan, limits);
        planned_run.tolerate_unreachable(workspace, limits, &[]);

        // A failure in staging must not keep production from being restored.
        if self.options.mode == RunMode::Undo {
            planned_run.plan.rollout.environments.iter_mut().for_each(|environment| environment.after.clear());
        }
        Ok(planned_run)
    }
}

/// The problems of these nodes, by place.
pub(super) fn list_problems(broken: &[BrokenNode]) -> Problems {
    let mut problems = broken.iter().flat_map(|node| node.problems.clone()).collect();
    problem::sort(&mut problems);
    problems
}
