//! Commands that read or change a state, or plan without writing, and the messages if they fail.

use super::logged_start::log_start;
use super::terraform_errors::extract_error_lines;
use super::{CapturedOutput, TerraformTool, WorkingFolder, empty_if_missing};
use rustix::fs::Mode;
use rustix::process::{Pid, Signal, kill_process_group, umask};
use std::io::{Read, Write};
use std::os::unix::process::CommandExt;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use suil_base::core::{Cancellation, PlainValue, Problem, Result, problem::ProblemKind};

/// The largest number of lines of an error in a message.
const ERROR_LINES: usize = 12;

/// A command that changes a state.
struct StateChange<'a> {
    arguments: &'a [&'a str],
    /// Its stdin.
    input: &'a [u8],
    /// True for a command that is better completed than interrupted.
    short: bool,
}

impl TerraformTool {
    /// Initialises a folder without showing the output. `whose` names the layer for messages.
    pub fn initialise(&self, at: &WorkingFolder, whose: &str) -> Result<(), Problem> {
        let arguments = ["init", "-input=false", "-no-color"];
        self.check_success(&arguments, whose, self.capture_init(at, &arguments)?).map(drop)
    }

    /// Reads a state; empty if it does not exist.
    pub fn pull(&self, at: &WorkingFolder, whose: &str) -> Result<Vec<u8>, Problem> {
        if !self.has_workspace(at) {
            return Ok(Vec::new());
        }
        self.read(at, &["state", "pull"], whose).map(|finished| empty_if_missing(finished.stdout))
    }

    /// Replaces a state. It is passed through a pipe, so that no copy of it is written to a file. Terraform refuses it
    /// if the existing state has another lineage, or a serial that is not lower. The command is completed unless
    /// `cancellation` is requested twice.
    pub fn push(
        &self,
        at: &WorkingFolder,
        state: &[u8],
        cancellation: &Cancellation,
        whose: &str,
    ) -> Result<(), Problem> {
        let push = StateChange { arguments: &["state", "push", "-"], input: state, short: true };
        self.change_state(at, &push, cancellation, whose)
    }

    /// Runs a command that changes a state. Terraform is interrupted at the first request of `cancellation`, and killed
    /// at the second.
    pub fn change(
        &self,
        at: &WorkingFolder,
        arguments: &[&str],
        cancellation: &Cancellation,
        whose: &str,
    ) -> Result<(), Problem> {
        self.change_state(at, &StateChange { arguments, input: b"", short: false }, cancellation, whose)
    }

    fn change_state(
        &self,
        at: &WorkingFolder,
        change: &StateChange,
        cancellation: &Cancellation,
        whose: &str,
    ) -> Result<(), Problem> {
        let StateChange { arguments, input, short } = *change;
        let mut command = self.unattended_command();
        let (words, _files) = at.prepare(&mut command, arguments)?;
        command.args(words).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        // Ctrl-C must reach only suil, which interrupts Terraform when it should.
        command.process_group(0);
        let step = log_start(&command);
        // A local backend keeps backups of earlier states, which contain the same secrets.
        let before = umask(Mode::RWXG | Mode::RWXO);
        let spawned = command.spawn();
        umask(before);
        let mut child = spawned.map_err(|e| self.start_problem(&e))?;
        let group = i32::try_from(child.id()).ok().and_then(Pid::from_raw);
        let stdin = child.stdin.take();
        let over = AtomicBool::new(false);
        let ended = std::thread::scope(|scope| {
            scope.spawn(move || {
                // A program that fails early reads nothing; its exit status shows that.
                stdin.map(|mut stdin| stdin.write_all(input))
            });
            scope.spawn(|| forward_stop(group, cancellation, short, &over));
            let ended = child.wait_with_output();
            over.store(true, Ordering::SeqCst);
            ended
        });
        let output = ended.map_err(|e| Problem::io("wait for", &self.program, &e))?;
        step.finish(output.status);
        let finished = CapturedOutput { status: output.status, stdout: output.stdout, stderr: output.stderr };
        let kind = if cancellation.is_requested() { ProblemKind::Interrupted } else { ProblemKind::Failed };
        self.check_success(arguments, whose, finished).map(drop).map_err(|problem| problem.kind(kind))
    }

