//! Limits the text from nodes, so that no node can use up the memory or the time of a run.

use crate::node::{NodeFailure, NodeFailureReason, NodeTarget, node_failure};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use suil_base::core::Problem;
use tokio::time::Instant;

const KIB: usize = 1024;
const MIB: usize = 1024 * KIB;

/// The text of a login: banners, login scripts, sudo. The first answer of the session may have the same length again.
pub(crate) const LOGIN: usize = 64 * KIB;
/// The text on stderr during a login. ssh writes there as well: `LogLevel=DEBUG3` takes tens of KiB.
pub(crate) const LOGIN_STDERR: usize = MIB;
/// One answer, with the text beside it.
pub(crate) const RESPONSE: usize = 256 * MIB;
/// The built-in facts of a node. They contain files of up to 1 MiB each, and the digests of larger ones.
pub(crate) const FACTS: usize = 64 * MIB;
/// The JSON of one collector, which needs many times its length in memory.
pub(crate) const COLLECTOR: usize = 16 * MIB;

/// A login whose output has no such pause counts as printing without end.
const PAUSE: Duration = Duration::from_secs(2);

/// The failure of a node that sent more than the limit.
pub(crate) fn explain_long_text(target: &NodeTarget, subject: &str, limit: usize, last_words: &str) -> NodeFailure {
    let problem = Problem::new(format!("node `{}`: {subject} is too long", target.node))
        .expected(format!("expected at most {}", format_size(limit)));
    let line = node_failure::last_line(last_words);
    let problem = line.into_iter().fold(problem, |problem, line| problem.note(format!("it printed: {line}")));
    NodeFailure::new(target, NodeFailureReason::Limit, problem)
}

/// `64 KiB`, `256 MiB`.
pub(crate) fn format_size(bytes: usize) -> String {
    if bytes < MIB { format!("{} KiB", bytes / KIB) } else { format!("{} MiB", bytes / MIB) }
}

/// Detects a login that prints without end, however slowly.
#[derive(Default)]
pub(crate) struct LoginTextWatch {
    size: usize,
    /// When the text without a pause began, and when its last part arrived.
    stream: Option<(Instant, Instant)>,
}

impl LoginTextWatch {
    /// Counts a piece of the login's output.
    ///
    /// # Errors
    /// The output exceeds its limit, or had no pause for longer than a connection may take.
    pub fn add(&mut self, size: usize, now: Instant, target: &NodeTarget, last_words: &str) -> Result<(), NodeFailure> {
        let help = format!("check what the login shell and its startup files print with `{}`", target.test_command());
        self.size += size;
        if self.size > LOGIN {
            let mut failure = explain_long_text(target, "the output of its login", LOGIN, last_words);
            *failure.problem = failure.problem.help(help);
            return Err(failure);
        }
        let begun = match self.stream {
            Some((begun, last)) if now - last < PAUSE => begun,
            _ => now,
        };
        self.stream = Some((begun, now));
        if now - begun <= target.connect_timeout {
            return Ok(());
        }
        let seconds = target.connect_timeout.as_secs();
        let problem = Problem::new(format!("node `{}`: its login has been printing for {seconds} s", target.node))
            .expected("expected the login shell to start the session");
        let line = node_failure::last_line(last_words);
        let problem = line.into_iter().fold(problem, |problem, line| problem.note(format!("it printed: {line}")));
        let help = format!("{help}; if the login is only slow, raise `connect_timeout`");
        Err(NodeFailure::new(target, NodeFailureReason::Limit, problem.help(help)))
    }
}

/// Limits the memory for the long answers of all nodes of a run.
#[derive(Clone)]
pub struct ResponseMemory {
    used: Arc<AtomicUsize>,
    limit: usize,
}

/// Two answers of the greatest length. While an answer is masked and printed, it takes twice as much again.
const TOGETHER: usize = 2 * RESPONSE;
/// Answers up to this length are always accepted, so that the long answers of other nodes do not matter.
const SHORT: usize = MIB;

impl Default for ResponseMemory {
    fn default() -> ResponseMemory {
        ResponseMemory::with_limit(TOGETHER)
    }
}

