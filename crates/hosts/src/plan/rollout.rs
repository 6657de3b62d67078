//! The order in which a run changes its nodes, in batches, and the number of failures after which it stops.

use super::{EnvironmentRollout, Plan};
use crate::catalogue::{BatchHook, BatchHooks, NodeCount, NodeEntry, NodeRoles, RoleOrder, Workspace};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{Mask, OrderBy, PlainValue, Problem, Problems, problem};

/// A change goes to one node of each role first, and to the others once that node works.
const DEFAULT_SIZES: &[NodeCount] = &[NodeCount::Nodes(1), NodeCount::Percent(100)];

/// The size of batches and the limit of failures, as the user gave them.
#[derive(Clone, Default, Debug)]
pub struct RolloutLimits {
    /// The sizes of the first batches. The last size is repeated. If empty, the roles decide.
    pub batch: Vec<NodeCount>,
    pub max_failures: Option<NodeCount>,
    pub max_unreachable: Option<NodeCount>,
    /// The number of nodes in all shards, to which `max_unreachable` then refers.
    pub nodes_of_all_shards: Option<usize>,
}

/// The order of the nodes, and the limit of failures.
#[derive(Clone, Default, Debug)]
pub struct Rollout {
    /// The batches of all environments, in order.
    pub batches: Vec<Batch>,
    /// Each has its own batches and limits, and ends before the next one begins.
    pub environments: Vec<EnvironmentRollout>,
    /// True if the command line has the size of the batches.
    pub has_batch_size: bool,
    /// The nodes that are not changed because the run could not finish their change, and the reason.
    pub unfinishable: Vec<(Vec<String>, Problem)>,
}

/// All that the data says about the rollout of some roles.
#[derive(Default)]
pub struct RoleRules {
    pub order: RoleOrder,
    pub hooks: RoleHooks,
    /// The sizes of each role's batches. Nodes without a role have the empty name.
    pub sizes: BTreeMap<String, Vec<NodeCount>>,
    /// The roles for which the data asks for batches. The others have the default sizes, or none.
    rolling_roles: BTreeSet<String>,
    /// For each role, the included roles whose sizes it overrides.
    overridden_roles: BTreeMap<String, Vec<String>>,
}

/// Nodes that are changed together.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Batch {
    /// Sorted by the names of the roles.
    pub parts: Vec<RoleBatch>,
}

/// The nodes of a batch that have the same roles.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct RoleBatch {
    /// Most nodes have one; some have none.
    pub roles: Vec<String>,
    /// The roles that come before one of these.
    pub after: BTreeSet<String>,
    pub nodes: Vec<String>,
    /// The hooks of each role.
    pub hooks: Vec<(String, BatchHooks)>,
}

/// Roles of a batch with the same hooks, and those of their nodes that have operations.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HookGroup<'a> {
    pub roles: Vec<&'a str>,
    pub nodes: Vec<&'a str>,
    pub hooks: &'a BatchHooks,
}

impl RoleRules {
    /// Reads the rules for the roles of these nodes. They have hooks if `has_hooks` is true.
    pub fn read(workspace: &Workspace, entries: &[NodeEntry], has_hooks: bool) -> Result<RoleRules, Problems> {
        let nodes = || entries.iter().map(|entry| (&*entry.name, &entry.roles));
        let role_sets: BTreeSet<NodeRoles> = nodes().map(|(_, roles)| roles.to_sorted()).collect();
        let roles: BTreeSet<&str> = role_sets.iter().flat_map(NodeRoles::iter).collect();

        let mut rules = RoleRules::default();
        let mut problems = Problems::new();
        match workspace.role_order(roles.iter().copied()) {
            Ok(order) => rules.order = order,
            Err(found) => problems.extend(found),
        }
        problems.extend(rules.order.check_nodes(nodes()));

        for role in roles.iter().copied().map(Some).chain([None]) {
            match workspace.batch_sizes(role) {
                Ok(sizes) => rules.add_sizes(role.unwrap_or_default(), sizes),
                Err(found) => problems.extend(found),
            }
        }

        for role in &roles {
            rules.overridden_roles.insert((*role).to_owned(), workspace.list_overridden_batch_roles(role));
        }

        for roles in role_sets.iter().filter(|_| has_hooks) {
            match workspace.hooks_of_roles(roles) {
                Ok(hooks) => drop(rules.hooks.insert(roles.clone(), hooks)),
                Err(found) => problems.extend(found),
            }
        }

        problem::sort(&mut problems);
        if problems.is_empty() { Ok(rules) } else { Err(problems) }
    }

