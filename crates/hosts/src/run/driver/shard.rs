//! Splits the selected nodes over several machines, which do not talk to each other.

use super::{HostDriver, find_schedule};
use crate::catalogue::{self, Catalogue, FactSource, NodeEntry, NodeRoles, NodeSelection, PROBE};
use std::collections::{BTreeSet, HashMap};
use suil_base::core::{Place, PlainValue, Problem, Result, digest, problem::ProblemKind};

/// Part `index` of `count`, from 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shard {
    pub index: u16,
    pub count: u16,
}

/// A shard of a selection.
pub struct ShardNodes {
    pub shard: Shard,
    pub nodes: Vec<String>,
    pub other_nodes: BTreeSet<String>,
    /// The number of nodes in all shards, and a digest of their names.
    pub total: usize,
    digest: String,
    /// A digest of `data/`, which covers uncommitted changes.
    data: String,
}

impl Shard {
    /// Reads `2/4`.
    pub fn parse(text: &str) -> Option<Shard> {
        let (index, count) = text.split_once('/')?;
        Some(Shard { index: index.parse().ok()?, count: count.parse().ok()? })
            .filter(|shard| (1..=shard.count).contains(&shard.index))
    }

    /// Only the name decides, so a node stays in its shard when others are added, and in every release.
    fn has_node(self, node: &str) -> bool {
        let hash = digest::sha256(node.as_bytes());
        u64::from_str_radix(hash.get(..12).unwrap_or_default(), 16)
            .is_ok_and(|hash| hash % u64::from(self.count) + 1 == u64::from(self.index))
    }
}

impl ShardNodes {
    /// `{index, count, nodes, sha256, data}`, for the record.
    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("index", PlainValue::Int(self.shard.index.into())),
            ("count", PlainValue::Int(self.shard.count.into())),
            ("nodes", PlainValue::from(self.total)),
            ("sha256", PlainValue::from(&self.digest)),
            ("data", PlainValue::from(&self.data)),
        ])
    }
}

impl HostDriver {
    /// Returns the nodes of a shard. `selection` is `None` if no node is selected.
    ///
    /// # Errors
    /// With `may_change`, a selected node must wait for another one. All shards refuse that, whichever nodes they have.
    pub fn select_shard(
        &self,
        selection: Option<&NodeSelection>,
        shard: Shard,
        may_change: bool,
    ) -> Result<ShardNodes> {
        let all = selection
            .map(|selection| catalogue::select_node_names(&self.context.workspace, selection))
            .transpose()?
            .unwrap_or_default();
        if let Some(selection) = selection.filter(|_| may_change && shard.count > 1) {
            // A node with invalid data fails in its own shard.
            let entries = Catalogue::build_valid(&self.context.workspace, selection)?.0.entries;
            self.check_role_order(&entries)?;
            self.check_environment_order(&entries)?;
            self.check_lookups(selection, &entries, &all)?;
        }
        let digest = digest::sha256(all.iter().map(|node| format!("{node}\n")).collect::<String>().as_bytes());
        Ok(ShardNodes {
            shard,
            total: all.len(),
            digest,
            data: self.context.workspace.digest_data()?,
            other_nodes: all.iter().filter(|node| !shard.has_node(node)).cloned().collect(),
            nodes: all.into_iter().filter(|node| shard.has_node(node)).collect(),
        })
    }

    fn check_role_order(&self, entries: &[NodeEntry]) -> Result<()> {
        let sets: BTreeSet<NodeRoles> = entries.iter().map(|entry| entry.roles.to_sorted()).collect();
        let order =
            self.context.workspace.role_order(sets.iter().flat_map(NodeRoles::iter).collect::<BTreeSet<_>>())?;
        let mut pairs = sets.iter().flat_map(|first| sets.iter().map(move |then| (first, then)));
        match pairs.find(|(first, then)| order.is_before(first, then)) {
            Some((first, then)) => Err(refuse_split(
                format!("role `{then}` comes after `{first}`"),
                None,
                "apply these roles in separate stages, in this order",
            )
            .into()),
            None => Ok(()),
        }
    }

    fn check_environment_order(&self, entries: &[NodeEntry]) -> Result<()> {
        let Some(setting) = self.context.workspace.environments() else { return Ok(()) };
        let names: BTreeSet<&str> = entries.iter().filter_map(|entry| entry.environment.as_deref()).collect();

        for name in &names {
            if let Some(earlier) = setting.list_earlier(name).iter().find(|earlier| names.contains(earlier.as_str())) {
                let help = format!("apply one environment at a time, with `--where {}=NAME`", setting.group);
                return Err(refuse_split(format!("environment `{name}` comes after `{earlier}`"), None, &help).into());
            }
        }
        Ok(())
    }

    /// Refuses readers of facts that the run may change. Names and addresses of nodes seldom change, and may be read.
    fn check_lookups(
        &self,
        selection: &NodeSelection,
        entries: &[NodeEntry],
        selected: &BTreeSet<String>,
    ) -> Result<()> {
        let refuse = |reader: &str, provider: &str, place| {
            let help = "apply the nodes that are read in an earlier stage, or leave out `--shard`";
            Err(refuse_split(
                format!("node `{reader}` reads facts of `{provider}` that this run may change"),
                place,
                help,
            )
            .into())
        };
        let may_change = |fact: &&FactSource| fact.module() != PROBE && selected.contains(&*fact.node);
        // Many entries share one answer, so its facts are filtered once.
        let mut answers: HashMap<_, Vec<&FactSource>> = HashMap::new();
        for entry in entries {
            for facts in entry.list_looked_up_facts() {
                let changing = answers
                    .entry((facts.as_ptr(), facts.len()))
                    .or_insert_with(|| facts.iter().filter(may_change).collect());
                if let Some(fact) = changing.iter().find(|fact| fact.node != entry.name) {
                    return refuse(&entry.name, &fact.node, Some(fact.place));
                }
            }
        }
        let project = (&self.context.workspace, &*self.context.modules, &*self.context.layers);
        let (schedule, _) = find_schedule(project, (selection, &self.options.modules), &[], true)?;
        let outputs =
            schedule.output_dependencies().iter().map(|need| (&need.reader, &need.provider, Some(need.place)));
        let layers = schedule.layer_dependencies().iter().map(|need| (&need.layer.node, &need.provider, need.place));
        outputs
            .chain(layers)
            .find(|(reader, provider, _)| reader != provider)
            .map_or(Ok(()), |(reader, provider, place)| refuse(reader, provider, place))
    }
}

fn refuse_split(reason: String, place: Option<Place>, help: &str) -> Problem {
    let problem = Problem::new(format!("this run cannot be split into shards: {reason}")).kind(ProblemKind::Refused);
    Problem { place, ..problem }.note("shards do not wait for each other").help(help)
}
