//! The state of each stack of a commit, over all runs that planned or applied it.

use crate::store::dispatches::{self, Dispatch, JobPhase, StackJob};
use crate::store::resolved_change::{ResolvedChange, ResolvedStack};
use crate::store::server_database::ServerDatabase;
use chrono::{DateTime, Utc};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::Problem;
use suil_terraform::store::{
    ChangeCounts, ChangedAddresses, StackOutcome, StackPhase, StackRunMode, StackRunRow, StackRunState,
    StackRunTrigger, StackState, StackStatusRow, Store,
};

/// A run with everything that is known about its stacks.
#[derive(Clone)]
pub struct LoadedRun {
    pub run: StackRunRow,
    pub stacks: Vec<StackStatusRow>,
    pub outcomes: Vec<StackOutcome>,
    pub jobs: BTreeMap<String, StackJob>,
    pub dispatches: Vec<Dispatch>,
}

/// True for an apply that the merge of a pull request has started.
pub fn applies_merge(run: &StackRunRow) -> bool {
    run.mode == StackRunMode::Apply && run.trigger == StackRunTrigger::Push
}

/// True for the runs that make the state of a pull request with this head: its own, and those of its merge commit.
pub fn counts_for_head(run: &StackRunRow, head: &str) -> bool {
    run.commit.as_deref() == Some(head) || run.trigger == StackRunTrigger::Push
}

impl LoadedRun {
    pub fn load(store: &dyn Store, database: &ServerDatabase, run: StackRunRow) -> Result<LoadedRun, Problem> {
        Ok(LoadedRun {
            stacks: store.stacks(&run.id)?,
            outcomes: store.outcomes(&run.id)?,
            jobs: dispatches::list_jobs(database, &run.id)?,
            dispatches: dispatches::list_dispatches(database, &run.id)?,
            run,
        })
    }

    pub fn is_active(&self) -> bool {
        self.run.state.is_active()
    }

    /// True for an apply that the merge of a pull request has started.
    pub fn applies_merge(&self) -> bool {
        applies_merge(&self.run)
    }

    /// The workflow run that worked on a stack, and that has its artifacts.
    pub fn workflow_run(&self, stack: &str) -> Option<i64> {
        let job = self.jobs.get(stack)?;
        let own = self.dispatches.iter().find(|dispatch| Some(&dispatch.id) == job.dispatch.as_ref());
        job.workflow_run.or_else(|| own?.workflow_run)
    }

    /// The address of the log of a stack's job. A job may have sent it, so it is checked.
    pub fn find_log(&self, stack: &str) -> Option<String> {
        let job = self.jobs.get(stack)?;
        let own = self.dispatches.iter().find(|dispatch| Some(&dispatch.id) == job.dispatch.as_ref());
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/:._-?=&#%".contains(c);
        let url = job.url.clone().or_else(|| own?.url.clone());
        url.filter(|url| (url.starts_with("https://") || url.starts_with("http://")) && url.chars().all(is_plain))
    }

    pub fn outcome(&self, stack: &str) -> Option<&StackOutcome> {
        self.outcomes.iter().find(|outcome| outcome.stack == stack)
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum PlanStatus {
    #[default]
    Waiting,
    Planning,
    Planned,
    Failed,
    NoResult,
    /// The state matched the commit, but the stack or one before it has been changed since.
    Outdated(OutdatedBy),
}

/// The apply after which a stack must be planned again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OutdatedBy {
    OtherCommit,
    /// A stack that it depends on was applied after it.
    Dependency,
    /// Its own plan was partial, so the rest is not planned yet.
    PartialApply,
    /// An apply has found that the state is not the one from which the plan was made.
    StateChange,
}

impl OutdatedBy {
    pub fn describe(self) -> &'static str {
        match self {
            OutdatedBy::OtherCommit => "another commit was applied",
            OutdatedBy::Dependency => "a dependency was applied later",
            OutdatedBy::PartialApply => "a partial plan was applied",
            OutdatedBy::StateChange => "the state has changed",
        }
    }
}

