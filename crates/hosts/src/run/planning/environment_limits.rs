//! What is known of each environment before its first batch: whether it has stopped, and which changes it could not finish.

use super::planned_run::PlannedRun;
use crate::catalogue::Workspace;
use crate::plan::unfinishable_change::{NodeProspect, RoleMember, UnfinishableChange};
use crate::plan::{EnvironmentRollout, NodePlan, RolloutLimits};
use crate::run::NodeOutcome;
use std::collections::{BTreeMap, BTreeSet};

impl PlannedRun {
    /// True if no batch will begin in any environment.
    pub fn is_stopped(&self) -> bool {
        let environments = &self.plan.rollout.environments;
        !environments.is_empty() && environments.iter().all(|environment| self.has_stopped(environment))
    }

    fn has_stopped(&self, environment: &EnvironmentRollout) -> bool {
        let outcomes = self.nodes.iter().filter_map(|(node, planned)| Some((node, planned.as_ref().err()?)));
        environment.is_stopped(count_failures(environment, outcomes))
    }

    /// Stops the environments that come after one in which a node has failed, now or in an `earlier` round.
    pub fn stop_later_environments(&mut self, workspace: &Workspace, earlier: &BTreeMap<String, NodeOutcome>) {
        let mut causes =
            Vec::from_iter(earlier.iter().filter_map(|(node, end)| Some((node, end.describe_failure(node)?))));
        for ((node, planned), plan) in self.nodes.iter().zip(&self.plan.nodes) {
            let cause = match planned {
                Err(outcome) => outcome.describe_failure(node),
                Ok(_) => plan.is_held_back().then(|| format!("`{node}` is on hold")),
            };
            causes.extend(cause.map(|cause| (node, cause)));
        }

        for environment in self.plan.rollout.environments.iter_mut().filter(|one| !one.after.is_empty()) {
            environment.earlier_failure = causes.iter().find_map(|(node, cause)| {
                let name = workspace.find_environment(node).filter(|name| environment.after.contains(name))?;
                Some((name, cause.clone()))
            });
        }
    }

    /// The changes that the run could not finish, because of the nodes that have failed so far or are on hold.
    pub fn list_unfinishable_changes(&self, workspace: &Workspace, limits: &RolloutLimits) -> Vec<UnfinishableChange> {
        let is_on_track = self.nodes.iter().all(|(_, planned)| planned.is_ok());
        if is_on_track && !self.plan.nodes.iter().any(NodePlan::is_held_back) {
            return Vec::new();
        }

        let going = self.plan.rollout.environments.iter().filter(|environment| !self.has_stopped(environment));
        going.filter_map(|environment| self.find_unfinishable_change(workspace, environment, limits)).collect()
    }

    fn find_unfinishable_change(
        &self,
        workspace: &Workspace,
        environment: &EnvironmentRollout,
        limits: &RolloutLimits,
    ) -> Option<UnfinishableChange> {
        let mut members = Vec::new();
        for ((node, planned), plan) in self.nodes.iter().zip(&self.plan.nodes) {
            let prospect = match planned {
                _ if !environment.nodes.contains(node) => continue,
                Ok(_) if plan.is_held_back() => NodeProspect::OnHold,
                Ok(_) if plan.operations.is_empty() => NodeProspect::Idle,
                Ok(_) => NodeProspect::Changing,
                Err(outcome) if outcome.is_on_hold() => NodeProspect::OnHold,
                Err(outcome) if outcome.is_tolerated() => NodeProspect::Tolerated,
                Err(_) if self.unreachable.contains(node) => NodeProspect::Unreachable,
                Err(_) => NodeProspect::Failed,
            };
            let roles = match workspace.node_file(node) {
                Ok(file) => file.roles.iter().map(str::to_owned).collect(),
                Err(_) => workspace.guess_roles(node),
            };
            members.push(RoleMember { node, roles, prospect });
        }

        // The file of a failed node's role may be the broken one, and then its `after` is unknown.
        let roles: BTreeSet<&str> = members.iter().flat_map(|member| &member.roles).map(String::as_str).collect();
        let readable = roles.into_iter().filter(|role| workspace.role_order([*role]).is_ok());
        let order = workspace.role_order(readable).ok()?;
        UnfinishableChange::find(&members, &order, limits.max_failures.is_some())
    }

    /// Ends the nodes on hold that have work, without any change.
    pub async fn skip_nodes_on_hold(&mut self) {
        for ((node, planned), plan) in self.nodes.iter_mut().zip(&mut self.plan.nodes) {
            let Some(problem) = plan.explain_hold().filter(|_| plan.is_held_back()) else { continue };

            let hold = plan.hold.take();
            *plan = NodePlan { node: node.clone(), problems: vec![problem.clone()], hold, ..NodePlan::default() };
            if let Ok(waiting) = std::mem::replace(planned, Err(NodeOutcome::NotReached { problems: vec![problem] })) {
                waiting.close().await;
            }
        }
    }

    /// Takes these nodes out of the round, for a later one.
    pub async fn remove_nodes(&mut self, names: &BTreeSet<String>) {
        let all = std::mem::take(&mut self.nodes).into_iter().zip(std::mem::take(&mut self.plan.nodes));
        for ((node, planned), plan) in all {
            if !names.contains(&node) {
                self.nodes.push((node, planned));
                self.plan.nodes.push(plan);
            } else if let Ok(waiting) = planned {
                waiting.close().await;
            }
        }
        self.unreachable.retain(|node| !names.contains(node));
    }
}

/// The failures that count towards the limit of an environment.
pub(crate) fn count_failures<'a>(
    environment: &EnvironmentRollout,
    outcomes: impl IntoIterator<Item = (&'a String, &'a NodeOutcome)>,
) -> usize {
    let own = outcomes
        .into_iter()
        .filter(|(node, _)| environment.nodes.contains(*node) && !environment.uncounted_nodes.contains(*node));
    own.filter(|(_, outcome)| outcome.counts_towards_limit()).count()
}
