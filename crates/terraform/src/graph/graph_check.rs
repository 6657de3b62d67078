//! Checks a graph as a whole.

use super::stack_order::{StackOrder, explain_cycle_removal, format_cycle};
use super::{EdgeKind, Graph, GraphWarning, VertexKind, WarningCode};
use std::collections::{BTreeSet, HashMap};
use suil_base::core::digraph::Digraph;

/// The results of the check.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct GraphCheck {
    /// Problems with which no run is possible: a cycle of stacks, or two nodes with the same key.
    pub errors: Vec<GraphWarning>,
    /// Cycles of modules, which Terraform refuses itself.
    pub warnings: Vec<GraphWarning>,
}

/// Checks a whole graph.
pub fn check(graph: &Graph) -> GraphCheck {
    let mut checked = GraphCheck::default();
    for cycle in StackOrder::new(graph).cycles() {
        let subject = format_cycle(&cycle);
        let error = to_cycle_warning(graph, WarningCode::DependencyCycle, &cycle, format!("cycle: {subject}"));
        checked.errors.push(error.help(explain_cycle_removal(graph, &[cycle])));
    }
    for cycle in find_module_cycles(graph) {
        let subject = format_cycle(&cycle);
        checked.warnings.push(to_cycle_warning(
            graph,
            WarningCode::ModuleCycle,
            &cycle,
            format!("modules use each other: {subject}"),
        ));
    }
    let mut seen = BTreeSet::new();
    for key in graph.stacks.iter().map(|s| &s.key).chain(graph.modules.iter().map(|m| &m.key)) {
        if !seen.insert(key) {
            let message = format!("two nodes have the key `{key}`");
            checked.errors.push(GraphWarning::new(WarningCode::DuplicateKey, key, message, None));
        }
    }
    checked
}

/// The warning about a cycle, with the place of its first edge.
fn to_cycle_warning(graph: &Graph, code: WarningCode, cycle: &[String], message: String) -> GraphWarning {
    let first = match cycle {
        [from, to, ..] => graph.edges.iter().find(|edge| edge.from.key == *from && edge.to.key == *to),
        _ => None,
    };
    GraphWarning::new(code, format_cycle(cycle), message, first.and_then(|edge| edge.at.clone()))
}

fn find_module_cycles(graph: &Graph) -> Vec<Vec<String>> {
    let numbers: HashMap<&str, usize> =
        graph.modules.iter().enumerate().map(|(number, module)| (module.key.as_str(), number)).collect();
    let edges =
        graph.edges.iter().filter(|edge| edge.kind == EdgeKind::UsesModule && edge.from.kind == VertexKind::Module);
    let edges = edges.filter_map(|e| Some((*numbers.get(e.from.key.as_str())?, *numbers.get(e.to.key.as_str())?)));
    let name = |number: &usize| graph.modules.get(*number).map(|module| module.key.clone()).unwrap_or_default();
    let cycles = Digraph::new(graph.modules.len(), edges).cycles();
    cycles.iter().map(|cycle| cycle.iter().map(name).collect()).collect()
}
