use super::*;
use crate::catalogue::{FactDependency, NodeRoles, RoleOrder};
use crate::plan::FactOutlook;
use crate::run::NodeOutcome;
use std::collections::BTreeSet;
use suil_base::core::{FileId, Place, Problem};

/// Dependencies, the behaviour of the nodes, and the expected rounds and outcomes.
///
/// `a>b` means that the data of `a` reads a fact of `b`, `a>b/x` that it reads an output of the layer `x` of `b`, and
/// `a/y>b/x` that a layer needs another one. After the name of a node, `=` means that it has nothing to do, `+` that it
/// changes, `!` that its changes fail, `?` that it is unreachable, `#` that its changes halt the run, `1` that they
/// change its own facts, and `*` that they do so every time. With `-` its changes leave the facts that others read alone,
/// and with `~` they may change them. `a:b` means that the role of `a` comes after the role of `b`.
const CASES: &[(&str, &str, &str, &str)] = &[
    ("", "a+ b= c!", "a b c", "a: done, b: nothing to do, c: failed"),
    ("a>b", "a+ b=", "a b", "a: done, b: nothing to do"),
    ("a>b", "a+ b+", "b | a", "a: done, b: done"),
    ("a>b b>c", "a+ b+ c+", "c | b | a", "a: done, b: done, c: done"),
    ("a>b b>c", "a+ b= c+", "c | a b", "a: done, b: nothing to do, c: done"),
    ("a>b b>c", "a+ b+ c! d+", "c d", "a: not reached, b: not reached, c: failed, d: done"),
    ("a>b", "a+ b?", "a b", "a: done, b: not reached"),
    ("a>b", "a+ b+ c#", "b c", "a: not reached, b: done, c: failed"),
    ("a>b/x", "a+ b=", "a b", "a: done, b: nothing to do"),
    ("a>b/x", "a+ b+", "b | a", "a: done, b: done"),
    ("a>b/x", "a+ b?", "b", "a: not reached, b: not reached"),
    ("a/y>b/x", "a= b=", "a b", "a: nothing to do, b: nothing to do"),
    ("a/y>b/x", "a+ b+", "a b | a", "a: done, b: done"),
    ("a/y>b/x", "a+ b!", "a b", "a: failed, b: failed"),
    ("a/y>b/x", "a! b+", "a b", "a: failed, b: done"),
    ("a/y>b/x c>a/y", "a+ b! c+", "a b", "a: failed, b: failed, c: not reached"),
    ("", "a1 b+", "a b | a", "a: done, b: done"),
    ("", "a*", "a | a | a | a", "a: failed"),
    ("", "a1 b#", "a b", "a: done, b: failed"),
    ("a>b", "a+ b-", "a b", "a: done, b: done"),
    ("a>b", "a+ b~", "b | a", "a: done, b: done"),
    ("a>b a:b", "a+ b+", "b | a", "a: done, b: done"),
    ("a>b b:a", "a+ b-", "a b", "a: done, b: done"),
    ("a>b b:a", "a+ b~", "a b", "a: done, b: done"),
    ("a>b b:a", "a+ b+", "refused", ""),
    ("a>b/x b:a", "a+ b+", "refused", ""),
    ("a>b b>c c:a", "a+ b+ c+", "a c | b | a", "a: done, b: done, c: done"),
    ("a>b c>d b:c d:a", "a+ b+ c+ d+", "refused", ""),
    ("a>b c:a d:c", "a+ b+ c+ d+", "b | a c d", "a: done, b: done, c: done, d: done"),
    ("a>b c:a", "a+ b+ c=", "b c | a", "a: done, b: done, c: nothing to do"),
    ("a>b c:a", "a+ b! c+", "b", "a: not reached, b: failed, c: not reached"),
    ("a>b a:c", "a+ b+ c!", "b c", "a: not reached, b: done, c: failed"),
    ("a>b c:a d>c", "a+ b+ c- d+", "b d | a c d", "a: done, b: done, c: done, d: done"),
];

