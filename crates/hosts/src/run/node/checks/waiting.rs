//! The one rule for how long a check, a port or a service may take to work again.

use super::health_watch::HealthWatch;
use crate::plan::health::{HealthLoss, LossSubject, LossWeight, UnitCondition};
use std::collections::BTreeSet;
use std::time::Duration;

/// After any change.
const GRACE: Duration = Duration::from_secs(10);
/// While a restarted service is alive.
pub(crate) const AFTER_RESTART: Duration = Duration::from_secs(60);
/// All services start at once, with cold caches.
const AFTER_REBOOT: Duration = Duration::from_secs(180);

/// Times count from the start of the run.
#[derive(Clone, Copy)]
pub(super) struct WaitClock {
    changed_at: Duration,
    restarted_at: Duration,
    /// The longest `timeout` of a check that has failed. A proxy in front of that service needs the same time.
    longest_timeout: Duration,
}

impl WaitClock {
    pub fn restart(&mut self, now: Duration, has_restarted_service: bool) {
        self.changed_at = now;
        if has_restarted_service {
            self.restarted_at = now;
        }
    }
}

/// The services that the run has restarted, by their names.
#[derive(Default)]
struct RestartedServices {
    alive: BTreeSet<String>,
    dead: BTreeSet<String>,
}

enum Patience {
    None,
    Grace,
    Timeout(Duration),
    /// The time of a service that is starting.
    Start,
}

impl HealthWatch {
    /// Finds the losses that still have time. `is_complete`: every operation is in force, so even a new check can be expected to pass.
    pub(super) fn update_pending(&mut self, now: Duration, is_complete: bool) {
        let mut clock =
            self.clock.unwrap_or(WaitClock { changed_at: now, restarted_at: now, longest_timeout: Duration::ZERO });
        let timeouts = self.losses.iter().filter_map(|loss| self.find_timeout(loss));
        clock.longest_timeout = timeouts.fold(clock.longest_timeout, Duration::max);
        self.clock = Some(clock);

        let start_time = clock.longest_timeout.max(if self.intents.reboots { AFTER_REBOOT } else { AFTER_RESTART });
        let restarted = self.find_restarted_services();
        self.pending.clear();

        for loss in self.losses.iter().filter(|loss| loss.is_damage() || is_complete) {
            let is_expected = loss.is_damage() || loss.weight == LossWeight::NeverWorked;
            let (deadline, granted) = match self.find_patience(loss, &restarted) {
                Patience::None => continue,
                Patience::Grace if !is_expected => continue,
                Patience::Grace => (clock.changed_at + GRACE, None),
                Patience::Timeout(timeout) => (clock.changed_at + timeout, Some(timeout)),
                Patience::Start => ((clock.restarted_at + start_time).max(clock.changed_at + GRACE), Some(start_time)),
            };

            if now < deadline {
                self.pending.insert(loss.subject.clone(), deadline - clock.changed_at);
            } else if !restarted.alive.is_empty() && self.may_be_slow_start(loss) {
                self.expired_wait = self.expired_wait.max(granted);
            }
        }
    }

    /// How long a witness may take to work again, once this node works.
    pub(super) fn find_patience_for_witnesses(&self) -> Duration {
        let mut units = self.now.iter().flat_map(|now| now.services.units.values());
        let has_restarted =
            units.any(|unit| unit.condition == UnitCondition::Running && unit.is_among(&self.intents.restarted));

        if has_restarted || self.intents.runs_commands || self.intents.reboots { AFTER_RESTART } else { GRACE }
    }

