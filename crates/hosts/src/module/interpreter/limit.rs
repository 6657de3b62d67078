//! Limits for module code, and the function that catches panics of the interpreter.

use super::starlark_error::name_code;
use starlark::codemap::FileSpanRef;
use starlark::eval::{BeforeStmtFunc, BeforeStmtFuncDyn, Evaluator};
use starlark::values::Heap;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;
use suil_base::core::Problem;

/// The largest number of function calls and loop iterations of one evaluation. A module with a thousand resources needs
/// about ten thousand.
pub const STEPS: u64 = 1_000_000;
/// [`STEPS`] in words, for messages.
pub const STEPS_IN_WORDS: &str = "a million";
/// The interpreter counts steps in thousands.
const STEPS_BETWEEN_CHECKS: u64 = 1_000;
/// The largest number of items that functions read from long ranges in one evaluation.
const ITEMS: u64 = 10 * STEPS;
/// The largest memory of one evaluation.
pub const HEAP: usize = 256 << 20;
/// The deepest nesting of calls.
const DEPTH: usize = 200;

/// Sets the limits of one evaluation.
pub fn set_limits(eval: &mut Evaluator) {
    // Each setter fails only for a zero or a second call. The calls that suil adds to the code count as steps here, so
    // the exact number is checked before each statement.
    let _ = eval.set_max_tick_count(2 * STEPS);
    let _ = eval.set_max_heap_size(HEAP);
    let _ = eval.set_max_callstack_size(DEPTH);
    READ_ITEMS.set(0);
    // The interpreter checks the heap every thousand steps, but a list that doubles in each step fills the memory in
    // thirty.
    eval.before_stmt_for_dap(BeforeStmtFunc::from_dyn(Box::new(StarlarkLimitCheck { guard_calls: GUARD_CALLS.get() })));
}

/// Fails if `bytes` more would exceed the memory limit.
pub fn check_memory(heap: Heap, bytes: usize) -> starlark::Result<()> {
    match heap.allocated_bytes().saturating_add(bytes) > HEAP {
        true => Err(starlark::Error::new_other(StarlarkLimitError("heap limit exceeded"))),
        false => Ok(()),
    }
}

/// The error for code that takes too many steps.
pub fn too_many_steps() -> starlark::Error {
    starlark::Error::new_other(StarlarkLimitError("duration limit exceeded"))
}

/// Counts the items of a long range that a function will read, and fails if there are too many.
pub fn count_read_items(count: i32) -> starlark::Result<()> {
    let count = u64::try_from(count).unwrap_or(0);
    READ_ITEMS.set(READ_ITEMS.get().saturating_add(count));
    match count > STEPS || READ_ITEMS.get() > ITEMS {
        true => Err(too_many_steps()),
        false => Ok(()),
    }
}

/// Counts a call that suil added to the code.
pub fn count_guard_call() {
    GUARD_CALLS.set(GUARD_CALLS.get() + 1);
}

/// Checks memory and steps before every statement.
struct StarlarkLimitCheck {
    /// The value of [`GUARD_CALLS`] at the start of the evaluation.
    guard_calls: u64,
}

impl<'e> BeforeStmtFuncDyn<'e> for StarlarkLimitCheck {
    fn call<'v>(
        &mut self,
        _span: FileSpanRef,
        _continued: bool,
        eval: &mut Evaluator<'v, '_, 'e>,
    ) -> starlark::Result<()> {
        let steps = eval.get_total_tick_count().saturating_sub(GUARD_CALLS.get() - self.guard_calls);
        if steps > STEPS + STEPS_BETWEEN_CHECKS {
            return Err(too_many_steps());
        }
        check_memory(eval.heap(), 0)
    }
}

/// The texts are those of the interpreter's own limits, so that the messages are alike.
#[derive(Debug)]
struct StarlarkLimitError(&'static str);

impl std::fmt::Display for StarlarkLimitError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.0)
    }
}

impl std::error::Error for StarlarkLimitError {}

thread_local! {
    static INSIDE: Cell<bool> = const { Cell::new(false) };
    /// The number of calls that suil added to the code, for all evaluations of this thread.
    static GUARD_CALLS: Cell<u64> = const { Cell::new(0) };
    /// The number of items that functions read from long ranges in this evaluation.
    static READ_ITEMS: Cell<u64> = const { Cell::new(0) };
}

/// Runs `f` and turns a panic into a problem. The standard panic message is not printed.
///
/// The interpreter panics if a list or a string exceeds 4 GiB, before it checks the heap limit.
pub fn catch_panic<T>(module: &str, f: impl FnOnce() -> T) -> Result<T, Problem> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !INSIDE.get() {
                before(info);
            }
        }));
    });
    let outer = INSIDE.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(f));
    INSIDE.set(outer);
    result.map_err(|_| {
        Problem::new(format!("{}: its code created a value that is too large", name_code(module)))
            .help("look for a list or a string that doubles in a loop")
    })
}
