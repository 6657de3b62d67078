//! Runs tasks on threads, in the order that the rules of a run allow.

use super::rules::{RunProgress, TaskOrder, TaskResult, TaskStatus};
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeSet;

/// How many tasks run at once.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Concurrency {
    /// The largest number of parallel tasks, at least one.
    pub parallel: usize,
    /// If true, a wave begins only after the previous one has ended without a failure.
    pub barrier: bool,
}

/// Calls `work` for every task except those in `settled`, which are already done. No task is started after `stop`
/// returns true. `blocked` is called for each task that will not be started, with the failed one before it, as soon as
/// that is known.
pub fn run_tasks(
    order: &TaskOrder,
    settled: &BTreeSet<usize>,
    concurrency: Concurrency,
    stop: &(dyn Fn() -> bool + Sync),
    work: &(dyn Fn(usize) -> TaskResult + Sync),
    blocked: &(dyn Fn(usize, usize) + Sync),
) -> Vec<TaskStatus> {
    let mut progress = RunProgress::new(order, concurrency.barrier);
    settled.iter().for_each(|at| drop(progress.end(*at, TaskResult::Done)));
    // The progress, and the number of running tasks.
    let (shared, ended) = (Mutex::new((progress, 0_usize)), Condvar::new());
    let lock = || shared.lock();
    let worker = || {
        let mut state = lock();
        loop {
            let next = state.0.list_ready().next().filter(|_| !stop());
            match next {
                Some(at) => {
                    state.0.start(at);
                    state.1 += 1;
                    drop(state);
                    let result = work(at);
                    state = lock();
                    state.1 -= 1;
                    let followers = state.0.end(at, result);
                    ended.notify_all();
                    drop(state);
                    followers.into_iter().for_each(|after| blocked(after, at));
                    state = lock();
                }
                None if state.1 == 0 => {
                    ended.notify_all();
                    return;
                }
                None => ended.wait(&mut state),
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 1..concurrency.parallel.min(order.len()) {
            scope.spawn(worker);
        }
        worker();
    });
    lock().0.statuses().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

    /// 0 and 1 first; 2 after 0; 3 after 0 and 1; 4 after 3; 5 independent.
    fn order() -> TaskOrder {
        TaskOrder::new(vec![vec![], vec![], vec![0], vec![0, 1], vec![3], vec![]])
    }

    fn done(concurrency: Concurrency, fails: &[usize]) -> (Vec<TaskStatus>, Vec<usize>) {
        let begun = Mutex::new(Vec::new());
        let work = |at| {
            begun.lock().push(at);
            if fails.contains(&at) { TaskResult::Failed } else { TaskResult::Done }
        };
        let fates = run_tasks(&order(), &BTreeSet::new(), concurrency, &|| false, &work, &|_, _| {});
        (fates, begun.into_inner())
    }

    const ONE: Concurrency = Concurrency { parallel: 1, barrier: false };

    #[test]
    fn the_longest_way_goes_first_and_names_break_ties() {
        let (fates, begun) = done(ONE, &[]);
        assert_eq!((fates, begun), (vec![TaskStatus::Done; 6], vec![0, 1, 3, 2, 4, 5]));
        let (_, begun) = done(Concurrency { barrier: true, ..ONE }, &[]);
        assert_eq!(begun, [0, 1, 5, 3, 2, 4]);
    }

    #[test]
    fn a_failure_blocks_exactly_what_comes_after_it() {
        for parallel in [1, 4] {
            let (fates, begun) = done(Concurrency { parallel, barrier: false }, &[1]);
            let want = [
                TaskStatus::Done,
                TaskStatus::Failed,
                TaskStatus::Done,
                TaskStatus::Blocked(1),
                TaskStatus::Blocked(1),
                TaskStatus::Done,
            ];
            assert_eq!((fates.as_slice(), begun.len()), (&want[..], 4));
        }
        let (fates, _) = done(Concurrency { parallel: 2, barrier: false }, &[0, 1]);
        assert_eq!(fates.get(2..5), Some(&[TaskStatus::Blocked(0); 3][..]));
        let (fates, _) = done(Concurrency { barrier: true, ..ONE }, &[1]);
        assert_eq!(fates.get(2), Some(&TaskStatus::Waiting), "a wave with a failure is the last one");
    }

    #[test]
    fn nothing_waits_for_what_it_does_not_need() {
        // 1 and 2 run while 0 is still running: without a barrier, 2 comes only after 1 and need not wait for 0.
        let order = TaskOrder::new(vec![vec![], vec![], vec![1]]);
        let over = AtomicUsize::new(0);
        let work = |at| {
            if at == 0 {
                crate::test_clock::wait_until("the other two tasks end", || over.load(Ordering::SeqCst) >= 2);
            }
            let before = over.fetch_add(1, Ordering::SeqCst);
            if at == 0 && before < 2 { TaskResult::Failed } else { TaskResult::Done }
        };
        let concurrency = Concurrency { parallel: 2, barrier: false };
        assert_eq!(
            run_tasks(&order, &BTreeSet::new(), concurrency, &|| false, &work, &|_, _| {}),
            [TaskStatus::Done; 3]
        );
    }

    #[test]
    fn what_is_settled_is_not_done_again_and_a_stop_begins_nothing() {
        let begun = Mutex::new(Vec::new());
        let stop = AtomicBool::new(false);
        let work = |at| {
            begun.lock().push(at);
            if at == 3 {
                stop.store(true, Ordering::SeqCst);
            }
            TaskResult::Done
        };
        let fates = run_tasks(&order(), &[0, 1].into(), ONE, &|| stop.load(Ordering::SeqCst), &work, &|_, _| {});
        assert_eq!(begun.into_inner(), [3]);
        assert_eq!(
            fates,
            [
                TaskStatus::Done,
                TaskStatus::Done,
                TaskStatus::Waiting,
                TaskStatus::Done,
                TaskStatus::Waiting,
                TaskStatus::Waiting
            ]
        );
    }

    #[test]
    fn what_is_left_is_not_failed_and_nothing_after_it_begins() {
        let work = |at| if at == 1 { TaskResult::NotStarted } else { TaskResult::Done };
        for concurrency in [ONE, Concurrency { parallel: 3, barrier: false }] {
            let fates = run_tasks(&order(), &BTreeSet::new(), concurrency, &|| false, &work, &|_, _| {});
            let want = [
                TaskStatus::Done,
                TaskStatus::Waiting,
                TaskStatus::Done,
                TaskStatus::Waiting,
                TaskStatus::Waiting,
                TaskStatus::Done,
            ];
            assert_eq!(fates, want);
        }
    }

    #[test]
    fn backwards_the_last_goes_first() {
        let order = order().reversed();
        let begun = Mutex::new(Vec::new());
        let work = |at| {
            begun.lock().push(at);
            TaskResult::Done
        };
        run_tasks(&order, &BTreeSet::new(), ONE, &|| false, &work, &|_, _| {});
        assert_eq!(begun.into_inner(), [4, 2, 3, 0, 1, 5]);
    }

    #[test]
    fn ten_thousand_pieces_in_a_row_are_no_trouble() {
        let order = TaskOrder::new((0..10_000_usize).map(|at| at.checked_sub(1).into_iter().collect()).collect());
        let fates = run_tasks(
            &order,
            &BTreeSet::new(),
            Concurrency { parallel: 2, barrier: false },
            &|| false,
            &|_| TaskResult::Done,
            &|_, _| {},
        );
        assert!(fates.iter().all(|fate| *fate == TaskStatus::Done));
    }
}