impl PlanStatus {
    pub fn outdated_by(&self) -> Option<OutdatedBy> {
        if let PlanStatus::Outdated(cause) = self { Some(*cause) } else { None }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum ApplyStatus {
    #[default]
    None,
    /// Its job waits for a runner.
    Queued,
    Applying,
    /// The environment's reviewers have not answered yet.
    Approval {
        url: Option<String>,
    },
    Applied,
    /// A partial plan was applied, so the state may still differ from the code.
    PartlyApplied,
    Nothing,
    Failed,
    NoResult,
    /// The apply has made a new plan, which differs from the approved one.
    NewPlan,
    /// A reviewer of the environment rejected it.
    Rejected,
    Blocked {
        by: String,
    },
}

impl ApplyStatus {
    pub fn is_done(&self) -> bool {
        matches!(self, ApplyStatus::Applied | ApplyStatus::Nothing)
    }

    pub fn is_running(&self) -> bool {
        matches!(self, ApplyStatus::Queued | ApplyStatus::Applying | ApplyStatus::Approval { .. })
    }

    pub fn has_failed(&self) -> bool {
        matches!(self, ApplyStatus::Failed | ApplyStatus::NoResult | ApplyStatus::Rejected)
    }
}

/// One stack of a commit.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct StackView {
    pub key: String,
    pub wave: u32,
    pub environment: String,
    pub plan_output: String,
    pub reasons: Vec<String>,
    /// False for a stack that the commit does not affect, and that someone asked to plan.
    pub is_affected: bool,
    pub plan: PlanStatus,
    pub counts: ChangeCounts,
    pub addresses: ChangedAddresses,
    /// The number of Terraform's warnings in the plan.
    pub warnings: usize,
    /// True if the plan was made before other stacks had the outputs that it reads.
    pub is_provisional: bool,
    /// True for a layer whose templates wait for other stacks.
    pub awaits_render: bool,
    /// The text of the second plan, if that was applied.
    pub applied_plan: Option<String>,
    /// The reasons why the plan does not cover the whole stack.
    pub partial: Vec<String>,
    /// True if the plan destroys a removed stack.
    pub destroys: bool,
    /// True if a stack before it has changes, and it is not applied yet: an apply plans it again.
    pub follows_change: bool,
    /// When the plan began.
    pub planned: DateTime<Utc>,
    /// The start of the last run that has seen its state.
    pub seen: DateTime<Utc>,
    pub error: Option<String>,
    pub plan_run: Option<String>,
    pub plan_artifact: Option<String>,
    pub apply: ApplyStatus,
    pub apply_error: Option<String>,
    pub apply_run: Option<String>,
    pub job_url: Option<String>,
}

impl StackView {
    /// True if an apply of the plan changes nothing.
    pub fn is_unchanged(&self) -> bool {
        self.plan == PlanStatus::Planned
            && self.counts == ChangeCounts::default()
            && !self.is_provisional
            && self.partial.is_empty()
    }

    /// The changes of the plan in words.
    pub fn describe_changes(&self) -> String {
        if self.awaits_render && self.counts == ChangeCounts::default() {
            return "not planned yet".to_owned();
        }
        format!("{}{}", if self.partial.is_empty() { "" } else { "partial: " }, describe_counts(&self.counts))
    }

    pub fn has_failed(&self) -> bool {
        matches!(self.plan, PlanStatus::Failed | PlanStatus::NoResult) || self.apply.has_failed()
    }

