//! Formats the results of a drift check.

use super::stack_run_view::{StackProgressView, colour_line};
use super::terminal_text::{self};
use super::{Paint, ProgressOutcome, TextTable, output};
use chrono::{DateTime, SecondsFormat, Utc};
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, PlainValue};
use suil_terraform::stacks::drift::{DriftChange, DriftCheck, DriftObserver};
use suil_terraform::store::DriftState;

impl DriftObserver for StackProgressView {
    fn checked(&self, stack: &str, state: DriftState) {
        self.finished(
            stack,
            match state {
                DriftState::Clean => ProgressOutcome::Nothing,
                DriftState::Drifted => ProgressOutcome::Planned,
                DriftState::Failed | DriftState::NoState | DriftState::Partial => ProgressOutcome::Failed,
            },
        );
    }
}

/// A table of the results, the drifted resources, and a summary line.
pub fn render(looks: &[DriftCheck], now: DateTime<Utc>, columns: Option<usize>, mask: &Mask, paint: Paint) -> String {
    let mut table = TextTable::new(["STACK", "STATE", "SINCE", "LOOKED", "NEW"]);
    let age = |at: DateTime<Utc>| terminal_text::format_age((now - at).num_seconds());
    for look in looks {
        let drift = &look.drift;
        let new = match look.change() {
            DriftChange::Nothing => String::new(),
            DriftChange::Drifted => "drifted".to_owned(),
            DriftChange::Other => "other drift".to_owned(),
            DriftChange::Gone => "no longer drifted".to_owned(),
            DriftChange::Failed => format_state(drift.state),
        };
        table.row([drift.stack.clone(), format_state(drift.state), age(drift.since), age(drift.at), new]);
    }
    let mut out = if looks.is_empty() { String::new() } else { table.render(columns, paint) + "\n" };
    for look in looks.iter().filter(|look| look.drift.state == DriftState::Drifted) {
        out.push_str(&format!("{}\n", paint.heading(&terminal_text::clean_line(&look.drift.stack))));
        for line in look.drift.addresses.list_signed() {
            out.push_str(&format!("  {}\n", colour_line(&terminal_text::clean_line(&mask.apply(&line)), paint)));
        }
        match look.drift.summary.output_changes {
            0 => {}
            n => out.push_str(
                &format!("  {} differ\n", format_count(n as usize, "output"))
                    .replace("1 output differ", "1 output differs"),
            ),
        }
        out.push('\n');
    }
    out.push_str(&format_summary(looks));
    out
}

fn format_state(state: DriftState) -> String {
    state.word().replace('_', " ")
}

/// `drift: 1 stack drifted, 2 clean; 1 is new`.
fn format_summary(looks: &[DriftCheck]) -> String {
    let of = |state| looks.iter().filter(|look| look.drift.state == state).count();
    let mut parts: Vec<String> = Vec::new();
    for (state, word) in [
        (DriftState::Drifted, "drifted"),
        (DriftState::Failed, "failed"),
        (DriftState::NoState, "without a state"),
        (DriftState::Partial, "only partly checked"),
        (DriftState::Clean, "clean"),
    ] {
        match of(state) {
            0 => {}
            n if parts.is_empty() => parts.push(format!("{} {word}", format_count(n, "stack"))),
            n => parts.push(format!("{n} {word}")),
        }
    }
    if parts.is_empty() {
        parts.push("no stacks".to_owned());
    }
    let new = looks.iter().filter(|look| matches!(look.change(), DriftChange::Drifted | DriftChange::Other)).count();
    let kept = looks.iter().filter(|look| !look.fresh).count();
    let mut line = format!("drift: {}", parts.join(", "));
    if new > 0 {
        line.push_str(&format!("; {new} new"));
    }
    if kept > 0 {
        line.push_str(&format!("; {kept} checked earlier"));
    }
    line + "\n"
}

/// `{stack, state, new, looked, at, since, commit, error, summary, addresses, attributes, problems}`.
pub fn to_plain_value(look: &DriftCheck, mask: &Mask) -> PlainValue {
    let drift = &look.drift;
    let time = |at: DateTime<Utc>| PlainValue::from(at.to_rfc3339_opts(SecondsFormat::Secs, true));
    mask.apply_to_plain_value(&PlainValue::from_iter([
        ("stack", PlainValue::from(&drift.stack)),
        ("state", PlainValue::from(drift.state.word())),
        ("new", PlainValue::from(look.change().word())),
        ("looked", PlainValue::from(look.fresh)),
        ("at", time(drift.at)),
        ("since", time(drift.since)),
        ("commit", PlainValue::from(drift.commit.clone())),
        ("error", PlainValue::from(drift.error.clone())),
        ("summary", PlainValue::from_serialize(&drift.summary)),
        ("addresses", drift.addresses.to_plain_value()),
        ("attributes", PlainValue::from_serialize(&drift.addresses.attributes)),
        ("problems", look.problems.iter().map(|problem| output::problem_to_plain_value(problem, mask)).collect()),
    ]))
}
