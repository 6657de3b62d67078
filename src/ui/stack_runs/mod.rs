//! Formats runs over stacks, and the locks of stacks.

mod stack_run_details;

pub use stack_run_details::{StackWithOutcomes, format_plan_counts, render_log, render_run};

use super::terminal_text::{clean_line, cut_line, format_age, format_duration};
use super::{Paint, TextTable, terminal_width};
use chrono::{DateTime, Utc};
use suil_base::core::OrderBy;
use suil_base::core::clock::format_timestamp;
use suil_terraform::store::{AuditEntry, StackRunRow, StackStateCounts, StoreLock};

/// The width of a reason in a list.
pub const REASON_WIDTH: usize = 200;

/// Terraform's first error, or else the first line.
pub fn summarize_error(error: &str) -> String {
    let first = error.split_once("Error: ").map_or(error, |(_, rest)| rest);
    cut_line(first.trim().lines().next().unwrap_or_default(), REASON_WIDTH)
}

/// The number of characters of an id in lists: the time in milliseconds.
const SHORT: usize = 13;

/// The start of an id, which the command line accepts.
pub fn shorten_id(id: &str) -> &str {
    id.get(..SHORT).unwrap_or(id)
}

/// Two lines per run, the newest first: its result, and below it the results of its stacks and its user.
pub fn render_runs(rows: &[(StackStateCounts, StackRunRow)], now: DateTime<Utc>, paint: Paint) -> String {
    if rows.is_empty() {
        return "no runs\n".to_owned();
    }
    let mut table = TextTable::new(["RUN", "AGE", "TOOK", "MODE", "STATE"]);
    for (_, run) in rows {
        table.row([
            shorten_id(&run.id).to_owned(),
            format_age((now - run.started).num_seconds()),
            run.seconds().map(format_duration).unwrap_or_default(),
            run.mode.to_string(),
            run.state.to_string(),
        ]);
    }
    let below = rows.iter().map(|(counts, run)| match run.reason.as_str() {
        "" => format!("{}; {}", format_counts(counts), run.who),
        reason => format!("{}; {}: {reason}", format_counts(counts), run.who),
    });
    insert_lines_below(&table.render(terminal_width(), paint), below, paint)
}

/// `28 applied, 2 noop`
pub fn format_counts(counts: &StackStateCounts) -> String {
    let counts: Vec<String> = counts.iter().map(|(state, n)| format!("{n} {state}")).collect();
    if counts.is_empty() { "no stacks".to_owned() } else { counts.join(", ") }
}

/// One line per lock, grouped by runs, and below each group the holder and the reason.
pub fn render_locks(locks: &[StoreLock], now: DateTime<Utc>, paint: Paint) -> String {
    if locks.is_empty() {
        return "no locks\n".to_owned();
    }
    let mut locks: Vec<&StoreLock> = locks.iter().collect();
    locks.order_by(|a, b| (&a.run, &a.repo, &a.stack).cmp(&(&b.run, &b.repo, &b.stack)));
    let mut table = TextTable::new(["RUN", "AGE", "PROCESS", "STACK"]);
    let several = locks.iter().any(|lock| Some(&lock.repo) != locks.first().map(|first| &first.repo));
    for lock in &locks {
        let stack = if several { format!("{}//{}", lock.repo, lock.stack) } else { lock.stack.clone() };
        let age = format_age((now - lock.taken).num_seconds());
        table.row([shorten_id(&lock.run).to_owned(), age, lock.liveness().word().to_owned(), stack]);
    }
    let below = locks.iter().enumerate().map(|(n, lock)| {
        if locks.get(n + 1).is_some_and(|next| next.run == lock.run) {
            return String::new();
        }
        let reason = if lock.reason.is_empty() { String::new() } else { format!(": {}", lock.reason) };
        format!("{}, process {} on {}{reason}", lock.who, lock.process.pid, lock.process.host)
    });
    insert_lines_below(&table.render(terminal_width(), paint), below, paint)
}

/// Two lines per entry of the audit log, the newest first: the action and the stack, and below it the user and the
/// reason.
pub fn render_audit(entries: &[AuditEntry], paint: Paint) -> String {
    if entries.is_empty() {
        return "nothing was done yet\n".to_owned();
    }
    let mut table = TextTable::new(["WHEN", "ACTION", "RUN", "STACK"]);
    for entry in entries {
        let run = entry.run.as_deref().map(shorten_id).unwrap_or_default();
        table.row([&format_timestamp(entry.at), entry.action.word(), run, &entry.stack]);
    }
    let below = entries.iter().map(|entry| match entry.reason.as_str() {
        "" => entry.who.clone(),
        reason => format!("{}: {reason}", entry.who),
    });
    insert_lines_below(&table.render(terminal_width(), paint), below, paint)
}

/// Adds a grey line below each row of a table.
fn insert_lines_below(table: &str, below: impl Iterator<Item = String>, paint: Paint) -> String {
    let mut out = String::new();
    for (line, below) in table.lines().zip(std::iter::once(String::new()).chain(below)) {
        out.push_str(&format!("{line}\n"));
        if !below.is_empty() {
            let below = format!("    {}", clean_line(&below));
            let below = terminal_width().map_or_else(|| below.clone(), |columns| cut_line(&below, columns));
            out.push_str(&format!("{}\n", paint.quiet(&below)));
        }
    }
    out
}
