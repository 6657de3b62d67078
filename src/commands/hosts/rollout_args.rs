//! The options for changing nodes in batches: `--batch`, `--max-failures`.

use super::host_run::HostRun;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{Problems, problem};
use suil_hosts::catalogue::{NodeRoles, RoleOrder};
use suil_hosts::plan::{NodeCount, Rollout};

/// The order in which nodes are changed, and when the rest is skipped.
#[derive(clap::Args, Clone, Debug, Default)]
pub struct RolloutArgs {
    /// Change the nodes in batches of N nodes, or of P percent of each role
    #[arg(long, value_name = "N|P%", help_heading = "Rolling", value_parser = parse_batch, allow_hyphen_values = true)]
    pub batch: Option<NodeCount>,
    /// Start no further batch once more than N nodes, or P percent of all, have failed [default: 0 with --batch]
    #[arg(long, value_name = "N|P%", help_heading = "Rolling", value_parser = parse_max_failures, allow_hyphen_values = true)]
    pub max_failures: Option<NodeCount>,
}

fn parse_batch(text: &str) -> Result<NodeCount, String> {
    match NodeCount::parse(text) {
        Some(NodeCount::Nodes(0) | NodeCount::Percent(0)) => Err("at least one node, such as `1` or `10%`".to_owned()),
        Some(share) => Ok(share),
        None => Err("a number of nodes such as `3`, or a share from `1%` to `100%`".to_owned()),
    }
}

fn parse_max_failures(text: &str) -> Result<NodeCount, String> {
    NodeCount::parse(text).ok_or_else(|| "a number of nodes such as `0`, or a share from `0%` to `100%`".to_owned())
}

impl HostRun {
    /// The batches of the run. They have hooks if `has_hooks` is true.
    ///
    /// # Errors
    /// The problems in `after` and in the hooks of the selected roles.
    pub fn rollout(&self, rolling: &RolloutArgs, has_hooks: bool) -> Result<Rollout, Problems> {
        let nodes = || self.catalogue.entries.iter().map(|entry| (&*entry.name, &entry.roles));
        let all: BTreeSet<NodeRoles> = nodes().map(|(_, roles)| roles.to_sorted()).collect();
        let roles: BTreeSet<&str> = all.iter().flat_map(NodeRoles::iter).collect();
        let mut problems = Problems::new();
        let role_order = self.workspace().role_order(roles.iter().copied()).unwrap_or_else(|found| {
            problems.extend(found);
            RoleOrder::default()
        });
        let mut hooks = BTreeMap::new();
        problems.extend(role_order.check_nodes(nodes()));
        for roles in all.into_iter().filter(|_| has_hooks) {
            match self.workspace().hooks_of_roles(&roles) {
                Ok(own) => drop(hooks.insert(roles, own)),
                Err(found) => problems.extend(found),
            }
        }
        problem::sort(&mut problems);
        match problems.is_empty() {
            true => Ok(Rollout::new(nodes(), &role_order, &hooks, rolling.batch, rolling.max_failures)),
            false => Err(problems),
        }
    }
}
