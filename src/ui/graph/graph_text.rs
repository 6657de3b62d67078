//! Formats a graph as text: the counts, then each stack and module with its dependencies.

use crate::ui::{
    Paint,
    terminal_text::{clean_line, cut_line},
};
use std::collections::HashMap;
use suil_base::core::plural::format_count;
use suil_terraform::graph::{Edge, Graph, Stack, TerraformModuleOrigin, Vertex, VertexKind};

/// Renders the graph; `columns` is the width of the terminal.
pub fn render_graph(graph: &Graph, columns: Option<usize>, paint: Paint) -> String {
    let mut edges: HashMap<&Vertex, Vec<&Edge>> = HashMap::new();
    for edge in &graph.edges {
        edges.entry(&edge.from).or_default().push(edge);
    }
    let own = graph.stacks.iter().filter(|stack| !stack.external).count();
    let mut head = vec![
        format_count(own, "stack"),
        format_count(graph.modules.len(), "module"),
        format_count(graph.edges.len(), "edge"),
    ];
    if let Some(nodes) = &graph.nodes {
        head.insert(2, format_count(nodes.len(), "node"));
    }
    if own < graph.stacks.len() {
        head.push(format!("{} of other repositories", format_count(graph.stacks.len() - own, "stack")));
    }
    let mut out = paint.heading(&format!("{}: {}", clean_line(&graph.repo), head.join(", ")));
    out.push('\n');
    let mut line = |text: String| {
        let text = clean_line(&text);
        out.push_str(&columns.map_or(text.clone(), |columns| cut_line(&text, columns)));
        out.push('\n');
    };
    for stack in &graph.stacks {
        line(format_stack(stack));
        let node = Vertex { kind: VertexKind::Stack, key: stack.key.clone() };
        edges.get(&node).into_iter().flatten().for_each(|edge| line(format_edge(edge)));
    }
    for module in &graph.modules {
        let node = Vertex { kind: VertexKind::Module, key: module.key.clone() };
        let kind = match module.kind {
            TerraformModuleOrigin::Local => "module",
            TerraformModuleOrigin::Git => "git module",
            TerraformModuleOrigin::Registry => "registry module",
        };
        line(format!("{}  ({kind})", module.key));
        edges.get(&node).into_iter().flatten().for_each(|edge| line(format_edge(edge)));
    }
    for host in graph.nodes.iter().flatten() {
        let node = Vertex { kind: VertexKind::Node, key: host.key.clone() };
        line(format!("{}  (node, {})", host.key, host.role));
        edges.get(&node).into_iter().flatten().for_each(|edge| line(format_edge(edge)));
    }
    out
}

fn format_stack(stack: &Stack) -> String {
    match (&stack.state, stack.external) {
        (_, true) => format!("{}  (external)", stack.key),
        (Some(state), _) => format!("{}  {state}", stack.key),
        (None, _) => stack.key.clone(),
    }
}

fn format_edge(edge: &Edge) -> String {
    let inferred = if edge.inferred { "  (inferred)" } else { "" };
    format!("  {} {}{inferred}", edge.kind.name(), edge.to.key)
}
