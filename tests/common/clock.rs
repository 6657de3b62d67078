//! How tests wait, pause and measure time. `tests/repository/sleeping_tests.rs` forbids other ways outside the shared helpers.
//!
//! The unit tests of the crates include this file as `crate::test_clock`, so it uses nothing else of `common`.

use std::time::{Duration, Instant};

/// How long a test waits for an event before it fails.
const PATIENCE: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Waits until `condition` is true; fails the test after two minutes.
#[track_caller]
pub fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    wait_for(what, || condition().then_some(()));
}

/// Waits until `find` returns a value, and returns it; fails the test after two minutes.
#[track_caller]
pub fn wait_for<T>(what: &str, find: impl FnMut() -> Option<T>) -> T {
    let Some(found) = try_wait_for(find) else { panic!("not within two minutes: {what}") };
    found
}

/// The form of [`wait_for`] for a test that explains the failure itself: it returns `None` after two minutes.
pub fn try_wait_for<T>(mut find: impl FnMut() -> Option<T>) -> Option<T> {
    let end = Instant::now() + PATIENCE;
    loop {
        let found = find();
        if found.is_some() || Instant::now() > end {
            return found;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// The form of [`wait_until`] for async tests, whose other tasks go on in the meantime.
pub async fn wait_until_async(what: &str, mut condition: impl AsyncFnMut() -> bool) {
    let end = Instant::now() + PATIENCE;
    while !condition().await {
        assert!(Instant::now() < end, "not within two minutes: {what}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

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
