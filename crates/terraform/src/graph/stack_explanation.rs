//! Explains why a stack is affected, and its dependencies.

use super::find_affected::{AffectedQuery, OtherChanges, find_affected_with, find_touching_paths};
use super::{AffectedStack, Edge, EdgeKind, Graph, Stack, Vertex, VertexKind, stack_key};
use serde::Serialize;
use std::collections::{HashMap, HashSet, VecDeque};
use suil_base::core::{Problem, nearest::find_nearest};

/// The explanation of a stack.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct StackExplanation {
    pub stack: Stack,
    /// `None` if no change affects it, or no change was given.
    pub touched: Option<AffectedStack>,
    /// The shortest path from a changed file to the stack; empty if it is not affected.
    pub way: Vec<ChangePathStep>,
    /// Its dependencies.
    pub needs: Vec<Edge>,
    /// The stacks that depend on it.
    pub needed_by: Vec<Edge>,
}

/// A step of the path from a changed file to a stack.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct ChangePathStep {
    pub node: Vertex,
    /// The changed file; only in the first step.
    pub path: Option<String>,
    /// The edge to the previous step.
    pub edge: Option<Edge>,
}

/// Explains why `changed` affects `name`, and its dependencies. `data` are the keys of layers whose templates read
/// changed host data.
///
/// # Errors
/// The stack does not exist in this repository, or the name is ambiguous.
pub fn explain_stack(
    graph: &Graph,
    name: &str,
    changed: Option<&[String]>,
    others: &OtherChanges,
) -> Result<StackExplanation, Problem> {
    let stack = find_stack(graph, name)?;
    let own = |node: &Vertex| node.kind == VertexKind::Stack && node.key == stack.key;
    let mut why = StackExplanation {
        stack: stack.clone(),
        touched: None,
        way: Vec::new(),
        needs: graph.edges.iter().filter(|edge| own(&edge.from)).cloned().collect(),
        needed_by: graph.edges.iter().filter(|edge| own(&edge.to)).cloned().collect(),
    };
    if let Some(changed) = changed {
        let query = AffectedQuery { changed: changed.to_vec(), requested: Vec::new() };
        let all = find_affected_with(graph, &query, others);
        let affected: HashSet<&str> = all.affected.iter().map(|touched| touched.key.as_str()).collect();
        why.way = find_change_path(graph, stack, &affected, &find_touching_paths(graph, changed));
        why.touched = all.affected.into_iter().find(|touched| touched.key == stack.key);
    }
    Ok(why)
}

/// Finds a stack by its key, or by its path if there is only one there. The repository's name may come before it.
///
/// # Errors
/// No stack has this name, or the path has several.
pub fn find_stack<'a>(graph: &'a Graph, name: &str) -> Result<&'a Stack, Problem> {
    let plain = match stack_key::split_repository(name) {
        Some((repo, rest)) if stack_key::is_same_repository(repo, &graph.repo) => rest,
        _ => name,
    };
    let (path, instance) = stack_key::split_key(plain);
    let wanted = match stack_key::split_repository(plain) {
        Some(_) => plain.to_owned(),
        None => stack_key::format_key(&stack_key::normalize_path(path).unwrap_or_default(), instance),
    };
    if let Some(stack) = graph.stacks.iter().find(|stack| stack.key == wanted) {
        return Ok(stack);
    }
    let there: Vec<&Stack> = graph.stacks.iter().filter(|stack| stack.path == wanted && !stack.external).collect();
    // The shell of the user is usually in the folder of the layer.
    let layer = graph.stacks.iter().find(|stack| stack.layer.as_deref() == Some(&wanted));
    match (there.as_slice(), layer) {
        (_, Some(layer)) => Ok(layer),
        ([only], None) => Ok(only),
        ([], None) => {
            let problem = Problem::new(format!("stack `{name}` does not exist"));
            let keys = graph.stacks.iter().filter(|stack| !stack.external).map(|stack| stack.key.as_str());
            Err(match find_nearest(&wanted, keys) {
                Some(near) => problem.help(format!("did you mean `{near}`?")),
                None => problem.help("`suil infra graph` lists all stacks"),
            })
        }
        (several, None) => {
            let problem = Problem::new(format!("`{name}` matches {} stacks", several.len()));
            let names = several.iter().map(|stack| format!("`{}`", stack.key)).collect::<Vec<_>>().join(", ");
            Err(problem.help(format!("name one of {names}")))
        }
    }
}

/// Searches the dependencies of the stack for the nearest node that a changed path affects directly.
fn find_change_path(
    graph: &Graph,
    stack: &Stack,
    affected: &HashSet<&str>,
    touched: &HashMap<String, String>,
) -> Vec<ChangePathStep> {
    let mut edges: HashMap<&Vertex, Vec<&Edge>> = HashMap::new();
    for edge in graph.edges.iter().chain(&graph.unordered_reads) {
        edges.entry(&edge.from).or_default().push(edge);
    }
    let start = Vertex { kind: VertexKind::Stack, key: stack.key.clone() };
    let mut before: HashMap<&Vertex, (&Vertex, &Edge)> = HashMap::new();
    let mut queue = VecDeque::from([&start]);
    let mut seen: HashSet<&Vertex> = HashSet::from([&start]);
    while let Some(node) = queue.pop_front() {
        if let Some(path) = touched.get(&node.key) {
            let mut steps = vec![ChangePathStep { node: node.clone(), path: Some(path.clone()), edge: None }];
            let mut at = node;
            while let Some((next, edge)) = before.get(at) {
                steps.push(ChangePathStep { node: (*next).clone(), path: None, edge: Some((*edge).clone()) });
                at = next;
            }
            return steps;
        }
        for edge in edges.get(node).into_iter().flatten() {
            // A change spreads through affected stacks and through modules.
            let carries = match edge.kind {
                EdgeKind::UsesModule => true,
                EdgeKind::ReadsOutput | EdgeKind::ReadsHostData => false,
                EdgeKind::DependsOn | EdgeKind::ReadsState => {
                    graph.policy.dependents && affected.contains(edge.to.key.as_str())
                }
            };
            if carries && seen.insert(&edge.to) {
                before.insert(&edge.to, (node, edge));
                queue.push_back(&edge.to);
            }
        }
    }
    Vec::new()
}