    /// True if it is not applied, and an apply may change it.
    pub fn is_left(&self) -> bool {
        !self.apply.is_done() && (!self.is_unchanged() || self.follows_change)
    }
}

/// The stacks of a commit: the affected ones by wave and key, then others that were planned.
pub struct CommitView {
    pub stacks: Vec<StackView>,
}

impl CommitView {
    /// `runs` are those of the commit, the oldest first. `others` are the applies of other commits.
    pub fn new<'a>(
        change: &ResolvedChange,
        runs: impl IntoIterator<Item = &'a LoadedRun>,
        others: &[LoadedRun],
    ) -> CommitView {
        let stacks = change.stacks.iter().map(|stack| StackView {
            key: stack.key.clone(),
            wave: stack.wave,
            environment: stack.environment.clone(),
            plan_output: stack.plan_output.clone(),
            reasons: stack.reasons.clone(),
            is_affected: true,
            ..StackView::default()
        });
        let mut view = CommitView { stacks: stacks.collect() };
        let runs: Vec<&LoadedRun> = runs.into_iter().collect();
        for run in &runs {
            view.add_run(run);
        }
        for (at, stack) in view.stacks.iter_mut().enumerate() {
            stack.note_other_applies(change.stacks.get(at), others);
        }
        // The stacks are in the order of their waves.
        let mut changing = BTreeSet::new();
        for (stack, known) in view.stacks.iter_mut().zip(&change.stacks) {
            stack.note_later_dependencies(&known.needs, &runs);
            let follows = known.needs.iter().any(|need| changing.contains(need));
            stack.follows_change = follows && !stack.apply.is_done();
            changing
                .extend((follows || stack.plan == PlanStatus::Planned && !stack.is_unchanged()).then_some(&known.key));
        }
        view
    }

    fn add_run(&mut self, run: &LoadedRun) {
        for stack in &run.stacks {
            let at = self.stacks.iter().position(|known| known.key == stack.stack).unwrap_or_else(|| {
                let key = stack.stack.clone();
                let environment = stack.environment.clone().unwrap_or_default();
                self.stacks.push(StackView { key, environment, ..StackView::default() });
                self.stacks.len() - 1
            });
            let Some(known) = self.stacks.get_mut(at) else { continue };
            match run.run.mode {
                StackRunMode::Plan => known.set_plan(run, stack),
                StackRunMode::Apply => known.set_apply(run, stack),
                StackRunMode::Destroy | StackRunMode::Drift => {}
            }
        }
    }

    pub fn affected(&self) -> impl Iterator<Item = &StackView> {
        self.stacks.iter().filter(|stack| stack.is_affected)
    }

    pub fn find(&self, key: &str) -> Option<&StackView> {
        self.stacks.iter().find(|stack| stack.key == key)
    }
}

impl StackView {
    fn set_plan(&mut self, run: &LoadedRun, stack: &StackStatusRow) {
        if run.run.state == StackRunState::Superseded && !stack.state.is_settled() {
            return;
        }
        let job = run.jobs.get(&stack.stack);
        self.plan = match stack.state {
            StackState::Planned | StackState::Noop | StackState::Applied => PlanStatus::Planned,
            StackState::Failed | StackState::Blocked => PlanStatus::Failed,
            StackState::Unknown | StackState::Unconfirmed => PlanStatus::NoResult,
            _ if job.is_some_and(|job| job.phase == JobPhase::Running) => PlanStatus::Planning,
            _ => PlanStatus::Waiting,
        };
        let outcome = run.outcome(&stack.stack).filter(|outcome| outcome.phase == StackPhase::Plan);
        self.show_plan(&run.run.id, outcome);
        self.error = outcome.and_then(|outcome| outcome.error.clone());
        self.job_url = run.find_log(&stack.stack);
        if self.plan == PlanStatus::Planned {
            self.seen = run.run.started;
        }
        // Something else has changed the stack since it was applied, such as another commit.
        if self.apply.is_done() && self.plan == PlanStatus::Planned && !self.is_unchanged()
            || matches!(self.apply, ApplyStatus::NewPlan | ApplyStatus::PartlyApplied)
        {
            (self.apply, self.apply_run) = (ApplyStatus::None, None);
        }
    }

    /// Takes back the result that the state matches the commit, if one of `others` may have changed it or one of its
    /// dependencies since.
    fn note_other_applies(&mut self, known: Option<&ResolvedStack>, others: &[LoadedRun]) {
        if !self.apply.is_done() && !self.is_unchanged() {
            return;
        }
        let keys: Vec<String> =
            known.map_or_else(|| vec![self.key.clone()], |known| known.list_keys().cloned().collect());
        let dependencies = known.map(|known| known.dependencies.as_slice()).unwrap_or_default();
        // A run that also works on this stack shows what the change of a dependency does to it.
        let covers = |run: &LoadedRun| {
            let mut own = run.stacks.iter().filter(|stack| keys.contains(&stack.stack));
            own.any(|stack| !stack.state.is_settled() || matches!(stack.state, StackState::Applied | StackState::Noop))
        };
        if others.iter().any(|run| self.misses_change(run, &keys)) {
            self.mark_outdated(OutdatedBy::OtherCommit);
        } else if others.iter().any(|run| !covers(run) && self.misses_change(run, dependencies)) {
            self.mark_outdated(OutdatedBy::Dependency);
        }
    }

