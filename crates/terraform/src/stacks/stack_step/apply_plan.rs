//! Applies one stack, and does only what was approved.

use super::{PlanUse, StackPlan, StackStep};
use crate::stacks::approved_plan::ApprovedPlan;
use crate::stacks::edited_files::FileUse;
use crate::stacks::rules::{ApplyChoice, ApplyFacts, PlanTolerance, choose_apply};
use crate::stacks::second_plan::UnshownPolicy;
use crate::stacks::stack_hook::{StackHook, run_hook};
use crate::stacks::{PlanMetadata, TerraformFailure, TerraformPurpose};
use suil_base::core::{Problem, Problems, clock, problem::ProblemKind};

/// Records the steps of an apply, so that a killed run can be resumed.
pub trait ApplyRecorder {
    /// The stack is planned again.
    fn begin_plan(&self) -> Result<(), Problem>;
    /// The checks of the stack that fail after its new plan.
    fn list_failed_checks(&self, approved: &ApprovedPlan) -> Problems;
    /// Its new plan is within the approved one.
    fn record_plan(&self, plan: &StackPlan);
    /// Terraform is about to apply. Returns false if the run must not begin that.
    fn begin_apply(&self) -> Result<bool, Problem>;
    /// The plan is applied, with this log. The hook after the apply has not run yet.
    fn record_apply(&self, plan: &PlanMetadata, log: Option<&str>);
    /// That hook has failed, with this text.
    fn record_failed_hook(&self, text: &str) -> Result<(), Problem>;
}

/// How the apply of a stack ended.
pub enum ApplyResult {
    NotStarted,
    /// Its plan is empty, and Terraform was not started for it.
    Nothing,
    Applied {
        /// Terraform's output, with secrets redacted.
        output: String,
        /// Warnings, and the failure of the hook after the apply.
        problems: Problems,
    },
    /// The new plan differs from the approved one. Only this run has its files.
    NeedsApproval(Box<StackPlan>, Box<Problem>),
    /// It has no plan that may be applied.
    Refused(TerraformFailure),
    /// The hook before the apply failed, or the apply itself.
    Failed(TerraformFailure),
}

/// The approved plan file, or one that was made just now.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PlanAge {
    Saved,
    New,
}

impl<T: Into<TerraformFailure>> From<T> for ApplyResult {
    fn from(failure: T) -> ApplyResult {
        ApplyResult::Refused(failure.into())
    }
}

