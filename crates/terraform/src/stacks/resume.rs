//! Continues a run after a crash, a failure or Ctrl-C, with exactly the stacks that are not done.

use super::approved_plan::{ApprovedPlan, ApprovedPlans};
use super::plan_files::PlanMetadata;
use super::rules::is_done;
use super::stack_run::StackRun;
use super::terraform_session::log_name;
use crate::driver::terraform_command::{is_running, remove_logs};
use crate::store::{
    ProcessIdentity, ProcessLiveness, StackOutcome, StackPhase, StackRunRow, StackRunState, StackState, Store,
};
use std::collections::BTreeMap;
use std::time::Duration;
use suil_base::core::{
    CollectMap, Problem, Problems, clock,
    problem::{self, ProblemKind},
};

/// The interval between two checks of a running Terraform.
const PAUSE: Duration = Duration::from_millis(200);

/// Takes over a run from the process that began it.
///
/// # Errors
/// That process is still working, another one has taken over the run, or the run is complete and has no locks
/// (refused).
pub fn adopt_run(
    store: &dyn Store,
    run: &StackRunRow,
    now: &ProcessIdentity,
    who: &str,
) -> Result<StackRunRow, Problem> {
    let refused = |what: String| Problem::new(what).kind(ProblemKind::Refused);
    let id = &run.id;
    // If the end of a run could not be written completely, as on a full disk, it still has locks.
    let has_locks = store.locks()?.iter().any(|lock| lock.run == run.id);
    let has_ended = run.state.is_final() && !(run.state == StackRunState::Applied && has_locks);
    if has_ended && matches!(run.state, StackRunState::Applied | StackRunState::Superseded) {
        let what = format!("run `{id}` is {}: it cannot be resumed", run.state);
        return Err(refused(what).help("`suil infra runs` lists all runs"));
    }
    let ProcessIdentity { host, pid, .. } = &run.process;
    match run.process.liveness() {
        ProcessLiveness::Alive if !has_ended => {
            return Err(refused(format!("run `{id}` is still running: {}, process {pid} on {host}", run.who)));
        }
        ProcessLiveness::Unknown if !has_ended => {
            return Err(refused(format!(
                "run `{id}` was started on {host}, and suil cannot see from here whether it is still running"
            ))
            .help(format!("resume it on {host}, or release its locks with `suil infra unlock KEY --reason TEXT`")));
        }
        _ => {}
    }
    if !store.adopt(id, &run.process, now, who)? {
        return Err(refused(format!("another suil has just resumed run `{id}`")));
    }
    store.run(id)?.ok_or_else(|| Problem::new(format!("run `{id}` no longer exists in the store")))
}

/// Checks that a run which changes stacks has approved work left, or locks to release.
///
/// # Errors
/// Nobody has approved its plans, or later runs have replaced all of them (refused).
pub fn check_approval(store: &dyn Store, run: &StackRunRow) -> Result<(), Problem> {
    let approvals = store.approvals(&run.id)?;
    let has_done_all = || Ok::<_, Problem>(store.stacks(&run.id)?.iter().all(|row| is_done(row.state)));
    let has_open_approval = approvals.iter().any(|approval| approval.replaced_by.is_none());
    if has_open_approval || run.state == StackRunState::Applied || approvals.is_empty() && has_done_all()? {
        return Ok(());
    }

    let problem = match approvals.iter().find_map(|approval| approval.replaced_by.as_ref()) {
        Some(later) => {
            Problem::new(format!("run `{}` cannot be resumed, because run `{later}` has replaced it", run.id))
        }
        None => Problem::new(format!("run `{}` cannot be resumed, because nobody has approved its plans", run.id)),
    };
    Err(problem.help(format!("run `suil infra {}` again", run.mode)).kind(ProblemKind::Refused))
}