struct TableRun<'a> {
    dependencies: Vec<(&'a str, &'a str)>,
    order: Vec<(&'a str, &'a str)>,
    nodes: Vec<(&'a str, &'a str)>,
    /// The nodes that the round has planned, and the nodes that earlier rounds have applied.
    planned: BTreeSet<String>,
    applied: BTreeSet<String>,
}

impl PlanResults for TableRun<'_> {
    fn is_fact_pending(&self, node: &str, _: &str) -> bool {
        !self.planned.contains(node) || self.has_failed(node) || self.has_operations(node)
    }

    fn predict_fact(&self, node: &str, _: &str) -> FactOutlook {
        match () {
            () if !self.has_operations(node) || self.is(node, "-") => FactOutlook::Stays,
            () if self.is(node, "~") => FactOutlook::MayChange,
            () => FactOutlook::Changes,
        }
    }

    fn has_operations(&self, node: &str) -> bool {
        let changes = self.is(node, "*") || (self.is(node, "+-~!#1") && !self.applied.contains(node));
        self.planned.contains(node) && changes
    }

    fn has_failed(&self, node: &str) -> bool {
        self.is(node, "?")
    }
}

impl<'a> TableRun<'a> {
    fn new(dependencies: &'a str, nodes: &'a str) -> TableRun<'a> {
        TableRun {
            dependencies: dependencies.split(' ').filter_map(|one| one.split_once('>')).collect(),
            order: dependencies.split(' ').filter_map(|one| one.split_once(':')).collect(),
            nodes: nodes.split(' ').map(|one| one.split_at(1)).collect(),
            planned: BTreeSet::new(),
            applied: BTreeSet::new(),
        }
    }

    fn is(&self, node: &str, signs: &str) -> bool {
        self.nodes.iter().any(|(name, sign)| *name == node && signs.contains(sign))
    }

    fn build_schedule(&self, selected: &[String], blocked: &[BlockedLayer]) -> RoundSchedule {
        let place = Place { file: FileId::new("data/common.yaml", String::new()), line: 1, column: 1, width: 1 };
        let (mut outputs, mut facts, mut layers) = (Vec::new(), Vec::new(), Vec::new());
        for (reader, provider) in &self.dependencies {
            let ((reader, own), (provider, layer)) = (reader.split_at(1), provider.split_at(1));
            if ![reader, provider].iter().all(|node| selected.iter().any(|one| one == node)) {
                continue;
            }
            let [reader, provider, own, layer] = [reader, provider, own, layer].map(|text| text.replace('/', ""));
            if own.is_empty() {
                let need =
                    FactDependency { reader, provider, key: String::new(), field: format!("infra.{layer}.id"), place };
                if layer.is_empty() { &mut facts } else { &mut outputs }.push(need);
            } else {
                let what = LayerDependencyKind::Layer("infra".to_owned(), layer);
                layers.push(LayerDependency {
                    layer: NodeLayerId { node: reader, name: own },
                    provider,
                    what,
                    place: None,
                });
            }
        }
        let mut schedule = RoundSchedule::new(outputs, layers, blocked);
        schedule.defer_readers(facts);

        let order: RoleOrder =
            self.order.iter().map(|(later, earlier)| (later.to_string(), [earlier.to_string()].into())).collect();
        let nodes = selected.iter().map(|node| (node.clone(), None, NodeRoles::from_iter([node.as_str()])));
        schedule.set_precedence(RolePrecedence::new(nodes, &order));
        schedule
    }

    /// Returns `None` if the round is refused.
    fn apply_round(&mut self, selected: &[String], blocked: &[BlockedLayer]) -> Option<AppliedRound> {
        let mut schedule = self.build_schedule(selected, blocked);
        self.planned = selected.iter().filter(|node| !schedule.waiting_nodes().contains(*node)).cloned().collect();
        loop {
            let ready = schedule.take_ready_nodes(self);
            self.planned.extend(ready.clone());
            if schedule.release_layers(self).is_empty() && ready.is_empty() {
                break;
            }
        }
        schedule.defer_other_layers(self);
        if !schedule.list_conflicts(self).is_empty() {
            return None;
        }

        let (waiting, layers) = (schedule.list_deferred_nodes(self), schedule.layer_dependencies().to_vec());
        self.planned.retain(|node| waiting.iter().all(|deferred| deferred.node != *node));
        let (precedence, facts) = schedule.into_order();
        let find_outcome = |node: &str| match () {
            () if self.has_failed(node) => NodeOutcome::NotReached { problems: Vec::new() },
            () if !self.has_operations(node) => NodeOutcome::Nothing,
            () if self.is(node, "!#") => NodeOutcome::failed(0, 1, vec![Problem::new("it failed")]),
            () => NodeOutcome::Done { operations: 1, health: None },
        };
        let changed: Vec<String> = self.planned.iter().filter(|node| self.has_operations(node)).cloned().collect();
        let round = AppliedRound {
            outcomes: self.planned.iter().map(|node| (node.clone(), find_outcome(node))).collect(),
            waiting,
            layers,
            precedence,
            facts,
            outdated: changed.iter().filter(|node| self.is(node, "1*")).cloned().collect(),
            has_operations: !changed.is_empty(),
            is_halted: changed.iter().any(|node| self.is(node, "#")),
            ..AppliedRound::default()
        };
        self.applied.extend(changed);
        Some(round)
    }
}

