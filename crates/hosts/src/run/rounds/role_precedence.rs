//! Which nodes of a round come after which others, according to `after` in their roles.

use crate::catalogue::{FactDependency, NodeRoles, RoleOrder};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::digraph::Digraph;

/// The nodes are in groups, so that large roles do not give a square of pairs.
#[derive(Default)]
pub struct RolePrecedence {
    groups: Vec<RoleGroup>,
    /// The position of each node's group.
    by_node: BTreeMap<String, usize>,
}

/// The nodes with the same roles in one environment.
struct RoleGroup {
    nodes: Vec<String>,
    /// The positions of the groups that come before it.
    earlier_groups: Vec<usize>,
}

/// Dependencies that cannot be met, because `after` asks for the opposite order.
pub struct OrderConflict<'a> {
    pub needs: Vec<&'a FactDependency>,
    /// One of the nodes comes after another one: the later node, and the earlier one.
    pub ordered_nodes: (&'a str, &'a str),
}

impl RolePrecedence {
    /// Takes each node with its environment and its roles. `after` applies within an environment.
    pub fn new(nodes: impl IntoIterator<Item = (String, Option<Arc<str>>, NodeRoles)>, order: &RoleOrder) -> Self {
        let mut alike: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for (node, environment, roles) in nodes {
            alike.entry((environment, roles.to_sorted())).or_default().push(node);
        }

        let mut precedence = RolePrecedence::default();
        for (position, ((environment, roles), nodes)) in alike.iter().enumerate() {
            let others = alike.keys().enumerate();
            let earlier = others.filter(|(_, (place, other))| place == environment && order.is_before(other, roles));

            precedence
                .groups
                .push(RoleGroup { nodes: nodes.clone(), earlier_groups: earlier.map(|(at, _)| at).collect() });
            precedence.by_node.extend(nodes.iter().map(|node| (node.clone(), position)));
        }
        precedence
    }

    fn list_earlier_groups(&self, node: &str) -> &[usize] {
        let group = self.by_node.get(node).and_then(|position| self.groups.get(*position));
        group.map_or(&[], |group| &group.earlier_groups)
    }

    /// The first of the nodes with `is_wanted` in each group, for [`Self::find_earlier_node`].
    pub(super) fn choose_examples(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<Option<&str>> {
        self.groups.iter().map(|group| group.nodes.iter().map(String::as_str).find(|node| is_wanted(node))).collect()
    }

    /// One of the `examples` that comes before `node`.
    pub(super) fn find_earlier_node<'a>(&self, node: &str, examples: &[Option<&'a str>]) -> Option<&'a str> {
        self.list_earlier_groups(node).iter().find_map(|position| *examples.get(*position)?)
    }

    /// The nodes with `has_work` that come after a `waiting` node, directly or through each other. Each has such an earlier node.
    pub(super) fn list_followers(
        &self,
        waiting: &BTreeSet<String>,
        has_work: impl Fn(&str) -> bool,
    ) -> BTreeMap<String, String> {
        let mut followers: BTreeMap<String, String> = BTreeMap::new();
        loop {
            let is_deferred = |node: &str| waiting.contains(node) || followers.contains_key(node);
            let examples = self.choose_examples(is_deferred);

            let open = self.by_node.keys().filter(|node| !is_deferred(node) && has_work(node));
            let more =
                open.filter_map(|node| Some((node.clone(), self.find_earlier_node(node, &examples)?.to_owned())));
            let more = Vec::from_iter(more);
            if more.is_empty() {
                return followers;
            }
            followers.extend(more);
        }
    }

    /// The cycles that `needs` form with `after`. Only the order of the nodes that `may_change` matters.
    pub(super) fn list_conflicts<'a>(
        &'a self,
        needs: &[&'a FactDependency],
        may_change: impl Fn(&str) -> bool,
    ) -> Vec<OrderConflict<'a>> {
        if needs.is_empty() || self.groups.iter().all(|group| group.earlier_groups.is_empty()) {
            return Vec::new();
        }

        // The groups are further vertices, behind the nodes.
        let nodes = Vec::from_iter(self.by_node.keys().map(String::as_str).filter(|node| may_change(node)));
        let find_vertex = |node: &str| nodes.binary_search(&node).ok();
        let find_edge = |need: &FactDependency| find_vertex(&need.reader).zip(find_vertex(&need.provider));

        let mut edges = Vec::from_iter(needs.iter().filter_map(|need| find_edge(need)));
        for (vertex, node) in nodes.iter().enumerate() {
            edges.extend(self.list_earlier_groups(node).iter().map(|group| (vertex, nodes.len() + group)));
            edges.extend(self.by_node.get(*node).map(|group| (nodes.len() + group, vertex)));
        }

        let mut conflicts = Vec::new();
        let components = Digraph::new(nodes.len() + self.groups.len(), edges).strong_components();
        for component in components.iter().filter(|component| component.len() > 1) {
            let is_member =
                |node: &str| find_vertex(node).is_some_and(|vertex| component.binary_search(&vertex).is_ok());
            let examples = self.choose_examples(is_member);
            let mut members = component.iter().filter_map(|vertex| nodes.get(*vertex).copied());
            let ordered_nodes = members.find_map(|node| Some((node, self.find_earlier_node(node, &examples)?)));

            let own = needs.iter().copied().filter(|need| is_member(&need.reader) && is_member(&need.provider));
            conflicts.extend(ordered_nodes.map(|ordered_nodes| OrderConflict { needs: own.collect(), ordered_nodes }));
        }
        conflicts
    }
}
