//! Compares two runs: their nodes, results, public configs and operations.

use super::RunRecord;
use super::run_report::{NodeReport, OperationReport, OperationStatus};
use indexmap::IndexMap;
use std::collections::BTreeMap;
use suil_base::core::{CollectMap, PlainValue, Problem, secret_digest::is_same_digest};

/// The differences between two runs.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct RunDifference {
    /// Nodes that only the first run has, and only the second.
    pub first_only: Vec<String>,
    pub second_only: Vec<String>,
    /// Nodes of both runs with differences; nodes with the same differences are together.
    pub groups: Vec<(Vec<String>, NodeDifference)>,
    /// Nodes of both runs without differences.
    pub same: Vec<String>,
}

/// The differences of one node.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct NodeDifference {
    pub outcome: Option<(String, String)>,
    /// The run without configs of the node, because the node was not reached: `first` or `second`.
    pub unrecorded: Option<&'static str>,
    pub modules_added: Vec<String>,
    pub modules_removed: Vec<String>,
    /// Both lists, if the modules are the same in another order.
    pub order: Option<(Vec<String>, Vec<String>)>,
    /// By path: `role`, `deployment.ssh_port`, `nginx.sites[0].root`.
    pub values: Vec<(String, RunValueChange)>,
    /// By module and title.
    pub operations: Vec<(String, String, OperationChange)>,
}

/// A value of one or both runs.
#[derive(Clone, PartialEq, Debug)]
pub struct RunValueChange {
    pub before: Option<PlainValue>,
    pub after: Option<PlainValue>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OperationChange {
    FirstOnly(OperationStatus),
    SecondOnly(OperationStatus),
    /// It was planned in both runs, with different results.
    Fate(OperationStatus, OperationStatus),
    /// It has the same result in both runs, but other changes, for example another content.
    Other(OperationStatus),
}

/// Compares two runs.
pub fn compare_runs(first: &RunRecord, second: &RunRecord) -> Result<RunDifference, Problem> {
    let (one, other) = (read_node_reports(first)?, read_node_reports(second)?);
    let mut difference = RunDifference {
        first_only: one.keys().filter(|node| !other.contains_key(*node)).cloned().collect(),
        second_only: other.keys().filter(|node| !one.contains_key(*node)).cloned().collect(),
        ..RunDifference::default()
    };
    for (name, before) in &one {
        let Some(after) = other.get(name) else { continue };
        let found = compare_nodes(first, second, before, after)?;
        if found == NodeDifference::default() {
            difference.same.push(name.clone());
            continue;
        }
        match difference.groups.iter_mut().find(|(_, known)| *known == found) {
            Some((names, _)) => names.push(name.clone()),
            None => difference.groups.push((vec![name.clone()], found)),
        }
    }
    Ok(difference)
}

fn read_node_reports(run: &RunRecord) -> Result<BTreeMap<String, NodeReport>, Problem> {
    Ok(run.report()?.nodes.into_iter().map(|node| (node.node.clone(), node)).collect_map())
}

fn compare_nodes(
    first: &RunRecord,
    second: &RunRecord,
    before: &NodeReport,
    after: &NodeReport,
) -> Result<NodeDifference, Problem> {
    let mut found = NodeDifference::default();
    let outcome = (before.end.outcome.clone(), after.end.outcome.clone());
    // A record with only configs has no results.
    found.outcome = Some(outcome).filter(|(one, other)| one != other && !one.is_empty() && !other.is_empty());
    match (first.entry(&before.node)?, second.entry(&after.node)?) {
        (Some(one), Some(other)) => compare_configs(first, second, before, after, (one, other), &mut found)?,
        (None, Some(_)) if !first.is_command()? => found.unrecorded = Some("first"),
        (Some(_), None) if !second.is_command()? => found.unrecorded = Some("second"),
        _ => {}
    }
    found.operations = compare_operations(before, after);
    Ok(found)
}

fn compare_configs(
    first: &RunRecord,
    second: &RunRecord,
    before: &NodeReport,
    after: &NodeReport,
    entries: (PlainValue, PlainValue),
    found: &mut NodeDifference,
) -> Result<(), Problem> {
    let missing = |of: &NodeReport, from: &NodeReport| -> Vec<String> {
        of.modules.iter().filter(|module| !from.modules.contains(module)).cloned().collect()
    };
    found.modules_added = missing(after, before);
    found.modules_removed = missing(before, after);
    if found.modules_added.is_empty() && found.modules_removed.is_empty() && before.modules != after.modules {
        found.order = Some((before.modules.clone(), after.modules.clone()));
    }
    let bare = |entry: PlainValue| match entry {
        PlainValue::Map(mut map) => {
            map.shift_remove("modules");
            PlainValue::Map(map)
        }
        other => other,
    };
    compare_values("", &bare(entries.0), &bare(entries.1), &mut found.values);
    let after: IndexMap<String, PlainValue> = second.configs(&after.node)?.into_iter().collect();
    for (module, one) in first.configs(&before.node)? {
        // A run of some modules says nothing about the others.
        if let Some(other) = after.get(&module) {
            compare_values(&module, &one, other, &mut found.values);
        }
    }
    Ok(())
}

/// Mappings are compared key by key, lists of the same length item by item, other values as a whole.
fn compare_values(path: &str, one: &PlainValue, other: &PlainValue, found: &mut Vec<(String, RunValueChange)>) {
    match (one, other) {
        (one, other) if one == other => {}
        (PlainValue::Str(one), PlainValue::Str(other)) if is_same_digest(one, other) => {}
        (PlainValue::Map(one), PlainValue::Map(other)) => {
            let keys = one.keys().chain(other.keys().filter(|key| !one.contains_key(*key)));
            for key in keys {
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                match (one.get(key), other.get(key)) {
                    (Some(one), Some(other)) => compare_values(&path, one, other, found),
                    (before, after) => {
                        found.push((path, RunValueChange { before: before.cloned(), after: after.cloned() }));
                    }
                }
            }
        }
        (PlainValue::List(one), PlainValue::List(other)) if one.len() == other.len() => {
            for (n, (one, other)) in one.iter().zip(other).enumerate() {
                compare_values(&format!("{path}[{n}]"), one, other, found);
            }
        }
        (one, other) => {
            found.push((path.to_owned(), RunValueChange { before: Some(one.clone()), after: Some(other.clone()) }));
        }
    }
}

/// True if the values are the same, whichever version of suil wrote the digests.
fn is_same_value(one: &PlainValue, other: &PlainValue) -> bool {
    let mut found = Vec::new();
    compare_values("", one, other, &mut found);
    found.is_empty()
}

/// The operation of the other run that is the same as `step`.
fn find_same_operation<'a>(other: &'a NodeReport, step: &OperationReport) -> Option<&'a OperationReport> {
    other.steps.iter().find(|known| known.module == step.module && known.title == step.title)
}

