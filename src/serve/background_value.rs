//! A value that takes long to compute in a large workspace. Requests get the last one while a thread computes the next.

use parking_lot::{Condvar, Mutex};
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::clock;

/// How long a value is used at least.
const FRESH: Duration = Duration::from_secs(3);
/// A value is used for this multiple of the time that it took, so that an open page does not keep a processor busy.
const REST: u32 = 5;
/// How long a request waits for a new value.
const PATIENCE: Duration = Duration::from_millis(200);
/// A value that has been due for this long is not shown any more.
const EXPIRED: Duration = Duration::from_secs(60);

pub struct BackgroundValue<T>(Arc<(Mutex<ValueState<T>>, Condvar)>);

struct ValueState<T> {
    /// The last value, and when the next one is due.
    last: Option<(Arc<T>, Instant)>,
    is_computing: bool,
}

impl<T> Default for BackgroundValue<T> {
    fn default() -> BackgroundValue<T> {
        BackgroundValue(Arc::new((Mutex::new(ValueState { last: None, is_computing: false }), Condvar::new())))
    }
}

impl<T: Send + Sync + 'static> BackgroundValue<T> {
    /// Returns `None` while there is no recent value yet.
    pub fn get(&self, compute: impl FnOnce() -> T + Send + 'static) -> Option<Arc<T>> {
        let (state, finished) = &*self.0;
        let mut state = state.lock();

        let is_due = state.last.as_ref().is_none_or(|(_, due)| *due <= clock::instant());
        if is_due && !state.is_computing {
            state.is_computing = true;
            let shared = self.0.clone();
            tokio::task::spawn_blocking(move || {
                let begun = clock::instant();
                let value = Arc::new(compute());

                let due = clock::instant() + FRESH.max(begun.elapsed() * REST);
                *shared.0.lock() = ValueState { last: Some((value, due)), is_computing: false };
                shared.1.notify_all();
            });
            finished.wait_for(&mut state, PATIENCE);
        }
        state.last.as_ref().filter(|(_, due)| due.elapsed() < EXPIRED).map(|(value, _)| value.clone())
    }
}
