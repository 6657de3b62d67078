//! The runs that need no modules: commands, undos, locks, holds and the status.

use super::HostDriver;
use crate::catalogue::{BrokenNode, Catalogue, NodeEntry, NodeSelection};
use crate::node::NodeTarget;
use crate::plan::{RoleRules, Rollout, RolloutLimits, node_memory::NodeHold};
use crate::run::command::command_plan::SessionPlan;
use crate::run::command::undo_nodes::{NodeJournal, UndoChoice};
use crate::run::for_each_node::NodeResult;
use crate::run::history::node_status::NodeStatus;
use crate::run::{
    self, CommandReply, CommandSteps, HoldChange, HostRunner, LockStatus, PlannedRun, RemoteCommand, RunMode,
};
use std::sync::Arc;
use suil_base::core::{OrderBy, Problems, Result, problem};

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
        let command = Arc::new(command);
        let mut replies = self.visit_nodes(
            &selected.targets,
            title,
            async |runner, targets| runner.run_command(targets, &command).await,
            |reply| reply.answer.as_ref().err(),
        )?;
        replies.extend(selected.broken.into_iter().map(CommandReply::from));
        replies.order_by(|a, b| a.node.cmp(&b.node));
        Ok(replies)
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
        let mut planned_run = self.plan_targets(
            selected,
            limits,
            has_hooks,
            |_| (),
            async |runner, targets, entries| runner.plan_command(targets, entries, steps).await,
        )?;
        self.review_run(&mut planned_run);
        Ok(planned_run)
    }

    /// Reads the chosen runs from the journals of the nodes.
    pub fn read_journals(&self, targets: &[NodeTarget], choice: &UndoChoice) -> Result<Vec<NodeJournal>> {
        self.visit_nodes(
            targets,
            "connecting",
            async |runner, targets| runner.read_journals(targets, choice).await,
            |journal| journal.answer.as_ref().err(),
        )
    }

    /// Reads the locks of the nodes.
    pub fn read_locks(&self, selected: SelectedTargets) -> Result<Vec<LockStatus>> {
        self.visit_selected(selected, "reading locks", async |runner, targets| runner.read_locks(targets).await)
    }

    /// Reads what the nodes remember of their last applies.
    pub fn read_statuses(&self, selected: SelectedTargets) -> Result<Vec<NodeResult<NodeStatus>>> {
        self.visit_selected(selected, "connecting", async |runner, targets| runner.read_statuses(targets).await)
    }

    /// Puts the nodes on `hold`, or lifts their holds without one.
    pub fn change_holds(
        &self,
        selected: SelectedTargets,
        hold: Option<&NodeHold>,
    ) -> Result<Vec<NodeResult<HoldChange>>> {
        self.visit_selected(selected, "connecting", async |runner, targets| runner.change_holds(targets, hold).await)
    }

    /// Returns the results by name, including the nodes whose settings are invalid.
    fn visit_selected<T>(
        &self,
        selected: SelectedTargets,
        title: &str,
        work: impl AsyncFn(&HostRunner, Vec<NodeTarget>) -> Vec<NodeResult<T>>,
    ) -> Result<Vec<NodeResult<T>>> {
        let mut results = self.visit_nodes(&selected.targets, title, work, |result| result.answer.as_ref().err())?;
        results.extend(selected.broken.into_iter().map(NodeResult::from));
        results.order_by(|a, b| a.node.cmp(&b.node));
        Ok(results)
    }

    pub(super) fn plan_targets(
        &self,
        selected: SelectedTargets,
        limits: &RolloutLimits,
        has_hooks: bool,
        narrow: impl FnOnce(&mut PlannedRun),
        plan: impl AsyncFn(&HostRunner, Vec<NodeTarget>, &Arc<[NodeEntry]>) -> Vec<NodeResult<SessionPlan>>,
    ) -> Result<PlannedRun> {
        let entries: Arc<[NodeEntry]> = selected.catalogue.entries.into();
        let mut rules = RoleRules::read(&self.context.workspace, &entries, has_hooks)?;
        let results = self.visit_nodes(
            &selected.targets,
            "connecting",
            async |runner, targets| plan(runner, targets, &entries).await,
            |result| result.answer.as_ref().err(),
        )?;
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
