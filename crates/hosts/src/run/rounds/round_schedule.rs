//! The nodes and layers of one round that are not planned yet.

use super::{
    BlockedLayer, DeferralReason, DeferredNode, LayerDeferral, LayerDependency, LayerDependencyKind, NodeLayerId,
    OrderConflict, RolePrecedence,
};
use crate::catalogue::{FactDependency, join_names};
use crate::plan::FactOutlook;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::OrderBy;

/// The plans of a round so far, as far as the order depends on them.
pub trait PlanResults {
    /// True if the fact is about to change, or if its node has no plan.
    fn is_fact_pending(&self, node: &str, field: &str) -> bool;
    /// What the plan of the node does to a fact that is no output. A node that failed changes nothing.
    fn predict_fact(&self, node: &str, field: &str) -> FactOutlook;
    fn has_operations(&self, node: &str) -> bool;
    /// True if the round has tried to plan the node, and could not.
    fn has_failed(&self, node: &str) -> bool;
}

/// The open dependencies of a round.
#[derive(Default)]
pub struct RoundSchedule {
    /// The dependencies of nodes on outputs of layers.
    outputs: Vec<FactDependency>,
    /// The dependencies of nodes on other facts.
    facts: Vec<FactDependency>,
    waiting: BTreeSet<String>,
    precedence: RolePrecedence,
    /// The readers and providers for which `after` decides the order, unless a fact is known to change.
    overruled: BTreeSet<(String, String)>,
    layers: Vec<LayerDependency>,
    deferrals: BTreeMap<NodeLayerId, LayerDeferral>,
}

impl RoundSchedule {
    /// Defers the readers of `outputs`, and the layers with dependencies. Layers that earlier rounds `blocked` stay
    /// blocked.
    pub fn new(
        outputs: Vec<FactDependency>,
        mut layers: Vec<LayerDependency>,
        blocked: &[BlockedLayer],
    ) -> RoundSchedule {
        layers.retain(|need| !blocked.iter().any(|one| one.layer == need.layer));
        let waiting = outputs.iter().map(|need| need.reader.clone()).collect();
        let mut schedule = RoundSchedule { outputs, waiting, layers, ..RoundSchedule::default() };
        for layer in schedule.layers.iter().map(|need| need.layer.clone()).collect::<BTreeSet<_>>() {
            let why = schedule.explain_deferral(&layer, |_| false);
            schedule.deferrals.insert(layer, LayerDeferral { why, open: true });
        }
        for BlockedLayer { layer, by, .. } in blocked {
            let why = format!("it waits for `{by}`, which was not applied");
            schedule.deferrals.insert(layer.clone(), LayerDeferral { why, open: false });
        }
        schedule
    }

    /// Also defers the readers of these facts.
    pub fn defer_readers(&mut self, facts: Vec<FactDependency>) {
        self.waiting.extend(facts.iter().map(|need| need.reader.clone()));
        self.facts = facts;
    }

    pub fn set_precedence(&mut self, precedence: RolePrecedence) {
        self.precedence = precedence;
    }

    /// The order of the roles, and the dependencies on facts. They decide what follows the round.
    pub fn into_order(self) -> (RolePrecedence, Vec<FactDependency>) {
        (self.precedence, self.facts)
    }

    pub fn waiting_nodes(&self) -> &BTreeSet<String> {
        &self.waiting
    }

    pub fn output_dependencies(&self) -> &[FactDependency] {
        &self.outputs
    }

    pub fn layer_dependencies(&self) -> &[LayerDependency] {
        &self.layers
    }

    /// The layers that must not be planned now.
    pub fn deferrals(&self) -> &BTreeMap<NodeLayerId, LayerDeferral> {
        &self.deferrals
    }