    /// Takes back its apply if a later one of `runs` may have changed the outputs of the stacks `needs`.
    fn note_later_dependencies(&mut self, needs: &[String], runs: &[&LoadedRun]) {
        let later = runs.iter().skip_while(|run| Some(&run.run.id) != self.apply_run.as_ref()).skip(1);
        let mut applies = later.filter(|run| run.run.mode == StackRunMode::Apply);
        if self.apply.is_done() && applies.any(|run| self.misses_change(run, needs)) {
            self.mark_outdated(OutdatedBy::Dependency);
        }
    }

    /// True if the apply `run` may have changed one of the stacks `keys` after the state of this one was seen.
    fn misses_change(&self, run: &LoadedRun, keys: &[String]) -> bool {
        let is_later =
            |stack: &StackStatusRow| keys.contains(&stack.stack) && stack.ended.is_none_or(|end| end > self.seen);
        run.stacks.iter().any(|stack| is_later(stack) && may_have_changed(run, stack))
    }

    fn mark_outdated(&mut self, cause: OutdatedBy) {
        if self.apply.is_done() {
            (self.apply, self.apply_run) = (ApplyStatus::None, None);
        }
        if self.plan == PlanStatus::Planned {
            self.plan = PlanStatus::Outdated(cause);
        }
    }

    fn show_plan(&mut self, run: &str, outcome: Option<&StackOutcome>) {
        self.counts = outcome.map(|outcome| outcome.summary).unwrap_or_default();
        self.addresses = outcome.map(|outcome| outcome.addresses.clone()).unwrap_or_default();
        self.is_provisional = outcome.is_some_and(|outcome| !outcome.unknown.is_empty());
        self.awaits_render = outcome.is_some_and(|outcome| outcome.details.awaits_render);
        self.warnings = outcome.and_then(|outcome| outcome.details.warnings).unwrap_or_default();
        self.applied_plan = None;
        self.partial = outcome.map(|outcome| outcome.details.partial.clone()).unwrap_or_default();
        self.destroys = outcome.is_some_and(|outcome| outcome.details.options.destroy);
        self.planned = outcome.map(|outcome| outcome.started).unwrap_or_default();
        self.plan_artifact = outcome.and_then(|outcome| outcome.file.clone());
        self.plan_run = Some(run.to_owned());
    }

