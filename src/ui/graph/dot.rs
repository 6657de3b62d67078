//! Formats a graph in DOT, the language of Graphviz.

use std::collections::{BTreeSet, HashMap};
use std::fmt::Write;
use suil_base::core::hidden_characters::is_hidden;
use suil_terraform::graph::{AffectedSet, Edge, EdgeKind, Graph, TerraformModuleOrigin, Vertex, VertexKind};

/// The colours of waves, beginning with wave 0. After the last one, they are used again.
const WAVES: [&str; 6] = ["#c6dbef", "#c7e9c0", "#fdd0a2", "#dadaeb", "#fcc5c0", "#d9d9d9"];

/// The graph in DOT, with affected stacks filled.
pub fn render_dot(graph: &Graph, affected: Option<&AffectedSet>) -> String {
    let sha = graph.sha.as_deref().unwrap_or("local");
    let label = format!("{} {}", graph.repo, sha.get(..12).unwrap_or(sha));
    let mut out = format!("digraph stackorder {{\n  rankdir=BT;\n  label={};\n", quote_string(&label));
    let waves: HashMap<&str, usize> =
        affected.into_iter().flat_map(|a| &a.affected).map(|one| (one.key.as_str(), one.wave)).collect();
    let mut known: BTreeSet<Vertex> = BTreeSet::new();
    for stack in &graph.stacks {
        let mut look = vec!["shape=box".to_owned()];
        let mut label = stack.key.clone();
        if stack.external {
            look.push("style=dashed".to_owned());
        } else if let Some(wave) = waves.get(stack.key.as_str()) {
            let _ = write!(label, "\nwave {wave}");
            let colour = WAVES.get(wave % WAVES.len()).unwrap_or(&"#d9d9d9");
            look.push(format!("style=filled, fillcolor={}", quote_string(colour)));
        }
        let _ = writeln!(
            out,
            "  {} [label={}, {}];",
            format_id(VertexKind::Stack, &stack.key),
            quote_string(&label),
            look.join(", ")
        );
        known.insert(Vertex { kind: VertexKind::Stack, key: stack.key.clone() });
    }
    for module in &graph.modules {
        let style = if module.kind == TerraformModuleOrigin::Local { "" } else { ", style=dashed" };
        let (id, label) = (format_id(VertexKind::Module, &module.key), quote_string(&module.key));
        let _ = writeln!(out, "  {id} [label={label}, shape=component{style}];");
        known.insert(Vertex { kind: VertexKind::Module, key: module.key.clone() });
    }
    for node in graph.nodes.iter().flatten() {
        let (id, label) = (format_id(VertexKind::Node, &node.key), quote_string(&node.key));
        let _ = writeln!(out, "  {id} [label={label}, shape=ellipse];");
        known.insert(Vertex { kind: VertexKind::Node, key: node.key.clone() });
    }
    let unknown: BTreeSet<&Vertex> =
        graph.edges.iter().map(|edge| &edge.to).filter(|to| !known.contains(*to)).collect();
    for node in unknown {
        let label = quote_string(&node.key);
        let _ = writeln!(out, "  {} [label={label}, shape=box, style=dotted];", format_id(node.kind, &node.key));
    }
    for edge in &graph.edges {
        let _ = writeln!(
            out,
            "  {} -> {} [label={}{}];",
            format_id(edge.from.kind, &edge.from.key),
            format_id(edge.to.kind, &edge.to.key),
            quote_string(edge.kind.name()),
            format_edge_style(edge)
        );
    }
    out.push_str("}\n");
    out
}

fn format_edge_style(edge: &Edge) -> &'static str {
    match (edge.kind, edge.inferred) {
        (EdgeKind::UsesModule, _) => ", color=grey, fontcolor=grey",
        (_, true) => ", style=dashed",
        (_, false) => "",
    }
}

fn format_id(kind: VertexKind, key: &str) -> String {
    quote_string(&match kind {
        VertexKind::Stack => format!("stack:{key}"),
        VertexKind::Module => format!("module:{key}"),
        VertexKind::Node => format!("node:{key}"),
    })
}

/// A DOT string, in which a line end is `\n`.
fn quote_string(text: &str) -> String {
    let mut out = String::from("\"");
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            c if c.is_control() || is_hidden(c) => out.push('\u{fffd}'),
            c => out.push(c),
        }
    }
    out.push('"');
    out
}