#[test]
fn rounds_and_outcomes_follow_the_table() {
    for (dependencies, nodes, expected_rounds, expected_outcomes) in CASES {
        let (mut run, mut finished, mut rounds) =
            (TableRun::new(dependencies, nodes), FinishedRounds::default(), Vec::new());
        let mut selected: Vec<String> = run.nodes.iter().map(|(name, _)| (*name).to_owned()).collect();
        while !selected.is_empty() && rounds.len() < 10 {
            let Some(round) = run.apply_round(&selected, finished.blocked_layers()) else {
                rounds.push("refused".to_owned());
                break;
            };
            rounds.push(Vec::from_iter(run.planned.clone()).join(" "));
            let next = finished.find_next_round(round);
            finished.add_outcomes(next.outcomes);
            selected = next.nodes;
        }
        let outcomes: Vec<String> =
            finished.outcomes().iter().map(|(node, end)| format!("{node}: {}", end.as_str())).collect();
        let found = (rounds.join(" | "), outcomes.join(", "));
        assert_eq!((&*found.0, &*found.1), (*expected_rounds, *expected_outcomes), "{dependencies}; {nodes}");
    }
}

#[test]
fn a_saved_plan_warns_instead_of_another_round() {
    let round = TableRun::new("a/y>b/x", "a+ b1").apply_round(&["a".to_owned(), "b".to_owned()], &[]).expect("a round");
    let next = FinishedRounds::default().find_next_round(AppliedRound { is_last: true, ..round });
    let warnings: Vec<&str> = next.warnings.iter().map(|warning| warning.what.as_str()).collect();
    let expected = [
        "node `b`: this run has changed facts that its plan has used",
        "node `a`: a layer that waited for others can be planned now",
    ];
    assert_eq!((next.nodes.len(), warnings.as_slice()), (0, expected.as_slice()));
}

#[test]
fn a_layer_that_waited_within_its_node_gets_another_round() {
    let round = TableRun::new("", "a+ b!").apply_round(&["a".to_owned(), "b".to_owned()], &[]).expect("a round");
    let unplanned_layers = ["a", "b"].map(|node| NodeLayerId { node: node.to_owned(), name: "x".to_owned() }).into();
    assert_eq!(FinishedRounds::default().find_next_round(AppliedRound { unplanned_layers, ..round }).nodes, ["a"]);
}
