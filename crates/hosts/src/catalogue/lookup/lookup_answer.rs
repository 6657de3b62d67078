//! The answer to one lookup, over all nodes of the workspace.

use super::fact_sources::FactSource;
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::Problem;
use suil_base::data::{LookupQuery, YamlValue, yaml_value::SelfInclusion};

/// The values that a lookup finds, in the order of the nodes' names.
#[derive(Debug, Default)]
pub struct LookupAnswer {
    pub(super) values: Arc<Vec<YamlValue>>,
    /// The number of the node of each value.
    pub(super) nodes: Vec<u32>,
    /// The numbers and names of the nodes that it selects, and that lack the field.
    pub(super) lacking: Vec<(u32, Arc<str>)>,
    /// Set if it finds a module's default on some node: its field, and the words for that.
    pub(in crate::catalogue) defaults: Option<(String, Problem)>,
    pub(super) broken: bool,
    pub(super) plain: bool,
    /// A similar field of the facts, if nothing was found.
    pub(super) near: Option<String>,
    pub(super) uses_stored_facts: bool,
    /// The facts that the values depend on.
    pub(super) facts: Vec<FactSource>,
    /// Those of them that are not read. Their nodes are missing in the values.
    pub(super) unread: Vec<FactSource>,
    /// The files that `!FILE` has read for the values.
    pub(super) files: BTreeSet<String>,
    /// Set if it has only the values of its readers' environment.
    pub(super) environment: Option<Arc<str>>,
}

impl LookupAnswer {
    /// False if a problem made the answer unusable.
    pub fn is_good(&self) -> bool {
        !self.broken
    }

    /// True if all values are plain texts, not secrets.
    pub fn is_plain(&self) -> bool {
        self.plain
    }

    /// True if the lookup must find something, and can do so only after a run has read more facts.
    pub(super) fn is_unknown(&self, lookup: &LookupQuery, node: u32) -> bool {
        let may_come = |fact: &FactSource| !fact.is_of_layers || !self.uses_stored_facts;
        lookup.required && self.count(node, lookup.self_) == 0 && self.unread.iter().any(may_come)
    }

    /// The number of the node of each value.
    pub fn list_value_nodes(&self) -> &[u32] {
        &self.nodes
    }

    pub fn suggestion(&self) -> Option<&str> {
        self.near.as_deref()
    }

    /// The number of values for the node with this number.
    pub fn count(&self, node: u32, rule: SelfInclusion) -> usize {
        let own = || self.range_of_node(node).len();
        match rule {
            SelfInclusion::Include => self.nodes.len(),
            SelfInclusion::Exclude => self.nodes.len() - own(),
            SelfInclusion::Only => own(),
        }
    }

    /// The numbers of the nodes with values.
    pub fn nodes(&self) -> Vec<u32> {
        let mut nodes = self.nodes.clone();
        nodes.dedup();
        nodes
    }

    pub fn list(&self, node: u32, rule: SelfInclusion) -> Arc<Vec<YamlValue>> {
        let own = self.range_of_node(node);
        let part = |range: std::ops::Range<usize>| self.values.get(range).unwrap_or_default();
        match rule {
            SelfInclusion::Include => self.values.clone(),
            SelfInclusion::Exclude if own.is_empty() => self.values.clone(),
            SelfInclusion::Exclude => Arc::new([part(0..own.start), part(own.end..self.values.len())].concat()),
            SelfInclusion::Only => Arc::new(part(own).to_vec()),
        }
    }

    /// The values for all nodes.
    pub fn values(&self) -> &[YamlValue] {
        &self.values
    }

    /// The indexes of a node's own values, which are consecutive.
    pub fn range_of_node(&self, node: u32) -> std::ops::Range<usize> {
        self.nodes.partition_point(|n| *n < node)..self.nodes.partition_point(|n| *n <= node)
    }

    /// The nodes whose facts it reads.
    pub fn list_source_nodes(&self) -> impl Iterator<Item = &str> {
        self.facts.iter().map(|fact| &*fact.node)
    }
}
