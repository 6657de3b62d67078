//! `events.jsonl` in a run's record: one line for each event, written at once.

use crate::run::RunMode;
use crate::run::observer::{DOWNLOADING, HostRunEvent};
use std::collections::HashMap;
use std::fs;
use std::io::Write;
use std::time::Instant;
use suil_base::core::{PlainValue, Problem, ProblemNote, clock};

/// The open file. It always ends with a complete line.
#[derive(Debug)]
pub(crate) struct RunEventLog {
    file: fs::File,
    size: u64,
}

impl RunEventLog {
    pub fn new(file: fs::File) -> std::io::Result<RunEventLog> {
        let size = file.metadata()?.len();
        Ok(RunEventLog { file, size })
    }

    /// Appends one line with one write. If the disk is full, an incomplete line is removed, so that later lines are
    /// readable.
    pub fn append(&mut self, line: &str) -> std::io::Result<()> {
        match self.file.write_all(line.as_bytes()) {
            Ok(()) => {
                self.size += line.len() as u64;
                Ok(())
            }
            Err(error) => self.file.set_len(self.size).and(Err(error)),
        }
    }
}

/// When the turn of each node has begun.
#[derive(Default)]
pub(crate) struct NodeTimes(HashMap<String, Instant>);

impl NodeTimes {
    /// Returns the seconds of a node that has finished with this event.
    pub fn observe(&mut self, event: &HostRunEvent<'_>) -> Option<f64> {
        match event {
            HostRunEvent::Phase { phase: DOWNLOADING, .. } => None,
            HostRunEvent::Phase { node, .. }
            | HostRunEvent::Sent { node, .. }
            | HostRunEvent::Starting { node, .. } => {
                self.0.entry((*node).to_owned()).or_insert_with(clock::instant);
                None
            }
            HostRunEvent::Finished { node, .. } => {
                self.0.get(*node).map(|begun| round_to_milliseconds(begun.elapsed().as_secs_f64()))
            }
            _ => None,
        }
    }
}

/// A problem of a node or of the whole run, with all its lines. The summary has only the first.
pub(crate) fn describe_problem(node: Option<&str>, problem: &Problem) -> PlainValue {
    let describe_note = |note: &ProblemNote| match note.place {
        Some(place) => format!("{} {place}", note.text),
        None => note.text.clone(),
    };
    let notes = problem.expected.iter().cloned().chain(problem.notes.iter().map(describe_note));

    PlainValue::from_iter([
        ("at", PlainValue::from(clock::format_timestamp(clock::now()))),
        ("event", PlainValue::from("problem")),
        ("node", PlainValue::from(node)),
        ("problem", PlainValue::from(&problem.what)),
        ("place", PlainValue::from(problem.place.map(|place| place.to_string()))),
        ("notes", notes.map(PlainValue::from).collect()),
        ("help", PlainValue::from(problem.help.clone())),
    ])
}

pub(crate) fn round_to_milliseconds(seconds: f64) -> f64 {
    (seconds * 1000.0).round() / 1000.0
}

pub(crate) fn describe_event(event: &HostRunEvent<'_>) -> PlainValue {
    let mut line = PlainValue::from_iter([("at", PlainValue::from(clock::format_timestamp(clock::now())))]);
    match event {
        HostRunEvent::Phase { node, phase } => {
            line.set("event", "phase");
            line.set("node", *node);
            line.set("phase", *phase);
        }
        HostRunEvent::Planned { node, well } => {
            line.set("event", "planned");
            line.set("node", *node);
            line.set("well", *well);
        }
        HostRunEvent::Sent { node, last } => {
            line.set("event", "sent");
            line.set("node", *node);
            line.set("operation", *last);
        }
        HostRunEvent::Unproven { node, operation, operations } => {
            line.set("event", "unproven");
            line.set("node", *node);
            line.set("operation", *operation);
            line.set("operations", operations.iter().copied().map(PlainValue::from).collect::<PlainValue>());
        }
        HostRunEvent::Starting { node, operation, .. } => {
            line.set("event", "starting");
            line.set("node", *node);
            line.set("operation", operation.id);
            line.set("title", &operation.change.title);
        }
        HostRunEvent::Ended { node, operation, seconds, problem, output } => {
            line.set("event", "ended");
            line.set("node", *node);
            line.set("operation", operation.id);
            line.set("title", &operation.change.title);
            line.set("seconds", round_to_milliseconds(*seconds));
            line.set("problem", problem.map(PlainValue::from));
            line.set("output", keep_end(output));
        }
        // Readers know an operation without a start as one that the run did not reach.
        HostRunEvent::Skipped { node, operation, why } => {
            line.set("event", "ended");
            line.set("node", *node);
            line.set("operation", operation.id);
            line.set("title", &operation.change.title);
            line.set("seconds", 0.0);
            line.set("problem", PlainValue::Null);
            line.set("output", format!("not performed, no longer needed: {why}"));
        }
        HostRunEvent::Applying { batches, mode } => {
            // `--failed` reads only the runs with `applying`.
            line.set("event", if matches!(mode, RunMode::Command | RunMode::Undo) { "running" } else { "applying" });
            line.set("batches", *batches);
        }
        HostRunEvent::Batch { batch, of, nodes, begins } => {
            line.set("event", "batch");
            line.set("batch", *batch);
            line.set("of", *of);
            line.set("state", if *begins { "begun" } else { "ended" });
            line.set("nodes", nodes.iter().map(PlainValue::from).collect::<PlainValue>());
        }
        HostRunEvent::Hook { hook, batch, of, nodes, ended } => {
            line.set("event", "hook");
            line.set("hook", *hook);
            line.set("batch", *batch);
            line.set("of", *of);
            line.set("state", if ended.is_none() { "begun" } else { "ended" });
            line.set("nodes", nodes.iter().map(PlainValue::from).collect::<PlainValue>());
            if let Some((seconds, problem, output)) = ended {
                line.set("seconds", round_to_milliseconds(*seconds));
                line.set("problem", problem.map(PlainValue::from));
                line.set("output", keep_end(output));
            }
        }
        // Not written: the disk is full, or another event contains the same.
        HostRunEvent::RecordFailed { .. } | HostRunEvent::Printed { .. } | HostRunEvent::Warning { .. } => {}
        HostRunEvent::Undone { node, operations } => {
            line.set("event", "undone");
            line.set("node", *node);
            line.set("operations", operations.iter().copied().map(PlainValue::from).collect::<PlainValue>());
        }
        HostRunEvent::Finished { node, outcome } => {
            line.set("event", "finished");
            line.set("node", *node);
            line.set("outcome", outcome.as_str());
        }
    }
    line
}

/// The number of bytes of an operation's output that are kept.
const KEPT: usize = 64 * 1024;

/// The end of a text that is too long, since errors are usually at the end.
fn keep_end(text: &str) -> String {
    let from = text.ceil_char_boundary(text.len().saturating_sub(KEPT));
    match from {
        0 => text.to_owned(),
        from => format!("… {}", text.get(from..).unwrap_or_default()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_that_a_full_disk_refuses_is_an_error() {
        let full = fs::OpenOptions::new().append(true).open("/dev/full").expect("a device");
        assert!(RunEventLog::new(full).expect("a log").append("{}\n").is_err());
    }
}
