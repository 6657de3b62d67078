//! Describes what a run leaves unproven on its node, for the next run from any clone.

use super::health_watch::HealthWatch;
use crate::plan::health::{
    CheckOrigin, HealthLoss, HealthReading, LossSubject, LossWeight, ServiceIntents, UnprovenRuns, find_host,
};
use crate::run::RunMode;
use crate::run::node::run_state::RunState;
use crate::run::node::verdict;
use std::collections::{BTreeMap, BTreeSet};

impl RunState<'_> {
    /// The record from the first operation on. It stays if suil is killed or loses the node.
    pub fn describe_unproven_start(&self) -> Option<UnprovenRuns> {
        let health = self.health.as_ref()?;
        let declared = health.checks.0.iter().filter(|check| check.origin == CheckOrigin::Declared);

        let unproven = UnprovenRuns {
            since: self.find_first_unproven(self.inherited.needs_checks()),
            runs: self.list_unproven_runs(true),
            baseline: health.baseline.clone(),
            witnesses: self.list_witnesses_at_start(health),
            intents: self.build_intents(health, |_| Some(true)),
            open_checks: declared.map(|check| &check.name).chain(&self.inherited.open_checks).cloned().collect(),
            has_waited: false,
            is_tolerated: false,
        };
        let has_services = self.plan.operations.iter().any(|operation| operation.change.service.is_some());
        (unproven.needs_checks() || has_services).then_some(unproven)
    }

    /// The record after the last check; `None` if the node's record stays as it is. It keeps only what is still broken, so that a
    /// later change by hand is not blamed on this run.
    pub fn describe_unproven_end(&self, has_pending_triggers: bool) -> Option<UnprovenRuns> {
        let Some(health) = &self.health else {
            return (self.policy.has_all_modules && !has_pending_triggers).then(UnprovenRuns::default);
        };
        if health.now.is_none() || health.is_waiting() {
            return None;
        }

        let damage: Vec<&HealthLoss> = health.losses.iter().filter(|loss| loss.is_damage()).collect();
        let open_checks = self.list_open_checks(health);
        let has_older_cause = damage.iter().any(|loss| self.is_inherited(loss))
            || damage.is_empty() && !open_checks.is_disjoint(&self.inherited.open_checks);

        let has_failed = verdict::has_failed(self);
        let has_fresh_damage = damage.iter().any(|loss| !self.is_inherited(loss));
        let needs_earlier_runs = !damage.is_empty() || has_pending_triggers || !self.policy.has_all_modules;
        let runs =
            self.list_unproven_runs(has_fresh_damage || has_pending_triggers || has_failed && !damage.is_empty());

        Some(UnprovenRuns {
            since: self.find_first_unproven(has_older_cause),
            runs: if needs_earlier_runs { runs } else { Vec::new() },
            baseline: self.narrow_baseline(health, &damage),
            witnesses: self.list_open_witnesses(health),
            intents: narrow_intents(&health.intents, &damage),
            open_checks,
            has_waited: true,
            is_tolerated: !has_failed,
        })
    }

    /// The answers of their checks are enough, and keep the record small.
    fn list_witnesses_at_start(&self, health: &HealthWatch) -> BTreeMap<String, HealthReading> {
        let mut witnesses = BTreeMap::new();
        for (node, baseline) in health.witness_baselines.iter().filter(|(_, baseline)| !baseline.answers.is_empty()) {
            witnesses
                .insert(node.clone(), HealthReading { answers: baseline.answers.clone(), ..HealthReading::default() });
        }

        witnesses.extend(self.inherited.witnesses.clone());
        witnesses
    }

    /// A node that is no witness any more cannot prove anything.
    fn list_open_witnesses(&self, health: &HealthWatch) -> BTreeMap<String, HealthReading> {
        let mut open = health.witnesses.as_ref().map_or(&self.inherited.witnesses, |witnesses| &witnesses.open).clone();
        open.retain(|node, _| health.witness_baselines.contains_key(node));
        open
    }

    fn find_first_unproven(&self, is_inherited: bool) -> String {
        if is_inherited && self.inherited.needs_checks() { &self.inherited.since } else { &self.policy.run_id }.clone()
    }

    fn list_unproven_runs(&self, includes_this_run: bool) -> Vec<String> {
        let mut runs = self.inherited.runs.clone();
        if includes_this_run && self.policy.mode == RunMode::Apply {
            runs.push(self.policy.run_id.clone());
        }
        runs
    }

    fn list_open_checks(&self, health: &HealthWatch) -> BTreeSet<String> {
        let is_required = |loss: &&HealthLoss| loss.weight == LossWeight::NeverWorked;
        let names = health.losses.iter().filter(is_required).filter_map(|loss| match &loss.subject {
            LossSubject::Check { name, .. } => Some(name.clone()),
            _ => None,
        });
        names.collect()
    }

    fn narrow_baseline(&self, health: &HealthWatch, damage: &[&HealthLoss]) -> HealthReading {
        let subjects: BTreeSet<LossSubject> = damage.iter().map(|loss| loss.subject.widen()).collect();
        let mut baseline = health.baseline.clone();

        baseline.services.units.retain(|id, _| subjects.contains(&LossSubject::Service(id.clone())));
        baseline.answers.retain(|name, url| {
            let was_not_asked = health.lacks_checks && health.checks.find(name).is_none();
            let is_of_broken_site =
                find_host(url).is_some_and(|host| subjects.iter().any(|subject| subject.host() == Some(host)));
            was_not_asked
                || is_of_broken_site
                || subjects.contains(&LossSubject::Check { name: name.to_owned(), url: url.to_owned() })
        });

        // The run has given these probes a subject that fails, so the next run must not take that for an old failure.
        for loss in damage.iter().filter(|loss| loss.is_probe) {
            if let LossSubject::Check { name, url } = &loss.subject {
                baseline.answers.insert(name, url, "works");
            }
        }
        baseline
    }
}

/// Keeps what gives each loss the same weight in the next run, and nothing that would excuse a new loss.
fn narrow_intents(intents: &ServiceIntents, damage: &[&HealthLoss]) -> ServiceIntents {
    let list_services = |weight: LossWeight| -> BTreeSet<String> {
        damage.iter().filter(|loss| loss.weight == weight).flat_map(|loss| loss.services.clone()).collect()
    };
    ServiceIntents {
        changed: list_services(LossWeight::Likely),
        taken_over: &intents.taken_over & &list_services(LossWeight::Certain),
        retired_ports: intents.retired_ports.clone(),
        deleted_ports: intents.deleted_ports.clone(),
        runs_commands: intents.runs_commands && !damage.is_empty(),
        ..ServiceIntents::default()
    }
}
