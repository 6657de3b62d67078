//! Moves nodes to a later round: behind an unfinished environment, or behind the run whose lock they have waited for.

use super::{HostDriver, PlannedRound};
use crate::plan::CHANGED_SINCE_PLAN;
use crate::run::NodeOutcome;
use crate::run::rounds::{DeferralReason, DeferredNode};
use std::collections::BTreeSet;
use suil_base::core::OrderBy;

/// The last round after which nodes are planned again because another run has changed them.
const LAST_REPEATED_ROUND: usize = 10;

impl HostDriver {
    /// An environment with waiting nodes or layers has not succeeded yet, so the environments after it wait too.
    pub(super) fn postpone_later_environments(&self, round: &mut PlannedRound) {
        let workspace = &self.context.workspace;
        let Some(setting) = workspace.environments() else { return };

        let waiting = round.waiting.iter().map(|one| &one.node).chain(round.layers.iter().map(|need| &need.layer.node));
        let unfinished: BTreeSet<String> = waiting.filter_map(|node| workspace.find_environment(node)).collect();
        let is_later = |node: &String| {
            let earlier = workspace.find_environment(node).map(|name| setting.list_earlier(&name));
            earlier.unwrap_or_default().iter().any(|name| unfinished.contains(name))
        };

        let planned = round.planned_run.nodes.iter().map(|(node, _)| node);
        let later: BTreeSet<String> = planned.filter(|node| is_later(node)).cloned().collect();
        self.drop_plans(round, &later);

        // Their facts may come from nodes that are now postponed themselves.
        round
            .waiting
            .iter_mut()
            .filter(|one| is_later(&one.node))
            .for_each(|one| one.reason = DeferralReason::Environment);
        round.waiting.extend(later.into_iter().map(|node| DeferredNode::new(node, DeferralReason::Environment)));
        round.waiting.order_by(|a, b| a.node.cmp(&b.node));
    }

    /// Takes planned nodes out of the round.
    pub(super) fn drop_plans(&self, round: &mut PlannedRound, nodes: &BTreeSet<String>) {
        self.runtime.block_on(round.planned_run.remove_nodes(nodes));
        round.catalogue.entries.retain(|entry| !nodes.contains(&*entry.name));
        round.layers.retain(|need| !nodes.contains(&need.layer.node));
    }

    /// Waiting for a lock is of no use if the other run makes the plan stale. So with `--lock-timeout`, the untouched nodes get
    /// a new plan, unless a node has really failed. Removes these nodes from `outcomes`, and returns them.
    pub(super) fn take_overtaken_nodes(&self, outcomes: &mut Vec<(String, NodeOutcome)>) -> BTreeSet<String> {
        let is_untouched = |outcome: &NodeOutcome| matches!(outcome, NodeOutcome::NotReached { .. });
        let is_stale = |outcome: &NodeOutcome| outcome.problems().iter().any(|one| one.is_about(CHANGED_SINCE_PLAN));
        let failures = || outcomes.iter().map(|(_, outcome)| outcome).filter(|outcome| outcome.is_failure());

        let may_repeat = self.options.lock_timeout.is_some() && self.round <= LAST_REPEATED_ROUND;
        if !may_repeat || self.cancellation.is_requested() || !failures().any(is_stale) || !failures().all(is_untouched)
        {
            return BTreeSet::new();
        }
        outcomes.extract_if(.., |(_, outcome)| outcome.is_failure()).map(|(node, _)| node).collect()
    }
}
