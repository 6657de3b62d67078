//! Data that nothing reads, although it looks as if it was meant to be read. A plan would take it for deleted, and prune its resources.
//!
//! A slip is an error for the nodes that it concerns. Where suil is unsure, it is a warning, and nothing is pruned on these nodes.

use super::layer_pattern::{PatternValues, PatternVariable};
use super::node_entry::NodeEntry;
use super::workspace::Workspace;
use super::{NameGlob, group_layers, misspelt_variables, unread_data};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Problem, problem::ProblemKind};

#[derive(Clone, Debug)]
pub struct DataSlip {
    pub problem: Problem,
    scope: SlipScope,
}

/// The nodes that a slip concerns.
#[derive(Clone, Debug)]
pub(super) enum SlipScope {
    AllNodes,
    Nodes(BTreeSet<Arc<str>>),
    NodesWithModule(String),
    /// The nodes that would read this path below `data/`. `*` matches any system.
    ReadersOf(String),
}

impl DataSlip {
    pub(super) fn certain(problem: Problem, scope: SlipScope) -> DataSlip {
        DataSlip { problem: problem.kind(ProblemKind::Failed), scope }
    }

    pub(super) fn unsure(problem: Problem, scope: SlipScope) -> DataSlip {
        let problem = problem.note("until this is settled, suil prunes nothing on the nodes concerned");
        DataSlip { problem: problem.kind(ProblemKind::Warning), scope }
    }

    pub fn is_certain(&self) -> bool {
        self.problem.kind != ProblemKind::Warning
    }

    pub fn concerns(&self, workspace: &Workspace, entry: &NodeEntry) -> bool {
        match &self.scope {
            SlipScope::AllNodes => true,
            SlipScope::Nodes(nodes) => nodes.contains(&entry.name),
            SlipScope::NodesWithModule(module) => entry.modules.contains(module),
            SlipScope::ReadersOf(path) => {
                let is_same = |own: &String| NameGlob::new(own).matches(path) || NameGlob::new(path).matches(own);
                list_layer_paths(workspace, entry).iter().any(is_same)
            }
        }
    }
}

/// Finds the slips in the names of files, and in the data of these nodes.
pub fn find_data_slips(workspace: &Workspace, entries: &[NodeEntry]) -> Vec<DataSlip> {
    [workspace.list_file_slips().to_vec(), find_node_slips(workspace, entries)].concat()
}

pub(super) fn find_node_slips(workspace: &Workspace, entries: &[NodeEntry]) -> Vec<DataSlip> {
    let checks = [
        unread_data::find_unread_data,
        misspelt_variables::find_misspelt_variables,
        group_layers::find_misspelt_groups,
    ];
    checks.iter().flat_map(|check| check(workspace, entries)).collect()
}

/// The paths at which the node looks for layers, with `*` for a system that is not known yet.
pub(super) fn list_layer_paths(workspace: &Workspace, entry: &NodeEntry) -> Vec<String> {
    let release = entry.release();
    let known = PatternValues {
        node: Some(&entry.name),
        family: entry.family().or(Some("*")),
        release: release.as_deref().or(Some("*")),
        groups: &entry.groups,
        ..PatternValues::default()
    };

    let mut paths = Vec::new();
    for pattern in &workspace.hierarchy().patterns {
        let roles = if pattern.uses(PatternVariable::Role) { Vec::from_iter(entry.roles.iter()) } else { vec![""] };
        let modules = match pattern.uses(PatternVariable::Module) {
            true => Vec::from_iter(entry.modules.iter().map(String::as_str)),
            false => vec![""],
        };

        for role in roles {
            let find = |module: &&str| pattern.path(PatternValues { role: Some(role), module: Some(module), ..known });
            paths.extend(modules.iter().filter_map(find));
        }
    }
    paths
}
