//! The last lines of a run: how it ended, by node. Nodes with the same end are grouped.

use super::node_names::wrap_nodes;
use super::{Paint, terminal_text::measure_width};
use suil_base::core::plural::format_count;
use suil_base::core::problem::ProblemKind;
use suil_hosts::run::{NodeHealth, NodeOutcome};

/// The width of a list of nodes. The end of their run is in the last line.
const WIDTH: usize = 50;

/// Renders the end of each group, in the order of their first nodes.
pub fn render<'a>(outcomes: impl IntoIterator<Item = (&'a str, &'a NodeOutcome)>, paint: Paint) -> String {
    let mut groups: Vec<(NodeEnd, Vec<&str>)> = Vec::new();
    for (node, outcome) in outcomes {
        let end = NodeEnd::new(outcome);
        match groups.iter_mut().find(|(known, _)| *known == end) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((end, vec![node])),
        }
    }
    let rows: Vec<(Vec<String>, NodeEnd)> =
        groups.into_iter().map(|(end, nodes)| (wrap_nodes(&nodes, WIDTH), end)).collect();
    let widest = rows.iter().filter_map(|(lines, _)| Some(measure_width(lines.last()?))).max().unwrap_or(0);
    let longest = rows.iter().map(|(_, end)| end.state.len()).max().unwrap_or(0);
    let mut out = String::new();
    for (mut lines, end) in rows {
        let last = lines.pop().unwrap_or_default();
        lines.iter().for_each(|line| out.push_str(&format!("{line}\n")));
        let gap = " ".repeat(widest.saturating_sub(measure_width(&last)) + 2);
        let pad = if end.steps.is_empty() { String::new() } else { " ".repeat(longest - end.state.len() + 2) };
        out.push_str(&format!("{last}{gap}{}{pad}{}\n", end.paint_state(paint), end.steps));
    }
    out
}

/// What follows the number of a node's operations, such as `; recovered`.
pub fn format_health(health: Option<NodeHealth>, has_failed: bool) -> &'static str {
    match health {
        Some(NodeHealth::Works) if has_failed => "; still works",
        Some(NodeHealth::Works) | None => "",
        Some(NodeHealth::Recovered) => "; recovered",
        Some(NodeHealth::Broken) => "; broken",
        Some(NodeHealth::Unproven) => "; unproven",
    }
}

/// How the run ended for a node.
#[derive(PartialEq, Eq)]
struct NodeEnd {
    state: &'static str,
    /// The operations that were performed.
    steps: String,
}

impl NodeEnd {
    fn new(outcome: &NodeOutcome) -> NodeEnd {
        let (state, mut steps) = match outcome {
            NodeOutcome::Failed { planned: 0, .. } => ("failed", "nothing changed, see the error".to_owned()),
            NodeOutcome::Failed { performed, planned, problems, operations, .. } => {
                let mut steps = format!("after {performed} of {}", format_count(*planned, "operation"));
                if !operations.undone.is_empty() {
                    steps += &format!(", {} undone", operations.undone.len());
                }
                match problems.iter().all(|problem| problem.kind == ProblemKind::Interrupted) {
                    true => ("stopped", steps),
                    false => ("failed", steps),
                }
            }
            NodeOutcome::InDoubt { performed, planned, .. } => {
                ("in doubt", format!("after {performed} of {planned} operations"))
            }
            NodeOutcome::Done { operations, .. } | NodeOutcome::Planned { operations } => {
                (outcome.as_str(), format_count(*operations, "operation"))
            }
            NodeOutcome::Nothing | NodeOutcome::NotReached { .. } | NodeOutcome::Waiting { .. } => {
                (outcome.as_str(), String::new())
            }
        };

        steps += format_health(outcome.health(), outcome.is_failure());
        NodeEnd { state, steps }
    }

    fn paint_state(&self, paint: Paint) -> String {
        match self.state {
            "done" => paint.added(self.state),
            "nothing to do" | "planned" | "waiting" => self.state.to_owned(),
            state => paint.bad(state),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::Problem;

    #[test]
    fn nodes_with_the_same_end_share_a_line() {
        let done = |operations| NodeOutcome::Done { operations, health: None };
        let failed = |kind| NodeOutcome::failed(1, 3, vec![Problem::new("x").kind(kind)]);
        let outcomes = [
            ("db-1", NodeOutcome::NotReached { problems: vec![] }),
            ("web-01", done(3)),
            ("web-02", done(3)),
            ("web-03", done(3)),
            ("web-04", done(1)),
            ("web-05", failed(ProblemKind::Failed)),
            ("web-06", failed(ProblemKind::Interrupted)),
        ];
        let want = "\
db-1                   not reached
web-[01-03] (3 nodes)  done         3 operations
web-04                 done         1 operation
web-05                 failed       after 1 of 3 operations
web-06                 stopped      after 1 of 3 operations
";
        assert_eq!(render(outcomes.iter().map(|(node, outcome)| (*node, outcome)), Paint::OFF), want);
    }

    #[test]
    fn a_long_list_of_nodes_is_broken() {
        let names: Vec<String> = ('a'..='t').map(|c| format!("machine-{c}")).collect();
        let outcome = NodeOutcome::Done { operations: 1, health: None };
        let shown = render(names.iter().map(|name| (name.as_str(), &outcome)), Paint::OFF);
        assert!(shown.lines().all(|line| line.len() <= 80), "{shown}");
        assert!(shown.ends_with(" (20 nodes)  done  1 operation\n"), "{shown}");
    }
}