    fn find_patience(&self, loss: &HealthLoss, restarted: &RestartedServices) -> Patience {
        let is_own_alive = !loss.services.is_disjoint(&restarted.alive);
        let is_own_dead = !loss.services.is_disjoint(&restarted.dead);
        let has_crashed = matches!(&loss.subject, LossSubject::Service(id) if self.crashes.has_failed(id));
        if loss.weight == LossWeight::Harmless
            || has_crashed
            || is_own_dead
            || !restarted.dead.is_empty() && !is_own_alive
        {
            return Patience::None;
        }

        if self.has_settled(loss) {
            return Patience::Grace;
        }

        // A check may depend on a service that it does not name, and a command may restart a program that is no service.
        let may_be_starting = !restarted.alive.is_empty() || self.intents.runs_commands || self.intents.reboots;
        match self.find_timeout(loss) {
            Some(timeout) => Patience::Timeout(timeout),
            None if may_be_starting => Patience::Start,
            None => Patience::Grace,
        }
    }

    /// False if the application itself has answered with an error.
    fn may_be_slow_start(&self, loss: &HealthLoss) -> bool {
        let LossSubject::Check { name, url } = &loss.subject else { return true };
        let answer = self.now.as_ref().and_then(|now| now.answers.find(name, url));
        !matches!(answer.and_then(|answer| answer.parse().ok()), Some(100..=501))
    }

    /// True for a service that systemd will not start again, and for one that has opened all its ports at other addresses.
    fn has_settled(&self, loss: &HealthLoss) -> bool {
        let (LossSubject::Service(id) | LossSubject::Ports(id)) = &loss.subject else { return false };
        let present = self.now.as_ref().and_then(|now| now.services.units.get(id));
        let Some((earlier, unit)) = self.baseline.services.units.get(id).zip(present) else { return false };

        if !unit.condition.is_available() {
            return !matches!(unit.condition, UnitCondition::Starting | UnitCondition::Restarting);
        }
        let opened = &unit.addresses - &earlier.addresses;
        earlier
            .addresses
            .difference(&unit.addresses)
            .all(|closed| opened.iter().any(|address| address.port() == closed.port()))
    }

    /// The `timeout` of a check. A service and its ports get the longest one of its failing checks.
    fn find_timeout(&self, loss: &HealthLoss) -> Option<Duration> {
        let of_check = |loss: &HealthLoss| match &loss.subject {
            LossSubject::Check { name, .. } => self.checks.find(name)?.timeout,
            _ => None,
        };
        if matches!(loss.subject, LossSubject::Check { .. }) {
            return of_check(loss);
        }
        self.losses.iter().filter(|other| !other.services.is_disjoint(&loss.services)).filter_map(of_check).max()
    }

    fn find_restarted_services(&self) -> RestartedServices {
        let mut restarted = RestartedServices::default();

        for (id, unit) in self.now.iter().flat_map(|now| &now.services.units) {
            let earlier = self.start.services.units.get(id);
            let is_planned = unit.is_among(&self.intents.restarted);
            let has_new_process =
                unit.is_meant_to_run() && earlier.is_none_or(|earlier| earlier.main_pid != unit.main_pid);

            // systemd may start a service again so quickly that no reading sees it down.
            let is_looping = unit.has_crashed
                && unit.restarts > 1
                && earlier.is_none_or(|earlier| earlier.restarts != unit.restarts);
            let is_lost =
                self.losses.iter().any(|loss| loss.is_damage() && loss.subject == LossSubject::Service(id.clone()));
            let is_dead = match unit.condition {
                UnitCondition::Crashed | UnitCondition::Restarting => true,
                UnitCondition::Finished | UnitCondition::Stopped if is_lost => true,
                UnitCondition::Finished | UnitCondition::Stopped => continue,
                UnitCondition::Running | UnitCondition::Idle | UnitCondition::Starting => {
                    is_looping || self.crashes.has_failed(id)
                }
            };

            // A service that the plan does not restart may only be crashing until its database is back.
            if is_planned && is_dead {
                restarted.dead.extend(unit.names.clone());
            } else if is_planned || has_new_process && unit.condition != UnitCondition::Crashed {
                restarted.alive.extend(unit.names.clone());
            }
        }
        restarted
    }
}
