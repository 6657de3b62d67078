//! The work on a pull request: plans its newest commit, and moves its runs on.

use super::publish;
use super::run_progress::{NextStep, RunContext};
use crate::api::repository::Repository;
use crate::api::repository_api::PullRequest;
use crate::api::server_settings::to_delta;
use crate::api::work_error::WorkError;
use crate::pull::markdown::code_span;
use crate::pull::open_environments::describe_open_environments;
use crate::pull::pull_view::{CommitView, LoadedRun, counts_for_head};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::branch_ref;
use crate::store::dispatches::{self, Dispatch, DispatchState, JobPhase};
use crate::store::github_server::{GithubServer, RunRequest};
use crate::store::pull_rows::{self, ChangeRow, PullRow, PullState};
use crate::store::queue_job::{QueueJob, WorkScope};
use crate::store::resolved_change::{ResolvedChange, ResolvedStack};
use chrono::DateTime;
use std::collections::BTreeSet;
use suil_base::core::{OrderBy, clock};
use suil_base::git::BareClone;
use suil_terraform::store::{
    StackRunFilter, StackRunMode, StackRunRow, StackRunState, StackRunTrigger, StackState, StackStatusRow,
    StoreLockAttempt,
};

/// The workflow file with which GitHub itself starts the plans of a pull request.
const PLAN_WORKFLOW: &str = "stackorder-plan.yml";

/// The work on one pull request.
pub struct PullWork<'a> {
    pub server: &'a GithubServer,
    pub repo: &'a Repository,
    pub number: i64,
}

/// A pull request with its clone and the stacks that it affects.
pub struct OpenPull {
    pub pull: PullRequest,
    pub clone: BareClone,
    pub change: ResolvedChange,
}

/// A pull request as GitHub has just described it.
pub struct SeenPull {
    pub pull: PullRequest,
    pub state: PullState,
    /// `None` unless it is open.
    pub open: Option<OpenPull>,
}