impl StackRun<'_> {
    /// Checks the state of each stack, and waits for every Terraform of the run that is still running. Returns the
    /// approved plans of the stacks that are not done.
    ///
    /// # Errors
    /// All data about the run that can no longer be determined (refused), or a stop was requested.
    pub fn resume(&mut self) -> Result<ApprovedPlans, Problems> {
        self.wait_for_terraform()?;
        self.skip_replaced_stacks()?;
        self.check_still_destroyed()?;
        let outcomes = self.outcomes()?;
        let (mut bases, mut problems) = (ApprovedPlans::new(), Problems::new());
        for at in 0..self.set.len() {
            let key = self.set.key(at).to_owned();
            let state = self.status(at).state();
            if is_done(state) {
                // It is unknown whether it changed anything, so the stacks after it are planned again.
                self.update_status(at, |status| status.changed = state == StackState::Applied);
                continue;
            }
            let begun = outcomes.contains_key(&(key.clone(), StackPhase::Apply.word()))
                || outcomes.contains_key(&(key.clone(), StackPhase::Destroy.word()))
                || matches!(state, StackState::Applying | StackState::Unknown);
            match self.restore_approved_plan(at, outcomes.get(&(key.clone(), StackPhase::Plan.word()))) {
                Ok(approved) => {
                    self.update_status(at, |status| {
                        status.summary.clone_from(&approved.summary);
                        status.details.clone_from(&approved.details);
                        status.unknown.clone_from(&approved.unknown);
                    });
                    let metadata = approved.metadata.filter(|_| !begun);
                    bases.insert(key, ApprovedPlan { metadata, was_attempted: begun, ..approved });
                }
                Err(found) => problems.extend(found),
            }
            if !begun {
                let planned = self.plan_files(at).find().ok().flatten().map(|(_, metadata)| metadata.run);
                problems.extend(self.failed_checks(at, planned.as_ref().unwrap_or(&self.run.id)));
            }
        }
        problem::sort(&mut problems);
        if problems.is_empty() { Ok(bases) } else { Err(problems) }
    }

    fn skip_replaced_stacks(&self) -> Result<(), Problem> {
        for approval in self.store.approvals(&self.run.id)? {
            let Some((at, later)) = self.set.position(&approval.stack).zip(approval.replaced_by) else { continue };

            let what = format!("stack `{}` is skipped, because run `{later}` has worked on it since", approval.stack);
            self.update_status(at, |status| status.problems.push(Problem::warning(what)));
            self.set_state(at, StackState::Skipped)?;
        }
        Ok(())
    }

    /// Restores the state of a run that only plans, so that it can continue.
    pub fn resume_plan(&mut self) -> Result<(), Problem> {
        for at in 0..self.set.len() {
            let metadata = match self.status(at).state() {
                StackState::Planned | StackState::Noop => self.plan_files(at).shared.read()?,
                _ => None,
            };
            self.update_status(at, |status| {
                match metadata {
                    Some(metadata) => {
                        (status.summary, status.unknown) = (metadata.planned_summary().cloned(), metadata.unknown);
                        status.details = metadata.details;
                    }
                    None => status.row.state = StackState::Pending,
                }
                status.row.blocked_by = None;
            });
        }
        Ok(())
    }

    /// Leaves the run in the same state as a failure, so that it can be resumed.
    pub fn mark_failed(&mut self) {
        let _ = self.advance(StackRunState::Failed);
    }

    /// The plan that this run has recorded for a stack. The plan of another command never takes its place.
    fn restore_approved_plan(&self, at: usize, planned: Option<&StackOutcome>) -> Result<ApprovedPlan, Problems> {
        let outcome = planned.ok_or_else(|| {
            let what = format!("the run has no approved plan of stack `{}`", self.set.key(at));
            Problem::new(what).help(format!("run `suil infra {}` again", self.run.mode)).kind(ProblemKind::Refused)
        })?;

        let found = self.find_approved_plan(at, true);
        // Another run may have replaced the plan that the user saw.
        let is_same = |metadata: &PlanMetadata| outcome.digest.as_deref() == Some(metadata.plan.as_str());
        let metadata = found.ok().and_then(|approved| approved.metadata).filter(is_same);
        Ok(ApprovedPlan { metadata, ..self.restore_outcome(outcome)? })
    }

    fn outcomes(&self) -> Result<BTreeMap<(String, &'static str), StackOutcome>, Problem> {
        let all = self.store.outcomes(&self.run.id)?;
        Ok(all.into_iter().map(|outcome| ((outcome.stack.clone(), outcome.phase.word()), outcome)).collect_map())
    }

    /// Waits for a Terraform that outlived its suil. Nothing is decided before it ends.
    fn wait_for_terraform(&self) -> Result<(), Problem> {
        let steps = ["init", "workspace", "plan", "show", "state", "output", "apply"];
        let all = self.set.units.iter().flat_map(|stack| steps.map(|step| (stack, log_name(stack, step))));
        for (stack, name) in all {
            let since = clock::instant();
            let mut told = false;
            while is_running(&self.logs, &name) {
                if !told {
                    told = true;
                    self.observer.begun(stack.key());
                    self.observer.phase(stack.key(), "waiting for the Terraform process of a killed suil");
                }
                if self.environment.cancellation.is_requested() {
                    let what = format!("Terraform is still running for stack `{}`", stack.key());
                    let waited = format!("suil waited for {} s", since.elapsed().as_secs());
                    return Err(Problem::new(what).note(waited).kind(ProblemKind::Interrupted));
                }
                std::thread::sleep(PAUSE);
            }
            remove_logs(&self.logs, &name);
        }
        Ok(())
    }
}