    fn add_sizes(&mut self, role: &str, written: Option<Vec<NodeCount>>) {
        if written.as_ref().is_some_and(|sizes| !sizes.is_empty()) {
            self.rolling_roles.insert(role.to_owned());
        }
        self.sizes.insert(role.to_owned(), written.unwrap_or_else(|| DEFAULT_SIZES.to_vec()));
    }

    /// The roles of a node whose sizes apply to it.
    fn list_deciding_roles<'a>(&self, roles: &'a NodeRoles) -> Vec<&'a str> {
        let overridden = Vec::from_iter(roles.iter().filter_map(|role| self.overridden_roles.get(role)).flatten());
        name_roles(roles).into_iter().filter(|role| !overridden.iter().any(|other| other == role)).collect()
    }

    fn asks_for_batches(&self, roles: &NodeRoles) -> bool {
        name_roles(roles).into_iter().any(|role| self.rolling_roles.contains(role))
    }
}

impl Rollout {
    /// The batches of these nodes for their `plan`, which also has the nodes without valid data.
    pub fn build(
        workspace: &Workspace,
        entries: &[NodeEntry],
        rules: &RoleRules,
        plan: &Plan,
        limits: &RolloutLimits,
    ) -> Rollout {
        let usable: BTreeSet<&str> = entries.iter().map(|entry| &*entry.name).collect();
        let planned = plan.nodes.iter().map(|node| node.node.as_str());

        let working: BTreeSet<&str> = plan.nodes_with_turns().collect();
        let has_given_sizes = |entry: &NodeEntry| !limits.batch.is_empty() || rules.asks_for_batches(&entry.roles);

        // The new members of a cluster may wait for each other, so only sizes that the user has given split them.
        let new: BTreeSet<&str> = plan.nodes.iter().filter(|node| node.installs_role).map(|node| &*node.node).collect();
        let mut changing = working.clone();
        for entry in entries.iter().filter(|entry| new.contains(&*entry.name) && !has_given_sizes(entry)) {
            changing.remove(&*entry.name);
        }

        let mut rollout = Rollout { has_batch_size: !limits.batch.is_empty(), ..Rollout::default() };
        for mut environment in EnvironmentRollout::divide(workspace, planned, &usable) {
            let own = entries.iter().filter(|entry| environment.nodes.contains(&*entry.name));
            let has_given_limits = limits.max_failures.is_some() || own.clone().any(has_given_sizes);
            let nodes = own.map(|entry| (&*entry.name, &entry.roles));
            let (batches, most_failures) = Rollout::divide(nodes, rules, &limits.batch, limits.max_failures, &changing);

            environment.batches = rollout.batches.len()..rollout.batches.len() + batches.len();
            environment.most_failures = most_failures;
            if !has_given_limits {
                let bystanders = environment.nodes.iter().filter(|node| !working.contains(node.as_str()));
                environment.uncounted_nodes = bystanders.cloned().collect();
            }
            rollout.batches.extend(batches);
            rollout.environments.push(environment);
        }
        rollout
    }

