//! Moves a run on: takes the results of its jobs, starts the next ones, and determines its state.

use super::plan_history::is_outdated;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::job::job_result::JobResult;
use crate::pull::pull_view::{CommitView, LoadedRun};
use crate::store::dispatches::{self, Dispatch, DispatchState, DispatchedStack, JobPhase, StackJob};
use crate::store::github_server::GithubServer;
use crate::store::queue_job::{QueueJob, WorkScope};
use crate::store::resolved_change::ResolvedChange;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use suil_base::core::{CollectMap, OrderBy, clock};
use suil_terraform::graph::stack_key;
use suil_terraform::stacks::rules::{self, ApplyChoice, ApplyFacts, RunProgress, TaskOrder, TaskResult, TaskStatus};
use suil_terraform::store::{self, StackOutcome, StackPhase, StackRunMode, StackRunState, StackState, StackStatusRow};

/// GitHub's limits for the jobs of one workflow run, and for the text of its inputs.
const MOST_JOBS: usize = 256;
const MOST_BYTES: usize = 60_000;

/// The surroundings of a run: its pull request, and the stacks that it affects.
pub struct RunContext<'a> {
    pub server: &'a GithubServer,
    pub repo: &'a Repository,
    pub scope: WorkScope,
    pub change: &'a ResolvedChange,
    /// The plans of the commit.
    pub view: &'a CommitView,
    /// `apply.max_parallel`
    pub max_parallel: usize,
    /// `apply.barrier`: a wave begins when the one before it has ended.
    pub barrier: bool,
    /// Decides whether new jobs may begin. GitHub is asked before each wave of an apply.
    pub choose_step: &'a dyn Fn(&LoadedRun) -> Result<NextStep, WorkError>,
    /// True if the pull request has another head than this apply.
    pub is_superseded: &'a dyn Fn(&LoadedRun) -> Result<bool, WorkError>,
}

/// The decision about new jobs of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NextStep {
    Begin,
    /// Not yet.
    Wait,
    /// Never, for example because the pull request was closed.
    Stop,
}