impl StackStep<'_> {
    /// Applies the approved plan, or a new one that does no more.
    pub fn apply(&self, approved: &ApprovedPlan, facts: ApplyFacts, recorder: &dyn ApplyRecorder) -> ApplyResult {
        self.try_apply(approved, facts, recorder).unwrap_or_else(|result| result)
    }

    fn try_apply(
        &self,
        approved: &ApprovedPlan,
        facts: ApplyFacts,
        recorder: &dyn ApplyRecorder,
    ) -> Result<ApplyResult, ApplyResult> {
        let session = &self.session;
        session.check_state_is_saved()?;
        let facts = ApplyFacts { was_attempted: session.push_state_of_earlier_job()? || facts.was_attempted, ..facts };
        let mut choice = choose_apply(facts);
        if let (ApplyChoice::Skip | ApplyChoice::ApplySaved, Some(metadata)) = (choice, &approved.metadata) {
            let mut reads = Vec::new();
            if metadata.destroys {
                session.render_or_keep()?;
            } else {
                reads = session.render_and_list_reads()?;
            }

            // The files may have changed since the preconditions were checked.
            match session.find_edit(metadata, FileUse::SavedPlan)? {
                Some(problem) if !approved.accepts_edits => {
                    let Some(read) = reads.iter().find(|read| read.differs_from(&metadata.details.reads)) else {
                        return Err(problem.into());
                    };
                    let what = format!(
                        "{}: `{}` of `{}` has changed since the plan",
                        session.stack.title, read.name, read.stack
                    );
                    let help = format!("plan it again: `{}`", session.stack.plan_command);
                    return Err(Problem::new(what).help(help).kind(ProblemKind::Refused).into());
                }
                None if choice == ApplyChoice::Skip => {}
                Some(_) => choice = ApplyChoice::PlanAgain(PlanTolerance::Same),
                None => match self.apply_file(metadata, PlanAge::Saved, recorder)? {
                    Some(result) => return Ok(result),
                    None => choice = ApplyChoice::PlanAgain(PlanTolerance::Same),
                },
            }
        }
        let ApplyChoice::PlanAgain(tolerance) = choice else { return Ok(self.end_unapplied(ApplyResult::Nothing)) };
        let made = self.plan_again(approved, tolerance, recorder)?;
        let is_empty = made.metadata.summary.is_empty();
        if facts.was_attempted && is_empty && !made.planned.differs {
            recorder.record_apply(&made.metadata, None);
            return Ok(self.end_unapplied(ApplyResult::Applied { output: String::new(), problems: Problems::new() }));
        }
        let new_facts = ApplyFacts { is_empty, is_outdated: false, is_provisional: false, ..facts };
        if choose_apply(new_facts) == ApplyChoice::Skip {
            return Ok(self.end_unapplied(ApplyResult::Nothing));
        }
        let changed =
            || Problem::new(format!("{}: an archive that its plan wrote has changed since", session.stack.title));
        Ok(self.apply_file(&made.metadata, PlanAge::New, recorder)?.ok_or_else(changed)?)
    }

    fn end_unapplied(&self, result: ApplyResult) -> ApplyResult {
        // A plan that stays is empty.
        let _ = self.files.discard(clock::now());
        result
    }

    /// Makes a new plan from the same files as the approved one, and compares the two.
    fn plan_again(
        &self,
        approved: &ApprovedPlan,
        tolerance: PlanTolerance,
        recorder: &dyn ApplyRecorder,
    ) -> Result<StackPlan, ApplyResult> {
        let stack = self.session.stack;
        if let Some((_, metadata)) = self.files.find()?.filter(|_| !approved.accepts_edits)
            && let Some(problem) = self.session.find_edit(&metadata, FileUse::NewPlan)?
        {
            return Err(problem.into());
        }
        recorder.begin_plan()?;
        let mut made = self.make_plan(&approved.details.options, PlanUse::Apply)?;
        if let Some(problem) = made.absent.take() {
            return Err(problem.kind(ProblemKind::Refused).into());
        }

        let unknown = made.metadata.is_provisional().then(|| unknown_inputs_problem(&stack.title, &made.metadata));
        if let Some(problem) = unknown.or_else(|| recorder.list_failed_checks(approved).into_iter().next()) {
            self.files.discard(clock::now())?;
            return Err(problem.into());
        }

        if let Err(problem) = self.session.check_second_plan(&mut made, approved, tolerance, self.unshown) {
            self.files.shared.remove()?;
            return Err(ApplyResult::NeedsApproval(Box::new(made), Box::new(problem)));
        }

        self.files.own.copy_to(&self.files.shared, &made.metadata)?;
        recorder.record_plan(&made);
        Ok(made)
    }

    /// Applies the plan file of this run. `None` if it needs a new plan: its workspace is new, a state that it read has other
    /// outputs, or a file that it wrote has changed and cannot be put back.
    fn apply_file(
        &self,
        metadata: &PlanMetadata,
        age: PlanAge,
        recorder: &dyn ApplyRecorder,
    ) -> Result<Option<ApplyResult>, TerraformFailure> {
        let session = &self.session;
        let folder = session.prepare(TerraformPurpose::Plan, false)?;
        self.check_plan_file(metadata)?;
        if metadata.lacks_workspace || !folder.has_workspace {
            return Ok(None);
        }

        // Terraform notices neither a workspace that was filled after the plan, nor one that the plan did not look for.
        let lacked_state = metadata.details.state.as_ref().is_some_and(|state| state.lineage.is_empty());
        let creates_state = lacked_state && !metadata.summary.addresses.adds.is_empty();
        if creates_state && metadata.run != self.run.id && !metadata.details.options.new_state {
            session.check_workspace_is_new()?;
        }

        let reads_states = folder.needs.far || !folder.needs.states.is_empty();
        let has_waited = metadata.run != self.run.id || (reads_states && self.unshown != UnshownPolicy::Unreviewed);
        if age == PlanAge::Saved && has_waited && !metadata.summary.is_empty() {
            let plan =
                session.learn_secrets_of_plan(&session.working_folder(TerraformPurpose::Plan), &self.files.own.plan());
            if !metadata.destroys && !session.has_current_reads(&plan) {
                return Ok(None);
            }
        }

        let _archives = session.lock_archives(&folder.needs, Some(metadata))?;
        let has_other_files = age == PlanAge::New || session.has_other_written_files(metadata);
        if !has_other_files || !session.restore_archives(&self.files.own, metadata)? {
            return Ok(None);
        }
        Ok(Some(self.run_apply(metadata, recorder).unwrap_or_else(ApplyResult::Failed)))
    }

    fn run_apply(
        &self,
        metadata: &PlanMetadata,
        recorder: &dyn ApplyRecorder,
    ) -> Result<ApplyResult, TerraformFailure> {
        let (session, files) = (&self.session, &self.files.own);
        run_hook(session, &self.run.id, StackHook::PreApply, Some(files))?;
        if session.environment.cancellation.is_requested() {
            let problem = Problem::new(format!("{} was not applied", session.stack.title));
            return Err(problem.kind(ProblemKind::Interrupted).into());
        }
        // The hook, or another process while it ran, may have changed the file.
        self.check_plan_file(metadata)?;
        // From here on, a resumed run must ask Terraform about the progress.
        if !recorder.begin_apply()? {
            return Ok(ApplyResult::NotStarted);
        }
        let apply = || session.apply(&files.plan(), !metadata.summary.is_empty());
        let (output, _) = session.watch_files(|| session.watch_targets(metadata, apply))?;
        let ended = clock::now();
        recorder.record_apply(metadata, Some(&output));
        let mut problems = session.list_warnings(&output);
        let hook = run_hook(session, &self.run.id, StackHook::PostApply, Some(files));
        if let Err(failure) = hook {
            problems.push(failure.problem.note("the stack was applied"));
            problems.extend(recorder.record_failed_hook(&failure.text).err());
        }
        problems.extend(self.files.discard(ended).err().map(|problem| problem.kind(ProblemKind::Warning)));
        Ok(ApplyResult::Applied { output, problems })
    }

    /// Checks that the plan file matches its metadata.
    fn check_plan_file(&self, metadata: &PlanMetadata) -> Result<(), Problem> {
        if self.files.own.is_whole(metadata)? {
            return Ok(());
        }
        let what = format!("the plan file of {} was changed after the plan", self.session.stack.title);
        Err(Problem::new(what).help("plan the stack again").kind(ProblemKind::Refused))
    }
}

fn unknown_inputs_problem(title: &str, metadata: &PlanMetadata) -> Problem {
    let problem = Problem::new(format!("{title} cannot be applied: some of its inputs are not known"));
    let problem = metadata.unknown.iter().fold(problem, |problem, value| problem.note(format!("unknown: {value}")));
    problem.help("apply the stacks that they come from first").kind(ProblemKind::Refused)
}