    /// Divides nodes, each with its roles, into batches. Roles are in the order of their `after`, then by name. No batch
    /// contains two roles of which one comes after the other, except on a node that has both.
    ///
    /// A number counts the nodes of a batch. A percentage counts within each role, so that no role ever has more than
    /// that part of its nodes in a batch. The sizes begin again for the roles that come after others.
    ///
    /// The first of several sizes is a canary, so these sizes count only the `changing` nodes. The others join the last batch.
    /// The same holds for the sizes in the data, which count within each role.
    ///
    /// Also returns the number of nodes that may fail.
    fn divide<'a>(
        nodes: impl IntoIterator<Item = (&'a str, &'a NodeRoles)>,
        rules: &RoleRules,
        batch: &[NodeCount],
        max_failures: Option<NodeCount>,
        changing: &BTreeSet<&str>,
    ) -> (Vec<Batch>, Option<usize>) {
        let mut groups: NodesByRoles<'_> = BTreeMap::new();
        nodes.into_iter().for_each(|(node, roles)| groups.entry(roles.to_sorted()).or_default().push(node));
        let total = groups.values().map(Vec::len).sum();
        let mut most_failures = max_failures.map(|most| most.allowed_failures(total));
        if !batch.is_empty() {
            most_failures.get_or_insert(0);
        }

        let splitter = BatchSplitter::new(&groups, rules);
        let mut all = Vec::new();
        for level in group_roles_by_order(groups.keys().collect(), &rules.order) {
            let batches = splitter.split(&level, batch, &|node| batch.len() == 1 || changing.contains(node));
            if batches.len() > 1 {
                most_failures.get_or_insert(0);
            }
            all.extend(batches);
        }
        (all, most_failures)
    }

    /// The lowest limit of failures among the environments.
    pub fn find_lowest_limit(&self) -> Option<usize> {
        self.environments.iter().filter_map(|environment| environment.most_failures).min()
    }

    /// `[{batch, roles, nodes, hooks: [{hook, roles, nodes, command, timeout, place}]}]`; `works` returns true for
    /// nodes with operations.
    pub fn to_plain_value(&self, mask: &Mask, works: &dyn Fn(&str) -> bool) -> PlainValue {
        let hook = |name: &str, group: &HookGroup<'_>, hook: &BatchHook| {
            PlainValue::from_iter([
                ("hook", PlainValue::from(name)),
                ("roles", group.roles.iter().map(|role| PlainValue::from(*role)).collect()),
                ("nodes", group.nodes.iter().map(|node| PlainValue::from(*node)).collect()),
                ("command", hook.words.iter().map(|word| PlainValue::Str(mask.apply(word))).collect()),
                ("timeout", PlainValue::Int(hook.timeout.as_secs().try_into().unwrap_or(i64::MAX))),
                ("place", PlainValue::from(hook.place.to_string())),
            ])
        };
        let batch = |(n, wave): (usize, &Batch)| {
            let groups = wave.groups(works);
            let before = groups.iter().filter_map(|g| g.hooks.before.as_ref().map(|h| hook("before_batch", g, h)));
            let after = groups.iter().filter_map(|g| g.hooks.after.as_ref().map(|h| hook("after_batch", g, h)));
            let mut value = PlainValue::from_iter([
                ("batch", PlainValue::from(n + 1)),
                ("roles", wave.roles().into_iter().map(PlainValue::from).collect()),
                ("nodes", wave.nodes().map(PlainValue::from).collect()),
                ("hooks", before.chain(after).collect()),
            ]);

            let environment = self.environments.iter().find(|environment| environment.batches.contains(&n));
            if let Some(name) = environment.and_then(|environment| environment.name.as_ref()) {
                value.set("environment", name);
            }
            value
        };
        self.batches.iter().enumerate().map(batch).collect()
    }
}

impl Batch {
    pub fn nodes(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().flat_map(|part| &part.nodes).map(String::as_str)
    }

    /// The roles of the nodes, by name.
    pub fn roles(&self) -> BTreeSet<&str> {
        self.parts.iter().flat_map(|part| &part.roles).map(String::as_str).collect()
    }

    /// The nodes with operations and hooks. Roles with the same hooks are together.
    pub fn groups(&self, works: impl Fn(&str) -> bool) -> Vec<HookGroup<'_>> {
        let mut groups: Vec<HookGroup<'_>> = Vec::new();
        for part in self.parts.iter().filter(|part| part.hooks.iter().any(|(_, hooks)| !hooks.is_empty())) {
            let nodes: Vec<&str> = part.nodes.iter().map(String::as_str).filter(|node| works(node)).collect();
            if nodes.is_empty() {
                continue;
            }
            for (role, hooks) in part.hooks.iter().filter(|(_, hooks)| !hooks.is_empty()) {
                // Nodes without a role have hooks under an empty name.
                let role = Some(role.as_str()).filter(|role| !role.is_empty());
                match groups.iter_mut().find(|group| group.hooks == hooks) {
                    Some(group) => {
                        group.roles.extend(role.filter(|role| !group.roles.contains(role)));
                        // Two roles of the same nodes may have the same hooks.
                        if group.nodes.last() != nodes.last() {
                            group.nodes.extend(&nodes);
                        }
                    }
                    None => groups.push(HookGroup { roles: role.into_iter().collect(), nodes: nodes.clone(), hooks }),
                }
            }
        }
        groups
    }
}

