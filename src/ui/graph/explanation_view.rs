//! Formats the explanation of a stack: its dependencies, and the reasons why it is affected.

use super::format_place;
use crate::ui::{
    Paint, TextTable,
    terminal_text::{clean_line, cut_line},
};
use suil_terraform::graph::{AffectedReason, ChangePathStep, Edge, StackExplanation, VertexKind};

/// The explanation of a stack. `asked` is false if the changes are unknown.
pub fn render_explanation(why: &StackExplanation, asked: bool, columns: Option<usize>, paint: Paint) -> String {
    let stack = &why.stack;
    let mut out = paint.heading(&clean_line(&stack.key)) + "\n";
    let mut line = |name: &str, value: &str| {
        let text = clean_line(&format!("  {name:<12} {value}"));
        out.push_str(&columns.map_or(text.clone(), |columns| cut_line(&text, columns)));
        out.push('\n');
    };
    if let Some(state) = &stack.state {
        line("state", state);
    }
    if !stack.workspace.is_empty() {
        line("workspace", &stack.workspace);
    }
    if !stack.external {
        line("environment", &stack.environment);
    }
    match &why.touched {
        Some(touched) => {
            let reasons = touched.reasons.iter().copied().map(AffectedReason::word).collect::<Vec<_>>().join(", ");
            line("affected", &format!("wave {}: {reasons}", touched.wave));
            for step in &why.way {
                line("", &format_step(step));
            }
        }
        None if asked => line("affected", "no"),
        None => {}
    }
    out.push_str(&render_edges("NEEDS", &why.needs, |edge| (edge.to.kind, &edge.to.key), columns, paint));
    out.push_str(&render_edges("NEEDED BY", &why.needed_by, |edge| (edge.from.kind, &edge.from.key), columns, paint));
    out
}

fn format_step(step: &ChangePathStep) -> String {
    match (&step.path, &step.edge) {
        (Some(path), _) => format!("{path} changed: {}", step.node.key),
        (None, Some(edge)) => {
            format!("-> {}, which {} it ({})", step.node.key, find_verb(edge), format_place(edge.at.as_ref()))
        }
        (None, None) => step.node.key.clone(),
    }
}

fn find_verb(edge: &Edge) -> &'static str {
    match edge.kind.name() {
        "depends_on" => "depends on",
        "reads_state" => "reads the state of",
        "reads_output" => "reads an output of",
        "reads_host_data" => "reads data of",
        _ => "uses",
    }
}

fn render_edges(
    heading: &str,
    edges: &[Edge],
    other: impl Fn(&Edge) -> (VertexKind, &String),
    columns: Option<usize>,
    paint: Paint,
) -> String {
    if edges.is_empty() {
        return String::new();
    }
    let mut table = TextTable::new([heading, "BY", "AT"]);
    for edge in edges {
        let (_, key) = other(edge);
        let inferred = if edge.inferred { ", inferred" } else { "" };
        let fields = edge.meta.get("fields").map(|fields| format!(" {}", fields.replace(' ', ", ")));
        let how = format!("{}{}{inferred}", edge.kind.name(), fields.unwrap_or_default());
        table.row([key.clone(), how, format_place(edge.at.as_ref())]);
    }
    format!("\n{}", table.render(columns, paint))
}