    /// The nodes and fields that deferred layers wait for.
    pub fn list_layer_needs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.layers.iter().filter_map(|need| Some((need.provider.as_str(), need.field()?)))
    }

    /// The nodes and modules whose facts must be taken from the plans of this round.
    pub fn list_awaited_modules(&self) -> BTreeSet<(String, String)> {
        let outputs = self.outputs.iter().map(|need| (need.provider.as_str(), need.field.as_str()));
        let all = outputs.chain(self.list_layer_needs());
        all.map(|(node, field)| (node.to_owned(), field.split('.').next().unwrap_or_default().to_owned())).collect()
    }

    /// Removes and returns the nodes whose dependencies will not change any more.
    pub fn take_ready_nodes(&mut self, plans: &dyn PlanResults) -> BTreeSet<String> {
        let ready = self.take_nodes_without_needs(plans);
        if !ready.is_empty() {
            return ready;
        }

        // A mere precaution gives way to `after`. If the fact changes after all, its reader gets a second plan.
        let needs = self.list_conflicts(plans).into_iter().flat_map(|conflict| conflict.needs);
        let pairs = Vec::from_iter(needs.map(|need| (need.reader.clone(), need.provider.clone())));
        self.overruled.extend(pairs);
        self.take_nodes_without_needs(plans)
    }

    /// The dependencies that contradict `after`.
    pub fn list_conflicts(&self, plans: &dyn PlanResults) -> Vec<OrderConflict<'_>> {
        let may_change = |node: &str| self.waiting.contains(node) || plans.has_operations(node);
        self.precedence.list_conflicts(&self.list_pending(plans), may_change)
    }

    fn take_nodes_without_needs(&mut self, plans: &dyn PlanResults) -> BTreeSet<String> {
        let waiting: BTreeSet<String> = self.list_pending(plans).into_iter().map(|need| need.reader.clone()).collect();
        let ready = self.waiting.difference(&waiting).cloned().collect();
        self.waiting = waiting;
        ready
    }

    /// Releases the layers whose dependencies will not change any more, and returns their nodes.
    pub fn release_layers(&mut self, plans: &dyn PlanResults) -> BTreeSet<String> {
        let waits =
            |layer: &NodeLayerId| self.layers.iter().any(|need| need.layer == *layer && is_pending(need, plans));
        let free: Vec<NodeLayerId> = self.list_open_layers().into_iter().filter(|layer| !waits(layer)).collect();
        self.layers.retain(|need| !free.contains(&need.layer));
        self.deferrals.retain(|layer, _| !free.contains(layer));
        free.into_iter().map(|layer| layer.node).collect()
    }

    /// Defers the remaining layers to a later round, and returns their nodes.
    pub fn defer_other_layers(&mut self, plans: &dyn PlanResults) -> BTreeSet<String> {
        self.layers.retain(|need| is_pending(need, plans));
        let rest = self.list_open_layers();
        for layer in &rest {
            let why = self.explain_deferral(layer, |node| plans.has_failed(node));
            self.deferrals.insert(layer.clone(), LayerDeferral { why, open: false });
        }
        rest.into_iter().map(|layer| layer.node).collect()
    }

    /// The nodes that wait for a later round, by name. Those that wait because of `after` have a plan, which must be dropped.
    pub fn list_deferred_nodes(&self, plans: &dyn PlanResults) -> Vec<DeferredNode> {
        let pending = self.list_pending(plans);
        let to_node = |needs: &[&FactDependency]| {
            let mut needs: Vec<FactDependency> = needs.iter().copied().cloned().collect();
            needs.dedup_by(|next, kept| {
                (&next.provider, &next.field) == (&kept.provider, &kept.field) && !next.is_for_connection()
            });
            let node = needs.first()?.reader.clone();
            Some(DeferredNode::new(node, DeferralReason::Facts(needs)))
        };
        let mut deferred = Vec::from_iter(pending.chunk_by(|a, b| a.reader == b.reader).filter_map(to_node));

        let followers = self.precedence.list_followers(&self.waiting, |node| plans.has_operations(node));
        deferred.extend(
            followers.into_iter().map(|(node, earlier)| DeferredNode::new(node, DeferralReason::After(earlier))),
        );
        deferred.order_by(|a, b| a.node.cmp(&b.node));
        deferred
    }

    /// The open dependencies, by the name of the waiting node.
    fn list_pending(&self, plans: &dyn PlanResults) -> Vec<&FactDependency> {
        let outputs = self.outputs.iter().filter(|need| plans.is_fact_pending(&need.provider, &need.field));
        let facts = self.facts.iter().filter(|need| self.waiting.contains(&need.reader) && self.must_wait(need, plans));
        let mut all: Vec<&FactDependency> =
            outputs.chain(facts).filter(|need| self.waiting.contains(&need.reader)).collect();
        all.order_by_key(|need| &need.reader);
        all
    }

    fn must_wait(&self, need: &FactDependency, plans: &dyn PlanResults) -> bool {
        let has_plan = !self.waiting.contains(&need.provider);
        let outlook = if has_plan { plans.predict_fact(&need.provider, &need.field) } else { FactOutlook::MayChange };
        match outlook {
            FactOutlook::Stays => false,
            FactOutlook::MayChange => !self.overruled.contains(&(need.reader.clone(), need.provider.clone())),
            FactOutlook::Changes => true,
        }
    }

    fn list_open_layers(&self) -> Vec<NodeLayerId> {
        self.deferrals.iter().filter(|(_, deferral)| deferral.open).map(|(layer, _)| layer.clone()).collect()
    }

    fn explain_deferral(&self, layer: &NodeLayerId, has_failed: impl Fn(&str) -> bool) -> String {
        let mut reads: BTreeMap<&LayerDependencyKind, Vec<&str>> = BTreeMap::new();
        for need in self.layers.iter().filter(|need| need.layer == *layer) {
            reads.entry(&need.what).or_default().push(&need.provider);
        }
        let words = reads.iter().map(|(what, nodes)| {
            let reason = match nodes.iter().all(|node| has_failed(node)) {
                true => "which could not be read",
                false => "which must be applied first",
            };
            format!("{} of {}, {reason}", what.describe(), join_names(nodes))
        });
        words.collect::<Vec<String>>().join("; ")
    }
}

/// True if the dependency is about to change, or is unknown.
fn is_pending(need: &LayerDependency, plans: &dyn PlanResults) -> bool {
    match &need.what {
        LayerDependencyKind::Fact(field) | LayerDependencyKind::Output(field, _) => {
            plans.is_fact_pending(&need.provider, field)
        }
        LayerDependencyKind::Layer(module, layer) => {
            plans.is_fact_pending(&need.provider, &format!("{module}.{layer}.output"))
        }
    }
}