/// The hooks for each set of roles, which is sorted by name; each hook with its role.
pub type RoleHooks = BTreeMap<NodeRoles, Vec<(String, BatchHooks)>>;

type NodesByRoles<'a> = BTreeMap<NodeRoles, Vec<&'a str>>;
type NodeWithRoles<'a> = (&'a str, &'a NodeRoles);

/// The sets of roles in levels: the first level comes after none of the others, each further one after a set of the
/// level before.
fn group_roles_by_order<'a>(mut open: BTreeSet<&'a NodeRoles>, role_order: &RoleOrder) -> Vec<BTreeSet<&'a NodeRoles>> {
    let mut levels = Vec::new();
    while !open.is_empty() {
        let free = |roles: &&&NodeRoles| !open.iter().any(|other| role_order.is_before(other, roles));
        let mut level: BTreeSet<&NodeRoles> = open.iter().filter(free).copied().collect();
        if level.is_empty() {
            // A cycle; it was refused when the order was read.
            level = open.clone();
        }
        open.retain(|roles| !level.contains(roles));
        levels.push(level);
    }
    levels
}

/// A node without a role has the empty name.
fn name_roles(roles: &NodeRoles) -> Vec<&str> {
    if roles.is_empty() { vec![""] } else { roles.iter().collect() }
}

/// The last size is repeated.
fn find_size(sizes: &[NodeCount], batch: usize) -> Option<NodeCount> {
    sizes.get(batch).or(sizes.last()).copied()
}

/// How far the batches have come with one role. Its nodes form groups of the role's sizes, and a group begins only after the
/// last node of the group before it.
#[derive(Default)]
struct RoleProgress {
    /// The number of groups that are full.
    full_groups: usize,
    /// The number of nodes in the open group.
    open_nodes: usize,
    /// The first batch that the open group may use.
    first_batch: usize,
    /// The batch after the last one that has a node of the role.
    next_batch: usize,
}

/// Divides the nodes of one level into batches.
struct BatchSplitter<'a> {
    groups: &'a NodesByRoles<'a>,
    rules: &'a RoleRules,
    /// The number of selected nodes with each role.
    role_totals: BTreeMap<&'a str, usize>,
}

impl<'a> BatchSplitter<'a> {
    fn new(groups: &'a NodesByRoles<'a>, rules: &'a RoleRules) -> BatchSplitter<'a> {
        let mut role_totals = BTreeMap::new();
        for (roles, nodes) in groups {
            name_roles(roles).into_iter().for_each(|role| *role_totals.entry(role).or_default() += nodes.len());
        }
        BatchSplitter { groups, rules, role_totals }
    }

    /// `sizes` come from the command line. The nodes that take no room join the last batch.
    fn split(
        &self,
        level: &BTreeSet<&NodeRoles>,
        sizes: &[NodeCount],
        takes_room: &dyn Fn(&str) -> bool,
    ) -> Vec<Batch> {
        let groups = self.groups.iter().filter(|(roles, _)| level.contains(roles));
        let nodes = groups.flat_map(|(roles, nodes)| nodes.iter().map(move |node| (*node, roles)));
        let (counted, others): (Vec<_>, Vec<_>) = nodes.partition(|(node, _)| takes_room(node));

        let mut batches = if sizes.iter().any(|size| matches!(size, NodeCount::Nodes(_))) {
            self.fill_batches(counted, sizes)
        } else {
            self.follow_role_sizes(counted, sizes)
        };
        let mut last = batches.pop().unwrap_or_default();
        last.extend(others);
        batches.push(last);

        let to_batch = |mut nodes: Vec<NodeWithRoles<'_>>| {
            nodes.order_by_key(|(node, roles)| (*roles, *node));
            let parts = nodes.chunk_by(|(_, one), (_, other)| one == other);
            Batch { parts: parts.filter_map(|nodes| self.part(nodes)).collect() }
        };
        batches.into_iter().map(to_batch).collect()
    }

