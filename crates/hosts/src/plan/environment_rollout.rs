//! The part of a rollout that belongs to one environment. A workspace without environments has one such part, for all nodes.

use crate::catalogue::Workspace;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use suil_base::core::{OrderBy, Problem};

#[derive(Clone, Default, Debug)]
pub struct EnvironmentRollout {
    pub name: Option<String>,
    /// A failed node whose file names no environment counts in all of them.
    pub nodes: BTreeSet<String>,
    /// The environments that must have succeeded before it begins.
    pub after: Vec<String>,
    /// The positions of its batches among all batches.
    pub batches: Range<usize>,
    /// If more nodes than this have failed, no further batch begins; `None`: no limit.
    pub most_failures: Option<usize>,
    /// The nodes whose failure does not count towards that limit. The default batches only try a change on one node first, so a node
    /// that could not be planned does not hold them up.
    pub uncounted_nodes: BTreeSet<String>,
    /// Set if more nodes are unreachable than the user allows. Then no batch begins.
    pub excess_unreachable: Option<Problem>,
    /// An environment in `after` that is known to have failed, with the cause. Then no batch begins.
    pub earlier_failure: Option<(String, String)>,
}

impl EnvironmentRollout {
    /// Divides the nodes, of which only the `usable` ones have valid data. The environments are in the order of the run.
    pub(super) fn divide<'a>(
        workspace: &Workspace,
        nodes: impl IntoIterator<Item = &'a str>,
        usable: &BTreeSet<&str>,
    ) -> Vec<EnvironmentRollout> {
        let mut by_name: BTreeMap<Option<String>, BTreeSet<String>> = BTreeMap::new();
        let mut unplaced = Vec::new();
        for node in nodes {
            match workspace.find_environment(node) {
                None if !usable.contains(node) => unplaced.push(node.to_owned()),
                name => drop(by_name.entry(name).or_default().insert(node.to_owned())),
            }
        }
        if by_name.is_empty() {
            by_name.insert(None, BTreeSet::new());
        }

        let mut environments = Vec::new();
        for (name, mut nodes) in by_name {
            nodes.extend(unplaced.iter().cloned());
            let after = workspace.environments().zip(name.as_deref()).map(|(setting, name)| setting.list_earlier(name));
            environments.push(EnvironmentRollout {
                after: after.unwrap_or_default().to_vec(),
                name,
                nodes,
                ..EnvironmentRollout::default()
            });
        }
        environments.order_by_key(|environment| environment.after.len());
        environments
    }

    /// True if no further batch begins after this number of failures.
    pub fn is_stopped(&self, failures: usize) -> bool {
        self.excess_unreachable.is_some()
            || self.earlier_failure.is_some()
            || self.most_failures.is_some_and(|most| failures > most)
    }

    /// ` in `staging``, for messages; empty without environments.
    pub fn format_place(&self) -> String {
        self.name.as_ref().map(|name| format!(" in `{name}`")).unwrap_or_default()
    }

    /// `effect` says what happens to this environment because of a failure in an `earlier` one.
    pub fn explain_order(&self, effect: &str, (earlier, cause): &(String, String)) -> Problem {
        let name = self.name.as_deref().unwrap_or_default();
        Problem::new(format!("environment `{name}` {effect}: it comes after `{earlier}`, where {cause}"))
    }
}
