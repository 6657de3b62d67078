//! Limits parallel logins: sshd refuses some at random if too many arrive together (`MaxStartups`), and a jump host
//! gets all logins of a fleet.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The number of parallel logins. Each refusal reduces it, down to a minimum.
#[derive(Clone)]
pub struct LoginLimiter {
    gate: Arc<Semaphore>,
    width: Arc<AtomicUsize>,
    /// The number of logins that have begun.
    begun: Arc<AtomicUsize>,
    /// The number of late logins, one after another, that were late again in a quiet turn.
    late_again: Arc<AtomicUsize>,
}

const WIDTH: usize = 32;
/// Half of the logins that sshd accepts by default before it begins to refuse some.
const FLOOR: usize = 5;
/// The number of retries for a refused login.
pub(crate) const MAX_RETRIES: u32 = 8;

impl Default for LoginLimiter {
    fn default() -> LoginLimiter {
        LoginLimiter::new(WIDTH)
    }
}

impl LoginLimiter {
    pub fn new(width: usize) -> LoginLimiter {
        let width = width.max(1);
        let (gate, width) = (Arc::new(Semaphore::new(width)), Arc::new(AtomicUsize::new(width)));
        LoginLimiter { gate, width, begun: Arc::default(), late_again: Arc::default() }
    }

    /// Waits until a login may begin. It counts until the permit is dropped.
    pub(crate) async fn acquire(&self) -> Option<OwnedSemaphorePermit> {
        let permit = self.gate.clone().acquire_owned().await.ok();
        self.begun.fetch_add(1, Ordering::Relaxed);
        permit
    }

    /// The number of logins that have ended, for [`LoginLimiter::acquire_quiet`].
    pub(crate) fn count_ended(&self) -> usize {
        let running = self.width.load(Ordering::Relaxed).saturating_sub(self.gate.available_permits());
        self.begun.load(Ordering::Relaxed).saturating_sub(running)
    }

    /// Waits for a turn beside few other logins, to repeat a late one that began after `ended` others had ended. Many
    /// logins together can take all the time of a small jump host. `None` if this one ran beside few others, or if quiet
    /// turns do not help.
    pub(crate) async fn acquire_quiet(&self, ended: usize) -> Option<OwnedSemaphorePermit> {
        if self.begun.load(Ordering::Relaxed).saturating_sub(ended) <= 2 * FLOOR {
            return None;
        }
        let share = self.width.load(Ordering::Relaxed).min(FLOOR);
        let permit = self.gate.clone().acquire_many_owned(u32::try_from(share).ok()?).await.ok();
        permit.filter(|_| self.late_again.load(Ordering::Relaxed) < FLOOR)
    }

    /// Records the result of a quiet turn.
    pub(crate) fn end_quiet(&self, is_late: bool) {
        let count = |before| Some(if is_late { before + 1 } else { 0 });
        let _ = self.late_again.try_update(Ordering::Relaxed, Ordering::Relaxed, count);
    }

    /// Records a refusal: reduces the limit by a quarter, and drops the permit of the refused login.
    pub(crate) fn slow_down(&self, permit: Option<OwnedSemaphorePermit>) {
        let slower = self.width.try_update(Ordering::Relaxed, Ordering::Relaxed, |width| {
            (width > FLOOR).then(|| (width - width.div_ceil(4)).max(FLOOR))
        });
        if let (Ok(before), Some(permit)) = (slower, permit) {
            permit.forget();
            let more = before - (before - before.div_ceil(4)).max(FLOOR) - 1;
            self.gate.forget_permits(more);
        }
    }

    /// The delay before attempt number `attempt` (from 1). `seed` spreads the delays, so that logins that were refused
    /// together are not repeated together.
    pub(crate) fn retry_delay(attempt: u32, seed: &str) -> Duration {
        let digest = suil_base::core::digest::sha256(format!("{seed} {attempt}").as_bytes());
        let spread = u64::from_str_radix(digest.get(..4).unwrap_or("0"), 16).unwrap_or(0);
        let base = 250_u64 << attempt.min(5);
        Duration::from_millis(base / 2 + base * spread / 0xffff)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn refusals_narrow_the_gate_down_to_a_floor() {
        let pace = LoginLimiter::new(32);
        for _ in 0..40 {
            let permit = pace.acquire().await;
            pace.slow_down(permit);
        }
        assert_eq!(pace.width.load(Ordering::Relaxed), FLOOR);
        assert_eq!(pace.gate.available_permits(), FLOOR);
    }

    #[tokio::test]
    async fn only_a_login_in_a_crowd_gets_a_quiet_turn_and_only_while_that_helps() {
        let pace = LoginLimiter::new(32);
        for _ in 0..40 {
            let permit = pace.acquire().await;
            let ended = pace.count_ended();
            drop(permit);
            assert!(pace.acquire_quiet(ended).await.is_none());
        }
        let first = pace.acquire().await;
        let ended = pace.count_ended();
        for _ in 0..20 {
            pace.acquire().await;
        }
        drop(first);
        for is_late in [true, false].into_iter().chain([true; FLOOR]) {
            assert_eq!(pace.acquire_quiet(ended).await.map(|turn| turn.num_permits()), Some(FLOOR));
            pace.end_quiet(is_late);
        }
        assert!(pace.acquire_quiet(ended).await.is_none());
    }

    #[test]
    fn nodes_that_were_refused_together_come_back_apart() {
        assert_ne!(LoginLimiter::retry_delay(1, "a"), LoginLimiter::retry_delay(1, "b"));
        assert!(LoginLimiter::retry_delay(8, "a") < Duration::from_secs(13));
    }
}
