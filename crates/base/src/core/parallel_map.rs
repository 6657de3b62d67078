//! Parallel map: the same work on each item of a list, with the results in the order of the items.
//!
//! It does not use rayon, whose threads take other items while they wait for a nested map. Some work runs such a map
//! inside a `OnceLock` that the other items wait for, and there a thread would wait for itself.

use std::panic::resume_unwind;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// How many items a thread takes at a time if the work on one is too short to pay for more.
const CHUNK: usize = 16;

/// Returns the number of threads that can run at once. The kernel is asked once.
pub fn count_cores() -> usize {
    static CORES: OnceLock<usize> = OnceLock::new();
    *CORES.get_or_init(|| std::thread::available_parallelism().map_or(1, std::num::NonZero::get))
}

/// Does `work` on each item, on up to as many threads as there are cores. A panic in `work` reaches the caller.
pub fn parallel_map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    map_chunks(items, 1, work)
}

/// The same for work of microseconds, such as reading a small file: a few items are not worth a thread.
pub fn parallel_map_in_chunks<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    map_chunks(items, CHUNK, work)
}

fn map_chunks<T: Sync, R: Send>(items: &[T], size: usize, work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let threads = count_cores().min(items.len().div_ceil(size));
    if threads <= 1 {
        return items.iter().map(work).collect();
    }
    let next = AtomicUsize::new(0);
    let run = || {
        let mut done: Vec<(usize, Vec<R>)> = Vec::new();
        loop {
            let start = next.fetch_add(size, Ordering::Relaxed);
            let chunk = items.get(start..items.len().min(start + size)).unwrap_or_default();
            if chunk.is_empty() {
                return done;
            }
            done.push((start, chunk.iter().map(&work).collect()));
        }
    };
    let mut done = std::thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(run)).collect();
        let mut done = run();
        for other in others {
            done.extend(other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        done
    });
    done.sort_unstable_by_key(|(start, _)| *start);
    done.into_iter().flat_map(|(_, results)| results).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    #[test]
    fn results_have_the_order_of_the_items() {
        for length in [0, 1, 15, 16, 17, 1000] {
            let items: Vec<usize> = (0..length).collect();
            let doubled: Vec<usize> = items.iter().map(|n| n * 2).collect();
            assert_eq!(parallel_map(&items, |n| n * 2), doubled);
            assert_eq!(parallel_map_in_chunks(&items, |n| n * 2), doubled);
        }
    }

    #[test]
    fn a_panic_on_any_thread_reaches_the_caller() {
        let items: Vec<usize> = (0..100).collect();
        for bad in [0, 50, 99] {
            let work = |n: &usize| assert!(*n != bad, "item {n}");
            let panic = catch_unwind(AssertUnwindSafe(|| parallel_map(&items, work))).expect_err("a panic");
            assert_eq!(panic.downcast_ref::<String>(), Some(&format!("item {bad}")));
        }
    }
}
