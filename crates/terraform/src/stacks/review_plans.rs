//! Compares the planned stacks of a run with their last applies, and records what the user has approved.

use super::newer_work::{NewerWork, NewerWorkFinder, PlannedStack};
use super::rules::is_done;
use super::stack_hook::{StackHook, find_hook};
use super::stack_inputs::InputReader;
use super::stack_run::StackRun;
use super::{ApprovedPlans, PlanSummary, StackStatus};
use crate::store::{AppliedInputs, ApplyEnd, LastApplies, StackApproval, StackRunMode, StackState};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{Problem, Problems, problem::ProblemKind};

/// How the inputs of a stack relate to its last apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum InputChange {
    #[default]
    Unknown,
    /// The last apply was complete, and had the same inputs.
    Same,
    Other,
    /// The plan is empty, and the last apply had newer inputs.
    Older,
}

#[derive(Default)]
pub(super) struct StackReview {
    pub change: InputChange,
    /// For the record of the apply.
    pub inputs: Option<AppliedInputs>,
    pub warning: Option<Problem>,
    pub refusal: Option<Problem>,
}

/// By the position in the run.
pub(super) type StackReviews = BTreeMap<usize, StackReview>;

impl StackRun<'_> {
    /// The refusals of the plans that would take back newer work without consent, by stack, and the warnings of the others.
    pub fn find_newer_work(&self) -> Result<(BTreeMap<String, Problem>, Problems), Problem> {
        let has_changes = |status: &StackStatus| {
            status.state() == StackState::Planned && !status.summary.as_ref().is_some_and(PlanSummary::is_empty)
        };
        let positions = Vec::from_iter((0..self.set.len()).filter(|at| has_changes(&self.status(*at))));

        let (mut refusals, mut warnings) = (BTreeMap::new(), Problems::new());
        for (at, review) in self.review_inputs(&positions, &self.may_take_back)? {
            refusals.extend(review.refusal.map(|problem| (self.set.key(at).to_owned(), problem)));
            warnings.extend(review.warning);
        }
        Ok((refusals, warnings))
    }

    pub(super) fn record_approvals(&self, plans: &ApprovedPlans) -> Result<(), Problem> {
        let approve = |stack: &String| StackApproval {
            stack: stack.clone(),
            may_take_back: self.may_take_back.contains(stack),
            replaced_by: None,
        };
        self.store.approve(&self.run.id, &Vec::from_iter(plans.keys().map(approve)))
    }

    /// Judges the stacks that are not done. The run must hold their locks, so that their last applies cannot change any more.
    pub(super) fn review_under_lock(&self) -> Result<StackReviews, Problem> {
        let positions = Vec::from_iter((0..self.set.len()).filter(|at| !is_done(self.status(*at).state())));
        let approvals = self.store.approvals(&self.run.id)?;
        let consents = approvals.iter().filter(|approval| approval.may_take_back);
        let mut reviews = self.review_inputs(&positions, &consents.map(|approval| approval.stack.clone()).collect())?;

        let last_applies = self.store.last_applies(&self.run.repo)?;
        for approval in &approvals {
            let Some((at, later_run)) = self.set.position(&approval.stack).zip(approval.replaced_by.as_ref()) else {
                continue;
            };

            // A stack that waits for this one may go on only if the later run has done the same work.
            let followers =
                self.set.order.followers(at).into_iter().filter(|_| !self.has_ended_alike(at, &last_applies));
            for refused in followers.chain([at]) {
                if let Some(review) = reviews.get_mut(&refused) {
                    review.refusal = Some(self.explain_replacement(refused, at, later_run));
                }
            }
        }
        Ok(reviews)
    }

    fn has_ended_alike(&self, at: usize, last_applies: &LastApplies) -> bool {
        let wanted = if self.run.mode == StackRunMode::Destroy { ApplyEnd::Destroyed } else { ApplyEnd::Complete };
        last_applies.get(self.set.key(at)).is_some_and(|last| last.end == wanted)
    }

    fn explain_replacement(&self, refused: usize, replaced: usize, later_run: &str) -> Problem {
        let (key, mode) = (self.set.key(refused), self.run.mode);
        Problem::new(format!("the approval to {mode} stack `{key}` is outdated"))
            .note(format!("run `{later_run}` has worked on stack `{}` since", self.set.key(replaced)))
            .help(format!("to see a new plan, run `suil infra {mode} --stacks {key}`"))
            .kind(ProblemKind::Refused)
    }

    fn review_inputs(&self, positions: &[usize], may_take_back: &BTreeSet<String>) -> Result<StackReviews, Problem> {
        if positions.is_empty() || self.run.mode == StackRunMode::Destroy {
            return Ok(positions.iter().map(|at| (*at, StackReview::default())).collect());
        }

        let last_applies = self.store.last_applies(&self.run.repo)?;
        let reader = InputReader::new(self.environment, self.graph);
        let finder = NewerWorkFinder::new(&reader, self.graph, &*self.store);
        let hooks = [StackHook::PreApply, StackHook::PostApply];
        let has_apply_hook = hooks.into_iter().any(|hook| find_hook(&self.environment.root, hook).is_some());

        let mut reviews = StackReviews::new();
        for (at, stack) in positions.iter().filter_map(|at| Some((*at, self.set.units.get(*at)?))) {
            let (status, inputs, last_apply) = (self.status(at), reader.read(stack)?, last_applies.get(stack.key()));
            let mut review = StackReview { inputs: Some(reader.describe(stack, &inputs)), ..StackReview::default() };
            review.change = match last_apply {
                // A hook may expect every apply of a stack that the user has selected.
                Some(last) if last.has_applied(&inputs.digest()) && !has_apply_hook => InputChange::Same,
                Some(last) if !last.has_applied(&inputs.digest()) => InputChange::Other,
                _ => InputChange::Unknown,
            };

            // A provisional plan may still get changes.
            let summary = status.summary.as_ref().filter(|summary| !summary.is_empty() || !status.is_provisional());
            let is_empty = summary.is_some_and(PlanSummary::is_empty);
            match finder.find(PlannedStack { stack, inputs: &inputs, last_apply, summary })? {
                NewerWork::Protected(_) if is_empty => review.change = InputChange::Older,
                NewerWork::Protected(problem) if !may_take_back.contains(stack.key()) => review.refusal = Some(problem),
                NewerWork::Unmerged(warning) if !is_empty => review.warning = Some(warning),
                _ => {}
            }

            let says_nothing = review.change == InputChange::Older || is_empty && status.details.leaves_out_code();
            review.inputs.take_if(|_| says_nothing);
            reviews.insert(at, review);
        }
        Ok(reviews)
    }
}
