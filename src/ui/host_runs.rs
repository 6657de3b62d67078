//! Formats recorded runs.

pub mod run_details;
mod run_diff;
pub mod run_words;

pub use run_details::render_run;
pub use run_diff::render_difference;

use super::terminal_text::{clean_line, cut_line, format_age, format_duration};
use super::{Paint, TextTable, terminal_width};
use chrono::{DateTime, Utc};
use suil_base::core::Problem;
use suil_hosts::run::RunRecord;
use suil_hosts::run::record::run_history::{HostRunState, RunSummary};

/// Two lines per run, the newest first: its result, and below it the user and the command.
pub fn render_list(rows: &[(&RunRecord, Result<RunSummary, Problem>)], now: DateTime<Utc>, paint: Paint) -> String {
    if rows.is_empty() {
        return "no runs\n".to_owned();
    }
    let mut table = TextTable::new(["RUN", "AGE", "TOOK", "OUTCOME"]);
    for (run, head) in rows {
        let age = format_age((now - run.started()).num_seconds());
        table.row(match head {
            Ok(head) => {
                [run.id.clone(), age, head.seconds.map(format_duration).unwrap_or_default(), format_outcome(head)]
            }
            Err(_) => [run.id.clone(), age, String::new(), "broken".to_owned()],
        });
    }
    let table = table.render(terminal_width(), paint);
    let purposes = rows.iter().map(|(_, head)| head.as_ref().map(format_purpose).unwrap_or_default());
    let mut out = String::new();
    for (line, purpose) in table.lines().zip(std::iter::once(String::new()).chain(purposes)) {
        out.push_str(&format!("{line}\n"));
        if !purpose.is_empty() {
            let purpose = format!("    {}", clean_line(&purpose));
            let purpose = terminal_width().map_or_else(|| purpose.clone(), |columns| cut_line(&purpose, columns));
            out.push_str(&format!("{}\n", paint.quiet(&purpose)));
        }
    }
    out
}

/// `1 failed, 3 done`, or the state of an unfinished run.
pub fn format_outcome(head: &RunSummary) -> String {
    match head.state {
        HostRunState::Ended if head.counts.is_empty() => "no nodes".to_owned(),
        HostRunState::Ended => {
            let counts: Vec<String> = head.counts.iter().map(|(word, n)| format!("{n} {word}")).collect();
            counts.join(", ")
        }
        _ => head.judge().to_owned(),
    }
}

/// `anna@desk: suil apply --role web`. If there is a reason, it comes before the command.
pub fn format_purpose(head: &RunSummary) -> String {
    let work = match head.reason.as_str() {
        "" => head.command.clone(),
        reason => format!("{reason} ({})", head.command),
    };
    match head.by.as_str() {
        "" => work,
        by => format!("{by}: {work}"),
    }
}
