//! The stacks of a run, in their order.

use super::rules::TaskOrder;
use super::{StackEnvironment, TerraformStack};
use crate::graph::{self, Graph};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::{CollectMap, Problem, Problems, Result};

/// A stack that was selected for a run, with the reasons.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SelectedStack {
    pub key: String,
    /// As in [`crate::store::StackStatusRow`].
    pub reasons: Vec<String>,
    pub via: Vec<String>,
}

/// The stacks of a run, sorted by key, with their order: dependencies count directly and through stacks that are left
/// out.
#[derive(Clone, Debug)]
pub struct OrderedStacks {
    pub units: Vec<TerraformStack>,
    pub chosen: Vec<SelectedStack>,
    pub order: TaskOrder,
}

impl OrderedStacks {
    /// Prepares the selected stacks. A stack comes after those that it depends on, or with `backwards` after those that
    /// depend on it.
    ///
    /// # Errors
    /// All problems: stacks that cannot be prepared, or a cycle.
    pub fn new(
        environment: &StackEnvironment,
        graph: &Graph,
        chosen: Vec<SelectedStack>,
        backwards: bool,
    ) -> Result<OrderedStacks> {
        OrderedStacks::from_stacks(graph, chosen, backwards, |stack| TerraformStack::new(environment, graph, stack))
    }

    /// The same, with `unit` preparing each stack.
    pub fn from_stacks(
        graph: &Graph,
        chosen: Vec<SelectedStack>,
        backwards: bool,
        unit: impl Fn(&graph::Stack) -> Result<TerraformStack, Problem>,
    ) -> Result<OrderedStacks> {
        let chosen: BTreeMap<String, SelectedStack> =
            chosen.into_iter().map(|one| (one.key.clone(), one)).collect_map();
        let keys: BTreeSet<String> = chosen.keys().cloned().collect();
        let order = graph::StackOrder::new(graph);
        order
            .waves(&keys)
            .map_err(|cycles| cycles.iter().map(|cycle| dependency_cycle_problem(cycle)).collect::<Problems>())?;
        let before = order.predecessors(&keys);
        let stacks: HashMap<&str, &graph::Stack> =
            graph.stacks.iter().map(|stack| (stack.key.as_str(), stack)).collect();
        let (mut units, mut problems) = (Vec::new(), Problems::new());
        for key in &keys {
            match stacks.get(key.as_str()).map(|stack| unit(stack)) {
                Some(Ok(stack)) => units.push(stack),
                Some(Err(problem)) => problems.push(problem),
                None => problems.push(unknown_stack_problem(graph, key)),
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        let numbers: HashMap<&String, usize> = keys.iter().enumerate().map(|(at, key)| (key, at)).collect();
        let numbered = keys.iter().map(|key| {
            let before = before.get(key).into_iter().flatten();
            before.filter_map(|key| numbers.get(key).copied()).collect()
        });
        let order = TaskOrder::new(numbered.collect());
        let order = if backwards { order.reversed() } else { order };
        Ok(OrderedStacks { units, chosen: chosen.into_values().collect(), order })
    }

    pub fn len(&self) -> usize {
        self.units.len()
    }

    pub fn is_empty(&self) -> bool {
        self.units.is_empty()
    }

    pub fn contains(&self, key: &str) -> bool {
        self.position(key).is_some()
    }

    pub(super) fn position(&self, key: &str) -> Option<usize> {
        self.units.binary_search_by(|stack| stack.key().cmp(key)).ok()
    }

    /// The stacks that are not selected and depend on one of these, directly or indirectly; sorted.
    pub fn dependents(&self, graph: &Graph) -> Vec<String> {
        let mut found: BTreeSet<&str> = self.units.iter().map(|stack| stack.key()).collect();
        let mut open: Vec<&str> = found.iter().copied().collect();
        while let Some(key) = open.pop() {
            let edges = graph
                .edges
                .iter()
                .chain(&graph.unordered_reads)
                .filter(|edge| edge.kind.orders() && edge.to.key == key);
            open.extend(edges.map(|edge| edge.from.key.as_str()).filter(|key| found.insert(key)));
        }
        let own = |key: &&str| !self.units.iter().any(|stack| stack.key() == *key);
        found.into_iter().filter(own).map(str::to_owned).collect()
    }

    pub fn key(&self, at: usize) -> &str {
        self.units.get(at).map_or("", |stack| stack.key())
    }
}

/// The problem of stacks that depend on each other.
pub fn dependency_cycle_problem(cycle: &[String]) -> Problem {
    Problem::new(format!("stacks depend on each other in a cycle: {}", graph::format_cycle(cycle))).help(
        "remove one of their `depends_on` entries, or ignore an inferred dependency with `ignore_inferred` in \
         `.stackorder.yaml`; `suil infra why STACK` shows where each is written",
    )
}

/// The problem of an unknown stack. It lists the instances of a path, or similar names.
pub fn unknown_stack_problem(graph: &Graph, key: &str) -> Problem {
    let problem = Problem::usage(format!("stack `{key}` does not exist"));
    let instances: Vec<&str> = graph
        .stacks
        .iter()
        .filter(|stack| stack.path == graph::stack_key::split_key(key).0 && !stack.instance.is_empty())
        .map(|stack| stack.key.as_str())
        .collect();
    if !instances.is_empty() {
        let all = instances.iter().map(|key| format!("`{key}`")).collect::<Vec<_>>().join(", ");
        return problem.expected(format!("expected one of its instances: {all}"));
    }
    match suil_base::core::nearest::find_nearest(key, graph.stacks.iter().map(|stack| stack.key.as_str())) {
        Some(near) => problem.help(format!("did you mean `{near}`?")),
        None => problem.help("`suil infra graph` lists all stacks"),
    }
}
