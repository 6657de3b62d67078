//! Ends the programs of the transport `exec` after their session. Most end when their input is closed.

use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process_group};
use std::thread::JoinHandle;
use std::time::Duration;
use suil_base::core::clock;
use tokio::process::Child;

/// How long a program may take to end by itself, and again after SIGTERM.
const GRACE: Duration = Duration::from_secs(1);

static WAITING: Mutex<Vec<JoinHandle<()>>> = Mutex::new(Vec::new());

/// Sends SIGTERM to a program and its process group, unless it ends by itself. It is never killed, because it may be
/// the session, which may have to restore saved state.
pub(crate) fn end_program(mut child: Child) {
    if matches!(child.try_wait(), Ok(Some(_))) {
        return;
    }
    let thread = std::thread::Builder::new().name("end of exec".to_owned()).spawn(move || {
        if !has_ended(&mut child) {
            let group = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
            // It may have ended in the meantime.
            let _ = group.map(|group| kill_process_group(group, Signal::TERM));
            has_ended(&mut child);
        }
    });
    WAITING.lock().extend(thread);
}

/// Waits until a program has ended, or the time is over.
fn has_ended(child: &mut Child) -> bool {
    let until = clock::instant() + GRACE;
    while clock::instant() < until {
        if matches!(child.try_wait(), Ok(Some(_))) {
            return true;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    false
}

/// Waits for the programs of all ended sessions, up to two seconds for each.
pub fn wait_for_ended_programs() {
    let threads = std::mem::take(&mut *WAITING.lock());
    for thread in threads {
        let _ = thread.join();
    }
}
