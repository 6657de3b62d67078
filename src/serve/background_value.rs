//! A value that takes long to compute in a large workspace. Requests get the last one while a thread computes the next.

use parking_lot::{Condvar, Mutex};
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::clock;

/// How long a value is used at least.
const FRESH: Duration = Duration::from_secs(3);
/// A value is used for this multiple of the time that it took, so that an open page does not keep a processor busy.
const REST: u32 = 5;
/// How long a request waits for the value of new inputs.
const PATIENCE: Duration = Duration::from_millis(400);

pub struct BackgroundValue<T>(Arc<(Mutex<ValueState<T>>, Condvar)>);

struct ValueState<T> {
    last: Option<ComputedValue<T>>,
    is_computing: bool,
}

struct ComputedValue<T> {
    value: Arc<T>,
    inputs: u64,
    /// When the next one is due, although the inputs seem to be the same.
    due: Instant,
}

impl<T> Default for BackgroundValue<T> {
    fn default() -> BackgroundValue<T> {
        BackgroundValue(Arc::new((Mutex::new(ValueState { last: None, is_computing: false }), Condvar::new())))
    }
}

impl<T: Send + Sync + 'static> BackgroundValue<T> {
    /// `inputs` is a hash of what the value mostly depends on. The value of other inputs is never returned: the request waits for
    /// the new one, and gets `None` if that takes too long.
    pub fn get(&self, inputs: u64, compute: impl FnOnce() -> T + Send + 'static) -> Option<Arc<T>> {
        let ((state, finished), deadline) = (&*self.0, clock::instant() + PATIENCE);
        let (mut state, mut compute) = (state.lock(), Some(compute));

        loop {
            let current = state.last.as_ref().filter(|last| last.inputs == inputs);
            let is_due = current.is_none_or(|last| last.due <= clock::instant());
            let value = current.map(|last| last.value.clone());

            if let Some(compute) = compute.take_if(|_| is_due && !state.is_computing) {
                state.is_computing = true;
                self.start(inputs, compute);
            }
            if value.is_some() || !state.is_computing || finished.wait_until(&mut state, deadline).timed_out() {
                return value;
            }
        }
    }

    fn start(&self, inputs: u64, compute: impl FnOnce() -> T + Send + 'static) {
        let shared = self.0.clone();
        tokio::task::spawn_blocking(move || {
            let begun = clock::instant();
            let value = Arc::new(compute());

            let due = clock::instant() + FRESH.max(begun.elapsed() * REST);
            *shared.0.lock() = ValueState { last: Some(ComputedValue { value, inputs, due }), is_computing: false };
            shared.1.notify_all();
        });
    }
}
