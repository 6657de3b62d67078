//! Plans all stacks of a run in order, so that each plan knows which inputs are still unknown.

use super::missing_state::find_missing_state;
use super::provisional_plan::{self, UnknownInputs};
use super::schedule::TaskResult;
use super::stack_hook::{self, StackHook};
use super::stack_run::{PhaseResult, StackRun, is_only_dependent, new_metadata};
use super::terraform_session::{TerraformFailure, TerraformPlan, TerraformSession};
use super::terraform_stack::TerraformPurpose;
use super::{PlanFiles, PlanMetadata, StackStatus};
use crate::store::{StackPhase, StackRunMode, StackRunState, StackState};
use std::collections::BTreeSet;
use std::path::PathBuf;
use suil_base::core::{Problem, clock, problem::ProblemKind};

/// A plan whose files have been written.
pub(super) struct StackPlan {
    pub planned: TerraformPlan,
    pub metadata: PlanMetadata,
    /// Set if the stack was removed, has no state, and was never applied according to the store.
    pub absent: Option<Problem>,
}

impl StackRun<'_> {
    /// Plans all stacks. Their statuses say which of them failed, and which depend on a failed one.
    ///
    /// # Errors
    /// The store cannot be written, or the run was superseded in the meantime (refused).
    pub fn plan(&mut self) -> Result<(), Problem> {
        self.advance(StackRunState::Planning)?;
        let planned = |at: &usize| matches!(self.status(*at).state(), StackState::Planned | StackState::Noop);
        let done: BTreeSet<usize> = (0..self.set.len()).filter(planned).collect();
        self.run_stacks(&done, |at| self.plan_stack(at));
        self.skip_stacks_managed_elsewhere()?;
        let well = self.statuses().iter().all(StackStatus::is_planned);
        let last = self.run.mode == StackRunMode::Plan;
        match (well, last) {
            (true, _) => self.advance(StackRunState::Planned)?,
            (false, true) => self.advance(StackRunState::Failed)?,
            (false, false) => {}
        }
        if last {
            self.remove_logs();
        }
        Ok(())
    }

    fn plan_stack(&self, at: usize) -> TaskResult {
        let started = clock::now();
        if let Err(problem) = self.set_state(at, StackState::Planning) {
            self.fail(at, StackPhase::Plan, started, problem.into());
            return TaskResult::Failed;
        }
        self.observer.phase(self.set.key(at), "planning");
        match self.make_plan(at) {
            Ok(StackPlan { absent: Some(problem), .. }) => {
                self.update_status(at, |status| status.problems.push(problem));
                self.record_phase(at, StackPhase::Plan, StackState::Skipped, PhaseResult::since(started));
                TaskResult::Done
            }
            Ok(made) => {
                self.record_plan(at, started, &made, None);
                TaskResult::Done
            }
            Err(failure) => {
                self.fail(at, StackPhase::Plan, started, failure);
                TaskResult::Failed
            }
        }
    }

    /// Records a plan. The state of the stack becomes "planned", or the given state.
    pub(super) fn record_plan(
        &self,
        at: usize,
        started: chrono::DateTime<chrono::Utc>,
        made: &StackPlan,
        state: Option<StackState>,
    ) {
        let StackPlan { planned, metadata, .. } = made;
        let file = self.environment.relative_path(&self.shared_plan_files(at).plan());
        let quiet = planned.summary.is_empty() && !metadata.is_provisional() && is_only_dependent(&self.status(at).row);
        self.check_tool_version(at, planned);
        let told = PhaseResult {
            summary: metadata.planned_summary(),
            unknown: &metadata.unknown,
            digest: Some(metadata.plan.as_str()).filter(|digest| !digest.is_empty()),
            file: Some(file.as_str()).filter(|_| !metadata.is_provisional()),
            text: Some(self.text_of(at, planned)).filter(|_| metadata.planned),
            ..PhaseResult::since(started)
        };
        let state = state.unwrap_or(if quiet { StackState::Noop } else { StackState::Planned });
        self.record_phase(at, StackPhase::Plan, state, told);
    }

    /// Warns if the tree requires another version of the program than the one that made the plan.
    fn check_tool_version(&self, at: usize, planned: &TerraformPlan) {
        let Some(stack) = self.set.units.get(at) else { return };
        let wanted = stack.stack.tool_version.trim_start_matches('v');
        // The program itself checks version constraints.
        let exact = wanted.split('.').count() == 3 && wanted.starts_with(|c: char| c.is_ascii_digit());
        if exact && !planned.version.is_empty() && planned.version != wanted {
            let what =
                format!("stack `{}` requires version {wanted}, but is planned with {}", stack.key(), planned.version);
            let problem = Problem::warning(what).note("`tool_version` sets the required version").help(format!(
                "install the required version, or set {} to its program",
                if stack.stack.tool == "tofu" { "SUIL_TOFU_BIN" } else { "SUIL_TERRAFORM_BIN" }
            ));
            self.update_status(at, |status| status.problems.push(problem));
        }
    }

    fn text_of<'b>(&self, at: usize, planned: &'b TerraformPlan) -> &'b str {
        let counts = self.set.units.get(at).is_some_and(|stack| stack.stack.plan_output == "summary");
        if counts { "" } else { &planned.text }
    }

    /// The files of a stack's plan that all runs use.
    pub(super) fn shared_plan_files(&self, at: usize) -> PlanFiles {
        PlanFiles::new(&self.plans(), self.set.key(at), self.sha())
    }

    /// The files of a stack's plan for this run only: another run may replace the shared ones after the user has seen
    /// this plan. A run that only plans needs none.
    pub(super) fn own_plan_files(&self, at: usize) -> PlanFiles {
        match self.run.mode {
            StackRunMode::Plan => self.shared_plan_files(at),
            _ => PlanFiles::of_run(&self.plans(), self.set.key(at), &self.run.id),
        }
    }

    /// The metadata of a stack's plan, and its files: those of this run, or else the shared ones.
    ///
    /// # Errors
    /// The metadata exists and cannot be read.
    pub(super) fn find_plan_files(&self, at: usize) -> Result<Option<(PlanFiles, PlanMetadata)>, Problem> {
        let own = self.own_plan_files(at);
        if let Some(metadata) = own.read()? {
            return Ok(Some((own, metadata)));
        }
        let shared = self.shared_plan_files(at);
        Ok(shared.read()?.map(|metadata| (shared, metadata)))
    }

    /// Removes the plan of a stack. Its shared files are kept if they were made after `until`.
    ///
    /// # Errors
    /// A file cannot be removed.
    pub(super) fn discard(&self, at: usize, until: chrono::DateTime<chrono::Utc>) -> Result<(), Problem> {
        let shared = self.shared_plan_files(at);
        // A plan from the same second may be the earlier one.
        if shared.read().ok().flatten().is_none_or(|metadata| metadata.made <= clock::format_timestamp(until)) {
            shared.remove()?;
        }
        self.own_plan_files(at).remove()
    }

    fn plans(&self) -> PathBuf {
        match self.run.mode {
            StackRunMode::Destroy => self.environment.plans.join("destroy"),
            _ => self.environment.plans.clone(),
        }
    }

    /// Makes a plan, including hooks, rendering of a layer, `init` and the files.
    pub(super) fn make_plan(&self, at: usize) -> Result<StackPlan, TerraformFailure> {
        let plan_files = self.own_plan_files(at);
        plan_files.prepare()?;
        let made = self.try_make_plan(at, &plan_files);
        match &made {
            Ok(made) if made.absent.is_some() => self.discard(at, clock::now())?,
            Ok(made) if self.run.mode != StackRunMode::Plan => {
                plan_files.copy_to(&self.shared_plan_files(at), &made.metadata)?
            }
            // The earlier plan is no longer valid.
            Err(failure) if !failure.interrupted => self.discard(at, clock::now())?,
            _ => {}
        }
        made
    }

    fn try_make_plan(&self, at: usize, plan_files: &PlanFiles) -> Result<StackPlan, TerraformFailure> {
        self.with_session(at, |session| {
            if let Err(problem) = session.check_state_is_saved() {
                if self.run.mode != StackRunMode::Plan {
                    return Err(problem.into());
                }
                self.update_status(at, |status| status.problems.push(problem.kind(ProblemKind::Warning)));
            }
            stack_hook::run_hook(session, &self.run.id, StackHook::PrePlan, None)?;
            let closed = self.render_layer(at, session)?;
            if !closed.is_empty() {
                let mut metadata = new_metadata(self, at, String::new(), false);
                (metadata.unknown, metadata.planned) = (closed.into_iter().collect(), false);
                plan_files.commit(&mut metadata, b"{}")?;
                return Ok(StackPlan { planned: TerraformPlan::default(), metadata, absent: None });
            }
            let (planned, open, tree) = self.plan_with_unknowns(at, session, plan_files)?;
            if let Some(problem) = self.check_has_state(session, &planned)? {
                let metadata = new_metadata(self, at, tree, true);
                return Ok(StackPlan { planned: TerraformPlan::default(), metadata, absent: Some(problem) });
            }
            self.warn_of_missing_state(at, session, &planned)?;
            let mut metadata = new_metadata(self, at, tree, self.run.mode == StackRunMode::Destroy);
            metadata.unknown = open.values.into_iter().collect();
            metadata.summary = planned.summary.clone();
            let json = serde_json::to_vec(&planned.shown)
                .map_err(|e| Problem::new(format!("cannot record the plan of `{}`: {e}", session.stack.key())))?;
            plan_files.commit(&mut metadata, &json)?;
            stack_hook::run_hook(session, &self.run.id, StackHook::PostPlan, Some(plan_files))?;
            Ok(StackPlan { planned, metadata, absent: None })
        })?
    }

    /// Warns if the state of an applied stack is missing, since the plan would create all of its resources again.
    fn warn_of_missing_state(
        &self,
        at: usize,
        session: &TerraformSession<'_>,
        planned: &TerraformPlan,
    ) -> Result<(), TerraformFailure> {
        if self.run.mode == StackRunMode::Destroy || planned.summary.addresses.adds.is_empty() {
            return Ok(());
        }
        if let Some(problem) = find_missing_state(&*self.store, session, TerraformPurpose::Plan, &planned.shown)? {
            let problem =
                problem.note("an apply would create all resources again, and no state would list the existing ones");
            self.update_status(at, |status| status.problems.push(problem.kind(ProblemKind::Warning)));
        }
        Ok(())
    }

    /// The problem of a removed stack without a state, since an empty plan would not show that.
    fn check_has_state(
        &self,
        session: &TerraformSession<'_>,
        planned: &TerraformPlan,
    ) -> Result<Option<Problem>, TerraformFailure> {
        let Some(removed_source) = &session.stack.removed_source else { return Ok(None) };
        if !planned.summary.is_empty() || session.has_state(TerraformPurpose::Destroy)? {
            return Ok(None);
        }
        let key = session.stack.key();
        let mut problem = Problem::new(format!("stack `{key}`: it has no state, so nothing can be destroyed"));
        if let Some(state) = &session.stack.stack.state {
            problem = problem.note(format!("suil looked for it in {}", self.environment.redactor.redact_text(state)));
        }
        problem = problem.note(format!("commit {} is the last one that has its code", removed_source.revision.name()));
        match self.store.last_outcome(&self.run.repo, key, StackPhase::Apply)? {
            Some(_) => Err(problem
                .note("according to the store, it was applied")
                .help("restore the state, or select only the other stacks with `--stacks`")
                .kind(ProblemKind::Refused)
                .into()),
            None => Ok(Some(problem.note("according to the store, it was never applied").kind(ProblemKind::Warning))),
        }
    }

    /// Renders a layer. Returns the outputs of other layers that it needs and that do not exist yet. Without them it
    /// cannot be planned.
    fn render_layer(&self, at: usize, session: &TerraformSession<'_>) -> Result<BTreeSet<String>, TerraformFailure> {
        let stack = session.stack;
        if stack.layer.is_none() {
            return Ok(BTreeSet::new());
        }
        let reads = |key: &str| {
            let mut edges = self.graph.edges.iter();
            edges.any(|edge| edge.is_of_template() && edge.from.key == stack.key() && edge.to.key == key)
        };
        let pending = self.pending_outputs(at).into_iter().filter(|(key, _)| reads(key));
        let pending: BTreeSet<String> = pending
            .flat_map(|(key, outputs)| outputs.into_iter().map(move |output| format!("{key}: {output}")))
            .collect();
        if !pending.is_empty() {
            return Ok(pending);
        }
        match session.render() {
            Ok(()) => Ok(BTreeSet::new()),
            // The stacks that a destroyed stack reads are not applied before it.
            Err(failure) if stack.removed_source.is_some() => Err(failure),
            Err(failure) => {
                let absent = provisional_plan::find_missing_outputs(self.graph, &failure);
                if absent.is_empty() { Err(failure) } else { Ok(absent) }
            }
        }
    }

    /// Makes a plan. Inputs that do not exist yet are unknown in it.
    fn plan_with_unknowns(
        &self,
        at: usize,
        session: &TerraformSession<'_>,
        plan_files: &PlanFiles,
    ) -> Result<(TerraformPlan, UnknownInputs, String), TerraformFailure> {
        let purpose =
            if self.run.mode == StackRunMode::Destroy { TerraformPurpose::Destroy } else { TerraformPurpose::Plan };
        let needs = session.prepare(purpose, false)?;
        let tree = session.digest_inputs()?;
        let file = plan_files.temporary_plan();
        let open = match purpose {
            TerraformPurpose::Destroy => UnknownInputs::default(),
            _ => UnknownInputs::from_pending(
                self.environment,
                self.graph,
                session.stack,
                &needs,
                &self.pending_outputs(at),
            ),
        };
        if !open.is_empty() {
            let planned = provisional_plan::plan_provisionally(session, &open, purpose, &file)?;
            return Ok((planned, open, tree));
        }
        match session.plan(purpose, &file) {
            Err(failure) if !failure.interrupted && failure.text.contains("terraform_remote_state") => {
                let open =
                    UnknownInputs::from_error_text(self.environment, self.graph, session.stack, &needs, &failure.text);
                if open.is_empty() {
                    return Err(failure);
                }
                // If the plan also fails with these values unknown, Terraform's first message is the right one.
                let planned =
                    provisional_plan::plan_provisionally(session, &open, purpose, &file).map_err(|_| failure)?;
                Ok((planned, open, tree))
            }
            planned => Ok((planned?, open, tree)),
        }
    }
}