impl PullWork<'_> {
    /// Asks GitHub about the pull request, and does what its state requires.
    ///
    /// # Errors
    /// GitHub, git or the store failed. The next call continues where this one ended.
    pub fn look(&self, who: &str) -> Result<SeenPull, WorkError> {
        let pull = self.server.api(self.repo).pull(self.number)?;
        let known = pull_rows::find_pull(&self.server.database, self.repo.id, self.number)?;
        if let Some(old) = known.as_ref().filter(|old| old.head != pull.head.sha && old.state == PullState::Open) {
            self.supersede_runs(&old.head)?;
            let short = pull.head.sha.get(..7).unwrap_or_default();
            publish::close_checks(self.server, self.repo, &old.head, &format!("superseded by {short}"))?;
        }
        let state = PullState::from_pull(&pull);
        let was_open = known.as_ref().is_none_or(|known| matches!(known.state, PullState::Open | PullState::Fork));
        let mut open = None;
        match state {
            PullState::Open => open = Some(self.ensure_planned(&pull, who)?),
            PullState::Fork => super::fork_checks::write_fork_checks(self.server, self.repo, &pull)?,
            PullState::Merged => self.clean_up_merged(&pull, was_open)?,
            PullState::Closed => self.clean_up_closed(&pull, was_open)?,
        }
        self.put_row(&pull, state)?;
        self.progress()?;
        Ok(SeenPull { pull, state, open })
    }

    /// Stores the state of the pull request, and keeps what belongs to its comment.
    fn put_row(&self, pull: &PullRequest, state: PullState) -> Result<(), WorkError> {
        let known = pull_rows::find_pull(&self.server.database, self.repo.id, self.number)?;
        let known = known.unwrap_or(PullRow {
            repo: self.repo.id,
            number: self.number,
            head: String::new(),
            state,
            author: String::new(),
            comment: None,
            comment_digest: None,
            written: DateTime::UNIX_EPOCH,
            notes: Vec::new(),
        });
        let row = PullRow { head: pull.head.sha.clone(), state, author: pull.author().to_owned(), ..known };
        Ok(pull_rows::put_pull(&self.server.database, &row)?)
    }

    /// Fetches the commits of a pull request of this repository.
    fn fetch(&self, pull: &PullRequest) -> Result<BareClone, WorkError> {
        self.server.fetch_clone(self.repo, Some(&pull.base.branch), Some(self.number))
    }

    /// Resolves the head and plans it, unless that was done before.
    pub fn ensure_planned(&self, pull: &PullRequest, who: &str) -> Result<OpenPull, WorkError> {
        let (database, id, head) = (&self.server.database, (self.repo.id, self.number), pull.head.sha.as_str());
        let clone = self.fetch(pull)?;
        let resolver = ChangeResolver { clones: &self.server.clones, clone: &clone, repo: self.repo };
        let applied = resolver.list_applied_at(head, &self.load_runs(None)?)?;
        let known = match pull_rows::choose_change(database, id, head, &pull.base.branch)? {
            true => pull_rows::find_change(database, id.0, id.1, head)?.map(|row| row.change),
            false => None,
        };
        // The commit may have been the head before.
        let known =
            known.filter(|known| applied.iter().all(|key| known.applied.contains(key) || known.stack(key).is_some()));
        let mut change = match &known {
            Some(known) => known.clone(),
            None => resolver.resolve(head, &branch_ref(&pull.base.branch), &applied)?,
        };
        resolver.read_rules(&mut change, &pull.base.branch)?;
        if known.is_none() && !change.stacks.is_empty() && !change.is_only_planned {
            let policy = &resolver.default_graph()?.policy;
            change.notes.extend(describe_open_environments(self.server, self.repo, policy, &change)?);
        }
        if known.as_ref() != Some(&change) {
            pull_rows::put_change(database, id, head, &pull.base.branch, &change)?;
        }
        let row = pull_rows::find_change(database, id.0, id.1, head)?;
        let row = row.unwrap_or(ChangeRow { change, run: None, at: clock::now() });
        let is_known = match &row.run {
            Some(run) => self.server.store.run(run)?.is_some(),
            None => false,
        };
        if !is_known && !row.change.stacks.is_empty() && self.server.backend.starts_plans() {
            let request = RunRequest {
                mode: StackRunMode::Plan,
                trigger: StackRunTrigger::PullRequest,
                scope: WorkScope::Pull(self.number),
                commit: head,
                who,
                reason: format!("pull request #{}", self.number),
            };
            let mut run = self.server.create_run(self.repo, request);
            // The id is stored first, so that a killed server does not plan the commit twice.
            run.id = row.run.clone().unwrap_or(run.id);
            pull_rows::set_change_run(database, id, head, &pull.base.branch, &run.id)?;
            let keys: Vec<&str> = row.change.stacks.iter().map(|stack| stack.key.as_str()).collect();
            self.server.store.begin(&run, &build_stack_rows(&run.id, &row.change, &keys))?;
        }
        Ok(OpenPull { pull: pull.clone(), clone, change: row.change })
    }

    /// The rows of the runs of this pull request, the oldest first.
    fn list_runs(&self) -> Result<Vec<StackRunRow>, WorkError> {
        let filter = StackRunFilter {
            repo: Some(self.repo.name.clone()),
            change: Some(WorkScope::Pull(self.number).to_change_name()),
            ..StackRunFilter::default()
        };
        let mut runs = self.server.store.runs(&filter)?;
        runs.reverse();
        Ok(runs)
    }

    /// The runs of this pull request with their stacks, for one commit or for all; the oldest first.
    pub fn load_runs(&self, commit: Option<&str>) -> Result<Vec<LoadedRun>, WorkError> {
        let runs = self.list_runs()?.into_iter();
        let runs = runs.filter(|run| commit.is_none_or(|commit| run.commit.as_deref() == Some(commit)));
        let load = |run| LoadedRun::load(&*self.server.store, &self.server.database, run);
        Ok(runs.map(load).collect::<Result<_, _>>()?)
    }

    /// The state of the stacks of the commit `head`. `runs` may also be those of other commits.
    pub fn view_commit(
        &self,
        change: &ResolvedChange,
        head: &str,
        runs: &[LoadedRun],
    ) -> Result<CommitView, WorkError> {
        let own: Vec<&LoadedRun> = runs.iter().filter(|run| counts_for_head(&run.run, head)).collect();
        let Some(first) = own.first() else { return Ok(CommitView::new(change, own, &[])) };
        let filter = StackRunFilter {
            repo: Some(self.repo.name.clone()),
            mode: Some(StackRunMode::Apply),
            ..StackRunFilter::default()
        };
        let others = self.server.store.runs(&filter)?.into_iter().filter(|run| {
            run.ended.is_none_or(|end| end > first.run.started) && !own.iter().any(|known| known.run.id == run.id)
        });
        let others =
            others.map(|run| self.add_former_rows(LoadedRun::load(&*self.server.store, &self.server.database, run)?));
        let others = others.collect::<Result<Vec<_>, _>>()?;
        Ok(CommitView::new(change, own, &others))
    }

    /// Repeats the row of each moved stack under its former key, by which other pull requests know it.
    fn add_former_rows(&self, mut run: LoadedRun) -> Result<LoadedRun, WorkError> {
        let Some((number, commit)) = run.run.pull_request().zip(run.run.commit.as_ref()) else { return Ok(run) };
        let Some(row) = pull_rows::find_change(&self.server.database, self.repo.id, number, commit)? else {
            return Ok(run);
        };
        let former = run.stacks.iter().filter_map(|stack| {
            Some(StackStatusRow { stack: row.change.stack(&stack.stack)?.former_key.clone()?, ..stack.clone() })
        });
        let former: Vec<StackStatusRow> = former.collect();
        run.stacks.extend(former);
        Ok(run)
    }

    /// Withdraws the jobs of an apply that have not begun. A workflow run with no other job is cancelled at GitHub.
    pub fn withdraw_jobs(&self, run: &str) -> Result<(), WorkError> {
        // Without a server, another job does the whole apply.
        if !self.server.backend.abilities().has_job_for_each_stack {
            return Ok(());
        }
        dispatches::withdraw_waiting_jobs(&self.server.database, run)?;
        let jobs = dispatches::list_jobs(&self.server.database, run)?;
        let has_begun = |key: &String| jobs.get(key).is_some_and(|job| job.phase == JobPhase::Running);
        let mut idle = dispatches::list_dispatches(&self.server.database, run)?;
        idle.retain(|dispatch| !dispatch.stacks.iter().any(|stack| has_begun(&stack.key)));
        self.cancel_dispatches(idle)
    }

    /// Ends the plans of an older commit, and what its applies have not begun.
    pub(super) fn supersede_runs(&self, head: &str) -> Result<(), WorkError> {
        for run in self.list_runs()? {
            if run.mode == StackRunMode::Apply && run.commit.as_deref() == Some(head) && run.state.is_active() {
                self.withdraw_jobs(&run.id)?;
            }
            let is_open =
                matches!(run.state, StackRunState::Pending | StackRunState::Planning | StackRunState::Planned);
            if run.mode == StackRunMode::Plan && run.commit.as_deref() == Some(head) && is_open {
                self.server.store.advance(&run.id, StackRunState::Superseded)?;
                self.cancel_workflows(&run.id)?;
            }
        }
        Ok(pull_rows::forget_change_runs(&self.server.database, (self.repo.id, self.number), head)?)
    }

    /// Cancels the workflow runs of a run at GitHub.
    pub fn cancel_workflows(&self, run: &str) -> Result<(), WorkError> {
        self.cancel_dispatches(dispatches::list_dispatches(&self.server.database, run)?)
    }

    fn cancel_dispatches(&self, some: Vec<Dispatch>) -> Result<(), WorkError> {
        for dispatch in some {
            if matches!(dispatch.state, DispatchState::New | DispatchState::Sending) {
                dispatches::end_dispatch(&self.server.database, &dispatch.id)?;
            }
            let Some(workflow) = dispatch.workflow_run.filter(|_| dispatch.state == DispatchState::Sent) else {
                continue;
            };
            match self.server.api(self.repo).cancel_workflow(workflow) {
                // It has ended already.
                Ok(()) | Err(crate::api::api_client::GithubError::Refused { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    pub(super) fn is_applying(&self) -> Result<bool, WorkError> {
        Ok(self.list_runs()?.iter().any(|run| run.mode == StackRunMode::Apply && run.state.is_active()))
    }

    /// Releases the locks of this pull request: those of `stacks`, or all. Returns their stacks.
    pub fn release_locks(
        &self,
        stacks: Option<&BTreeSet<String>>,
        who: &str,
        reason: &str,
    ) -> Result<Vec<String>, WorkError> {
        let mut released = Vec::new();
        for run in self.list_runs()?.iter().filter(|run| run.mode == StackRunMode::Apply) {
            let some: Option<Vec<String>> = stacks.map(|stacks| stacks.iter().cloned().collect());
            released.extend(self.server.store.release(&run.id, some.as_deref(), who, reason)?);
        }
        released.sort();
        released.dedup();
        self.server.backend.release_locks(self.server, self.repo, &released)?;
        Ok(released)
    }

    /// Moves all runs of the pull request on, and updates its checks and its comment.
    pub fn progress(&self) -> Result<(), WorkError> {
        let Some(row) = pull_rows::find_pull(&self.server.database, self.repo.id, self.number)? else { return Ok(()) };
        let change = pull_rows::find_change(&self.server.database, row.repo, row.number, &row.head)?;
        let Some(ChangeRow { change, at, .. }) = change else { return Ok(()) };
        if change == ResolvedChange::unresolved() {
            return if row.state == PullState::Open { self.look(&row.author).map(drop) } else { Ok(()) };
        }
        let reported = dispatches::list_reported_runs(&self.server.database)?;
        let mut runs = Vec::new();
        for run in self.list_runs()? {
            if run.state.is_active() || counts_for_head(&run, &row.head) || reported.contains(&run.id) {
                runs.push(LoadedRun::load(&*self.server.store, &self.server.database, run)?);
            }
        }
        let is_applying = |run: &LoadedRun| run.run.mode == StackRunMode::Apply && run.is_active();
        let (max_parallel, barrier) = if runs.iter().any(is_applying) { self.read_pace()? } else { (1, true) };
        // An apply uses the plans that its rules have checked, and no later ones.
        let view_before = |at: usize| match runs.get(at) {
            Some(run) if is_applying(run) => {
                CommitView::new(&change, runs.iter().take(at).filter(|run| counts_for_head(&run.run, &row.head)), &[])
            }
            _ => CommitView { stacks: Vec::new() },
        };
        let views: Vec<CommitView> = (0..runs.len()).map(view_before).collect();
        for (run, view) in runs.iter_mut().zip(&views) {
            let context = RunContext {
                server: self.server,
                repo: self.repo,
                scope: WorkScope::Pull(self.number),
                change: &change,
                view,
                max_parallel,
                barrier,
                choose_step: &|run| self.choose_step(run, &row, (&change, at)),
                is_superseded: &|run| {
                    Ok(!counts_for_head(&run.run, &self.server.api(self.repo).pull(self.number)?.head.sha))
                },
            };
            let before: Vec<StackState> = run.stacks.iter().map(|stack| stack.state).collect();
            context.advance(run)?;
            if run.run.mode == StackRunMode::Apply && !run.stacks.iter().map(|stack| stack.state).eq(before) {
                self.update_other_pulls(run, &change)?;
            }
        }
        if row.state == PullState::Merged && !runs.iter().any(is_applying) {
            let locks = self.server.store.locks()?;
            let mut failed = runs.iter().filter(|run| {
                run.applies_merge()
                    && (run.run.state == StackRunState::Failed
                        || run.outcomes.iter().any(|outcome| outcome.details.is_partial()))
            });
            // It holds its locks until the next step, so this happens once.
            if let Some(run) = failed.find(|run| locks.iter().any(|lock| lock.run == run.run.id)) {
                super::merge_apply::report_failure(self, run)?;
            }
            self.release_locks(None, "github", "the apply of the merged pull request has ended")?;
        }
        let view = &self.view_commit(&change, &row.head, &runs)?;
        publish::Publication { server: self.server, repo: self.repo, pull: &row, change: &change, runs: &runs, view }
            .write()
    }

    /// Requests new checks for the other open pull requests with stacks of this apply, or with stacks that depend on them.
    fn update_other_pulls(&self, run: &LoadedRun, change: &ResolvedChange) -> Result<(), WorkError> {
        let keys = change.add_former_keys(&run.stacks.iter().map(|stack| stack.stack.clone()).collect::<Vec<_>>());
        let is_touched =
            |stack: &ResolvedStack| stack.list_keys().chain(&stack.dependencies).any(|key| keys.contains(key));
        let pulls = pull_rows::list_pulls(&self.server.database, self.repo.id)?.into_iter();
        for pull in pulls.filter(|pull| pull.state == PullState::Open && pull.number != self.number) {
            let row = pull_rows::find_change(&self.server.database, self.repo.id, pull.number, &pull.head)?;
            if row.is_some_and(|row| row.change.stacks.iter().any(is_touched)) {
                self.server.request_job(self.repo.id, pull.number, &QueueJob::Progress)?;
            }
        }
        Ok(())
    }

    /// `apply.max_parallel` and `apply.barrier` of the default branch.
    fn read_pace(&self) -> Result<(usize, bool), WorkError> {
        let clone = self.server.open_clone(self.repo)?;
        let graph = ChangeResolver { clones: &self.server.clones, clone: &clone, repo: self.repo }.default_graph();
        Ok(graph.map_or((1, true), |graph| (graph.policy.max_parallel, graph.policy.barrier)))
    }

    /// Decides whether new jobs of this run may begin.
    fn choose_step(
        &self,
        run: &LoadedRun,
        row: &PullRow,
        (change, resolved): (&ResolvedChange, DateTime<chrono::Utc>),
    ) -> Result<NextStep, WorkError> {
        if run.run.mode == StackRunMode::Plan {
            let is_first = run.run.trigger == StackRunTrigger::PullRequest;
            let waits = is_first
                && self.server.backend.abilities().has_job_for_each_stack
                && (self.is_planned_by_github(row, resolved)? || self.has_new_foreign_jobs(run)?);
            return Ok(if waits { NextStep::Wait } else { NextStep::Begin });
        }
        let is_merge = run.applies_merge();
        let pull = self.server.api(self.repo).pull(self.number)?;
        let keys: Vec<String> = run.stacks.iter().map(|stack| stack.stack.clone()).collect();
        if is_merge {
            // While it has no locks, the apply of a later merge can come first.
            if run.dispatches.is_empty() && self.list_overtaken(&pull, change)?.iter().any(|key| keys.contains(key)) {
                return Ok(NextStep::Stop);
            }
        } else if !(pull.merged || pull.is_open()) || Some(&pull.head.sha) != run.run.commit.as_ref() {
            return Ok(NextStep::Stop);
        }
        let keys = change.add_former_keys(&keys);
        match self.server.backend.take_locks(self.server, self.repo, &run.run, &keys)? {
            StoreLockAttempt::Taken { .. } => Ok(NextStep::Begin),
            StoreLockAttempt::Held(_) if !is_merge => Ok(NextStep::Stop),
            // The apply of a merge waits until other runs have released the locks of its stacks.
            StoreLockAttempt::Held(_) => {
                let due = clock::now() + to_delta(self.server.settings.times.reconcile);
                self.server.request_progress(self.repo.id, WorkScope::Pull(self.number), due)?;
                Ok(NextStep::Wait)
            }
        }
    }

    /// The stacks of a merged pull request that its base branch has changed since.
    pub fn list_overtaken(&self, pull: &PullRequest, change: &ResolvedChange) -> Result<Vec<String>, WorkError> {
        let clone = self.server.fetch_clone(self.repo, Some(&pull.base.branch), None)?;
        ChangeResolver { clones: &self.server.clones, clone: &clone, repo: self.repo }
            .find_outdated_stacks(pull, change)
    }

    /// True if a workflow of GitHub has taken stacks since the run was loaded. Its call has requested the next step.
    fn has_new_foreign_jobs(&self, run: &LoadedRun) -> Result<bool, WorkError> {
        let jobs = dispatches::list_jobs(&self.server.database, &run.run.id)?;
        Ok(jobs.values().any(|job| job.dispatch.is_none() && !run.jobs.contains_key(&job.stack)))
    }

    /// True if the default branch has a workflow that plans pull requests, and its job may still call.
    fn is_planned_by_github(&self, row: &PullRow, resolved: DateTime<chrono::Utc>) -> Result<bool, WorkError> {
        let clone = self.server.open_clone(self.repo)?;
        let branch = clone.commit(&branch_ref(&self.repo.branch))?;
        if clone.read_file(&branch, &format!(".github/workflows/{PLAN_WORKFLOW}"))?.is_none() {
            return Ok(false);
        }
        let (now, resend) = (clock::now(), to_delta(self.server.settings.times.resend));
        let due = resolved + resend;
        if now < due {
            self.server.request_progress(self.repo.id, WorkScope::Pull(self.number), due)?;
            return Ok(true);
        }
        let runs = self.server.api(self.repo).workflow_runs(PLAN_WORKFLOW, "pull_request")?;
        let is_running = runs.iter().any(|run| run.head_sha == row.head && run.status != "completed");
        if is_running {
            self.server.request_progress(self.repo.id, WorkScope::Pull(self.number), now + resend)?;
        }
        Ok(is_running)
    }

    /// Updates the notes about the base branch, for the comment.
    pub fn note_base_changes(&self) -> Result<(), WorkError> {
        let Some(mut row) = pull_rows::find_pull(&self.server.database, self.repo.id, self.number)? else {
            return Ok(());
        };
        if row.state != PullState::Open {
            return Ok(());
        }
        let pull = self.server.api(self.repo).pull(self.number)?;
        let open = self.ensure_planned(&pull, pull.author())?;
        let resolver = ChangeResolver { clones: &self.server.clones, clone: &open.clone, repo: self.repo };
        let outdated = resolver.find_outdated_stacks(&pull, &open.change)?;
        let branch = code_span(&pull.base.branch);
        let notes = outdated.iter().map(|key| format!("{branch} has newer changes of {}", code_span(key))).collect();
        if row.notes != notes {
            row.notes = notes;
            pull_rows::put_pull(&self.server.database, &row)?;
            self.server.request_progress(self.repo.id, WorkScope::Pull(self.number), clock::now())?;
        }
        Ok(())
    }

    /// Requests a comment with this text. It is written even if the present work fails afterwards.
    pub fn request_reply(&self, text: String) -> Result<(), WorkError> {
        Ok(self.server.request_job(self.repo.id, self.number, &QueueJob::Reply(text))?)
    }
}

/// The rows of a new run for some stacks. Waves without any of them are left out.
pub fn build_stack_rows(run: &str, change: &ResolvedChange, keys: &[&str]) -> Vec<StackStatusRow> {
    let wave_of = |key: &str| change.stack(key).map_or(0, |stack| stack.wave);
    let waves: BTreeSet<u32> = keys.iter().map(|key| wave_of(key)).collect();
    let row = |key: &&str| {
        let known = change.stack(key);
        let wave = waves.iter().position(|wave| *wave == wave_of(key)).unwrap_or(0);
        StackStatusRow {
            run: run.to_owned(),
            stack: (*key).to_owned(),
            wave: u32::try_from(wave).unwrap_or(0),
            reasons: known.map_or_else(|| vec!["requested".to_owned()], |stack| stack.reasons.clone()),
            via: known.map(|stack| stack.via.clone()).unwrap_or_default(),
            environment: known.map(|stack| stack.environment.clone()),
            state: StackState::Pending,
            blocked_by: None,
            started: None,
            ended: None,
        }
    };
    let mut rows: Vec<StackStatusRow> = keys.iter().map(row).collect();
    rows.order_by(|a, b| (a.wave, &a.stack).cmp(&(b.wave, &b.stack)));
    rows
}
