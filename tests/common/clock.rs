//! The only place in which tests pause. Everywhere else they wait for an event, with `processes::wait_until`.

use std::time::{Duration, Instant};

/// Pauses a test whose subject is that time has passed: a file stamp settles, a cache expires, or a process is killed
/// at a seeded moment. A longer pause must be harmless. Never use it to give another process the time to do something.
pub fn let_time_pass(time: Duration) {
    std::thread::sleep(time);
}

/// The form of [`let_time_pass`] for async tests, whose other tasks go on in the meantime.
pub async fn let_time_pass_async(time: Duration) {
    tokio::time::sleep(time).await;
}

/// Returns the result of `work` and the time that it took. A test may compare that time with a lower bound, or choose
/// a pause by it. An upper bound fails on a busy machine.
pub fn measure_time<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let begun = Instant::now();
    let result = work();
    (result, begun.elapsed())
}
