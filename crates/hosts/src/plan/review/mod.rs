//! The review of a plan. Checks report concerns, and one function decides. Nothing here touches a node or git.
//!
//! | part | job |
//! | --- | --- |
//! | [`evidence`] | what the run has found out, as values |
//! | `checks` | one file for each subject: a plan and its evidence in, concerns out |
//! | [`crate::rules`] | the table: the level of each rule, and its flag of consent |
//! | [`decide`] | go, warn, ask or refuse |
//!
//! [`PlanReview`] keeps the concerns of a node, and answers what to show, to ask and to refuse.

mod checks;
mod concern;
mod decision;
pub mod evidence;
#[cfg(test)]
mod tests;

pub use checks::{check_machine, check_plan, check_run, list_obstacle_scripts};
pub use concern::Concern;
pub use decision::{Decision, decide};

use crate::rules::{ConsentFlag, Consents, Level, Rule};
use suil_base::core::{OriginalCommand, Problems};

/// The concerns about the plan of one node, with all that is needed to decide on them.
#[derive(Clone, Debug, Default)]
pub struct PlanReview {
    /// The consents of the command line, and the answers about this node.
    consents: Consents,
    concerns: Vec<Concern>,
}

impl PlanReview {
    pub fn new(consents: &Consents, concerns: Vec<Concern>) -> PlanReview {
        PlanReview { consents: consents.clone(), concerns }
    }

    /// Adds a concern about several nodes, unless an earlier review has found the same.
    pub fn add(&mut self, concern: Concern) {
        let is_same = |known: &Concern| known.rule == concern.rule && known.subject == concern.subject;
        if !self.concerns.iter().any(is_same) {
            self.concerns.push(concern);
        }
    }

    pub fn into_concerns(self) -> Vec<Concern> {
        self.concerns
    }

    /// True if the node differs from its data in a way that no operation changes.
    pub fn has_lasting_drift(&self) -> bool {
        self.concerns.iter().any(|concern| concern.rule == Rule::EditedCheckout)
    }

    /// The strictest of the decisions on the concerns.
    pub fn decision(&self) -> Decision {
        self.concerns.iter().map(|concern| self.decide(concern)).max().unwrap_or(Decision::Go)
    }

    pub fn list_warnings(&self) -> Problems {
        let shown =
            self.concerns.iter().filter(|concern| concern.has_notice() || self.decide(concern) == Decision::Warn);
        shown.map(Concern::to_warning).collect()
    }

    /// The problems that stop the node, if its concerns with this decision are not overcome.
    pub fn list_refusals(&self, decision: Decision) -> Problems {
        self.list_concerns(decision).map(Concern::to_refusal).collect()
    }

    /// The consents that the plan still needs, each with its subject.
    pub fn list_questions(&self) -> impl Iterator<Item = (ConsentFlag, &str)> {
        self.list_concerns(Decision::Ask).filter_map(|concern| Some((concern.rule.consent()?, &*concern.subject)))
    }

    pub fn needs_consent(&self, flag: ConsentFlag, subject: &str) -> bool {
        self.list_questions().any(|question| question == (flag, subject))
    }

    /// True if the plan needs this consent, or has needed it.
    pub fn depends_on_consent(&self, flag: ConsentFlag, subject: &str) -> bool {
        let mut enforced = self.concerns.iter().filter(|concern| concern.rule.level() != Level::Warn);
        enforced.any(|concern| concern.rule.consent() == Some(flag) && concern.subject == subject)
    }

    pub fn has_consent(&self, flag: ConsentFlag, subject: &str) -> bool {
        self.consents.covers(flag, subject)
    }

    pub fn give_consent(&mut self, flag: ConsentFlag, subject: &str) {
        self.consents.add_answer(flag, subject);
    }

    /// Makes the commands in the advice repeat the flags of this run.
    pub fn complete_advice(&mut self, original: &OriginalCommand) {
        self.concerns.iter_mut().for_each(|concern| concern.complete_advice(original));
    }

    fn decide(&self, concern: &Concern) -> Decision {
        decide(concern, &self.consents)
    }

    fn list_concerns(&self, decision: Decision) -> impl Iterator<Item = &Concern> {
        self.concerns.iter().filter(move |concern| self.decide(concern) == decision)
    }
}