    fn set_apply(&mut self, run: &LoadedRun, stack: &StackStatusRow) {
        let phase = run.jobs.get(&stack.stack).map(|job| job.phase);
        let url = run.find_log(&stack.stack);
        if stack.state == StackState::Applied {
            self.seen = run.run.started;
        }
        self.apply = match stack.state {
            StackState::Applied => ApplyStatus::Applied,
            StackState::Noop => ApplyStatus::Nothing,
            // The result is unknown if GitHub has reported the end of the job before the rejection.
            StackState::Failed | StackState::Unknown if phase == Some(JobPhase::Rejected) => ApplyStatus::Rejected,
            StackState::Failed => ApplyStatus::Failed,
            StackState::Unknown | StackState::Unconfirmed => ApplyStatus::NoResult,
            StackState::Blocked => ApplyStatus::Blocked { by: stack.blocked_by.clone().unwrap_or_default() },
            StackState::Skipped => ApplyStatus::None,
            _ if phase == Some(JobPhase::Waiting) => ApplyStatus::Approval { url: url.clone() },
            StackState::Applying if phase == Some(JobPhase::Queued) => ApplyStatus::Queued,
            StackState::Applying => ApplyStatus::Applying,
            _ => ApplyStatus::None,
        };
        // The next apply of the user approves this plan.
        if let Some(new) = run.outcome(&stack.stack).filter(|outcome| outcome.phase == StackPhase::Plan) {
            self.apply = ApplyStatus::NewPlan;
            self.show_plan(&run.run.id, Some(new));
        }
        let outcome = run.outcome(&stack.stack).filter(|outcome| outcome.phase == StackPhase::Apply);
        self.apply_error = outcome.and_then(|outcome| outcome.error.clone());
        if outcome.is_some_and(|outcome| outcome.details.is_stale) {
            self.apply = ApplyStatus::None;
            self.apply_error = None;
            self.plan = PlanStatus::Outdated(OutdatedBy::StateChange);
        }

        // An apply that has planned the stack again has a result of its own.
        if let Some(second) = outcome.filter(|outcome| self.apply.is_done() && outcome.details.applied_plan.is_some()) {
            self.awaits_render = false;
            // An empty plan after a failed attempt does not show what that attempt has changed.
            if second.summary != ChangeCounts::default() {
                self.counts = second.summary;
                self.addresses.clone_from(&second.addresses);
                self.applied_plan.clone_from(&second.details.applied_plan);
            }
        }
        let partial = outcome.map_or(&self.partial, |outcome| &outcome.details.partial).clone();
        if self.apply.is_done() && !partial.is_empty() {
            (self.apply, self.plan) = (ApplyStatus::PartlyApplied, PlanStatus::Outdated(OutdatedBy::PartialApply));
            self.partial = partial;
        }
        self.apply_run = Some(run.run.id.clone());
        self.job_url = url.or(self.job_url.take());
    }
}

/// True if the job of a stack in an apply has begun, or may begin at any moment, and is not known to have changed nothing.
fn may_have_changed(run: &LoadedRun, stack: &StackStatusRow) -> bool {
    let never_began =
        run.jobs.get(&stack.stack).is_some_and(|job| matches!(job.phase, JobPhase::Rejected | JobPhase::Withdrawn));
    let is_empty = |outcome: &StackOutcome| outcome.summary == ChangeCounts::default();
    match stack.state {
        _ if run.outcome(&stack.stack).is_some_and(|outcome| outcome.details.is_stale) => false,
        StackState::Applied => !run.outcome(&stack.stack).is_some_and(is_empty),
        StackState::Applying | StackState::Failed | StackState::Unknown => !never_began,
        _ => false,
    }
}

/// The stacks that the applies among `runs` have changed, may have changed, or may still change.
pub fn list_applied(runs: &[LoadedRun]) -> BTreeSet<String> {
    let applies = runs.iter().filter(|run| run.run.mode == StackRunMode::Apply);
    let stacks = applies.flat_map(|run| run.stacks.iter().filter(|stack| may_have_changed(run, stack)));
    stacks.map(|stack| stack.stack.clone()).collect()
}

/// The changes of a plan in words: `1 to add, 2 to change`, or `no changes`.
pub fn describe_counts(counts: &ChangeCounts) -> String {
    let parts = [
        (counts.adds, "to add"),
        (counts.changes, "to change"),
        (counts.replaces, "to replace"),
        (counts.destroys, "to destroy"),
        (counts.imports, "to import"),
        (counts.moves, "to move"),
        (counts.forgets, "to forget"),
        (counts.invokes, "to invoke"),
        (counts.defers, "deferred"),
        (counts.others, if counts.others == 1 { "other change" } else { "other changes" }),
        (counts.output_changes, if counts.output_changes == 1 { "output to change" } else { "outputs to change" }),
    ];
    let parts: Vec<String> =
        parts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{count} {word}")).collect();
    if parts.is_empty() { "no changes".to_owned() } else { parts.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_are_named_in_a_fixed_order_without_zeros() {
        let counts = ChangeCounts { adds: 1, changes: 2, destroys: 1, replaces: 1, ..ChangeCounts::default() };
        assert_eq!(describe_counts(&counts), "1 to add, 2 to change, 1 to replace, 1 to destroy");
        assert_eq!(describe_counts(&ChangeCounts::default()), "no changes");
        assert_eq!(
            describe_counts(&ChangeCounts { output_changes: 1, ..ChangeCounts::default() }),
            "1 output to change"
        );
    }
}
