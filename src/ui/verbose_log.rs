//! The log of `-v` and `-vv`: prints the `tracing` events of suil's own crates on stderr.
//!
//! `debug!` is for `-v`, `trace!` for `-vv`. The message is one line; the field `text` is printed below it, indented.
//! Both are masked here. Credentials that no mask knows, such as headers and the environment, must not be in an event.

use super::terminal_text::clean_line;
use parking_lot::{Mutex, MutexGuard};
use suil_base::core::{clock, log_mask};
use tracing::field::Field;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

/// Starts the log. `verbosity` is the number of `-v`.
pub fn start_log(verbosity: u8) {
    let level = match verbosity {
        0 => return,
        1 => Level::DEBUG,
        _ => Level::TRACE,
    };
    log_mask::collect_secrets();
    // This is a prefix, so it includes `suil_hosts` and the other crates.
    let own = Targets::new().with_target("suil", level);
    // It fails only if the log was started before.
    let _ = tracing::subscriber::set_global_default(tracing_subscriber::registry().with(own).with(StderrLayer));
    tracing::debug!("suil {} for {} on {}", env!("CARGO_PKG_VERSION"), std::env::consts::OS, std::env::consts::ARCH);
}

struct StderrLayer;

impl<S: Subscriber> Layer<S> for StderrLayer {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut lines = clock::now().format("%H:%M:%S%.3fZ").to_string();
        // The message is the first field.
        event.record(&mut |field: &Field, value: &dyn std::fmt::Debug| {
            let masked = log_mask::mask_log_text(&format!("{value:?}"));
            match field.name() {
                "text" => lines.extend(masked.lines().map(|line| format!("\n  | {}", clean_line(line)))),
                _ => lines.extend([" ", &clean_line(&masked)]),
            }
        });
        lines.push('\n');
        let mut pending = lock_pending_lines();
        match pending.delays {
            0 => super::print_stderr(&lines),
            _ => pending.text.push_str(&lines),
        }
    }
}

struct PendingLines {
    /// The number of [`LogDelay`] values.
    delays: usize,
    text: String,
}

fn lock_pending_lines() -> MutexGuard<'static, PendingLines> {
    static PENDING: Mutex<PendingLines> = Mutex::new(PendingLines { delays: 0, text: String::new() });
    PENDING.lock()
}

/// Delays the lines of the log while a question or the progress view uses the terminal. The code that logs does not wait.
pub struct LogDelay(());

impl LogDelay {
    pub fn begin() -> LogDelay {
        lock_pending_lines().delays += 1;
        LogDelay(())
    }
}

impl Drop for LogDelay {
    fn drop(&mut self) {
        let mut pending = lock_pending_lines();
        pending.delays -= 1;
        if pending.delays == 0 {
            super::print_stderr(&std::mem::take(&mut pending.text));
        }
    }
}

pub(super) fn has_delayed_lines() -> bool {
    !lock_pending_lines().text.is_empty()
}

/// Prints the delayed lines. The progress view calls this while it is hidden.
pub(super) fn print_delayed_lines() {
    let text = std::mem::take(&mut lock_pending_lines().text);
    super::print_stderr(&text);
}
