//! Compares the readings of witnesses: the nodes that depend on a changed node. Their losses count as losses of that node.

use super::{
    CrashReading, CrashWatch, HealthChecks, HealthLoss, HealthReading, LossSubject, LossWeight, ServiceIntents,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// One reading of a witness.
#[derive(Clone)]
pub struct Testimony {
    pub node: String,
    pub checks: Arc<HealthChecks>,
    /// Its reading before the change.
    pub start: Arc<HealthReading>,
    pub now: Arc<HealthReading>,
    /// Set if a failure there is only worth a warning, such as "it has changes pending".
    pub excuse: Option<String>,
    /// The units that suil has started there after an undo. They must stay up.
    pub started_units: BTreeSet<String>,
}

#[derive(Default)]
pub struct WitnessWatch {
    /// What worked on each witness before the unproven runs of the changed node.
    pub inherited: BTreeMap<String, HealthReading>,
    pub losses: Vec<HealthLoss>,
    /// The losses that may still go away by themselves, each with the time that it gets.
    pub pending: BTreeMap<LossSubject, Duration>,
    /// The losses that were there before this run.
    pub broken_at_start: BTreeSet<LossSubject>,
    /// For each witness, what worked there and is broken now.
    pub open: BTreeMap<String, HealthReading>,
    /// The time of the first reading after the last change.
    since: Option<Duration>,
    crashes: BTreeMap<String, CrashWatch>,
}

impl Testimony {
    fn build_baseline(&self, inherited: Option<&HealthReading>) -> HealthReading {
        let mut baseline = self.start.to_steady_baseline();
        if let Some(inherited) = inherited {
            baseline.inherit(inherited, &self.checks);
        }
        baseline
    }

    fn find_damage(&self, baseline: &HealthReading, accepted: &[String]) -> Vec<HealthLoss> {
        let mut losses = baseline.find_losses(&self.now, &self.checks, &ServiceIntents::default(), accepted);
        losses.retain(HealthLoss::is_damage);
        losses
    }

    /// True if something has stopped working there, or has crashed.
    pub fn shows_trouble(&self, inherited: Option<&HealthReading>) -> bool {
        let baseline = self.build_baseline(inherited);
        let mut expected = self.now.services.units.iter().filter(|(id, _)| baseline.services.units.contains_key(*id));

        expected.any(|(id, unit)| unit.has_new_crash(self.start.services.units.get(id)))
            || !self.find_damage(&baseline, &[]).is_empty()
    }

    /// True if the subject of a loss was well in this baseline.
    fn has_worked(&self, baseline: &HealthReading, subject: &LossSubject) -> bool {
        match subject {
            LossSubject::Service(id) => baseline.services.units.contains_key(id),
            _ => self.find_damage(baseline, &[]).iter().any(|loss| loss.subject == *subject),
        }
    }

    fn locate(&self, subject: &LossSubject) -> LossSubject {
        LossSubject::Witness { node: self.node.clone(), subject: Box::new(subject.clone()) }
    }

    fn to_foreign_loss(&self, loss: &HealthLoss) -> HealthLoss {
        let text = format!("on `{}`, {}", self.node, loss.text);
        let (weight, text) = match &self.excuse {
            Some(excuse) => (LossWeight::Harmless, format!("{text}; that node {excuse}")),
            None => (LossWeight::Certain, text),
        };

        HealthLoss {
            subject: self.locate(&loss.subject),
            weight,
            text,
            names: [self.node.clone()].into_iter().chain(loss.names.clone()).collect(),
            services: BTreeSet::new(),
            problem: None,
            is_probe: false,
        }
    }

    /// The `timeout` of a check.
    fn find_timeout(&self, subject: &LossSubject) -> Option<Duration> {
        let LossSubject::Check { name, .. } = subject else { return None };
        self.checks.find(name)?.timeout
    }
}

impl WitnessWatch {
    pub fn new(inherited: BTreeMap<String, HealthReading>) -> WitnessWatch {
        WitnessWatch { open: inherited.clone(), inherited, ..WitnessWatch::default() }
    }

    /// Gives the witnesses their time again, after a restore.
    pub fn restart(&mut self) {
        self.since = None;
        self.crashes.clear();
    }

    /// A failure gets the time of `patience`, unless its check has a `timeout`.
    pub fn compare(&mut self, testimonies: &[Testimony], now: Duration, patience: Duration, accepted: &[String]) {
        let since = *self.since.get_or_insert(now);
        let were_pending = std::mem::take(&mut self.pending);
        self.losses.clear();
        self.open.clear();
        self.crashes.retain(|node, _| testimonies.iter().any(|testimony| testimony.node == *node));

        for testimony in testimonies.iter().filter(|testimony| !accepted.contains(&testimony.node)) {
            let baseline = testimony.build_baseline(self.inherited.get(&testimony.node));
            let mut damage = testimony.find_damage(&baseline, accepted);
            if testimony.excuse.is_some() {
                self.crashes.remove(&testimony.node);
                self.losses.extend(damage.iter().map(|loss| testimony.to_foreign_loss(loss)));
                continue;
            }

            let crashes = self.crashes.entry(testimony.node.clone()).or_default();
            crashes.update(&CrashReading {
                expected: &baseline.services,
                start: &testimony.start.services,
                now: &testimony.now.services,
                unchecked: &testimony.started_units,
                time: now,
                is_settling: were_pending.keys().any(LossSubject::is_awaited_by_clients),
            });
            crashes.add_losses(&mut damage, accepted);
            damage.retain(HealthLoss::is_damage);

            let own_baseline = testimony.build_baseline(None);
            for loss in &damage {
                let subject = testimony.locate(&loss.subject);
                let time = testimony.find_timeout(&loss.subject).unwrap_or(patience);
                let is_final = matches!(&loss.subject, LossSubject::Service(id) if crashes.has_failed(id));
                if now < since + time && !is_final {
                    self.pending.insert(subject.clone(), time);
                }

                if !testimony.has_worked(&own_baseline, &loss.subject) {
                    self.broken_at_start.insert(subject.widen());
                }
                self.losses.push(testimony.to_foreign_loss(loss));
            }

            if !damage.is_empty() {
                self.open.insert(testimony.node.clone(), narrow_baseline(baseline, &damage));
            }
        }
    }

    /// The progress line, if a service of a witness has yet to stay up.
    pub fn describe_watch(&self) -> Option<String> {
        self.crashes.iter().find_map(|(node, crashes)| Some(format!("{} on {node}", crashes.describe_watch()?)))
    }
}

fn narrow_baseline(mut baseline: HealthReading, damage: &[HealthLoss]) -> HealthReading {
    let subjects: BTreeSet<LossSubject> = damage.iter().map(|loss| loss.subject.widen()).collect();

    baseline.services.units.retain(|id, _| subjects.contains(&LossSubject::Service(id.clone())));
    baseline
        .answers
        .retain(|name, url| subjects.contains(&LossSubject::Check { name: name.to_owned(), url: url.to_owned() }));
    baseline
}
