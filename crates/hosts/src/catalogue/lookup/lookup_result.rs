//! The nodes that each lookup of a run finds, to compare them with the last run: otherwise a load balancer could lose
//! half of its members unnoticed.

use super::super::node_entry::NodeEntry;
use super::super::workspace::Workspace;
use super::LookupAnswer;
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Place, Problem};
use suil_base::data::{
    LookupQuery, YamlValue,
    yaml_value::{IpFilter, LookupSource},
};

/// A lookup and its result.
#[derive(Clone, Debug)]
pub struct LookupResult {
    pub(super) lookup: Arc<LookupQuery>,
    pub(super) place: Place,
    /// The values of `same` that its readers share.
    pub(super) group: String,
    pub(in crate::catalogue) answer: Arc<LookupAnswer>,
}

impl LookupResult {
    pub fn query(&self) -> &LookupQuery {
        &self.lookup
    }

    pub fn place(&self) -> Place {
        self.place
    }

    /// The environment of its readers, if the result depends on that.
    pub fn environment(&self) -> Option<&str> {
        self.answer.environment.as_deref()
    }

    /// True if both are results of one marker for the same values of `same`.
    pub fn is_same_query(&self, other: &LookupResult) -> bool {
        let locate = |place: Place| (place.path(), place.line, place.column);
        self.group == other.group && locate(self.place) == locate(other.place)
    }

    /// A text that identifies the lookup, independent of its place: `net.addresses role=web ip=v4`.
    pub fn key(&self) -> String {
        let LookupQuery { field, nodes, roles, ip, from, .. } = &*self.lookup;
        let (roles, environments) = (roles.join(","), self.lookup.environments.join(","));
        let modules = self.lookup.modules.join(",");
        let groups = self.lookup.groups.iter().map(|(key, names)| format!("{key}:{}", names.join(",")));
        let groups = Vec::from_iter(BTreeSet::from_iter(groups)).join(";");
        let ip = ip.map(|ip| match ip {
            IpFilter::V4 => "v4",
            IpFilter::V6 => "v6",
            IpFilter::Any => "any",
        });
        let parts = [
            ("nodes", Some(nodes.as_str()).filter(|nodes| *nodes != "*")),
            ("role", Some(roles.as_str()).filter(|roles| !roles.is_empty())),
            ("module", Some(modules.as_str()).filter(|modules| !modules.is_empty())),
            ("where", Some(groups.as_str()).filter(|groups| !groups.is_empty())),
            ("same", Some(self.group.as_str()).filter(|group| !group.is_empty())),
            ("environment", self.environment().or(Some(&*environments).filter(|names| !names.is_empty()))),
            ("ip", ip),
            ("from", (*from == LookupSource::Facts).then_some("facts")),
        ];
        let said = parts.into_iter().filter_map(|(name, value)| Some(format!(" {name}={}", value?)));
        field.clone() + &said.collect::<String>()
    }

    /// The names of the nodes with values.
    pub fn nodes(&self, workspace: &Workspace) -> Vec<String> {
        let names: Vec<&str> = workspace.node_names().collect();
        let name = |number: u32| names.get(number as usize).map(|name| (*name).to_owned());
        self.answer.nodes().into_iter().filter_map(name).collect()
    }

    /// False if the lookup has no value of this node, and does not ask its facts either.
    pub fn reads_node(&self, entry: &NodeEntry) -> bool {
        !self.answer.range_of_node(entry.number).is_empty()
            || self.answer.list_source_nodes().any(|node| node == &*entry.name)
    }

    /// The nodes that may have values, once their facts are read.
    pub fn list_unread_nodes(&self) -> impl Iterator<Item = String> {
        self.answer.unread.iter().map(|fact| fact.node.to_string())
    }

    /// The names of the nodes with such a value.
    pub fn find_nodes(&self, workspace: &Workspace, is_wanted: impl Fn(&YamlValue) -> bool) -> Vec<String> {
        let found =
            self.answer.values().iter().zip(self.answer.list_value_nodes()).filter(|(value, _)| is_wanted(value));
        let numbers: BTreeSet<usize> = found.map(|(_, number)| *number as usize).collect();
        workspace
            .node_names()
            .enumerate()
            .filter(|(at, _)| numbers.contains(at))
            .map(|(_, name)| name.to_owned())
            .collect()
    }

    /// The warning if fewer nodes have values than `before`.
    pub fn warn_if_fewer(&self, workspace: &Workspace, before: &[&str]) -> Option<Problem> {
        let (now, was) = (self.answer.nodes().len(), before.len());
        if now >= was {
            return None;
        }
        let still = self.nodes(workspace);
        let gone: Vec<String> =
            before.iter().filter(|name| !still.iter().any(|s| s == *name)).map(|name| format!("`{name}`")).collect();
        let named = match gone.as_slice() {
            [first, second, third, _, ..] => format!("{first}, {second}, {third} and {} more", gone.len() - 3),
            few => few.join(", "),
        };
        let nodes = if now == 1 { "node" } else { "nodes" };
        let what = format!("lookup of `{}` finds {now} {nodes}, {was} in the last run", self.lookup.field);
        Some(Problem::warning(what).at(self.place).note(format!("it no longer finds anything on {named}")))
    }
}
