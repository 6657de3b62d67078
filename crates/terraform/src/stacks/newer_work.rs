//! Finds out whether an apply from this checkout would take back work that the checkout lacks.
//!
//! The work of the main branch is protected, also while it waits to be committed or pushed. The work of another branch is not, since
//! that branch may be abandoned. It may also be merged by now, so suil fetches the main branch before it replaces such work.

use super::stack_inputs::{InputReader, StackInputs};
use super::state_identity::scan_commit;
use super::tree_checkout::TreeCheckout;
use super::{PlanSummary, StackEnvironment, TerraformStack};
use crate::graph::{self, AffectedQuery, AffectedReason, Graph, ROOT_FILE, stack_key};
use crate::store::{AppliedInputs, ApplyEnd, LastApply, Store};
use parking_lot::Mutex;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, clock, problem::ProblemKind};
use suil_base::git::{GitRepository, MainBranch, WorkPresence};

/// A question may wait for a long time, so an older answer of `origin` is not used again.
const FETCH_VALIDITY: Duration = Duration::from_secs(30);
/// The number of applies that a shallow clone looks at.
const RECENT_APPLIES: u32 = 50;

/// The main branch as the last fetch has found it.
#[derive(Clone, Default)]
pub struct FetchedMain(Arc<Mutex<Option<LastFetch>>>);

struct LastFetch {
    time: Instant,
    main: Option<MainBranch>,
}

impl FetchedMain {
    fn get(&self, git: &GitRepository) -> Option<MainBranch> {
        let mut last = self.0.lock();
        last.take_if(|fetch| fetch.time.elapsed() > FETCH_VALIDITY);

        let fetch = || {
            git.complete_history();
            let main = git.fetch_main_branch();
            LastFetch { time: clock::instant(), main }
        };
        last.get_or_insert_with(fetch).main.clone()
    }
}

pub(super) enum NewerWork {
    None,
    /// The plan replaces the work of another branch. The problem is a warning.
    Unmerged(Problem),
    /// The plan needs the user's consent. The problem is the refusal.
    Protected(Problem),
}

pub(super) struct NewerWorkFinder<'a> {
    reader: &'a InputReader<'a>,
    graph: &'a Graph,
    store: &'a dyn Store,
    main_changes: OnceCell<Option<MainChanges>>,
}

/// What the main branch has beyond this checkout.
pub(super) struct MainChanges {
    pub main: MainBranch,
    /// The keys of the stacks whose inputs it has changed.
    pub stacks: BTreeSet<String>,
    /// True if it has changed any file.
    pub has_files: bool,
}

/// A stack with its plan.
#[derive(Clone, Copy)]
pub(super) struct PlannedStack<'a> {
    pub stack: &'a TerraformStack,
    pub inputs: &'a StackInputs,
    pub last_apply: Option<&'a LastApply>,
    /// `None` if it cannot be planned yet.
    pub summary: Option<&'a PlanSummary>,
}

