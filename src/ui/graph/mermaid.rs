//! Formats a graph for Mermaid, which many forges and wikis can draw.

use std::collections::HashMap;
use std::fmt::Write;
use suil_base::core::hidden_characters::is_hidden;
use suil_terraform::graph::{AffectedSet, EdgeKind, Graph, Vertex, VertexKind};

/// The graph as a flowchart, with affected stacks marked with their wave.
pub fn render_mermaid(graph: &Graph, affected: Option<&AffectedSet>) -> String {
    let waves: HashMap<&str, usize> =
        affected.into_iter().flat_map(|a| &a.affected).map(|one| (one.key.as_str(), one.wave)).collect();
    let mut out = String::from("flowchart BT\n");
    let mut ids: HashMap<Vertex, String> = HashMap::new();
    let stacks = graph.stacks.iter().map(|stack| (VertexKind::Stack, &stack.key, stack.external));
    let modules = graph.modules.iter().map(|module| (VertexKind::Module, &module.key, false));
    let nodes = graph.nodes.iter().flatten().map(|node| (VertexKind::Node, &node.key, false));
    let known =
        stacks.chain(modules).chain(nodes).map(|(kind, key, external)| (Vertex { kind, key: key.clone() }, external));
    let dangling = graph.edges.iter().map(|edge| (edge.to.clone(), true));
    for (node, external) in known.chain(dangling) {
        if ids.contains_key(&node) {
            continue;
        }
        let id = format!("n{}", ids.len());
        let label = escape_label(&node.key);
        let wave = waves.get(node.key.as_str()).filter(|_| node.kind == VertexKind::Stack);
        let _ = match (node.kind, wave) {
            (VertexKind::Module, _) => writeln!(out, "  {id}[[\"{label}\"]]:::module"),
            (VertexKind::Node, _) => writeln!(out, "  {id}([\"{label}\"]):::host"),
            (VertexKind::Stack, Some(wave)) => writeln!(out, "  {id}[\"{label}<br>wave {wave}\"]:::affected"),
            (VertexKind::Stack, None) if external => writeln!(out, "  {id}[\"{label}\"]:::external"),
            (VertexKind::Stack, None) => writeln!(out, "  {id}[\"{label}\"]"),
        };
        ids.insert(node, id);
    }
    for edge in &graph.edges {
        let (Some(from), Some(to)) = (ids.get(&edge.from), ids.get(&edge.to)) else { continue };
        let arrow = match (edge.kind, edge.inferred) {
            (EdgeKind::UsesModule, _) => "-.->".to_owned(),
            (kind, true) => format!("-. {} .->", kind.name()),
            (_, false) => "-->".to_owned(),
        };
        let _ = writeln!(out, "  {from} {arrow} {to}");
    }
    out.push_str("  classDef module fill:#eee,stroke:#999,color:#555\n");
    if graph.nodes.is_some() {
        out.push_str("  classDef host fill:#e8f0fe,stroke:#1f6feb\n");
    }
    out.push_str("  classDef external stroke-dasharray:4\n");
    out.push_str("  classDef affected fill:#fdd0a2,stroke:#e6550d\n");
    out
}

/// Text between quotes. Special characters of Mermaid become entities.
fn escape_label(text: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        match c {
            '"' | '<' | '>' | '&' | '#' | ';' | '`' => {
                let _ = write!(out, "#{};", u32::from(c));
            }
            c if c.is_control() || is_hidden(c) => out.push('\u{fffd}'),
            c => out.push(c),
        }
    }
    out
}
