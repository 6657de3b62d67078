//! Reports a panic like any other error, without its message, which may contain secrets.

use crate::ui::{self, ExitKind};
use parking_lot::Mutex;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use suil_base::core::{Mask, Problem};

/// The place of the last panic. Its message is not kept, because that of a failed slice quotes the text.
static PLACE: Mutex<String> = Mutex::new(String::new());

/// Calls `work` and turns a panic into a problem. With `raw`, the whole panic is shown, for developers of suil.
pub fn catch_panics(raw: bool, work: impl FnOnce() -> ExitKind) -> ExitKind {
    if raw {
        return work();
    }
    let usual = take_hook();
    set_hook(Box::new(|info| {
        let place = info.location().map(|at| format!("{}:{}", at.file(), at.line())).unwrap_or_default();
        *PLACE.lock() = place;
    }));
    let exit = catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|_| {
        let place = PLACE.lock().clone();
        let problem = Problem::new(format!("suil itself failed, at {place}"))
            .note("this is a bug in suil, not in your data")
            .help("run the same command again with `RUST_BACKTRACE=1`, and report its output");
        ui::print_problems(&[problem], &Mask::new())
    });
    set_hook(usual);
    exit
}
