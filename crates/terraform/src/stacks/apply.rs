//! Applies the stacks of a run in order, and does only what was planned.

use super::approved_plan::{ApprovedPlan, ApprovedPlans};
use super::review_plans::{InputChange, StackReview, StackReviews};
use super::rules::{ApplyFacts, TaskResult, is_done, is_indirect};
use super::stack_run::{PhaseResult, StackRun};
use super::stack_status::NewPlan;
use super::stack_step::{ApplyRecorder, ApplyResult, StackPlan};
use super::{PlanMetadata, PlanSummary, StackStatus, TerraformFailure, TerraformPlan};
use crate::store::{AuditAction, AuditEntry, OutcomeDetails, StackPhase, StackRunMode, StackRunState, StackState};
use chrono::{DateTime, Utc};
use std::collections::BTreeSet;
use suil_base::core::{Problem, Problems, clock, problem::ProblemKind};

/// Gets the stacks whose second plans need an approval, and the number of unfinished stacks. Returns true to apply these plans.
type SecondReview<'a> = &'a dyn Fn(&[StackStatus], usize) -> bool;

impl StackRun<'_> {
    /// Applies all stacks that are not done yet. It locks them first, and releases the locks at the end. `review` is asked
    /// when nothing else is left to do.
    ///
    /// # Errors
    /// A lock is held by another run, or the store cannot be written. Then nothing was applied.
    pub fn apply(&mut self, bases: &ApprovedPlans, review: SecondReview<'_>) -> Result<(), Problem> {
        let reviews = self.begin(bases).inspect_err(|_| {
            self.unlock();
            // This fails for a superseded run, whose state is already recorded.
            let _ = self.advance(StackRunState::Failed);
        })?;

        let refused = Vec::from_iter(
            reviews.iter().filter(|(_, review)| review.refusal.is_some()).map(|(at, _)| self.set.key(*at)),
        );
        let mut plans = bases.clone();
        plans.retain(|key, _| !refused.contains(&key.as_str()));
        if !self.fail_stale_plans(&plans) {
            self.apply_in_rounds(plans, &reviews, review);
        }
        self.conclude()
    }

    /// The approvals are recorded before the first lock, so that a run which is killed right after the answer can be resumed.
    fn begin(&mut self, plans: &ApprovedPlans) -> Result<StackReviews, Problem> {
        self.check_graph()?;
        self.record_approved_plans(plans)?;
        self.record_approvals(plans)?;
        self.lock()?;
        self.advance(StackRunState::Applying)?;

        let reviews = self.review_under_lock()?;
        for (at, review) in &reviews {
            self.update_status(*at, |status| {
                status.details.inputs = review.inputs.clone().map(Box::new);
                status.add_problems(Vec::from_iter(review.warning.clone()));
            });
        }
        Ok(reviews)
    }

    fn apply_in_rounds(&self, mut approved_plans: ApprovedPlans, reviews: &StackReviews, review: SecondReview<'_>) {
        let list_stacks = |is_meant: fn(StackState) -> bool| -> BTreeSet<usize> {
            (0..self.set.len()).filter(|at| is_meant(self.status(*at).state())).collect()
        };

        let mut failed = BTreeSet::new();
        loop {
            self.run_stacks(&list_stacks(is_done), |at| {
                if failed.contains(&at) {
                    return TaskResult::Failed;
                }
                self.apply_stack(at, approved_plans.get(self.set.key(at)), reviews.get(&at))
            });

            let waiting: Vec<StackStatus> = self.statuses().into_iter().filter(|one| one.new_plan.is_some()).collect();
            let may_go_on = !waiting.is_empty() && !self.environment.cancellation.is_requested();
            if !may_go_on || !review(&waiting, self.unfinished_stacks().len()) {
                return;
            }

            approved_plans.extend((0..self.set.len()).filter_map(|at| self.approve_new_plan(at)));
            failed = list_stacks(|state| state == StackState::Failed);
        }
    }

    /// Records the second plan of a stack as its approved one.
    fn approve_new_plan(&self, at: usize) -> Option<(String, ApprovedPlan)> {
        let NewPlan { metadata, text, is_encrypted } = self.status(at).new_plan?;
        let status = self.update_status(at, |status| {
            status.problems.retain(|problem| problem.kind == ProblemKind::Warning);
            status.new_plan = None;
            status.error = None;
        });

        let planned =
            TerraformPlan { summary: metadata.summary.clone(), text, is_encrypted, ..TerraformPlan::default() };
        let made = StackPlan { planned, metadata, absent: None, warnings: Problems::new(), planned_reads: None };
        self.record_plan(at, clock::now(), &made, Some(StackState::Planned));

        let approved = ApprovedPlan {
            summary: Some(made.planned.summary),
            details: made.metadata.details.clone(),
            metadata: Some(made.metadata),
            run: self.run.id.clone(),
            is_second: true,
            ..ApprovedPlan::default()
        };
        Some((status.row.stack, approved))
    }

    /// Sets the final state of the run from those of its stacks, and releases the locks.
    fn conclude(&mut self) -> Result<(), Problem> {
        let stands = self.statuses();
        if stands.iter().any(|status| status.left) {
            // Terraform is still working on a stack. The run stays in its state as after a crash, for `resume`.
            self.unlock();
            return Ok(());
        }
        // For `resume`, a stack is done only if the store says so.
        let recorded = stands
            .iter()
            .all(|status| !status.unrecorded || self.store.put_stacks(std::slice::from_ref(&status.row)).is_ok());
        let state = if recorded && stands.iter().all(|status| is_done(status.state())) {
            StackRunState::Applied
        } else {
            StackRunState::Failed
        };
        let ended = self.advance(state);
        self.unlock();
        self.remove_logs();
        ended
    }

    pub(super) fn phase(&self) -> StackPhase {
        if self.run.mode == StackRunMode::Destroy { StackPhase::Destroy } else { StackPhase::Apply }
    }

    fn apply_stack(&self, at: usize, approved: Option<&ApprovedPlan>, review: Option<&StackReview>) -> TaskResult {
        if let Some(refusal) = review.and_then(|review| review.refusal.clone()) {
            self.fail(at, StackPhase::Plan, clock::now(), TerraformFailure::with_help(refusal));
            return TaskResult::Failed;
        }

        let never = ApprovedPlan::default();
        let approved = approved.unwrap_or(&never);
        let recorder = StackRecorder { run: self, at, started: clock::now(), is_retry: approved.was_attempted };
        let apply = || {
            if !self.holds_locks()? {
                return Ok(ApplyResult::NotStarted);
            }
            let facts = self.list_facts(at, approved, review.map(|review| review.change).unwrap_or_default())?;
            self.observer.phase(self.set.key(at), "preparing");
            self.with_step(at, |step| step.apply(approved, facts, &recorder))
        };
        let (phase, failure) = match apply().unwrap_or_else(ApplyResult::Refused) {
            ApplyResult::NotStarted => return TaskResult::NotStarted,
            ApplyResult::Nothing => {
                let empty = PlanSummary::default();
                let result = PhaseResult { summary: Some(&empty), ..PhaseResult::since(recorder.started) };
                self.record_phase(at, self.phase(), StackState::Noop, result);
                return TaskResult::Done;
            }
            ApplyResult::Applied { output, problems } => {
                self.update_status(at, |status| {
                    status.output = output;
                    status.add_problems(problems);
                });
                return TaskResult::Done;
            }
            ApplyResult::NeedsApproval(made, problem) => {
                let text = self.choose_text(at, &made).to_owned();
                let new = NewPlan { text, is_encrypted: made.planned.is_encrypted, metadata: made.metadata };
                self.update_status(at, |status| status.new_plan = Some(new));
                (StackPhase::Plan, (*problem).into())
            }
            ApplyResult::Refused(failure) => (StackPhase::Plan, failure),
            ApplyResult::Failed(failure) => (self.phase(), failure),
        };

        // The next `resume` must know that an apply was started.
        let phase = if approved.was_attempted { self.phase() } else { phase };
        self.fail(at, phase, recorder.started, failure);
        TaskResult::Failed
    }

    /// The facts that the rules need about a stack whose dependencies are done.
    fn list_facts(&self, at: usize, approved: &ApprovedPlan, change: InputChange) -> Result<ApplyFacts, Problem> {
        let destroys = self.run.mode == StackRunMode::Destroy;
        Ok(ApplyFacts {
            is_empty: !approved.changes_outputs && approved.summary.as_ref().is_some_and(PlanSummary::is_empty),
            is_provisional: !approved.unknown.is_empty(),
            // Even an empty plan may write to the state, such as a new `depends_on`.
            is_indirect: destroys || is_indirect(&self.status(at).row) && change != InputChange::Other,
            is_up_to_date: approved.is_applied || matches!(change, InputChange::Same | InputChange::Older),
            is_outdated: approved.is_outdated || self.needs_second_plan(at, approved)?,
            was_attempted: approved.was_attempted,
            has_plan_file: approved.metadata.is_some(),
        })
    }

    /// Copies the approved plans to this run, so that it is always known what each stack may do, even without its plan
    /// file.
    fn record_approved_plans(&self, bases: &ApprovedPlans) -> Result<(), Problem> {
        for at in 0..self.set.len() {
            let status = self.status(at);
            // Plans that this run made itself are already recorded.
            let Some(approved) = bases.get(&status.row.stack).filter(|basis| basis.run != self.run.id) else {
                continue;
            };
            let text = self.store.plan_text(&approved.run, &status.row.stack, StackPhase::Plan)?;
            let text =
                text.filter(|_| !approved.is_applied).or_else(|| approved.summary.as_ref().map(|_| String::new()));
            let file =
                approved.metadata.as_ref().map(|_| self.environment.relative_path(&self.plan_files(at).shared.plan()));
            let told = PhaseResult {
                summary: approved.summary.as_ref(),
                unknown: &approved.unknown,
                digest: approved.metadata.as_ref().map(|card| card.plan.as_str()),
                file: file.as_deref(),
                text: text.as_deref(),
                ..PhaseResult::since(approved.made.unwrap_or_else(clock::now))
            };
            self.store.put_outcome(&status.row, &told.outcome(&status, StackPhase::Plan))?;
        }
        Ok(())
    }
}

