//! A cached value that is computed again if it is too old.

use parking_lot::Mutex;
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::{Problems, clock};

/// The last value, with its time.
struct TtlCacheEntry<T> {
    at: Instant,
    value: Result<Arc<T>, Problems>,
}

pub struct TtlCache<T> {
    /// How long a value is used.
    fresh: Duration,
    last: Mutex<Option<TtlCacheEntry<T>>>,
}

impl<T> TtlCache<T> {
    pub fn new(fresh: Duration) -> TtlCache<T> {
        TtlCache { fresh, last: Mutex::new(None) }
    }

    /// Returns the value, or the error of its computation. Requests during the computation wait for the same value.
    ///
    /// # Errors
    /// The errors of `make`. They are cached like a value.
    pub fn get(&self, make: impl FnOnce() -> Result<T, Problems>) -> Result<Arc<T>, Problems> {
        let mut last = self.last.lock();
        if let Some(made) = last.as_ref().filter(|made| made.at.elapsed() < self.fresh) {
            return made.value.clone();
        }
        let value = make().map(Arc::new);
        // The time counts from the end of the computation, so that a slow one is not repeated at once.
        *last = Some(TtlCacheEntry { at: clock::instant(), value: value.clone() });
        value
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::Problem;

    #[test]
    fn it_is_made_once_while_it_is_fresh_and_again_when_it_is_not() {
        let kept = TtlCache::new(Duration::from_secs(3600));
        assert_eq!(kept.get(|| Ok(1)).expect("made"), Arc::new(1));
        assert_eq!(kept.get(|| Ok(2)).expect("kept"), Arc::new(1));
        let kept = TtlCache::new(Duration::ZERO);
        kept.get(|| Err::<i32, _>(vec![Problem::new("x")])).expect_err("a problem");
        assert_eq!(kept.get(|| Ok(2)).expect("made"), Arc::new(2));
    }
}
