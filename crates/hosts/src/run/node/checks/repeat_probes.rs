//! Asks the health checks without disturbing them. A site may limit requests with any status, and asking everything again would keep
//! that limit exhausted. So only the failed probes are repeated, one at a time, after a pause that grows.

use crate::plan::health::{FailedProbes, HealthReading, list_probes};
use crate::run::node::NodeRun;
use std::time::Duration;
use suil_base::core::Problem;

const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LAST_PAUSE: Duration = Duration::from_secs(2);
/// Once a pause has cured a probe, the site is known to have a limit.
const LAST_PAUSE_AT_LIMIT: Duration = Duration::from_secs(16);

/// The pause before the failed probes are repeated.
pub(crate) struct ProbePause {
    next: Duration,
    longest: Duration,
}

impl Default for ProbePause {
    fn default() -> ProbePause {
        ProbePause { next: FIRST_PAUSE, longest: LAST_PAUSE }
    }
}

impl ProbePause {
    /// Returns `None` once another repetition is not worth its time.
    pub fn find_next(&self) -> Option<Duration> {
        (self.next <= self.longest).then_some(self.next)
    }

    pub fn adapt(&mut self, failed_before: &FailedProbes, still_failed: &FailedProbes) {
        if still_failed.len() < failed_before.len() {
            self.longest = LAST_PAUSE_AT_LIMIT;
        } else {
            self.next *= 2;
        }
    }
}

impl NodeRun<'_> {
    /// `checks` is the script for all checks.
    pub(super) async fn read_gently(&mut self, checks: &str) -> Result<HealthReading, Problem> {
        let Some(health) = &mut self.state.health else { return Ok(HealthReading::default()) };
        let is_restored = std::mem::take(&mut health.is_restored);

        let known_failures = list_probes(&health.losses);
        if let Some(last) = health.now.clone().filter(|_| !known_failures.is_empty() && !is_restored) {
            let reading = self.repeat_probes(&known_failures, last).await?;
            if known_failures.is_subset(&self.list_failed_probes(&reading)) {
                return Ok(reading);
            }
        }

        let mut reading = self.ask_checks(checks).await?;
        let mut failed = self.list_failed_probes(&reading);
        let mut pause = ProbePause::default();

        while let Some(time) = pause.find_next()
            && reading.answers.may_be_limited(&failed)
            && !self.runner.cancellation.is_requested()
        {
            self.wait_on_node(time).await?;
            reading = self.repeat_probes(&failed, reading).await?;

            let still_failed = self.list_failed_probes(&reading);
            pause.adapt(&failed, &still_failed);
            failed = still_failed;
        }
        Ok(reading)
    }

    /// The services are read anew, and the other answers stay.
    async fn repeat_probes(
        &mut self,
        failed: &FailedProbes,
        mut earlier: HealthReading,
    ) -> Result<HealthReading, Problem> {
        let Some(health) = &self.state.health else { return Ok(earlier) };
        let later = self.ask_checks(&health.checks.build_repetition(failed, health.pace)).await?;

        earlier.answers.update(failed, &later.answers);
        Ok(HealthReading { answers: earlier.answers, ..later })
    }

    fn list_failed_probes(&self, reading: &HealthReading) -> FailedProbes {
        let health = self.state.health.as_ref();
        health.map(|health| health.checks.list_failed_probes(&health.baseline, reading)).unwrap_or_default()
    }
}