impl<'a> NewerWorkFinder<'a> {
    pub fn new(reader: &'a InputReader<'a>, graph: &'a Graph, store: &'a dyn Store) -> NewerWorkFinder<'a> {
        NewerWorkFinder { reader, graph, store, main_changes: OnceCell::new() }
    }

    pub fn find(&self, planned: PlannedStack<'_>) -> Result<NewerWork, Problem> {
        // A pull request has its own rule for this.
        let Some(checkout) = self.reader.checkout.as_ref().filter(|_| self.reader.environment.job.is_none()) else {
            return Ok(NewerWork::None);
        };
        let last_apply = planned.last_apply.filter(|last| last.end != ApplyEnd::Destroyed);
        let applied = last_apply.and_then(|last| Some((last, last.inputs.as_ref()?)));
        let doubted = applied.filter(|(_, applied)| !self.builds_on(checkout, planned, applied));

        // A store of one machine does not know what colleagues have applied.
        let is_store_enough = applied.is_some() && self.store.is_shared()?;
        let is_empty = planned.summary.is_some_and(PlanSummary::is_empty);
        if doubted.is_none() && (is_store_enough || is_empty || !self.graph.policy.require_current) {
            return Ok(NewerWork::None);
        }

        let read_changes = || read_main_changes(self.reader.environment, self.graph, checkout);
        let changes = self.main_changes.get_or_init(read_changes).as_ref();
        if changes.is_some_and(|changes| changes.stacks.contains(planned.stack.key())) {
            let problem = Problem::new(format!("this checkout is outdated, and {}", describe_harm(planned, "would")));
            let problem = problem.note("the main branch has changes of this stack that the checkout lacks");
            return Ok(protect(problem, doubted.map(|(last, _)| last), "pull or merge the main branch"));
        }

        match doubted {
            Some((last, applied)) => {
                self.judge_last_apply(checkout, planned, last, applied, changes.map(|one| &one.main))
            }
            None => Ok(NewerWork::None),
        }
    }

    /// True if the checkout has the applied work for certain.
    fn builds_on(&self, checkout: &TreeCheckout, planned: PlannedStack<'_>, applied: &AppliedInputs) -> bool {
        let PlannedStack { stack, inputs, .. } = planned;
        let Some(state) = applied.checkout.as_ref().filter(|_| applied.digest != inputs.digest()) else { return true };
        let was_applied =
            |commit: &str| self.reader.digest_in_commit(stack, inputs, commit).as_ref() == Some(&applied.digest);

        let has_uncommitted_work = state.uncommitted.is_empty() || applied.clone == checkout.clone_id;
        has_uncommitted_work && checkout.git.descends_from(&checkout.head, state)
            || was_applied(&checkout.head)
            || checkout.fork_point().is_some_and(was_applied)
    }

    /// The main branch has no changes of the stack that the checkout lacks, as far as `main` shows.
    fn judge_last_apply(
        &self,
        checkout: &TreeCheckout,
        planned: PlannedStack<'_>,
        last: &LastApply,
        applied: &AppliedInputs,
        main: Option<&MainBranch>,
    ) -> Result<NewerWork, Problem> {
        let (Some(state), Some(own_state)) = (&applied.checkout, checkout.state()) else { return Ok(NewerWork::None) };
        let has_uncommitted_work = !state.uncommitted.is_empty() && applied.clone != checkout.clone_id;
        let is_merged = main.is_some_and(|main| checkout.git.descends_from(&main.commit, state));
        if is_merged && !has_uncommitted_work {
            return Ok(NewerWork::None);
        }

        let (cause, verb, remedy) = match checkout.git.find_work_of(state, own_state, has_uncommitted_work) {
            WorkPresence::Present | WorkPresence::Unknown(_) => return Ok(NewerWork::None),
            WorkPresence::BeyondHistory if !self.changes_unknown_work(checkout, planned)? => {
                return Ok(NewerWork::None);
            }
            WorkPresence::BeyondHistory => (
                "this shallow clone cannot fetch its history",
                "may",
                "fetch it with `git fetch --unshallow`, or clone in full",
            ),
            _ if applied.is_on_main_branch => (
                "the main branch has work that was never pushed",
                "would",
                "pull once that work is committed and pushed",
            ),
            _ if main.is_some_and(|main| main.is_current) => {
                let what = format!("the plan of {} replaces work that is not on the main branch", planned.stack.title);
                return Ok(NewerWork::Unmerged(Problem::warning(what).note(describe_last_apply(last))));
            }
            _ => ("the main branch cannot be fetched", "may", "make `git fetch` work without a question"),
        };
        Ok(protect(Problem::new(format!("{cause}, and {}", describe_harm(planned, verb))), Some(last), remedy))
    }

    /// True if the plan changes a resource that an apply has written whose commit this clone does not know.
    fn changes_unknown_work(&self, checkout: &TreeCheckout, planned: PlannedStack<'_>) -> Result<bool, Problem> {
        let Some(summary) = planned.summary else { return Ok(true) };
        let touched = summary.touched();

        for outcome in self.store.recent_applies(&self.reader.environment.repo, planned.stack.key(), RECENT_APPLIES)? {
            let inputs = outcome.details.inputs.as_ref();
            if inputs.is_some_and(|applied| self.builds_on(checkout, planned, applied)) {
                break;
            }
            let written = PlanSummary { addresses: outcome.addresses, ..PlanSummary::default() };
            if !written.touched().is_disjoint(&touched) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

pub(super) fn read_main_changes(
    environment: &StackEnvironment,
    present: &Graph,
    checkout: &TreeCheckout,
) -> Option<MainChanges> {
    let main = environment.fetched_main.get(&checkout.git)?;
    let tree_folder = environment.root.strip_prefix(&checkout.top).ok()?.to_string_lossy();
    let files = checkout.git.list_lacking_files(&main.commit)?;
    let changed = Vec::from_iter(files.iter().map(|path| stack_key::relative_path(&tree_folder, path)));

    let mut stacks = BTreeSet::new();
    if changed.iter().any(|path| path == ROOT_FILE) {
        stacks.extend(list_reconfigured_stacks(environment, checkout, &main).into_iter().flatten());
    }

    let is_own_input = |reason: &AffectedReason| {
        matches!(reason, AffectedReason::Changed | AffectedReason::WatchPath | AffectedReason::Module)
    };
    let affected = graph::find_affected(present, &AffectedQuery { changed, requested: Vec::new() }).affected;
    stacks.extend(affected.into_iter().filter(|stack| stack.reasons.iter().any(is_own_input)).map(|stack| stack.key));

    // A stack that only this branch has, such as a preview, has no work on the main branch.
    let commits = [Some(main.commit.clone()), checkout.git.find_fork_point(&main.commit)];
    let git = GitRepository::find(&environment.root).ok();
    let scan = |commit: &Option<String>| scan_commit(environment, git.as_ref()?, commit.as_ref()?);
    let has_stack = |graph: Arc<Graph>, key: &String| {
        let state = present.stacks.iter().find(|own| own.key == *key).and_then(|own| own.state.as_ref());
        graph.stacks.iter().any(|stack| stack.key == *key || state.is_some() && stack.state.as_ref() == state)
    };
    stacks.retain(|key| commits.iter().any(|commit| scan(commit).is_none_or(|graph| has_stack(graph, key))));
    Some(MainChanges { main, stacks, has_files: !files.is_empty() })
}

/// The stacks whose settings the main branch has changed since this checkout left it.
fn list_reconfigured_stacks(
    environment: &StackEnvironment,
    checkout: &TreeCheckout,
    main: &MainBranch,
) -> Option<Vec<String>> {
    let git = GitRepository::find(&environment.root).ok()?;
    let older = scan_commit(environment, &git, &checkout.git.find_fork_point(&main.commit)?)?;
    let newer = scan_commit(environment, &git, &main.commit)?;

    let is_kept =
        |old: &graph::Stack| newer.stacks.iter().any(|new| new.key == old.key && graph::is_set_up_alike(old, new));
    Some(older.stacks.iter().filter(|old| !is_kept(old)).map(|old| old.key.clone()).collect())
}

fn describe_harm(planned: PlannedStack<'_>, verb: &str) -> String {
    format!("the plan of {} {verb} take back newer work", planned.stack.title)
}

fn protect(problem: Problem, last_apply: Option<&LastApply>, remedy: &str) -> NewerWork {
    let problem = last_apply.map(describe_last_apply).into_iter().fold(problem, Problem::note);
    let help = format!("{remedy}; to overwrite that work on purpose, apply with `--take-back`");
    NewerWork::Protected(problem.help(help).kind(ProblemKind::Refused))
}

pub(super) fn describe_last_apply(last: &LastApply) -> String {
    let mut text = format!("{} applied it at {}", last.who, clock::format_timestamp(last.at));
    if let Some(state) = last.inputs.as_ref().and_then(|inputs| inputs.checkout.as_ref()) {
        text += &format!(", from commit {} ({})", state.short_commit(), state.subject);
        if !state.uncommitted.is_empty() {
            text += &format!(" with uncommitted changes to {}", state.uncommitted.join(", "));
        }
    }
    text
}