impl ResponseMemory {
    /// Limits all long answers together to `limit` bytes.
    pub fn with_limit(limit: usize) -> ResponseMemory {
        ResponseMemory { used: Arc::default(), limit }
    }

    pub(crate) fn start_share(&self) -> ResponseMemoryShare {
        ResponseMemoryShare(Some(Arc::new(HeldMemory { memory: self.clone(), size: AtomicUsize::new(0) })))
    }

    /// The failure of a node whose answer no longer fits into memory.
    pub(crate) fn explain_shortage(&self, target: &NodeTarget, title: &str) -> NodeFailure {
        let what = format!("node `{}`: not enough memory for the output of {title}", target.node);
        let problem = Problem::new(what)
            .expected(format!("expected at most {} from all nodes together", format_size(self.limit)))
            .help("select fewer nodes at a time, or let the command print less");
        NodeFailure::new(target, NodeFailureReason::Limit, problem)
    }
}

/// The memory that one answer reserves in [`ResponseMemory`], until its last copy is dropped.
#[derive(Clone, Default)]
pub struct ResponseMemoryShare(Option<Arc<HeldMemory>>);

struct HeldMemory {
    memory: ResponseMemory,
    size: AtomicUsize,
}

impl ResponseMemoryShare {
    /// Reserves memory for an answer of `size` bytes. Returns false if the limit is reached.
    pub(crate) fn grow_to(&self, size: usize) -> bool {
        let Some(held) = &self.0 else { return true };
        let before = held.size.load(Ordering::Relaxed);
        if size <= SHORT || size <= before {
            return true;
        }
        let wanted = size.next_multiple_of(SHORT);
        let memory = &held.memory;
        let more = wanted - before;
        let fits = |used: usize| used.checked_add(more).filter(|used| *used <= memory.limit);
        let taken = memory.used.try_update(Ordering::Relaxed, Ordering::Relaxed, fits).is_ok();
        if taken {
            held.size.store(wanted, Ordering::Relaxed);
        }
        taken
    }
}

impl Drop for HeldMemory {
    fn drop(&mut self) {
        self.memory.used.fetch_sub(*self.size.get_mut(), Ordering::Relaxed);
    }
}

/// Equality of answers does not depend on their memory.
impl PartialEq for ResponseMemoryShare {
    fn eq(&self, _other: &ResponseMemoryShare) -> bool {
        true
    }
}

impl Eq for ResponseMemoryShare {}

impl std::fmt::Debug for ResponseMemoryShare {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ResponseMemoryShare")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_answers_share_a_limit_and_short_ones_are_always_taken() {
        let memory = ResponseMemory::with_limit(10 * MIB);
        let (first, second) = (memory.start_share(), memory.start_share());
        assert!(first.grow_to(7 * MIB) && !second.grow_to(4 * MIB) && second.grow_to(3 * MIB));
        assert!(!first.grow_to(7 * MIB + 1) && memory.start_share().grow_to(SHORT));
        let copy = first.clone();
        drop(first);
        assert!(!second.grow_to(4 * MIB), "a copy of the answer is still there");
        drop(copy);
        assert!(second.grow_to(10 * MIB));
        drop(second);
        assert_eq!(memory.used.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn a_login_may_be_slow_but_not_print_for_ever() {
        let target = NodeTarget::new("web");
        // On purpose: any instant will do, since the test computes all other instants from it.
        let begun = Instant::now();
        let print = |pause: u64, times: u64| {
            let mut watch = LoginTextWatch::default();
            (0..times).try_for_each(|i| {
                let now = begun + Duration::from_secs(i * pause);
                watch.add(10, now, &target, "still starting\n").map_err(|failure| failure.problem.what)
            })
        };
        assert_eq!(print(5, 20), Ok(()));
        assert_eq!(print(1, 10), Ok(()));
        assert_eq!(print(1, 20), Err("node `web`: its login has been printing for 10 s".to_owned()));
        let mut watch = LoginTextWatch::default();
        assert!(watch.add(LOGIN, begun, &target, "").is_ok());
        let problem = watch.add(1, begun, &target, "motd\n").expect_err("too long").problem;
        assert_eq!(problem.what, "node `web`: the output of its login is too long");
        assert_eq!(problem.expected.as_deref(), Some("expected at most 64 KiB"));
    }
}
