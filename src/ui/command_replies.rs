//! Formats the output of a command on many nodes. Equal outputs are shown once, with the names of their nodes.

use super::terminal_text::{self};
use super::{Paint, node_names};
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, OrderBy, PlainValue};
use suil_hosts::run::CommandReply;

/// The width of a heading without a terminal.
const COLUMNS: usize = 80;

/// The nodes with the same output.
struct ReplyGroup<'a> {
    nodes: Vec<&'a str>,
    status: i32,
    stdout: &'a str,
    stderr: &'a str,
}

/// Renders the outputs: that of most nodes first, then in the order of the nodes. Problems of nodes without output are
/// printed elsewhere. `terminal` is the width of the terminal, if there is one; then control characters are replaced.
pub fn render(replies: &[CommandReply], terminal: Option<usize>, paint: Paint) -> String {
    let mut groups: Vec<ReplyGroup<'_>> = Vec::new();
    for reply in replies {
        let Ok(outcome) = &reply.answer else { continue };
        let (status, stdout, stderr) = (outcome.status, outcome.stdout.as_str(), outcome.stderr.as_str());
        let same = |group: &&mut ReplyGroup<'_>| (group.status, group.stdout, group.stderr) == (status, stdout, stderr);
        match groups.iter_mut().find(same) {
            Some(group) => group.nodes.push(&reply.node),
            None => groups.push(ReplyGroup { nodes: vec![&reply.node], status, stdout, stderr }),
        }
    }
    groups.order_by_key(|group| std::cmp::Reverse(group.nodes.len()));
    let mut out = String::new();
    for group in &groups {
        if !out.is_empty() {
            out.push('\n');
        }
        group.render(&mut out, terminal, paint);
    }
    if replies.len() > 1 {
        let gap = if out.is_empty() { "" } else { "\n" };
        out.push_str(&format!("{gap}{}\n", format_summary(replies, paint)));
    }
    out
}

impl ReplyGroup<'_> {
    fn render(&self, out: &mut String, terminal: Option<usize>, paint: Paint) {
        let lines = node_names::wrap_nodes(&self.nodes, terminal.unwrap_or(COLUMNS));
        let last = lines.len().saturating_sub(1);
        for (i, line) in lines.iter().enumerate() {
            out.push_str(&paint.heading(line));
            if i == last && self.status != 0 {
                out.push_str(&format!("  {}", paint.bad(&format!("exit {}", self.status))));
            }
            out.push('\n');
        }
        push_output(out, self.stdout, terminal);
        if !self.stderr.is_empty() {
            out.push_str(&format!("{}\n", paint.quiet("stderr:")));
            push_output(out, self.stderr, terminal);
        }
    }
}

/// A terminal gets cleaned text, a pipe the node's unchanged output.
fn push_output(out: &mut String, words: &str, terminal: Option<usize>) {
    match terminal {
        Some(_) => out.push_str(&terminal_text::clean_lines(words)),
        None => out.push_str(words),
    }
    if !words.is_empty() && !words.ends_with('\n') {
        out.push('\n');
    }
}

/// `12 nodes: 9 done, 2 failed, 1 not reached`.
fn format_summary(replies: &[CommandReply], paint: Paint) -> String {
    let words = ["done", "failed", "not reached"].into_iter().filter_map(|word| {
        let n = replies.iter().filter(|reply| reply.outcome() == word).count();
        let text = format!("{n} {word}");
        (n > 0).then(|| if word == "done" { paint.added(&text) } else { paint.bad(&text) })
    });
    format!("{}: {}", format_count(replies.len(), "node"), words.collect::<Vec<_>>().join(", "))
}

/// `{version, nodes: [{node, outcome, status, stdout, stderr, seconds, problem}]}`. `status` is null if there is no
/// exit code, for example after a timeout; `problem` is null if there is one.
pub fn to_plain_value(replies: &[CommandReply], mask: &Mask) -> PlainValue {
    let node = |reply: &CommandReply| {
        let answer = reply.answer.as_ref().ok();
        PlainValue::from_iter([
            ("node", PlainValue::from(&reply.node)),
            ("outcome", PlainValue::from(reply.outcome())),
            ("status", PlainValue::from(answer.map(|outcome| PlainValue::Int(outcome.status.into())))),
            ("stdout", PlainValue::from(answer.map_or("", |outcome| &outcome.stdout))),
            ("stderr", PlainValue::from(answer.map_or("", |outcome| &outcome.stderr))),
            ("seconds", PlainValue::from((reply.seconds * 1000.0).round() / 1000.0)),
            ("problem", PlainValue::from(reply.problem().map(|problem| PlainValue::from(&problem.what)))),
        ])
    };
    mask.apply_to_plain_value(&PlainValue::from_iter([
        ("version", PlainValue::Int(1)),
        ("nodes", replies.iter().map(node).collect()),
    ]))
}