/// Writes the steps of one stack's apply to the store.
struct StackRecorder<'a> {
    run: &'a StackRun<'a>,
    at: usize,
    started: DateTime<Utc>,
    /// True if an apply was started before. That must stay recorded, even if suil is killed.
    is_retry: bool,
}

impl ApplyRecorder for StackRecorder<'_> {
    fn begin_plan(&self) -> Result<(), Problem> {
        self.run.observer.phase(self.run.set.key(self.at), "planning");
        self.run.set_state(self.at, if self.is_retry { StackState::Applying } else { StackState::Planning })
    }

    fn list_failed_checks(&self, approved: &ApprovedPlan) -> Problems {
        self.run.failed_checks(self.at, &approved.run)
    }

    fn record_plan(&self, plan: &StackPlan) {
        self.run.update_status(self.at, |status| status.is_planned_again = true);
        self.run.record_plan(self.at, self.started, plan, self.is_retry.then_some(StackState::Applying));
    }

    fn begin_apply(&self) -> Result<bool, Problem> {
        let key = self.run.set.key(self.at);
        if let Some(plan) = self.run.status(self.at).describe_second_plan() {
            plan.lines().filter(|line| !line.trim().is_empty()).for_each(|line| self.run.observer.log(key, line));
        }

        self.run.observer.phase(key, "applying");
        self.run.begin_apply(self.at)
    }

    fn record_apply(&self, plan: &PlanMetadata, log: Option<&str>) {
        self.run.update_status(self.at, |status| {
            status.changed = self.is_retry || !plan.summary.is_empty();
            status.details = OutcomeDetails { inputs: status.details.inputs.take(), ..plan.details.clone() };
        });
        let text = log.and_then(|log| self.run.choose_log(self.at, log));
        let result = PhaseResult { summary: Some(&plan.summary), text, ..PhaseResult::since(self.started) };
        self.run.record_phase(self.at, self.run.phase(), StackState::Applied, result);
    }

    fn record_failed_hook(&self, text: &str) -> Result<(), Problem> {
        let (run, stack) = (&self.run.run, self.run.set.key(self.at));
        self.run.store.add_audit_entries(&[AuditEntry::about_stack(run, stack, AuditAction::HookFailed, text)])
    }
}