    /// Gives each role its own sequence of sizes, whatever other roles its nodes have. So its first nodes by name always come
    /// before its other nodes.
    fn follow_role_sizes(
        &self,
        mut nodes: Vec<NodeWithRoles<'a>>,
        shares: &[NodeCount],
    ) -> Vec<Vec<NodeWithRoles<'a>>> {
        nodes.order_by_key(|(node, _)| *node);
        let mut batches: Vec<Vec<NodeWithRoles<'a>>> = Vec::new();
        let mut progress: BTreeMap<&str, RoleProgress> = BTreeMap::new();

        for (node, roles) in nodes {
            let names = self.rules.list_deciding_roles(roles);
            let batch = names.iter().filter_map(|role| Some(progress.get(role)?.first_batch)).max().unwrap_or(0);
            batches.resize_with(batches.len().max(batch + 1), Vec::new);
            batches.get_mut(batch).into_iter().for_each(|nodes| nodes.push((node, roles)));

            for role in names {
                let own = progress.entry(role).or_default();
                own.open_nodes += 1;
                own.next_batch = own.next_batch.max(batch + 1);

                let role_size = || find_size(self.rules.sizes.get(role)?, own.full_groups);
                let size = find_size(shares, own.full_groups).or_else(role_size);
                if size.is_some_and(|size| own.open_nodes >= size.batch_size(self.count_nodes(role))) {
                    *own = RoleProgress {
                        full_groups: own.full_groups + 1,
                        open_nodes: 0,
                        first_batch: own.next_batch,
                        ..*own
                    };
                }
            }
        }
        batches
    }

    /// Puts each node into the first batch that has room for it. A number limits the whole batch, and a share each role in it.
    fn fill_batches(&self, nodes: Vec<NodeWithRoles<'a>>, sizes: &[NodeCount]) -> Vec<Vec<NodeWithRoles<'a>>> {
        let mut batches: Vec<Vec<NodeWithRoles<'a>>> = Vec::new();
        let mut role_counts: BTreeMap<(usize, &str), usize> = BTreeMap::new();

        for alike in nodes.chunk_by(|(_, one), (_, other)| one == other) {
            let mut batch = 0;
            for &(node, roles) in alike {
                let names = name_roles(roles);
                let is_full = |batch: usize, members: usize| match find_size(sizes, batch) {
                    Some(share @ NodeCount::Percent(_)) => names.iter().any(|role| {
                        role_counts
                            .get(&(batch, *role))
                            .is_some_and(|count| *count >= share.batch_size(self.count_nodes(role)))
                    }),
                    size => size.is_some_and(|size| members >= size.batch_size(members)),
                };
                while batches.get(batch).is_some_and(|members| is_full(batch, members.len())) {
                    batch += 1;
                }

                batches.resize_with(batches.len().max(batch + 1), Vec::new);
                batches.get_mut(batch).into_iter().for_each(|nodes| nodes.push((node, roles)));
                names.into_iter().for_each(|role| *role_counts.entry((batch, role)).or_default() += 1);
            }
        }
        batches
    }

    fn count_nodes(&self, role: &str) -> usize {
        self.role_totals.get(role).copied().unwrap_or_default()
    }

    /// The nodes must have the same roles.
    fn part(&self, nodes: &[NodeWithRoles<'_>]) -> Option<RoleBatch> {
        let (_, roles) = *nodes.first()?;
        Some(RoleBatch {
            roles: roles.iter().map(str::to_owned).collect(),
            after: roles.iter().flat_map(|role| self.rules.order.before(role)).map(str::to_owned).collect(),
            nodes: nodes.iter().map(|(node, _)| (*node).to_owned()).collect(),
            hooks: self.rules.hooks.get(roles).cloned().unwrap_or_default(),
        })
    }
}

#[cfg(test)]
#[path = "rollout_test.rs"]
mod tests;
