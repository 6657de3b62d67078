//! The parts that only the plan of an undo has: the runs that it takes back, and the things that stay.

use super::wrap_node_names;
use crate::ui::{Paint, terminal_text};
use suil_base::core::Mask;
use suil_hosts::plan::{Plan, undo::UndoSummary};

/// Renders one block for all nodes with the same text.
fn render_groups(plan: &Plan, lead: &str, paint: Paint, describe: impl Fn(&UndoSummary) -> String) -> String {
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for node in &plan.nodes {
        let Some(text) = node.undo.as_ref().map(&describe).filter(|text| !text.is_empty()) else { continue };
        match groups.iter_mut().find(|(known, _)| *known == text) {
            Some((_, nodes)) => nodes.push(&node.node),
            None => groups.push((text, vec![&node.node])),
        }
    }
    groups.iter().map(|(text, nodes)| format!("{}{text}\n", wrap_node_names(lead, nodes, paint))).collect()
}

fn render_line(thing: &str, note: &str, mask: &Mask, paint: Paint) -> String {
    let [thing, note] = [thing, note].map(|text| terminal_text::clean_line(&mask.apply(text)));
    let is_long = terminal_text::measure_width(&thing) + terminal_text::measure_width(&note) > 72;
    format!("    {thing}{}{}\n", if is_long { "\n      " } else { "  " }, paint.quiet(&format!("· {note}")))
}

pub fn render_runs(plan: &Plan, mask: &Mask, paint: Paint) -> String {
    render_groups(plan, "undo on ", paint, |undo| {
        render_line(&format!("run {}", undo.run.id), &undo.run.purpose, mask, paint)
    })
}

pub fn render_remainders(plan: &Plan, mask: &Mask, paint: Paint) -> String {
    render_groups(plan, "stays on ", paint, |undo| {
        undo.stays.iter().map(|(thing, why)| render_line(thing, why, mask, paint)).collect()
    })
}
