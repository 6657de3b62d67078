//! A changed node is well only if the nodes that depend on it are. Their losses join its own, and get the same verdict.

use super::batch_turns::NodeTurn;
use super::waiting::AFTER_RESTART;
use crate::plan::ChosenWitness;
use crate::plan::health::{HealthLoss, HealthReading, Testimony, WitnessWatch};
use crate::run::node::run_state::RunState;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The witnesses of a run, which all of its nodes share.
#[async_trait]
pub trait WitnessPanel: Send + Sync {
    /// What worked on these nodes before the batch. Witnesses that cannot be read are missing.
    async fn list_baselines(&self, witnesses: &[String]) -> BTreeMap<String, HealthReading>;
    fn begin_turn<'a>(&'a self, node: &'a str) -> NodeTurn<'a>;
    /// Tells the panel that a node, which may be a witness itself, has ended its changes. `reading` is set if the node works.
    async fn end_changes(&self, node: &str, reading: Option<HealthReading>);
    /// Waits until no other node of the batch is being changed, so that one reading serves them all. Returns that time.
    async fn await_batch(&self, node: &str) -> Option<Instant>;
    /// After an undo, the next readings start what has failed on these witnesses. A redo takes that permission back.
    async fn permit_starts(&self, witnesses: &[ChosenWitness], is_permitted: bool);
    /// Reads the witnesses that do not wait for changes of their own. Any reading `since` this time will do.
    async fn read(
        &self,
        witnesses: &[ChosenWitness],
        inherited: &BTreeMap<String, HealthReading>,
        since: Instant,
    ) -> Vec<Testimony>;
}

impl RunState<'_> {
    /// False if the witnesses were asked already, or if the node is broken anyway.
    pub fn needs_witnesses(&self) -> bool {
        let Some(health) = &self.health else { return false };
        let has_reason = !self.ledger.is_untouched() || !self.inherited.witnesses.is_empty();

        has_reason
            && health.witnesses.is_none()
            && !health.witness_baselines.is_empty()
            && !health.losses.iter().any(HealthLoss::is_damage)
    }

    /// From now on, each reading includes the witnesses.
    pub fn call_witnesses(&mut self) {
        if let Some(health) = &mut self.health {
            health.witnesses = Some(WitnessWatch::new(self.inherited.witnesses.clone()));
        }
    }

    pub fn has_called_witnesses(&self) -> bool {
        self.health.as_ref().is_some_and(|health| health.witnesses.is_some())
    }

    /// The last reading of the node itself, if it shows no damage.
    pub fn find_sound_reading(&self) -> Option<HealthReading> {
        let health = self.health.as_ref()?;
        let is_broken = health.losses.iter().any(|loss| loss.is_damage() && !loss.subject.is_of_witness());
        health.now.clone().filter(|_| !is_broken)
    }

    /// Comes after the comparison of the node's own reading.
    pub fn compare_witnesses(&mut self, testimonies: &[Testimony], now: Duration) {
        let Some(mut health) = self.health.take() else { return };
        let is_settled = self.ledger.is_untouched() && self.inherited.has_waited;
        let is_undone = self.list_undos().last().is_some_and(|undo| !undo.is_redone());

        // A client that has failed for a while tries less often, and an undo that seems useless is taken back.
        let patience = if is_undone {
            AFTER_RESTART
        } else if is_settled {
            Duration::ZERO
        } else {
            health.find_patience_for_witnesses()
        };

        if let Some(witnesses) = &mut health.witnesses {
            witnesses.compare(testimonies, now, patience, &self.policy.flags.consents.accept);
            health.losses.extend(witnesses.losses.iter().cloned());
            health.pending.extend(witnesses.pending.clone());
            health.broken_at_start.extend(witnesses.broken_at_start.iter().cloned());
        }

        self.end_waits_after_redo(&mut health);
        self.health = Some(health);
    }
}
