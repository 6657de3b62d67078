//! Checks whether a run still holds its locks, since `suil infra unlock` may remove them during the run.

use super::stack_run::{PhaseResult, StackRun};
use crate::store::{self, AuditAction, LostStoreLock, StackRunMode, StackState};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use suil_base::core::{Problem, clock, problem::ProblemKind};

/// The locks of a run.
#[derive(Default)]
pub(super) struct RunLocks {
    /// The stacks that it locked.
    taken: Vec<String>,
    /// The stacks whose locks were removed, as far as is known.
    lost: Mutex<BTreeSet<String>>,
    over: AtomicBool,
}

impl RunLocks {
    pub fn new(taken: Vec<String>) -> RunLocks {
        RunLocks { taken, ..RunLocks::default() }
    }

    /// True if a lock was removed: no further stack is started.
    pub fn has_lost(&self) -> bool {
        self.over.load(Ordering::SeqCst)
    }

    fn reported(&self) -> BTreeSet<String> {
        self.lost.lock().clone()
    }

    /// The locks in `lost` that have not been reported yet.
    fn take_unreported(&self, lost: Vec<LostStoreLock>) -> Vec<LostStoreLock> {
        let mut known = self.lost.lock();
        lost.into_iter().filter(|one| known.insert(one.stack.clone())).collect()
    }
}

impl StackRun<'_> {
    /// True while the run holds all its locks. If one was removed, that is reported, and no further stack is started.
    pub(super) fn holds_locks(&self) -> Result<bool, Problem> {
        if self.locks.has_lost() {
            return Ok(false);
        }
        let lost = self.store.lost_locks(&self.run, &self.locks.taken)?;
        Ok(self.check_lost(lost))
    }

    /// Records that the apply of a stack begins, if the run still holds its locks. Both happen in the same transaction.
    pub(super) fn begin_apply(&self, at: usize) -> Result<bool, Problem> {
        let action = if self.run.mode == StackRunMode::Destroy { AuditAction::Destroy } else { AuditAction::Apply };
        let entry = store::AuditEntry {
            id: store::new_id(),
            at: clock::now(),
            action,
            who: self.run.who.clone(),
            repo: self.run.repo.clone(),
            stack: self.set.key(at).to_owned(),
            run: Some(self.run.id.clone()),
            reason: self.run.reason.clone(),
        };
        let status = self.status(at);
        let result = PhaseResult { summary: status.summary.as_ref(), ..PhaseResult::since(clock::now()) };
        let planned = result.outcome(&status, self.phase());
        let row = self.set_local_state(at, StackState::Applying);
        let lost = self.store.begin_stack(&self.run, &self.locks.taken, &row, &planned, &entry);
        let started = lost.map(|lost| self.check_lost(lost));
        if !matches!(started, Ok(true)) {
            self.update_status(at, |now| now.row = status.row);
        }
        started
    }

    fn check_lost(&self, lost: Vec<LostStoreLock>) -> bool {
        if lost.is_empty() {
            return true;
        }
        self.locks.over.store(true, Ordering::SeqCst);
        let news = self.locks.take_unreported(lost);
        if !news.is_empty() {
            let help = format!(
                "`suil infra resume {}` continues with the remaining stacks, once no other run holds their locks",
                self.run.id
            );
            let problem = lost_locks_problem(&self.run.id, &news, "; no further stacks were started")
                .help(help)
                .kind(ProblemKind::Refused);
            self.add_problem(problem);
        }
        false
    }

    /// Reports locks that turn out to be missing when the run releases them. The last work was done without them.
    pub(super) fn report_missing_locks(&self, released: &[String], left: &[String]) {
        let known = self.locks.reported();
        let gone = |key: &&String| !released.contains(key) && !left.contains(key) && !known.contains(*key);
        let gone: Vec<String> = self.locks.taken.iter().filter(gone).cloned().collect();
        if gone.is_empty() {
            return;
        }
        match self.store.lost_locks(&self.run, &gone) {
            Ok(lost) if lost.is_empty() => {}
            Ok(lost) => {
                self.add_problem(lost_locks_problem(&self.run.id, &lost, " before it ended").kind(ProblemKind::Warning))
            }
            Err(problem) => self.add_problem(problem),
        }
    }
}

/// Explains which locks are missing, who removed them, and who holds them now.
fn lost_locks_problem(run: &str, lost: &[LostStoreLock], then: &str) -> Problem {
    let what = match lost {
        [one] => format!("run `{run}` lost the lock of stack `{}`{then}", one.stack),
        all => format!("run `{run}` lost the locks of {} stacks{then}", all.len()),
    };
    lost.iter().fold(Problem::new(what), |problem, one| one.describe().into_iter().fold(problem, Problem::note))
}
