//! Formats one run over stacks.

use crate::ui::{
    Paint, TextTable,
    terminal_text::{clean_line, clean_lines, cut_line, format_age, format_duration},
    terminal_width,
};
use chrono::{DateTime, Utc};
use std::collections::BTreeMap;
use suil_base::core::plural::format_count;
use suil_terraform::store::{
    ChangeCounts, StackCheck, StackCheckState, StackOutcome, StackPhase, StackRunRow, StackStatusRow,
};

/// The number of lines at the end of an error that are shown, unless one stack was asked for.
const SAID: usize = 12;

/// A stack of a run, with its results.
pub struct StackWithOutcomes {
    pub stack: StackStatusRow,
    pub outcomes: Vec<StackOutcome>,
    pub checks: Vec<StackCheck>,
}

/// The run, its stacks by wave, then the failures. `text` is the text of a plan to show below. With `is_whole`,
/// errors are not cut.
pub fn render_run(
    run: &StackRunRow,
    rows: &[StackWithOutcomes],
    text: Option<&str>,
    is_whole: bool,
    now: DateTime<Utc>,
    paint: Paint,
) -> String {
    let mut out = format!("{}\n", paint.heading(&format!("run {}", run.id)));
    let mut line = |label: &str, words: String| {
        if !words.is_empty() {
            let line = format!("  {label:<8} {}", clean_line(&words));
            out.push_str(&format!("{}\n", terminal_width().map_or(line.clone(), |columns| cut_line(&line, columns))));
        }
    };
    let when = match format_age((now - run.started).num_seconds()).as_str() {
        "now" => "just now".to_owned(),
        age => format!("{age} ago"),
    };
    line("when", format!("{} ({when})", suil_base::core::clock::format_timestamp(run.started)));
    line("who", format!("{}, process {} on {}", run.who, run.process.pid, run.process.host));
    line("why", run.reason.clone());
    line("mode", run.mode.to_string());
    line("state", run.state.to_string());
    line("commit", run.commit.clone().unwrap_or_default());
    line("took", run.seconds().map(format_duration).unwrap_or_default());
    line("followed", run.successor.clone().unwrap_or_default());
    if rows.is_empty() {
        return out + "\nno stacks\n";
    }
    let mut table = TextTable::new(["WAVE", "STATE", "TOOK", "PLAN", "STACK"]);
    for row in rows {
        table.row([
            row.stack.wave.to_string(),
            row.stack.state.to_string(),
            measure_seconds(&row.stack).map(format_duration).unwrap_or_default(),
            row.outcomes
                .iter()
                .find(|outcome| outcome.phase == StackPhase::Plan)
                .map(|o| format_plan_counts(&o.summary))
                .unwrap_or_default(),
            row.stack.stack.clone(),
        ]);
    }
    out.push('\n');
    out.push_str(&table.render(terminal_width(), paint));
    let mut blocked: BTreeMap<&str, usize> = BTreeMap::new();
    for by in rows.iter().filter_map(|row| row.stack.blocked_by.as_deref()) {
        *blocked.entry(by).or_default() += 1;
    }
    if !blocked.is_empty() {
        out.push('\n');
    }
    for (by, n) in blocked {
        out.push_str(&format!("{}\n", clean_line(&format!("`{by}` blocks {}", format_count(n, "stack")))));
    }
    rows.iter().for_each(|row| push_failures(row, is_whole, paint, &mut out));
    if let Some(text) = text {
        out.push('\n');
        out.push_str(&clean_lines(text.trim_end()));
        out.push('\n');
    }
    out
}

/// The log of an apply below its heading; empty without a log.
pub fn render_log(log: Option<&str>, paint: Paint) -> String {
    let log = log.map(str::trim).filter(|log| !log.is_empty());
    log.map(|log| format!("\n{}\n{}\n", paint.heading("log of the apply"), clean_lines(log))).unwrap_or_default()
}

fn measure_seconds(stack: &StackStatusRow) -> Option<f64> {
    Some((stack.ended? - stack.started?).num_milliseconds() as f64 / 1000.0)
}

/// `+1 ~2 -3 ±4`; `none` for a plan without changes.
pub fn format_plan_counts(summary: &ChangeCounts) -> String {
    let marks = [
        ('+', summary.adds),
        ('~', summary.changes),
        ('-', summary.destroys),
        ('±', summary.replaces),
        ('<', summary.imports),
        ('>', summary.moves),
        ('.', summary.forgets),
        ('!', summary.invokes),
        ('…', summary.defers),
        ('?', summary.others),
        ('=', summary.output_changes),
    ];
    let told: Vec<String> = marks.iter().filter(|(_, n)| *n > 0).map(|(mark, n)| format!("{mark}{n}")).collect();
    if told.is_empty() { "none".to_owned() } else { told.join(" ") }
}

/// Adds the reasons for a partial plan, the checks of a stack that did not pass, and the errors of its phases.
fn push_failures(row: &StackWithOutcomes, is_whole: bool, paint: Paint, out: &mut String) {
    let key = &row.stack.stack;
    if let Some(outcome) = row.outcomes.last().filter(|outcome| outcome.details.is_partial()) {
        out.push_str(&format!(
            "\n{}\n",
            clean_line(&format!("`{key}` is partial: {}", outcome.details.partial.join(", ")))
        ));
    }
    for check in row.checks.iter().filter(|check| check.state != StackCheckState::Pass) {
        out.push_str(&format!(
            "\n{}\n",
            clean_line(&format!("`{key}`: check `{}`: {}: {}", check.name, check.state, check.summary))
        ));
    }
    for outcome in &row.outcomes {
        let Some(error) = &outcome.error else { continue };
        out.push_str(&format!("\n{}\n", paint.heading(&clean_line(&format!("`{key}` failed in {}", outcome.phase)))));
        let lines: Vec<&str> = error.trim().lines().collect();
        let skipped = if is_whole { 0 } else { lines.len().saturating_sub(SAID) };
        if skipped > 0 {
            out.push_str(&format!("    … {skipped} lines before\n"));
        }
        for line in lines.iter().skip(skipped) {
            let line = format!("    {}", clean_line(line)).trim_end().to_owned();
            out.push_str(&format!(
                "{}\n",
                terminal_width().filter(|_| !is_whole).map_or(line.clone(), |columns| cut_line(&line, columns))
            ));
        }
    }
}
