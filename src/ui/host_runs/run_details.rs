//! Formats one run from its record.

use super::{format_outcome, format_purpose};
use crate::ui::{
    Paint,
    plan::{self, OperationDetails},
    terminal_text::{clean_line, format_age, format_duration},
};
use chrono::TimeDelta;
use suil_base::core::PlainValue;
use suil_base::core::plural::format_count;
use suil_hosts::resource::ResourceId;
use suil_hosts::run::record::run_history::run_report::{NodeReport, OperationReport, OperationStatus, RunReport};

/// The number of lines at the end of a failed operation's output that are shown.
const SAID: usize = 12;

/// The run as a whole, then each node; nodes with equal results are grouped.
pub fn render_run(story: &RunReport, ago: TimeDelta, paint: Paint) -> String {
    let head = &story.head;
    let mut out = format!("{}\n", paint.heading(&format!("run {}", head.id)));
    let mut line = |label: &str, words: String| {
        if !words.is_empty() {
            out.push_str(&format!("  {} {}\n", paint.quiet(&format!("{label:<8}")), clean_line(&words)));
        }
    };
    let when = match format_age(ago.num_seconds()).as_str() {
        "now" => "just now".to_owned(),
        age => format!("{age} ago"),
    };
    line("when", format!("{} ({when})", story.started));
    line("for", format_purpose(head));
    line("mode", head.mode.clone());
    let known = |key: &str| head.about.get(key).and_then(PlainValue::as_str).unwrap_or_default().to_owned();
    line("commit", known("commit"));
    line("suil", known("suil"));
    line("took", head.seconds.map(format_duration).unwrap_or_default());
    line("outcome", format_outcome(head));
    head.problems.iter().for_each(|problem| line("problem", problem.clone()));
    line("exit", head.exit.map(|exit| exit.to_string()).unwrap_or_default());
    for (names, body) in group_nodes(&story.nodes, &OperationDetails::new(), paint) {
        let names: Vec<&str> = names.iter().map(|node| node.node.as_str()).collect();
        out.push('\n');
        out.push_str(&plan::wrap_node_names("", &names, paint));
        out.push_str(&body);
    }
    out
}

/// Groups nodes with the same text, and returns that text. `details` contains the text below an operation, if more is
/// known than in the record.
pub fn group_nodes<'a>(
    nodes: &'a [NodeReport],
    details: &OperationDetails,
    paint: Paint,
) -> Vec<(Vec<&'a NodeReport>, String)> {
    let mut groups: Vec<(Vec<&NodeReport>, String, String)> = Vec::new();
    for node in nodes {
        // Durations always differ, so they are left out of the comparison, and one node's text is shown for the group.
        let alike = render_node(node, false, details, Paint::OFF);
        match groups.iter_mut().find(|(_, key, _)| *key == alike) {
            Some((nodes, ..)) => nodes.push(node),
            None => groups.push((vec![node], alike, render_node(node, true, details, paint))),
        }
    }
    groups.into_iter().map(|(nodes, _, body)| (nodes, body)).collect()
}

fn render_node(node: &NodeReport, timed: bool, details: &OperationDetails, paint: Paint) -> String {
    let mut out = String::new();
    let performed = match (node.end.outcome.as_str(), node.end.planned) {
        ("nothing to do" | "not reached", _) | (_, 0) => String::new(),
        ("failed" | "in doubt", planned) => {
            format!(", {} of {}", node.end.operations, format_count(planned, "operation"))
        }
        (_, planned) => format!(", {}", format_count(planned, "operation")),
    };
    let mut facts =
        vec![format!("{}{performed}", if node.end.outcome.is_empty() { "configs only" } else { &node.end.outcome })];
    if !node.roles.is_empty() {
        facts.push(format!("role {}", node.roles.join(", ")));
    }
    if !node.modules.is_empty() {
        facts.push(node.modules.join(", "));
    }
    out.push_str(&format!("  {}\n", paint.quiet(&clean_line(&facts.join(" · ")))));
    for step in &node.steps {
        out.push_str(&render_operation(step, timed, details.get(&(node.node.clone(), step.id)), paint));
    }
    for problem in node.other_problems() {
        out.push_str(&format!("  {}\n", paint.bad(&clean_line(problem))));
    }
    out
}

