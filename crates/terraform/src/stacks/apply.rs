//! Applies the stacks of a run in order, and does only what was planned.

use super::approved_plan::{ApprovedPlan, ApprovedPlans, PlanTolerance, changed_files_problem, check_approved};
use super::plan::StackPlan;
use super::plan_files::PlanMetadata;
use super::schedule::TaskResult;
use super::shared_states::refuse_shared_states;
use super::stack_hook::{self, StackHook};
use super::stack_run::{PhaseResult, StackRun, is_only_dependent};
use super::terraform_session::{TerraformFailure, TerraformSession};
use crate::store::{StackPhase, StackRunMode, StackRunState, StackState};
use std::collections::BTreeSet;
use suil_base::core::{Problem, clock, problem::ProblemKind};

/// The first or a later attempt to apply a stack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ApplyAttempt {
    /// It has not been started in this run.
    First,
    /// An apply of it was started in this run and did not succeed.
    Retry,
}

/// The input for applying one stack.
struct PreparedStack {
    /// The metadata of its plan.
    metadata: PlanMetadata,
    /// True if there is nothing left to do, because it was applied in the meantime.
    done: bool,
}

impl StackRun<'_> {
    /// Applies all stacks that are not done yet. It locks them first, and releases the locks at the end.
    ///
    /// # Errors
    /// A lock is held by another run, or the store cannot be written. Then nothing was applied.
    pub fn apply(&mut self, bases: &ApprovedPlans, again: &BTreeSet<String>) -> Result<(), Problem> {
        let taken = refuse_shared_states(self.graph, self.set.units.iter().map(|unit| &unit.stack))
            .and_then(|()| self.lock())
            .and_then(|()| self.record_approved_plans(bases))
            .and_then(|()| self.advance(StackRunState::Applying));
        if let Err(problem) = taken {
            self.unlock();
            // This fails for a superseded run, whose state is already recorded.
            let _ = self.advance(StackRunState::Failed);
            return Err(problem);
        }
        let done: BTreeSet<usize> = (0..self.set.len())
            .filter(|at| {
                matches!(self.status(*at).state(), StackState::Applied | StackState::Noop | StackState::Skipped)
            })
            .collect();
        self.run_stacks(&done, |at| {
            let taken = if again.contains(self.set.key(at)) { ApplyAttempt::Retry } else { ApplyAttempt::First };
            self.apply_stack(at, bases.get(self.set.key(at)), taken)
        });
        self.conclude()
    }

    /// Sets the final state of the run from those of its stacks, and releases the locks.
    fn conclude(&mut self) -> Result<(), Problem> {
        let stands = self.statuses();
        if stands.iter().any(|status| status.left) {
            // Terraform is still working on a stack. The run stays in its state as after a crash, for `resume`.
            self.unlock();
            return Ok(());
        }
        let well = |state| matches!(state, StackState::Applied | StackState::Noop | StackState::Skipped);
        // For `resume`, a stack is done only if the store says so.
        let recorded = stands
            .iter()
            .all(|status| !status.unrecorded || self.store.put_stacks(std::slice::from_ref(&status.row)).is_ok());
        let state = if recorded && stands.iter().all(|status| well(status.state())) {
            StackRunState::Applied
        } else {
            StackRunState::Failed
        };
        let ended = self.advance(state);
        self.unlock();
        self.remove_logs();
        ended
    }

    fn phase(&self) -> StackPhase {
        if self.run.mode == StackRunMode::Destroy { StackPhase::Destroy } else { StackPhase::Apply }
    }

    fn apply_stack(&self, at: usize, approved: Option<&ApprovedPlan>, taken: ApplyAttempt) -> TaskResult {
        let started = clock::now();
        match self.holds_locks() {
            Ok(true) => {}
            Ok(false) => return TaskResult::NotStarted,
            Err(problem) => {
                self.fail(at, StackPhase::Plan, started, problem.into());
                return TaskResult::Failed;
            }
        }
        let never = || ApprovedPlan { summary: None, metadata: None, unknown: Vec::new(), run: self.run.id.clone() };
        let approved = approved.cloned().unwrap_or_else(never);
        let ready =
            self.with_session(at, |session| self.prepare_stack(at, session, &approved, taken)).and_then(|ready| ready);
        let ready = match ready {
            Ok(ready) => ready,
            Err(failure) => {
                // The next `resume` must know that an apply was started.
                let phase = if taken == ApplyAttempt::Retry { self.phase() } else { StackPhase::Plan };
                self.fail(at, phase, started, failure);
                return TaskResult::Failed;
            }
        };
        let empty = ready.metadata.summary.is_empty();
        let quiet = empty && (is_only_dependent(&self.status(at).row) || self.run.mode == StackRunMode::Destroy);
        if quiet && taken == ApplyAttempt::First {
            let told = PhaseResult { summary: Some(&ready.metadata.summary), ..PhaseResult::since(started) };
            self.record_phase(at, self.phase(), StackState::Noop, told);
            let _ = self.discard(at, clock::now());
            return TaskResult::Done;
        }
        if ready.done {
            let told = PhaseResult { summary: Some(&ready.metadata.summary), ..PhaseResult::since(started) };
            self.update_status(at, |status| status.changed = true);
            self.record_phase(at, self.phase(), StackState::Applied, told);
            let _ = self.discard(at, clock::now());
            return TaskResult::Done;
        }
        self.run_apply(at, started, &ready.metadata)
    }

    /// Returns a plan that may be applied now: the saved one, or a new one with no additional changes.
    fn prepare_stack(
        &self,
        at: usize,
        session: &TerraformSession<'_>,
        approved: &ApprovedPlan,
        taken: ApplyAttempt,
    ) -> Result<PreparedStack, TerraformFailure> {
        session.check_state_is_saved()?;
        let key = session.stack.key();
        let before_changed = self.run.mode != StackRunMode::Destroy
            && self.set.order.before(at).iter().any(|before| self.status(*before).changed);
        if let (Some(metadata), false, ApplyAttempt::First) = (&approved.metadata, before_changed, taken) {
            self.observer.phase(key, "preparing");
            session.render()?;
            session.prepare(super::TerraformPurpose::Plan, false)?;
            // The files may have changed since the preconditions were checked.
            if session.digest_inputs()? == metadata.tree {
                self.check_plan_file(at, metadata)?;
                return Ok(PreparedStack { metadata: metadata.clone(), done: false });
            }
            if !self.replans_changed {
                return Err(changed_files_problem(key).into());
            }
        }
        if let Some((_, metadata)) = self.find_plan_files(at)?.filter(|_| !self.replans_changed) {
            // The new plan must be made from the same files as the one that the user saw.
            session.render()?;
            if session.stack.layer.is_none() && session.digest_inputs()? != metadata.tree {
                return Err(changed_files_problem(key).into());
            }
        }
        self.observer.phase(key, "planning");
        let started = clock::now();
        // It must stay recorded that an apply was started, even if suil is killed.
        let again = taken == ApplyAttempt::Retry;
        self.set_state(at, if again { StackState::Applying } else { StackState::Planning })?;
        let made = self.make_plan(at)?;
        if let Some(problem) = made.absent {
            return Err(problem.kind(ProblemKind::Refused).into());
        }
        let measure = match (taken, before_changed) {
            (ApplyAttempt::Retry, _) => PlanTolerance::Resumed,
            (ApplyAttempt::First, true) => PlanTolerance::Less,
            // With unknown inputs, the plan may have shown more changes than necessary.
            (ApplyAttempt::First, false) if !approved.unknown.is_empty() => PlanTolerance::Less,
            (ApplyAttempt::First, false) => PlanTolerance::Same,
        };
        let held = check_new_plan(key, &made, approved, measure);
        if let Err(problem) = held {
            self.discard(at, clock::now())?;
            return Err(problem.into());
        }
        self.record_plan(at, started, &made, again.then_some(StackState::Applying));
        let done = again && made.metadata.summary.is_empty() && !made.planned.differs;
        Ok(PreparedStack { metadata: made.metadata, done })
    }

    /// Checks that the plan file matches its metadata.
    fn check_plan_file(&self, at: usize, metadata: &PlanMetadata) -> Result<(), Problem> {
        if self.own_plan_files(at).is_whole(metadata)? {
            return Ok(());
        }
        let what = format!("the plan file of stack `{}` was changed after the plan", self.set.key(at));
        Err(Problem::new(what).help("plan the stack again").kind(ProblemKind::Refused))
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
            let file =
                approved.metadata.as_ref().map(|_| self.environment.relative_path(&self.shared_plan_files(at).plan()));
            let told = PhaseResult {
                summary: approved.summary.as_ref(),
                unknown: &approved.unknown,
                digest: approved.metadata.as_ref().map(|card| card.plan.as_str()),
                file: file.as_deref(),
                text: text.as_deref(),
                ..PhaseResult::since(clock::now())
            };
            self.store.put_outcome(&status.row, &told.outcome(&self.run.id, &status.row.stack, StackPhase::Plan))?;
        }
        Ok(())
    }

    fn run_apply(&self, at: usize, started: chrono::DateTime<chrono::Utc>, metadata: &PlanMetadata) -> TaskResult {
        let plan_files = self.own_plan_files(at);
        let ready = self.with_session(at, |session| {
            stack_hook::run_hook(session, &self.run.id, StackHook::PreApply, Some(&plan_files))?;
            if self.environment.cancellation.is_requested() {
                let key = session.stack.key();
                let problem = Problem::new(format!("stack `{key}` was not applied")).kind(ProblemKind::Interrupted);
                return Err(TerraformFailure { interrupted: true, ..TerraformFailure::from(problem) });
            }
            // The hook, or another process while it ran, may have changed the file.
            self.check_plan_file(at, metadata)?;
            // From here on, a resumed run must ask Terraform about the progress.
            Ok(self.begin_apply(at)?)
        });
        let applied = match ready.and_then(|ready| ready) {
            Ok(false) => return TaskResult::NotStarted,
            Ok(true) => self.with_session(at, |session| {
                self.observer.phase(session.stack.key(), "applying");
                session.apply(&plan_files.plan())
            }),
            Err(failure) => Err(failure),
        };
        let ended = clock::now();
        match applied.and_then(|applied| applied) {
            Ok(_) => {
                let told = PhaseResult { summary: Some(&metadata.summary), ..PhaseResult::since(started) };
                self.update_status(at, |status| status.changed = !metadata.summary.is_empty());
                self.record_phase(at, self.phase(), StackState::Applied, told);
            }
            Err(failure) => {
                self.fail(at, self.phase(), started, failure);
                return TaskResult::Failed;
            }
        }
        let after = self.with_session(at, |session| {
            stack_hook::run_hook(session, &self.run.id, StackHook::PostApply, Some(&plan_files))
        });
        if let Err(failure) = after.and_then(|after| after) {
            let problem = (*failure.problem).note("the stack was applied");
            self.update_status(at, |status| status.problems.push(problem));
        }
        if let Err(problem) = self.discard(at, ended) {
            self.add_problem(problem.kind(ProblemKind::Warning));
        }
        TaskResult::Done
    }
}

/// Checks a new plan against the approved one.
fn check_new_plan(key: &str, made: &StackPlan, approved: &ApprovedPlan, measure: PlanTolerance) -> Result<(), Problem> {
    if made.metadata.is_provisional() {
        let problem = Problem::new(format!("stack `{key}` cannot be applied: some of its inputs are not known"));
        let problem =
            made.metadata.unknown.iter().fold(problem, |problem, value| problem.note(format!("unknown: {value}")));
        return Err(problem.help("apply the stacks that they come from first").kind(ProblemKind::Refused));
    }
    check_approved(key, &made.metadata.summary, approved, measure)
}