impl RunContext<'_> {
    /// Moves the run as far as possible without new results.
    ///
    /// # Errors
    /// GitHub or the store failed. The next call continues where this one ended.
    pub fn advance(&self, run: &mut LoadedRun) -> Result<(), WorkError> {
        if self.server.backend.is_running_elsewhere(&run.run.id) {
            return Ok(());
        }
        self.take_results(run)?;
        self.take_refusals(run)?;
        if run.is_active() {
            self.withdraw_unsent(run)?;
            let new = self.choose_next(run)?;
            for dispatch in new {
                dispatches::add_dispatch(&self.server.database, &dispatch)?;
                run.dispatches.push(dispatch);
            }
            for dispatch in &mut run.dispatches {
                if matches!(dispatch.state, DispatchState::New | DispatchState::Sending) {
                    self.server.backend.start_stacks(self.server, self.repo, dispatch)?;
                }
            }
            self.take_refusals(run)?;
            run.jobs = dispatches::list_jobs(&self.server.database, &run.run.id)?;
            self.start_stacks(run)?;
        }
        self.update_state(run)
    }

    /// Takes back what GitHub has not got yet, if the run must not go on.
    fn withdraw_unsent(&self, run: &mut LoadedRun) -> Result<(), WorkError> {
        let is_unsent = |dispatch: &Dispatch| dispatch.state == DispatchState::New;
        if !run.dispatches.iter().any(is_unsent) || (self.choose_step)(run)? == NextStep::Begin {
            return Ok(());
        }
        let unsent: Vec<Dispatch> = run.dispatches.extract_if(.., |dispatch| is_unsent(dispatch)).collect();
        let is_back = |stack: &&mut StackStatusRow| {
            !stack.state.is_settled() && unsent.iter().flat_map(|one| &one.stacks).any(|one| one.key == stack.stack)
        };
        let mut back = Vec::new();
        for stack in run.stacks.iter_mut().filter(is_back) {
            (stack.state, stack.started) = (StackState::Pending, None);
            back.push(stack.clone());
        }
        self.server.store.put_stacks(&back)?;
        for dispatch in &unsent {
            dispatches::withdraw_dispatch(&self.server.database, &dispatch.id)?;
        }
        run.jobs = dispatches::list_jobs(&self.server.database, &run.run.id)?;
        Ok(())
    }

    /// Writes the results that jobs have reported, and marks the stacks of lost jobs.
    fn take_results(&self, run: &mut LoadedRun) -> Result<(), WorkError> {
        let jobs: Vec<StackJob> = run.jobs.values().cloned().collect();
        for job in jobs {
            let Some(stack) = run.stacks.iter_mut().find(|stack| stack.stack == job.stack) else { continue };
            match (&job.result, job.phase) {
                (Some(result), JobPhase::Reported) => {
                    let outcome = self.store_result(&run.run.id, run.run.mode, stack, result)?;
                    dispatches::end_job(&self.server.database, &run.run.id, &job)?;
                    run.outcomes.retain(|old| (&old.stack, old.phase) != (&outcome.stack, outcome.phase));
                    run.outcomes.push(StackOutcome { text: None, ..outcome });
                    if let Some(known) = run.jobs.get_mut(&job.stack) {
                        known.phase = JobPhase::Ended;
                    }
                }
                (None, JobPhase::Gone | JobPhase::Rejected | JobPhase::Withdrawn) if !stack.state.is_settled() => {
                    stack.state = match job.phase {
                        JobPhase::Gone => StackState::Unknown,
                        JobPhase::Withdrawn => StackState::Skipped,
                        _ => StackState::Failed,
                    };
                    stack.ended = Some(clock::now());
                    self.server.store.put_stacks(std::slice::from_ref(stack))?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn store_result(
        &self,
        run: &str,
        mode: StackRunMode,
        stack: &mut StackStatusRow,
        result: &JobResult,
    ) -> Result<StackOutcome, WorkError> {
        let now = clock::now();
        if let Some(time) = result.duration_ms.and_then(|time| u64::try_from(time).ok()) {
            self.server.add_stack_time(mode, Duration::from_millis(time));
        }
        stack.state = match (result.is_success(), mode) {
            (false, _) => StackState::Failed,
            (true, StackRunMode::Apply) => StackState::Applied,
            (true, _) => StackState::Planned,
        };
        let started =
            result.duration_ms.map_or(now, |ms| now - chrono::TimeDelta::milliseconds(ms.clamp(0, 86_400_000)));
        (stack.started, stack.ended) = (stack.started.or(Some(started)), Some(now));
        let phase = if mode == StackRunMode::Apply { StackPhase::Apply } else { StackPhase::Plan };
        let outcome = result.to_outcome(run, &stack.stack, phase, [started, now]);
        self.server.store.put_outcome(stack, &outcome)?;
        Ok(outcome)
    }

    /// Marks the stacks of dispatches that GitHub refused as failed.
    fn take_refusals(&self, run: &mut LoadedRun) -> Result<(), WorkError> {
        let refused = run.dispatches.iter().filter(|dispatch| dispatch.state == DispatchState::Refused);
        let refused: BTreeSet<String> =
            refused.flat_map(|dispatch| &dispatch.stacks).map(|stack| stack.key.clone()).collect();
        let mut changed = Vec::new();
        for stack in run.stacks.iter_mut().filter(|stack| refused.contains(&stack.stack) && !stack.state.is_settled()) {
            (stack.state, stack.ended) = (StackState::Failed, Some(clock::now()));
            changed.push(stack.clone());
        }
        if !changed.is_empty() {
            self.server.store.put_stacks(&changed)?;
            for stack in &changed {
                dispatches::put_phase(&self.server.database, &run.run.id, &stack.stack, JobPhase::Gone, None)?;
            }
        }
        Ok(())
    }

    /// The next dispatches: all stacks of a plan, or those of an apply that the rules allow now.
    fn choose_next(&self, run: &mut LoadedRun) -> Result<Vec<Dispatch>, WorkError> {
        if run.run.mode != StackRunMode::Apply {
            let keys = list_waiting(run);
            if keys.is_empty() || (self.choose_step)(run)? != NextStep::Begin {
                return Ok(Vec::new());
            }
            return Ok(self.build_dispatches(run, &keys, 0, "default"));
        }
        loop {
            let ready = self.apply_rules(run)?;
            let is_running =
                run.stacks.iter().filter(|stack| !stack.state.is_settled()).count() > list_waiting(run).len();
            match if ready.is_empty() { NextStep::Stop } else { (self.choose_step)(run)? } {
                NextStep::Begin => {}
                NextStep::Stop if !is_running => {
                    let rest = list_waiting(run);
                    return self.end_stacks(run, &rest, StackState::Skipped).map(|()| Vec::new());
                }
                NextStep::Stop | NextStep::Wait => return Ok(Vec::new()),
            }
            if !self.server.backend.abilities().has_job_for_each_stack {
                // The job applies all stacks in one run, by the same rules.
                return Ok(self.build_dispatches(run, &list_waiting(run), 0, ""));
            }
            let mut unchanged = Vec::new();
            for stack in run.stacks.iter().filter(|stack| ready.contains(&stack.stack)) {
                unchanged.extend(self.is_skipped(run, stack)?.then(|| stack.stack.clone()));
            }
            if unchanged.is_empty() {
                return Ok(self.choose_environments(run, &ready));
            }
            self.end_stacks(run, &unchanged, StackState::Noop)?;
        }
    }

    /// Blocks the stacks that depend on a failed one. Returns those that may begin.
    fn apply_rules(&self, run: &mut LoadedRun) -> Result<Vec<String>, WorkError> {
        let order = self.build_order(&run.stacks);
        let mut progress = RunProgress::new(&order, self.barrier);
        for (at, stack) in run.stacks.iter().enumerate() {
            match stack.state {
                StackState::Applied | StackState::Noop => drop(progress.end(at, TaskResult::Done)),
                StackState::Failed | StackState::Unknown => drop(progress.end(at, TaskResult::Failed)),
                StackState::Pending if !run.jobs.contains_key(&stack.stack) => {}
                // It is running, is blocked, or was cancelled.
                _ => progress.start(at),
            }
        }
        let keys: Vec<String> = run.stacks.iter().map(|stack| stack.stack.clone()).collect();
        let mut blocked = Vec::new();
        for (stack, status) in run.stacks.iter_mut().zip(progress.statuses()) {
            if let (StackState::Pending, TaskStatus::Blocked(by)) = (stack.state, status) {
                stack.blocked_by = keys.get(*by).cloned();
                blocked.push(stack.stack.clone());
            }
        }
        self.end_stacks(run, &blocked, StackState::Blocked)?;
        Ok(progress.list_ready().filter_map(|at| keys.get(at).cloned()).collect())
    }

    /// The order of a run's stacks, also through affected stacks that it leaves out.
    fn build_order(&self, stacks: &[StackStatusRow]) -> TaskOrder {
        let numbers: BTreeMap<&str, usize> =
            stacks.iter().enumerate().map(|(at, stack)| (stack.stack.as_str(), at)).collect_map();
        let needs: BTreeMap<&str, &Vec<String>> =
            self.change.list_all().map(|stack| (stack.key.as_str(), &stack.needs)).collect_map();
        let list_before = |stack: &StackStatusRow| {
            let (mut open, mut seen, mut before) = (vec![stack.stack.as_str()], BTreeSet::new(), Vec::new());
            while let Some(key) = open.pop() {
                for need in needs.get(key).copied().into_iter().flatten().filter(|need| seen.insert(need.as_str())) {
                    match numbers.get(need.as_str()) {
                        Some(at) => before.push(*at),
                        None => open.push(need),
                    }
                }
            }
            before
        };
        TaskOrder::new(stacks.iter().map(list_before).collect())
            .with_waves(stacks.iter().map(|stack| stack.wave as usize).collect())
    }

    /// True if the rules start no job for a stack whose dependencies are done.
    fn is_skipped(&self, run: &LoadedRun, stack: &StackStatusRow) -> Result<bool, WorkError> {
        let Some(view) = self.view.find(&stack.stack).filter(|view| view.is_unchanged()) else { return Ok(false) };
        let needs = self.change.stack(&stack.stack).map(|known| known.needs.as_slice()).unwrap_or_default();
        let facts = ApplyFacts {
            is_empty: true,
            is_indirect: rules::is_indirect(stack),
            is_outdated: is_outdated(self.server, &run.run, needs, view.planned)?,
            ..ApplyFacts::default()
        };
        Ok(rules::choose_apply(facts) == ApplyChoice::Skip)
    }

    /// Ends stacks for which no job begins.
    fn end_stacks(&self, run: &mut LoadedRun, keys: &[String], state: StackState) -> Result<(), WorkError> {
        let mut changed = Vec::new();
        for stack in run.stacks.iter_mut().filter(|stack| keys.contains(&stack.stack)) {
            (stack.state, stack.ended) = (state, Some(clock::now()));
            changed.push(stack.clone());
        }
        if !changed.is_empty() {
            self.server.store.put_stacks(&changed)?;
        }
        Ok(())
    }

    /// One dispatch of these stacks for each environment. With waves, an environment has one at a time.
    fn choose_environments(&self, run: &LoadedRun, keys: &[String]) -> Vec<Dispatch> {
        let mut environments: BTreeMap<String, Vec<&StackStatusRow>> = BTreeMap::new();
        for stack in run.stacks.iter().filter(|stack| stack.state == StackState::Pending && keys.contains(&stack.stack))
        {
            if !run.jobs.contains_key(&stack.stack) {
                environments.entry(stack.environment.clone().unwrap_or_default()).or_default().push(stack);
            }
        }
        let most = self.max_parallel.clamp(1, MOST_JOBS);
        let next = environments.into_iter().flat_map(|(environment, stacks)| {
            let busy = run.stacks.iter().filter(|stack| stack.state == StackState::Applying);
            let busy = busy.filter(|stack| stack.environment.as_deref() == Some(&environment)).count();
            let room = if self.barrier && busy > 0 { 0 } else { most.saturating_sub(busy) };
            let wave = stacks.iter().take(room).map(|stack| i64::from(stack.wave)).min().unwrap_or(0);
            let some: Vec<String> = stacks.into_iter().take(room).map(|stack| stack.stack.clone()).collect();
            self.build_dispatches(run, &some, wave, &environment)
        });
        next.collect()
    }

    /// Dispatches for these stacks, as many as GitHub's limits require.
    fn build_dispatches(&self, run: &LoadedRun, keys: &[String], wave: i64, environment: &str) -> Vec<Dispatch> {
        let revision = run.run.commit.clone().unwrap_or_default();
        let mut found: Vec<Dispatch> = Vec::new();
        let mut size = 0;
        for key in keys {
            let entry = self.build_entry(run, key, &revision, environment);
            let length = serde_json::to_string(&entry).map_or(0, |text| text.len() + 1);
            let is_full = |last: &Dispatch| last.stacks.len() >= MOST_JOBS || size + length > MOST_BYTES;
            if found.last().is_none_or(|last| self.server.backend.abilities().has_job_for_each_stack && is_full(last)) {
                size = 0;
                found.push(Dispatch {
                    id: store::new_id(),
                    repo: self.repo.id,
                    scope: self.scope,
                    run: run.run.id.clone(),
                    mode: run.run.mode.word().to_owned(),
                    wave,
                    environment: environment.to_owned(),
                    revision: revision.clone(),
                    stacks: Vec::new(),
                    state: DispatchState::New,
                    workflow_run: None,
                    url: None,
                    error: None,
                    sent: None,
                    created: clock::now(),
                });
            }
            size += length;
            if let Some(last) = found.last_mut() {
                last.stacks.push(entry);
            }
        }
        found.iter_mut().for_each(|dispatch| dispatch.stacks.order_by(|a, b| a.key.cmp(&b.key)));
        found
    }

    fn build_entry(&self, run: &LoadedRun, key: &str, revision: &str, environment: &str) -> DispatchedStack {
        let known = self.change.stack(key).cloned().unwrap_or_default();
        let is_apply = run.run.mode == StackRunMode::Apply;
        let wave = run.stacks.iter().find(|stack| stack.stack == key).map_or(0, |stack| stack.wave);
        let (path, instance) = stack_key::split_key(key);
        DispatchedStack {
            stack: if known.path.is_empty() { path.to_owned() } else { known.path },
            key: key.to_owned(),
            instance: if known.instance.is_empty() { instance.to_owned() } else { known.instance },
            workspace: known.workspace,
            environment: environment.to_owned(),
            wave,
            tool: known.tool,
            tool_version: known.tool_version,
            plan_output: known.plan_output,
            sha: revision.to_owned(),
            plan_run_id: self.view.find(key).and_then(|view| view.plan_run.clone()).filter(|_| is_apply),
            artifact: is_apply.then(|| stack_key::format_artifact_name(key, Some(revision))),
        }
    }

    /// Marks the stacks of accepted dispatches as started.
    fn start_stacks(&self, run: &mut LoadedRun) -> Result<(), WorkError> {
        let state = if run.run.mode == StackRunMode::Apply { StackState::Applying } else { StackState::Planning };
        let mut changed = Vec::new();
        for stack in run.stacks.iter_mut().filter(|stack| stack.state == StackState::Pending) {
            if run.jobs.contains_key(&stack.stack) {
                (stack.state, stack.started) = (state, stack.started.or(Some(clock::now())));
                changed.push(stack.clone());
            }
        }
        if !changed.is_empty() {
            self.server.store.put_stacks(&changed)?;
        }
        Ok(())
    }

    fn update_state(&self, run: &mut LoadedRun) -> Result<(), WorkError> {
        if !run.is_active() {
            return Ok(());
        }
        let is_apply = run.run.mode == StackRunMode::Apply;
        let has = |states: &[StackState]| run.stacks.iter().any(|stack| states.contains(&stack.state));
        let state = if run.stacks.iter().all(|stack| stack.state.is_settled()) {
            let has_failed = has(&[StackState::Failed, StackState::Blocked, StackState::Unknown]);
            match (has_failed, has(&[StackState::Skipped]), is_apply) {
                (false, true, true) if (self.is_superseded)(run)? => StackRunState::Superseded,
                (true, _, _) | (_, true, _) => StackRunState::Failed,
                (false, false, true) => StackRunState::Applied,
                (false, false, false) => StackRunState::Planned,
            }
        } else if has(&[StackState::Planning, StackState::Applying]) {
            if is_apply { StackRunState::Applying } else { StackRunState::Planning }
        } else {
            run.run.state
        };
        if state != run.run.state {
            self.server.store.advance(&run.run.id, state)?;
            run.run.state = state;
            if state == StackRunState::Applied && self.server.backend.abilities().sees_other_repositories {
                self.server.queue.add_job(
                    self.repo.id,
                    self.scope,
                    &QueueJob::Follow(run.run.id.clone()),
                    clock::now(),
                )?;
            }
        }
        Ok(())
    }
}

/// The stacks that have no job yet.
fn list_waiting(run: &LoadedRun) -> Vec<String> {
    let waiting =
        run.stacks.iter().filter(|stack| stack.state == StackState::Pending && !run.jobs.contains_key(&stack.stack));
    waiting.map(|stack| stack.stack.clone()).collect()
}
