//! Signals that tests send to the programs that they started.

use crate::common::processes::wait_until;
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::path::Path;
use std::process::Child;

pub fn send_signal(child: &Child, signal: Signal) {
    kill_process(Pid::from_child(child), signal).expect("a process");
}

/// Sends a signal, and waits until the program has handled it or has ended. Without that, the test's next step could
/// come first, and two signals could count as one.
#[track_caller]
pub fn deliver_signal(child: &Child, signal: Signal) {
    send_signal(child, signal);
    let process = Path::new("/proc").join(child.id().to_string());
    wait_until("the signal arrives", || {
        let pending = read_status(&process, "ShdPnd:").and_then(|mask| u64::from_str_radix(&mask, 16).ok());
        has_ended(&child.id().to_string()) || pending.is_none_or(|mask| mask & (1 << (signal.as_raw() - 1)) == 0)
    });
    // Any thread may run the handler, which wakes the thread that acts on the signal.
    for what in ["the handler returns", "the signal is acted on"] {
        for thread in fs::read_dir(process.join("task")).expect("its threads").flatten() {
            let is_working =
                || read_status(&thread.path(), "State:").is_some_and(|state| state.starts_with(['R', 'D']));
            wait_until(what, || !is_working());
        }
    }
}

/// True if the process with this number has ended, even if its parent has not noticed that yet.
pub fn has_ended(pid: &str) -> bool {
    read_status(&Path::new("/proc").join(pid), "State:").is_none_or(|state| state.starts_with('Z'))
}

fn read_status(process: &Path, field: &str) -> Option<String> {
    let status = fs::read_to_string(process.join("status")).ok()?;
    status.lines().find_map(|line| Some(line.strip_prefix(field)?.trim().to_owned()))
}