fn compare_operations(before: &NodeReport, after: &NodeReport) -> Vec<(String, String, OperationChange)> {
    let mut found = Vec::new();
    let mut add = |module: &str, title: &str, change| found.push((module.to_owned(), title.to_owned(), change));
    for step in &before.steps {
        match find_same_operation(after, step) {
            None => add(&step.module, &step.title, OperationChange::FirstOnly(step.fate)),
            Some(other) if other.fate != step.fate => {
                add(&step.module, &step.title, OperationChange::Fate(step.fate, other.fate));
            }
            Some(other) if !is_same_value(&other.diff, &step.diff) => {
                add(&step.module, &step.title, OperationChange::Other(step.fate));
            }
            Some(_) => {}
        }
    }
    for step in &after.steps {
        if find_same_operation(before, step).is_none() {
            add(&step.module, &step.title, OperationChange::SecondOnly(step.fate));
        }
    }
    found
}

impl RunDifference {
    pub fn is_empty(&self) -> bool {
        self.first_only.is_empty() && self.second_only.is_empty() && self.groups.is_empty()
    }

    /// `{first, second, first_only, second_only, same, groups: [{nodes, outcome, unrecorded, modules, values,
    /// operations}]}`.
    pub fn to_plain_value(&self, first: &RunRecord, second: &RunRecord) -> PlainValue {
        let names = |names: &[String]| names.iter().map(PlainValue::from).collect::<PlainValue>();
        let group = |(nodes, found): &(Vec<String>, NodeDifference)| {
            let mut group = PlainValue::from_iter([("nodes", names(nodes))]);
            for (key, value) in found.to_plain_value().as_map().into_iter().flatten() {
                group.set(key, value.clone());
            }
            group
        };
        PlainValue::from_iter([
            ("first", PlainValue::from(&first.id)),
            ("second", PlainValue::from(&second.id)),
            ("first_only", names(&self.first_only)),
            ("second_only", names(&self.second_only)),
            ("same", names(&self.same)),
            ("groups", self.groups.iter().map(group).collect()),
        ])
    }
}

impl NodeDifference {
    fn to_plain_value(&self) -> PlainValue {
        let names = |names: &[String]| names.iter().map(PlainValue::from).collect::<PlainValue>();
        let both =
            |before: PlainValue, after: PlainValue| PlainValue::from_iter([("before", before), ("after", after)]);
        let outcome = self.outcome.as_ref().map(|(one, other)| both(PlainValue::from(one), PlainValue::from(other)));
        let order = self.order.as_ref().map(|(one, other)| both(names(one), names(other)));
        let values = self.values.iter().map(|(path, change)| {
            let mut value = PlainValue::from_iter([("path", PlainValue::from(path))]);
            for (key, side) in [("before", &change.before), ("after", &change.after)] {
                if let Some(side) = side {
                    value.set(key, side.clone());
                }
            }
            value
        });
        let operations = self.operations.iter().map(|(module, title, change)| {
            let (before, after) = match change {
                OperationChange::FirstOnly(fate) => (Some(fate.as_str()), None),
                OperationChange::SecondOnly(fate) => (None, Some(fate.as_str())),
                OperationChange::Other(fate) => (Some(fate.as_str()), Some(fate.as_str())),
                OperationChange::Fate(one, other) => (Some(one.as_str()), Some(other.as_str())),
            };
            PlainValue::from_iter([
                ("module", PlainValue::from(module)),
                ("title", PlainValue::from(title)),
                ("before", PlainValue::from(before)),
                ("after", PlainValue::from(after)),
            ])
        });
        PlainValue::from_iter([
            ("outcome", PlainValue::from(outcome)),
            ("unrecorded", PlainValue::from(self.unrecorded)),
            (
                "modules",
                PlainValue::from_iter([
                    ("added", names(&self.modules_added)),
                    ("removed", names(&self.modules_removed)),
                    ("order", PlainValue::from(order)),
                ]),
            ),
            ("values", values.collect()),
            ("operations", operations.collect()),
        ])
    }
}