fn render_operation(step: &OperationReport, timed: bool, known: Option<&String>, paint: Paint) -> String {
    let (sign, words) = match step.fate {
        OperationStatus::Done => (paint.added("✓"), String::new()),
        OperationStatus::Undone => (paint.quiet("↶"), " · undone".to_owned()),
        OperationStatus::Failed => (paint.bad("✗"), String::new()),
        OperationStatus::InDoubt => (paint.bad("?"), " · in doubt".to_owned()),
        OperationStatus::NotPerformed => (paint.quiet("·"), " · not performed".to_owned()),
        OperationStatus::Planned => (format_verb_sign(&step.verb, paint), String::new()),
    };
    let resource = match step.resource.split_once(' ') {
        Some((kind, name)) if step.title.contains(name) => kind,
        _ => &step.resource,
    };
    let seconds = step.seconds.filter(|_| timed).map(|s| format!(" · {}", format_duration(s))).unwrap_or_default();
    // A step of `suil run` belongs to no module.
    let module = if step.module.is_empty() { String::new() } else { format!("{} · ", step.module) };
    let behind = clean_line(&format!("· {module}{resource}{words}{seconds}"));
    let mut out = format!("  {sign} {}  {}\n", clean_line(&step.title), paint.quiet(&behind));
    match known {
        Some(known) => out.push_str(known),
        None => {
            for line in format_changes(&step.diff) {
                out.push_str(&format!("      {}\n", clean_line(&line)));
            }
            if !step.triggered_by.is_empty() {
                let by = clean_line(&step.triggered_by.join(", "));
                out.push_str(&format!("      {} {by}\n", paint.quiet("triggered by:")));
            }
        }
    }
    if let Some(problem) = &step.problem {
        out.push_str(&format!("      {}\n", paint.bad(&clean_line(problem))));
    }
    let lines: Vec<&str> = step.output.trim().lines().collect();
    let shown = match step.problem {
        // The output is the result of a command.
        _ if step.module.is_empty() => lines.len(),
        Some(_) => SAID,
        // A report has the plan's details, and often more readers than a record.
        None if known.is_none() && ResourceId::from(step.resource.as_str()).is_program() => lines.len(),
        None => 0,
    };
    for line in lines.iter().skip(lines.len().saturating_sub(shown)) {
        out.push_str(&format!("      | {}\n", clean_line(line)));
    }
    out
}

/// The sign before an operation, as in a plan.
fn format_verb_sign(verb: &str, paint: Paint) -> String {
    match verb {
        "create" => paint.added("+"),
        "change" => paint.changed("~"),
        "remove" => paint.removed("-"),
        _ => paint.run("▸"),
    }
}

/// `mode  0600 → 0644`. For a content, the first digits of its digests, since a record has no contents.
fn format_changes(diff: &PlainValue) -> Vec<String> {
    let mut rows: Vec<(String, String)> = Vec::new();
    let word = |value: Option<&PlainValue>| value.and_then(PlainValue::as_str).map(str::to_owned);
    for attribute in diff.get_list("attributes") {
        let change = match (word(attribute.get("before")), word(attribute.get("after"))) {
            (None, None) => continue,
            (None, Some(after)) => after,
            (Some(before), None) => format!("{before} → nothing"),
            (Some(before), Some(after)) if before == after => after,
            (Some(before), Some(after)) => format!("{before} → {after}"),
        };
        rows.push((word(attribute.get("name")).unwrap_or_default(), change));
    }
    if let Some(text) = diff.get("text") {
        let digest = |key: &str| word(text.get(key)).map(|digest| shorten_digest(&digest));
        if let (Some((kind, before)), Some((new_kind, after))) = (digest("before_sha256"), digest("after_sha256")) {
            let change = match () {
                () if before == EMPTY => format!("{new_kind} {after}"),
                () if kind == new_kind => format!("{kind} {before} → {after}"),
                () => format!("{kind} {before} → {new_kind} {after}"),
            };
            rows.push(("content".to_owned(), change));
        }
    }
    let width = rows.iter().map(|(name, _)| crate::ui::terminal_text::measure_width(name)).max().unwrap_or(0);
    rows.into_iter()
        .map(|(name, change)| {
            format!("{name}{}  {change}", " ".repeat(width - crate::ui::terminal_text::measure_width(&name).min(width)))
        })
        .collect()
}

/// The kind and the first digits of a digest. A content with a secret has a keyed one.
fn shorten_digest(digest: &str) -> (&'static str, String) {
    let (kind, digits) = match digest.strip_prefix("hmac-sha256:") {
        Some(digits) => ("hmac-sha256", digits),
        None => ("sha256", digest),
    };
    (kind, digits.chars().take(12).collect())
}

/// The start of the digest of an empty content.
const EMPTY: &str = "e3b0c44298fc";