    /// Makes a plan without writing anything. Returns the lines of `plan -json`; lines that are not JSON are left out.
    ///
    /// # Errors
    /// The plan fails. The message contains only the first line of each of Terraform's errors, since the others may
    /// quote values.
    pub fn read_plan_events(&self, at: &WorkingFolder, whose: &str) -> Result<Vec<PlainValue>, Problem> {
        let arguments = ["plan", "-json", "-input=false", "-lock=false"];
        let failed = |e: &std::io::Error| Problem::io("run", &self.program, e);
        let (mut reader, writer) = std::io::pipe().map_err(|e| failed(&e))?;
        let mut command = self.unattended_command();
        let (words, _files) = at.prepare(&mut command, &arguments)?;
        command.args(words).stdin(Stdio::null()).stdout(writer).stderr(Stdio::null());
        let (ended, stdout) = std::thread::scope(|scope| {
            let said = scope.spawn(move || {
                let mut bytes = Vec::new();
                reader.read_to_end(&mut bytes).map(|_| bytes)
            });
            (self.wait(command), said.join())
        });
        let ended = ended?;
        if ended.interrupted {
            return Err(Problem::new("the plan was interrupted").kind(ProblemKind::Interrupted));
        }
        let stdout = stdout.ok().transpose().map_err(|e| failed(&e))?.unwrap_or_default();
        let text = String::from_utf8_lossy(&stdout);
        let events: Vec<PlainValue> = text.lines().filter_map(|line| PlainValue::from_json(line).ok()).collect();
        if ended.status.success() {
            return Ok(events);
        }
        let problem = Problem::new(format!("`{} plan` failed in `{whose}`", self.program.display()));
        Err(events.iter().filter_map(read_error_summary).fold(problem, Problem::note))
    }

    fn read(&self, at: &WorkingFolder, arguments: &[&str], whose: &str) -> Result<CapturedOutput, Problem> {
        let finished = self.capture(at, arguments)?;
        self.check_success(arguments, whose, finished)
    }

    /// The problem of a failed command, with its output.
    fn check_success(
        &self,
        arguments: &[&str],
        whose: &str,
        finished: CapturedOutput,
    ) -> Result<CapturedOutput, Problem> {
        if finished.status.success() {
            return Ok(finished);
        }
        let first = arguments.first().copied().unwrap_or_default();
        let second = arguments.get(1).filter(|_| first == "state").map(|word| format!(" {word}")).unwrap_or_default();
        let what = format!("`{} {first}{second}` failed in `{whose}`", self.program.display());
        let stderr = String::from_utf8_lossy(&finished.stderr);
        Err(extract_error_lines(&stderr, ERROR_LINES).into_iter().fold(Problem::new(what), Problem::note))
    }
}

/// Forwards stop requests to a process group until its program has ended.
fn forward_stop(group: Option<Pid>, cancellation: &Cancellation, short: bool, over: &AtomicBool) {
    const LOOK: Duration = Duration::from_millis(10);
    let tell = |signal| group.map(|group| kill_process_group(group, signal));
    let (mut told, mut killed) = (short, false);
    while !over.load(Ordering::SeqCst) {
        if cancellation.is_requested_twice() && !killed {
            killed = true;
            // It may have ended already, or will end in a moment.
            tell(Signal::KILL);
        } else if cancellation.is_requested() && !told {
            told = true;
            tell(Signal::INT);
        }
        std::thread::sleep(LOOK);
    }
}

/// The first line of an error in the events of `plan -json`.
fn read_error_summary(event: &PlainValue) -> Option<&str> {
    let text = |path: &[&str]| event.get_path(path).and_then(PlainValue::as_str);
    let is_error = text(&["type"]) == Some("diagnostic") && text(&["diagnostic", "severity"]) == Some("error");
    text(&["diagnostic", "summary"]).filter(|_| is_error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_an_error_only_its_summary_is_told() {
        let read = |severity: &str| {
            let line = format!(
                r#"{{"type":"diagnostic","diagnostic":{{"severity":"{severity}","summary":"s","detail":"a secret"}}}}"#
            );
            read_error_summary(&PlainValue::from_json(&line).expect("JSON")).map(str::to_owned)
        };
        assert_eq!((read("error").as_deref(), read("warning")), (Some("s"), None));
    }
}
