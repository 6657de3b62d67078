//! Checks that a saved plan is still valid, before and after the nodes are read.

use super::{HostDriver, PlannedRound, RoundPlanner, node_commands::list_problems};
use crate::plan::saved_plan::{OWN, PlanOrigin, SavedPlan, changed_inputs};
use crate::run::PreparedNode;
use crate::run::read::saved_nodes;
use crate::run::rounds::{DeferralReason, DeferredNode};
use suil_base::core::{Mask, PlainValue, Problem, Problems, problem::ProblemKind, secret_digest::DigestForm};

/// A saved plan that is being applied.
pub struct ExpectedPlan {
    pub path: String,
    pub saved: SavedPlan,
    /// The digest of the file.
    pub sha256: String,
    /// The form of the digests of secrets in the plan.
    pub digests: DigestForm,
}

impl ExpectedPlan {
    /// True if the plan has no node.
    pub fn is_empty(&self) -> bool {
        self.saved.nodes.is_empty() && self.saved.left_out.is_empty()
    }

    /// JSON form of the plan's metadata, for the record and the results.
    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("sha256", PlainValue::from(&self.sha256)),
            ("made", PlainValue::from(&self.saved.made.at)),
            ("by", PlainValue::from(&self.saved.made.by)),
        ])
    }

    /// The nodes that were waiting when the plan was made.
    pub(super) fn list_waiting_nodes(&self) -> Vec<DeferredNode> {
        let defer =
            |(node, why): (&String, &String)| DeferredNode::new(node.clone(), DeferralReason::SavedPlan(why.clone()));
        self.saved.waiting.iter().map(defer).collect()
    }

    /// Returns a warning for each selected node that could not be planned.
    fn warn_of_left_out_nodes(&self) -> Problems {
        let left_out = self.saved.left_out.iter();
        left_out
            .map(|(node, why)| {
                Problem::warning(format!("node `{node}` could not be planned and is not in this plan")).note(why)
            })
            .collect()
    }

    /// Compares the inputs that are known without a connection. A saved plan is applied as a whole, so no node may be
    /// broken.
    pub(super) fn check_before(
        &self,
        driver: &HostDriver,
        planner: &RoundPlanner<'_>,
        prepared: &[PreparedNode],
    ) -> Result<(), Problems> {
        if !planner.broken.is_empty() {
            return Err(list_problems(&planner.broken));
        }
        let code = driver.context.read_module_code(self.saved.modules.keys().map(String::as_str))?;
        let expected =
            saved_nodes::build_expected_nodes(&driver.context, prepared, &driver.options, &self.mask(driver));
        let entries = &planner.catalogue.entries;
        let places =
            |node: &str, module: &str, path: &[String]| saved_nodes::find_value_place(entries, node, module, path);
        self.explain_stale(changed_inputs::check_before_connecting(&self.saved, &expected, &code, &places))?;
        driver.frontend.warn(&self.warn_of_left_out_nodes());
        Ok(())
    }

    /// Compares the facts of the nodes and the current plan.
    pub(super) fn check_after(&self, round: &mut PlannedRound) -> Result<(), Problems> {
        let found = round.planned_run.take_saved_nodes();
        let places = |node: &str, module: &str, path: &[String]| {
            saved_nodes::find_value_place(round.planned_run.summaries().map(|node| &node.entry), node, module, path)
        };
        self.explain_stale(changed_inputs::check_after_reading(&self.saved, &found, &places))
    }

    /// The mask of the run, with digests in the form of the plan.
    fn mask(&self, driver: &HostDriver) -> Mask {
        driver.mask().clone().with_digests(self.digests.clone())
    }

    /// Adds to the changed inputs that the plan is stale.
    ///
    /// # Errors
    /// `checked` has changed inputs.
    pub fn explain_stale(&self, checked: Result<(), Problems>) -> Result<(), Problems> {
        let Err(moved) = checked else { return Ok(()) };
        let PlanOrigin { at, by } = &self.saved.made;
        let end = Problem::new(format!("the plan in `{}` is stale, and nothing was changed", self.path))
            .kind(ProblemKind::Refused)
            .note(format!("it was made at {at} by {by}"));

        // Another release may compute other digests from the same inputs, so they do not show what has changed.
        if self.saved.suil != OWN {
            let versions = format!("it is a plan of suil {}, and this is suil {OWN}", self.saved.suil);
            return Err(end.note(versions).help("make a new plan with `suil plan --out FILE`").into());
        }

        let end = end.help("check what changed, then make a new plan with `suil plan --out FILE`");
        Err(moved.into_iter().chain([end]).collect())
    }
}
